//! The latency view of pane 2: a producer's percentiles by record, beside the history of its
//! slowest record.

use ratatui::text::{Line, Span};

use super::{Lane, Lanes, Plot, Space};
use crate::insight::observation::metrics::latency::by_record::Distribution;
use crate::text::number;
use crate::tui::scene::Scene;
use crate::tui::style::theme::Theme;
use crate::tui::widget::lane::{Bars, Scale};

/// The least top of the scale, in seconds.
const TOP_MIN: f64 = 10.0;
const QUANTILES: [(&str, f64); 3] = [("p50 ", 0.5), (" p99 ", 0.99), (" max ", 1.0)];

/// The top of a logarithmic scale that holds this many seconds.
pub(super) fn top(seconds: f64) -> f64 {
    libm::pow(10.0, libm::log10(seconds).ceil()).max(TOP_MIN)
}

pub(in crate::tui::panel) fn read(scene: &Scene<'_>, space: Space) -> Lanes {
    let theme = scene.theme();
    let insight = scene.session.insight();
    let producer = scene.producer();
    let latency = insight.record_latency(scene.session.simulation(), producer);

    let own = producer.and_then(|it| insight.latency().by_record.producer(it));
    let millis = own.and_then(|it| it.slowest.as_ref());
    let values = millis.map_or_else(Vec::new, |it| space.columns.values(it, |it| it.max / 1e3));
    // A period without records has no latency.
    let values = values.into_iter().map(|it| it.or(Some(0.0))).collect();
    let top = top(millis.map_or(0.0, |it| it.total().max / 1e3));
    let history = producer.and_then(|it| scene.history()?.producers.get(&it));
    let bars = Bars {
        impacts: space
            .columns
            .impacts(history.iter().flat_map(|it| it.periods.all())),
        ..Bars::new(theme, values, Scale::Logarithmic(top))
    };

    let mut text = vec![percentiles(theme, &latency, &QUANTILES)];
    for (late, label) in [
        (latency.backlog, "late before send()"),
        (latency.late, "late"),
    ] {
        if late.records > 0 {
            let count = format!(
                "{}{} {label}",
                theme.glyphs.alert,
                number::count(late.records)
            );
            text.push(Line::styled(count, theme.styles.tone.warn));
        }
    }

    let scale = format!("logarithmic, 1 ms to {} s", number::short(top));
    let titles = [
        format!("percentiles from send(); slowest record, {scale}"),
        scale,
    ];
    Lanes {
        all: vec![Lane {
            result: Some(percentiles(theme, &latency, &QUANTILES[1..2])),
            is_list: !scene.is_expanded(),
            unit: Some(number::latency),
            ..Lane::new("latency", text, Plot::Bars(bars))
        }],
        values: titles.map(|it| theme.dim(it).into()).into(),
        ..Lanes::default()
    }
}

fn percentiles(theme: &Theme, latency: &Distribution<'_>, of: &[(&str, f64)]) -> Line<'static> {
    let mut line = Line::default();
    for &(name, quantile) in of {
        let value = latency.quantile(quantile);
        let value = value.map_or(theme.glyphs.none.to_owned(), number::span);
        line.push_span(theme.dim(name.to_owned()));
        line.push_span(Span::styled(value, theme.styles.text.strong));
    }
    line
}
