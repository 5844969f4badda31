//! Finds harm in a finished run that an expectation seems to cover but does not count, and the
//! backlogs with which it may not last.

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
use crate::sim::Simulation;
use crate::sim::config::Peer;
use crate::sim::fact::BlockedOn;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;
use crate::text::strings::escaped;

/// A wait that a client's metric leaves out is mentioned from this length on.
const WAIT_MIN: SimSpan = SimSpan::from_seconds(1);
/// An application's usual waits for its results skip at most this share of its load, which is half
/// of the share that fails a limit. A synchronous one with random arrivals can skip a tenth.
const USUAL_SKIPS_MAX: f64 = 0.5 / OWN_WAITS_PARTS as f64;

/// A disk that is full within this time leaves a producer's limits open. A later one is a caveat.
const DISK_SECONDS: f64 = 3_600.0;

pub(super) struct Run<'a> {
    pub(super) simulation: &'a Simulation,
    pub(super) accounts: Accounts<'a>,
    pub(super) ending: &'a Ending,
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
                State::Limit(state) => self.of_limit(&state.limit, &is_unlimited, judge),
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
                        RecordOutcome::AcknowledgedLoss => self.skipped_offsets(&|_| true, judge),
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
        judge: &Judge,
    ) -> Option<Doubt> {
        let is_selected = |it| limit.selects_producer(it, self.simulation);
        self.filling_disk(limit).or_else(|| match limit.kind {
            _ if !limit.is_of_whole_run() => None,
            LimitKind::MinDelivered => self.own_waits(limit),
            // Such an application waits in other calls than send().
            LimitKind::MaxBlocked => self.never_sent(&|it| {
                let producer = &self.simulation.config().producers[it.index()];
                producer.waits_for_results() && is_selected(it) && is_unlimited(it)
            }),
            LimitKind::MaxLag => self.skipped_offsets(&|name| limit.selects(name), judge),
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

    fn skipped_offsets(&self, is_selected: &dyn Fn(&str) -> bool, judge: &Judge) -> Option<Doubt> {
        let mut forbidden = judge.expectations.iter().flat_map(Expectation::forbidden);
        if forbidden.any(|&it| it == RecordOutcome::Skipped) {
            return None;
        }
        let simulation = self.simulation;
        simulation.config().group_indices().find_map(|group| {
            let name = names::group(simulation.config(), group);
            let skipped = self.accounts.offsets_skipped(&simulation.group(group));
            (skipped > 0 && is_selected(name)).then(|| Doubt {
                kind: CaveatKind::OffsetsSkipped,
                claim: "ignores records that consumers skip, unlike `no = [\"skipped\"]`"
                    .to_owned(),
                detail: format!("`{name}` skipped {}", count(skipped, "offset")),
            })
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
        let name = self
            .accounts
            .service_of(simulated(simulation).find(is_stalled)?);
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

    /// A producer's limit that lasts to the end holds only so far if a disk is going to fill.
    fn filling_disk(&self, limit: &Limit) -> Option<Doubt> {
        let applies = limit.to == SimTime::NEVER && limit.kind != LimitKind::MaxLag;
        let disk = self.ending.threats(Hazard::FillingDisk).next();
        disk.filter(|_| applies).map(|it| Doubt {
            kind: CaveatKind::DiskFills,
            claim: "holds only so far".to_owned(),
            detail: it.text.clone(),
        })
    }

    /// For each lasting limit: a backlog of its clients that is rising or unreadable, or else a
    /// disk that is about to fill.
    pub(super) fn forecasts(&self, judge: &Judge) -> impl Iterator<Item = (usize, String)> {
        let limits = judge.held_limits();
        let limits = limits.filter(|&it| judge.is_lasting(it) && judge.depends_on_outage(it));
        limits.filter_map(move |index| {
            let is_about = |client| judge.is_about(index, client, self.simulation);
            let reason = self.unreadable(&is_about);
            let other = match judge.expectations[index].check {
                Check::Limit(_) | Check::Metric(_) => "end the limit with `to`",
                _ => "end the fault",
            };
            let rising = || Some(format!("{}, or {other}", self.rising_backlog(&is_about)?));
            let reason = reason.or_else(rising);
            Some((index, reason.or_else(|| self.disk_full_soon(&is_about))?))
        })
    }

    fn disk_full_soon(&self, is_about: &dyn Fn(Peer) -> bool) -> Option<String> {
        let mut disks = self.ending.disks.iter();
        let disk = disks.find(|it| {
            it.seconds_left
                .is_some_and(|it| 0.0 < it && it < DISK_SECONDS)
        })?;
        let mut threats = self.ending.threats(Hazard::FillingDisk);
        let threat = threats.find(|it| it.subject == Subject::Broker(disk.broker))?;
        simulated(self.simulation)
            .any(|it| is_about(Peer::Producer(it)))
            .then(|| format!("{}; try a later --until", threat.text))
    }

    fn unreadable(&self, is_about: &dyn Fn(Peer) -> bool) -> Option<String> {
        self.accounts.views.groups.iter().find_map(|view| {
            let records = self.accounts.unreadable(view);
            (records > 0 && is_about(Peer::Group(view.index))).then(|| {
                format!(
                    "`{}` cannot read {} of partitions below min.insync.replicas, and its lag does \
                     not count them",
                    names::shown(names::group(self.simulation.config(), view.index)),
                    count(records, "record")
                )
            })
        })
    }

    fn rising_backlog(&self, is_about: &dyn Fn(Peer) -> bool) -> Option<String> {
        self.ending.backlogs.values().find_map(|backlog| {
            let client = match backlog.subject {
                Subject::Producer(it) => Peer::Producer(it),
                Subject::Group(it) => Peer::Group(it),
                _ => return None,
            };
            let state = match backlog.trend {
                Trend::Rising(rise) => format!(
                    "rises by {} records/s",
                    number::per_second(rise.growth.into())
                ),
                Trend::Creeping => "still grows".to_owned(),
                _ => return None,
            };
            let subject = escaped(&backlog.subject.label(self.simulation.config()));
            is_about(client).then(|| {
                format!("the backlog of {subject} {state} at the end; try a later --until")
            })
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
