//! Describes what a metric expectation observed.

use super::{MetricState, number};
use crate::insight::verdict::expect::expectation::{Bound, Reduce, Window};
use crate::insight::verdict::expect::judge::track::{Track, Twin};
use crate::insight::verdict::expect::judge::wording::{self, time};
use crate::sim::time::SimTime;

impl MetricState {
    /// Describes the samples up to `until`, which is `None` while more are to come.
    pub(super) fn observed(&self, until: Option<SimTime>) -> String {
        let track = self.deciding();
        let reduce = self.reduce();
        let reduced = track.reduced(self.reduce());
        let value = reduced.map_or("no value".to_owned(), |value| {
            let value = wording::with_unit(&self.shown(value), track.unit);
            match reduce {
                Reduce::Last => value,
                _ => format!("{} {value}", reduce_word(reduce)),
            }
        });
        let end = |at| match at {
            SimTime::NEVER => "the scenario's end".to_owned(),
            at => time(at),
        };
        let when = match (self.window, until) {
            (Window::Reduced { .. }, None) => "so far".to_owned(),
            (Window::Reduced { from, .. }, Some(to))
                if reduce != Reduce::Last || reduced.is_none() =>
            {
                format!("from {} to {}", time(from), end(to))
            }
            (Window::At(at), _) | (_, Some(at)) => {
                let is_read = self.reads_end && (self.is_closed || reduced.is_none());
                match at.as_nanos() % self.interval.as_nanos().max(1) {
                    early @ 1.. if !is_read && at != SimTime::NEVER => {
                        let sampled = SimTime::from_nanos(at.as_nanos() - early);
                        format!("at {}, the last sample before {}", time(sampled), time(at))
                    }
                    _ => format!("at {}", end(at)),
                }
            }
        };
        let text = self.among_all(format!(
            "{value} {when}: {}{}",
            track.label,
            self.caveat(track)
        ));
        match self.twin(Twin::ByRecord) {
            Some(note) => format!(
                "{text}; by record it is {} ({})",
                note.value,
                note.metric.definition().name
            ),
            None => text,
        }
    }

    /// The final observed value in the JSON report, whose wording is stable.
    pub(in crate::insight::verdict::expect::judge) fn plain(&self, now: SimTime) -> String {
        let track = self.deciding();
        let reduce = self.reduce();
        let to = self.covered_until(now);
        let value = match (track.reduced(reduce).map(|it| self.shown(it)), self.window) {
            (None, _) => "no value".to_owned(),
            (Some(value), Window::At(_)) => value,
            (Some(value), _) => format!("{} {value}", reduce_word(reduce)),
        };
        let when = match (self.window, to.as_nanos() % self.interval.as_nanos().max(1)) {
            (Window::At(SimTime::NEVER), _) => "at the scenario's end".to_owned(),
            (Window::At(_), early @ 1..) if !self.reads_end => {
                let sampled = SimTime::from_nanos(to.as_nanos() - early);
                format!("at {sampled}, the last sample before {to}")
            }
            (Window::At(_), _) => format!("at {to}"),
            (Window::Reduced { from, .. }, _) if to == SimTime::NEVER => {
                format!("from {from} to the scenario's end")
            }
            (Window::Reduced { from, .. }, _) => format!("from {from} to {to}"),
        };
        let path = track
            .path
            .as_ref()
            .map_or_else(String::new, |path| format!("{path}: "));
        self.among_all(format!("{path}{value} {when}{}", self.caveat(track)))
    }

    /// Says how many of several series pass, before the text about one of them.
    fn among_all(&self, text: String) -> String {
        match self.tracks.len() {
            1 => text,
            count => {
                let within = self.tracks.iter().filter(|it| self.holds(it)).count();
                format!("{within} of {count} within the bound; {text}")
            }
        }
    }

    /// A value with enough digits to show on which side of the bound it lies.
    pub(super) fn shown(&self, value: f64) -> String {
        let text = number(value);
        let holds = |value| self.bound.holds(value);
        if text
            .parse()
            .is_ok_and(|rounded| holds(rounded) == holds(value))
        {
            text
        } else {
            format!("{value}")
        }
    }

    /// A caveat to the outcome of a track, as a suffix for its observed value.
    fn caveat(&self, track: &Track) -> String {
        let reduce = self.reduce();
        match (track.reduced(reduce), self.bound) {
            (None, _) if self.is_closed && track.missing == 0 => {
                "; no sample lies in this window, so widen it".to_owned()
            }
            (None, _) if self.is_closed => {
                "; the metric had nothing to measure, so check a count instead".to_owned()
            }
            (Some(_), _) if reduce == Reduce::Last && track.missing > 0 => {
                let span = self.interval.times(track.missing).as_seconds();
                format!("; the metric had no value in the last {} s", number(span))
            }
            (Some(value), Bound::Equals(expected))
                if self.holds(track) && number(value) != number(expected) =>
            {
                format!("; this rounds to {expected}")
            }
            _ => String::new(),
        }
    }
}

const fn reduce_word(reduce: Reduce) -> &'static str {
    match reduce {
        Reduce::Min => "minimum",
        Reduce::Max => "maximum",
        Reduce::Mean => "mean",
        Reduce::Last => "last value",
        Reduce::P99 => "99th percentile",
        Reduce::Sum => "sum",
        Reduce::FurthestFrom(_) => "worst value",
    }
}
