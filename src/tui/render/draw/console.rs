//! Draws the title and scrollback of the dashboard's command console. Its prompt is the footer.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::text::{Line, Span};
use ratatui::widgets::Widget;

use crate::tui::state::console::{Console, Kind};
use crate::tui::state::model::Model;
use crate::tui::state::msg::Msg;
use crate::tui::widget::frame::Title;
use crate::tui::widget::wide_lines;

pub(super) fn draw(buffer: &mut Buffer, outline: Rect, model: &Model) {
    let Some(console) = model.console().filter(|_| !outline.is_empty()) else {
        return;
    };
    let styles = model.theme.styles;
    let line = |(kind, row)| {
        let style = match kind {
            Kind::Command => styles.text.accent,
            Kind::Output => styles.text.plain,
            Kind::Error | Kind::Page => styles.tone.bad,
            Kind::Hint => styles.text.dim,
            Kind::Reply => styles.tone.good,
        };
        Line::from(Span::styled(row, style))
    };
    let lines: Vec<_> = console.visible().map(line).collect();
    let left = console.left.min(console.left_max());
    wide_lines::draw(buffer, &model.theme, outline, &lines, left);
    (&title(model, console)).render(outline, buffer);
}

fn title<'a>(model: &'a Model, console: &Console) -> Title<'a> {
    let theme = &model.theme;
    let frame = model.theme.styles.frame;
    let (above, below) = console.hidden();
    let mut hints = Vec::new();
    let style = if model.is_at_console() {
        hints.extend(console.watch.iter().map(|_| "Ctrl+C stops".to_owned()));
        hints.extend((above > 0).then(|| format!("PgUp {above} more")));
        hints.extend((below > 0).then(|| format!("PgDn {below} more")));
        hints.extend((console.left_max() > 0).then(|| "Left Right".to_owned()));
        frame.title_focused
    } else {
        let key = model.settings.keymap.label_of(&Msg::OpenPrompt);
        hints.push(format!("press {key} to type or scroll"));
        frame.title
    };
    let mut name = Line::from(Span::styled("Console", style));
    name.extend(console.watch.iter().map(|it| theme.dim(format!(" {it}"))));
    let value = theme.dim(hints.join(", ")).into();
    Title { name, value }
}
