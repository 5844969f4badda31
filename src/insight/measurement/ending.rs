//! How a run ends: its backlogs, replicas, disks and keys, and which of them will do harm if the
//! run goes on. `docs/reference/rules.md` states the rules for users.

pub(crate) mod disks;
mod settlement;

use crate::compact::SortedMap;
use crate::insight::measurement::accounts::{Accounts, GroupAccount};
use crate::insight::measurement::curve::{Bucket, Curve};
use crate::insight::measurement::hazard::{Hazard, Threat};
use crate::insight::measurement::skew;
use crate::insight::measurement::trend::recorder::Curves;
use crate::insight::measurement::trend::{Calm, Rise, Trend};
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::names;
use crate::insight::observation::subject::Subject;
use crate::sim::Simulation;
use crate::sim::command::Command;
use crate::sim::config::{LoadConfig, Rate, RateStep};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::{GroupPartitionView, GroupView, LoopState, PartitionView, ProcessState};
use crate::text::number;
use disks::DiskForecast;

/// A quota lets a client exceed its rate until its eleven samples of a second have filled.
const QUOTA_WINDOW: SimSpan = SimSpan::from_seconds(12);
/// The least capacity over its load with which a group can drain a backlog.
const HEADROOM_MIN: f64 = 1.05;
/// The effect of a change on a client needs this long to show.
const REACTION: SimSpan = SimSpan::from_seconds(2);

/// The backlog of a producer, a group or a broker's replicas that does not end steady.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Backlog {
    pub(crate) subject: Subject,
    pub(crate) records: u64,
    pub(crate) trend: Trend,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Ending {
    pub(crate) backlogs: SortedMap<Subject, Backlog>,
    /// Those with a size.
    pub(crate) disks: Vec<DiskForecast>,
    pub(crate) threats: Vec<Threat>,
}

impl Ending {
    pub(crate) fn of(accounts: Accounts<'_>, curves: &Curves, calm: Calm) -> Self {
        let Accounts {
            simulation, views, ..
        } = accounts;
        let config = simulation.config();
        let mut ending = Self {
            disks: disks::forecasts(simulation, &views.partitions, curves, calm.unchanged),
            ..Self::default()
        };

        for (&producer, own) in &curves.producers {
            if views.producers[producer.index()].state == ProcessState::Running
                && !simulation.is_unpaced(producer)
                && simulation.external_producer() != Some(producer)
            {
                let trend = of_producer(producer, &own.backlog, calm, simulation);
                ending.add(
                    Subject::Producer(producer),
                    own.backlog.last() as u64,
                    trend,
                    simulation,
                );
            }
        }
        for (view, own) in views.groups.iter().zip(accounts.groups) {
            let Some(joined_at) = own.joined_at else {
                continue;
            };
            let unchanged = calm.unchanged.min(simulation.now().since(joined_at));
            let calm = Calm { unchanged, ..calm };
            let trend = of_group(view, own, calm, simulation, &views.partitions);
            let lag = accounts.lag(view).unwrap_or(0);
            ending.add(Subject::Group(view.index), lag, trend, simulation);
        }
        for (broker, own) in config.broker_indices().zip(&curves.brokers) {
            if simulation.is_serving(broker) {
                let trend = own.backlog.trend(calm);
                ending.add(
                    Subject::Broker(broker),
                    own.backlog.last() as u64,
                    trend,
                    simulation,
                );
            }
        }

        ending
            .threats
            .extend(ending.disks.iter().filter_map(|it| it.threat(simulation)));
        for (&topic, &share) in &curves.keys.shares {
            ending.threats.push(Threat {
                hazard: Hazard::MovedKeys,
                subject: Subject::Topic(topic),
                amount: (100.0 * share).round().max(1.0) as u64,
                since: simulation.now(),
                text: format!(
                    "in topic `{}`, {} of the keys move to another partition, so their records can \
                     be read out of order",
                    names::topic(config, topic),
                    number::share(share)
                ),
            });
        }
        ending
    }

    pub(crate) fn trend(&self, subject: Subject) -> Trend {
        let backlog = self.backlogs.get(&subject);
        backlog.map_or(Trend::Steady, |it| it.trend)
    }

