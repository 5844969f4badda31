//! `--metric`: figures that are sampled beside those that always are.

use std::sync::Arc;

use crate::insight::metrics::sampler::ASKED_MAX;
use crate::insight::metrics::{inventory, path};
use crate::session::Session;
use crate::text::strings::escaped;

/// Has figures sampled from the start, by paths and patterns; in words which one cannot be.
pub(super) fn ask(session: &mut Session, paths: &[String]) -> Result<(), String> {
    paths.iter().try_for_each(|path| {
        ask_one(session, path)
            .map_err(|problem| format!("error: --metric {}: {problem}", escaped(path)))
    })
}

fn ask_one(session: &mut Session, path: &str) -> Result<(), String> {
    let config = Arc::clone(&session.scenario().config);
    let mut ask = |metric| {
        session.ask(metric).map(drop).map_err(|_too_many| {
            format!("at most {ASKED_MAX} figures can be asked for\n\nname fewer, and run twice")
        })
    };
    if path.contains('*') {
        let mut metrics = inventory::matching(path, &config).peekable();
        if metrics.peek().is_none() {
            let hint = "paths are like producer.NAME.METRIC, broker.N.METRIC, topic.T.P.METRIC";
            return Err(format!("no figure has such a path\n\n{hint}"));
        }
        return metrics.try_for_each(ask);
    }
    ask(path::parse(path, &config).map_err(|problem| {
        let hint = problem
            .nearest
            .map(|near| format!("\n\ndid you mean `{near}`?"));
        escaped(&problem.message) + &hint.unwrap_or_default()
    })?)
}
