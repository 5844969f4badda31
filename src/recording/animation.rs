//! Encodes the dashboard frames of `kdrill record` as an animated GIF.
//!
//! Each distinct cell is rendered once, as a tile. A GIF frame holds only the cells that changed.

use gif::{DisposalMethod, Encoder, Frame, Repeat};
use ratatui::buffer::{Buffer, Cell};
use ratatui::layout::{Position, Rect};
use ratatui::style::Modifier;

use super::spec::TAIL_MICROS;
use crate::compact::SortedMap;
use crate::os::interrupt::{self, Interrupted, Status};
use crate::recording::screenshot::Background;
use crate::recording::screenshot::ansi::Look;
use crate::recording::screenshot::raster::{self, Scale};
use crate::sim::time::SimTime;

/// The size budget for up to [`BUDGET_SECONDS`] and [`BUDGET_CELLS`]. It grows in proportion
/// beyond.
const BUDGET_BYTES: u64 = 1_950_000;
const BUDGET_SECONDS: u64 = 90;
const BUDGET_CELLS: u64 = 120 * 36;
/// Browsers slow down GIFs with a higher frame rate.
const FPS_MAX: u64 = 50;
/// The palette index of unchanged pixels.
const TRANSPARENT: u8 = 0;

/// The cells that changed in one frame, and their new tiles.
type Changes = Vec<(Position, u32)>;

pub(super) struct Animation {
    tiles: Tiles,
    fps: u64,
    /// The last frame, with a margin of one cell.
    screen: Buffer,
    frames: Vec<Changes>,
}

impl Animation {
    pub(super) fn new(
        (columns, rows): (u16, u16),
        fps: u32,
        background: Background,
        scale: Scale,
    ) -> Self {
        Self {
            tiles: Tiles {
                background,
                scale,
                palette: vec![[0; 3]],
                ..Tiles::default()
            },
            fps: fps.into(),
            screen: Buffer::empty(Rect::new(0, 0, columns + 2, rows + 2)),
            frames: Vec::new(),
        }
    }

    pub(super) fn push(&mut self, frame: &Buffer, cursor: Option<Position>) {
        let mut changes = Changes::new();
        for at in self.screen.area.positions() {
            let inner = Position::new(at.x.wrapping_sub(1), at.y.wrapping_sub(1));
            let mut cell = frame.cell(inner).cloned().unwrap_or_default();
            if cursor == Some(inner) {
                cell.modifier.toggle(Modifier::REVERSED);
            }
            if self.frames.is_empty() || self.screen[at] != cell {
                changes.push((at, self.tiles.index_of(&cell)));
                self.screen[at] = cell;
            }
        }
        self.frames.push(changes);
    }

    /// The file. Unless `keeps_fps`, the frame rate is lowered until the
    /// file fits the size budget.
    pub(super) fn finish(&self, keeps_fps: bool) -> Result<Vec<u8>, Interrupted> {
        let seconds = (self.frames.len() as u64 / self.fps).max(BUDGET_SECONDS);
        let Rect { width, height, .. } = self.screen.area;
        let cells = (u64::from(width - 2) * u64::from(height - 2)).max(BUDGET_CELLS)
            * self.tiles.scale.0.pow(2) as u64;
        let budget = BUDGET_BYTES * seconds / BUDGET_SECONDS * cells / BUDGET_CELLS;
        self.encode_within(if keeps_fps { u64::MAX } else { budget })
    }

    /// Encodes in at most `budget` bytes, or else at one frame per second.
    fn encode_within(&self, budget: u64) -> Result<Vec<u8>, Interrupted> {
        let mut stride = self.fps.div_ceil(FPS_MAX);
        loop {
            let file = self.encode(stride as usize)?;
            let bytes = file.len() as u64;
            if bytes <= budget || self.fps <= stride {
                return Ok(file);
            }
            stride = (stride * bytes).div_ceil(budget).min(self.fps);
        }
    }

    /// Encodes one frame for every `stride` frames.
    fn encode(&self, stride: usize) -> Result<Vec<u8>, Interrupted> {
        const VALID: &str = "frames fit the screen and the palette, and are written to memory";
        let Rect { width, height, .. } = self.screen.area;
        let scale = self.tiles.scale;
        let width = width * scale.width() as u16;
        let height = height * scale.height() as u16;
        let palette = self.tiles.palette.as_flattened();
        let mut encoder = Encoder::new(Vec::new(), width, height, palette).expect(VALID);
        encoder.set_repeat(Repeat::Infinite).expect(VALID);
        let centiseconds = |frame: usize| frame as u64 * 100 / self.fps;
        let end = centiseconds(self.frames.len().saturating_sub(1)) + TAIL_MICROS / 10_000;
        let mut shown = vec![None; self.screen.content.len()];
        let merged = self
            .frames
            .chunks(stride)
            .enumerate()
            .map(|(index, frames)| {
                let mut changes = SortedMap::new();
                changes.extend(frames.iter().flatten().copied());
                changes.retain(|at: &Position, &mut tile| {
                    shown[self.screen.index_of(at.x, at.y)].replace(tile) != Some(tile)
                });
                Some((centiseconds(index * stride), self.paint(&changes)?))
            });
        let mut frames = merged.flatten().peekable();
        while let Some((at, mut frame)) = frames.next() {
            interrupt::checkpoint(Status {
                activity: "encoding",
                from: SimTime::ZERO,
                now: SimTime::from_millis(at * 10),
                until: SimTime::from_millis(end * 10),
            })?;
            let until = frames.peek().map_or(end, |(next, _)| *next);
            frame.delay = u16::try_from(until - at).unwrap_or(u16::MAX);
            encoder.write_frame(&frame).expect(VALID);
        }
        Ok(encoder.into_inner().expect(VALID))
    }

