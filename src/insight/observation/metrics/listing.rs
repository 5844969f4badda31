//! Prints the metric registry for `kdrill metrics`.

use strum::VariantArray;

use super::inventory::subjects;
use super::registry::Scope;
use crate::kafka::metric_name::MetricUnit;
use crate::sim::config::Config;
use crate::text::strings::append;

const SUBJECTS_MAX: usize = 200;

/// One line per metric, with its unit, description and Prometheus name. The paths are those of a
/// scenario, or templates without one.
pub(crate) fn listing(config: Option<&Config>) -> String {
    let mut sections = Vec::new();
    for &scope in Scope::VARIANTS {
        let (title, template) = scope.heading();
        let prefixes = match config {
            Some(config) => subjects(scope, config)
                .take(SUBJECTS_MAX + 1)
                .map(|subject| subject.segments(config).join("."))
                .collect(),
            None => vec![template.to_owned()],
        };
        let mut rows = Vec::new();
        for prefix in prefixes.iter().take(SUBJECTS_MAX) {
            let definitions = scope.definitions().iter();
            rows.extend(definitions.map(|it| (format!("{prefix}.{}", it.name), it)));
        }
        let Some(width) = rows.iter().map(|(path, _)| path.len().min(80)).max() else {
            continue;
        };
        let mut text = format!("{title}\n");
        for (path, it) in rows {
            let unit = unit(it.unit);
            let help = it.description;
            let series = &it.prometheus;
            append(
                &mut text,
                format_args!("  {path:<width$}  {unit:<9}  {help}  Prometheus: {series}\n"),
            );
        }
        if SUBJECTS_MAX < prefixes.len() {
            append(
                &mut text,
                format_args!("  (only the first {SUBJECTS_MAX} of {template} are listed)\n"),
            );
        }
        sections.push(text);
    }
    sections.join("\n")
}

const fn unit(unit: MetricUnit) -> &'static str {
    match unit {
        MetricUnit::Count => "number",
        MetricUnit::Ratio => "ratio",
        MetricUnit::PerSecond => "1/s",
        _ => unit.symbol(),
    }
}
