//! The dashboard's header: the scenario, any firing alert, the play state and the speed.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::insight::observation::events::message::count;
use crate::insight::verdict::expect::judge::Outcome;
use crate::rehearsal::Mode;
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::tui::layout::right_of;
use crate::tui::panel::expectations::verdict;
use crate::tui::panel::playbook;
use crate::tui::scene::Scene;
use crate::tui::state::demo::Demo;
use crate::tui::state::front_end::Files;
use crate::tui::state::msg::Msg;
use crate::tui::state::pace::{Motion, Pace, Speed};
use crate::tui::state::playback::Life;
use crate::tui::style::clock::RunClock;
use crate::tui::style::text;

/// In a narrower header, an alarm or a lesson's result displaces the actual speed and the seed.
const WIDE_CELLS_MIN: u16 = 100;
const STATE_CELLS_USUAL: usize = 36;
/// A part of an alarm is left out, rather than cut to fewer cells than this.
const ALARM_PART_CELLS_MIN: usize = 16;
/// So is the title.
const TITLE_CELLS_MIN: u16 = 20;

/// `variant 3`, or else `seed 41`.
pub(crate) fn origin(session: &Session) -> String {
    match session.playbook().variant {
        0 => format!("seed {}", session.simulation().config().seed),
        variant => format!("variant {variant}"),
    }
}

