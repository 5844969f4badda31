//! A lane's history as a row of bars, and the mapping from time to the columns that all lanes
//! share.

use std::ops::Range;

use ratatui::buffer::Buffer;
use ratatui::layout::Rect;
use ratatui::style::{Modifier, Style};

use crate::insight::measurement::impact::{Impact, Period};
use crate::insight::observation::metrics::series::{Bucket, Series};
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::state::zoom::TimeWindow;
use crate::tui::style::theme::{Charset, Theme};

/// The levels of one row, and those that a lane leaves free at its top to stay apart from the next.
const LEVELS: u16 = 8;
const GAP: u16 = 2;
const BLOCKS: [char; LEVELS as usize] = ['▁', '▂', '▃', '▄', '▅', '▆', '▇', '█'];
const ASCII_BLOCKS: [char; LEVELS as usize] = ['_', '_', '-', '=', '=', '#', '#', '#'];
/// A full lane is about this many times a nominal rate.
const HEADROOM: f64 = 1.2;
/// A logarithmic scale begins at a millisecond.
const SECONDS_MIN: f64 = 1e-3;

/// Divides a time window into columns of equal duration.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Columns {
    pub(crate) window: TimeWindow,
    pub(crate) count: u16,
    pub(crate) now: SimTime,
    /// The time between two samples.
    pub(crate) sample: SimSpan,
}

impl Columns {
    /// The column of a time, or the nearest one if that is outside the window.
    fn nearest(self, at: SimTime) -> u16 {
        let at = at.clamp(self.window.from, self.window.to);
        self.window.column(at, self.count).unwrap_or(0)
    }

    /// The columns from one time to another, both included.
    pub(crate) fn between(self, from: SimTime, to: SimTime) -> Range<u16> {
        if to < self.window.from || self.window.to < from || self.count == 0 {
            return 0..0;
        }
        self.nearest(from)..self.nearest(to) + 1
    }

    /// The last time that the sample at `at` is drawn for. One that is wider than a column fills
    /// the columns up to the next sample.
    fn end_of_sample(self, at: SimTime) -> SimTime {
        if self.sample.times(self.count.into()) <= self.window.span() {
            at
        } else {
            at + self.sample - SimSpan::from_nanos(1)
        }
    }

    /// The number of columns that have been sampled.
    pub(crate) fn past(self) -> u16 {
        let sample = self.sample.as_nanos().max(1);
        let sampled = SimTime::from_nanos(self.now.as_nanos() / sample * sample);
        let end = self.end_of_sample(sampled).min(self.now);
        self.between(SimTime::ZERO, end).end
    }

    /// The start and the end of a column.
    pub(crate) fn times(self, column: u16) -> (SimTime, SimTime) {
        let start = |column| self.window.start_of(column, self.count);
        (start(column), start(column + 1))
    }

    /// One value of each past column's samples; `None` where it has none.
    pub(crate) fn values(self, series: &Series, pick: impl Fn(&Bucket) -> f64) -> Vec<Option<f64>> {
        let mut buckets = series.columns(self.window.from, self.window.to, self.count.into());
        buckets.truncate(self.past().into());
        // The newest bucket may have begun in the previous column.
        if let Some(last) = buckets.last_mut().filter(|it| it.is_empty()) {
            *last = series.buckets().next_back().copied().unwrap_or_default();
        }
        let value = |bucket: &Bucket| (!bucket.is_empty()).then(|| pick(bucket));
        buckets.iter().map(value).collect()
    }

    /// The worst impact in each past column.
    pub(crate) fn impacts<'a>(self, periods: impl IntoIterator<Item = &'a Period>) -> Vec<Impact> {
        let mut impacts = vec![Impact::None; self.count.into()];
        for period in periods {
            for column in self.between(period.from, self.end_of_sample(period.to)) {
                let worst = &mut impacts[usize::from(column)];
                *worst = period.impact.max(*worst);
            }
        }
        impacts.truncate(self.past().into());
        impacts
    }
}

