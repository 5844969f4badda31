//! Truncates names that are too long for a dashboard column, so that they stay distinguishable.
//!
//! `acks-all-min-isr-1` and `acks-all-min-isr-2` would be identical if cut at the end. The ellipsis
//! therefore moves inwards, keeping the shortest suffix that tells a column's names apart.

use std::borrow::Cow;

use crate::compact::SortedSet;
use crate::tui::style::text;

/// How the names of one column are cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Shortener {
    /// The width of the suffix to keep.
    tail: u16,
    ellipsis: &'static str,
}

impl Shortener {
    /// A shortener that keeps no suffix.
    pub(crate) const fn at_ends(ellipsis: &'static str) -> Self {
        Self { tail: 0, ellipsis }
    }

    /// The shortener that leaves the most names distinct in `cells`, with the longest prefixes.
    pub fn of<'a>(
        names: impl IntoIterator<Item = &'a str>,
        cells: u16,
        ellipsis: &'static str,
    ) -> Self {
        let plain = Self::at_ends(ellipsis);
        let names: SortedSet<&str> = names.into_iter().collect();
        if names.iter().all(|name| text::width(name) <= cells) {
            return plain;
        }
        let width = cells.saturating_sub(text::width(ellipsis));
        let mut best = (0, plain);
        for tail in 0..width.max(1) {
            let shortener = Self { tail, ellipsis };
            let distinct: SortedSet<_> = names
                .iter()
                .map(|name| shortener.fit(name, cells))
                .collect();
            if best.0 < distinct.len() {
                best = (distinct.len(), shortener);
            }
            if distinct.len() == names.len() {
                break;
            }
        }
        best.1
    }

    /// Truncates a name to at most `cells`.
    pub(crate) fn fit<'a>(&self, name: &'a str, cells: u16) -> Cow<'a, str> {
        if self.tail == 0 || text::width(name) <= cells {
            return text::fit(name, cells, self.ellipsis);
        }
        let end = end_of(name, self.tail);
        let head = text::fit(name, cells.saturating_sub(text::width(end)), self.ellipsis);
        Cow::Owned(format!("{head}{end}"))
    }
}

/// The longest suffix of `text` that fits into `cells` and splits no number.
fn end_of(text: &str, cells: u16) -> &str {
    let width = text::width(text);
    let number = text::cut::number_at(text, width.saturating_sub(cells));
    let cells = number.map_or(cells, |it| width.saturating_sub(it.end));
    let mut used = 0;
    let mut start = text.len();
    for (at, c) in text.char_indices().rev() {
        used += text::char_width(c);
        if used > cells {
            break;
        }
        start = at;
    }
    &text[start..]
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cut(names: &[&str], cells: u16) -> Vec<String> {
        let shortener = Shortener::of(names.iter().copied(), cells, "…");
        let cut = names
            .iter()
            .map(|name| shortener.fit(name, cells).into_owned());
        cut.collect()
    }

    #[test]
    fn names_that_fit_are_not_shortened() {
        assert_eq!(cut(&["acks-0", "acks-all"], 8), ["acks-0", "acks-all"]);
    }

    #[test]
    fn names_that_differ_at_the_beginning_are_cut_at_the_end() {
        let names = ["settlement", "rebuilding"];
        assert_eq!(cut(&names, 6), ["settl…", "rebui…"]);
    }

    #[test]
    fn names_that_differ_at_the_end_keep_their_suffix() {
        let names = ["acks-all-min-isr-1", "acks-all-min-isr-2", "acks-0"];
        assert_eq!(cut(&names, 8), ["acks-a…1", "acks-a…2", "acks-0"]);
    }

    #[test]
    fn names_that_differ_in_the_middle_stay_distinct_when_shortened() {
        let names = ["rdkafka-one-slow", "rdkafka-two-slow"];
        assert_eq!(cut(&names, 9), ["rd…e-slow", "rd…o-slow"]);
    }

    #[test]
    fn names_fit_a_width_too_small_to_distinguish_them() {
        for cells in 0..4 {
            for name in cut(&["日本語の一つ", "日本語の二つ", "x"], cells) {
                assert!(text::width(&name) <= cells, "{name}");
            }
        }
    }
}
