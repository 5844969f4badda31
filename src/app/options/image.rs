//! The size and scale of a screenshot or recording.

use clap::Args;

use crate::app::refuse;
use crate::os::Exit;
use crate::recording::screenshot::raster::Scale;

/// The maximum number of columns or rows in a screenshot.
const CELLS_MAX: u16 = 1_000;

#[derive(Args)]
pub(crate) struct ScaleOption {
    /// Enlarge a GIF or PNG image by this factor; at 1, a cell has 8x16 pixels.
    #[arg(long, value_name = "1..4", value_parser = clap::value_parser!(u8).range(1..=4))]
    scale: Option<u8>,
}

impl ScaleOption {
    /// The scale for an output of this size. Only an image of pixels can have one.
    pub(crate) fn check(
        &self,
        has_pixels: bool,
        (columns, rows): (u16, u16),
    ) -> Result<Scale, Exit> {
        let Some(factor) = self.scale else {
            return Ok(Scale::default());
        };
        if !has_pixels {
            return Err(refuse("error: --scale applies only to GIF and PNG images"));
        }
        if columns.max(rows) * u16::from(factor) > CELLS_MAX {
            return Err(refuse(format!(
                "error: --size times --scale is at most {CELLS_MAX} in each direction"
            )));
        }
        Ok(Scale(factor.into()))
    }
}

/// Parses a terminal size such as `120x36`.
pub(crate) fn size(text: &str) -> Result<(u16, u16), String> {
    let expected = || format!("expected columns x rows, such as 120x36, up to {CELLS_MAX} each");
    let (columns, lines) = text.split_once(['x', 'X', '×']).ok_or_else(expected)?;
    let number = |text: &str| {
        let number = text.trim().parse::<u16>().ok();
        number.filter(|number| (1..=CELLS_MAX).contains(number))
    };
    Ok((
        number(columns).ok_or_else(expected)?,
        number(lines).ok_or_else(expected)?,
    ))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_parses_as_columns_x_lines_within_bounds() {
        assert_eq!(size("80x24"), Ok((80, 24)));
        for wrong in ["80", "0x24", "80x", "80x1001", "-1x5", "axb"] {
            assert!(size(wrong).is_err(), "{wrong}");
        }
    }
}
