//! A partition log's segments: rolling by size and age, and deletion by retention.
//!
//! Source: `LogSegment.shouldRoll`, `UnifiedLog.deleteOldSegments`. Simplifications: a segment's
//! age follows its append times; `segment.jitter.ms` is 0; no index is ever full.

use std::collections::VecDeque;

use crate::kafka::settings::TopicSettings;
use crate::sim::time::{SimSpan, SimTime};

/// The segments of one log, oldest first; the last one is active.
#[derive(Clone, Debug, Default)]
pub(crate) struct Segments {
    list: VecDeque<Segment>,
}

/// One segment file of a log.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Segment {
    /// Offset of its first record.
    pub base_offset: u64,
    /// Bytes appended to it.
    pub bytes: u64,
    /// When its first batch was appended.
    pub first_at: SimTime,
    /// When its last batch was appended.
    pub last_at: SimTime,
}

/// A retention limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Retention {
    /// `retention.bytes`.
    Bytes,
    /// `retention.ms`.
    Time,
}

impl Segments {
    /// All of them, oldest first.
    pub fn list(&self) -> &VecDeque<Segment> {
        &self.list
    }

    /// Adds an appended batch to the active segment, or rolls a new one.
    pub(crate) fn note_append(
        &mut self,
        settings: &TopicSettings,
        (base_offset, bytes): (u64, u32),
        now: SimTime,
    ) {
        let bytes = u64::from(bytes);
        let age_max = SimSpan::from_millis(settings.segment_ms);
        if let Some(active) = self.list.back_mut()
            && active.bytes + bytes <= u64::from(settings.segment_bytes)
            && now.since(active.first_at) <= age_max
        {
            active.bytes += bytes;
            active.last_at = now;
            return;
        }
        self.list.push_back(Segment {
            base_offset,
            bytes,
            first_at: now,
            last_at: now,
        });
    }

    /// Follows a truncation of the log at `offset`.
    pub fn truncate(&mut self, offset: u64) {
        while self
            .list
            .back()
            .is_some_and(|last| last.base_offset >= offset)
        {
            self.list.pop_back();
        }
    }

    /// Forgets the segments that begin before an offset.
    pub(crate) fn drop_before(&mut self, offset: u64) {
        self.list.retain(|segment| segment.base_offset >= offset);
    }

    /// The new log start offset, if any segments exceed this limit. Whole segments are deleted,
    /// oldest first and only below the high watermark. That includes the active one.
    pub(crate) fn too_much(
        &self,
        limit: Retention,
        settings: &TopicSettings,
        (high_watermark, end_offset): (u64, u64),
        now: SimTime,
    ) -> Option<u64> {
        let bytes: u64 = self.list.iter().map(|segment| segment.bytes).sum();
        let mut over = match (limit, settings.retention_bytes) {
            (Retention::Bytes, limit) => bytes.saturating_sub(limit?),
            (Retention::Time, _) => 0,
        };
        let age_max = SimSpan::from_millis(settings.retention_ms.unwrap_or(u64::MAX));
        let mut starts_at = None;
        for (segment_index, segment) in self.list.iter().enumerate() {
            let next = self.list.get(segment_index + 1);
            let end = next.map_or(end_offset, |next| next.base_offset);
            let goes = match limit {
                Retention::Bytes => segment.bytes <= over,
                Retention::Time => {
                    settings.retention_ms.is_some() && now.since(segment.last_at) > age_max
                }
            };
            if !goes || end > high_watermark {
                break;
            }
            over = over.saturating_sub(segment.bytes);
            starts_at = Some(end);
        }
        starts_at
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Four segments of two batches of 400 bytes and ten records each, one batch a second.
    fn segments() -> (Segments, TopicSettings) {
        let settings = TopicSettings {
            segment_bytes: 1_000,
            ..TopicSettings::defaults()
        };
        let mut segments = Segments::default();
        for second in 0..8 {
            let now = SimTime::from_seconds(second);
            segments.note_append(&settings, (second * 10, 400), now);
        }
        (segments, settings)
    }

    fn starts_at(limit: Retention, change: fn(&mut TopicSettings), second: u64) -> Option<u64> {
        let (segments, mut settings) = segments();
        change(&mut settings);
        let now = SimTime::from_seconds(second);
        segments.too_much(limit, &settings, (80, 80), now)
    }

    #[test]
    fn a_segment_is_deleted_when_its_last_record_is_older_than_retention_ms() {
        let limited: fn(&mut TopicSettings) = |settings| settings.retention_ms = Some(5_000);
        assert_eq!(starts_at(Retention::Time, limited, 6), None);
        assert_eq!(starts_at(Retention::Time, limited, 7), Some(20));
        assert_eq!(starts_at(Retention::Time, limited, 9), Some(40));
    }

    #[test]
    fn time_retention_also_deletes_an_expired_active_segment() {
        let limited: fn(&mut TopicSettings) = |settings| settings.retention_ms = Some(5_000);
        assert_eq!(starts_at(Retention::Time, limited, 60), Some(80));
    }

    #[test]
    fn size_retention_deletes_a_segment_only_if_retention_bytes_remain() {
        let limited: fn(&mut TopicSettings) = |settings| settings.retention_bytes = Some(2_000);
        // 3,200 bytes: one segment of 800 goes, a second one would leave 1,600.
        assert_eq!(starts_at(Retention::Bytes, limited, 8), Some(20));
    }

    #[test]
    fn without_retention_limits_no_segment_is_deleted() {
        let unlimited: fn(&mut TopicSettings) = |settings| settings.retention_ms = None;
        assert_eq!(starts_at(Retention::Time, unlimited, 100), None);
        assert_eq!(starts_at(Retention::Bytes, unlimited, 100), None);
    }

    #[test]
    fn retention_keeps_segments_that_reach_beyond_the_high_watermark() {
        let (segments, settings) = segments();
        let limited = TopicSettings {
            retention_ms: Some(1),
            ..settings
        };
        let now = SimTime::from_seconds(100);
        let start = segments.too_much(Retention::Time, &limited, (45, 80), now);
        assert_eq!(start, Some(40));
    }
}
