//! The dashboard's caption band above the footer: the tour, the scenario's narration and, in
//! presenter mode, a large clock. Without a caption, it has the last notable event.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::{Line, Span};

use crate::insight::observation::events::log::Marker;
use crate::report::timeline;
use crate::session::Session;
use crate::sim::fact::Fact;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::wrap;
use crate::tui::cue::{self, What};
use crate::tui::scene::Scene;
use crate::tui::state::model::Model;
use crate::tui::state::pace::Motion;
use crate::tui::state::settings::Switch;
use crate::tui::style::clock::RunClock;
use crate::tui::widget::digits;
use crate::tui::{state::tour, style::text};

/// From this width on, two lines hold a caption.
const WIDTH_WIDE: u16 = 100;
/// Columns taken by the marker before a caption and the padding around it.
const MARGINS: u16 = 5;
/// The lines of the tour, which takes the place of the narration.
const TOUR_ROWS: u16 = 2;
/// A caption is shown at most this long, or for a quarter of a longer run.
const LIFETIME: SimSpan = SimSpan::from_seconds(30);
/// A fault this soon after a caption is what the caption announces.
const GRACE: SimSpan = SimSpan::from_seconds(2);
/// A longer caption is truncated.
const ROWS_MAX: u16 = 3;
/// A demo has the line of the footer too, and one for its figures.
const DEMO_ROWS_MAX: u16 = ROWS_MAX + 2;
/// The band's height without narration.
pub fn lines(model: &Model, width: u16) -> u16 {
    tour_rows(model).max(reserved_rows(model, width))
}

/// [`lines`] with narration shown. It does not depend on the current caption, so the panes do not
/// move.
pub(crate) fn height(model: &Model, session: &Session, width: u16) -> u16 {
    let narrated = session.narration().iter().map(|it| it.say.as_str());
    let outcome = outcome(model, session);
    let captions = narrated
        .chain(outcome.as_deref())
        .chain(model.captions.script.as_deref());
    captions
        .map(|it| lines_of(it, width).min(ROWS_MAX))
        .fold(lines(model, width), u16::max)
}

const fn tour_rows(model: &Model) -> u16 {
    if model.tour.is_some() { TOUR_ROWS } else { 0 }
}

/// The lines for the presenter's clock or for a key script's captions.
fn reserved_rows(model: &Model, width: u16) -> u16 {
    match model.settings.presenter {
        Switch::On => digits::LINES,
        Switch::Off if model.captions.script.is_none() => 0,
        Switch::Off if width < WIDTH_WIDE => 3,
        Switch::Off => 2,
    }
}

/// The closing caption of a changed lesson, unless a what-if's own line compares the runs.
fn outcome(model: &Model, session: &Session) -> Option<String> {
    super::what_if::lesson_outcome(session, &model.theme).filter(|_| model.what_if.is_none())
}

/// Draws the band.
pub fn draw(scene: &Scene<'_>, area: Rect, buffer: &mut Buffer) {
    let theme = scene.theme();
    if area.is_empty() {
        return;
    }
    if let Some((title, text)) = tour::caption(scene.model) {
        return draw_text(
            scene,
            area,
            buffer,
            &[title],
            (text, theme.styles.text.plain),
        );
    }

    let lead = match scene.model.settings.presenter {
        Switch::On => clock(scene),
        Switch::Off => vec![theme.glyphs.selected.to_owned()],
    };
    let styles = theme.styles.text;
    let text = if has_captions(scene, area.width) {
        current_text(scene)
    } else {
        latest_event(scene).map_or_else(|| Text::Question(question(scene)), Text::Event)
    };
    let text = match text {
        Text::Caption(text) => (text, styles.strong),
        Text::Event(text) => (text, styles.plain),
        Text::Question(text) => (text, styles.dim),
    };
    draw_text(scene, area, buffer, &lead, text);
}

/// The lines that a demo gives to a caption on a screen of this width.
pub(crate) fn demo_lines_of(caption: &str, width: u16) -> u16 {
    lines_of(caption, width).min(DEMO_ROWS_MAX)
}

fn lines_of(caption: &str, width: u16) -> u16 {
    let text_width = width.saturating_sub(MARGINS).max(1);
    u16::try_from(wrapped(caption, text_width).len()).unwrap_or(u16::MAX)
}

/// The lines of a caption. No number is parted from its unit.
fn wrapped(caption: &str, width: u16) -> Vec<String> {
    let fold = |line| text::fold(&wrap::bind_units(&text::visible(line)), width);
    let lines = caption.split('\n').flat_map(fold);
    lines.map(|it| wrap::unbind_units(&it)).collect()
}

/// Draws a text to the right of the lines of `lead`, in an area of at least one line.
fn draw_text(
    scene: &Scene<'_>,
    area: Rect,
    buffer: &mut Buffer,
    lead: &[String],
    (text, style): (String, Style),
) {
    let theme = scene.theme();
    let lead = (0..)
        .zip(lead)
        .map(|(row, line)| text::put(buffer, area, (1, row), line, theme.styles.text.subject));
    let left = (lead.max().unwrap_or(0) + 2).min(area.width);
    let area = Rect {
        x: area.x + left,
        width: area.width.saturating_sub(left + 1),
        ..area
    };
    let mut lines = wrapped(&text, area.width);
    // Put the overflow into the last line, where it is cut with an ellipsis.
    let rest = lines.split_off(lines.len().min(usize::from(area.height)) - 1);
    lines.push(rest.join(" "));
    let spare = area.height - lines.len() as u16;
    let top = if scene.demo().is_some() { 0 } else { spare / 2 };
    let mut styles = [style, theme.styles.text.selected];
    for (row, text) in (top..).zip(&lines) {
        // Highlight text between backticks.
        let spans = text.split('`').enumerate().map(|(index, part)| {
            if index > 0 {
                styles.reverse();
            }
            Span::styled(part, styles[0])
        });
        text::put_line_cut(
            buffer,
            area,
            row,
            &spans.collect::<Line<'_>>(),
            theme.glyphs.ellipsis,
        );
    }
}

