//! Compares the input that an application's group has committed with the output that it has stored.

use super::aim;
use super::baseline::{Baseline, Identity};
use super::finding::{Finding, Kind};
use super::follow::lost;
use super::letters::Letters;
use super::trial::{Observed, in_topic};
use crate::compact::SortedMap;
use crate::insight::real_clients::ContentId;

/// In healthy runs, each committed record of `input` has a record in one of the `outputs`.
pub(super) struct Link<'a> {
    input: &'a str,
    outputs: Vec<&'a str>,
    /// Whether that record has the same key.
    keeps_keys: bool,
}

impl Link<'_> {
    /// The committed records without an output or a dead letter.
    fn unanswered(&self, run: &Observed, baseline: &Baseline<'_>, letters: &Letters<'_>) -> u64 {
        let consumed = in_topic(&run.contents.records.consumed, self.input);

        let stands_for = |original: &&ContentId| {
            let is_output = self
                .outputs
                .iter()
                .any(|it| ContentId::of_topic(it) == original.topic);
            is_output || consumed.binary_search(original).is_ok()
        };
        let elsewhere = letters
            .matched
            .iter()
            .filter(|it| !self.outputs.contains(&it.topic));
        let mut answers: Vec<_> = elsewhere
            .filter_map(|it| it.originals.iter().find(stands_for))
            .collect();
        for name in &self.outputs {
            let identity = baseline.topics[name].identity;
            let copies = run
                .readable(name)
                .chunk_by(|a, b| identity != Identity::None && identity.of(a) == identity.of(b));
            answers.extend(copies.map(|it| &it[0]));
        }
        let key = |record: &ContentId| record.key.filter(|_| self.keeps_keys);
        let mut open = SortedMap::<_, u64>::new();
        for record in consumed {
            *open.entry(key(record)).or_default() += 1;
        }
        for record in answers {
            if let Some(count) = open.get_mut(&key(record)) {
                *count = count.saturating_sub(1);
            }
        }
        // An acknowledged output that was lost is a finding of its own.
        let lost = self.outputs.iter().map(|it| lost(run, Some(it))).sum();
        open.values().sum::<u64>().saturating_sub(lost)
    }

    /// Whether records can wait in another topic that the application both writes and reads.
    fn may_have_stage(&self, run: &Observed) -> bool {
        let seeds = aim::seeds(run);
        let mut written = run.traffic.topics.keys().map(String::as_str);
        written.any(|name| {
            run.traffic.fetched.contains(name)
                && name != self.input
                && !self.outputs.contains(&name)
                && !seeds.contains(&name)
        })
    }

    /// Without keys, only an equal number shows that the topics are related.
    fn holds_in(&self, run: &Observed, baseline: &Baseline<'_>) -> bool {
        let consumed = in_topic(&run.contents.records.consumed, self.input);
        let stored: usize = self
            .outputs
            .iter()
            .map(|name| run.readable(name).len())
            .sum();
        let is_related = consumed
            .first()
            .is_some_and(|it| (self.keeps_keys && it.key.is_some()) || stored == consumed.len());
        is_related
            && !self.may_have_stage(run)
            && self.unanswered(run, baseline, &Letters::default()) == 0
    }
}

/// The links of the healthy runs; `None` unless the application has both inputs and outputs.
pub(super) fn links<'a>(baseline: &Baseline<'a>) -> Option<Vec<Link<'a>>> {
    let is_input =
        |name: &&str| !in_topic(&baseline.healthy().contents.records.consumed, name).is_empty();
    let (inputs, outputs): (Vec<_>, Vec<_>) = baseline.topics.keys().copied().partition(is_input);
    (!inputs.is_empty() && !outputs.is_empty()).then_some(())?;
    let mut links = Vec::new();
    for input in inputs {
        // An application writes each input to every output, or chooses one.
        for outputs in outputs.chunks(1).chain([&outputs[..]]) {
            links.extend([true, false].map(|keeps_keys| Link {
                input,
                outputs: outputs.to_vec(),
                keeps_keys,
            }));
        }
    }
    links.retain(|link| baseline.runs.iter().all(|run| link.holds_in(run, baseline)));
    Some(links)
}

/// The note for a worker that filters, aggregates or has several stages.
pub(super) fn unchecked(baseline: &Baseline<'_>) -> Option<String> {
    const NOTE: &str = "Its inputs cannot be matched with their outputs, so offsets that are \
     committed too early are not detected when the application stops.";
    baseline.links.as_ref()?.is_empty().then(|| NOTE.to_owned())
}

/// The committed input without an output, which a restart would skip.
pub(super) fn skipped_input(
    run: &Observed,
    baseline: &Baseline<'_>,
    letters: &Letters<'_>,
) -> Option<Finding> {
    let links = baseline.links.iter().flatten();
    let (count, input) = links
        .map(|link| (link.unanswered(run, baseline, letters), link.input))
        .max()?;
    (count > 0).then(|| Finding::new(Kind::SkippedInput, count, &[input], run))
}
