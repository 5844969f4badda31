//! The first caption of a demo: who sends how much to what.

use super::{GAP, SERVICES_MAX};
use crate::compact::push_new;
use crate::insight::observation::events::message::count;
use crate::insight::observation::load_scale::scheduled_rate;
use crate::insight::observation::names;
use crate::session::Session;
use crate::sim::Simulation;
use crate::sim::ids::ProducerIndex;
use crate::text::number;
use crate::text::strings::listed;

/// `None` if no producer has a load at the start.
pub(super) fn of(session: &Session) -> Option<String> {
    let simulation = session.simulation();
    let config = simulation.config();
    let settings = |it: &ProducerIndex| &config.producers[it.index()];
    let is_sending = |it: &ProducerIndex| {
        let mut rates = settings(it).loads.iter().map(|it| scheduled_rate(it, true));
        settings(it).start <= session.now() + GAP && rates.any(|it| it != Some(0.0))
    };
    let producers: Vec<_> = simulation.exact_producers().filter(is_sending).collect();
    let loads = || producers.iter().flat_map(|it| &settings(it).loads);

    let mut topics = Vec::new();
    for load in loads() {
        push_new(&mut topics, load.topic);
    }
    let target = match topics[..] {
        [topic] => format!("topic `{}`", names::topic(config, topic)),
        _ => count(topics.len() as u64, "topic"),
    };

    // The rate of a load with a source is its capacity.
    let mut sources = config
        .group_indices()
        .flat_map(|it| simulation.sources_of(it));
    let rate: Option<f64> = loads().map(|it| scheduled_rate(it, true)).sum();
    let rate = rate.filter(|_| sources.next().is_none());
    let rate = rate.map_or("records".to_owned(), number::records_per_second);

    let brokers = count(config.brokers.len() as u64, "broker");
    let mut ids = producers
        .iter()
        .map(|it| settings(it).client.transactional_id());
    let manner = if ids.all(|it| it.is_some()) {
        ", in transactions"
    } else {
        ""
    };
    let subject = subject(simulation, &producers)?;
    Some(format!(
        "{subject} {rate} to {target} on {brokers}{manner}."
    ))
}

/// Such as ``Producer `shop` sends``.
fn subject(simulation: &Simulation, producers: &[ProducerIndex]) -> Option<String> {
    let service = |it: &ProducerIndex| names::service_of(simulation, *it);
    let services: Vec<_> = producers
        .chunk_by(|one, next| service(one) == service(next))
        .collect();
    let is_java = |it: ProducerIndex| {
        simulation.config().producers[it.index()]
            .client
            .java()
            .is_some()
    };
    let describe = |instances: &[ProducerIndex], counts: bool| {
        let note = match (instances.len(), is_java(instances[0])) {
            (number @ 2.., true) if counts => format!(" ({number} instances)"),
            (number @ 2.., false) if counts => format!(" ({number} librdkafka instances)"),
            (_, true) => String::new(),
            (_, false) => " (librdkafka)".to_owned(),
        };
        format!("`{}`{note}", service(&instances[0]))
    };

    Some(match (&services[..], producers.len()) {
        ([], _) => return None,
        ([only], 1) => format!("Producer {} sends", describe(only, false)),
        ([only], all) => format!("{all} instances of {} send", describe(only, false)),
        (_, all) if SERVICES_MAX < services.len() => {
            format!("{all} producers in {} services send", services.len())
        }
        _ => {
            let names: Vec<_> = services.iter().map(|it| describe(it, true)).collect();
            let names: Vec<_> = names.iter().map(String::as_str).collect();
            format!("Producers {} send", listed(&names, "and"))
        }
    })
}
