//! What changed since the last look, in lines: events, warnings, alerts, steps, expectations
//! and captions.

use crate::insight::events::kind::{Severity, severity};
use crate::insight::events::message::sentence;
use crate::insight::warning::Standing;
use crate::sim::time::SimTime;
use crate::tui::panel::caption::prefix;
use crate::tui::render::cue::{News, What};
use crate::tui::render::scene::Scene;
use crate::tui::style::text;

/// Events of one look at most: nobody listens to a storm of retries.
const EVENTS_MAX: usize = 20;

/// What was told so far.
#[derive(Debug, Default)]
pub(super) struct Changes {
    news: News,
    facts: u64,
    occurrences: usize,
    /// By warning: how often it was raised, and its standing.
    warnings: Vec<(usize, Standing)>,
}

impl Changes {
    /// The lines since the last call, each with its moment.
    pub(super) fn take(&mut self, scene: &Scene<'_>) -> Vec<String> {
        let mut changes = self.events(scene);
        changes.extend(self.warnings(scene));
        for cue in self.news.take(scene) {
            let kind = match cue.what {
                What::Fact(_) => continue,
                What::Fired(_) | What::Resolved(_) => "",
                What::Step(_) => "step: ",
                What::Judged(..) => "expectation: ",
            };
            changes.push((cue.at, format!("{kind}{}", cue.words(scene))));
        }
        for (at, caption) in self.news.take_captions(scene) {
            changes.push((
                at,
                format!("caption: {}{}", prefix(scene.session), caption.say),
            ));
        }
        changes
            .iter()
            .map(|(at, words)| {
                format!(
                    "{} {}",
                    scene.session.clock().time(*at),
                    text::visible(words)
                )
            })
            .collect()
    }

    /// New lines of the event log above the everyday; what only repeats a line is no change.
    fn events(&mut self, scene: &Scene<'_>) -> Vec<(SimTime, String)> {
        let log = scene.session.insight().log();
        let told = std::mem::replace(&mut self.facts, log.seen());
        let mut before = log.seen();
        let fresh = log.entries().rev().take_while(|entry| {
            before -= entry.count;
            told <= before
        });
        let fresh: Vec<_> = fresh
            .map(|entry| &entry.first)
            .filter(|one| severity(&one.fact) != Severity::Info && !scene.hides(one.at, &one.fact))
            .collect();
        let oldest = fresh.iter().rev().take(EVENTS_MAX);
        let mut lines: Vec<_> = oldest
            .map(|one| (one.at, sentence(&one.fact, scene.config())))
            .collect();
        let printed = std::mem::replace(&mut self.occurrences, log.occurrences_seen());
        let rows = log.occurrences(printed).filter(|row| !scene.hides_row(row));
        lines.extend(rows.map(|row| (row.at, row.event.text(scene.config()))));
        if EVENTS_MAX < fresh.len() {
            lines.push((
                scene.now(),
                format!("and {} more events", fresh.len() - EVENTS_MAX),
            ));
        }
        lines
    }

    fn warnings(&mut self, scene: &Scene<'_>) -> Vec<(SimTime, String)> {
        let warnings = scene.session.insight().warnings();
        let now = warnings
            .with_history()
            .map(|(it, history)| (history.count, it.standing));
        let before = std::mem::replace(&mut self.warnings, now.collect());
        let mut lines = Vec::new();
        if scene.is_secret() {
            return lines;
        }
        for (index, (warning, history)) in warnings.with_history().enumerate() {
            let (count, standing) = before.get(index).copied().unwrap_or((0, Standing::Past));
            if count != history.count {
                let period = history.latest();
                lines.push((period.first, format!("warning: {}", period.text)));
            }
            if warning.standing == Standing::Past && (count, standing) != self.warnings[index] {
                let (text, last) = (&warning.text, warning.last);
                lines.push((scene.now(), format!("cleared: {text} (as of {last})")));
            }
        }
        lines
    }
}
