//! Renders one dashboard frame as text, ANSI, SVG or PNG, for `kdrill shot` and the dashboard's
//! `save`.

pub(crate) mod ansi;
mod glyph;
mod palette;
mod png;
pub(crate) mod raster;
pub(crate) mod svg;

use std::path::Path;

use clap::ValueEnum;
use ratatui::buffer::Buffer;

use crate::os::Content;
use crate::os::output::Destination;
use crate::sim::time::SimTime;
use crate::tui::Run;
use crate::tui::state::model::{Layer, Model};
use crate::tui::style::text::{self, cells};

use raster::Scale;

pub(crate) use palette::Background;

/// The format of a screenshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Plain text.
    Txt,
    /// Text with ANSI escape sequences.
    Ansi,
    /// SVG image.
    Svg,
    /// PNG image.
    Png,
}

crate::os::contents!(Format: Txt => Text, Ansi => Ansi, Svg => Svg, Png => Png);

impl Format {
    /// The contents of the file. `title` describes an SVG image for screen readers.
    pub(crate) fn render(
        self,
        frame: &Buffer,
        title: &str,
        background: Background,
        scale: Scale,
    ) -> Vec<u8> {
        match self {
            Self::Txt => text::of_buffer(frame).into_bytes(),
            Self::Ansi => ansi::render(frame).into_bytes(),
            Self::Svg => svg::render(frame, title, background).into_bytes(),
            Self::Png => png::render(frame, background, scale),
        }
    }
}

pub(crate) fn title(scenario: &str, at: SimTime) -> String {
    format!("kdrill: {scenario} at {at}")
}

/// Writes the screen of a run, without its prompt, to `wanted` or to a numbered name if that
/// exists. Returns the confirmation.
pub(crate) fn save(run: &Run, (wanted, content): (&Path, Content)) -> Result<String, String> {
    let (destination, file) = Destination::unused(wanted, content).map_err(|it| it.to_string())?;
    let model = Model {
        layer: Layer::None,
        ..run.model.clone()
    };
    let mut buffer = Buffer::empty(model.area);
    let _cursor =
        crate::tui::render::draw::draw(&mut buffer, &model, (&run.session, run.other.as_ref()));

    let terminal = if model.settings.is_on_light {
        Background::Light
    } else {
        Background::Dark
    };
    let background = Background::wanted_by(model.settings.theme).unwrap_or(terminal);
    let format = if content == Content::Png {
        Format::Png
    } else {
        Format::Svg
    };
    let title = title(run.session.shown_name(), run.session.now());
    let bytes = format.render(&buffer, &title, background, Scale(1));
    destination
        .write_bytes(&bytes)
        .map_err(|it| it.to_string())?;
    Ok(format!("saved {}", file.display()))
}
