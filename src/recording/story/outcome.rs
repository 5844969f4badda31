//! The closing captions of a demo: what a run has done to its records, without and with a change.

use super::{SERVICES_MAX, Story, is_start_up};
use crate::compact::push_new;
use crate::experiment::replay::fixes::FixVerdict;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Amounts, Symptom, Triage};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::measurement::hazard::Hazard;
use crate::insight::measurement::history::History;
use crate::insight::measurement::impact::{Impact, Point, Track};
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::remedy::Remedy;
use crate::session::Session;
use crate::sim::ids::GroupIndex;
use crate::sim::view::ProcessState;
use crate::text::number;
use crate::text::strings::listed;
use crate::tui::panel::lanes::summary::harms::{Harms, Outcome};
use crate::tui::scene::Scene;

/// The most kinds of harm that a caption lists.
const HARMS_MAX: usize = 3;
/// Any change of timing can alter the number of harmed records by a tenth.
const SMALLER: f64 = 0.9;

/// A clause with its full stop. Its first letter is a capital, unless a name or setting is first.
pub(super) fn sentence(clause: &str) -> String {
    let word = clause.split(' ').next().unwrap_or_default();
    if word.is_empty() || !word.chars().all(|it| it.is_ascii_lowercase()) {
        return format!("{clause}.");
    }
    format!("{}{}.", word[..1].to_ascii_uppercase(), &clause[1..])
}

/// Whether a problem shows as unread records.
pub(super) const fn is_of_readers(symptom: Symptom) -> bool {
    use WarningKind::{LagGrows, ReadersWaitForTransaction};
    matches!(
        symptom,
        Symptom::Ending(Hazard::RisingLag) | Symptom::Warning(LagGrows | ReadersWaitForTransaction)
    )
}

/// Whether a problem is a warning or a threat, and neither harmed nor unread records.
pub(super) const fn has_no_lane(symptom: Symptom) -> bool {
    matches!(symptom, Symptom::Warning(_) | Symptom::Ending(_)) && !is_of_readers(symptom)
}

/// A warning or a threat as it stands in `session`.
pub(super) fn problem(session: &Session, symptom: Symptom, victim: Subject) -> Option<String> {
    let insight = session.insight();
    match symptom {
        Symptom::Ending(hazard) => {
            let amounts = Amounts::new(session.simulation(), insight);
            let threat = amounts
                .ending
                .threats(hazard)
                .find(|it| it.subject == victim);
            Some(threat?.text.clone())
        }
        Symptom::Warning(kind) => {
            let mut warnings = insight.warnings().all().iter();
            let warning = warnings.find(|it| it.kind == kind && it.subject == victim)?;
            Some(warning.headline().to_owned())
        }
        _ => None,
    }
}

/// The producers that are affected now, by their services if there are few.
pub(super) fn affected(scene: &Scene<'_>, history: &History) -> (String, usize) {
    let simulation = scene.session.simulation();
    let mut services = Vec::new();
    let mut spared = Vec::new();
    for (&producer, own) in &history.producers {
        let name = format!("`{}`", names::service_of(simulation, producer));
        if history.current(&own.periods) != Impact::None {
            push_new(&mut services, name);
        } else if scene.view(producer).state == ProcessState::Running {
            push_new(&mut spared, name);
        }
    }
    spared.retain(|it| !services.contains(it));

    let names: Vec<_> = services.iter().map(String::as_str).collect();
    let subject = match names.len() {
        1..=SERVICES_MAX => listed(&names, "and"),
        number => count(number as u64, "service"),
    };
    (subject, spared.len())
}

/// What the lanes show of a whole run.
struct Toll {
    /// Such as `9 records lost and 4 failed`.
    harmed: Option<String>,
    /// Their number by outcome.
    counts: Vec<(Outcome, u64)>,
    /// The longest wait of a late record, in seconds.
    wait: Option<f64>,
    /// The group that fell furthest behind, and by how many records.
    unread: Option<(String, f64)>,
    /// Whether producers are still affected at the end.
    is_behind: bool,
    /// A sentence on what has not recovered.
    ongoing: Option<String>,
}

