//! The part of a run that a demo shows.

use super::storyboard::STARTED;
use crate::insight::measurement::impact::Impact;
use crate::session::Session;
use crate::sim::time::{SimSpan, SimTime};
use crate::tui::state::zoom::TimeWindow;

/// The least healthy time that a shortened demo keeps on either side of its incident.
const MARGIN: SimSpan = SimSpan::from_seconds(10);

/// The time axis of a demo of finished runs, with captions at these `times`. It leaves out a
/// healthy start or end that would take up most of it.
pub(super) fn of(first: &Session, second: Option<&Session>, mut times: Vec<SimTime>) -> TimeWindow {
    for session in std::iter::once(first).chain(second) {
        let changes = session.all_changes().into_iter();
        for change in changes.filter(|it| SimTime::ZERO < it.from) {
            times.push(change.from);
            times.extend(change.to.filter(|&it| it != SimTime::NEVER));
        }

        let tracks = session.insight().lanes.iter().flat_map(|it| it.tracks());
        let periods = tracks.flat_map(|it| it.periods.all());
        // Clients that connect, and groups that form, are only late.
        let periods = periods.filter(|it| it.impact == Impact::Problem || STARTED < it.to);
        times.extend(periods.flat_map(|it| [it.from, it.to]));
    }

    let end = first.now();
    let incident = times.iter().min().zip(times.iter().max());
    let whole = TimeWindow {
        from: SimTime::ZERO,
        to: end,
    };
    incident.map_or(whole, |(&from, &to)| framed(from, to.min(end), end))
}

/// An incident with a margin on each side, unless that saves less than the incident lasts.
fn framed(from: SimTime, to: SimTime, end: SimTime) -> TimeWindow {
    let length = to.since(from);
    let margin = MARGIN.max(SimSpan::from_nanos(length.as_nanos() / 4));
    let slack = length + margin.times(3);
    let whole_seconds = |at: SimTime| SimTime::from_seconds(at.as_millis() / 1_000);

    TimeWindow {
        from: if slack < from.since(SimTime::ZERO) {
            whole_seconds(from - margin)
        } else {
            SimTime::ZERO
        },
        to: if slack < end.since(to) {
            whole_seconds(to + margin)
        } else {
            end
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_healthy_stretch_is_left_out_only_if_it_dwarfs_the_incident() {
        // An incident of 20 s has margins of 10 s, and a slack of 20 s + 3 × 10 s.
        for (incident, end, expected) in [
            ([15, 35], 60, [0, 60]),
            ([15, 35], 85, [0, 85]),
            ([15, 35], 86, [0, 45]),
            ([50, 70], 100, [0, 100]),
            ([51, 71], 1_800, [41, 81]),
            // Longer ones have a quarter of their length.
            ([600, 800], 1_800, [550, 850]),
        ] {
            let [from, to] = incident.map(SimTime::from_seconds);
            let window = framed(from, to, SimTime::from_seconds(end));
            assert_eq!(
                [window.from, window.to],
                expected.map(SimTime::from_seconds)
            );
        }
    }
}
