//! Compares the input that an application's group has committed with the output that it has stored.

use super::aim;
use super::baseline::{Baseline, Identity};
use super::follow::lost;
use super::letters::Letters;
use super::trial::Observed;
use crate::compact::SortedMap;
use crate::insight::observation::real_clients::ContentId;
use crate::text::strings::abridged;

/// With more output topics, only each one and all together are tried as a link.
const COMBINED_MAX: usize = 6;

/// Numbers of records by key. A link that does not keep keys counts all under `None`.
type Counts = SortedMap<Option<u64>, u64>;

/// In healthy runs, each committed record of `input` has records in the `outputs`.
struct Link<'a> {
    input: &'a str,
    outputs: Vec<&'a str>,
    /// Whether those records have the same key.
    keeps_keys: bool,
    /// Their number. `None` if it varies, and only unique keys show that there is any.
    fan_out: Option<u64>,
}

/// Committed records without an output or a dead letter, which a restart would skip.
pub(super) struct Skipped<'a> {
    pub(super) input: &'a str,
    pub(super) records: u64,
    /// The number of outputs of each record, if the count assumes it from an average.
    pub(super) assumed_fan_out: Option<u64>,
}

impl<'a> Link<'a> {
    /// The closest relation between these topics that holds in all healthy runs.
    fn between(input: &'a str, outputs: &[&'a str], baseline: &Baseline<'_>) -> Option<Self> {
        let link = |keeps_keys, fan_out| Self {
            input,
            outputs: outputs.to_vec(),
            keeps_keys,
            fan_out,
        };
        let healthy = baseline.healthy();
        let varying = link(true, None);
        let stored = varying.stored(healthy, baseline);
        let consumed = varying.counts(healthy.consumed(input));
        let ratios = consumed
            .iter()
            .map(|(key, count)| key.map_or(0, |_| count_of(&stored, *key) / count));
        let least = ratios.min().filter(|it| *it > 0);
        let candidates = [
            least.map(|it| link(true, Some(it))),
            (baseline.topics[input].identity == Identity::Key).then_some(varying),
            Some(link(false, Some(1))),
        ];
        candidates
            .into_iter()
            .flatten()
            .find(|it| baseline.runs.iter().all(|run| it.holds_in(run, baseline)))
    }

    fn key(&self, record: &ContentId) -> Option<u64> {
        record.key.filter(|_| self.keeps_keys)
    }

    fn counts<'r>(&self, records: impl IntoIterator<Item = &'r ContentId>) -> Counts {
        let mut counts = Counts::new();
        for record in records {
            *counts.entry(self.key(record)).or_default() += 1;
        }
        counts
    }

    /// The stored outputs, without recognizable copies.
    fn stored(&self, run: &Observed, baseline: &Baseline<'_>) -> Counts {
        let copies = self.outputs.iter().flat_map(|name| {
            let identity = baseline.topics[name].identity;
            run.readable(name).chunk_by(move |a, b| {
                identity != Identity::None && identity.of(a) == identity.of(b)
            })
        });
        self.counts(copies.map(|it| &it[0]))
    }

    fn holds_in(&self, run: &Observed, baseline: &Baseline<'_>) -> bool {
        let stored = self.stored(run, baseline);
        let consumed = self.counts(run.consumed(self.input));
        let available = self.counts(run.readable(self.input));
        let fits = |(&key, &committed): (&Option<u64>, &u64)| {
            let outputs = count_of(&stored, key);
            match self.fan_out {
                None => outputs > 0,
                // Input that is not committed yet may have its outputs too.
                Some(each) if self.keeps_keys => {
                    (each * committed..=each * count_of(&available, key)).contains(&outputs)
                }
                // Without keys, only an equal number shows that the topics are related.
                Some(each) => outputs == each * committed,
            }
        };
        !consumed.is_empty() && consumed.iter().all(fits) && !self.may_have_stage(run)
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

    fn has_committed_all(&self, run: &Observed) -> bool {
        run.consumed(self.input).len() == run.readable(self.input).len()
    }

    /// The outputs for which dead letters stand: all of an input's, or a single one.
    fn diverted(&self, run: &Observed, letters: &Letters<'_>) -> Counts {
        let is_input = |it: &&ContentId| run.consumed(self.input).binary_search(it).is_ok();
        let is_output = |record: &&ContentId| {
            self.outputs
                .iter()
                .any(|it| ContentId::of_topic(it) == record.topic)
        };
        let mut counts = Counts::new();
        for letter in letters
            .matched
            .iter()
            .filter(|it| !self.outputs.contains(&it.topic))
        {
            if let Some(input) = letter.originals.iter().find(is_input) {
                *counts.entry(self.key(input)).or_default() += self.fan_out.unwrap_or(1);
            } else if let Some(output) = letter.originals.iter().find(is_output) {
                *counts.entry(self.key(output)).or_default() += 1;
            }
        }
        counts
    }

    fn skipped(
        &self,
        run: &Observed,
        baseline: &Baseline<'_>,
        letters: &Letters<'_>,
    ) -> Option<Skipped<'a>> {
        let stored = self.stored(run, baseline);
        let diverted = self.diverted(run, letters);
        let mut unanswered = 0;
        for (key, committed) in self.counts(run.consumed(self.input)) {
            let outputs = count_of(&stored, key) + count_of(&diverted, key);
            unanswered += committed.saturating_sub(outputs / self.fan_out.unwrap_or(1));
        }
        // An acknowledged output that was lost is a finding of its own.
        let lost = self.outputs.iter().map(|it| lost(run, Some(it))).sum();
        let is_average =
            baseline.topics[self.input].identity != Identity::Key && !self.has_committed_all(run);
        (unanswered > lost).then(|| Skipped {
            input: self.input,
            records: unanswered - lost,
            assumed_fan_out: self.fan_out.filter(|it| *it > 1 && is_average),
        })
    }
}

