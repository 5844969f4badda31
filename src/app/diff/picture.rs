//! Draws both runs of `kdrill diff` in paired lanes, as one image.

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::Style;

use super::{DiffArgs, Format};
use crate::app::shot::picture_of;
use crate::app::unwritten;
use crate::os::progress::{interrupt_flag, supervise};
use crate::os::{Exit, interrupt, open_output};
use crate::recording::screenshot::raster::Scale;
use crate::recording::screenshot::{self, Background};
use crate::scenario::{Scenario, secrets};
use crate::session::{Memory, Session};
use crate::sim::time::SimTime;
use crate::text::strings::escaped;

pub(super) fn write(args: &DiffArgs, format: Format, [a, b]: [Scenario; 2]) -> Result<Exit, Exit> {
    let interrupted = interrupt_flag();
    let files = a.files().iter().chain(b.files());
    let destination = open_output(args.output.as_deref(), format, files)?;
    let mut settings = args.screen.appearance.settings()?;
    let background = Background::wanted_by(settings.theme).unwrap_or_default();
    settings.is_on_light = background == Background::Light;

    let [a, b] = [a, b].map(|it| Session::open(it, Memory::Snapshots));
    let _progress = supervise(&a.scenario().name, Some(interrupted.clone()));
    let end = SimTime::limit(args.until).min(a.end().max(b.end()));
    let whole = Rect::new(0, 0, args.size.0, args.size.1);
    let area = Rect {
        height: whole.height.saturating_sub(1),
        ..whole
    };
    let legend = format!(
        " A: {}, with the faults shown   B: {}",
        label(&a, &args.set_a),
        label(&b, &args.set_b)
    );
    let mut run = picture_of(a, settings);
    run.set_beside(b);
    run.measure(area);
    run.go_showing_progress(end, &interrupted);
    interrupt::check()?;

    let mut buffer = Buffer::empty(area);
    run.measure(area);
    let _cursor = run.draw(&mut buffer);
    buffer.resize(whole);
    buffer.set_string(
        0,
        area.height.min(whole.bottom().saturating_sub(1)),
        legend,
        Style::new(),
    );
    let title = screenshot::title(&run.session.scenario().name, run.session.now());
    let image = if format == Format::Png {
        screenshot::Format::Png
    } else {
        screenshot::Format::Svg
    };
    let bytes = image.render(&buffer, &title, background, Scale::default());
    destination.write_bytes(&bytes).map_err(unwritten)?;

    let is_same = run
        .other
        .as_ref()
        .is_some_and(|it| it.digest() == run.session.digest());
    Ok(if is_same { Exit::Held } else { Exit::Failed })
}

/// The name of a run, and what was changed in it.
fn label(run: &Session, sets: &[String]) -> String {
    let mut words = vec![run.scenario().name.clone()];
    words.extend(sets.iter().map(|it| secrets::redact_override(it)));
    escaped(&words.join(" "))
}