/// How a value becomes a height. A higher value than the scale has is clipped.
#[derive(Clone, Copy, Debug, PartialEq, PartialOrd)]
pub(crate) enum Scale {
    /// From zero to this value.
    Linear(f64),
    /// From zero to a little above this rate, which lies in the middle of a level, so that noise
    /// stays flat.
    Nominal(f64),
    /// From a millisecond to this many seconds.
    Logarithmic(f64),
}

impl Scale {
    /// The value at this share of a lane's height.
    pub(crate) fn value_at(self, share: f64) -> f64 {
        match self {
            Self::Linear(top) => share * top,
            Self::Nominal(rate) => share * rate * HEADROOM,
            Self::Logarithmic(top) => SECONDS_MIN * libm::pow(top / SECONDS_MIN, share),
        }
    }

    /// The height of a value, in `levels`. Only zero has none.
    fn level(self, value: f64, levels: u16) -> u16 {
        if value <= 0.0 {
            return 0;
        }
        let all = f64::from(levels);
        let height = match self {
            Self::Linear(top) => value / top * all,
            Self::Nominal(rate) => value / rate * (all / HEADROOM).round(),
            Self::Logarithmic(top) => {
                libm::log(value / SECONDS_MIN) / libm::log(top / SECONDS_MIN) * all
            }
        };
        (height.round() as u16).clamp(1, levels)
    }
}

/// A level and its impact in each past column.
#[derive(Clone, Debug)]
pub(crate) struct Bars {
    pub(crate) values: Vec<Option<f64>>,
    pub(crate) impacts: Vec<Impact>,
    pub(crate) scale: Scale,
    /// Whether each column stands out although it has no impact.
    pub(crate) is_hot: Vec<bool>,
    /// The style of a bar without an impact.
    pub(crate) style: Style,
}

/// The glyph that marks an impact, and the style of its text and bars.
pub(crate) const fn appearance(theme: &Theme, impact: Impact) -> (&'static str, Style) {
    match impact {
        Impact::None => (theme.glyphs.held, theme.styles.text.plain),
        Impact::Cost => (theme.glyphs.alert, theme.styles.tone.warn),
        Impact::Problem => (theme.glyphs.failed, theme.styles.tone.bad),
    }
}

impl Bars {
    pub(crate) const fn new(theme: &Theme, values: Vec<Option<f64>>, scale: Scale) -> Self {
        Self {
            values,
            impacts: Vec::new(),
            is_hot: Vec::new(),
            scale,
            style: theme.styles.buffer.ready,
        }
    }

    fn impact(&self, column: usize) -> Impact {
        self.impacts.get(column).copied().unwrap_or_default()
    }

    /// Clears the impact of the columns in which a rate catches up after a problem: those that are
    /// higher than the last healthy one.
    pub(crate) fn clear_catch_up(&mut self) {
        let mut healthy = None;
        let mut follows_problem = false;
        for (impact, &value) in self.impacts.iter_mut().zip(&self.values) {
            if *impact == Impact::None {
                healthy = value;
                follows_problem = false;
            } else if follows_problem && healthy.is_some() && healthy < value {
                *impact = Impact::None;
            } else {
                follows_problem = *impact == Impact::Problem;
            }
        }
    }

    /// The number of columns that would look clearly different on the same scale.
    pub(crate) fn difference(&self, other: &Self) -> usize {
        let level = |value: Option<f64>| self.scale.level(value.unwrap_or(0.0), LEVELS - GAP);
        let both = self.values.iter().zip(&other.values).enumerate();
        let differs = |&(column, (one, two)): &(usize, (&Option<f64>, &Option<f64>))| {
            self.impact(column) != other.impact(column) || level(*one).abs_diff(level(*two)) > 1
        };
        both.filter(differs).count()
    }

