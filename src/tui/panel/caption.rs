//! The band above the footer: a caption, and for a presenter a clock that the last row can read.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::session::Session;
use crate::tui::cue::{self, What};
use crate::tui::model::Model;
use crate::tui::scene::Scene;
use crate::tui::settings::Switch;
use crate::tui::widget::digits;
use crate::tui::{text, tour};

/// From this width on, two lines hold a caption.
const WIDTH_ROOMY: u16 = 100;
/// Columns taken by the marker before a caption and the padding around it.
const MARGINS: u16 = 5;
/// A longer caption is truncated.
const ROWS_MAX: usize = 3;

/// Lines of the band: the same whatever it says, so that no pane moves.
pub fn lines(model: &Model, width: u16) -> u16 {
    match model.settings.presenter {
        Switch::On => digits::LINES,
        Switch::Off if model.tour.is_none() && model.caption.is_none() => 0,
        Switch::Off if width < WIDTH_ROOMY => 3,
        Switch::Off => 2,
    }
}

/// [`lines`] with narration shown: enough for the scenario's longest caption.
pub(crate) fn height(model: &Model, session: &Session, width: u16) -> u16 {
    let text_width = width.saturating_sub(MARGINS).max(1);
    let captions = session.narration().iter();
    let longest = captions
        .map(|it| text::wrap(&text::visible(&it.say), text_width).len())
        .max();
    lines(model, width).max(longest.unwrap_or(0).min(ROWS_MAX) as u16)
}

/// Draws the band.
pub fn draw(scene: &Scene<'_>, area: Rect, buffer: &mut Buffer) {
    if area.is_empty() {
        return;
    }
    let theme = scene.theme();
    let (lead, words) = match tour::caption(scene.model) {
        Some((place, words)) => (vec![place], words),
        None if scene.model.settings.presenter == Switch::On => (clock(scene), words(scene)),
        None => (vec![theme.glyphs.selected.to_owned()], words(scene)),
    };
    let lead = (0..)
        .zip(&lead)
        .map(|(row, line)| text::put(buffer, area, (1, row), line, theme.styles.text.subject));
    let left = (lead.max().unwrap_or(0) + 2).min(area.width);
    let area = Rect {
        x: area.x + left,
        width: area.width.saturating_sub(left + 1),
        ..area
    };
    let mut lines = text::wrap(&text::visible(&words.replace('\n', " ")), area.width);
    // What is too long runs on in the last line, and is seen to be cut there.
    let rest = lines.split_off(lines.len().min(usize::from(area.height)) - 1);
    lines.push(rest.join(" "));
    let top = (area.height - lines.len() as u16) / 2;
    let mut styles = [theme.styles.text.strong, theme.styles.text.selected];
    for (row, words) in (top..).zip(&lines) {
        // What stands between backticks stands out.
        let spans = words.split('`').enumerate().map(|(place, part)| {
            if place > 0 {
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
    let cells = format!("{:.1}", scene.session.end().as_seconds()).len();
    let mut lines = digits::large(
        scene.theme(),
        &format!("{:>cells$.1}", scene.now().as_seconds()),
    );
    lines[2].push_str(" s ");
    lines.to_vec()
}

/// The first of: a script's text, the latest caption or playbook entry, the latest event, and the
/// scenario's question.
fn words(scene: &Scene<'_>) -> String {
    if let Some(said) = scene.model.caption.as_ref().filter(|said| !said.is_empty()) {
        return said.clone();
    }
    let cues = cue::so_far(scene);
    let narrated = cues.iter().rfind(|cue| !matches!(cue.what, What::Fact(_)));
    if let Some((at, caption)) = scene.session.captions().next_back()
        && narrated.is_none_or(|cue| cue.at < at)
    {
        return caption.say.clone();
    }
    narrated.or(cues.last()).map_or_else(
        || scene.session.scenario().asks().to_owned(),
        |cue| cue.words(scene),
    )
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use crate::scenario::view::{PANES, PRESETS};
    use crate::tui::pane::Pane;
    use crate::tui::preset::Preset;

    fn names<T: ValueEnum>() -> Vec<String> {
        let values: Vec<_> = T::value_variants()
            .iter()
            .filter_map(T::to_possible_value)
            .collect();
        values
            .iter()
            .flat_map(|it| it.get_name_and_aliases().map(str::to_owned))
            .collect()
    }

    #[test]
    fn scenarios_can_name_every_pane_and_preset() {
        assert_eq!(names::<Pane>(), PANES);
        assert_eq!(names::<Preset>(), PRESETS);
    }
}
