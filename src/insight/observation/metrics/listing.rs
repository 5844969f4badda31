//! Prints the metric registry, for `kdrill metrics` and for the Markdown reference page.

use strum::VariantArray;

use super::inventory::subjects;
use super::registry::Scope;
use crate::kafka::metric_name::MetricUnit;
use crate::sim::config::Config;
use crate::text::strings::append;

const SUBJECTS_MAX: usize = 200;

/// One line per metric: the paths of a scenario, or path templates without one.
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
            append(
                &mut text,
                format_args!("  {path:<width$}  {unit:<9}  {help}\n"),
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

#[cfg(test)]
const INTRODUCTION: &str = "\
# Metrics

Use these paths in `[[expect]]`, `[[alert]]`, `[[victory]]`, step conditions and `--metric`.
`kdrill metrics SCENARIO` lists the paths of one scenario. `NAME` is a producer, `T` a topic, `P` a
partition number, `N` a broker ID or member number, and `ID` a `transactional.id`. Kafka has no
equivalent of the ledger or of names that begin with `kdrill-` or `true-`. Record history means
`history = \"records\"` on the topic. The Prometheus names are kdrill's own;
[Monitoring](monitoring.md) describes the other naming profiles.

In a scenario, `*` matches within one name or number: `producer.*.record-error-total`,
`topic.fares.*.LastStableOffsetLag`. Every match must satisfy the bound (in an alert, any match),
unless `across` specifies `all`, `any`, `sum`, `min`, `max` or `mean`. In `--metric`, `*` matches
any text.

For latency, use `kdrill-record-latency-*`. It has one value per record, from the call of `send()`
to its result, and [includes records that failed or still wait](rules.md#latency).

`kdrill-ack-latency-*` has one value per acknowledged batch, from the time `send()` accepted its
first record to its callback. It excludes time blocked in `send()`, and is accurate to 1%. A stall
puts many records into few batches, so these percentiles can miss it.
";

/// The Markdown page that lists all metrics.
#[cfg(test)]
pub(crate) fn reference() -> String {
    let mut page = INTRODUCTION.to_owned();
    for &scope in Scope::VARIANTS {
        let (title, template) = scope.heading();
        append(
            &mut page,
            format_args!("\n## {title}\n\nPath: `{template}.METRIC`\n\n"),
        );
        match scope {
            Scope::ProducerLedger => page.push_str(
                "The [record ledger](#record-ledger) metrics for one producer. \
                 Their Prometheus names begin with `kdrill_producer_ledger_`.\n",
            ),
            Scope::GroupClient => page.push_str(
                "The [consumer client](#consumer-client) metrics over all members: the mean \
                 for `-avg`, the maximum for `-max` and `-ago`, otherwise the sum.\n",
            ),
            _ => {
                page.push_str("| Metric | Unit | Description | Prometheus |\n|---|---|---|---|\n");
                for it in scope.definitions() {
                    let name = it.name;
                    let unit = unit(it.unit);
                    let help = it.description;
                    append(
                        &mut page,
                        format_args!("| `{name}` | {unit} | {help} | `{}` |\n", it.prometheus),
                    );
                }
            }
        }
    }
    page
}

#[cfg(test)]
mod tests {
    use super::{Scope, VariantArray};

    #[test]
    fn the_reference_has_a_row_for_every_metric() {
        let page = crate::insight::observation::metrics::reference();
        for it in Scope::VARIANTS.iter().flat_map(|it| it.definitions()) {
            assert!(page.contains(&format!("| `{}` |", it.name)), "{}", it.name);
        }
    }
}
