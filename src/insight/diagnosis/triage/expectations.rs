//! Finds the harm behind a failed expectation, or else the steady waiting that explains it.

use super::size::Size;
use super::{Class, Symptom, SymptomPart};
use crate::insight::Insight;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::diagnosis::why::{self, Explanation, Link, Mechanism};
use crate::insight::observation::metrics::subject::Subject as Measured;
use crate::insight::observation::names;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::verdict::expect::judge::breach::{Breach, Concern};
use crate::sim::Simulation;
use crate::sim::config::{Arrival, Config, Peer, Polling};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;

/// The failed expectations of a run.
#[derive(Default)]
pub(super) struct Breaches {
    /// Those that a symptom may explain.
    open: Vec<Breach>,
    /// The cause of the first limit on latency that a healthy client exceeds.
    steady: Option<SymptomPart>,
    /// The cause of the peak lag of the first group that has failed a limit.
    pub(super) lag: Option<SymptomPart>,
    /// The ordinary waits of the first application whose rate or unsent records may fail by them.
    pub(super) own_waits: Option<SymptomPart>,
}

impl Breaches {
    pub(super) fn of(simulation: &Simulation, insight: &Insight) -> Self {
        let mut all = Self::default();
        for breach in insight.judge.breaches() {
            let steady = match (&breach.concern, breach.subjects.first()) {
                (&Concern::Latency(value), Some(&Measured::Producer(producer))) => {
                    steady_wait(producer, value, simulation, insight)
                }
                _ => None,
            };
            all.lag = all.lag.or_else(|| peak_lag(&breach, simulation, insight));
            all.own_waits = all.own_waits.or_else(|| own_waits(&breach, simulation));
            match steady {
                Some(part) => all.steady = all.steady.or(Some(part)),
                None => all.open.push(breach),
            }
        }
        all
    }

    /// The best explanation of a failure that no symptom explains.
    pub(super) fn cause(&self) -> Option<&SymptomPart> {
        self.steady
            .iter()
            .chain(&self.lag)
            .chain(&self.own_waits)
            .next()
    }

    /// Whether a failed expectation is about this symptom of one of the part's victims.
    pub(super) fn include(
        &self,
        symptom: Symptom,
        part: &SymptomPart,
        simulation: &Simulation,
    ) -> bool {
        self.open.iter().any(|breach| {
            let is_measured = |&victim: &Subject| {
                let mut subjects = breach.subjects.iter();
                subjects.any(|&it| measures(it, victim, simulation.config()))
            };
            let is_about = match breach.concern {
                // Some outcomes are counted by topic or group, whatever their producer.
                Concern::Outcomes(ref outcomes) if matches!(symptom, Symptom::Warning(_)) => {
                    return outcomes.iter().any(|&it| counts(it, symptom));
                }
                Concern::Outcomes(ref outcomes) => outcomes.iter().any(|&it| counts(it, symptom)),
                Concern::Undelivered { has_unsent } => match symptom {
                    Symptom::Unsent => has_unsent,
                    Symptom::Records(Measure::Lost) => true,
                    _ => symptom.class() == Class::Delivery,
                },
                Concern::Latency(value) => {
                    // A few late records do not explain a value at which none is late.
                    let is_late = |it| simulation.latency_limit(it).latency < value;
                    matches!(symptom, Symptom::Late | Symptom::Stuck)
                        && (!part.is_minor() || part.producers().any(is_late))
                }
                Concern::Other => {
                    (Class::Delivery..=Class::Risk).contains(&symptom.class())
                        && (!part.is_minor() || symptom != Symptom::Late)
                }
            };
            is_about && part.victims.iter().any(is_measured)
        })
    }
}

/// Whether a metric of `subject` shows harm to `victim`.
fn measures(subject: Measured, victim: Subject, config: &Config) -> bool {
    match (subject, victim) {
        (Measured::Ledger, Subject::Producer(_)) => true,
        (
            Measured::Group(own) | Measured::GroupTopic(own, _) | Measured::GroupPartition(own, _),
            Subject::Group(group),
        ) => own == group,
        (Measured::Topic(own), Subject::Topic(topic)) => own == topic,
        (Measured::Partition(own), Subject::Topic(topic)) => own.topic == topic,
        (Measured::Broker(own), Subject::Broker(broker)) => own == broker,
        (_, Subject::Producer(producer)) => {
            subject.client(config) == Some(Peer::Producer(producer))
        }
        (_, Subject::Group(group)) => subject.client(config) == Some(Peer::Group(group)),
        _ => false,
    }
}

