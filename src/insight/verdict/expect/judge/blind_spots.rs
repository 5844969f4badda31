//! Finds harm in a finished run that an expectation seems to cover, but does not count.

use super::{Judge, Outcome, State};
use crate::insight::measurement::accounts::thresholds::OWN_WAITS_PARTS;
use crate::insight::measurement::accounts::{Accounts, simulated};
use crate::insight::measurement::ending::Ending;
use crate::insight::measurement::hazard::Hazard;
use crate::insight::measurement::trend::Trend;
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::observation::subject::Subject;
use crate::insight::verdict::caveat::{Caveat, CaveatKind, Doubt};
use crate::insight::verdict::expect::expectation::{Check, Expectation};
use crate::insight::verdict::expect::limit::{Limit, LimitKind};
use crate::kafka::settings::Acks;
use crate::sim::Simulation;
use crate::sim::config::Peer;
use crate::sim::fact::BlockedOn;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;

/// A wait that a client's metric leaves out is mentioned from this length on.
const WAIT_MIN: SimSpan = SimSpan::from_seconds(1);
/// An application's usual waits for its results skip at most this share of its load, which is half
/// of the share that fails a limit. A synchronous one with random arrivals can skip a tenth.
const USUAL_SKIPS_MAX: f64 = 0.5 / OWN_WAITS_PARTS as f64;

/// What the caveats need beside the accounts.
#[derive(Clone, Copy)]
pub(crate) struct Circumstances<'a> {
    pub(crate) ending: &'a Ending,
    /// Whether a command has killed, stopped or restarted a broker.
    pub(crate) has_stopped_broker: bool,
}

pub(super) struct Run<'a> {
    pub(super) simulation: &'a Simulation,
    pub(super) accounts: Accounts<'a>,
    pub(super) circumstances: Circumstances<'a>,
}