    pub(crate) fn threats(&self, hazard: Hazard) -> impl Iterator<Item = &Threat> {
        self.threats.iter().filter(move |it| it.hazard == hazard)
    }

    pub(crate) fn amount(&self, hazard: Hazard) -> u64 {
        let amounts = self.threats(hazard).map(|it| it.amount);
        match hazard {
            Hazard::MovedKeys => amounts.max().unwrap_or(0),
            _ => amounts.sum(),
        }
    }

    fn add(&mut self, subject: Subject, records: u64, trend: Trend, simulation: &Simulation) {
        if trend != Trend::Steady {
            let backlog = Backlog {
                subject,
                records,
                trend,
            };
            self.backlogs.insert(subject, backlog);
        }
        let Trend::Rising(rise) = trend else {
            return;
        };

        self.threats.push(Threat {
            hazard: match subject {
                Subject::Group(_) => Hazard::RisingLag,
                Subject::Broker(_) => Hazard::RisingReplicaLag,
                _ => Hazard::RisingBacklog,
            },
            subject,
            amount: records,
            since: simulation.now() - SimSpan::from_millis((1e3 * rise.seconds) as u64),
            text: format!(
                "{} ends {} behind, and falls further behind by {} records/s",
                subject.label(simulation.config()),
                count(records, "record"),
                number::per_second(rise.growth.into())
            ),
        });
    }
}

/// `steps` are those that have been applied, in time order.
pub(crate) fn calm<'a>(
    simulation: &Simulation,
    mut steps: impl DoubleEndedIterator<Item = (SimTime, &'a Command)> + Clone,
) -> Calm {
    let now = simulation.now();
    let last = steps.clone().map(|(at, _)| at).rfind(|&at| at < now);
    let disturbance = steps
        .rfind(|(_, command)| !matches!(command, Command::SetRate { .. } | Command::RevertRate(_)));
    Calm {
        unchanged: now.since(last_change(simulation, last)),
        undisturbed: now.since(disturbance.map_or(SimTime::ZERO, |(at, _)| at)),
    }
}

/// When the last `command`, a rate schedule or the start of a client last changed the run.
fn last_change(simulation: &Simulation, command: Option<SimTime>) -> SimTime {
    let config = simulation.config();
    let loads = config.producers.iter().flat_map(|it| &it.loads);
    loads
        .flat_map(scheduled_steps)
        .flat_map(|it| [it.from, it.from + it.ramp])
        .chain(config.producers.iter().map(|it| it.start))
        .chain(config.consumers.iter().map(|it| it.start))
        .chain(command)
        .filter(|&at| at < simulation.now())
        .max()
        .unwrap_or_default()
}

fn of_producer(
    producer: ProducerIndex,
    curve: &Curve,
    calm: Calm,
    simulation: &Simulation,
) -> Trend {
    let mut brokers = simulation.config().broker_indices();
    let is_early = calm.unchanged < REACTION
        || is_ramping(producer, simulation)
        || (calm.unchanged < QUOTA_WINDOW
            && !simulation.quotas().is_empty()
            && brokers.any(|it| simulation.quota_sensor((it, producer)).is_some()));
    let has_load = || simulation.producer(producer).rate_asked > 0.0;
    match curve.trend(calm) {
        Trend::Steady if is_early && has_load() => Trend::Undecided,
        trend => trend,
    }
}

/// Whether a load is on its way to a higher rate, whose effect the run cannot show.
fn is_ramping(producer: ProducerIndex, simulation: &Simulation) -> bool {
    let now = simulation.now();
    let loads = &simulation.config().producers[producer.index()].loads;
    loads.iter().any(|load| {
        let mut previous = 0;
        scheduled_steps(load).iter().any(|step| {
            let from = std::mem::replace(&mut previous, step.micro_records_per_second);
            from < step.micro_records_per_second && step.from < now && now <= step.from + step.ramp
        })
    })
}

fn scheduled_steps(load: &LoadConfig) -> &[RateStep] {
    match &load.rate {
        Rate::Steps(steps) => steps,
        Rate::Max => &[],
    }
}

