//! Stores an interactive attempt as soon as it has a debrief, so that a killed process loses none.

use crate::app::recording;
use crate::app::rehearse::attempts::{self, Attempt};
use crate::os::print_error;
use crate::rehearsal::Review;
use crate::tui::Run;

pub(super) struct Recorder<'a> {
    /// The arguments that select the incident.
    arguments: &'a str,
    twist: Option<&'a str>,
    /// Whether the history has the attempt that is on screen.
    is_stored: bool,
    /// Held back until the terminal is restored.
    messages: Vec<String>,
}

impl<'a> Recorder<'a> {
    pub(super) const fn new(arguments: &'a str, twist: Option<&'a str>) -> Self {
        Self {
            arguments,
            twist,
            is_stored: false,
            messages: Vec::new(),
        }
    }

    /// Stores the run's attempt if its debrief is new.
    pub(super) fn follow(&mut self, run: &Run) {
        let review = run.model.view().shift.review.as_ref();
        if let Some(review) = review.filter(|_| !self.is_stored) {
            let _repeated_on_exit = recording::attempt::save(&run.session, review, self.arguments);
            self.add_to_history(review);
        }
        self.is_stored = review.is_some();
    }

    /// Saves the script again, because later input can show that a value is secret, and prints the
    /// messages.
    pub(super) fn finish(mut self, run: &Run, review: &Review, is_decided: bool) {
        let saved = recording::attempt::save(&run.session, review, self.arguments);
        if is_decided && !self.is_stored {
            self.add_to_history(review);
        }
        for message in saved.iter().chain(&self.messages) {
            print_error(message);
        }
    }

    fn add_to_history(&mut self, review: &Review) {
        let Some(file) = attempts::file().filter(|_| review.is_scored) else {
            return;
        };
        let attempt = Attempt::of(&review.debrief);
        let mut report = |message: &str| self.messages.push(message.to_owned());
        report(&attempts::compared(&attempt, &attempts::read(&file)));
        if let Err(error) = attempts::remember_with(&file, &attempt, self.twist, &mut report) {
            report(&format!("warning: {error}"));
        }
    }
}
