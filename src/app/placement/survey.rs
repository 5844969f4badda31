//! For `kdrill rehearse --on` and `--variant`: loads the scenario that will host an incident, and
//! measures its traffic in a run without faults.

use std::path::Path;

use crate::app::options::focus::VICTIMS;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::observation::metrics::path::resolve;
use crate::scenario::transplant::{
    BYSTANDERS, Host, PartitionLoad, changes_host, generated_cluster,
};
use crate::scenario::{self, Overrides, Scenario, focus_override, select};
use crate::session::{Memory, Session};
use crate::sim::config::Config;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::escaped;

use crate::app::placement::setting::{Detail, Setting};
use crate::app::rendered;

/// The length of the measurement, and of the warm-up before it.
const MEASURED_SECONDS: u64 = 10;
/// Exact trials take more than about 20 s from this many batches per second.
const SLOW_BATCHES_PER_SECOND: f64 = 3_000.0;
/// The batch rate assumed for any faster load, whose batches grow instead of multiplying.
const LOAD_BATCHES_PER_SECOND_MAX: f64 = 500.0;

/// Loads the host. Also returns the `extends` value that refers to it, and its name for messages.
fn open_host(setting: &Setting<'_>) -> Result<(Scenario, Option<String>, String), String> {
    let set = setting.set.iter().filter(|it| changes_host(it));
    let names = match setting.detail {
        Detail::Exact => Some(Vec::new()),
        Detail::Focused(names) => Some(names.iter().filter(|it| *it != VICTIMS).cloned().collect()),
        Detail::AsWritten | Detail::Quick => None,
    };
    // The incident replaces the host's expectations, which a focus could contradict.
    let set = set.cloned().chain(["expect=[]".to_owned()]);
    let overrides = Overrides {
        seed: setting.seed,
        set: set.chain(names.as_deref().map(focus_override)).collect(),
        until: Some(SimSpan::from_seconds(2 * MEASURED_SECONDS)),
        vary: None,
    };
    let Some(on) = setting.on else {
        let loaded = scenario::open(generated_cluster(setting.variant), &overrides);
        let shown = format!("the cluster of variant {}", setting.variant);
        return Ok((loaded.map_err(|it| rendered(&it))?, None, shown));
    };
    let shown = escaped(&on.display().to_string());
    if on.exists() && !on.is_file() || on == Path::new("-") {
        return Err(format!("error: {shown}: --on needs a regular file"));
    }
    let loaded = select::open_one(on, &overrides)?;
    let reference = loaded.reference()?;
    Ok((loaded, Some(reference), shown))
}

fn is_slow(config: &Config) -> bool {
    let loads = config.producers.iter().flat_map(|it| &it.loads);
    let batches = loads.map(|it| it.first_rate().min(LOAD_BATCHES_PER_SECOND_MAX));
    batches.sum::<f64>() >= SLOW_BATCHES_PER_SECOND
}

pub(super) fn survey(setting: &Setting<'_>) -> Result<Host, String> {
    let (loaded, reference, shown) = open_host(setting)?;
    let named = loaded.config.focus.named();
    let is_focused = !named.is_empty()
        || match setting.detail {
            Detail::Focused(_) => true,
            Detail::Quick => {
                loaded.config.focus.services().len() > 1 + BYSTANDERS && is_slow(&loaded.config)
            }
            Detail::AsWritten | Detail::Exact => false,
        };
    let focus = is_focused.then(|| named.to_vec());
    let mut healthy = loaded.without_timeline();
    if is_focused {
        healthy.config_mut().set_focus(Vec::new(), &[]);
    }
    let mut session = Session::open(healthy, Memory::ForwardsOnly);
    let [(acked_before, before), (acked, after)] = [1, 2].map(|it| {
        let until = SimTime::from_seconds(it * MEASURED_SECONDS);
        let _never_stopped = session.run_to("measuring the load", until);
        (
            acknowledged(&session),
            session.insight().partitions().to_vec(),
        )
    });
    let per_second = |count: u64| count as f64 / MEASURED_SECONDS as f64;
    let partitions = before.iter().zip(&after).filter_map(|(before, it)| {
        let leader = it.leader?;
        let followers = it.replicas.iter().copied().filter(|it| *it != leader);
        Some(PartitionLoad {
            topic: it.topic,
            number: it.number,
            replicas: std::iter::once(leader).chain(followers).collect(),
            min_isr: it.min_isr,
            records: per_second(it.records_in.saturating_sub(before.records_in)),
            bytes: per_second(it.bytes_in.saturating_sub(before.bytes_in)),
        })
    });
    let acked = acked.iter().zip(acked_before);
    let warnings = session.insight().warnings();
    let obstacle = warnings
        .active()
        .filter(|it| matches!(it.subject, Subject::Producer(_)))
        .min_by_key(|it| it.kind.definition().cause.is_empty());
    Ok(Host {
        obstacle: obstacle.map(|it| it.text.clone()),
        producer_rates: acked
            .map(|(now, then)| per_second(now.saturating_sub(then)))
            .collect(),
        partitions: partitions.collect(),
        loaded,
        reference,
        shown,
        focus,
    })
}

/// Each producer's acknowledged records so far.
fn acknowledged(session: &Session) -> Vec<u64> {
    let config = &session.scenario().config;
    let count = |name: &str| {
        let metric = resolve(&format!("producer.{name}.kdrill-records-acked"), config).ok()?;
        session.insight().value(metric, session.simulation())
    };
    let simulation = session.simulation();
    let of = |it: ProducerIndex| {
        let background = simulation.appended_in_background(it);
        count(&config.producers[it.index()].name).unwrap_or(background) as u64
    };
    config.producer_indices().map(of).collect()
}