fn count_of(counts: &Counts, key: Option<u64>) -> u64 {
    counts.get(&key).copied().unwrap_or(0)
}

/// How an application's outputs depend on its inputs. It is empty for a mere producer.
pub(super) struct Worker<'a> {
    links: Vec<Link<'a>>,
    /// The outputs that are in no link.
    unlinked: Vec<&'a str>,
}

impl<'a> Worker<'a> {
    pub(super) fn of(baseline: &Baseline<'a>) -> Self {
        let is_input = |name: &&str| !baseline.healthy().consumed(name).is_empty();
        let (inputs, mut outputs): (Vec<_>, Vec<_>) =
            baseline.topics.keys().copied().partition(is_input);
        let mut links: Vec<Link<'_>> = Vec::new();
        for &input in &inputs {
            for group in combinations(&outputs) {
                // A topic that has every input, such as an audit log, must not answer for others.
                let is_part = |it: &Link<'_>| {
                    it.input == input && it.outputs.iter().all(|name| group.contains(name))
                };
                if !links.iter().any(is_part) {
                    links.extend(Link::between(input, &group, baseline));
                }
            }
        }
        outputs
            .retain(|name| !inputs.is_empty() && links.iter().all(|it| !it.outputs.contains(name)));
        Self {
            links,
            unlinked: outputs,
        }
    }

    pub(super) const fn has_unlinked_output(&self) -> bool {
        !self.unlinked.is_empty()
    }

    /// The note for a worker that filters, aggregates or has several stages.
    pub(super) fn unchecked(&self) -> Option<String> {
        self.has_unlinked_output().then(|| {
            format!(
                "Its inputs cannot be matched with the records in {}, so offsets that are \
                 committed before those are stored are not detected.",
                abridged(&self.unlinked)
            )
        })
    }

    /// The greatest number that any link finds; a certain one if possible.
    pub(super) fn skipped(
        &self,
        run: &Observed,
        baseline: &Baseline<'_>,
        letters: &Letters<'_>,
    ) -> Option<Skipped<'a>> {
        let all = self
            .links
            .iter()
            .filter_map(|it| it.skipped(run, baseline, letters));
        all.max_by_key(|it| (it.assumed_fan_out.is_none(), it.records))
    }

    /// Whether the input of each record that `output` lacks is in a dead-letter topic, which may be
    /// another output of healthy runs.
    pub(super) fn has_diverted(
        &self,
        output: &str,
        run: &Observed,
        baseline: &Baseline<'_>,
        letters: &Letters<'_>,
    ) -> bool {
        let mut links = self.links.iter().filter(|it| it.outputs.contains(&output));
        let is_elsewhere = |it: &Link<'_>| {
            (it.keeps_keys && it.outputs.len() > 1) || !it.diverted(run, letters).is_empty()
        };
        links.clone().any(is_elsewhere)
            && links.all(|it| {
                it.fan_out.is_some()
                    && it.has_committed_all(run)
                    && it.skipped(run, baseline, letters).is_none()
            })
    }
}

/// The sets of topics among which an application may choose, each after its subsets.
fn combinations<'a>(topics: &[&'a str]) -> Vec<Vec<&'a str>> {
    if topics.len() > COMBINED_MAX {
        return topics
            .chunks(1)
            .chain([topics])
            .map(<[_]>::to_vec)
            .collect();
    }
    let members = |mask: u32| {
        let chosen = (0..).zip(topics).filter(|(bit, _)| mask & (1 << bit) != 0);
        chosen.map(|(_, name)| *name).collect()
    };
    (1..1 << topics.len()).map(members).collect()
}
