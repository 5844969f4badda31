//! Cues: the notable events of a run, such as faults, alerts and playbook steps. They give
//! presenter mode its pauses and captions, recordings their markers, and plain mode its lines.

use crate::compact::{Sort, SortedSet};
use crate::insight::observation::events::message::sentence;
use crate::insight::verdict::expect::judge::Outcome;
use crate::rehearsal::narration::Caption;
use crate::rehearsal::playbook::{Alert, PlaybookStep};
use crate::sim::fact::Fact;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::scene::Scene;

/// Cues this close together share one pause, since a dead broker causes many leader changes.
const BURST: SimSpan = SimSpan::from_seconds(1);
/// A group has joined and a cluster has its leaders by this time.
const STARTED: SimTime = SimTime::from_seconds(10);

/// A notable event of a run.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Cue<'a> {
    /// The simulated time of the event.
    pub at: SimTime,
    /// The event.
    pub what: What<'a>,
    id: Id,
}

/// The kind of a cue, with its subject.
#[derive(Clone, Copy, Debug)]
pub(crate) enum What<'a> {
    /// A fault, or a consequence of one.
    Fact(&'a Fact),
    /// An alert began to fire.
    Fired(&'a Alert),
    /// An alert resolved.
    Resolved(&'a Alert),
    /// A step of the playbook opened.
    Step(&'a PlaybookStep),
    /// The expectation of this name was decided.
    Judged(&'a str, Outcome),
}

/// A cue's identity: its kind, and its index among cues of that kind.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Id {
    Fact(usize),
    Fired(usize),
    Resolved(usize),
    Step(usize),
    Judged(usize),
}

impl Cue<'_> {
    /// Describes the cue in one sentence.
    pub fn words(&self, scene: &Scene<'_>) -> String {
        match self.what {
            What::Fact(fact) => sentence(fact, scene.config()),
            What::Fired(rule) => {
                let alerts = scene.session.playbook().alerts.iter();
                let index = alerts.take_while(|it| !std::ptr::eq(*it, rule)).count();
                let text = scene.session.page_text(index, self.at);
                format!("alert {} is firing: {text}", rule.name)
            }
            What::Resolved(rule) => format!("alert {} is resolved", rule.name),
            What::Step(rule) => rule.say.clone(),
            What::Judged(name, outcome) => format!("{name}: {}", outcome.word()),
        }
    }

    /// The start-up of a run and its end are not notable.
    pub(crate) fn is_notable(&self, scene: &Scene<'_>) -> bool {
        let mut changes = scene.changes().iter().map(|it| it.from);
        match self.what {
            What::Fact(Fact::Ended) => false,
            What::Fact(
                Fact::GroupStable { .. }
                | Fact::LeaderChanged { .. }
                | Fact::ControllerChanged { .. },
            ) => STARTED < self.at || changes.any(|it| SimTime::ZERO < it && it <= self.at),
            _ => true,
        }
    }

    fn is_hidden(&self, scene: &Scene<'_>) -> bool {
        match self.what {
            What::Fact(fact) => scene.hides(self.at, fact),
            What::Judged(..) => scene.is_secret(),
            _ => false,
        }
    }
}

/// The faults, alerts and steps so far, in time order, without those hidden from the user.
pub(crate) fn so_far<'a>(scene: &Scene<'a>) -> Vec<Cue<'a>> {
    let mut cues = all(scene);
    cues.retain(|cue| !cue.is_hidden(scene));
    cues
}

/// The first cue after `from` that a presenter pauses at.
pub(crate) fn pause_after<'a>(scene: &Scene<'a>, from: SimTime) -> Option<Cue<'a>> {
    let mut before: Option<SimTime> = None;
    so_far(scene).into_iter().find(|cue| {
        let is_first = before
            .replace(cue.at)
            .is_none_or(|at| BURST <= cue.at.since(at));
        from < cue.at && (is_first || matches!(cue.what, What::Step(_)))
    })
}

/// The text of the first caption or cue after `from` that a presenter pauses at.
pub(crate) fn pause_text(scene: &Scene<'_>, from: SimTime) -> Option<String> {
    let caption = scene.session.captions().find(|(at, _)| from < *at);

    caption
        .map(|(_, caption)| caption.say.clone())
        .or_else(|| pause_after(scene, from).map(|cue| cue.words(scene)))
}

fn all<'a>(scene: &Scene<'a>) -> Vec<Cue<'a>> {
    let mut cues = Vec::new();
    let mut add = |at: Option<SimTime>, what, id| cues.extend(at.map(|at| Cue { at, what, id }));
    for (index, mark) in scene.session.insight().log().markers().iter().enumerate() {
        add(Some(mark.at), What::Fact(&mark.fact), Id::Fact(index));
    }
    if let Some(rehearsal) = scene.session.rehearsal() {
        let playbook = scene.session.playbook();
        for (index, page) in rehearsal.pages().iter().enumerate() {
            let rule = &playbook.alerts[page.alert];
            add(Some(page.fired), What::Fired(rule), Id::Fired(index));
            add(page.resolved, What::Resolved(rule), Id::Resolved(index));
        }
        let steps = playbook.steps.iter().enumerate();
        for (index, rule) in steps.filter(|it| scene.session.shows_step(it.0)) {
            add(
                rehearsal.step(index).opened,
                What::Step(rule),
                Id::Step(index),
            );
        }
    }
    cues.stable_sort_by_key(|cue| (cue.at, cue.id));
    cues
}

/// Reports each cue once, including decided expectations. A rewind makes later cues new again.
#[derive(Debug, Default)]
pub(crate) struct News {
    reported: SortedSet<Id>,
    captions: usize,
}

impl News {
    /// The captions since the last call.
    pub(crate) fn take_captions<'a>(&mut self, scene: &Scene<'a>) -> Vec<(SimTime, &'a Caption)> {
        let seen = std::mem::replace(&mut self.captions, scene.session.captions().count());
        scene.session.captions().skip(seen).collect()
    }

    /// The cues since the last call.
    pub fn take<'a>(&mut self, scene: &Scene<'a>) -> Vec<Cue<'a>> {
        let mut cues = all(scene);
        let judgements = scene.session.insight().judgements().iter().enumerate();
        let decided = judgements.filter(|(_, one)| one.outcome != Outcome::Pending);
        cues.extend(decided.map(|(index, one)| Cue {
            at: scene.now(),
            what: What::Judged(&one.name, one.outcome),
            id: Id::Judged(index),
        }));
        let reported =
            std::mem::replace(&mut self.reported, cues.iter().map(|cue| cue.id).collect());
        cues.retain(|cue| !reported.contains(&cue.id) && !cue.is_hidden(scene));
        cues
    }
}
