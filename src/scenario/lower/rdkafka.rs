//! Validates the librdkafka-only parts of a scenario's producer: its properties, and how the
//! application polls for delivery reports. These keys are errors for a Java client.

use crate::kafka::config::rdkafka;
use crate::kafka::settings::{DeliveryReports, RdkafkaProducerSettings};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::sim::config::{OnRefused, Polling};
use crate::sim::time::SimSpan;

use super::World;
use super::dialect::{Dialect, rdkafka_version};
use super::settings::Settings;

/// The effective settings and the supplied properties. Reports errors and falls back to defaults.
pub(super) fn client(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    settings: &Settings,
) -> (RdkafkaProducerSettings, Vec<(String, String)>) {
    let version = rdkafka_version(world, fields);
    if fields.has("rack") {
        let note =
            Problem::new("`rack` has no effect: librdkafka uses client.rack only for consumers");
        let span = fields.span_of("rack");
        world.diagnostics.note(note.at(span, "client.rack"));
    }
    let pairs = settings.pairs();
    let mut effective = settings
        .report(
            rdkafka::validate(version, &pairs),
            fields.span,
            world.diagnostics,
        )
        .unwrap_or_else(|| RdkafkaProducerSettings::defaults(version));
    if fields.text("delivery-report") == Some("none") {
        effective.delivery_reports = DeliveryReports::None;
    }
    (effective, pairs)
}

/// Rejects `delivery-report` for a Java client.
pub(super) fn no_delivery_report(world: &mut World<'_>, fields: &Fields<'_>) {
    if fields.has("delivery-report") {
        let problem = Problem::new("`delivery-report` is not supported by the Java client");
        let span = fields.span_of("delivery-report");
        world.problem(problem.at(span, "librdkafka only").hint("remove this key"));
    }
}

/// When a load calls `poll()` to serve delivery reports.
pub(super) fn polling(world: &mut World<'_>, fields: &Fields<'_>, dialect: Dialect) -> Polling {
    let span = fields.span_of("poll");
    if dialect == Dialect::Java {
        if fields.has("poll") {
            let problem =
                Problem::new("the Java producer has no `poll`: callbacks run on its I/O thread");
            world.problem(problem.at(span, "librdkafka only").hint("remove this key"));
        }
        return Polling::Never;
    }
    if let Some(every) = fields.table("poll").and_then(|table| table.whole("every")) {
        return Polling::Calls(every);
    }
    match fields.duration("poll") {
        Some(SimSpan::ZERO) => {
            let problem =
                Problem::new("the `poll` interval is zero").at(span, "must be greater than 0");
            world.problem(problem.hint("poll = { every = 1 } polls after every call"));
            Polling::Never
        }
        Some(interval) => Polling::Interval(interval),
        None if fields.text("poll") == Some("never") => Polling::Never,
        None => Polling::Calls(1),
    }
}

/// Reports load settings that do not suit the client, such as waiting for disabled delivery
/// reports, or `on-refused = "block"` with Java's `send()`, which already blocks.
pub(super) fn check_load(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    dialect: Dialect,
    (polling, on_refused): (Polling, OnRefused),
) {
    let Dialect::Librdkafka(reports) = dialect else {
        if on_refused == OnRefused::Block {
            let problem =
                Problem::new("on-refused = \"block\" is not supported by the Java client");
            let label = "RD_KAFKA_MSG_F_BLOCK is librdkafka only";
            let problem = problem.at(fields.span_of("on-refused"), label);
            world.problem(problem.hint("send() already blocks for up to config.max.block.ms"));
        }
        return;
    };
    if on_refused == OnRefused::Block
        && reports != DeliveryReports::None
        && !matches!(polling, Polling::Interval(_))
    {
        let note = Problem::new("no thread calls poll() while `produce()` blocks on a full queue");
        let note = note.at(
            fields.span_of("on-refused"),
            "deadlocks once the queue is full",
        );
        world
            .diagnostics
            .note(note.hint("poll = \"100ms\" polls from a background thread"));
    }
    if fields.has("throttle") {
        let problem = Problem::new("`throttle` requires Java client metrics");
        let span = fields.span_of("throttle");
        world.problem(
            problem
                .at(span, "not available in librdkafka")
                .hint("remove this key"),
        );
    }
    for (name, harmless, label) in [
        ("await", "none", "would wait forever"),
        ("on-failed", "count", "would never be triggered"),
    ] {
        let is_asked = fields.has(name) && fields.text(name) != Some(harmless);
        // Failed messages are always reported, provided that a callback is registered.
        let is_heard = match reports {
            DeliveryReports::All => true,
            DeliveryReports::OnlyErrors => name == "on-failed",
            DeliveryReports::None => false,
        };
        if is_asked && !is_heard {
            let problem = Problem::new(unheard(reports));
            world.problem(problem.at(fields.span_of(name), label));
        }
    }
}

/// The error message for waiting on a delivery report that is disabled.
pub(super) const fn unheard(reports: DeliveryReports) -> &'static str {
    match reports {
        DeliveryReports::None => "delivery reports are disabled: `delivery-report` is \"none\"",
        _ => "successful deliveries are not reported: delivery.report.only.error is true",
    }
}
