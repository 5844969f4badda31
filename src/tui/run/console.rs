//! Drives the command console of a rehearsal: handles its keys, runs its commands, and appends
//! their output, replies and alerts to the scrollback.

use super::{Run, typed};
use crate::compact::Sort;
use crate::sim::time::SimTime;
use crate::tui::keys::line_edit::Edit;
use crate::tui::panel::help;
use crate::tui::render::cue::{self, What};
use crate::tui::state::console::{Console, Kind};
use crate::tui::state::model::{Layer, Notice, Rehearsing};
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::update::update;
use crate::tui::style::clock;

const INTRODUCTION: &str = "Use Kafka's tools, logs, query, kubectl get events, kubectl rollout \
    undo, wait, escalate and diagnose. `help` says more.";
const MORE_HELP: &str = "help WORD, help shell             search all commands, keys and settings";

impl Run {
    /// Gives a rehearsal a console. Without one, Enter closes the prompt and output opens a sheet,
    /// which key scripts and library users rely on.
    pub(crate) fn open_console(&mut self) {
        if self.model.rehearsing == Rehearsing::Not {
            return;
        }
        let mut console = Console::default();
        console.prompt = self.shell_prompt();
        console.push(Kind::Hint, INTRODUCTION.to_owned());
        self.model.view_mut().console = Some(console);
        self.announce(&[]);
    }

    fn shell_prompt(&mut self) -> String {
        let host = self.session.shell_host().unwrap_or_default().to_owned();
        self.session.secrets().mask(&host) + "$ "
    }

    /// Handles a message that means something else in the console; `None` for any other.
    pub(super) fn in_console(&mut self, msg: &Msg) -> Option<Vec<Effect>> {
        let (layer, prompt) = (&mut self.model.layer, &mut self.model.prompt);
        let console = self.model.settings.view.console.as_mut()?;
        let is_empty = prompt.line.is_empty() && prompt.earlier().is_empty();
        let is_blank = prompt.line.text().trim().is_empty() && prompt.earlier().is_empty();
        match *msg {
            Msg::Close if console.resumes_prompt && matches!(layer, Layer::Sheet(_)) => {
                (console.resumes_prompt, *layer) = (false, Layer::Prompt);
            }
            _ if *layer != Layer::Prompt => return None,
            Msg::Scroll(by) => console.scroll(by),
            Msg::Expand => console.is_enlarged = !console.is_enlarged,
            Msg::Edit(Edit::Left) if is_empty => console.scroll_left(),
            Msg::Edit(Edit::Right) if is_empty => console.scroll_right(),
            // Users type `:` before each command from habit, and hold Backspace down.
            Msg::Edit(Edit::Insert(':') | Edit::Backspace) if is_empty => {}
            Msg::Quit if is_empty && console.watch.is_none() => *layer = Layer::None,
            // Ctrl+C cancels, as in a shell.
            Msg::Quit | Msg::Accept if *msg == Msg::Quit || is_blank => {
                console.return_to_end();
                prompt.clear();
            }
            _ => return None,
        }
        Some(Vec::new())
    }

    /// Runs a line of the console, and leaves the prompt open.
    pub(super) fn enter(&mut self, line: &str) {
        let time = clock::wall(&self.session, self.session.now());
        let view = (self.model.focus, self.model.detail);
        self.session.end_watch();
        self.session.attach_console();
        let outcome = (line != "clear").then(|| typed(self, line.to_owned()));
        let outcome = match outcome {
            Some(Msg::HelpOn(words)) => Some(Msg::Answered(Ok(self.help(&words)))),
            other => other,
        };
        let command = self.model.prompt.secrets.mask_command(line);
        let prompt = self.shell_prompt();
        let watch = self.watch_status();
        let opens_dialog = self.model.view().dialog.is_some();
        let keeps_view = view == (self.model.focus, self.model.detail);
        self.model.prompt.clear();
        let Some(console) = self.model.console_mut() else {
            return;
        };
        let before = std::mem::replace(&mut console.prompt, prompt);
        let command = command.replace('\n', "\n> ");
        console.push(Kind::Command, format!("{time} {before}{command}"));
        console.return_to_end();
        console.is_enlarged &= keeps_view;
        match outcome {
            None => console.clear(),
            Some(Msg::Answered(Err(trouble)) | Msg::Refused(trouble)) => {
                console.push_error(trouble);
            }
            Some(Msg::Answered(Ok(text)) | Msg::Hinted(text)) if !opens_dialog => {
                console.push(Kind::Output, text);
                console.watch = watch;
            }
            Some(other) => {
                console.resumes_prompt = other == Msg::OpenBriefing;
                let _none = update(&mut self.model, other);
                if self.model.layer == Layer::None && !opens_dialog {
                    self.model.layer = Layer::Prompt;
                }
            }
        }
    }

    /// The output of `help WORDS`: the entries that have them, or else the main commands.
    fn help(&mut self, words: &str) -> String {
        if words.trim().is_empty() {
            return format!("{}\n{MORE_HELP}", help::REHEARSAL_COMMANDS.join("\n"));
        }
        self.model.search.set(words);
        let lines = help::lines(&self.model, self.model.console().map_or(0, Console::width));
        self.model.search.take();
        if lines.is_empty() {
            return "no matches".to_owned();
        }
        lines.iter().map(|it| it.to_string() + "\n").collect()
    }

    /// Adds these replies and any new alerts in the order of their times, and then the notice
    /// that the open prompt would hide.
    pub(super) fn announce(&mut self, replies: &[(SimTime, String)]) {
        let Some(seen) = self.model.console().map(|it| it.alerts_seen) else {
            return;
        };
        let scene = self.scene();
        let mut alerts = cue::so_far(&scene);
        alerts.retain(|it| matches!(it.what, What::Fired(_) | What::Resolved(_)));
        let new = alerts.iter().skip(seen).map(|it| match it.what {
            What::Fired(_) => (it.at, Kind::Page, it.words(&scene)),
            _ => (it.at, Kind::Reply, it.words(&scene)),
        });
        let replies = replies.iter().map(|it| (it.0, Kind::Reply, it.1.clone()));
        let mut news: Vec<_> = replies.chain(new).collect();
        news.stable_sort_by_key(|it| it.0);
        let (seen, is_hidden) = (alerts.len(), self.model.is_at_console());
        let notice = self.model.notice.take_if(|_| is_hidden);
        let Some(console) = self.model.console_mut() else {
            return;
        };
        console.alerts_seen = seen;
        for (at, kind, text) in news {
            console.push(kind, format!("{} {text}", clock::wall(&self.session, at)));
        }
        match notice {
            Some(Notice::Done(text)) => console.push(Kind::Hint, text),
            Some(Notice::Failed(trouble)) => console.push_error(trouble),
            None => {}
        }
    }
}

#[cfg(test)]
mod tests;