fn of_group(
    view: &GroupView,
    account: &GroupAccount,
    calm: Calm,
    simulation: &Simulation,
    partitions: &[PartitionView],
) -> Trend {
    let curve = &account.backlog;
    let is_early = calm.unchanged < REACTION && curve.last() > view.partitions.len() as f32;
    // A constant backlog is steady only if records pass through it. A marker is never read.
    let recent = Bucket::of(curve.recent(calm.unchanged.as_seconds() / 4.0));
    let is_stuck = recent.min > view.partitions.len() as f32 && curve.rate(recent) <= 0.0;

    let trend = match curve.trend(calm) {
        Trend::Creeping => curve
            .rise(calm, lagging_share(view, account, simulation))
            .map_or(Trend::Creeping, Trend::Rising),
        trend => trend,
    };
    match trend {
        Trend::Steady if is_saturated(view, curve, simulation) => {
            if curve.last() <= curve.notable_level() {
                Trend::Creeping
            } else {
                Trend::Saturated
            }
        }
        Trend::Rising(rise) if may_even_out(view, rise, simulation, partitions) => Trend::Undecided,
        Trend::Steady if is_stuck || is_early => Trend::Undecided,
        trend => trend,
    }
}

/// An estimate of the share of a group's traffic that goes to its lagging partitions.
fn lagging_share(view: &GroupView, account: &GroupAccount, simulation: &Simulation) -> f32 {
    let lag = |it| account.partition_lag(view.index, it, simulation);
    let partitions = view
        .partitions
        .iter()
        .map(|it| (it.unread().or(lag(it)).unwrap_or(0), it.high_watermark));
    let unread: u64 = partitions.clone().map(|(unread, _)| unread).sum();
    let written: u64 = partitions.clone().map(|(_, written)| written).sum();
    let (worst_unread, worst_written) = partitions.max().unwrap_or_default();

    let traffic_share = worst_written as f32 / written as f32;
    let lag_share = worst_unread as f32 / unread as f32;
    (traffic_share / lag_share).min(1.0)
}

/// Whether a group in focus has had a backlog throughout the last tenth of the run, and its members
/// together process hardly more than has arrived in the last half.
fn is_saturated(view: &GroupView, curve: &Curve, simulation: &Simulation) -> bool {
    let [half, tenth] =
        [2.0, 10.0].map(|it| Bucket::of(curve.recent(simulation.now().as_seconds() / it)));
    let capacity = || {
        let members = simulation
            .members_of(view.index)
            .map(|it| simulation.consumer(it));
        members
            .filter(|it| !it.assigned.is_empty())
            .map(|it| it.rate)
            .sum::<Option<f64>>()
    };
    simulation.focus().has_group(view.index)
        && tenth.min >= 1.0
        && capacity().is_some_and(|it| it < HEADROOM_MIN * f64::from(curve.rate(half)))
}

/// Whether a group lags only because a sticky partitioner happens to have chosen the partitions of
/// one member. Every member is then at work, and can process an even share of the traffic.
fn may_even_out(
    view: &GroupView,
    rise: Rise,
    simulation: &Simulation,
    partitions: &[PartitionView],
) -> bool {
    let share = f64::from(rise.traffic) / view.partitions.len() as f64;
    let keeps_up = |member| {
        let owned = view.partitions.iter().filter(|it| it.owner == Some(member));
        let unread: u64 = owned.filter_map(GroupPartitionView::unread).sum();
        let member = simulation.consumer(member);
        member.state == ProcessState::Running
            && (member.application != LoopState::Polling || unread as f32 <= rise.traffic)
            && member.rate > Some(share * member.assigned.len() as f64)
    };

    let Some(topic) = view.partitions.first().map(|it| it.partition.name().topic) else {
        return false;
    };
    let partitions = of_topic(partitions, topic);
    view.members > 1
        && partitions.len() == view.partitions.len()
        && view.partitions.iter().all(|it| it.owner.is_some())
        && simulation.sources_of(view.index).next().is_none()
        && skew::evens_out(simulation, partitions)
        && simulation.members_of(view.index).all(keeps_up)
}
