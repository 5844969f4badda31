//! The lanes of panes 1 and 2: a producer's buffer, and the time that it waits for space.

use ratatui::style::Style;
use ratatui::text::{Line, Span};

use super::pairs::fits_result;
use super::{
    LABEL_CELLS, Lane, Lanes, Plot, Space, equal_height, equalize, gauge, marked, mean, queues,
};
use crate::command::screen::pane::Pane;
use crate::insight::measurement::accounts::thresholds::FILL_COST;
use crate::insight::measurement::history::History;
use crate::insight::measurement::impact::{Impact, Periods, Track};
use crate::insight::measurement::pipeline::Pipeline;
use crate::insight::observation::events::message;
use crate::insight::observation::metrics::series::{Bucket, Series};
use crate::insight::observation::metrics::{Metric, OwnMetric};
use crate::kafka::metric_name::ProducerMetric;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::sim::view::ProducerView;
use crate::text::number;
use crate::tui::panel::wait::{self, RATIO_MIN, top_for};
use crate::tui::panel::{fill, flow, real_clients};
use crate::tui::scene::{FLEET_MIN, Scene};
use crate::tui::style::text;
use crate::tui::style::theme::Theme;
use crate::tui::widget::lane::{Bars, Scale, appearance};
use crate::tui::widget::scale::nice_top;

/// A pane with a remark instead of lanes.
fn remark(theme: &Theme, text: &'static str) -> Lanes {
    let lane = Lane::new("", vec![theme.dim(text).into()], Plot::Text(Vec::new()));
    Lanes {
        all: vec![lane],
        ..Lanes::default()
    }
}

/// `<1%`, or a whole percentage that is 100% only for a buffer without room for a batch.
pub(super) fn percent(share: f64) -> String {
    match share {
        ..0.01 => "<1%".to_owned(),
        _ => format!("{:.0}%", share * 100.0),
    }
}

pub(super) fn bar_style(theme: &Theme, impact: Impact) -> Style {
    match impact {
        Impact::None => theme.styles.buffer.ready,
        _ => appearance(theme, impact).1,
    }
}

/// The followed producer with the history of its buffer.
fn followed<'a>(scene: &Scene<'a>) -> Option<(ProducerIndex, &'a History, &'a Track)> {
    let producer = scene.producer()?;
    let history = scene.history()?;
    Some((producer, history, &history.producers.get(&producer)?.fill))
}

/// Pane 1: the gauge and the queues beside the history of the fill.
pub(in crate::tui::panel) fn fill(scene: &Scene<'_>, space: Space) -> Lanes {
    let theme = scene.theme();
    if let Some(lanes) = real_clients::lanes(scene, Pane::Fill, space) {
        return lanes;
    }
    let Some((producer, history, track)) = followed(scene) else {
        let has_producer = scene.producer().is_some();
        return remark(
            theme,
            if has_producer {
                "no data"
            } else {
                "no producers"
            },
        );
    };

    let pipeline = flow::visible_pipeline(scene, producer);
    let view = &pipeline.view;
    let (share, _) = view.fill();
    // A buffer that has just drained is no longer full.
    let impact = history.current(&track.periods).when(FILL_COST <= share);
    let mut text = vec![gauge_line(theme, view, impact, space.text_cells)];
    if FLEET_MIN <= history.producers.len() && space.rows > 2 {
        text.push(fleet_line(theme, history, space.text_cells));
    }
    let mut keys = Vec::new();
    // An expanded pane has the flow below its lane.
    if fill::absence(view).is_none() && !scene.is_expanded() {
        let rows = space.rows.saturating_sub(text.len() as u16);
        let rows = queues::rows(scene, &pipeline, Space { rows, ..space });
        keys.extend(rows.iter().filter_map(|(key, _)| *key));
        text.extend(rows.into_iter().map(|(_, line)| line));
    }

    let bars = space.bars(theme, track, |it| it.max, Scale::Linear(1.0));
    let (glyph, style) = appearance(theme, track.periods.worst());
    let peak = format!("{glyph} peak {}", percent(track.series.total().max));
    let size = Some(format!(" of {}", limit(view)));
    let size = size.filter(|it| fits_result(scene, space, text::width(&peak) + text::width(it)));
    let lane = Lane {
        result: Some(Line::styled(peak + &size.unwrap_or_default(), style)),
        is_list: !scene.is_expanded(),
        unit: Some(percent),
        ..Lane::new("fill", text, Plot::Bars(bars))
    };
    Lanes {
        all: vec![lane],
        values: fill_values(scene, history, &pipeline),
        page: keys.len() as u16,
        keys,
        ..Lanes::default()
    }
}

