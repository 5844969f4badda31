//! Renders dashboard cells as pixels for GIF and PNG files, with an embedded font and the colours
//! and shapes of SVG screenshots.

use ab_glyph::{Font, FontRef, point};
use ratatui::buffer::Cell;
use ratatui::style::Modifier;

use super::glyph::{Arms, Axis, End, Shape, Side, Weight};
use super::palette::{Background, Look};

/// The size of a cell in pixels, at scale 1.
pub(crate) const WIDTH: usize = 8;
pub(crate) const HEIGHT: usize = 16;
const BASELINE: usize = 12;
/// The line height at which the font's lower-case letters are 7 pixels high, and so have sharp
/// edges.
const FONT_SCALE: f32 = 15.2;
/// The coverage of a fully inked pixel. Few levels keep the palette and the file small.
const SOLID: u8 = 4;

/// The coverage of each pixel of a cell, row by row.
type Mask = Vec<u8>;

/// The factor by which the cells of an image are enlarged.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Scale(pub(crate) usize);

impl Default for Scale {
    fn default() -> Self {
        Self(1)
    }
}

impl Scale {
    /// The width of a cell in pixels.
    pub(crate) const fn width(self) -> usize {
        WIDTH * self.0
    }

    pub(crate) const fn height(self) -> usize {
        HEIGHT * self.0
    }
}

/// The RGB pixels of a cell, row by row.
pub(crate) fn render(cell: &Cell, background: Background, scale: Scale) -> Vec<[u8; 3]> {
    let width = scale.width();
    let pixels = width * scale.height();
    let look = Look::of(cell, background);
    let mut mask = match Shape::of(cell.symbol()) {
        _ if look.modifier.contains(Modifier::HIDDEN) => vec![0; pixels],
        Some(shape) => (0..pixels)
            .map(|at| coverage(&shape, at % width / scale.0, at / width / scale.0))
            .collect(),
        None => text(cell.symbol(), &font(look.modifier), scale),
    };
    for (modifier, row) in [
        (Modifier::UNDERLINED, BASELINE + 1),
        (Modifier::CROSSED_OUT, HEIGHT / 2),
    ] {
        if look.modifier.contains(modifier) {
            mask[row * scale.0 * width..][..scale.0 * width].fill(SOLID);
        }
    }
    let ink = <[u8; 3]>::from(look.ink.color).map(u32::from);
    let ground = <[u8; 3]>::from(look.ground.unwrap_or(background.ground())).map(u32::from);
    mask.into_iter()
        .map(|coverage| {
            let percent = u32::from(coverage) * u32::from(look.ink.percent) / u32::from(SOLID);
            std::array::from_fn(|at| {
                ((ink[at] * percent + ground[at] * (100 - percent)) / 100) as u8
            })
        })
        .collect()
}

fn font(modifier: Modifier) -> FontRef<'static> {
    let data = if modifier.contains(Modifier::BOLD) {
        dejavu::sans_mono::bold()
    } else {
        dejavu::sans_mono::regular()
    };
    FontRef::try_from_slice(data).expect("the embedded font is valid")
}

fn text(symbol: &str, font: &FontRef<'_>, scale: Scale) -> Mask {
    let width = scale.width();
    let mut mask = vec![0; width * scale.height()];
    let origin = point(0.0, (BASELINE * scale.0) as f32);
    let glyphs = symbol.chars().map(|c| {
        font.glyph_id(c)
            .with_scale_and_position(FONT_SCALE * scale.0 as f32, origin)
    });
    for outline in glyphs.filter_map(|glyph| font.outline_glyph(glyph)) {
        let corner = outline.px_bounds().min;
        outline.draw(|x, y, coverage| {
            let x = x.wrapping_add_signed(corner.x as i32) as usize;
            let y = y.wrapping_add_signed(corner.y as i32) as usize;
            if x < width && y < scale.height() {
                let level = (coverage.min(1.0) * f32::from(SOLID)).round() as u8;
                mask[y * width + x] = level.max(mask[y * width + x]);
            }
        });
    }
    mask
}

fn coverage(shape: &Shape, x: usize, y: usize) -> u8 {
    /// Unicode's bit for each braille dot, by row and column.
    const DOTS: [[u8; 2]; 4] = [[0, 3], [1, 4], [2, 5], [6, 7]];
    // Offsets from the pixel at which lines meet.
    let dx = x as i32 - 3;
    let dy = y as i32 - 7;
    let on_line = |weight, offset| offset == 0 || (weight == Weight::Heavy && offset == 1);
    let is_inked = match *shape {
        Shape::Shade(quarters) => return quarters * SOLID / 4,
        Shape::Fill(ref quads) => quads.iter().any(|quad| {
            (quad.left..quad.right).contains(&((x * 8 / WIDTH) as u8))
                && (quad.top..quad.bottom).contains(&((y * 8 / HEIGHT) as u8))
        }),
        Shape::Lines(Arms {
            left,
            right,
            up,
            down,
        }) => [
            (left, -dx, dy),
            (right, dx, dy),
            (up, -dy, dx),
            (down, dy, dx),
        ]
        .into_iter()
        .any(|(arm, along, across)| 0 <= along && arm.is_some_and(|it| on_line(it, across))),
        Shape::Dashes {
            along,
            weight,
            pieces,
        } => {
            let (position, length, offset) = match along {
                Axis::Across => (x, WIDTH, dy),
                Axis::Down => (y, HEIGHT, dx),
            };
            on_line(weight, offset) && position * usize::from(pieces) % length < length / 2
        }
        Shape::Bend(side, end) => {
            let dx = if side == Side::Right { dx } else { -dx };
            let dy = if end == End::Bottom { dy } else { -dy };
            matches!((dx, dy), (2.., 0) | (1, 1) | (0, 2..))
        }
        Shape::Cross => [x, WIDTH - 1 - x].contains(&(y * WIDTH / HEIGHT)),
        Shape::Dots(bits) => {
            bits >> DOTS[y / 4][x / 4] & 1 == 1 && matches!((x % 4, y % 4), (1 | 2, 1 | 2))
        }
    };
    u8::from(is_inked) * SOLID
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tui::style::glyph::UNICODE;

    #[test]
    fn every_dashboard_glyph_can_be_rendered() {
        for font in [Modifier::empty(), Modifier::BOLD].map(font) {
            for c in format!("{UNICODE:?}").chars() {
                assert!(
                    Shape::of(&c.to_string()).is_some() || font.glyph_id(c).0 != 0,
                    "{c}"
                );
            }
        }
    }
}
