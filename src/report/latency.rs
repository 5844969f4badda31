//! A report's latency by record: a table of the services, and the sentence on their late records.

use serde::Serializer;
use serde_json::json;

use super::model::rounded;
use crate::insight::comparison::Measure;
use crate::insight::measurement::delay::ServiceLatency;
use crate::insight::observation::events::message::count;
use crate::insight::observation::metrics::latency::by_record::Late;
use crate::sim::time::SimSpan;
use crate::text::number;
use crate::text::strings::{append, escaped};

/// The most services in the result, and in the table.
const NAMED_MAX: usize = 2;
const ROWS_MAX: usize = 10;

/// `Late: 5,900 records of gateway (9.8%) waited up to 6.0 s`, and the same for the backlog.
pub(super) fn sentences(services: &[ServiceLatency]) -> impl Iterator<Item = String> {
    let share = |it: &ServiceLatency| match it.late.records as f64 / it.records as f64 {
        ..0.001 => " (under 0.1%)".to_owned(),
        share => format!(" ({})", number::percent(share)),
    };
    let late = clauses(services, |it| it.late, share).map(|it| format!("Late: {it}"));
    let backlog = clauses(services, |it| it.backlog, |_| String::new());
    late.into_iter()
        .chain(backlog.map(|it| format!("Late before send(), which latency leaves out: {it}")))
}

fn clauses(
    services: &[ServiceLatency],
    late: fn(&ServiceLatency) -> Late,
    share: fn(&ServiceLatency) -> String,
) -> Option<String> {
    let mut named: Vec<_> = services.iter().filter(|it| late(it).records > 0).collect();
    // One more service is no longer than the summary of it.
    let others = if named.len() > NAMED_MAX + 1 {
        named.split_off(NAMED_MAX)
    } else {
        Vec::new()
    };
    let mut parts: Vec<_> = named
        .iter()
        .map(|it| clause(late(it), &(escaped(&it.name) + &share(it))))
        .collect();
    if !others.is_empty() {
        let mut total = Late::default();
        for service in &others {
            total.add(late(service));
        }
        parts.push(clause(total, &format!("{} other services", others.len())));
    }
    (!parts.is_empty()).then(|| parts.join("; "))
}

fn clause(late: Late, owner: &str) -> String {
    let pending = match late.pending {
        0 => String::new(),
        records => format!(", with {} still waiting", number::count(records)),
    };
    format!(
        "{} of {owner} waited up to {}{pending}",
        count(late.records, "record"),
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
        let [p50, _, p99, max] = service.quantiles.map(|it| match service.records {
            0 => "-".to_owned(),
            _ => Measure::Latency.text(Some(it.as_seconds())),
        });
        rows.push([
            p50,
            p99,
            max,
            number::count(service.late.records),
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
    let has_other_max = |it: &ServiceLatency| it.late.records > 0 && it.late.max < it.quantiles[3];
    if services.iter().any(has_other_max) {
        text.push_str(
            "  max includes start-up, failures and waits for poll(), which are not late.\n",
        );
    }
    if let more @ 1.. = services.len().saturating_sub(ROWS_MAX) {
        append(text, format_args!("  … {more} more in `--format json`\n"));
    }
}

/// Serializes the services as a map by name.
pub(super) fn serialize<S: Serializer>(
    services: &[ServiceLatency],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let millis = |span: SimSpan| rounded(span.as_seconds() * 1e3);
    serializer.collect_map(services.iter().map(|service| {
        let late = service.late;
        let [p50, p95, p99, max] = service
            .quantiles
            .map(|it| (service.records > 0).then(|| millis(it)));
        let fields = json!({
            "records": service.records,
            "records_late": late.records,
            "records_late_pending": late.pending,
            "records_late_before_send": service.backlog.records,
            "late_limit_ms": millis(service.limit),
            "late_max_ms": (late.records > 0).then(|| millis(late.max)),
            "p50_ms": p50,
            "p95_ms": p95,
            "p99_ms": p99,
            "max_ms": max,
        });
        (&service.name, fields)
    }))
}