/// The size of the buffer, or the limit that librdkafka's queue is closest to.
pub(crate) fn limit(view: &ProducerView) -> String {
    let Some(queue) = view.queue else {
        return number::size(view.buffer.total_bytes);
    };
    let by_bytes = queue.value_bytes as f64 / queue.value_bytes_max.max(1) as f64;
    match queue.messages_max {
        Some(messages) if by_bytes < queue.fill().0 || queue.messages == 0 => {
            format!("{} msgs", number::count(messages.into()))
        }
        _ => number::size(queue.value_bytes_max),
    }
}

/// ` 62% ▆▆▆▆▆▆····· of 8 MiB`.
fn gauge_line(theme: &Theme, view: &ProducerView, impact: Impact, cells: u16) -> Line<'static> {
    if let Some(absence) = fill::absence(view) {
        return theme.dim(absence).into();
    }
    let (share, _) = view.fill();
    let value = Span::styled(
        format!("{:>4} ", percent(share)),
        appearance(theme, impact).1,
    );
    let limit = theme.dim(format!(" of {}", limit(view)));
    let cells = cells.saturating_sub((value.width() + limit.width()) as u16);

    // One batch comes and goes in a healthy buffer.
    let shown = if share < 0.01 { 0.0 } else { share };
    let mut line = Line::from(value);
    line.extend(gauge(theme, shown, cells, bar_style(theme, impact)));
    line.push_span(limit);
    line
}

/// A cell for each producer, or for as many as it takes to fit. It has the mark of the worst, or a
/// ring if one was affected earlier.
fn fleet_line(theme: &Theme, history: &History, cells: u16) -> Line<'static> {
    let all: Vec<_> = history.producers.values().map(|it| &it.periods).collect();
    let cell = |group: &[&Periods]| {
        let impacts = group.iter().map(|it| history.current(it));
        match impacts.max().unwrap_or_default() {
            Impact::None if group.iter().all(|it| it.all().is_empty()) => {
                Span::styled(theme.glyphs.now, theme.styles.buffer.ready)
            }
            Impact::None => theme.plain(theme.glyphs.pending),
            impact => {
                let (glyph, style) = appearance(theme, impact);
                Span::styled(glyph, style)
            }
        }
    };
    all.chunks(all.len().div_ceil(cells.max(1).into()))
        .map(cell)
        .collect()
}

