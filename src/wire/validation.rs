//! Validates the keys and timestamps of real clients' records, as Kafka's `LogValidator` does.

use std::ops::RangeInclusive;

use kafka_protocol::messages::produce_response::BatchIndexAndErrorMessage;

use super::batch::Batch;
use super::context::text;
use super::records::{Summary, summarize};
use crate::kafka::error::ErrorCode;
use crate::kafka::settings::{TimestampType, TopicSettings};

/// The most invalid records that one response names.
const NAMED_MAX: usize = 10_000;
const NO_TIMESTAMP: i64 = -1;

/// Why a whole batch is rejected.
pub(super) struct Invalid {
    pub(super) error: ErrorCode,
    /// The invalid records, for which clients raise a different exception than for the rest.
    pub(super) records: Vec<BatchIndexAndErrorMessage>,
}

/// Validates the batches of one request.
pub(super) struct Validator {
    /// Milliseconds since the Unix epoch.
    now: i64,
    names_left: usize,
}

impl Validator {
    pub(super) const fn new(now: i64) -> Self {
        Self {
            now,
            names_left: NAMED_MAX,
        }
    }

    /// Validates a batch. Records are parsed only if the topic or the batch header requires it.
    pub(super) fn check(
        &mut self,
        batch: &Batch,
        (topic, partition): (&str, i32),
        settings: &TopicSettings,
    ) -> Option<Invalid> {
        let allowed = self.allowed(settings);
        let needs_key = settings.cleanup_policy.compacts();
        let is_late_or_early = |it| it != NO_TIMESTAMP && !allowed.contains(&it);
        // The header does not have the lowest timestamp.
        let is_suspect = *allowed.start() > 0
            || is_late_or_early(batch.first_timestamp)
            || is_late_or_early(batch.max_timestamp);
        if !needs_key && !is_suspect {
            return None;
        }
        let mut error = None;
        let mut records = Vec::new();
        for (index, Summary { timestamp, has_key }) in (0..).zip(summarize(batch)?) {
            let lacks_key = needs_key && !has_key;
            if lacks_key {
                error.get_or_insert(ErrorCode::InvalidRecord);
            } else if is_late_or_early(timestamp) {
                error = Some(ErrorCode::InvalidTimestamp);
            } else {
                continue;
            }
            if self.names_left == 0 {
                continue;
            }
            self.names_left -= 1;
            let message = if lacks_key {
                format!(
                    "Compacted topic cannot accept message without key in topic partition \
                     {topic}-{partition}"
                )
            } else {
                format!(
                    "Timestamp {timestamp} of message with offset {index} is out of range. The \
                     timestamp should be within [{}, {}]",
                    allowed.start(),
                    allowed.end()
                )
            };
            let record = BatchIndexAndErrorMessage::default().with_batch_index(index);
            records.push(record.with_batch_index_error_message(Some(text(&message))));
        }
        error.map(|error| Invalid { error, records })
    }

    fn allowed(&self, settings: &TopicSettings) -> RangeInclusive<i64> {
        match settings.timestamp_type {
            TimestampType::LogAppendTime => i64::MIN..=i64::MAX,
            TimestampType::CreateTime => {
                let earliest = self
                    .now
                    .saturating_sub_unsigned(settings.timestamp_before_max_ms);
                earliest
                    ..=self
                        .now
                        .saturating_add_unsigned(settings.timestamp_after_max_ms)
            }
        }
    }
}
