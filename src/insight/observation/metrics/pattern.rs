//! Expands the `*` wildcards of a metric path into the metrics that it matches.

use strum::VariantArray;

use super::path::{self, PathProblem};
use super::registry::Scope;
use super::{Metric, inventory};
use crate::sim::config::Config;
use crate::text::pattern::matches;

/// The maximum number of metrics that one pattern may match.
const MATCHES_MAX: usize = 10_000;

/// The metrics that a path names; at least one. A `*` matches within one name or number, so
/// `topic.*.kdrill-records-in` includes no partitions and a sum counts nothing twice.
pub(crate) fn expand(pattern: &str, config: &Config) -> Result<Vec<Metric>, PathProblem> {
    if !pattern.contains('*') {
        return path::resolve(pattern, config).map(|metric| vec![metric]);
    }
    if let Some((subject, name)) = pattern.rsplit_once('.')
        && subject.starts_with("ledger.")
    {
        // The name may be another spelling of a record outcome.
        let usual = path::resolve(&format!("ledger.{name}"), config).map(|it| it.definition().name);
        match usual {
            Ok(usual) if usual != name => return expand(&format!("{subject}.{usual}"), config),
            Err(problem) if !name.contains('*') => return Err(problem),
            _ => {}
        }
    }
    let found: Vec<_> = inventory::select(config, |it| pattern.ends_with(it.name))
        .filter(|metric| {
            let subject = &pattern[..pattern.len() - metric.definition().name.len()];
            matches_segments(subject, &metric.subject.segments(config))
        })
        .take(MATCHES_MAX + 1)
        .collect();
    match found.len() {
        0 => Err(no_match(pattern)),
        1..=MATCHES_MAX => Ok(found),
        _ => Err(PathProblem::plain(format!(
            "`{pattern}` matches more than {MATCHES_MAX} metrics"
        ))),
    }
}

fn no_match(pattern: &str) -> PathProblem {
    let name = pattern.rsplit('.').next().unwrap_or(pattern);
    if name.contains('*') {
        return PathProblem::plain(format!("`{pattern}` must end in a metric name without `*`"));
    }
    let known = Scope::VARIANTS.iter().flat_map(|it| it.definitions());
    let message = format!("no metric matches `{pattern}`");
    PathProblem::new(message, name, known.map(|it| it.name))
}

/// `pattern` has a dot after each segment. Names may contain dots too, but a lone `*` is always a
/// whole segment.
fn matches_segments(pattern: &str, segments: &[String]) -> bool {
    let Some((segment, rest)) = segments.split_first() else {
        return pattern.is_empty();
    };
    let mut dots = pattern.match_indices('.').take(segment.split('.').count());
    dots.any(|(dot, _)| {
        let head = &pattern[..dot];
        (head == "*" || head.split('.').all(|piece| piece != "*"))
            && matches(head, segment)
            && matches_segments(&pattern[dot + 1..], rest)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::testing::config;

    #[test]
    fn a_wildcard_stays_within_one_name_even_if_names_have_dots() {
        let count = |pattern| expand(pattern, &config()).unwrap().len();
        assert_eq!(count("producer.*.record-send-rate"), 2);
        assert_eq!(count("producer.trips.e*.record-send-rate"), 1);
        assert_eq!(count("topic.*.kdrill-records-in"), 3);
        // The partitions of `events`, but not the topic `events.3`.
        assert_eq!(count("topic.events.*.kdrill-records-in"), 3);
        assert_eq!(count("topic.ev*.*.kdrill-records-in"), 3 + 2);
    }
}