fn clock(scene: &Scene<'_>) -> Vec<String> {
    if scene.model.is_on_call() {
        let time = crate::tui::style::clock::wall(scene.session, scene.now());
        return digits::large(scene.theme(), &time).to_vec();
    }
    let cells = format!("{:.1}", scene.session.end().as_seconds()).len();
    let mut lines = digits::large(
        scene.theme(),
        &format!("{:>cells$.1}", scene.now().as_seconds()),
    );
    lines[2].push_str(" s ");
    lines.to_vec()
}

enum Text {
    Caption(String),
    /// It takes the place of a caption that no longer holds.
    Event(String),
    Question(String),
}

/// Whether the band is there for a narration, a presenter or a script.
fn has_captions(scene: &Scene<'_>, width: u16) -> bool {
    let model = scene.model;
    (scene.session.is_narrated() && !model.hides_captions()) || reserved_rows(model, width) > 0
}

/// The caption that the band shows, or the headline of the end card in its place.
pub(crate) fn shown(scene: &Scene<'_>, width: u16) -> Option<String> {
    let model = scene.model;
    if let Some(card) = model.end_card() {
        return Some(
            card.comparison
                .as_ref()
                .map_or(&card.headline, |it| &it.label)
                .clone(),
        );
    }
    match has_captions(scene, width).then(|| current_text(scene))? {
        Text::Caption(text) => Some(text).filter(|it| !it.is_empty()),
        Text::Event(_) | Text::Question(_) => None,
    }
}

/// The first of: a script's text, the current caption or the latest playbook entry, the latest
/// event, and the scenario's question.
fn current_text(scene: &Scene<'_>) -> Text {
    if let Some(scripted) = scene
        .model
        .captions
        .script
        .as_ref()
        .filter(|scripted| !scripted.is_empty())
    {
        return Text::Caption(scripted.clone());
    }
    if let Some(outcome) = outcome(scene.model, scene.session) {
        return Text::Caption(outcome);
    }
    if scene.session.are_captions_outdated() {
        return Text::Event(latest_event(scene).unwrap_or_default());
    }
    // A paced lesson shows each caption until the next, even if several fire at once.
    if let Some(pacing) = scene.model.pacing(scene.session)
        && scene.model.playback.pace.motion == Motion::Running
        && pacing.at == scene.now()
        && let Some((_, caption)) = scene.session.captions().take(pacing.captions).last()
    {
        return Text::Caption(caption.say.clone());
    }
    let cues = cue::so_far(scene);
    let narrated = cues.iter().rfind(|cue| !matches!(cue.what, What::Fact(_)));
    let latest = scene.session.captions().next_back();
    let latest = latest.filter(|(at, _)| narrated.is_none_or(|cue| cue.at < *at));
    match latest {
        Some((at, caption)) if is_current(scene, at) => Text::Caption(caption.say.clone()),
        Some((at, _)) => match cues.last().filter(|cue| at < cue.at) {
            Some(cue) => Text::Event(timed(scene, cue.at, &cue.words(scene))),
            None => Text::Question(question(scene)),
        },
        None => {
            let cue = narrated.or(cues.last()).map(|cue| cue.words(scene));
            Text::Caption(cue.unwrap_or_else(|| question(scene)))
        }
    }
}

/// The latest fault, consequence or recovery, with its time.
pub(crate) fn latest_event(scene: &Scene<'_>) -> Option<String> {
    let past = || scene.changes().iter().filter(|it| it.from <= scene.now());
    let cues = cue::so_far(scene);
    let cue = cues.iter().rfind(|it| it.is_notable(scene));

    let ends = past().filter_map(|it| Some((it.to?, it)));
    let ended = ends
        .filter(|&(at, _)| at <= scene.now())
        .max_by_key(|&(at, _)| at);
    let events = [
        ended.map(|(at, change)| (at, format!("ended: {}", change.labels[0]))),
        cue.map(|it| (it.at, it.words(scene))),
    ];
    let event = events.into_iter().flatten().max_by_key(|it| it.0);
    // Only a new fault or command is more important than the recovery.
    let recovery = timeline::latest_recovery(scene.session)
        .filter(|row| !scene.is_secret() && past().all(|it| it.from <= row.at));
    let (at, event) = recovery.map(|it| (it.at, it.text)).or(event)?;
    Some(timed(scene, at, &event))
}

fn timed(scene: &Scene<'_>, at: SimTime, event: &str) -> String {
    format!("{} {event}", RunClock::of(scene.session).rounded(at))
}

/// The scenario's question, unless it would identify an incident whose name is hidden.
fn question(scene: &Scene<'_>) -> String {
    let scenario = scene.session.scenario();
    let is_named = scene.session.shown_name() == scenario.name;
    if is_named { scenario.asks() } else { "" }.to_owned()
}

/// A caption holds until the scenario's next fault, and for a limited time.
fn is_current(scene: &Scene<'_>, fired: SimTime) -> bool {
    let now = scene.now();
    let end = scene.session.end();
    let lifetime = LIFETIME.max(SimSpan::from_nanos(end.as_nanos() / 4));
    let mut markers = scene.session.insight().log().markers().iter().rev();
    let is_fault = |it: &Marker| {
        matches!(it.fact, Fact::CommandApplied(_)) && !scene.session.has_typed_at(it.at)
    };
    now.since(fired) <= lifetime && !markers.any(|it| fired + GRACE < it.last_at && is_fault(it))
}