/// How many producers are affected, and what holds up the followed one.
fn fill_values(scene: &Scene<'_>, history: &History, pipeline: &Pipeline) -> Vec<Line<'static>> {
    let theme = scene.theme();
    let all = history.producers.len();
    let count = |is_affected: &dyn Fn(&_) -> bool| {
        let periods = history.producers.values().map(|it| &it.periods);
        periods.filter(|it| is_affected(it)).count()
    };
    let affected = match count(&|it| history.current(it) != Impact::None) {
        _ if all == 1 => None,
        0 => match count(&|it| !it.all().is_empty()) {
            0 => None,
            past => Some(theme.dim(format!("{past} of {all} affected earlier"))),
        },
        now => {
            let own = history.producers.get(&pipeline.view.index);
            let text = if own.is_some_and(|it| history.current(&it.periods) != Impact::None) {
                format!("{now} of {all} affected")
            } else {
                format!("{} affected", message::count(now as u64, "other"))
            };
            Some(Span::styled(text, theme.styles.tone.warn))
        }
    };

    let notes = flow::status::notes(scene, pipeline);
    let notes = notes
        .into_iter()
        .map(|it| Span::styled(text::visible(&it).into_owned(), theme.styles.tone.warn));
    let mut values = Vec::new();
    for note in notes {
        let with_count = |count| Line::from(vec![note.clone(), Span::raw("   "), count]);
        values.extend(affected.clone().map(with_count));
        // Only in a fleet does the count matter more than a longer note.
        if affected.is_none() || all < FLEET_MIN {
            values.push(note.into());
        }
    }
    values.extend(affected.map(Line::from));
    values
}

/// `actual   0.46 ▆▆▆▆▆······`.
fn ratio_line(
    theme: &Theme,
    label: &str,
    ratio: Option<f64>,
    bars: &Bars,
    cells: u16,
) -> Line<'static> {
    let mut line = Line::from(theme.plain(format!("{label:LABEL_CELLS$}")));
    let Some(ratio) = ratio.map(|it| if it < RATIO_MIN { 0.0 } else { it }) else {
        line.push_span(theme.dim("no data"));
        return line;
    };
    line.push_span(theme.plain(format!("{:<5} ", number::ratio(ratio))));

    let (Scale::Linear(top) | Scale::Nominal(top) | Scale::Logarithmic(top)) = bars.scale;
    let style = match bars.impacts.iter().max() {
        Some(&impact) if impact != Impact::None => bar_style(theme, impact),
        _ => bars.style,
    };
    let cells = cells.saturating_sub(line.width() as u16);
    line.extend(gauge(theme, ratio / top, cells, style));
    line
}

/// Pane 2: the actual wait ratio, and the reported one or librdkafka's refusals.
pub(in crate::tui::panel) fn wait(scene: &Scene<'_>, space: Space) -> Lanes {
    let theme = scene.theme();
    if let Some(lanes) = real_clients::lanes(scene, Pane::Wait, space) {
        return lanes;
    }
    let Some((producer, _, track)) = followed(scene) else {
        return remark(theme, "");
    };
    let session = scene.session;
    let is_java = scene.settings(producer).is_some();
    let values = |metric, pick: &dyn Fn(&Bucket) -> f64| match session.insight().series(metric) {
        Some(series) => space.columns.values(series, pick),
        None => vec![None; space.columns.past().into()],
    };

    // The client's metric is a sum over threads, and so is the actual ratio beside it.
    let threads = wait::thread_count(scene, producer);
    let factor = if is_java { f64::from(threads) } else { 1.0 };
    let actual = Metric::own(producer, OwnMetric::TrueWaitShare);
    let reported = Metric::client(producer, ProducerMetric::BufferpoolWaitRatio);
    let top = top_for(scene.peak(reported).max(factor * scene.peak(actual)));
    let scale = Scale::Linear(top);

    let mut bars = Bars::new(theme, values(actual, &|it| factor * mean(it)), scale);
    let impacts = space.columns.impacts(track.periods.all()).into_iter();
    bars.impacts = impacts
        .zip(&bars.values)
        .map(|(impact, value)| impact.when(*value > Some(0.0)))
        .collect();
    // A producer without a client has no thread that could wait.
    bars.values.iter_mut().for_each(|it| *it = it.or(Some(0.0)));
    let label = if is_java { "actual" } else { "blocked" };
    let ratio = factor * wait::actual(scene, producer);
    let text = ratio_line(theme, label, Some(ratio), &bars, space.text_cells);

    let waited = session.simulation().producer_totals(producer).true_wait;
    let total = (waited > SimSpan::ZERO).then(|| number::span(waited));
    let impact = track.periods.worst().when(total.is_some());
    let result = total.clone().unwrap_or_else(|| "never".to_owned());
    let first = Lane {
        result: Some(marked(theme, "blocked", Some(impact), &result)),
        ..Lane::new(label, vec![text], Plot::Bars(bars)).with_unit(number::ratio)
    };

    let second = if is_java {
        let bars = Bars::new(theme, values(reported, &mean), scale);
        reported_lane(scene, space, producer, bars)
    } else {
        refusals(scene, space, producer)
    };

    let call = if is_java { "send()" } else { "produce()" };
    let mut scale = format!("0 to {top}");
    if is_java && threads > 1 {
        scale = format!("sums of {threads} threads, {scale}");
    }
    for limit in scene.thresholds(reported) {
        scale = format!("{scale}, alert at {limit}");
    }
    let total = total.map(|it| format!("{call} blocked for {it} so far   {scale}"));
    let mut all = with_room_for_pair(scene, vec![first, second], space);
    equalize(&mut all, equal_height(space, 2));
    Lanes {
        all,
        values: total
            .into_iter()
            .chain([scale])
            .map(|it| theme.dim(it).into())
            .collect(),
        ..Lanes::default()
    }
}