impl Toll {
    fn read(scene: &Scene<'_>) -> Option<Self> {
        let history = scene.history()?;
        let harms = Harms::read(scene, history);
        let harms = harms.counts.iter().filter(|it| it.0 != Outcome::Late);
        let clause = |(index, &(outcome, records)): (usize, &(Outcome, u64))| match index {
            0 => format!("{} {}", count(records, "record"), outcome.label()),
            _ => format!("{} {}", number::count(records), outcome.label()),
        };
        let counts = harms.clone().copied().collect();
        let clauses: Vec<_> = harms.take(HARMS_MAX).enumerate().map(clause).collect();
        let clauses: Vec<_> = clauses.iter().map(String::as_str).collect();

        let group = |point: Point| names::group(scene.config(), GroupIndex(point.subject as u16));
        let is_delayed = !history.latency.periods.all().iter().all(is_start_up);
        let has_impact = |it: &Track| history.current(&it.periods) != Impact::None;
        let [producing @ .., unread] = super::tracks(history).map(has_impact);
        let ongoing = if producing.contains(&true) {
            Some(match affected(scene, history) {
                (services, 1..) => format!("The run ends without a recovery of {services}."),
                (_, 0) => "The run ends without a recovery.".to_owned(),
            })
        } else {
            let group = group(history.unread.last);
            unread.then(|| format!("`{group}` has not caught up by the end."))
        };

        Some(Self {
            harmed: (!clauses.is_empty()).then(|| listed(&clauses, "and")),
            counts,
            is_behind: producing.contains(&true),
            wait: history
                .latency
                .peak
                .filter(|_| is_delayed)
                .map(|it| it.value),
            unread: history
                .unread
                .peak
                .map(|it| (group(it).to_owned(), it.value)),
            ongoing,
        })
    }

    /// Whether its harmed records got through too.
    fn has_delivered_all(&self) -> bool {
        use Measure::{Duplicated, Reordered};
        let mut outcomes = self.counts.iter().map(|it| it.0);
        outcomes.all(|it| matches!(it, Outcome::Measured(Duplicated | Reordered)))
    }

    fn records(&self) -> f64 {
        self.counts.iter().map(|it| it.1 as f64).sum()
    }

    /// Such as `` `billing` had up to 900 unread records``.
    fn fell_behind(&self) -> Option<String> {
        let (group, records) = self.unread.as_ref()?;
        let records = number::signed_count(*records);
        Some(format!("`{group}` had up to {records} unread records"))
    }

    /// Such as `some waited for up to 9.2 s`.
    fn delayed(&self) -> Option<String> {
        let wait = self.wait.map(number::latency);
        wait.map(|it| format!("some waited for up to {it}"))
            .or_else(|| self.fell_behind())
    }

    /// The outcomes of an earlier run that are gone, if most of the others remain.
    fn cured(&self, before: &Self) -> Option<String> {
        let now = |outcome| self.counts.iter().find(|it| it.0 == outcome).map(|it| it.1);
        let (gone, others): (Vec<&(Outcome, u64)>, Vec<_>) =
            before.counts.iter().partition(|it| now(it.0).is_none());
        let remains = |it: &&(Outcome, u64)| it.1 <= 2 * now(it.0).unwrap_or(0);
        let is_clear = others.len() == self.counts.len() && others.iter().all(remains);

        let labels: Vec<_> = gone.iter().map(|it| it.0.label()).collect();
        let labels: Vec<_> = labels.iter().map(String::as_str).collect();
        (is_clear && !labels.is_empty()).then(|| listed(&labels, "or"))
    }

    /// A sentence, if consumers have fallen much further behind than in an earlier run.
    fn longer_backlog(&self, before: &Self) -> Option<String> {
        let (group, new) = self.unread.as_ref()?;
        let old = before.unread.as_ref().map_or(0.0, |it| it.1);
        let records = number::signed_count(*new);
        // Without a wait of the producers, `delayed` has said so.
        (self.wait.is_some() && 2.0 * old < *new)
            .then(|| format!("`{group}` then has up to {records} records to catch up on."))
    }

    /// How a delay has shrunk against an earlier run, as a clause.
    fn shorter_delay(&self, before: &Self) -> Option<String> {
        let of_readers = before.unread.as_ref().and_then(|(group, old)| {
            let new = self.unread.as_ref().map(|it| it.1);
            let earlier = number::signed_count(*old);
            match new.map(|it| (it < SMALLER * old, number::signed_count(it))) {
                None => Some(format!(
                    "group `{group}` keeps up, instead of leaving {earlier} records unread"
                )),
                Some((true, new)) => Some(format!(
                    "group `{group}` has up to {new} unread records, instead of {earlier}"
                )),
                Some((false, _)) => None,
            }
        });
        let of_producers = before.wait.and_then(|old| {
            let earlier = number::latency(old);
            match self
                .wait
                .map(|it| (it < SMALLER * old, number::latency(it)))
            {
                None => Some(format!(
                    "no record is late, where some had waited for {earlier}"
                )),
                Some((true, new)) => {
                    Some(format!("the longest wait is {new}, instead of {earlier}"))
                }
                Some((false, _)) => None,
            }
        });
        of_producers.or(of_readers)
    }
}

/// The first problem of a run that no lane has.
fn unseen_problem(session: &Session) -> Option<String> {
    let triage = Triage::of(session.simulation(), session.insight(), None);
    let lead = triage.leads().find(|it| has_no_lane(it.symptom))?;
    problem(session, lead.symptom, session.moment_of(lead).victim)
}

