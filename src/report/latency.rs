//! A report's latency by record: a table of the services, and the sentence on their late records.

use serde_json::{Value, json};

use super::model::rounded;
use crate::insight::delay::ServiceLatency;
use crate::insight::events::message::count;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::text::strings::{append, escaped};

/// The most services in the result, and in the table.
const NAMED_MAX: usize = 2;
const ROWS_MAX: usize = 10;
const QUANTILES: [(&str, f64); 4] = [("p50", 0.5), ("p95", 0.95), ("p99", 0.99), ("max", 1.0)];

pub(super) fn records_late(services: &[ServiceLatency]) -> u64 {
    services.iter().map(|it| it.latency.late.records).sum()
}

/// `Late: 5,900 records of gateway (9.8%) waited up to 6.0 s`.
pub(super) fn sentence(services: &[ServiceLatency]) -> Option<String> {
    let late = &services[..services.partition_point(|it| it.latency.late.records > 0)];
    // One more service is no longer than the summary of it.
    let (named, others) = late.split_at(if late.len() > NAMED_MAX + 1 {
        NAMED_MAX
    } else {
        late.len()
    });
    let mut parts: Vec<_> = named.iter().map(clause).collect();
    if let Some(longest) = others.iter().map(|it| it.latency.late.max).max() {
        parts.push(format!(
            "{} of {} other services waited up to {}",
            count(records_late(others), "record"),
            others.len(),
            number::span(longest)
        ));
    }
    (!parts.is_empty()).then(|| format!("Late: {}", parts.join("; ")))
}

fn clause(service: &ServiceLatency) -> String {
    let late = service.latency.late;
    let share = match late.records as f64 / service.latency.records() as f64 {
        ..0.001 => "under 0.1%".to_owned(),
        share => number::percent(share),
    };
    let pending = match late.pending {
        0 => String::new(),
        records => format!(", with {} still waiting", number::count(records)),
    };
    format!(
        "{} of {} ({share}) waited up to {}{pending}",
        count(late.records, "record"),
        escaped(&service.name),
        number::span(late.max)
    )
}

/// The name comes last, so that a long one does not shift the columns.
pub(super) fn write(text: &mut String, services: &[ServiceLatency]) {
    if services.is_empty() {
        return;
    }
    text.push_str("\nLatency by record, including those that failed or still wait\n");
    let mut rows = vec![["p50", "p99", "max", "late", "if over", "service"].map(str::to_owned)];
    for service in services.iter().take(ROWS_MAX) {
        let at = |quantile| number::span(service.latency.quantile(quantile).unwrap_or_default());
        rows.push([
            at(0.5),
            at(0.99),
            at(1.0),
            number::count(service.latency.late.records),
            number::span(service.limit),
            escaped(&service.name),
        ]);
    }
    for [p50, p99, max, late, limit, name] in rows {
        append(
            text,
            format_args!(" {p50:>10} {p99:>10} {max:>10} {late:>10} {limit:>8}  {name}\n"),
        );
    }
    if let more @ 1.. = services.len().saturating_sub(ROWS_MAX) {
        append(text, format_args!("  … {more} more in `--format json`\n"));
    }
}

pub(super) fn extend_json(report: &mut Value, services: &[ServiceLatency]) {
    let millis = |span: SimSpan| rounded(span.as_seconds() * 1e3);
    report["totals"]["records_late"] = json!(records_late(services));
    report["record_latency"] = json!({});
    for service in services {
        let late = service.latency.late;
        let mut object = json!({
            "records": service.latency.records(),
            "records_late": late.records,
            "records_late_pending": late.pending,
            "late_limit_ms": millis(service.limit),
            "late_max_ms": (late.records > 0).then(|| millis(late.max)),
        });
        for (name, quantile) in QUANTILES {
            object[format!("{name}_ms")] = json!(service.latency.quantile(quantile).map(millis));
        }
        report["record_latency"][&service.name] = object;
    }
}