/// Whether the records of a symptom can have this outcome.
fn counts(outcome: RecordOutcome, symptom: Symptom) -> bool {
    let measures: &[Measure] = match outcome {
        RecordOutcome::Unwritten => &[Measure::Failed, Measure::Refused, Measure::Abandoned],
        RecordOutcome::Refused => &[Measure::Refused],
        RecordOutcome::FailedPresent => &[Measure::Failed],
        RecordOutcome::Repeat => &[Measure::Duplicated, Measure::Repeated],
        _ => &Vec::from_iter(outcome.terms().measure),
    };
    symptom.measure().is_some_and(|it| measures.contains(&it))
}

fn peak_lag(breach: &Breach, simulation: &Simulation, insight: &Insight) -> Option<SymptomPart> {
    let config = simulation.config();
    let subject = *breach.subjects.first()?;
    let group = config
        .group_indices()
        .find(|&it| measures(subject, Subject::Group(it), config))?;
    Some(SymptomPart {
        victims: vec![Subject::Group(group)],
        cause: insight.diagnoses().peak_lags.cause(group)?.clone(),
        first: simulation.now(),
        size: Size::FailsExpectation,
        ..SymptomPart::default()
    })
}

fn own_waits(breach: &Breach, simulation: &Simulation) -> Option<SymptomPart> {
    if !matches!(breach.concern, Concern::Other) {
        return None;
    }
    let producer = simulation.exact_producers().find(|&producer| {
        let is_measured = |&it| measures(it, Subject::Producer(producer), simulation.config());
        breach.subjects.iter().any(is_measured)
            && simulation.records_unsent(producer).in_ordinary_waits > 0
    })?;

    let text = why::own_waiting(producer, simulation)?;
    Some(SymptomPart {
        victims: vec![Subject::Producer(producer)],
        cause: Explanation::default().after(Mechanism::Synchronous, Link::new(None, text)),
        size: Size::FailsExpectation,
        ..SymptomPart::default()
    })
}

/// The waiting that makes up over half of a latency, although it makes no record late.
fn steady_wait(
    producer: ProducerIndex,
    latency: SimSpan,
    simulation: &Simulation,
    insight: &Insight,
) -> Option<SymptomPart> {
    let client = simulation.client_settings(producer);
    let service = names::service_of(simulation, producer);
    let because = |mechanism, text| SymptomPart {
        victims: vec![Subject::Producer(producer)],
        cause: Explanation::default().after(mechanism, Link::new(None, text)),
        size: Size::FailsExpectation,
        ..SymptomPart::default()
    };
    if latency < client.linger().times(2) {
        let text = format!(
            "the batches of `{service}` wait for {}",
            names::linger_setting(client)
        );
        return Some(because(Mechanism::Linger, text));
    }
    client.rdkafka()?;
    let rate = insight.demand(simulation, producer, None).records;
    let loads = simulation.config().producers[producer.index()].loads.iter();
    let seconds_between_polls = loads.map(|load| match load.polling {
        // One random interval in a hundred is 4.6 times the mean.
        Polling::Calls(sends) if load.arrival == Arrival::Poisson => {
            (f64::from(sends) + 3.6) / rate
        }
        Polling::Calls(sends) => f64::from(sends) / rate,
        Polling::Interval(span) => span.as_seconds(),
        Polling::Never => f64::INFINITY,
    });
    // A load that pauses stops polling, so its last reports wait although no record is late.
    let measured = insight.latency().by_record.producer(producer)?;
    let is_paused = measured.last_late.is_none()
        && simulation.latency_limit(producer).latency.times(2) < latency;
    let is_usual = latency.as_seconds() < 2.0 * seconds_between_polls.reduce(f64::min)?;
    (is_usual || is_paused).then(|| {
        let unpolled =
            Mechanism::Condition(WarningKind::ReportsUnpolled, Subject::Producer(producer));
        let text = format!("the delivery reports of `{service}` wait for its next call of poll()");
        because(unpolled, text)
    })
}
