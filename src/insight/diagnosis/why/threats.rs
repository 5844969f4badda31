//! Root-cause analysis of the hazards with which a run ends.

use super::{Cause, Context, Effect, Explanation, Link, Mechanism};
use crate::insight::Insight;
use crate::insight::diagnosis::warning::{Standing, Subject, WarningKind};
use crate::insight::measurement::hazard::{Hazard, Threat};
use crate::insight::observation::names;
use crate::sim::Simulation;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex};

pub(crate) fn threat_cause(
    threat: &Threat,
    simulation: &Simulation,
    insight: &Insight,
) -> Explanation {
    let context = Context {
        simulation,
        insight,
    };
    let condition = |kind| Mechanism::Condition(kind, threat.subject);
    let (mechanism, cause) = match threat.subject {
        Subject::Group(it) => (condition(WarningKind::LagGrows), context.rising_lag(it)),
        Subject::Producer(it) => (Mechanism::Reason, context.rising_backlog(it)),
        Subject::Broker(it) if threat.hazard == Hazard::FillingDisk => {
            let text = "retention keeps more records than the disk holds".to_owned();
            let cause = context
                .filled_disk(it)
                .or_else(|| Cause::Root(Link::now(text)));
            (condition(WarningKind::DiskFilling), context.follow(cause))
        }
        Subject::Broker(it) => (Mechanism::Reason, context.rising_replica_lag(it)),
        Subject::Topic(it) => (
            condition(WarningKind::SplitKeys),
            context.follow(context.keys_moved(it)),
        ),
        Subject::Run => return Explanation::default(),
    };
    cause.after(mechanism, Link::now(threat.text.clone()))
}

impl Context<'_> {
    fn rising_lag(self, group: GroupIndex) -> Explanation {
        // While the warning holds, its cause is reviewed each second, which is surer than one look.
        let subject = Subject::Group(group);
        let warned = self.insight.warnings().all().iter().position(|it| {
            it.subject == subject
                && it.kind == WarningKind::LagGrows
                && it.standing == Standing::Active
                && it.history.count == 1
        });

        let reviewed = warned.and_then(|it| self.insight.diagnoses().of_warning(it).cloned());

        let mut effects = self.conditions(subject);
        effects.extend([Effect::GroupBehind(group), Effect::SlowConsumers(group)]);
        let present = effects.into_iter().map(|it| self.follow(Cause::Effect(it)));
        let mut causes = reviewed.into_iter().chain(present);
        causes.find(Explanation::is_conclusive).unwrap_or_default()
    }

    fn rising_backlog(self, producer: ProducerIndex) -> Explanation {
        let queue = self.simulation.producer(producer).queue;
        if queue.is_some_and(|it| it.messages < 2 * it.reported) {
            let name = names::producer(self.config(), producer);
            let text = format!("the delivery reports of `{name}` wait for its next call of poll()");
            let unpolled = Mechanism::of_producer(WarningKind::ReportsUnpolled, producer);
            let cause = self.producer_condition(producer);
            return self.follow(cause.unwrap_or_else(|| Cause::setting(unpolled, text)));
        }
        self.holdup(producer, self.insight.diagnoses().evidence(producer))
    }

    /// The cause for the replica that is furthest behind.
    fn rising_replica_lag(self, broker: BrokerIndex) -> Explanation {
        let lags = self.insight.partitions().iter().filter_map(|view| {
            let mut ends = self.simulation.replica_ends(view.index).into_iter();
            let (_, end) = ends.find(|&(it, _)| it == broker)?;
            Some((view.log_end_offset.saturating_sub(end), view.leader?))
        });
        let cause = lags
            .max()
            .map(|(_, leader)| self.replication_break(broker, leader));
        self.follow(cause.unwrap_or(Cause::Unknown))
    }
}
