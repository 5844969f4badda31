//! Decides when a replay has recovered for good, so that the rest of it adds no harm.
//!
//! Healthy clients are not enough: the preferred leader can return to a broker behind a thin link.

use crate::insight::diagnosis::triage::{Class, Symptom, Triage};
use crate::insight::diagnosis::warning::Subject;
use crate::session::Session;
use crate::sim::config::{Config, LoadConfig, Rate};
use crate::sim::time::{SimSpan, SimTime};

/// How long a replay must have been healthy and unchanged.
const QUIET: SimSpan = SimSpan::from_seconds(30);

#[derive(Clone, Copy)]
pub(super) struct Recovery {
    /// The last change, or the last time at which a harm of the run itself began.
    last_change: SimTime,
}

impl Recovery {
    /// `None` if time alone can do harm in this run, or if an expectation needs all of it.
    pub(super) fn of(run: &Session, triage: &Triage) -> Option<Self> {
        let harms = triage.findings.iter();
        let harms = harms.filter(|it| it.symptom.class() < Class::Sign);
        let parts = harms.flat_map(|it| &it.parts);
        // A replay that stopped before a harm began would confirm any fault as its cause.
        let began = parts.clone().map(|it| it.first);
        let last_step = last_step(&run.scenario().config)?;
        let has_causes = parts.clone().all(|it| it.cause.command().is_some());
        (has_causes && run.scenario().expectations.is_empty()).then(|| Self {
            last_change: began.fold(last_step, SimTime::max),
        })
    }

    pub(super) fn after_commands_of(self, replay: &Session) -> Self {
        let commands = replay.changes_given().into_iter().map(|it| it.command);
        let ends = commands.map(|it| it.at + it.operation.duration.unwrap_or_default());
        Self {
            last_change: ends.fold(self.last_change, SimTime::max),
        }
    }

    pub(super) fn is_final(self, replay: &Session) -> bool {
        let simulation = replay.simulation();
        let insight = replay.insight();
        let now = replay.now();
        let producers = simulation.exact_producers().map(Subject::Producer);
        let groups = simulation.config().group_indices().map(Subject::Group);
        let is_quiet = |client| {
            let trouble = insight.trouble_of(client).last();
            trouble.is_none_or(|it| it.to + QUIET <= now)
        };
        self.last_change + QUIET <= now
            && insight.partitions().iter().all(|it| {
                it.leader == it.replicas.first().copied() && it.isr.len() == it.replicas.len()
            })
            && producers.chain(groups).all(is_quiet)
            && insight
                .warnings()
                .active()
                .all(|it| Symptom::Warning(it.kind).class() == Class::Sign)
            && replay.applied_faults().iter().all(|it| it.is_over(now))
            && insight.ending(simulation).backlogs.is_empty()
    }
}

/// When the loads last change. `None` if something fills up, runs out or strikes by chance.
fn last_step(config: &Config) -> Option<SimTime> {
    let of_load = |load: &LoadConfig| match &load.rate {
        Rate::Steps(steps) if load.records_max.is_none() && load.records_per_client.is_none() => {
            steps.iter().map(|it| it.from + it.ramp).max()
        }
        _ => None,
    };
    let links = config.links.iter().map(|it| &it.link);
    let mut hosts = config.brokers.iter().map(|it| &it.host);
    let is_steady = links.chain([&config.link]).all(|it| it.loss_ppm == 0)
        && hosts.all(|it| it.disk.size.is_none() && it.heap.size.is_none())
        && config.idle_timeouts.is_empty()
        && config.sources.is_empty()
        && config.producers.iter().all(|it| it.script.is_empty())
        && !config.is_transactional();

    let producers = config.first_producers().iter();
    let starts = producers.clone().map(|it| it.start);
    let starts = starts.chain(config.first_consumers().iter().map(|it| it.start));
    let mut steps = producers.flat_map(|it| &it.loads).map(of_load);
    let last = steps.try_fold(starts.max()?, |last, step| Some(last.max(step?)));
    last.filter(|_| is_steady)
}
