//! Adapts a scenario for `kdrill serve`, where real Kafka clients replace one simulated producer,
//! and selects the expectations that can still be checked.

pub(crate) mod fault;
pub(crate) mod placeholders;

use std::sync::Arc;

use super::{Clients, Overrides, Problems, Scenario, Source, open_for};
use crate::insight::observation::metrics::pattern;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::verdict::expect::expectation::{Check, EventKind, Expectation, Window};
use crate::insight::verdict::expect::limit::LimitKind;
use crate::kafka::config::java;
use crate::kafka::version::KafkaVersion;
use crate::sim::config::focus::Service;
use crate::sim::config::host::ClientIndex;
use crate::sim::config::{ClientConfig, Config, DURATION_MAX, Peer};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::{
    self,
    strings::{escaped, listed},
};

/// The name of the producer that is added for real clients when `--as` is not given.
pub(crate) const ADDED_PRODUCER: &str = "real-app";

/// The overrides that also add the producer for real clients.
pub(crate) fn with_added_producer(overrides: &Overrides) -> Overrides {
    with_producer(overrides, ADDED_PRODUCER)
}

/// The overrides that also add a producer of this name, without loads.
fn with_producer(overrides: &Overrides, name: &str) -> Overrides {
    let mut with_added = overrides.clone();
    with_added.set.insert(0, format!("producer.{name}={{}}"));
    with_added
}

/// Loads a scenario that cannot be simulated as `kdrill serve` does, if it is written for that: it
/// has no producer, names the added one, or has a producer without records for `--as`. Otherwise
/// an undeclared name is a mistake, and the result is `None`.
pub(super) fn open_if_for_serve(
    source: &Source,
    overrides: &Overrides,
) -> Option<Result<Scenario, Problems>> {
    if is_pipe(source) {
        return None;
    }
    let open = |overrides| open_for(Clients::Real, source.clone(), overrides);
    let with_added = with_added_producer(overrides);
    let with_other = with_producer(overrides, &format!("not-{ADDED_PRODUCER}"));
    let (loaded, producer) = match open(overrides) {
        Ok(loaded) => {
            let mut producers = loaded.config.first_producers().iter();
            let idle = producers.find(|it| it.loads.is_empty() && it.script.is_empty());
            let name = idle?.name.clone();
            (loaded, name)
        }
        Err(without) => match open(&with_added) {
            // Any override makes the errors of a lesson's view lapse.
            Ok(loaded)
                if loaded.config.first_producers().len() > 1 && open(&with_other).is_ok() =>
            {
                return None;
            }
            Ok(loaded) => (loaded, ADDED_PRODUCER.to_owned()),
            Err(with) => return (with.count() < without.count()).then_some(Err(with)),
        },
    };
    loaded.served(&producer, false).ok().map(Ok)
}

/// Loads a file as `kdrill serve --suite --fault` does, if it is a fault.
pub(super) fn open_if_fault(source: &Source) -> Option<Result<Scenario, Problems>> {
    let example = match source {
        Source::Path(path) if !is_pipe(source) => fault::example_of(path)?,
        _ => return None,
    };
    let overrides = with_added_producer(&Overrides::default());
    Some(open_for(Clients::Real, example, &overrides))
}

/// A pipe cannot be read again.
fn is_pipe(source: &Source) -> bool {
    matches!(source, Source::Path(path) if !path.is_file() || path.starts_with("/dev"))
}

