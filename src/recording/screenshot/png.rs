//! Encodes a dashboard frame as a PNG image.
//!
//! The `png` crate would enable two more backends of `flate2`, whose output must stay the JVM's.

use std::io::Write;

use flate2::Compression;
use flate2::write::ZlibEncoder;
use ratatui::buffer::Buffer;

use super::Background;
use super::raster::{self, Scale};

const SIGNATURE: &[u8] = b"\x89PNG\r\n\x1a\n";
/// 8 bits per sample, RGB, and the default compression, filtering and interlacing.
const RGB: [u8; 5] = [8, 2, 0, 0, 0];
const UNFILTERED: u8 = 0;

/// The image has a margin of one cell.
pub(super) fn render(frame: &Buffer, background: Background, scale: Scale) -> Vec<u8> {
    const IN_MEMORY: &str = "it is written to memory";
    let columns = frame.area.width + 2;
    let rows = frame.area.height + 2;
    let mut data = ZlibEncoder::new(Vec::new(), Compression::default());
    for y in 0..rows {
        let tile = |x: u16| {
            let cell = frame.cell((x.wrapping_sub(1), y.wrapping_sub(1)));
            raster::render(&cell.cloned().unwrap_or_default(), background, scale)
        };
        let tiles: Vec<_> = (0..columns).map(tile).collect();
        for row in 0..scale.height() {
            let mut line = vec![UNFILTERED];
            for tile in &tiles {
                line.extend(tile[row * scale.width()..][..scale.width()].as_flattened());
            }
            data.write_all(&line).expect(IN_MEMORY);
        }
    }
    let width = u32::from(columns) * scale.width() as u32;
    let height = u32::from(rows) * scale.height() as u32;
    let header = [&width.to_be_bytes()[..], &height.to_be_bytes(), &RGB].concat();
    [
        SIGNATURE,
        &chunk("IHDR", &header),
        &chunk("IDAT", &data.finish().expect(IN_MEMORY)),
        &chunk("IEND", &[]),
    ]
    .concat()
}

fn chunk(kind: &str, data: &[u8]) -> Vec<u8> {
    let body = [kind.as_bytes(), data].concat();
    [
        &(data.len() as u32).to_be_bytes()[..],
        &body,
        &crc32fast::hash(&body).to_be_bytes(),
    ]
    .concat()
}
