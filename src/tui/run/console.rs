//! Drives the command console of a rehearsal: runs its commands, and collects the replies and
//! alerts for its scrollback.

use super::{Loader, Run, prompt, rehearsing};
use crate::compact::Sort;
use crate::sim::time::SimTime;
use crate::tui::cue::{self, What};
use crate::tui::keys::line_edit::LineEdit;
use crate::tui::panel::help;
use crate::tui::state::console::{Console, Kind};
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::ConsoleMsg;
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::style::clock;

const MORE_HELP: &str = "help WORD, help shell             search all commands, keys and settings";

impl Run {
    /// Gives a rehearsal a console. Without one, Enter closes the prompt and output opens a sheet,
    /// which key scripts rely on.
    pub(crate) fn open_console(&mut self) {
        if self.model.rehearsal.stage != Rehearsing::Not {
            let prompt = self.shell_prompt();
            self.send(ConsoleMsg::Open(prompt));
            self.announce(&[]);
        }
    }

    fn shell_prompt(&mut self) -> String {
        let host = self.session.shell_host().unwrap_or_default().to_owned();
        self.session.secrets().mask(&host) + "$ "
    }

    /// Runs a line of the console, and leaves the prompt open.
    pub(super) fn enter(&mut self, line: &str, load: &Loader<'_>) {
        let began = self.session.now();
        let time = clock::wall(&self.session, began);
        let view = (self.model.panes.focus, self.model.panes.detail);
        self.session.end_watch();
        self.session.attach_console();
        let echoed = self.echoed(line);
        let reply = match prompt::execute(self, line) {
            part @ (Msg::Lesson(_) | Msg::Console(_) | Msg::FrontEnd(_)) => part,
            Msg::HelpOn(search) => {
                ConsoleMsg::Reply(Box::new(Msg::Printed(self.help(&search))), None).into()
            }
            msg => ConsoleMsg::Reply(Box::new(msg), self.watch_status()).into(),
        };
        let echo = ConsoleMsg::Echo {
            time,
            command: self.model.prompt.secrets.mask_command(&echoed),
            prompt: self.shell_prompt(),
            has_changed_view: view != (self.model.panes.focus, self.model.panes.detail),
        };
        self.send(echo);
        self.dispatch(reply, load);
        let now = self.session.now();
        if let Some(note) = self.session.outstanding().filter(|_| began < now) {
            // The note describes the present, so it follows the alerts of the time that has passed.
            rehearsing::announce_news(self);
            self.announce(&[(now, note)]);
        }
    }

    /// The output of `help WORDS`: the entries that have them, or else the main commands.
    fn help(&self, search: &str) -> String {
        if search.trim().is_empty() {
            return format!("{}\n{MORE_HELP}", help::REHEARSAL_COMMANDS.join("\n"));
        }
        let width = self.model.console().map_or(0, Console::width);
        let mut filter = LineEdit::default();
        filter.set(search);
        let lines = help::matching(&self.model, &filter, width);
        if lines.is_empty() {
            return "no matches".to_owned();
        }
        lines.iter().map(|it| it.to_string() + "\n").collect()
    }

    /// Adds these replies and any new alerts to the console, in the order of their times.
    pub(super) fn announce(&mut self, replies: &[(SimTime, String)]) {
        let Some(seen) = self.model.console().map(|it| it.alerts_seen) else {
            return;
        };
        let scene = self.scene();
        let mut alerts = cue::so_far(&scene);
        alerts.retain(|it| matches!(it.what, What::Fired(_) | What::Resolved(_)));
        let new = alerts.iter().skip(seen).map(|alert| match alert.what {
            What::Fired(_) => (alert.at, Kind::Page, alert.words(&scene)),
            _ => (alert.at, Kind::Reply, alert.words(&scene)),
        });
        let replies = replies
            .iter()
            .map(|(at, text)| (*at, Kind::Reply, text.clone()));
        let mut news: Vec<_> = replies.chain(new).collect();
        news.stable_sort_by_key(|(at, ..)| *at);
        let stamped =
            |(at, kind, text)| (kind, format!("{} {text}", clock::wall(&self.session, at)));
        self.send(ConsoleMsg::News {
            blocks: news.into_iter().map(stamped).collect(),
            alerts_seen: alerts.len(),
        });
    }
}

#[cfg(test)]
mod tests;