    /// Draws a bar in each column. Zero is a dot, and a column without data has a question mark.
    pub(crate) fn draw(&self, theme: &Theme, area: Rect, buffer: &mut Buffer) {
        let Some(levels) = (area.height * LEVELS).checked_sub(GAP) else {
            return;
        };
        let (blocks, zero, stopped) = match theme.charset {
            Charset::Unicode => (BLOCKS, '·', '×'),
            Charset::Ascii => (ASCII_BLOCKS, '.', 'x'),
        };
        let dim = theme.styles.text.dim;
        // Without colour, a bar with an impact stands out from dim ones.
        let has_colour = theme.styles.tone.bad.fg.is_some();
        let normal = if has_colour { self.style } else { dim };
        let bottom = area.bottom() - 1;

        for (x, (column, value)) in (area.x..area.right()).zip(self.values.iter().enumerate()) {
            let impact = self.impact(column);
            let style = match appearance(theme, impact).1 {
                _ if impact == Impact::None => match self.is_hot.get(column) {
                    Some(true) => theme.styles.chart.hot,
                    _ => normal,
                },
                style if has_colour => style.remove_modifier(Modifier::BOLD),
                style => style,
            };
            let level = value.map(|it| self.scale.level(it, levels));
            let (glyph, style) = match (level, impact) {
                (None, _) => ('?', dim),
                (Some(0), Impact::None) => (zero, dim),
                (Some(0), Impact::Cost) => ('~', style),
                (Some(0), Impact::Problem) => (stopped, style),
                (Some(level), _) => {
                    for row in 0..level.div_ceil(LEVELS) {
                        let part = (level - row * LEVELS).min(LEVELS);
                        let cell = &mut buffer[(x, bottom - row)];
                        cell.set_char(blocks[usize::from(part - 1)]);
                        cell.set_style(style);
                    }
                    continue;
                }
            };
            buffer[(x, bottom)].set_char(glyph).set_style(style);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn columns(count: u16, now_millis: u64, sample_millis: u64) -> Columns {
        Columns {
            window: TimeWindow {
                from: SimTime::ZERO,
                to: SimTime::from_seconds(60),
            },
            count,
            now: SimTime::from_millis(now_millis),
            sample: SimSpan::from_millis(sample_millis),
        }
    }

    #[test]
    fn a_value_and_its_impact_land_in_the_same_columns() {
        for (count, sample_millis) in [(44, 100), (71, 100), (71, 1_000), (130, 2_000)] {
            let columns = columns(count, 60_000, sample_millis);
            for marked in 0..60_000 / sample_millis {
                let mut series = Series::new(SimTime::ZERO, columns.sample, 4_096);
                for number in 0..=60_000 / sample_millis {
                    series.push(Some(f64::from(number == marked)));
                }
                let at = SimTime::from_millis(marked * sample_millis);
                let period = Period {
                    from: at,
                    to: at,
                    impact: Impact::Problem,
                };

                let values = columns.values(&series, |it| it.max).into_iter();
                let expected = values.map(|it| Impact::Problem.when(it == Some(1.0)));
                let expected: Vec<_> = expected.collect();
                assert_eq!(columns.impacts([&period]), expected, "{count} at {at}");
            }
        }
    }

    #[test]
    fn a_column_is_past_once_it_has_a_sample() {
        // The second of 40 columns begins at 1.5 s, and its first sample is at 2 s.
        assert_eq!(columns(40, 1_900, 1_000).past(), 1);
        assert_eq!(columns(40, 2_000, 1_000).past(), 2);
        assert_eq!(columns(40, 60_000, 1_000).past(), 40);
    }

    #[test]
    fn one_row_tells_apart_7_ms_100_ms_and_10_s() {
        let level = |seconds| Scale::Logarithmic(10.0).level(seconds, LEVELS - GAP);
        // Four decades in six levels: 0.85, 2 and 4 decades are 1.3, 3 and 6 levels.
        assert_eq!([0.0, 0.007, 0.1, 10.0, 99.0].map(level), [0, 1, 3, 6, 6]);
    }

    #[test]
    fn noise_of_two_percent_around_a_nominal_rate_is_flat() {
        for rows in 1..=3 {
            let level = |rate| Scale::Nominal(1_000.0).level(rate, rows * LEVELS - GAP);
            assert_eq!(level(980.0), level(1_020.0), "{rows} rows");
        }
    }
}
