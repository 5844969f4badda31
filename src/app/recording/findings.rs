//! The dry run of an automatic recording, and the captions that its findings give a scenario
//! without any.

use std::cell::OnceCell;

use super::auto::Stop;
use crate::insight::triage::{Class, Symptom, Triage};
use crate::os::interrupt::{self, Interrupted, Status};
use crate::report::assessment::Assessment;
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};

/// The run is looked at this many times.
const LOOKS: u64 = 200;
const WARNINGS_MAX: usize = 2;
/// The characters that three lines of 80 columns hold, and the captions that one text gets.
const CAPTION_CHARS: usize = 200;
const PARTS_MAX: usize = 2;
/// A problem has become visible after this fraction of the run.
const DEVELOPMENT: u64 = 20;

pub(super) struct DryRun {
    pub(super) session: Session,
    /// The first warning of each kind, with the text that it had then.
    warnings: Vec<Stop>,
    /// When the number of pending records last grew by a twentieth to a new peak.
    peak: SimTime,
    assessment: OnceCell<Assessment>,
}

impl DryRun {
    pub(super) fn to(end: SimTime, start: &Session) -> Result<Self, Interrupted> {
        let mut session = start.clone();
        let sample = session.simulation().config().sample;
        let step = sample.times((end.as_nanos() / LOOKS / sample.as_nanos()).max(1));
        let mut kinds = Vec::new();
        let mut warnings = Vec::new();
        let mut peak = end;
        let mut most = 0;
        while session.now() < end && !session.is_over() {
            let status = |now| Status {
                activity: "planning",
                from: start.now(),
                now,
                until: end,
            };
            session.advance_while((session.now() + step).min(end), |now| {
                interrupt::checkpoint(status(now)).is_ok()
            })?;
            let pending = session.insight().account(session.simulation()).under_way;
            if pending > most + most / 20 {
                most = pending;
                peak = session.now();
            }
            for warning in session.insight().warnings().active() {
                let is_notable = warning
                    .kind()
                    .is_some_and(|it| Symptom::Warning(it).class() < Class::Sign);
                if is_notable && kinds.len() < WARNINGS_MAX && !kinds.contains(&warning.name) {
                    kinds.push(warning.name);
                    let text = if warning.text.len() <= CAPTION_CHARS {
                        &warning.text
                    } else {
                        warning.headline()
                    };
                    warnings.push(Stop::new(session.now(), format!("Warning: {text}.")));
                }
            }
        }
        session.play_unchanged_lesson()?;
        Ok(Self {
            session,
            warnings,
            peak,
            assessment: OnceCell::new(),
        })
    }

    pub(super) fn assessment(&self) -> &Assessment {
        self.assessment
            .get_or_init(|| Assessment::of(&self.session))
    }

    /// The time of the key caption, or else one that shows the main problem, or else the end.
    pub(super) fn key_moment(&self) -> SimTime {
        let session = &self.session;
        let of_problem = || {
            let triage = Triage::of(session.simulation(), session.insight(), None);
            let problem = triage.problems().next()?;
            let part = problem.main();
            let developed =
                part.first + SimSpan::from_millis(session.end().as_millis() / DEVELOPMENT);
            Some(match problem.symptom {
                Symptom::Late | Symptom::Stuck => self.peak,
                _ => SimTime::from_seconds(developed.min(part.last).as_millis().div_ceil(1_000)),
            })
        };
        session
            .key_moment()
            .or_else(of_problem)
            .map_or(session.now(), |at| at.min(session.now()))
    }

    /// The warnings, the cause at the key moment, and the result. An incident keeps its cause.
    pub(super) fn captions(&self) -> Vec<Stop> {
        let session = &self.session;
        if session.is_narrated()
            || !session.playbook().victory.is_empty()
            || session.scenario().is_blind()
        {
            return Vec::new();
        }
        let mut stops = self.warnings.clone();
        if session.is_over() {
            let key = self.key_moment();
            let assessment = self.assessment();
            stops.extend(parts("Why", &assessment.cause).map(|text| Stop::key(key, text)));
            stops.extend(
                parts("Result", &assessment.result).map(|text| Stop::new(session.now(), text)),
            );
        }
        stops
    }
}

/// The first captions that the whole sentences of a paragraph fill.
fn parts(heading: &str, paragraph: &str) -> impl Iterator<Item = String> {
    let mut parts: Vec<String> = Vec::new();
    for sentence in paragraph.split_inclusive(". ").map(str::trim) {
        match parts
            .last_mut()
            .filter(|it| it.len() + sentence.len() < CAPTION_CHARS)
        {
            Some(part) => part.extend([" ", sentence]),
            None => parts.push(format!("{heading}: {sentence}")),
        }
    }
    parts.into_iter().take(PARTS_MAX)
}
