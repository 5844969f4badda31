//! Completes a rehearsal's debrief with the summary and the timeline that a report has.

use super::summary::{Style, SummaryTable};
use super::timeline::Timeline;
use crate::experiment::replay::attempt::{Purpose, TestedAttempt};
use crate::rehearsal::debrief::comparison::Outcome;
use crate::rehearsal::debrief::{Debrief, Rendered};
use crate::session::Session;

/// What the dashboard's sheet has in a terminal of 80 columns.
const COLUMNS: usize = 74;
const FILE_COLUMNS: usize = 110;

impl Session {
    /// The whole debrief, beside the runs without a response and with the reference.
    #[doc(hidden)]
    pub fn compared_debrief(&self) -> Option<Debrief> {
        let mut debrief = self.told_debrief()?;
        debrief.comparison.extend(self.other_runs());
        Some(debrief)
    }

    /// [`Self::compared_debrief`] without the other runs.
    pub(crate) fn told_debrief(&self) -> Option<Debrief> {
        let survey = self.survey_at_verdict()?;
        let TestedAttempt { findings, proofs } =
            TestedAttempt::of(self, &survey, Purpose::Timeline);
        let mut debrief = self.debrief_with(self.handover_with(&survey, &proofs))?;

        let summary = self.run_summary();
        let timeline = Timeline::of_attempt(self, &findings);
        let table = SummaryTable::of(self, &summary).marked_by(&timeline);
        let text = |timeline: &Timeline, columns| {
            let lines = timeline.lines(columns, false).into_iter();
            lines.map(|(_, line)| line + "\n").collect()
        };
        debrief.comparison = vec![Outcome::of(
            "this attempt",
            &debrief,
            &summary,
            self.simulation().config(),
        )];
        debrief.summary = Some(Rendered {
            json: table.json(),
            text: table.debrief_text(COLUMNS),
            sheet_text: table.figures_text(COLUMNS),
            wide_text: table.debrief_text(FILE_COLUMNS),
            brief_text: table.brief_text(Style::default()),
        });
        debrief.timeline = Some(Rendered {
            json: serde_json::to_value(&timeline).unwrap_or_default(),
            text: text(&timeline, COLUMNS),
            sheet_text: text(&timeline, COLUMNS),
            wide_text: text(&timeline, FILE_COLUMNS),
            brief_text: text(&timeline.commands(), COLUMNS),
        });
        Some(debrief)
    }
}
