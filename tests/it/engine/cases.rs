//! Tests that reproduce the symptoms of public Kafka incident reports with the simulated clients.
//!
//! The comment above each module lists its reports, what the test shows, and how the test differs
//! from the report. The numbers come from the tests, unless a comment attributes them to a report.

// The buffer pool runs out
//   https://github.com/dpkp/kafka-python/issues/985
//   Test: 1 KB records; the first exception comes `max.block.ms` after the call blocks.
//   Differences: Java replaces kafka-python, whose pool has the same design.
//
// Each awaited record waits for `linger.ms`
//   https://github.com/confluentinc/confluent-kafka-dotnet/issues/1334
//   Test: 5 s per record.
//   Differences: The test uses the Java client. The Go and librdkafka 0.9 cases are not modelled.
//
// `max.block.ms` applies to each record and attempt
//   https://github.com/logstash-plugins/logstash-integration-kafka/issues/85
//   Test: 3 records × 3 attempts × 60 s = 540 s.
//
// A record is too large despite compression
//   https://github.com/RedHatInsights/notifications-backend/pull/2263
//   Test: The client checks the uncompressed size, the broker the compressed size.
mod blocking;

// Retries wait for a dead leader
//   https://github.com/confluentinc/librdkafka/issues/1432
//   Test: No failures with an election after about 5 s.
//   Differences: kdrill models only the fixed client, not librdkafka before 2018.
//
// Timed-out requests cause duplicates
//   https://github.com/confluentinc/librdkafka/issues/1958
//   Test: Three lost responses to batches of 1,075 messages.
//   Differences: The test covers librdkafka, but not the Go client.
//
// `acks=1` loses records in a controlled shutdown
//   https://github.com/confluentinc/confluent-kafka-dotnet/issues/267
//   Test: 4 records/s; the records that the follower lacks are lost.
//
// Truncation after an unclean election
//   https://github.com/apache/kafka/pull/9533
//   Test: Logs end at 10, 5 and 2; 8 records are lost, or 3 with min ISR 2.
//
// The last in-sync replica loses its log tail
//   https://cwiki.apache.org/confluence/display/KAFKA/KIP-966%3A+Eligible+Leader+Replicas
//   Test: Records are lost on 4.0, but not with eligible leader replicas.
//
// `NOT_ENOUGH_REPLICAS` retries
//   https://github.com/Yolean/kubernetes-kafka/pull/134
//   Test: Four attempts, 102 ms apart; the backoff doubles since 3.7.
mod delivery;

// A consumer starts new partitions at `latest`
//   https://github.com/IBM/sarama/issues/1739
//   Test: 240,000 records are never consumed.
//
// Adding partitions moves keys and breaks their order
//   https://stackoverflow.com/questions/39608714
//   Test: 50% move from 4 to 8 partitions, 75% from 3 to 4, 83% from 10 to 12.
//
// Compaction skips the active segment
//   https://inoio.de/blog/2024/03/05/kafka-compaction-tuning/
//   Test: 10,000 keys; 38.6 MB stay uncompacted.
//   Differences: The test is a tenth of the reported size.
mod growing;

// Unpolled delivery reports fill the queue
//   https://github.com/confluentinc/librdkafka/issues/2247
//   Test: 48,000 messages/s of 2,557 bytes, with a tenth of the queue (209,715 KiB).
//   Differences: The report is about librdkafka 0.11. The full queue holds 839,844 messages of the
//   mean size; the report saw about 700,000 and does not give their sizes.
//
// Outstanding messages stay at the queue limit
//   https://github.com/redpanda-data/redpanda/issues/608
//   Test: The broker accepts 22,800 messages/s; doubling the queue does not help.
//   Differences: The test is a tenth of the reported size.
//
// The message limit is reached at 2% of the byte limit
//   https://github.com/confluentinc/librdkafka/issues/4018
//   Test: 100,000 messages of 155 bytes.
//   Differences: The test is a hundredth of the reported size. The report is about librdkafka
//   1.9.2.
//
// One slow broker takes the whole queue
//   https://github.com/confluentinc/librdkafka/issues/2677
//   Test: One of five brokers accepts 200 records/s; the total rate falls to five times that rate.
//   Differences: The test also runs with Java's buffer pool.
//
// An empty key is pinned or spread
//   https://github.com/confluentinc/librdkafka/issues/4510
//   Test: murmur2 picks partition 9 of 12; `consistent_random` spreads it.
//
// `flush()` under a long linger
//   https://github.com/confluentinc/confluent-kafka-dotnet/issues/1670
//   Test: `flush()` does not wait for a 20 s linger.
//   Differences: The bug and its 5 s limit predate librdkafka 2.12.
mod librdkafka;

