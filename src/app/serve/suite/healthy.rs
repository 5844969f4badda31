//! Judges the healthy runs of the suite, without which no fault can be judged.

use super::aim::{self, TOPICS_MAX};
use super::baseline::{Baseline, Identity};
use super::trial::{Ending, Observed, Topic, ending};
use super::verdict::{self, Allowed, Judgement, Verdict};
use super::worker::Worker;
use crate::text::number::{self, count, plural};
use crate::text::strings::{abridged, escaped};

const STATEMENT: &str = "`kdrill: delivered N` or `kdrill: delivered N to TOPIC`";

/// Why an application cannot be tested after this run.
pub(super) fn problem(run: &Observed) -> Option<Judgement> {
    let ending = ending(run.ending);
    let reason = match run.ending {
        Ending::Exited(status) if !status.success() && !run.ending.is_termination() => {
            return Some(unsuccessful(run));
        }
        Ending::Hung(_) => format!(
            "{ending}. The command must end by itself: raise --time-limit, or stop a service as \
             with `timeout --preserve-status 20 COMMAND`"
        ),
        Ending::LeftRunning | Ending::Down => ending,
        Ending::Exited(_) if aim::ranked(run).is_empty() => {
            "it wrote no record to a topic that still exists. It must connect to the brokers in \
             KAFKA_BOOTSTRAP_SERVERS, or to those of --port"
                .to_owned()
        }
        Ending::Exited(_) if run.output.has_malformed_statement => {
            format!("it printed a statement in another form than {STATEMENT}")
        }
        Ending::Exited(_) => return wrong_statement(run),
    };
    Some(Judgement::new(Verdict::Inconclusive, reason))
}

pub(super) fn unsuccessful(run: &Observed) -> Judgement {
    Judgement::new(
        Verdict::Failed,
        format!("{} without any fault", ending(run.ending)),
    )
}

/// A statement of too few records would hide as many lost ones.
fn wrong_statement(run: &Observed) -> Option<Judgement> {
    if run.output.statements.is_empty() {
        return None;
    }
    let baseline = Baseline::of(std::slice::from_ref(run));
    run.output.statements.iter().find_map(|(topic, &stated)| {
        let stored = baseline.stored(run, topic.as_deref());
        let place = topic.as_deref().unwrap_or("all topics");
        let is_unknown = topic.is_some() && !baseline.topics.contains_key(place);
        let reason = format!(
            "it stated {} delivered records, but {} were stored in {}. The last line {STATEMENT} \
             must give the total",
            count(stated),
            count(stored),
            escaped(place)
        );
        (stated < stored || is_unknown).then(|| Judgement::new(Verdict::Inconclusive, reason))
    })
}

/// The judgement of all healthy runs, and the run that shows it.
pub(super) fn judge<'a>(runs: &'a [Observed], allowed: &[Allowed]) -> (Judgement, &'a Observed) {
    let rules = verdict::Rules {
        allowed,
        ..verdict::Rules::default()
    };
    let alone = |run| {
        let judged = || verdict::judge(run, &Baseline::of(std::slice::from_ref(run)), rules);
        let judgement = problem(run).unwrap_or_else(judged);
        (judgement.verdict != Verdict::Survived).then_some((judgement, run))
    };
    let mut bad: Vec<_> = runs.iter().filter_map(alone).collect();
    let is_mixed = bad.len() < runs.len();
    if let Some((mut judgement, run)) = bad.pop() {
        if is_mixed {
            judgement.summary.push_str(
                ". The other healthy run was fine: do runs share a port, a file or other state?",
            );
        }
        return (judgement, run);
    }
    let first = &runs[0];
    let topics = aim::ranked(&runs[0]);
    let is_everywhere = |name: &&str| runs.iter().all(|run| run.topics.contains_key(*name));
    if let Some(name) = topics.iter().find(|name| !is_everywhere(name)) {
        let reason = format!("only one of two runs wrote to {name}; topic names must not vary");
        return (Judgement::new(Verdict::Inconclusive, reason), first);
    }
    let records: u64 = topics
        .iter()
        .map(|name| first.readable(name).len() as u64)
        .sum();
    let summary = format!(
        "{} {} in {}, to {}",
        count(records),
        plural(records, "record", "records"),
        number::seconds(first.elapsed.as_secs_f64()),
        abridged(&topics),
    );
    (Judgement::new(Verdict::Survived, summary), first)
}

/// The limits of what the suite can find in this application. `only` is the value of `--topic`.
pub(super) fn notes(baseline: &Baseline<'_>, only: Option<&str>) -> Vec<String> {
    let healthy = baseline.healthy();
    let mut notes = Vec::new();
    let varying = baseline.uncounted(&healthy.output.statements);
    if !varying.is_empty() {
        notes.push(format!(
            "The number of records in {} varies between healthy runs, so records that never reach \
             a broker are not missed. To check those too, print {STATEMENT}.",
            abridged(&varying)
        ));
    }
    let unique = baseline.topics_with_unchecked_repeats();
    if !unique.is_empty() {
        notes.push(format!(
            "Healthy runs write equal records to {}, so records that the application sends again \
             are not recognized.",
            abridged(&unique)
        ));
    }
    let unkeyed = baseline.names(|it| it.can_hide_copies() && it.identity == Identity::Bytes);
    if !unkeyed.is_empty() {
        notes.push(format!(
            "Without unique keys in {}, records that the application sends again with \
             another value are not recognized.",
            abridged(&unkeyed)
        ));
    }
    let topics = aim::ranked(healthy);
    let single: Vec<_> = topics
        .iter()
        .filter(|name| healthy.topics[**name].replicas == 1)
        .collect();
    if !single.is_empty() {
        notes.push(format!(
            "With one replica, {} would not survive the loss of a disk, which no fault tests.",
            abridged(&single)
        ));
    }
    let has_weak_minimum = |topic: &Topic| topic.replicas > 1 && topic.min_isr == 1;
    let weak: Vec<_> = topics
        .iter()
        .filter(|name| has_weak_minimum(&healthy.topics[**name]))
        .collect();
    if !weak.is_empty() {
        notes.push(format!(
            "With min.insync.replicas=1, {} acknowledges records that only its leader has. No \
             fault tests the loss of that last copy.",
            abridged(&weak)
        ));
    }
    notes.extend(Worker::of(baseline).unchecked());
    notes.extend(only.is_none().then(|| aim_note(healthy)).flatten());
    notes
}

/// Which topics the faults leave out.
fn aim_note(healthy: &Observed) -> Option<String> {
    let seeds = aim::seeds(healthy);
    let mut topics = aim::ranked(healthy);
    (topics.len() > 1).then_some(())?;
    topics.retain(|it| !seeds.contains(it));
    let seeded = (!seeds.is_empty()).then(|| {
        format!(
            " The command consumes {} itself, which counts as seed data.",
            abridged(&seeds)
        )
    });
    let others = (topics.len() > TOPICS_MAX).then(|| {
        format!(
            ", and the other faults at {}",
            abridged(&topics[..TOPICS_MAX])
        )
    });
    Some(format!(
        "Faults on brokers are aimed at {} and timed by its progress{}.{} Use --topic to aim at \
         another topic.",
        topics.first()?,
        others.unwrap_or_default(),
        seeded.unwrap_or_default()
    ))
}
