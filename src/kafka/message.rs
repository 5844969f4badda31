//! The Java producer's exception messages for failed sends, and two messages of Kafka's tools.
//!
//! Invariants: messages are verbatim, including their typos; one that changed between releases
//! takes the version. Times are whole milliseconds, and partitions print as `topic-partition`.

use super::version::KafkaVersion;

/// The prefix that `kafka-topics.sh` prints before an exception's message (`TopicCommand`).
pub const TOPICS_COMMAND_ERROR: &str = "Error while executing topic command : ";

/// What `kafka-reassign-partitions.sh --execute` says while partitions move
/// (`ReassignPartitionsCommand`).
pub(crate) const REASSIGNMENT_EXISTS: &str = "Cannot execute because there is an existing partition \
    assignment.  Use --additional to override this and create a new partition assignment in \
    addition to the existing one. The --additional flag can also be used to change the throttle by \
    resubmitting the current reassignment.";

/// `ClusterAuthorizationException` of a batch (`Sender.failBatch`).
pub(crate) const NOT_IDEMPOTENT: &str = "The producer is not authorized to do idempotent sends";

/// `TopicAuthorizationException` of a batch, with its topic.
pub(crate) fn topic_not_authorized(topic: &str) -> String {
    format!("Not authorized to access topics: [{topic}]")
}

/// `IllegalStateException` of any call after `close()` (`KafkaProducer.throwIfProducerClosed`).
pub(crate) const PRODUCER_CLOSED: &str = "Cannot perform operation after producer has been closed";
/// `KafkaException` of the batches left over when the time for closing has passed
/// (`Sender.run`).
pub(crate) const CLOSED_FORCEFULLY: &str = "Producer is closed forcefully.";
/// How the message of a failed wait for memory begins before 3.1 (`BufferPool.allocate`).
pub(crate) const NO_MEMORY_BEFORE_3_1: &str =
    "Failed to allocate memory within the configured max blocking time";

/// `BufferExhaustedException` of a wait for memory (`BufferPool.allocate`).
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct BufferExhausted {
    /// The allocation asked for, in bytes.
    pub(crate) size_bytes: u64,
    /// What `send()` had left of `max.block.ms`, in ms; less than the setting after a wait for
    /// metadata.
    pub max_block_ms: u64,
    /// `buffer.memory`, in bytes.
    pub(crate) total_bytes: u64,
    /// Free bytes, without those that this waiter had gathered.
    pub(crate) available_bytes: u64,
    /// `batch.size`, in bytes.
    pub(crate) poolable_bytes: u64,
}

impl BufferExhausted {
    /// The exception's text.
    pub fn text(&self) -> String {
        let Self {
            size_bytes,
            max_block_ms,
            total_bytes,
            available_bytes,
            poolable_bytes,
        } = self;
        format!(
            "Failed to allocate {size_bytes} bytes within the configured max blocking time \
             {max_block_ms} ms. Total memory: {total_bytes} bytes. Available memory: \
             {available_bytes} bytes. Poolable size: {poolable_bytes} bytes"
        )
    }
}

/// `IllegalArgumentException` of an allocation above `buffer.memory` (`BufferPool.allocate`).
pub(crate) fn hard_limit_on_memory(size_bytes: u64, total_bytes: u64) -> String {
    format!(
        "Attempt to allocate {size_bytes} bytes, but there is a hard limit of {total_bytes} on \
         memory allocations."
    )
}

/// `TimeoutException` of a topic that metadata never listed (`KafkaProducer.waitOnMetadata`).
///
/// The number is the whole of `max.block.ms`.
pub(crate) fn topic_not_present(topic: &str, max_block_ms: u64) -> String {
    format!("Topic {topic} not present in metadata after {max_block_ms} ms.")
}

/// `TimeoutException` of an explicit partition that metadata never listed
/// (`KafkaProducer.waitOnMetadata`).
pub(crate) fn partition_not_present(
    topic: &str,
    partition: u32,
    partitions: u32,
    max_block_ms: u64,
) -> String {
    format!(
        "Partition {partition} of topic {topic} with partition count {partitions} is not present \
         in metadata after {max_block_ms} ms."
    )
}

/// `TimeoutException` of any wait for metadata in 2.1.0 (`KafkaProducer.waitOnMetadata`).
pub(crate) fn metadata_not_updated(max_block_ms: u64) -> String {
    format!("Failed to update metadata after {max_block_ms} ms.")
}

/// `KafkaException` of an explicit partition that the topic lacks, in 2.1.0.
pub(crate) fn partition_out_of_range(partition: u32, partitions: u32) -> String {
    format!(
        "Invalid partition given with record: {partition} is not in the range [0...{partitions})."
    )
}

