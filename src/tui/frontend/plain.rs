//! Plain mode: a line-oriented alternative to the dashboard for screen readers, dumb terminals and
//! logs. It prints one line per state change, without boxes, colour or cursor movement.
//!
//! It drives the same [`Run`] as the dashboard, and typed lines go through the same prompt.

mod changes;
mod lesson;

use std::io::{self, Write};
use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use tokio::time::Instant;

use crate::command::prompt::table::{Line, PlainCommand, RUNBOOK_USAGE, RunbookCommand};
use crate::command::screen::pane::Pane;
use crate::compact::SortedSet;
use crate::scenario::secrets::redact_override;
use crate::secrets::Syntax;
use crate::session::Session;
use crate::shell::input::Commands;
use crate::sim::time::SimSpan;
use crate::text::strings::escaped;
use crate::tui::frontend::input::FRAME;
use crate::tui::frontend::launch::{Exit, Launch, Outcome};
use crate::tui::run::{Patience, Run, next_step};
use crate::tui::state::checklist::Checklist;
use crate::tui::state::footer::{Notice, Trouble};
use crate::tui::state::front_end::Origin;
use crate::tui::state::model::Layer;
use crate::tui::state::msg::parts::{DialogMsg, FrontEndMsg};
use crate::tui::state::msg::{Effect, Msg};
use crate::tui::state::pace::{Motion, Speed};
use crate::tui::state::rehearsal::Rehearsing;
use crate::tui::state::settings::{meant, words};
use crate::tui::state::sheet::Sheet;
use crate::tui::{frontend::busy, panel, render::draw, style::text};

use changes::Changes;

/// The maximum simulated time between two polls of the keyboard.
const STRIDE: SimSpan = SimSpan::from_seconds(10);
/// The virtual screen on which sheets and panes are laid out.
const PAGE: Rect = Rect::new(0, 0, 160, 200);
/// A pane height that holds the worst queues or the first threads.
const BRIEF_LINES: u16 = 5;
/// An area that fits the text of lanes, but not their history.
const LANE_TEXT: Rect = Rect::new(0, 0, 32, 16);
/// A width too narrow for two tables side by side, whose rows would be read as one.
const ONE_TABLE: u16 = 100;
/// The typed commands that replace the dashboard's keys.
const USAGE: &str = "Enter pauses or resumes. Type status, show PANE, why [PANE], next-producer, faster, slower, \
 flip, help [WORD], quit, or any command.";

/// Prints a run to `out`: until the user quits, or without a `keyboard` until the run ends.
pub fn print(
    session: Session,
    launch: &Launch<'_>,
    keyboard: Option<&Receiver<String>>,
    out: &mut dyn Write,
) -> io::Result<Outcome> {
    let mut plain = PlainFrontEnd {
        run: launch.open(session, Origin::CommandLine),
        launch,
        out,
        changes: Changes::default(),
        unfinished: String::new(),
        commands: Commands::default(),
        watched: None,
    };
    plain.begin(keyboard.is_some())?;
    // Without a keyboard, sleep by waiting on a channel that never receives.
    let (_never_sends, silent) = std::sync::mpsc::channel();
    while keyboard.is_some() || plain.run.is_moving() {
        let hurries = plain.run.is_moving() && plain.run.model.playback.pace.speed == Speed::Max;
        let began = Instant::now();
        match keyboard
            .unwrap_or(&silent)
            .recv_timeout(if hurries { Duration::ZERO } else { FRAME })
        {
            Ok(line) if plain.parse(&line) == Line::Quit => break,
            Err(RecvTimeoutError::Disconnected) => break,
            Ok(line) => plain.take(&line)?,
            Err(RecvTimeoutError::Timeout) => plain.advance(began.elapsed())?,
        }
        if keyboard.is_none() {
            plain.run.send(FrontEndMsg::Motion(Motion::Running));
        }
        launch.publish(&plain.run);
    }
    launch.close(&plain.run);
    Ok(Outcome {
        exit: Exit::Quit,
        run: Some(plain.run),
        last_frame: None,
    })
}

