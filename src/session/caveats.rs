//! The caveats of a run, which reports, comparisons, sweep cells and the dashboard all show.

use std::cell::LazyCell;

use super::Session;
use super::faults::Fault;
use crate::command::render_operation;
use crate::insight::diagnosis::triage::Triage;
use crate::insight::observation::names;
use crate::insight::verdict::caveat::{Caveat, CaveatKind, Refusal};
use crate::insight::verdict::expect::expectation::Check;
use crate::insight::verdict::expect::judge::blind_spots;
use crate::remedy::Remedy;
use crate::secrets::masked;
use crate::sim::RETENTION_DELAY;
use crate::sim::command::Command;
use crate::sim::config::Peer;
use crate::sim::ids::BrokerIndex;
use crate::sim::log::segments::Retention;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::number;

/// The bytes per second up to which a broker's hardware need not be described.
const ORDINARY_BYTE_RATE: f64 = 1e9;

/// Why a fault met no record.
enum Miss {
    IdleBrokers,
    EmptyPartition,
    Lull,
}

impl Session {
    /// Those that no expectation's result states: first the gaps, and then all others.
    pub(crate) fn caveats(&self) -> Vec<Caveat> {
        let mut caveats = self.gaps();
        caveats.retain(|it| !self.is_decided_by(it));
        if self.is_live() {
            return caveats;
        }
        caveats.extend(self.unapplied_retention());
        caveats.extend(self.expectation_caveats());

        let scenario = &self.spec.scenario;
        let mut checks = scenario.expectations.iter().map(|it| &it.check);
        let is_stated = checks.any(|it| matches!(it, Check::LeftOut(_)));
        let left = scenario.caveats.iter();
        caveats.extend(
            left.filter(|it| !is_stated || it.expectation.is_none())
                .cloned(),
        );
        caveats
    }

    /// The commands that tested nothing, and the settings and hardware that the run lacks.
    pub(crate) fn gaps(&self) -> Vec<Caveat> {
        // The verdict of `serve` has its own account of the faults.
        if self.is_live() {
            return self.unsimulated_commands().collect();
        }
        let mut gaps: Vec<_> = self.refused_commands().collect();
        if self.is_finished {
            let find = || [self.late_commands(), self.idle_commands()].concat();
            gaps.extend_from_slice(self.missed_commands.get_or_init(find));
        }
        gaps.extend(self.unsimulated_commands());
        // What an operator or a learner types is no fault, and has a judgement of its own.
        let has_player = self.rehearsal.is_some() || self.challenge().is_some();
        let is_response = |at| has_player && self.timeline_times().all(|it| it != at);
        for gap in &mut gaps {
            gap.decisive_from.take_if(|at| is_response(*at));
        }
        gaps.extend_from_slice(&self.spec.scenario.file_caveats);
        gaps.extend(self.unlimited_hardware());
        gaps
    }

    /// Those of the limits that pass, with the harm that they ignore only in a longer run.
    fn expectation_caveats(&self) -> Vec<Caveat> {
        let of = |run: &Self| -> Vec<_> {
            let judge = run.insight.judge();
            judge.caveats(run.simulation.config()).collect()
        };
        let mut caveats = of(self);
        if let Some(longer) = self.continued() {
            for mut later in of(longer).into_iter().filter(Caveat::is_about_harm) {
                if caveats.iter().all(|it| it.expectation != later.expectation) {
                    let end = longer.now().as_seconds();
                    later.detail = format!("with --until {end}s, {}", later.detail);
                    caveats.push(later);
                }
            }
        }
        let judgements = self.insight.judgements().iter();
        let overruled: Vec<_> = judgements.filter(|it| it.ground.is_some()).collect();
        caveats.retain(|caveat| {
            let mut names = overruled.iter().map(|it| Some(&it.name));
            names.all(|it| it != caveat.expectation.as_ref())
        });
        caveats
    }