/// That a file was edited, or the focus and the changes, or else that a focus would help.
fn alterations(scene: &Scene<'_>) -> Option<Line<'static>> {
    // The captions of a demo name its change.
    let has_change = scene.demo().is_some_and(Demo::has_change);
    let session = scene
        .before()
        .filter(|_| has_change)
        .unwrap_or(scene.session);
    let styles = scene.theme().styles;
    if scene.model.front_end.files == Files::Edited {
        let key = scene.model.settings.keymap.label_of(&Msg::Restart);
        return Some(Span::styled(format!("file changed: {key} reloads"), styles.tone.warn).into());
    }
    let focus = session.focus_names().filter(|_| !scene.is_secret());
    let focus = focus.map(|it| format!("focus {}", it.join(", ")));
    let serving = session
        .real_clients()
        .and_then(|it| it.bootstrap.split(',').next());
    let labels: Vec<_> = serving
        .map(|it| format!("serving {it}"))
        .into_iter()
        .chain(session.change_label())
        .chain(focus)
        .collect();
    if labels.is_empty() {
        let pace = &scene.model.playback.pace;
        let is_behind = pace.reached().is_some_and(|it| it < 0.9 && lags(pace, it));
        let advice =
            (is_behind && session.rehearsal().is_none() && scene.model.pacing(session).is_none())
                .then(|| session.focus_advice());
        return Some(Span::styled(format!("slow: {}", advice??), styles.tone.warn).into());
    }
    let label = text::visible(&labels.join("; ")).into_owned();
    Some(Span::styled(label, styles.text.accent).into())
}

/// The play state, preceded by the branch's name in a forked run.
fn state(scene: &Scene<'_>) -> Line<'static> {
    match scene.demo() {
        Some(demo) if demo.has_change() && scene.before().is_some() => {
            return Span::styled(demo.second_run, scene.theme().styles.text.subject).into();
        }
        // The viewer did not pause it.
        Some(_) if scene.model.playback.life == Life::Going => return Line::default(),
        _ => {}
    }

    let mut state = run_state(scene);
    // After the debrief, the simulator's panes and `goto` use the time since the start.
    if scene.session.mode() == Mode::Operator && !scene.session.is_on_call() {
        let seconds = format!(", {:.1}s", scene.now().as_seconds());
        state.push_span(scene.theme().dim(seconds));
    }
    if let Some(branch) = scene.model.fork {
        let text = format!("branch {}, ", branch.name());
        let style = scene.theme().styles.text.subject;
        state.spans.insert(0, Span::styled(text, style));
    }
    state
}

/// The play state, or the verdict on the expectations once the run has ended.
fn run_state(scene: &Scene<'_>) -> Line<'static> {
    let styles = scene.theme().styles;
    if let Some(status) = scene.session.settling_status()
        && scene.model.playback.pace.motion != Motion::Paused
    {
        let text = format!("settling pending records {:.0}%", status.share() * 100.0);
        return Span::styled(text, styles.tone.warn).into();
    }
    if scene.model.playback.life == Life::Going {
        let mut state = match scene.model.playback.pace.motion {
            Motion::Running => Line::from(Span::styled("running", styles.tone.good)),
            Motion::Paused => Line::from(Span::styled("paused", styles.tone.warn)),
            Motion::Seeking(to) => return seeking(scene, to),
        };
        if scene.session.attempt().is_unscored && scene.model.is_on_call() {
            state.push_span(Span::styled(", unscored", styles.tone.warn));
        } else if scene.session.is_past() {
            state.push_span(Span::styled(", rewound", styles.tone.warn));
        }
        return state;
    }
    let mut spans = vec![Span::styled("ended", styles.text.strong)];
    // The expectations of a lesson describe its fault, so their success is no good news.
    if scene.session.follows_its_lesson()
        && scene.model.lesson().is_none()
        && let Some(gauge) = scene.session.insight().gauges.first()
    {
        let label = format!(", {}: ", text::visible(gauge.label()));
        spans.push(scene.theme().plain(label));
        spans.push(Span::styled(gauge.shown(), styles.text.strong));
        return Line::from(spans);
    }
    // A challenge reports its goals itself.
    let shows_verdict = !scene.model.is_on_call() && scene.model.lesson().is_none();
    if let Some((worst, text)) =
        verdict(scene.session.insight().judgements()).filter(|_| shows_verdict)
    {
        if scene.session.are_expectations_outdated() {
            spans.push(scene.theme().dim(": expectations outdated"));
            return Line::from(spans);
        }
        let style = match worst {
            Outcome::Held => styles.tone.good,
            Outcome::Failed => styles.tone.bad,
            Outcome::Pending | Outcome::Inconclusive => styles.tone.warn,
        };
        spans.push(Span::styled(": ", styles.text.dim));
        spans.push(Span::styled(text, style));
        let caveats = scene.session.caveats().len() as u64;
        if caveats > 0 && !scene.is_secret() {
            spans.push(Span::styled(
                format!(", {}", count(caveats, "caveat")),
                styles.tone.warn,
            ));
        }
    }
    Line::from(spans)
}

/// A seek's destination and estimated remaining time.
fn seeking(scene: &Scene<'_>, to: SimTime) -> Line<'static> {
    let styles = scene.theme().styles;
    let seek = scene.model.playback.seek.as_ref();
    let left = seek.and_then(|seek| seek.left(scene.now(), to));
    let left = left.map_or(String::new(), |left| {
        format!(", {:.1} s left", left.as_secs_f64())
    });
    let to = RunClock::of(scene.session).exact(to);
    Line::from(vec![
        Span::styled(format!("seeking to {to}"), styles.tone.warn),
        Span::styled(left, styles.text.dim),
    ])
}

/// The requested and the achieved speed; empty once the run is over.
fn speed(scene: &Scene<'_>) -> Line<'static> {
    let model = scene.model;
    let styles = scene.theme().styles;
    if scene.session.is_live() {
        return scene.theme().dim("real time").into();
    }
    if model.playback.life == Life::Over || model.playback.seek.is_some() {
        return Line::default();
    }
    let times = model.theme.glyphs.times;
    if scene.demo().is_some() && model.playback.pace.motion == Motion::Paused {
        return Line::default();
    }
    if let Some(pacing) = model.pacing(scene.session) {
        let state = match pacing.speed() {
            _ if model.playback.pace.motion != Motion::Running => "auto".to_owned(),
            Some(speed) => format!("auto: {times}{:<6}", speed.name()),
            None => "auto: reading".to_owned(),
        };
        return Line::from(vec![
            scene.theme().dim("speed "),
            Span::styled(state, styles.text.accent),
        ]);
    }
    let requested = match model.playback.pace.speed {
        Speed::Max => Speed::Max.name(),
        speed @ Speed::Power(_) => format!("{times}{}", speed.name()),
    };
    let mut spans = vec![
        Span::styled("speed ", styles.text.dim),
        Span::styled(requested, styles.text.accent),
    ];
    if let Some(reached) = model.playback.pace.reached() {
        let style = if lags(&model.playback.pace, reached) {
            styles.tone.warn
        } else {
            styles.text.dim
        };
        spans.push(Span::styled(", actual ", styles.text.dim));
        spans.push(Span::styled(
            format!("{times}{}", format_factor(reached)),
            style,
        ));
    }
    Line::from(spans)
}

/// Whether the engine does not keep up.
fn lags(pace: &Pace, reached: f64) -> bool {
    pace.speed.factor().is_finite() && reached < pace.speed.factor() * 0.9
}

/// Formats a speed factor, with fewer decimals the larger it is.
fn format_factor(factor: f64) -> String {
    if factor >= 100.0 {
        crate::text::number::count(factor.round() as u64)
    } else if factor >= 10.0 {
        format!("{factor:.0}")
    } else if factor >= 1.0 {
        format!("{factor:.1}")
    } else {
        format!("{factor:.2}")
    }
}

pub(crate) fn draw(scene: &Scene<'_>, header: Rect, buffer: &mut Buffer) {
    let header = header.intersection(buffer.area);
    let area = Rect {
        x: header.x + 1.min(header.width),
        width: header.width.saturating_sub(2),
        ..header
    };
    let theme = scene.theme();
    let alarm = playbook::alarm(scene).or_else(|| alterations(scene));
    let mut right = state(scene);
    let is_crowded = alarm.is_some() || right.width() > STATE_CELLS_USUAL;
    let is_wide = area.width >= WIDE_CELLS_MIN || !(is_crowded || scene.demo().is_some());
    let speed = speed(scene);
    // The title of a demo matters more than the speed of its second run.
    if speed.width() > 0 && (is_wide || scene.demo().is_none() || right.width() == 0) {
        right.push_span(Span::raw("   "));
        // The first two spans are the speed that was asked for.
        let spans = if is_wide { usize::MAX } else { 2 };
        right.extend(speed.into_iter().take(spans));
    }
    right.extend(is_wide.then(|| theme.dim(format!("   {}", origin(scene.session)))));
    let right_width = (right.width() as u16).min(area.width);
    let start = right_of(area, area.width - right_width);
    text::put_line(buffer, start, 0, &right);

    let left = Rect {
        width: area.width.saturating_sub(right_width + 2),
        ..area
    };
    let name = text::visible(scene.session.shown_name());
    let after = text::put(buffer, left, (0, 0), &name, theme.styles.text.subject);
    let title_area = right_of(left, after + 2);
    let title = title(scene);
    if let Some(mut alarm) = alarm {
        while let [_, .., last] = &alarm.spans[..]
            && alarm.width() - last.width().saturating_sub(ALARM_PART_CELLS_MIN)
                > title_area.width.into()
        {
            alarm.spans.pop();
        }
        text::put_line_cut(buffer, title_area, 0, &alarm, theme.glyphs.ellipsis);
    } else if title_area.width >= TITLE_CELLS_MIN.min(text::width(title)) {
        let title = text::visible(title);
        let title = text::fit(&title, title_area.width, theme.glyphs.ellipsis);
        text::put(buffer, title_area, (0, 0), &title, theme.styles.text.plain);
    }
}

/// The scenario's title, or `rehearsal` while that would reveal the cause.
fn title<'a>(scene: &Scene<'a>) -> &'a str {
    let scenario = scene.session.scenario();
    if scene.is_secret() || scene.session.shown_name() != scenario.name {
        "rehearsal"
    } else if scenario.title == scenario.name {
        ""
    } else {
        &scenario.title
    }
}
