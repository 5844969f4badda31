//! Test helper that plays the library's incident rehearsals by script. Tests that request the same
//! play share its debrief.

use std::sync::{Mutex, OnceLock};

use kdrill::app::placement::open_rehearsal;
use kdrill::rehearsal::Mode;
use kdrill::rehearsal::debrief::Debrief;
use kdrill::rehearsal::script::{self, ScriptLine};
use kdrill::scenario::{Scenario, Source, library};
use kdrill::session::{Memory, Session};

/// How an incident is loaded and played.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Way {
    Operator,
    Practice,
}

/// Everything that decides a debrief.
#[derive(Clone, Debug, PartialEq)]
pub struct Play {
    pub incident: String,
    /// `None` is the incident's own seed, without drawn variations.
    pub seed: Option<u64>,
    pub way: Way,
    pub lines: Vec<ScriptLine>,
}

pub fn incidents() -> Vec<String> {
    let entries = library::list().into_iter();
    let incidents = entries.filter(|entry| entry.category == "incidents");
    incidents.map(|entry| entry.name).collect()
}

pub fn open(incident: &str, seed: Option<u64>) -> Scenario {
    open_rehearsal(&Source::Embedded(incident.to_owned()), seed, &[]).expect("an incident")
}

impl Play {
    /// A script with the incident's own seed.
    pub fn of(incident: &str, way: Way, script: &str) -> Self {
        Self {
            incident: incident.to_owned(),
            seed: None,
            way,
            lines: script::parse(script).expect("a script"),
        }
    }

    pub fn debrief(&self) -> &'static Debrief {
        static PLAYED: Mutex<Vec<(Play, &OnceLock<Debrief>)>> = Mutex::new(Vec::new());
        let mut played = PLAYED.lock().expect("nothing panics under the lock");
        if played.iter().all(|(play, _)| play != self) {
            played.push((self.clone(), Box::leak(Box::default())));
        }
        let found = played.iter().find(|(play, _)| play == self);
        let debrief = found.expect("it was added").1;
        drop(played);
        debrief.get_or_init(|| self.run())
    }

    pub fn is_won(&self) -> bool {
        self.debrief().verdict == "won"
    }

    fn run(&self) -> Debrief {
        let mut session = Session::open(open(&self.incident, self.seed), Memory::ForwardsOnly);
        if self.way == Way::Operator {
            session.set_mode(Mode::Operator);
        }
        session.play(&self.lines).expect("valid commands");
        session.debrief().expect("a rehearsal")
    }
}
