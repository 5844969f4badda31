//! The `--metric` option of a headless run: resolves metric paths and patterns, and has the session
//! sample them.

use std::sync::Arc;

use crate::insight::observation::metrics::registry::Scope;
use crate::insight::observation::metrics::sampler::ASKED_MAX;
use crate::insight::observation::metrics::{inventory, path};
use crate::session::Session;
use crate::text::pattern;
use crate::text::strings::escaped;

const HINT: &str = "`kdrill metrics SCENARIO` lists the available metrics";

/// Samples the metrics with these paths or patterns from the start.
pub(super) fn ask(session: &mut Session, paths: &[String]) -> Result<(), String> {
    paths.iter().try_for_each(|path| {
        ask_one(session, path)
            .map_err(|problem| format!("error: --metric {}: {problem}", escaped(path)))
    })
}

fn ask_one(session: &mut Session, path: &str) -> Result<(), String> {
    let config = Arc::clone(&session.scenario().config);
    let ask = |session: &mut Session, metric| {
        session.track(metric).map(drop).map_err(|_too_many| {
            format!("more than {ASKED_MAX} additional metrics\n\nuse a narrower pattern")
        })
    };
    if path.contains('*') {
        let mut metrics = inventory::select(&config, |_| true)
            // There are brokers × partitions of these, so a leading `*` leaves them out.
            .filter(|metric| metric.scope != Scope::Replica || path.starts_with("replica"))
            .filter(|metric| pattern::matches(path, &metric.path(&config)))
            .peekable();
        if metrics.peek().is_none() {
            return Err(format!("no metric matches this pattern\n\n{HINT}"));
        }
        return metrics.try_for_each(|metric| ask(session, metric));
    }
    let metric = path::resolve(path, &config).map_err(|problem| {
        let hint = problem
            .nearest
            .map_or_else(|| HINT.to_owned(), |near| format!("did you mean `{near}`?"));
        format!("{}\n\n{hint}", escaped(&problem.message))
    })?;
    if let Some(name) = metric.subject.background(session.simulation()) {
        return Err(format!(
            "not simulated, because `{}` is outside the focus",
            escaped(name)
        ));
    }
    ask(session, metric)
}