/// In the second run of a demo, a lane of both runs matters more than both lanes of one.
fn with_room_for_pair(scene: &Scene<'_>, mut lanes: Vec<Lane>, space: Space) -> Vec<Lane> {
    if let Some(known) = scene.demo().and_then(|it| it.differences.as_ref())
        && usize::from(space.rows) <= lanes.len()
        && scene.before().is_some()
        && let Some(index) = lanes.iter().position(|it| known.contains_key(&it.label))
    {
        return vec![lanes.swap_remove(index)];
    }
    lanes
}

/// The Java client's own `bufferpool-wait-ratio`.
fn reported_lane(scene: &Scene<'_>, space: Space, producer: ProducerIndex, mut bars: Bars) -> Lane {
    let theme = scene.theme();
    bars.style = theme.styles.chart.reading;
    let ratio = wait::reported(scene, producer);
    let text = ratio_line(theme, "reported", ratio, &bars, space.text_cells);
    Lane::new("reported", vec![text], Plot::Bars(bars)).with_unit(number::ratio)
}

/// The calls of `produce()` that librdkafka has refused with `_QUEUE_FULL`.
fn refusals(scene: &Scene<'_>, space: Space, producer: ProducerIndex) -> Lane {
    let theme = scene.theme();
    let session = scene.session;
    let metric = Metric::own(producer, OwnMetric::QueueFull);
    let series = session.insight().series(metric);
    let values = series.map_or_else(Vec::new, |it| increases(space, it));

    let is_paced = !session.simulation().is_unpaced(producer);
    let impact = |value: Option<f64>| Impact::Problem.when(is_paced && value > Some(0.0));
    let impacts = values.iter().copied().map(impact).collect();
    let most = values.iter().flatten().copied().fold(0.0, f64::max);
    let bars = Bars {
        impacts,
        ..Bars::new(theme, values, Scale::Linear(nice_top(most)))
    };

    let total = scene.queue().map_or(0, |it| it.full);
    let text = match total {
        0 => "none".to_owned(),
        _ => format!("{} QUEUE_FULL", number::count(total)),
    };
    let line = |text: &str| marked(theme, "refused", Some(impact(Some(total as f64))), text);
    let text = line(&text);
    let is_long = total > 0 && !fits_result(scene, space, text.width() as u16);
    Lane {
        result: is_long.then(|| line(&number::count(total))),
        ..Lane::new("refused", vec![text], Plot::Bars(bars))
    }
}

/// By how much a counter grew in each column. A new client begins to count at zero.
fn increases(space: Space, series: &Series) -> Vec<Option<f64>> {
    let first = space.columns.values(series, |it| it.min);
    let mut previous = first.into_iter().flatten().next().unwrap_or(0.0);
    let increase = |last: Option<f64>| {
        let last = last.unwrap_or(0.0);
        let before = std::mem::replace(&mut previous, last);
        Some(if last < before { last } else { last - before })
    };
    let totals = space.columns.values(series, |it| it.last);
    totals.into_iter().map(increase).collect()
}