struct PlainFrontEnd<'a> {
    run: Box<Run>,
    launch: &'a Launch<'a>,
    out: &'a mut dyn Write,
    changes: Changes,
    /// The lines of an input that is still incomplete.
    unfinished: String,
    /// The commands in `unfinished`.
    commands: Commands,
    /// The last output of the command that is being repeated.
    watched: Option<String>,
}

impl PlainFrontEnd<'_> {
    fn begin(&mut self, has_keyboard: bool) -> io::Result<()> {
        self.run.patience = Patience::Whole;
        self.run.send(FrontEndMsg::Plain);
        if !has_keyboard {
            self.run.send(FrontEndMsg::StopPresenting);
        }
        if self.run.model.lesson().is_some() {
            return self.print_response();
        }
        let session = &self.run.session;
        let name = text::visible(session.shown_name());
        let origin = panel::header::origin(session);
        let end = session.clock().time(session.end());
        writeln!(self.out, "{name}, {origin}, runs until {end}")?;
        // The dashboard's briefing sheet is not used, because it names keys.
        if let Some(rehearsal) = self
            .run
            .session
            .rehearsal()
            .filter(|_| self.run.model.rehearsal.stage == Rehearsing::Briefing)
        {
            let is_new = !self.run.session.attempt().is_briefed;
            for line in rehearsal.playbook().briefing.lines().filter(|_| is_new) {
                writeln!(self.out, "{}", text::visible(line))?;
            }
            let limit = panel::sheet::time_limit(&self.run.session, rehearsal.deadline());
            if self.run.session.maintenance().is_none() {
                writeln!(self.out, "{limit}")?;
            }
            self.apply(Msg::Close);
        }
        self.print_response()?;
        if self.run.model.is_on_call() {
            self.print_changes()?;
        }
        if has_keyboard {
            writeln!(self.out, "{USAGE}")?;
            // Pause, so that the user can read the briefing first.
            if self.run.model.rehearsal.stage == Rehearsing::UnderWay {
                let commands = match self.run.session.maintenance() {
                    Some(_) => "This is planned maintenance: quit gives the verdict.",
                    None => {
                        "Rehearsal commands: ack, hint, show playbook, wait, escalate, diagnose, \
                         give-up."
                    }
                };
                writeln!(self.out, "{commands}")?;
                if let Some(checklist) = self.run.model.checklist() {
                    writeln!(self.out, "{}.\n{}", RUNBOOK_USAGE, checklist.summary())?;
                }
                self.pace(Msg::TogglePause)?;
            }
        }
        Ok(())
    }

    /// Advances by `elapsed` real time. Changes are reported at the same simulated times at any
    /// speed.
    fn advance(&mut self, elapsed: Duration) -> io::Result<()> {
        let now = self.run.session.now();
        let target = self
            .run
            .model
            .playback
            .pace
            .target(now, elapsed)
            .min(now + STRIDE);
        while self.run.is_moving() && self.run.session.now() < target {
            let report_at = next_step(self.run.session.now());
            self.run.horizon = report_at.min(target);
            self.apply(Msg::Frame(elapsed));
            if self.run.session.now() == report_at || !self.run.is_moving() {
                self.print_changes()?;
                self.print_response()?;
                self.renew_watch()?;
            }
            if self.run.session.is_over() && self.run.model.lesson().is_none() {
                if !self.run.scene().is_secret() {
                    for caveat in self.run.session.caveats() {
                        writeln!(self.out, "caveat: {}", caveat.text())?;
                    }
                }
                self.print_suggestions()?;
                self.status()?;
            }
        }
        Ok(())
    }

    /// Prints the lesson's measure, and each suggestion of its end card as a command.
    fn print_suggestions(&mut self) -> io::Result<()> {
        let session = &self.run.session;
        let Some(gauge) = session.insight().gauges.first() else {
            return Ok(());
        };
        let mut lines = vec![format!("{}: {}", gauge.label(), gauge.shown())];
        lines.extend(panel::what_if::lesson_outcome(
            session,
            &self.run.model.theme,
        ));
        let limit = session.insight().limit_reached();
        lines.extend(limit.map(|limit| format!("This value is uncertain: {limit}.")));
        for suggestion in session.untried_suggestions() {
            let overrides = suggestion.overrides();
            let changes = shell_words::join(overrides.iter().map(|it| redact_override(it)));
            lines.push(format!("{}: what-if {changes}", suggestion.say));
        }
        lines.extend(
            session
                .lesson()
                .next
                .iter()
                .map(|it| format!("Next lesson: kdrill {it}")),
        );
        lines
            .iter()
            .try_for_each(|line| writeln!(self.out, "{}", escaped(line)))
    }

    fn print_changes(&mut self) -> io::Result<()> {
        let lines = self.changes.take(&self.run.scene());
        lines
            .iter()
            .try_for_each(|line| writeln!(self.out, "{line}"))
    }

    /// Collects typed lines until they are a complete input.
    fn take(&mut self, line: &str) -> io::Result<()> {
        let is_first = self.unfinished.is_empty();
        let line = if is_first {
            line.trim().trim_start_matches(':')
        } else {
            line
        };
        self.unfinished += line;
        if self.commands.continues_after(line) {
            self.unfinished.push('\n');
            if is_first {
                writeln!(self.out, "> (the command continues)")?;
            }
            return Ok(());
        }
        self.commands = Commands::default();
        let text = std::mem::take(&mut self.unfinished);
        if self.run.model.lesson().is_some() {
            return self.learn(text.trim());
        }
        self.follow_runbook(text.trim())
    }

    /// Prints a watched command again, or the new lines of a followed log.
    fn renew_watch(&mut self) -> io::Result<()> {
        let session = &mut self.run.session;
        let Some((shown, text)) = self
            .watched
            .as_mut()
            .and_then(|it| Some((it, session.renew_watch()?)))
        else {
            return Ok(());
        };
        let mut lines: Vec<_> = text.lines().collect();
        match session.watch() {
            Some(watch) if watch.follows_from.is_none() => {
                let now = session.clock().time(session.now());
                writeln!(self.out, "{now} every {}:", watch.every)?;
            }
            _ => {
                let old: SortedSet<_> = shown.lines().collect();
                let is_grown = text.starts_with(shown.as_str());
                let known = lines
                    .iter()
                    .rposition(|it| old.contains(it))
                    .map_or(0, |it| it + 1);
                lines.drain(
                    ..if is_grown {
                        shown.lines().count()
                    } else {
                        known
                    },
                );
            }
        }
        for line in lines {
            writeln!(self.out, "{}", text::visible(&line.replace('\t', "  ")))?;
        }
        *shown = text;
        Ok(())
    }

    /// Executes a line, and prints the runbook's next command if that changed.
    fn follow_runbook(&mut self, line: &str) -> io::Result<()> {
        let state = |checklist: &Checklist| (checklist.progress(), checklist.next());
        let before = self.run.model.checklist().map(state);
        self.execute(line)?;
        let changed = self
            .run
            .model
            .checklist()
            .filter(|it| before != Some(state(it)));
        changed.map_or(Ok(()), |it| writeln!(self.out, "{}", it.summary()))
    }

    fn runbook(&mut self) -> io::Result<()> {
        let Some(checklist) = self.run.model.checklist() else {
            return Ok(());
        };
        (0..checklist.entries().len())
            .try_for_each(|it| writeln!(self.out, "{}", checklist.plain_line(it)))
    }

    fn parse(&self, input: &str) -> Line {
        self.run.parse(input.trim().trim_start_matches(':'))
    }

    fn execute(&mut self, input: &str) -> io::Result<()> {
        let input = input.trim_start_matches(':');
        match self.parse(input) {
            _ if input.trim().is_empty() => self.pace(Msg::TogglePause),
            Line::Plain(command) => {
                // A password in a mistyped line must be masked in later ones.
                let _too_many = self.run.session.secrets().learn(input, Syntax::Command);
                self.run.share_secrets();
                self.run_command(command)
            }
            Line::Runbook(RunbookCommand::Show) if self.run.model.checklist().is_some() => {
                self.runbook()
            }
            Line::Help(search) if search.is_empty() => {
                writeln!(self.out, "{USAGE} `help commands` lists the commands.")
            }
            _ => self.enter(input),
        }
    }

    fn run_command(&mut self, command: PlainCommand) -> io::Result<()> {
        match command {
            PlainCommand::Pause if self.run.is_moving() => return self.pace(Msg::TogglePause),
            PlainCommand::Pause => {}
            PlainCommand::Faster => return self.pace(Msg::Faster),
            PlainCommand::Slower => return self.pace(Msg::Slower),
            PlainCommand::Status => return self.status(),
            PlainCommand::Flip => self.apply(Msg::Flip),
            PlainCommand::NextProducer => {
                self.apply(Msg::ProducerNext);
                return self.show(Pane::Fill);
            }
            PlainCommand::Show(name)
                if name == "runbook" && self.run.model.checklist().is_some() =>
            {
                return self.runbook();
            }
            PlainCommand::Show(name) => {
                return self
                    .focus(meant(&name))?
                    .map_or(Ok(()), |pane| self.show(pane));
            }
            PlainCommand::Why(name) => {
                let pane = if name.is_empty() {
                    Some(Pane::Warnings)
                } else {
                    meant(&name)
                };
                if self.focus(pane)?.is_some() {
                    self.apply(Msg::AskWhy);
                }
            }
        }
        self.print_response()
    }

    /// Focuses the pane that the user named, or prints the known names.
    fn focus(&mut self, pane: Option<Pane>) -> io::Result<Option<Pane>> {
        if let Some(pane) = pane {
            self.apply(Msg::Focus(pane));
        } else {
            let known = words::<Pane>().join(", ");
            writeln!(self.out, "error: unknown pane; the panes are {known}")?;
        }
        Ok(pane)
    }

    /// Types an input at the dashboard's prompt, and prints the result.
    fn enter(&mut self, input: &str) -> io::Result<()> {
        let before = self.run.session.now();
        for msg in [Msg::OpenPrompt, Msg::Paste(input.to_owned()), Msg::Accept] {
            self.apply(msg);
        }
        self.watched = match &self.run.model.layer {
            Layer::Sheet(Sheet::Output(text)) if self.run.model.sheet.is_watching => {
                Some(text.clone())
            }
            _ => None,
        };
        if self.run.model.is_on_call() {
            self.print_changes()?;
        } else if self.run.session.now() != before {
            // Of what was skipped, only the current caption or the latest event is printed.
            let scene = self.run.scene();
            self.changes.take(&scene);
            let line = if scene.session.are_captions_outdated() {
                panel::caption::latest_event(&scene)
            } else {
                let latest = scene.session.captions().next_back();
                latest.map(|(at, caption)| format!("{at} caption: {}", caption.say))
            };
            if let Some(line) = line {
                writeln!(self.out, "{}", text::visible(&line))?;
            }
        }
        self.print_response()
    }

    fn apply(&mut self, msg: Msg) {
        let _progress = matches!(msg, Msg::Accept).then(busy::announce_on_stderr);
        for effect in self.run.handle(msg, self.launch.load) {
            if let Effect::Remember(line) = effect {
                self.launch.remember(&self.run, &line);
            }
        }
        (self.launch.observer)(&self.run);
    }

    fn pace(&mut self, msg: Msg) -> io::Result<()> {
        self.apply(msg);
        let now = self.run.session.clock().time(self.run.session.now());
        let speed = self.run.model.playback.pace.speed.name();
        let state = if self.run.is_moving() {
            "running"
        } else {
            "paused"
        };
        writeln!(self.out, "{now} {state}, speed {speed}")
    }

    /// Prints and closes the notice, overlay or dialog that the dashboard would show.
    fn print_response(&mut self) -> io::Result<()> {
        let error = self.run.model.prompt.trouble.clone().map(Notice::Failed);
        let notice = error.or(self.run.model.footer.notice.clone());
        self.run.send(FrontEndMsg::NoticePrinted);
        match notice {
            Some(Notice::Done(message)) => writeln!(self.out, "{}", text::visible(&message))?,
            Some(Notice::Failed(Trouble { text: wrong, hint })) => {
                let hint = hint.map_or_else(String::new, |hint| format!("; {hint}"));
                writeln!(
                    self.out,
                    "error: {}",
                    text::visible(&(wrong + &hint).replace('\n', " "))
                )?;
            }
            None => {}
        }
        self.print_page()?;
        if self.run.model.layer != Layer::None {
            let sheet = draw::overlay_text(&self.run.scene(), PAGE);
            write!(self.out, "{}", sheet.unwrap_or_default())?;
            self.apply(Msg::Close);
        }
        if let Some(text) = draw::dialog::text(&self.run.scene(), PAGE.width) {
            write!(self.out, "{}", text.replace(['<', '>'], " "))?;
            self.run.send(DialogMsg::Close);
        }
        Ok(())
    }

    /// Prints every pane's title, or in operator mode the contents of the visible panes.
    fn status(&mut self) -> io::Result<()> {
        if self.run.model.is_on_call() {
            let mut panes = self.run.model.on_call_panes().unwrap_or_default();
            panes.retain(|it| *it != Pane::Events);
            return panes.into_iter().try_for_each(|pane| self.show(pane));
        }
        Pane::ALL.into_iter().try_for_each(|pane| self.title(pane))
    }

    fn title(&mut self, pane: Pane) -> io::Result<()> {
        let scene = self.run.scene();
        let value = panel::read(&scene, pane, PAGE).value(PAGE.width);
        let producer = scene
            .producer()
            .filter(|_| pane.is_of_one_producer() && !scene.model.is_on_call());
        let of = producer.map_or_else(String::new, |one| {
            format!(" of {}", scene.producer_words(one))
        });
        let colon = if value.width() == 0 { "" } else { ": " };
        writeln!(
            self.out,
            "{} {}{of}{colon}{value}",
            scene.session.clock().time(scene.now()),
            scene.pane_name(pane)
        )
    }

    /// Prints a pane's text and values, without bars and charts.
    fn show(&mut self, pane: Pane) -> io::Result<()> {
        if self.run.model.hides(pane) {
            return writeln!(self.out, "error: hidden until the debrief");
        }
        self.title(pane)?;
        if let Some(table) = panel::board::read(&self.run.scene(), pane, PAGE) {
            return table
                .lines()
                .iter()
                .try_for_each(|it| writeln!(self.out, "{it}"));
        }
        let area = match pane {
            _ if self.run.scene().shows_lanes(pane) => LANE_TEXT,
            Pane::Fill | Pane::Wait => Rect {
                height: BRIEF_LINES,
                ..PAGE
            },
            Pane::Cluster => Rect {
                width: ONE_TABLE,
                ..PAGE
            },
            _ => PAGE,
        };
        let scene = self.run.scene();
        let mut buffer = Buffer::empty(area);
        panel::read(&scene, pane, area).draw(area, &mut buffer);
        for line in text::of_buffer(&buffer).lines() {
            let is_bar = |word: &&str| 1 < word.len() && !word.contains(char::is_alphanumeric);
            let words: Vec<&str> = line
                .split_whitespace()
                .filter(|word| !is_bar(word))
                .collect();
            if !words.is_empty() {
                writeln!(self.out, "{}", words.join(" "))?;
            }
        }
        if pane == Pane::Fill
            && !scene.model.is_on_call()
            && let Some(line) = panel::flow::bottleneck(&scene)
        {
            writeln!(self.out, "{line}")?;
        }
        Ok(())
    }
}