    fn unsimulated_commands(&self) -> impl Iterator<Item = Caveat> {
        let settings = self.insight.commands.unsimulated.iter();
        // The end of a `--for` only restores a value.
        let given = settings.filter(|&(&at, _)| self.is_live() || self.has_command_at(at));
        given.map(|(&at, key)| {
            let summary = format!("{key}, set at {}, is not simulated", self.clock().at(at));
            let detail = "on a real cluster, it can limit or delete traffic";
            Caveat::new(CaveatKind::CommandNotSimulated, &summary, detail).decisive_from(at)
        })
    }

    fn has_command_at(&self, at: SimTime) -> bool {
        self.has_typed_at(at) || self.timeline_times().any(|it| it == at)
    }

    /// The caveat for a broker that has written more than any ordinary one can.
    fn unlimited_hardware(&self) -> Option<Caveat> {
        let brokers = self.simulation.config().brokers.iter();
        let (broker, curves) = brokers
            .zip(&self.insight.curves.brokers)
            .find(|(it, curves)| {
                let is_described = it.append_rate.or(it.host.bandwidth).is_some();
                !is_described && ORDINARY_BYTE_RATE < curves.peak_byte_rate
            })?;
        let summary = format!(
            "broker {} wrote {} on unlimited hardware",
            broker.id,
            number::byte_rate(curves.peak_byte_rate)
        );
        let detail = "describe yours with `append-rate` and `host-bandwidth` in [cluster]";
        let caveat = Caveat::new(CaveatKind::UnlimitedHardware, &summary, detail);
        Some(caveat.decisive_from(SimTime::ZERO))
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
        let period = SimSpan::from_millis(interval_ms).max(RETENTION_DELAY);
        if !self.is_finished || SimTime::ZERO + period < self.now() {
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
        let longer = match SimTime::ZERO + RETENTION_DELAY {
            first if self.now() <= first => format!(" {}", blind_spots::until(first)),
            _ => String::new(),
        };
        let detail = format!(
            "brokers delete only every {interval_ms} ms, from {} after their start. To see the \
             deletions, add `--set cluster.config.log.retention.check.interval.ms=1000{longer}`",
            number::span(RETENTION_DELAY),
        );
        Some(Caveat::new(
            CaveatKind::RetentionNotApplied,
            &summary,
            &detail,
        ))
    }

    pub(crate) fn refused_commands(&self) -> impl Iterator<Item = Caveat> {
        // The end of a `--for` is refused if another command has already ended the fault.
        let refusals = self.insight.commands.refusals.iter();
        refusals
            .filter(|it| self.has_command_at(it.at))
            .map(|refusal| {
                let line = masked(&render_operation(&refusal.operation, &self.names));
                let summary = format!("`{line}` at {} was refused", self.clock().at(refusal.at));
                let reason = refusal.reason.lines().next().unwrap_or_default();
                let reason = reason.trim_end_matches('.');
                Caveat {
                    decisive_from: (!self.is_partial(refusal)).then_some(refusal.at),
                    ..Caveat::new(CaveatKind::CommandRefused, &summary, reason)
                }
            })
    }

    /// Whether another part of the refused line took effect, as in a start of all brokers while
    /// only one is down.
    fn is_partial(&self, refusal: &Refusal) -> bool {
        let is_refused = |command: &Command| {
            let mut all = self.insight.commands.refusals.iter();
            all.any(|it| it.at == refusal.at && it.operation.commands.contains(command))
        };
        let timeline = self.spec.scenario.config.timeline.iter();
        let typed = self.journal().iter().map(|it| (it.at, &*it.operation));
        let mut lines = timeline.map(|(at, it)| (*at, it)).chain(typed);
        lines.any(|(at, line)| {
            let mut refused = refusal.operation.commands.iter();
            at == refusal.at
                && refused.any(|it| line.commands.contains(it))
                && !line.commands.iter().all(is_refused)
        })
    }

    /// Whether some fault was applied, at least in part, while records could meet it.
    pub(crate) fn has_effective_fault(&self) -> bool {
        let faults = self.applied_faults();
        let mut missed = self.late_faults();
        missed.extend(self.idle_faults().into_iter().map(|(fault, _)| fault));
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
        let is_drained = LazyCell::new(|| self.is_drained());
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
            self.clock().at(self.insight.commands.last_traffic)
        );
        let caveats = self.late_faults().into_iter().map(|fault| {
            let summary = format!(
                "`{}` at {} came after all traffic",
                fault.line,
                self.clock().at(fault.at)
            );
            Caveat::new(CaveatKind::CommandAfterTraffic, &summary, &detail).decisive_from(fault.at)
        });
        caveats.collect()
    }

