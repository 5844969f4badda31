//! Resolves the `metric` path (with wildcards) and `across` key of a scenario's expectations and
//! conditions to metric ids.

use crate::insight::observation::metrics::{Metric, pattern};
use crate::insight::verdict::expect::expectation::Across;
use crate::scenario::fields::EXPECT;
use crate::scenario::key_hints;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::config::Config;

use super::World;

/// The metrics that a table names.
pub(super) struct Selection {
    pub(super) metrics: Vec<Metric>,
    pub(super) across: Across,
    /// For generated names: `sum of producer.*.record-error-total`.
    pub(super) description: String,
}

/// `default` applies to a wildcard without `across`.
pub(super) fn select(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    config: &Config,
    default: Across,
) -> Option<Selection> {
    let path = fields.text("metric")?;
    let metrics = pattern::expand(path, config).unwrap_or_else(|error| {
        let problem = Problem::new(error.message).at(fields.span_of("metric"), "");
        let problem = match error.nearest {
            Some(nearest) => problem.maybe(Some(nearest.as_str())),
            None => problem.hint("`kdrill metrics FILE` lists the metrics of a scenario"),
        };
        let limit = key_hints::limit_for(path).filter(|_| fields.spec.name == EXPECT.name);
        let hint = limit.map(|it| format!("a limit needs no metric path: {it}"));
        world.problem(hint.into_iter().fold(problem, Problem::hint));
        Vec::new()
    });
    let written = fields.text("across");
    let (across, description) = if path.contains('*') {
        let across = written.and_then(|it| it.parse().ok()).unwrap_or(default);
        (across, format!("{across} of {path}"))
    } else {
        if written.is_some() {
            let problem = Problem::new("`across` requires a `*` in `metric`");
            world.problem(problem.at(fields.span_of("across"), "to combine samples, use `reduce`"));
        }
        (Across::default(), path.to_owned())
    };
    Some(Selection {
        metrics,
        across,
        description,
    })
}
