//! The log view's rows about readers: what each isolation level gets, and where each group is.

use super::{Need, Picture};
use crate::insight::observation::names;
use crate::kafka::settings::IsolationLevel;
use crate::sim::log::transactions::lane::RunKind;
use crate::sim::log::transactions::producer_states::Fate;
use crate::text::number::count;
use crate::tui::panel::partition_log::entry::{Content, Entry};
use crate::tui::panel::partition_log::log::{Reader, length};
use crate::tui::style::text;
use crate::tui::style::theme::Theme;

impl Picture<'_> {
    /// What a consumer of this isolation level gets of each entry.
    pub(super) fn visibility(&mut self, isolation: IsolationLevel) {
        let view = &self.log.view;
        let styles = self.theme.styles;
        if !self.log.partition.has_transactions() || !self.is_close_up() {
            return;
        }
        let is_strict = isolation == IsolationLevel::ReadCommitted;
        let strip = self.words(|entry| {
            let (word, style) = match (entry.content, entry.run) {
                (Content::Gap | Content::Nothing, _) | (_, RunKind::Marker(..)) => return None,
                _ if view.high_watermark <= entry.offsets.start => ("waits", styles.text.dim),
                _ if is_strict && view.last_stable_offset <= entry.offsets.start => {
                    ("blocked", styles.tone.warn)
                }
                (_, RunKind::Records(_, Fate::Aborted)) if is_strict => {
                    ("skips", styles.text.plain)
                }
                (_, RunKind::Records(_, Fate::Aborted | Fate::Open)) => ("sees", styles.tone.warn),
                _ => ("sees", styles.tone.good),
            };
            Some((word.to_owned(), style))
        });
        let is_aborted = |entry: &Entry| matches!(entry.run, RunKind::Records(_, Fate::Aborted));
        let differs =
            self.entries().any(is_aborted) || self.log.blocker.is_some_and(|open| open.is_stuck());
        self.push(Need::evidence_if(differs), isolation_name(isolation), strip);
    }

    /// A group's position, what it has skipped and what it has yet to read.
    pub(super) fn reader(&mut self, reader: &Reader) {
        let log = self.log;
        let axis = &self.axis;
        let Theme { styles, glyphs, .. } = self.theme;
        let config = log.scene.config();
        let progress = reader.progress;
        let name = text::visible(names::group(config, reader.group));
        let mut strip = self.strip();
        let Some(offset) = progress.position.or(progress.committed) else {
            strip.put(0, "has no offset here", styles.text.dim);
            return self.push(Need::Context, &name, strip);
        };
        let x = axis.x(offset);
        let watermark = axis.x(log.view.high_watermark);
        strip.fill(axis.x(reader.first)..x, glyphs.ahead, styles.text.dim);
        strip.fill(x..watermark, glyphs.free, styles.text.dim);
        for gap in &reader.skipped {
            strip.fill(axis.cells(gap), glyphs.failed, styles.tone.bad);
        }
        let pointer = match offset {
            _ if offset < axis.offsets.start => glyphs.because,
            _ if offset > axis.offsets.end => glyphs.arrow,
            _ => glyphs.stable,
        };
        let skipped: u64 = reader.skipped.iter().map(length).sum();
        let lag = format!("lag {}", count(progress.lag().unwrap_or(0)));
        let (short, style) = match (skipped, reader.read_and_cut) {
            (1.., _) => (
                format!("skipped {}, {lag}", count(skipped)),
                styles.tone.bad,
            ),
            (_, read @ 1..) => (
                format!("had read {} truncated records", count(read)),
                styles.tone.bad,
            ),
            _ if x + 1 < watermark => (lag, styles.tone.warn),
            _ => (lag, styles.text.plain),
        };
        let mut long = format!("at {}", count(offset));
        if let Some(committed) = progress.committed.filter(|committed| *committed != offset) {
            long = format!("{long}, committed {}", count(committed));
        }
        let mut texts = vec![format!("{long}, {short}"), short];
        let member = progress
            .owner
            .and_then(|owner| config.consumers.get(owner.index()));
        if let Some(member) = member.filter(|_| log.partition.has_transactions()) {
            let level = isolation_name(member.settings.fetch.isolation);
            texts = [&texts[0], &texts[1]]
                .map(|text| format!("{level}, {text}"))
                .into_iter()
                .chain([texts[1].clone()])
                .collect();
        }
        if reader.read_and_cut > 0 && skipped == 0 {
            texts.push(format!("had read {}", count(reader.read_and_cut)));
        }
        strip.fill(x..x + 1, pointer, style);
        match reader.skipped.last() {
            Some(gap) => {
                // Beside the gap, the label would cover the position.
                let cells = axis.cells(gap);
                let short = format!("skipped {}", count(skipped));
                let fits = |text: &String| cells.start + text::width(text) + 6 <= cells.end;
                let text = texts.into_iter().rfind(fits).unwrap_or(short);
                strip.label(cells, &[text], style);
            }
            None => strip.label(x..x + 1, &texts, style),
        }
        let is_notable = skipped + reader.read_and_cut > 0 || x + 1 < watermark;
        self.push(Need::evidence_if(is_notable), &name, strip);
    }
}

const fn isolation_name(isolation: IsolationLevel) -> &'static str {
    match isolation {
        IsolationLevel::ReadCommitted => "read_committed",
        IsolationLevel::ReadUncommitted => "read_uncommitted",
    }
}
