//! Change detection for plain mode: formats the events, warnings, alerts, playbook steps,
//! expectations and captions that are new since the last poll, one line each.

use crate::insight::diagnosis::warning::Standing;
use crate::insight::observation::events::kind::{Severity, severity};
use crate::insight::observation::events::message::sentence;
use crate::sim::time::SimTime;
use crate::tui::cue::{News, What};
use crate::tui::scene::Scene;
use crate::tui::style::text;

/// The maximum events printed per poll, so that a retry storm does not flood the output.
const EVENTS_MAX: usize = 20;

/// Tracks what has already been printed.
#[derive(Debug, Default)]
pub(super) struct Changes {
    news: News,
    facts: u64,
    asides: usize,
    /// For each warning, how often it was raised and whether it is still active.
    warnings: Vec<(usize, Standing)>,
}

impl Changes {
    /// Returns the lines since the last call, each prefixed with its time.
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
            changes.push((at, format!("caption: {}", caption.say)));
        }
        changes
            .iter()
            .map(|(at, text)| {
                format!(
                    "{} {}",
                    scene.session.clock().time(*at),
                    text::visible(text)
                )
            })
            .collect()
    }

    /// New event log entries above info severity. Repeats of an existing entry are skipped.
    fn events(&mut self, scene: &Scene<'_>) -> Vec<(SimTime, String)> {
        let log = scene.session.insight().log();
        let reported = std::mem::replace(&mut self.facts, log.seen());
        let mut before = log.seen();
        let fresh = log.entries().rev().take_while(|entry| {
            before -= entry.count;
            reported <= before
        });
        let fresh: Vec<_> = fresh
            .map(|entry| &entry.first)
            .filter(|one| severity(&one.fact) != Severity::Info && !scene.hides(one.at, &one.fact))
            .collect();
        let oldest = fresh.iter().rev().take(EVENTS_MAX);
        let mut lines: Vec<_> = oldest
            .map(|one| (one.at, sentence(&one.fact, scene.config())))
            .collect();
        let printed = std::mem::replace(&mut self.asides, log.asides_seen());
        let rows = log
            .asides(printed)
            .filter(|row| !scene.hides(row.at, row.fact));
        lines.extend(rows.map(|row| (row.at, sentence(row.fact, scene.config()))));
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
            .all()
            .iter()
            .map(|it| (it.history.count, it.standing));
        let before = std::mem::replace(&mut self.warnings, now.collect());
        let mut lines = Vec::new();
        if scene.is_secret() {
            return lines;
        }
        for (index, warning) in warnings.all().iter().enumerate() {
            let history = &warning.history;
            let (count, standing) = before.get(index).copied().unwrap_or((0, Standing::Past));
            if count != history.count {
                let period = history.latest();
                lines.push((period.first, format!("warning: {}", period.text)));
            }
            if warning.standing == Standing::Past && (count, standing) != self.warnings[index] {
                let text = &warning.text;
                let last = warning.last;
                lines.push((scene.now(), format!("cleared: {text} (as of {last})")));
            }
        }
        lines
    }
}