// A later batch overtakes a retry
//   https://github.com/IBM/sarama/issues/2619
//   Test: Records 33 to 39 get offsets 0 to 6.
//   Differences: Current clients replace Go, Node and old librdkafka.
//
// A message expires in the middle of a sequence
//   https://github.com/confluentinc/confluent-kafka-dotnet/issues/704
//   Test: A 5 s timeout in a 6 s outage bumps the epoch.
//   Differences: Old librdkafka's behaviour is not modelled.
//
// The broker expires an idle producer's state
//   https://github.com/redpanda-data/redpanda/issues/22670
//   Test: Pauses of 590 s and 610 s against a 600 s expiry.
//   Differences: Redpanda and brokers before 2.4 are not modelled.
//
// `acks=1` loses unreplicated records
//   https://www.mail-archive.com/dev@kafka.apache.org/msg78372.html
//   Test: Exactly the unreplicated records are lost. No record is lost with `acks=all`.
//   Differences: Current clients reject idempotence with `acks=1`.
//
// Compression depends on records per batch
//   https://dev.to/eeldor/kafkas-real-compression-problem-is-batch-depth-515k
//   Test: 1,000 click events/s.
//   Differences: The test uses a sample of click events, for which a batch of two records already
//   saves a third of the bytes. With a modelled payload, a second record saves almost nothing.
//
// A byte-rate quota throttles a producer
//   https://docs.axonops.com/data-platforms/kafka/architecture/client-connections/throttling
//   Test: 15 MB/s against 10 MB/s is throttled for half a window.
mod limits;

// KIP-794 benchmark: one broker is 20 ms slower
//   https://cwiki.apache.org/confluence/pages/diffpagesbyversion.action
//   ?pageId=191336857&selectedPageVersions=17&selectedPageVersions=18
//   Test: 122,880 records of 512 bytes at 2,048/s.
//   Differences: Without adaptive partitioning, the slow broker gets half of the records, whereas
//   the KIP's draft gives it a third. Released clients switch partitions only when a batch is full.
//
// Sticky partitioning skews to 45/5/48/2%
//   https://insightshub.app/blog/kafka-sticky-partitioner-bug
//   Test: Two of four brokers are ten times slower; Java 3.2.
//   Differences: An upgrade removes the skew only with `linger.ms=5`, which is the default from
//   4.0.
//
// Rack-aware partitioning
//   https://github.com/apache/kafka/pull/19850
//   Test: Nine clients against three put three times the load on a rack.
mod partitions;

// Commit markers take offsets
//   https://github.com/risingwavelabs/risingwave/issues/24717
//   Test: Each transaction takes one extra offset in each partition.
//   Differences: kdrill models only newer consumers, which skip markers.
//
// A partition holds only aborted records
//   https://github.com/spring-projects/spring-kafka/issues/2590
//   Test: The consumer receives nothing and advances.
//   Differences: The test covers only a consumer that commits its position.
//
// Lag during an open transaction
//   https://github.com/softwaremill/klag-exporter/issues/104
//   Test: The lag is 1,463 records until the commit.
//
// `CONCURRENT_TRANSACTIONS` backoff limits throughput
//   https://github.com/apache/kafka/pull/3377
//   Test: Backoffs of 100 ms and 1 ms; librdkafka always waits 20 ms.
//
// Two services share a `transactional.id`
//   https://github.com/xtdb/xtdb/issues/5446
//   Test: They fence each other about once a second.
//   Differences: Transaction version 1.
//
// A `transactional.id` expires
//   https://github.com/micronaut-projects/micronaut-kafka/issues/542
//   Test: Only a new client recovers.
//   Differences: The test uses 70 minutes instead of seven days.
//
// A marker retry is rejected forever (KAFKA-19999)
//   https://github.com/apache/kafka/pull/21176
//   Test: Scenario `coordinator-dies-mid-markers`.
//   Differences: kdrill models only the fixed broker.
mod transactions;