    /// The smallest GIF frame that covers the changes, if there are any.
    fn paint(&self, changes: &SortedMap<Position, u32>) -> Option<Frame<'static>> {
        let area = changes
            .keys()
            .map(|at| Rect::new(at.x, at.y, 1, 1))
            .reduce(Rect::union)?;
        let scale = self.tiles.scale;
        let width = usize::from(area.width) * scale.width();
        let height = usize::from(area.height) * scale.height();
        let mut pixels = vec![TRANSPARENT; width * height];
        for (at, &tile) in changes {
            let x = usize::from(at.x - area.x) * scale.width();
            let y = usize::from(at.y - area.y) * scale.height();
            for (y, row) in (y..).zip(self.tiles.pixels[tile as usize].chunks(scale.width())) {
                pixels[y * width + x..][..scale.width()].copy_from_slice(row);
            }
        }
        Some(Frame {
            left: area.x * scale.width() as u16,
            top: area.y * scale.height() as u16,
            dispose: DisposalMethod::Keep,
            ..Frame::from_indexed_pixels(width as u16, height as u16, pixels, Some(TRANSPARENT))
        })
    }
}

/// Rendered cells, as palette indexes.
#[derive(Default)]
struct Tiles {
    background: Background,
    scale: Scale,
    palette: Vec<[u8; 3]>,
    pixels: Vec<Vec<u8>>,
    /// By the cell's escape sequence and symbol.
    indexes: SortedMap<String, u32>,
}

impl Tiles {
    fn index_of(&mut self, cell: &Cell) -> u32 {
        let key = Look::of(cell).sequence() + cell.symbol();
        *self.indexes.entry(key).or_insert_with(|| {
            let pixels = raster::render(cell, self.background, self.scale).into_iter();
            self.pixels.push(
                pixels
                    .map(|color| palette_index(&mut self.palette, color))
                    .collect(),
            );
            self.pixels.len() as u32 - 1
        })
    }
}

/// Adds `color` to the palette if it is new, or finds the nearest colour if the palette is full.
fn palette_index(palette: &mut Vec<[u8; 3]>, color: [u8; 3]) -> u8 {
    let distance = |other: &[u8; 3]| -> u32 {
        other
            .iter()
            .zip(color)
            .map(|(a, b)| u32::from(a.abs_diff(b)).pow(2))
            .sum()
    };
    match palette[1..].iter().map(distance).zip(1..=u8::MAX).min() {
        Some((distance, index)) if distance == 0 || palette.len() == 256 => index,
        _ => {
            palette.push(color);
            (palette.len() - 1) as u8
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::recording::screenshot::raster::{HEIGHT, WIDTH};

    /// The last image of an animation in RGBA, and the delay of each frame.
    fn play(texts: &[&str], stride: usize) -> (Vec<Vec<u8>>, Vec<u16>) {
        let mut animation = Animation::new((3, 1), 10, Background::Dark, Scale(1));
        for &text in texts {
            animation.push(&Buffer::with_lines([text]), None);
        }
        let file = animation.encode(stride).unwrap();
        let mut options = gif::DecodeOptions::new();
        options.set_color_output(gif::ColorOutput::RGBA);
        let mut decoder = options.read_info(&file[..]).unwrap();
        let mut image = vec![Vec::new(); 5 * WIDTH * 3 * HEIGHT];
        let mut delays = Vec::new();
        while let Some(frame) = decoder.read_next_frame().unwrap() {
            delays.push(frame.delay);
            let area = Rect::new(frame.left, frame.top, frame.width, frame.height);
            for (at, pixel) in area.positions().zip(frame.buffer.chunks(4)) {
                if pixel[3] != 0 {
                    image[usize::from(at.y) * 5 * WIDTH + usize::from(at.x)] = pixel.to_vec();
                }
            }
        }
        (image, delays)
    }

    #[test]
    fn changes_add_up_to_the_last_frame_at_any_frame_rate() {
        let texts = ["abc", "abc", "x█c", "a█ ", "─█z"];
        let (last, _) = play(&texts[4..], 1);
        assert_ne!(play(&texts[..1], 1).0, last);
        // A frame lasts 10 cs, and the last one 200 cs.
        assert_eq!(play(&texts, 1), (last.clone(), vec![20, 10, 10, 200]));
        assert_eq!(play(&texts, 3), (last, vec![30, 210]));
    }

    #[test]
    fn the_frame_rate_drops_to_fit_the_budget_but_not_below_one() {
        let mut animation = Animation::new((3, 1), 10, Background::Dark, Scale(1));
        for number in 100..200 {
            animation.push(&Buffer::with_lines([number.to_string()]), None);
        }
        let encode = |budget: usize| animation.encode_within(budget as u64).unwrap();
        let frames = |file: &[u8]| gif::Decoder::new(file).unwrap().into_iter().count();
        let full = encode(usize::MAX);
        assert_eq!((frames(&full), frames(&encode(1))), (100, 10));
        assert!(encode(full.len() / 2).len() <= full.len() / 2);
    }

    #[test]
    fn a_full_palette_gives_the_nearest_opaque_colour() {
        let mut palette: Vec<_> = (0..=255).map(|grey| [grey; 3]).collect();
        assert_eq!(palette_index(&mut palette, [99, 100, 101]), 100);
        assert_eq!(palette_index(&mut palette, [0; 3]), 1);
    }
}
