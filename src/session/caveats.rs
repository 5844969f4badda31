//! The caveats of a run, which reports, comparisons, sweep cells and the dashboard all show.

use super::Session;
use super::faults::Fault;
use crate::command::render_operation;
use crate::insight::diagnosis::triage::Triage;
use crate::insight::observation::names;
use crate::insight::verdict::caveat::{Caveat, CaveatKind};
use crate::scenario::document::short_time;
use crate::secrets::masked;
use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::ids::BrokerIndex;
use crate::sim::log::segments::Retention;
use crate::sim::time::{SimSpan, SimTime};

impl Session {
    /// The commands that were refused or tested nothing, and then all other caveats.
    pub(crate) fn caveats(&self) -> Vec<Caveat> {
        // The verdict of `serve` has its own account of the faults.
        if self.is_live() {
            return Vec::new();
        }
        let mut caveats: Vec<_> = self.refused_commands().collect();
        caveats.extend(self.late_commands());
        caveats.extend(self.idle_commands());
        caveats.extend_from_slice(&self.spec.scenario.file_caveats);
        caveats.extend(self.unapplied_retention());
        caveats.extend(self.insight.judge().caveats(self.simulation.config()));
        caveats.extend_from_slice(&self.spec.scenario.caveats);
        caveats
    }

    /// The caveat for a report whose expectations describe a lesson that the run has changed.
    pub(crate) fn lesson_caveat(&self) -> Option<Caveat> {
        let label = self.change_label().map(|it| format!(" ({it})"));
        let summary = format!("the example is changed{}", label.unwrap_or_default());
        let detail = "its expectations describe the unchanged run, so a fix can fail them";
        self.are_expectations_outdated()
            .then(|| Caveat::new(CaveatKind::LessonChanged, &summary, detail))
    }

    /// The caveat for a finished run that is shorter than the interval between retention checks,
    /// and that ends with segments beyond a topic's limit.
    fn unapplied_retention(&self) -> Option<Caveat> {
        let config = self.simulation.config();
        let interval_ms = config.brokers.first()?.settings.retention_check_interval_ms;
        if !self.is_finished || SimTime::ZERO + SimSpan::from_millis(interval_ms) < self.now() {
            return None;
        }

        let limits = [
            (Retention::Time, "retention.ms"),
            (Retention::Bytes, "retention.bytes"),
        ];
        let (partition, key) = self.simulation.partitions().find_map(|index| {
            let log = self.simulation.partition_log(index);
            let is_exceeded = |limit| {
                let start = log.start_after_retention(limit, self.now());
                start.is_some_and(|it| log.log.start_offset() < it)
            };
            let (_, key) = limits.into_iter().find(|&(limit, _)| is_exceeded(limit))?;
            Some((index, key))
        })?;

        let name = names::partition(config, partition);
        let summary = format!("{name} still has records beyond its {key}");
        let detail = format!(
            "brokers delete only every {interval_ms} ms. To see the deletions in this run, add \
             `--set cluster.config.log.retention.check.interval.ms=1000`"
        );
        Some(Caveat::new(
            CaveatKind::RetentionNotApplied,
            &summary,
            &detail,
        ))
    }

    pub(crate) fn refused_commands(&self) -> impl Iterator<Item = Caveat> {
        // The end of a `--for` is refused if another command has already ended the fault.
        let is_given = |at| self.has_typed_at(at) || self.timeline_times().any(|it| it == at);
        let refusals = self.insight.commands.refusals.iter();
        refusals.filter(move |it| is_given(it.at)).map(|refusal| {
            let line = masked(&render_operation(&refusal.operation, &self.names));
            let summary = format!("`{line}` at {} was refused", short_time(refusal.at));
            let reason = refusal.reason.lines().next().unwrap_or_default();
            Caveat::new(
                CaveatKind::CommandRefused,
                &summary,
                reason.trim_end_matches('.'),
            )
        })
    }

    /// Whether some fault was applied, at least in part, while records could meet it.
    pub(crate) fn has_effective_fault(&self) -> bool {
        let faults = self.applied_faults();
        let missed = [self.late_faults(), self.idle_faults()].concat();
        // Steps are counted, because the engine reports some of them in another form.
        let is_applied = |at| {
            let given = faults.iter().filter(|it| it.at == at);
            let given = given.flat_map(|it| &it.commands[0].operation.commands);
            let refused = self
                .insight
                .commands
                .refusals
                .iter()
                .filter(|it| it.at == at);
            refused.flat_map(|it| &it.operation.commands).count() < given.count()
        };
        faults
            .iter()
            .any(|it| is_applied(it.at) && !missed.contains(it))
    }

