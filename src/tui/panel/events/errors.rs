//! Keeps errors readable in the dashboard's panes: folds their repeats, finds the latest ones, and
//! fits a message into the lines that a pane has.

use ratatui::layout::Rect;
use ratatui::text::{Line, Span};

use super::{Item, wrapped};
use crate::compact::SortedMap;
use crate::insight::observation::events::kind::{FactKind, Severity, severity};
use crate::insight::observation::events::log::{Burst, exception_of, producer_of};
use crate::sim::fact::{Exception, Fact};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimTime;
use crate::tui::scene::Scene;
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

impl<'a> Item<'a> {
    pub(super) fn last_at(&self) -> SimTime {
        self.burst.map_or(self.row.at, |burst| burst.entry.last_at)
    }

    pub(super) fn exception(&self) -> Option<&'a Exception> {
        exception_of(self.row.fact)
    }

    /// What the repeats of a producer's exception have in common: all but the numbers in its text.
    /// Scripted calls have none, because their order matters.
    fn identity(&self) -> Option<(FactKind, ProducerIndex, &'static str, &'a str)> {
        let fact = self.row.fact;
        let exception = self.exception()?;
        if matches!(fact, Fact::CallReturned { .. }) || self.burst?.subjects().is_some() {
            return None;
        }
        let start = exception.text.split(char::is_numeric).next()?;
        Some((
            FactKind::of(fact),
            producer_of(fact)?,
            exception.name(),
            start,
        ))
    }
}

/// Folds the repeats of each exception into the newest, so that they displace no other event.
pub(super) fn fold(items: &mut Vec<Item<'_>>) {
    let mut newest = SortedMap::new();
    let mut kept: Vec<Item<'_>> = Vec::with_capacity(items.len());
    for item in items.drain(..) {
        let index = item
            .identity()
            .map(|key| *newest.entry(key).or_insert(kept.len()));
        match index.and_then(|index| kept.get_mut(index)) {
            Some(newer) => {
                let count = newer.earlier.map_or(0, |(_, count)| count);
                newer.earlier = Some((item.row.at, count + item.row.count));
            }
            None => kept.push(item),
        }
    }
    *items = kept;
}

/// The indexes of the last exception, the last error of any kind, and the exception before the
/// last. None is listed twice.
pub(in crate::tui::panel) fn latest_errors(items: &[Item<'_>]) -> Vec<usize> {
    let is_error = |&index: &usize| severity(items[index].row.fact) == Severity::Error;
    let errors: Vec<_> = (0..items.len()).rev().filter(is_error).collect();
    let errors = errors.iter().copied();
    let last_at = |&index: &usize| items[index].last_at();
    let exceptions = errors
        .clone()
        .filter(|&index| items[index].exception().is_some());
    let last = exceptions.clone().max_by_key(last_at);
    let previous = exceptions
        .filter(|&index| Some(index) != last)
        .max_by_key(last_at);
    let error = errors
        .max_by_key(last_at)
        .filter(|&index| ![last, previous].contains(&Some(index)));
    [last, error, previous].into_iter().flatten().collect()
}

/// The last exception of one producer, or of any client, if its message fits into `height` lines
/// and no other pane lists it.
pub(in crate::tui::panel) fn latest_exception(
    scene: &Scene<'_>,
    producer: Option<ProducerIndex>,
    width: u16,
    height: u16,
) -> Vec<Line<'static>> {
    let is_wanted = |burst: &&Burst| {
        let first = &burst.entry.first;
        exception_of(&first.fact).is_some()
            && (producer.is_none() || producer == producer_of(&first.fact))
            && !scene.hides(first.at, &first.fact)
    };
    if height == 0 || scene.shows_events() {
        return Vec::new();
    }
    let bursts = scene.session.insight().log().bursts().filter(is_wanted);
    let mut items: Vec<_> = bursts.rev().map(Item::of).collect();
    fold(&mut items);
    let Some(&item) = items.iter().rev().max_by_key(|item| item.last_at()) else {
        return Vec::new();
    };
    let forms = [
        Some(wrapped(scene, &item, width)),
        brief(scene, &item, width),
    ];
    let mut forms = forms.into_iter().flatten();
    forms
        .find(|lines| lines.len() <= height.into())
        .unwrap_or_default()
}

/// An exception's class and message, without the time and the context.
fn brief(scene: &Scene<'_>, item: &Item<'_>, width: u16) -> Option<Vec<Line<'static>>> {
    let theme = scene.theme();
    let exception = item.exception()?;
    let message = format!("{}: {}", exception.name(), exception.text);
    let mark = (theme.glyphs.failed, theme.styles.tone.bad);
    Some(text::marked(mark, &message, theme.styles.text.plain, width))
}

/// The `lines` of an error, shortened if they exceed `area`. The client's message is cut last.
pub(in crate::tui::panel) fn fitted(
    scene: &Scene<'_>,
    item: &Item<'_>,
    lines: Vec<Line<'static>>,
    area: Rect,
) -> Vec<Line<'static>> {
    if lines.len() <= area.height.into() {
        return lines;
    }
    let lines = brief(scene, item, area.width).unwrap_or(lines);
    truncated(scene.theme(), lines, area.height.into(), area.width)
}

/// At most `height` of `lines`, ending in an ellipsis if there were more.
pub(in crate::tui::panel) fn truncated(
    theme: &Theme,
    mut lines: Vec<Line<'static>>,
    height: usize,
    width: u16,
) -> Vec<Line<'static>> {
    if lines.len() > height {
        lines.truncate(height);
        if let Some(line) = lines.last_mut()
            && let Some(Span { content, style }) = line.spans.pop()
        {
            let ellipsis = theme.glyphs.ellipsis;
            let free = width.saturating_sub(line.width() as u16);
            let end = text::fit(&format!("{content} {ellipsis}"), free, ellipsis).into_owned();
            line.push_span(Span::styled(end, style));
        }
    }
    lines
}
