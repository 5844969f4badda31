//! Shows a fix without the end card's keys, for `kdrill record --fix`.

use super::what_if::{self, Base};
use super::{Run, end_card, seek_to};
use crate::insight::triage::Symptom;
use crate::session::key_moment::KeyMoment;
use crate::sim::time::SimTime;
use crate::tui::state::end_card::{Choice, Step};
use crate::tui::state::msg::Msg;
use crate::tui::state::update::end_card::CardMsg;
use crate::tui::state::update::front_end::FrontEndMsg;
use crate::tui::state::update::what_if::WhatIfMsg;
use crate::tui::state::view::Replay;

impl Run {
    /// Replaces the run by a what-if of `choice`, paused at `at`. `problems` are the whole run's.
    pub(crate) fn try_choice(&mut self, choice: &Choice, at: SimTime, problems: Vec<Symptom>) {
        let Step::Try(fix) = &choice.step else {
            return;
        };
        let replay = Replay {
            to: at,
            resumes: false,
        };
        match what_if::try_fix(self, fix, Base::Previous, replay) {
            Ok(seek) => {
                self.send(seek);
                what_if::settle(self);
                self.send(WhatIfMsg::Problems(problems));
                self.send(FrontEndMsg::NoticePrinted);
            }
            Err(trouble) => self.send(Msg::Refused(trouble)),
        }
    }

    /// Opens an end card that compares the whole what-if of `choice` with the run before it. The
    /// panes stay at the current time.
    pub(crate) fn compare_choice(&mut self, choice: Choice) {
        let mut card = end_card::card(String::new(), Vec::new(), vec![choice], &self.session);
        card.key_moment = Some(KeyMoment::at(self.session.now()));
        self.send(CardMsg::Show(Box::new(card)));
        self.send(CardMsg::Trying);
        let seek = seek_to(self, self.session.end());
        self.send(seek);
        end_card::settle(self);
    }
}