/// `TimeoutException` of a batch older than `delivery.timeout.ms`
/// (`Sender.getExpiredInflightBatches`, `ProducerBatch`). 4.3 adds a sentence.
pub(crate) fn expiring(
    version: KafkaVersion,
    records: u32,
    topic_partition: &str,
    elapsed_ms: u64,
) -> String {
    let more = if version.at_least(4, 3) {
        ". The request has not been sent, or no server response has been received yet."
    } else {
        ""
    };
    format!(
        "Expiring {records} record(s) for {topic_partition}:{elapsed_ms} ms has passed since \
         batch creation{more}"
    )
}

/// `RecordTooLargeException` of a record above `max.request.size`
/// (`KafkaProducer.ensureValidRecordSize`).
///
/// `size_bytes` is the upper-bound estimate, not the true size.
pub(crate) fn larger_than_max_request_size(size_bytes: u64, max_request_size: u64) -> String {
    format!(
        "The message is {size_bytes} bytes when serialized which is larger than \
         {max_request_size}, which is the value of the max.request.size configuration."
    )
}

/// `RecordTooLargeException` of a record above `max.request.size`, before 2.5.
pub(crate) fn larger_than_maximum_before_2_5(size_bytes: u64) -> String {
    format!(
        "The message is {size_bytes} bytes when serialized which is larger than the maximum \
         request size you have configured with the max.request.size configuration."
    )
}

/// `RecordTooLargeException` of a record above `buffer.memory`
/// (`KafkaProducer.ensureValidRecordSize`).
pub(crate) fn larger_than_buffer_memory(size_bytes: u64) -> String {
    format!(
        "The message is {size_bytes} bytes when serialized which is larger than the total memory \
         buffer you have configured with the buffer.memory configuration."
    )
}

/// `SslAuthenticationException` of a rejected certificate, and the reason that a broker logs.
pub(crate) const SSL_HANDSHAKE_FAILED: &str = "SSL handshake failed";

/// `NetworkException` of a request whose connection closed (`Sender.completeBatch`).
pub(crate) fn disconnected(node: i32) -> String {
    format!("Disconnected from node {node}")
}

/// `TimeoutException` of a request that `request.timeout.ms` ended, and with it its connection
/// (`Sender.completeBatch`).
pub(crate) fn disconnected_due_to_timeout(node: i32) -> String {
    format!("Disconnected from node {node} due to timeout")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_buffer_exhausted_message_lists_requested_total_available_and_poolable_size() {
        let exhausted = BufferExhausted {
            size_bytes: 16_384,
            max_block_ms: 60_000,
            total_bytes: 33_554_432,
            available_bytes: 0,
            poolable_bytes: 16_384,
        };
        assert_eq!(
            exhausted.text(),
            "Failed to allocate 16384 bytes within the configured max blocking time 60000 ms. \
             Total memory: 33554432 bytes. Available memory: 0 bytes. Poolable size: 16384 bytes"
        );
    }

    #[test]
    fn missing_metadata_messages_name_the_topic_and_the_timeout() {
        assert_eq!(
            topic_not_present("events", 60_000),
            "Topic events not present in metadata after 60000 ms."
        );
        assert_eq!(
            partition_not_present("events", 12, 6, 60_000),
            "Partition 12 of topic events with partition count 6 is not present in metadata \
             after 60000 ms."
        );
    }

    #[test]
    fn since_4_3_the_batch_expiry_message_adds_that_it_is_unsent_or_has_no_response() {
        let old = expiring(KafkaVersion::new(4, 2, 0), 15, "events-3", 120_000);
        let new = expiring(KafkaVersion::new(4, 3, 0), 15, "events-3", 120_000);
        assert_eq!(
            old,
            "Expiring 15 record(s) for events-3:120000 ms has passed since batch creation"
        );
        assert_eq!(
            new.strip_prefix(&old),
            Some(". The request has not been sent, or no server response has been received yet.")
        );
    }

    #[test]
    fn records_are_too_large_for_a_request_or_for_the_whole_pool() {
        assert_eq!(
            larger_than_max_request_size(1_048_577, 1_048_576),
            "The message is 1048577 bytes when serialized which is larger than 1048576, which is \
             the value of the max.request.size configuration."
        );
        assert!(larger_than_buffer_memory(40).ends_with("with the buffer.memory configuration."));
        assert_eq!(
            hard_limit_on_memory(65_536, 32_768),
            "Attempt to allocate 65536 bytes, but there is a hard limit of 32768 on memory \
             allocations."
        );
    }

    #[test]
    fn a_timed_out_request_differs_from_a_lost_connection() {
        assert_eq!(disconnected(2), "Disconnected from node 2");
        assert_eq!(
            disconnected_due_to_timeout(2),
            "Disconnected from node 2 due to timeout"
        );
    }
}