impl Run<'_> {
    /// At most one caveat for each expectation that held.
    pub(super) fn caveats(&self, judge: &Judge) -> Vec<(usize, Caveat)> {
        let limits = judge.expectations.iter().filter_map(|it| match &it.check {
            Check::Limit(limit) => Some(limit),
            _ => None,
        });
        let mut caveats = Vec::new();
        for (index, expectation) in judge.expectations.iter().enumerate() {
            if expectation.is_lesson || judge.judgements[index].outcome != Outcome::Held {
                continue;
            }

            let is_covered = |kind, producer| {
                let mut own = limits.clone().filter(|it| it.kind == kind);
                own.any(|it| it.selects_producer(producer, self.simulation))
            };
            let is_unlimited = |it| !is_covered(LimitKind::MinDelivered, it);
            let doubt = match &judge.states[index] {
                State::Limit(state) => self.of_limit(&state.limit, &is_unlimited),
                State::Metric(state) => {
                    let metrics = state.limited_until(self.simulation.now());
                    let waits = metrics.filter(|it| it.is_buffer_wait());
                    let mut clients = waits.map(|it| it.subject.client(self.simulation.config()));
                    clients.find_map(|client| match client? {
                        Peer::Producer(it) if !is_covered(LimitKind::MaxBlocked, it) => {
                            self.uncounted_wait(it)
                        }
                        _ => None,
                    })
                }
                _ => expectation
                    .forbidden()
                    .iter()
                    .find_map(|outcome| match outcome {
                        RecordOutcome::Unwritten => self.never_sent(&is_unlimited),
                        RecordOutcome::Reorder => self.split_keys(judge),
                        RecordOutcome::AcknowledgedLoss => {
                            self.skipped_offsets(&|_| true).or_else(|| self.weak_acks())
                        }
                        _ => None,
                    }),
            };
            caveats.extend(doubt.map(|it| (index, it.about(&expectation.name))));
        }
        caveats
    }

    /// `is_unlimited` selects the producers that no `min-delivered` covers.
    fn of_limit(
        &self,
        limit: &Limit,
        is_unlimited: &dyn Fn(ProducerIndex) -> bool,
    ) -> Option<Doubt> {
        let is_selected = |it| limit.selects_producer(it, self.simulation);
        self.forecast(limit).or_else(|| match limit.kind {
            _ if !limit.is_of_whole_run() => None,
            LimitKind::MinDelivered => self.own_waits(limit),
            // Such an application waits in other calls than send().
            LimitKind::MaxBlocked => self.never_sent(&|it| {
                let producer = &self.simulation.config().producers[it.index()];
                producer.waits_for_results() && is_selected(it) && is_unlimited(it)
            }),
            LimitKind::MaxLag => self
                .skipped_offsets(&|name| limit.selects(name))
                .or_else(|| self.unreadable(limit)),
            LimitKind::MaxP99 => None,
        })
    }

    fn own_waits(&self, limit: &Limit) -> Option<Doubt> {
        let simulation = self.simulation;
        let mut selected =
            simulated(simulation).filter(|&it| limit.selects_producer(it, simulation));
        selected.find_map(|producer| {
            let account = self.accounts.producer(producer);
            let due = account.sent + account.never_sent + account.skipped;
            let share = account.skipped as f64 / due as f64;
            let config = &simulation.config().producers[producer.index()];
            (USUAL_SKIPS_MAX < share && !limit.allows(1.0 - share)).then(|| Doubt {
                kind: CaveatKind::UnsentRecords,
                claim: "ignores what an application skips while it waits for results".to_owned(),
                detail: format!(
                    "`{}` skipped {} of its load; to queue those records, set `pacing = \"open\"`",
                    config.name,
                    number::share(share)
                ),
            })
        })
    }

    fn skipped_offsets(&self, is_selected: &dyn Fn(&str) -> bool) -> Option<Doubt> {
        let simulation = self.simulation;
        simulation.config().group_indices().find_map(|group| {
            let name = names::group(simulation.config(), group);
            let skipped = self.accounts.offsets_skipped(&simulation.group(group));
            (skipped > 0 && is_selected(name)).then(|| Doubt {
                kind: CaveatKind::OffsetsSkipped,
                claim: "ignores records that consumers skip".to_owned(),
                detail: format!(
                    "`{name}` skipped {}, which no expectation counts",
                    count(skipped, "offset")
                ),
            })
        })
    }

    fn unreadable(&self, limit: &Limit) -> Option<Doubt> {
        self.accounts.views.groups.iter().find_map(|view| {
            let name = names::group(self.simulation.config(), view.index);
            let records = self.accounts.unreadable(view);
            (records > 0 && limit.selects(name)).then(|| Doubt {
                kind: CaveatKind::UnreadableRecords,
                claim: "ignores records above the high watermark".to_owned(),
                detail: format!(
                    "`{name}` cannot read {} of partitions below min.insync.replicas",
                    count(records, "record")
                ),
            })
        })
    }

    /// A change of leader loses only what is not replicated at that instant, which may be nothing.
    fn weak_acks(&self) -> Option<Doubt> {
        let simulation = self.simulation;
        let is_weak = |&it: &ProducerIndex| {
            simulation
                .client_settings(it)
                .acks()
                .is_some_and(|acks| acks != Acks::All)
        };
        let name = names::service_of(simulation, simulated(simulation).find(is_weak)?);
        self.circumstances.has_stopped_broker.then(|| Doubt {
            kind: CaveatKind::WeakAcks,
            claim: "may hold by chance".to_owned(),
            detail: format!(
                "`{name}` lacks acks=all, so a change of leader at another instant can lose its \
                 records. Set acks=all to prevent that. To test it, delay the followers' links \
                 before the fault"
            ),
        })
    }

    fn split_keys(&self, judge: &Judge) -> Option<Doubt> {
        let keys = self.simulation.split_keys_in_all();
        let mut forbidden = judge.expectations.iter().flat_map(Expectation::forbidden);
        let is_covered = forbidden
            .any(|it| matches!(it, RecordOutcome::SplitKey | RecordOutcome::OutOfOrderRead));
        (keys > 0 && !is_covered).then(|| Doubt {
            kind: CaveatKind::SplitKeys,
            claim: "checks only the order within each partition, unlike `split-key`".to_owned(),
            detail: format!("{} had records on several partitions", count(keys, "key")),
        })
    }

    fn never_sent(&self, is_selected: &dyn Fn(ProducerIndex) -> bool) -> Option<Doubt> {
        let simulation = self.simulation;
        let is_stalled =
            |&it: &ProducerIndex| is_selected(it) && self.accounts.has_notable_unsent(it);
        let name = names::service_of(simulation, simulated(simulation).find(is_stalled)?);
        let (_, account) = *self.accounts.services().get(name)?;
        let delivery = account.delivery();
        Some(Doubt {
            kind: CaveatKind::UnsentRecords,
            claim: "ignores records that were never sent, unlike `min-delivered`".to_owned(),
            detail: format!(
                "`{name}` never sent {} of {}",
                number::count(delivery.never_sent),
                count(delivery.offered, "record")
            ),
        })
    }

    /// The client records a wait for memory when it ends, and one for metadata never.
    fn uncounted_wait(&self, producer: ProducerIndex) -> Option<Doubt> {
        let now = self.simulation.now();
        let for_memory = match self.simulation.producer(producer).longest_wait() {
            Some((BlockedOn::Memory { .. }, since)) => now.since(since),
            _ => SimSpan::ZERO,
        };
        let for_metadata = self.simulation.metadata_wait(producer);

        let name = names::producer(self.simulation.config(), producer);
        let wait = number::span(for_memory.max(for_metadata));
        let detail = if for_metadata < for_memory {
            format!("send() of `{name}` has been blocked for the last {wait}")
        } else {
            format!("send() of `{name}` waited {wait} for metadata")
        };
        (WAIT_MIN <= for_memory.max(for_metadata)).then(|| Doubt {
            kind: CaveatKind::UncountedWait,
            claim: "counts only finished waits for memory, unlike `max-blocked`".to_owned(),
            detail,
        })
    }

    /// A limit that lasts to the end holds only so far if its subject's backlog still rises. So
    /// does a producer's limit if a disk is going to fill.
    fn forecast(&self, limit: &Limit) -> Option<Doubt> {
        if limit.to != SimTime::NEVER {
            return None;
        }

        if let Some(backlog) = self.rising_backlog(limit) {
            return Some(Doubt::so_far(CaveatKind::BacklogRises, backlog));
        }

        let mut threats = self.circumstances.ending.threats(Hazard::FillingDisk);
        let disk = threats.next().filter(|_| limit.kind != LimitKind::MaxLag)?;
        Some(Doubt::so_far(CaveatKind::DiskFills, disk.text.clone()))
    }

    /// Describes the first rising backlog among the limit's subjects.
    fn rising_backlog(&self, limit: &Limit) -> Option<String> {
        let simulation = self.simulation;
        let config = simulation.config();
        let groups = config.group_indices().filter(|&it| {
            limit.kind == LimitKind::MaxLag && limit.selects(names::group(config, it))
        });
        let producers = simulated(simulation).filter(|&it| limit.selects_producer(it, simulation));
        let mut subjects = groups
            .map(Subject::Group)
            .chain(producers.map(Subject::Producer));
        subjects.find_map(|subject| {
            let state = match self.circumstances.ending.trend(subject) {
                Trend::Rising(rise) => format!(
                    "rises by {} records/s",
                    number::per_second(rise.growth.into())
                ),
                Trend::Creeping => "still grows".to_owned(),
                _ => return None,
            };
            Some(format!(
                "the backlog of {} {state}; lengthen the run with --until",
                subject.label(config),
            ))
        })
    }
}

/// The first multiple of 10 s after this time.
pub(crate) const fn rounded_up(at: SimTime) -> SimTime {
    SimTime::from_seconds((at.as_millis() / 10_000 + 1) * 10)
}

/// The option for a run that lasts beyond this time.
pub(crate) fn until(at: SimTime) -> String {
    format!("--until {}s", rounded_up(at).as_seconds())
}