/// Adds a hint to the errors of a scenario that only `kdrill serve` can run.
pub(super) fn suggest_serve(
    problems: Problems,
    source: &Source,
    overrides: &Overrides,
) -> Problems {
    // Otherwise only an override fits the added producer, as a Java property does.
    let is_written_for_it = || open_if_for_serve(source, &Overrides::default()).is_some();
    match open_if_for_serve(source, overrides) {
        Some(Ok(_)) if is_written_for_it() => {
            problems.hint("this scenario is for real clients; use `kdrill serve`")
        }
        _ => problems,
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Served {
    /// The expectations that apply, with times counted from the first real record.
    specs: Vec<Expectation>,
    /// The names of those that need a simulated client.
    pub(crate) not_applicable: Vec<String>,
    /// The names of those that describe a library scenario's own clients.
    pub(crate) of_lesson: Vec<String>,
    /// Whether the run goes on after the scenario's duration.
    pub(crate) is_open_ended: bool,
}

impl Served {
    /// Sorts a scenario's expectations into those that apply to real clients and those that do not.
    fn new(all: &[Expectation], real: ProducerIndex, config: &Config, is_open_ended: bool) -> Self {
        let mut served = Self {
            specs: Vec::new(),
            not_applicable: Vec::new(),
            of_lesson: Vec::new(),
            is_open_ended,
        };
        for expectation in all {
            let name = expectation.name.clone();
            let (seen, unseen): (Vec<_>, Vec<_>) = expectation
                .forbidden()
                .iter()
                .partition(|it| is_seen_by_brokers(**it));
            if expectation.is_lesson {
                served.of_lesson.push(name);
            } else if !seen.is_empty() && !unseen.is_empty() {
                // The list's own name would claim more than is judged.
                served.specs.push(Expectation::forbidding(seen, None));
                served.not_applicable.push(RecordOutcome::describe(&unseen));
            } else if applies(expectation, real, config) {
                served.specs.push(expectation.clone());
            } else {
                served.not_applicable.push(name);
            }
        }
        if !all.is_empty() && served.of_lesson.len() == all.len() {
            let outcomes = vec![RecordOutcome::AcknowledgedLoss];
            served
                .specs
                .push(Expectation::forbidding(outcomes, Some(real)));
        }
        served
    }

    /// Whether the scenario has expectations, but none that can be judged.
    pub(crate) fn has_nothing_to_judge(&self) -> bool {
        self.specs.is_empty() && !self.not_applicable.is_empty()
    }

    /// The latest time before the scenario's end that an expectation names.
    pub(crate) fn last_time(&self, duration: SimSpan) -> SimTime {
        let times = self
            .specs
            .iter()
            .filter_map(|expectation| match &expectation.check {
                Check::Metric(check) => match check.window {
                    Window::At(end) | Window::Reduced { to: end, .. }
                        if end < SimTime::ZERO + duration =>
                    {
                        Some(end)
                    }
                    Window::Reduced { from, .. } => Some(from),
                    Window::At(_) => None,
                },
                Check::Event(check) => check.first_at.map(|(at, within)| at + within),
                Check::Limit(limit) if limit.to == SimTime::NEVER => Some(limit.from),
                Check::Limit(limit) => Some(limit.to),
                Check::Log { .. } | Check::No { .. } | Check::LeftOut(_) => None,
            });
        times.max().unwrap_or_default()
    }

    /// The expectations for a timeline that starts at `start`. Those about the scenario's end wait
    /// for the run's.
    pub(crate) fn specs(&self, start: SimTime, duration: SimSpan) -> Arc<[Expectation]> {
        let shift = |at: &mut SimTime| *at += start.since(SimTime::ZERO);
        let shifted = |mut expectation: Expectation| {
            // The real application decides when the run ends.
            expectation.end = SimTime::ZERO;
            match &mut expectation.check {
                Check::Metric(check) => {
                    if let Window::Reduced { from, .. } = &mut check.window {
                        shift(from);
                    }
                    let (Window::At(end) | Window::Reduced { to: end, .. }) = &mut check.window;
                    if *end < SimTime::ZERO + duration {
                        shift(end);
                    } else {
                        *end = SimTime::NEVER;
                    }
                }
                Check::Event(check) => check.first_at.iter_mut().for_each(|it| shift(&mut it.0)),
                Check::Limit(limit) => {
                    shift(&mut limit.from);
                    shift(&mut limit.to);
                }
                Check::Log { .. } | Check::No { .. } | Check::LeftOut(_) => {}
            }
            expectation
        };
        self.specs.iter().cloned().map(shifted).collect()
    }
}

impl Scenario {
    /// Replaces this producer with real clients. A service name means its first instance.
    pub(crate) fn served(mut self, name: &str, is_open_ended: bool) -> Result<Self, String> {
        let producer = self.find_producer(name)?;
        if self.config.has_source(producer) {
            let name = escaped(name);
            return Err(format!(
                "--as cannot replace `{name}`, because it has a `source`, and real consumers \
                 cannot read simulated records"
            ));
        }
        if let Some(wider) = self.focused_on(&[Peer::Producer(producer)]) {
            self = wider;
        }
        let served = Served::new(&self.expectations, producer, &self.config, is_open_ended);
        // Until the timeline starts, every time is out of reach.
        self.expectations = served.specs(SimTime::ZERO + DURATION_MAX, self.config.duration);
        self.served = Some(Arc::new(served));
        self.config_mut().external = Some(producer);
        // Tracking more keys takes a replay.
        self.optional_history.clear();
        // Keep the principal, which can derive from security settings that are about to be removed.
        let client = ClientIndex::Producer(producer);
        self.config_mut().producers[producer.index()].host.principal =
            self.config.principal(client);
        give_way(self.config_mut(), producer);
        // The settings of its table still hold for a service's other instances.
        let own = Service {
            name: name.to_owned(),
            producers: producer.0..producer.0 + 1,
        };
        if self.config.focus.services().contains(&own) {
            self.notes.retain(|note| note.producer != Some(producer));
        }
        // A rehearsal, captions and a challenge are written for the simulated producer.
        (self.playbook, self.narration, self.challenge) = Default::default();
        Ok(self)
    }

    /// Makes the `no` lists of a served scenario count only the real clients' records.
    pub(crate) fn judging_only_real_clients(mut self) -> Self {
        let real = self.config.external;
        let specs = self
            .served
            .iter_mut()
            .flat_map(|served| &mut Arc::make_mut(served).specs);
        for expectation in specs {
            if let Check::No { only, .. } = &mut expectation.check {
                *only = real;
            }
        }
        self
    }

    fn find_producer(&self, name: &str) -> Result<ProducerIndex, String> {
        let all = self.config.first_producers();
        let services = self.config.focus.services();
        let own = all.iter().position(|it| it.name == name);
        let service = services.iter().find(|it| it.name == name);
        let found = own.map(|it| ProducerIndex(it as u16));
        found.or(service.map(Service::first)).ok_or_else(|| {
            let names: Vec<_> = services.iter().map(|it| it.name.as_str()).collect();
            let names = escaped(&listed(&names, "and"));
            format!(
                "--as names no producer: `{}`\n\nthe scenario has {names}",
                escaped(name)
            )
        })
    }
}

/// Clears the producer's settings, none of which apply to real clients. It gets a transactional id,
/// because the cluster needs one in case they use transactions.
fn give_way(config: &mut Config, producer: ProducerIndex) {
    let own = &mut config.producers[producer.index()];
    let id = own
        .client
        .transactional_id()
        .unwrap_or(&own.name)
        .to_owned();
    let settings = java::validate(
        KafkaVersion::DEFAULT,
        &[("transactional.id".to_owned(), id)],
    );
    let (settings, _) = settings.expect("a name is a valid transactional id");
    own.client = ClientConfig::Java(Arc::new(settings));
    (own.given, own.loads, own.script, own.trace, own.monitor) = Default::default();
}

/// Whether the expectation can be judged from what brokers observe.
fn applies(expectation: &Expectation, real: ProducerIndex, config: &Config) -> bool {
    match &expectation.check {
        Check::Metric(check) => pattern::expand(&check.path, config)
            .is_ok_and(|metrics| !metrics.iter().any(|it| it.needs_client(real, config))),
        Check::Event(check) => match (check.producer, &check.producers, &check.event) {
            (Some(producer), ..) => producer != real,
            (_, Some(names), _) => {
                !text::pattern::matches(names, &config.producers[real.index()].name)
            }
            (.., EventKind::Exception(_)) => false,
            (.., EventKind::Fact(kind)) => !kind.is_about_producers(),
        },
        Check::Log { partition, .. } => {
            let own = &config.producers[real.index()];
            let topic = partition.rsplit_once('-').map(|it| it.0);
            let mut topics = own
                .loads
                .iter()
                .map(|it| &*config.topics[it.topic.index()].name);
            own.script.is_empty() && topics.all(|it| Some(it) != topic)
        }
        Check::LeftOut(_) => false,
        Check::No { outcomes, .. } => outcomes.iter().all(|it| is_seen_by_brokers(*it)),
        Check::Limit(limit) => {
            let service = config.focus.service_of(real);
            limit.kind == LimitKind::MaxLag || !service.is_none_or(|it| limit.selects(&it.name))
        }
    }
}

const fn is_seen_by_brokers(item: RecordOutcome) -> bool {
    !matches!(
        item,
        RecordOutcome::SplitKey
            | RecordOutcome::OutOfOrderRead
            | RecordOutcome::FailedPresent
            | RecordOutcome::Failed
            | RecordOutcome::Refused
            | RecordOutcome::Abandoned
            | RecordOutcome::Skipped
    )
}