    /// The faults of a finished run that no record can have met.
    fn late_faults(&self) -> Vec<Fault> {
        if !self.is_finished {
            return Vec::new();
        }
        let evidence = &self.insight.commands;
        // Traffic that stops with work left over is the effect of a fault.
        let is_drained = std::cell::LazyCell::new(|| self.is_drained());
        let is_late = |at| self.now() <= at || evidence.last_traffic < at && *is_drained;
        let mut faults = self.applied_faults();
        faults.retain(|fault| {
            is_late(fault.at)
                && !matches!(fault.steps(), [Command::SetRate { .. }])
                && evidence.refusals.iter().all(|it| it.at != fault.at)
        });
        faults
    }

    fn late_commands(&self) -> Vec<Caveat> {
        let detail = format!(
            "no record was written or read after {}",
            short_time(self.insight.commands.last_traffic)
        );
        let caveats = self.late_faults().into_iter().map(|fault| {
            let summary = format!(
                "`{}` at {} came after all traffic",
                fault.line,
                short_time(fault.at)
            );
            Caveat::new(CaveatKind::CommandAfterTraffic, &summary, &detail)
        });
        caveats.collect()
    }

    /// The faults of a finished run that hit only brokers that serve nothing.
    fn idle_faults(&self) -> Vec<Fault> {
        if !self.is_finished {
            return Vec::new();
        }
        let config = self.simulation.config();
        let idle: Vec<_> = config
            .broker_indices()
            .filter(|&it| self.is_idle(it))
            .map(Peer::Broker)
            .collect();
        if idle.is_empty() {
            return Vec::new();
        }

        let misses = |command: &Command| match *command {
            Command::Broker(broker, _)
            | Command::SwallowResponses { broker, .. }
            | Command::RestartBroker(broker)
            | Command::RestartInTurn(broker)
            | Command::ResizeDisk(broker, _)
            | Command::ResizeHeap(broker, _) => idle.contains(&Peer::Broker(broker)),
            _ => command.endpoints().iter().any(|it| idle.contains(it)),
        };
        // A client can still wait for such a broker's metadata.
        let triage = std::cell::LazyCell::new(|| Triage::of(&self.simulation, &self.insight, None));
        let has_harmed = |fault: &Fault| {
            let parts = triage.findings.iter().flat_map(|it| &it.parts);
            parts
                .filter_map(|it| it.cause.command())
                .any(|(at, _)| fault.acts_at(at))
        };
        let late = self.late_faults();
        let refusals = &self.insight.commands.refusals;
        let mut faults = self.applied_faults();
        faults.retain(|fault| {
            fault.steps().iter().all(misses)
                && !late.contains(fault)
                && refusals.iter().all(|it| it.at != fault.at)
                && !has_harmed(fault)
        });
        faults
    }

    fn idle_commands(&self) -> Vec<Caveat> {
        let detail = "it hit only brokers without a replica of a topic in use. Check the topics' \
                      `partitions` and `replication-factor`, which are 1 by default";
        let caveats = self.idle_faults().into_iter().map(|fault| {
            let summary = format!(
                "`{}` at {} tested nothing",
                fault.line,
                short_time(fault.at)
            );
            Caveat::new(CaveatKind::CommandOnIdleBrokers, &summary, detail)
        });
        caveats.collect()
    }

    /// Whether a broker has had no replica that clients use, and is no coordinator or controller.
    fn is_idle(&self, broker: BrokerIndex) -> bool {
        let simulation = &self.simulation;
        let keeps_transactions = || {
            let clients = simulation.transactional_clients().into_iter();
            let mut partitions = clients.map(|it| simulation.state_partition(&it.transactional_id));
            partitions
                .any(|known| known.is_none_or(|it| simulation.replicas_of(broker).contains(&it)))
        };
        self.insight.curves.smallest_isr.is_some()
            && !self.insight.curves.brokers[broker.index()].has_served
            && !simulation.config().controllers.contains(&broker)
            && !keeps_transactions()
    }

    /// Whether no record waits to be sent, committed or read, and none was abandoned or lost.
    fn is_drained(&self) -> bool {
        let simulation = &self.simulation;
        let total = self.insight.ledger().total();
        let is_done = |it| {
            simulation.records_waiting_since(it, SimTime::NEVER)
                + simulation.records_unsent(it).total()
                == 0
        };
        simulation.exact_producers().all(is_done)
            && total.abandoned() + total.acknowledged_lost + simulation.records_left_open() == 0
            && self
                .insight
                .groups()
                .iter()
                .all(|it| self.accounts().lag(it).unwrap_or(0) == 0)
    }
}
