//! Draws the controls of a producer in two lines below the panes: the selected setting, and what
//! there is to say about it or else the settings that follow.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use crate::tui::layout::right_of;
use crate::tui::scene::Scene;
use crate::tui::state::dialog::controls::{self, Control};
use crate::tui::state::dialog::{Controls, Dialog, Mode};
use crate::tui::state::msg::Msg;
use crate::tui::style::text;

/// The least cells of a value, so that its arrows stay in place while it changes.
const VALUE_CELLS: usize = 8;

pub(super) fn draw(
    scene: &Scene<'_>,
    dialog: &Dialog,
    controls: &Controls,
    area: Rect,
    buffer: &mut Buffer,
) {
    let theme = scene.theme();
    let area = Rect {
        width: area.width.saturating_sub(2),
        ..right_of(area, 1)
    };
    let all = controls::list(scene.session, controls.producer, &dialog.search);
    let name = scene.session.names().producer_name(controls.producer);
    let mode = match controls.mode {
        Mode::WhatIf => "what if",
        Mode::Apply => "deploy",
        Mode::Live => "tune",
    };
    let lead = format!("{mode} {}  ", text::visible(name));
    let mut first = Line::from(Span::styled(lead, theme.styles.text.subject));

    let selected = all.get(dialog.selected);
    match selected {
        Some(control) => first.extend(row(scene, controls, control)),
        None => first.push_span(theme.dim("no matches")),
    }
    let help = || {
        let edited = selected.filter(|it| controls.edited(&it.key).is_some())?;
        Some(theme.dim(text::visible(
            &edited.help(scene.session, controls.producer),
        )))
    };
    let second = remark(scene, controls).or_else(help);
    let second = second.unwrap_or_else(|| following(scene, &all, dialog.selected));
    for (y, line) in (0..).zip([first, second.into()]) {
        text::put_line_cut(buffer, area, y, &line, theme.glyphs.ellipsis);
    }
}

/// A line for each setting.
pub(super) fn lines(scene: &Scene<'_>, dialog: &Dialog, controls: &Controls) -> Vec<Line<'static>> {
    let all = controls::list(scene.session, controls.producer, &dialog.search);
    all.iter().map(|it| row(scene, controls, it)).collect()
}

/// `linger.ms <   20 ms  > was 5 ms`. A setting that is unchanged has its meaning instead.
fn row(scene: &Scene<'_>, controls: &Controls, control: &Control) -> Line<'static> {
    let theme = scene.theme();
    let value = control.scale.shown(&controls.value(control, scene.session));
    let value = if value.is_empty() {
        theme.glyphs.none
    } else {
        &value
    };
    let (style, meaning) = match controls.edited(&control.key) {
        Some(it) => (
            theme.styles.text.selected,
            format!("was {}", control.scale.shown(&it.original)),
        ),
        None => (theme.styles.text.strong, control.meaning.clone()),
    };
    Line::from(vec![
        theme.plain(format!("{} ", text::visible(&control.name))),
        Span::styled(
            format!("< {:^VALUE_CELLS$} > ", text::visible(value)),
            style,
        ),
        theme.dim(text::visible(&meaning)),
    ])
}

/// The names of the settings that Down reaches next.
fn following(scene: &Scene<'_>, all: &[Control], selected: usize) -> Span<'static> {
    let (before, rest) = all.split_at(selected.min(all.len()));
    let names = rest.iter().skip(1).chain(before).map(|it| it.name.as_str());
    let names = names.collect::<Vec<_>>().join(", ");
    let arrow = if names.is_empty() {
        ""
    } else {
        scene.theme().glyphs.more_below
    };
    scene
        .theme()
        .dim(format!("{arrow} {}", text::visible(&names)))
}

/// Why the edits cannot be applied, or may not have the effect that is expected.
fn remark(scene: &Scene<'_>, controls: &Controls) -> Option<Span<'static>> {
    let theme = scene.theme();
    if let Some(error) = &controls.error {
        let undo = scene.model.settings.keymap.label_of(&Msg::Undo);
        let text = format!(
            "{} {}; {undo} resets",
            theme.glyphs.failed,
            text::visible(error)
        );
        return Some(Span::styled(text, theme.styles.tone.bad));
    }

    let is_pending = controls.mode == Mode::Apply && !controls.edits.is_empty();
    let pending = || {
        let name = scene.session.names().producer_name(controls.producer);
        format!(
            "not applied yet; Enter runs `{}`",
            controls.command(name, &controls.changes())
        )
    };
    let warning = overridden(scene, controls)
        .or_else(|| caveat(scene, controls))
        .or_else(|| is_pending.then(pending))?;
    Some(Span::styled(
        text::visible(&warning).into_owned(),
        theme.styles.tone.warn,
    ))
}

/// A setting of the what-if that the run's own commands have changed again.
fn overridden(scene: &Scene<'_>, controls: &Controls) -> Option<String> {
    let what_if = scene.model.what_if.as_ref()?;
    if !controls.has_replayed || what_if.replay.is_some() {
        return None;
    }
    controls.edits.iter().find_map(|it| {
        let Control { name, scale, .. } = &it.control;
        let now = it.control.value(scene.session, controls.producer);
        let text = format!(
            "{name} is {} now: the run has changed it again",
            scale.shown(&now)
        );
        (scale.canonical(&now) != it.value).then_some(text)
    })
}

/// A warning about an edit that cannot help.
fn caveat(scene: &Scene<'_>, controls: &Controls) -> Option<String> {
    let producer = scene.config().producers.get(controls.producer.index())?;
    let mut edits = controls.edits.iter().chain(&controls.applied);
    edits.find_map(|edit| edit.control.caveat(&edit.value, &producer.loads))
}
