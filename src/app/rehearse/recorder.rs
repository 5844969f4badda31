//! Stores an interactive attempt as soon as it has a debrief, so that a killed process loses none.

use crate::app::attempts::{self, Attempt};
use crate::os::output::Destination;
use crate::os::{Content, home, print_error};
use crate::rehearsal::Mode;
use crate::rehearsal::debrief::Debrief;
use crate::session::Session;
use crate::text::strings::escaped;
use crate::tui::Run;
use crate::tui::state::rehearsal::Rehearsing;

pub(super) struct Recorder<'a> {
    /// The arguments that select the incident.
    arguments: &'a str,
    twist: Option<&'a str>,
    /// Whether the history has the attempt of the latest debrief.
    is_stored: bool,
    /// Whether the attempt on screen was decided when it was last seen.
    was_decided: bool,
    /// Held back until the terminal is restored.
    messages: Vec<String>,
}

impl<'a> Recorder<'a> {
    pub(super) const fn new(arguments: &'a str, twist: Option<&'a str>) -> Self {
        Self {
            arguments,
            twist,
            is_stored: false,
            was_decided: false,
            messages: Vec::new(),
        }
    }

    /// Stores the run's attempt if its debrief is new.
    pub(super) fn follow(&mut self, run: &Run) {
        let debrief = run.model.rehearsal.debrief.as_ref();
        // A debrief outlives a restart, so it does not show that this attempt is decided.
        let is_decided = run.model.rehearsal.stage == Rehearsing::Decided;
        if let Some(debrief) = debrief.filter(|_| is_decided && !self.was_decided) {
            let _repeated_on_exit = save_script(&run.session, debrief, self.arguments);
            self.add_to_history(debrief);
            self.is_stored = true;
        }
        self.was_decided = is_decided;
    }

    /// Saves the script again, because later input can show that a value is secret, and prints the
    /// messages.
    pub(super) fn finish(mut self, run: &Run, debrief: &Debrief) {
        let saved = save_script(&run.session, debrief, self.arguments);
        if !self.is_stored {
            self.add_to_history(debrief);
        }
        for message in saved.iter().chain(&self.messages) {
            print_error(message);
        }
    }

    fn add_to_history(&mut self, debrief: &Debrief) {
        let Some(file) = attempts::file().filter(|_| debrief.is_scored) else {
            return;
        };
        let attempt = Attempt::of(debrief, self.twist);
        let mut report = |message: &str| self.messages.push(message.to_owned());
        report(&attempts::compared(&attempt, &attempts::read(&file)));
        if let Err(error) = attempts::remember(&file, &attempt, &mut report) {
            report(&format!("warning: {error}"));
        }
    }
}

/// Saves an operator-mode attempt in the state directory, and returns a message with the command
/// that records it.
/// `incident` has the arguments that select the incident, such as `slow-acks --variant 3`.
fn save_script(session: &Session, debrief: &Debrief, incident: &str) -> Option<String> {
    let folder = home::state_folder().filter(|_| session.mode() == Mode::Operator)?;
    let file = folder.join("last-attempt.txt");
    let path = file.display().to_string();
    let command = escaped(&format!(
        "kdrill record {incident} --script {} -o attempt.cast",
        shell_words::quote(&path)
    ));
    let text = format!("# {command}\n{}", session.attempt_script(debrief));
    // A folder that cannot be created fails the write.
    let _created = std::fs::create_dir_all(&folder);
    Some(
        match Destination::file(&file, Content::Text).and_then(|it| it.write(&text)) {
            Ok(()) => format!("To record this rehearsal for a review: {command}"),
            Err(error) => format!("warning: {error}"),
        },
    )
}