    /// The faults of a finished run that hit nothing, although traffic followed them.
    fn idle_faults(&self) -> Vec<(Fault, Miss)> {
        if !self.is_finished {
            return Vec::new();
        }
        let brokers = self.simulation.config().broker_indices();
        let idle: Vec<_> = brokers.filter(|&it| self.is_idle(it)).collect();

        // A client can still wait for an idle broker's metadata.
        let triage = LazyCell::new(|| Triage::of(&self.simulation, &self.insight, None));
        let has_harmed = |fault: &Fault| {
            let parts = triage.findings.iter().flat_map(|it| &it.parts);
            parts
                .filter_map(|it| it.cause.command())
                .any(|(at, _)| fault.acts_at(at))
        };
        let late = LazyCell::new(|| self.late_faults());
        let refusals = &self.insight.commands.refusals;
        let missed = self.applied_faults().into_iter().filter_map(|fault| {
            let miss = self.miss_of(&fault, &idle)?;
            let is_applied = refusals.iter().all(|it| it.at != fault.at);
            (is_applied && !late.contains(&fault) && !has_harmed(&fault)).then_some((fault, miss))
        });
        missed.collect()
    }

    fn miss_of(&self, fault: &Fault, idle: &[BrokerIndex]) -> Option<Miss> {
        let is_on_idle = |command: &Command| match *command {
            Command::Broker(broker, _)
            | Command::SwallowResponses { broker, .. }
            | Command::RestartBroker(broker)
            | Command::RestartInTurn(broker)
            | Command::ResizeDisk(broker, _)
            | Command::ResizeHeap(broker, _) => idle.contains(&broker),
            _ => idle
                .iter()
                .any(|&it| command.endpoints().contains(&Peer::Broker(it))),
        };
        let is_on_empty = |command: &Command| match *command {
            Command::Inject { partition, .. } => {
                let index = self.simulation.find_partition(partition);
                index.is_some_and(|it| self.simulation.partition_state(it).records_in == 0)
            }
            _ => false,
        };
        let is_lull = |end| self.insight.commands.is_lull(fault.at, end);

        if fault.steps().iter().all(is_on_idle) {
            Some(Miss::IdleBrokers)
        } else if fault.steps().iter().all(is_on_empty) {
            Some(Miss::EmptyPartition)
        } else {
            // A pause of the load is itself such a period.
            let is_pause = fault.repair() == Remedy::LowerRate;
            (!is_pause && fault.end.is_some_and(is_lull)).then_some(Miss::Lull)
        }
    }

    fn idle_commands(&self) -> Vec<Caveat> {
        let caveats = self.idle_faults().into_iter().map(|(fault, miss)| {
            let summary = format!(
                "`{}` at {} tested nothing",
                fault.line,
                self.clock().at(fault.at)
            );
            let (kind, detail) = match miss {
                Miss::IdleBrokers => (
                    CaveatKind::CommandOnIdleBrokers,
                    "it hit only brokers without a replica of a topic in use. Check the topics' \
                     `partitions` and `replication-factor`, which are 1 by default",
                ),
                Miss::EmptyPartition => (
                    CaveatKind::CommandWithoutTraffic,
                    "no record was sent to its partition",
                ),
                Miss::Lull => (
                    CaveatKind::CommandWithoutTraffic,
                    "no record was sent or read while it lasted",
                ),
            };
            Caveat::new(kind, &summary, detail).decisive_from(fault.at)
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
        !simulation
            .exact_producers()
            .any(|it| simulation.has_backlog(it))
            && total.abandoned() + total.acknowledged_lost + simulation.records_left_open() == 0
            && self
                .insight
                .groups()
                .iter()
                .all(|it| self.accounts().lag(it).unwrap_or(0) == 0)
    }
}