/// A sentence on the brokers that are still down.
fn brokers_down(scene: &Scene<'_>) -> Option<String> {
    let config = scene.config();
    let simulation = scene.session.simulation();
    let mut down = config
        .broker_indices()
        .filter(|&it| simulation.is_broker_down(it));
    let first = names::broker(config, down.next()?);
    Some(match down.count() {
        0 => format!("Broker {first} is still down."),
        others => format!("{} brokers are still down.", others + 1),
    })
}

pub(super) fn joined(sentences: impl IntoIterator<Item = Option<String>>) -> String {
    let sentences: Vec<_> = sentences.into_iter().flatten().collect();
    sentences.join(" ")
}

/// What to do about a problem that no second run fixes.
fn conclusion(story: &Story) -> String {
    let Some(problem) = story.findings.problems.first() else {
        let refused = story.refusal.as_ref();
        let refused = refused.map(|it| format!("But {it}, so it had no effect."));
        return refused.unwrap_or_else(|| "No change is needed.".to_owned());
    };

    let mut trials = problem.trials.iter();
    let has_price = trials.any(|it| it.verdict == FixVerdict::Harmful);
    let text = match problem.advice.first() {
        Some(Remedy::RollBack) => "The fix is to undo the change.",
        Some(remedy) => remedy.advice(),
        None if has_price => "No setting that was tried prevents this without other harm.",
        None if problem.trials.is_empty() => "kdrill has no setting to try for this.",
        None => "No setting that was tried prevents this.",
    };
    text.to_owned()
}

/// The last caption of the first run. Without a change to follow, it says what else can be done.
pub(super) fn result(scene: &Scene<'_>, story: &Story, has_change: bool) -> String {
    let Some(toll) = Toll::read(scene) else {
        return String::new();
    };
    // The main problem can be a delay, beside a little harm to records.
    let lead = story.findings.problems.first().map(|it| it.lead().symptom);
    let main_delay = match lead {
        Some(lead) if is_of_readers(lead) => toll.fell_behind(),
        Some(Symptom::Late | Symptom::Backlogged) => {
            let wait = toll.wait.map(number::latency);
            wait.map(|it| format!("records waited for up to {it}"))
        }
        _ => None,
    };

    let remainder = || toll.delayed().or_else(|| unseen_problem(scene.session));
    let result = match (&toll.harmed, main_delay) {
        (Some(harmed), Some(delay)) => format!("The result: {delay}. Other harm: {harmed}."),
        (Some(harmed), None) => format!("The result: {harmed}."),
        (None, delay) => delay.or_else(remainder).map_or_else(
            || "Every record was delivered in time.".to_owned(),
            |it| format!("No record was lost, but {it}."),
        ),
    };
    let conclusion = (!has_change).then(|| conclusion(story));
    joined([Some(result), toll.ongoing, conclusion])
}

/// What a change gains, as the end of a sentence, and then what remains. `is_gain` is whether its
/// aim improved.
pub(in crate::recording) fn with_change(
    [earlier, scene]: &[Scene<'_>; 2],
    is_gain: bool,
) -> String {
    let (Some(before), Some(toll)) = (Toll::read(earlier), Toll::read(scene)) else {
        return String::new();
    };
    let [old, new] = [before.records(), toll.records()];
    let has_unseen = |it: &Scene<'_>| unseen_problem(it.session).is_some();
    let other_gain = || match toll.shorter_delay(&before) {
        Some(gain) => Some(gain),
        None if has_unseen(earlier) && !has_unseen(scene) => Some("the problem is gone".to_owned()),
        None => is_gain.then(|| "the problem is eased".to_owned()),
    };

    let result = match (&toll.harmed, toll.delayed()) {
        (Some(harmed), _) if new < SMALLER * old => match toll.cured(&before) {
            Some(cured) => {
                format!("there are no {cured} records. The other harm remains: {harmed}.")
            }
            None => format!("the harm is smaller: {harmed}."),
        },
        (Some(harmed), _) if old < SMALLER * new => format!("the harm is greater: {harmed}."),
        (Some(harmed), _) => match other_gain() {
            Some(gain) => format!("{gain}. The other harm remains: {harmed}."),
            None => format!("the result is much the same: {harmed}."),
        },
        (None, _) if old > 0.0 && before.has_delivered_all() => {
            format!(
                "there are no {} records.",
                toll.cured(&before).unwrap_or_default()
            )
        }
        (None, Some(delayed)) if old > 0.0 && toll.is_behind => {
            format!("no record has been given up yet, but {delayed}.")
        }
        (None, Some(delayed)) if old > 0.0 => format!("every record got through, but {delayed}."),
        (None, None) if old > 0.0 => "every record got through in time.".to_owned(),
        (None, delayed) => match (other_gain(), delayed) {
            (Some(gain), _) => format!("{gain}."),
            (None, Some(delayed)) => format!("no record is lost, but {delayed}."),
            (None, None) => "every record gets through in time, as before.".to_owned(),
        },
    };
    let cost = toll.longer_backlog(&before);
    joined([
        Some(result),
        cost,
        toll.ongoing.or_else(|| brokers_down(scene)),
    ])
}
