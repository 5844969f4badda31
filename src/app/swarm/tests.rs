//! Tests of the checks of `kdrill swarm`: every invariant fires on a corrupted observation, and
//! exemptions cover only what they describe.

use strum::IntoEnumIterator;

use super::drive::Observed;
use super::exemption::Exemption;
use super::*;
use crate::kafka::transaction::TransactionResult;
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{Appended, Fact, Flow, Limit, Stamped};
use crate::sim::ids::ProducerIndex;
use crate::sim::view::{Content, LogBatch, ThreadState};

const JAVA: ProducerIndex = ProducerIndex(0);
const RDKAFKA: ProducerIndex = ProducerIndex(1);

const SCENARIO: &str = r#"
[scenario]
format = 1
title = "No faults"
duration = "20s"
[cluster]
brokers = 3
transaction-version = VERSION
[[topic]]
name = "events"
partitions = 1
replication-factor = 3
history = "batches"
config.min.insync.replicas = 2
[[producer]]
name = "java"
config.transactional.id = "txn"
[[producer.load]]
topic = "events"
rate = 2
records = 6
value = { bytes = 10 }
transaction = { records = 3 }
[[producer]]
name = "rdkafka"
client = "librdkafka"
config.enable.idempotence = true
[[producer.load]]
topic = "events"
rate = 1
records = 6
value = { bytes = 10 }
[[consumer]]
group = "billing"
topic = "events"
config.auto.offset.reset = "earliest"
config.isolation.level = "read_committed"
"#;

fn healthy(transaction_version: &str) -> (Config, Observed) {
    let text = SCENARIO.replace("VERSION", transaction_version);
    let source = Source::Text {
        name: "healthy".to_owned(),
        text,
    };
    let scenario = scenario::open(source, &Overrides::default())
        .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
    let run = drive::observe(&scenario.config, 1);
    assert_eq!(
        judge_observed(&scenario.config, &run, Ending::Healed)
            .0
            .broken,
        []
    );
    (Config::clone(&scenario.config), run)
}

fn log(run: &mut Observed) -> &mut Vec<LogBatch> {
    run.logs.values_mut().next().unwrap()
}

fn batches(run: &mut Observed, producer: ProducerIndex) -> impl Iterator<Item = &mut LogBatch> {
    log(run).iter_mut().filter(move |batch| {
        batch.producer == producer && !matches!(batch.stamp.content, Content::Marker(..))
    })
}

fn record(run: &mut Observed, producer: ProducerIndex, ordinal: usize) -> &mut audit::Record {
    &mut run.audit.producers[producer.index()].records[run.partitions[0].index.index()][ordinal]
}

/// Makes an acknowledged record one that no leader ever appended.
fn drop_record(run: &mut Observed, producer: ProducerIndex, ordinal: usize) {
    let record = record(run, producer, ordinal);
    record.copies = 0;
    record.was_appended = false;
}

/// Turns the producer's last batch into a duplicate of its first record.
fn duplicate(run: &mut Observed, producer: ProducerIndex, retries: u64) {
    batches(run, producer).last().unwrap().first_ordinal = 0;
    run.watch.producers[producer.index()].retries = retries;
}

/// The match is exhaustive, so a new invariant does not compile until it has a corruption here.
fn corrupt(invariant: Invariant, config: &Config, run: &mut Observed) -> Verdict {
    let partition = run.partitions[0].index;
    let at = run.simulation.now();
    let mut output = EventBatch::default();
    match invariant {
        Invariant::Conservation => record(run, JAVA, 0).acknowledged = 2,
        Invariant::ToldOnce => run.watch.producers[0].failed_callbacks = 1,
        Invariant::OffsetsGapless => log(run)[1].base_offset += 1,
        Invariant::HighWatermarkMonotone => run.partitions[0].high_watermark -= 1,
        Invariant::LastStableOffsetMonotone | Invariant::TransactionsEnd => {
            run.partitions[0].last_stable_offset -= 1;
        }
        Invariant::AcknowledgedStays | Invariant::LedgerAgrees => drop_record(run, JAVA, 0),
        Invariant::AtMostOnce | Invariant::CommittedOnce => duplicate(run, JAVA, 1),
        Invariant::TwiceOnlyIfRetried => duplicate(run, RDKAFKA, 0),
        Invariant::DuplicatesNamed => {
            let appended = Appended {
                producer: RDKAFKA,
                partition,
                first_ordinal: 6,
                records: 1,
                bytes: 80,
                base_offset: 14,
                at,
            };
            output.flows = vec![
                Flow::Appended(appended),
                Flow::Appended(Appended {
                    base_offset: 15,
                    ..appended
                }),
            ];
        }
        Invariant::OrderKept => batches(run, RDKAFKA).next().unwrap().first_ordinal = 5,
        Invariant::Atomicity | Invariant::OnlyCommittedRead => {
            for batch in log(run) {
                if let Content::Marker(result, _) = &mut batch.stamp.content {
                    *result = TransactionResult::Abort;
                }
            }
        }
        Invariant::OneOwnerPerEpoch => batches(run, RDKAFKA).last().unwrap().producer = JAVA,
        Invariant::Drained => record(run, JAVA, 5).acknowledged = 0,
        Invariant::ApplicationsDone => run.producers[0].threads[0].state = ThreadState::Working,
        Invariant::ClusterHealed => run.partitions[0].isr.truncate(2),
        Invariant::GroupsDone => run.groups[0].partitions[0].committed = Some(1),
        Invariant::EverythingRead => partition_watch(run).consumed[0].cut_below(1),
        Invariant::SameDigest => run.digest ^= 1,
        Invariant::TimePasses => {
            let fact = Fact::LimitReached {
                limit: Limit::EventsAtOneMoment,
            };
            output.facts.push(Stamped {
                at,
                rank: 0,
                number: 0,
                fact,
            });
        }
        Invariant::NoPanic => return catch_panic(|| panic!("injected")).0,
        Invariant::Loads => {
            return judge_plan(&Plan {
                cluster: "brokers = -1".to_owned(),
                ..draw(1)
            });
        }
    }
    run.ledger.observe_batch(&output);
    run.watch.observe(&output, &run.simulation);
    run.watch.check_offsets(&run.partitions, &run.simulation);
    judge_observed(config, run, Ending::Healed).0
}

fn partition_watch(run: &mut Observed) -> &mut watch::PartitionWatch {
    run.watch.partitions.values_mut().next().unwrap()
}

/// Whether the invariant fires, and how often the exemption applies.
fn result(run: &Observed, invariant: Invariant, exemption: Exemption) -> (bool, u64) {
    let (violations, coverage) = check::check(run, Ending::Healed);
    (
        violations.iter().any(|v| v.invariant == invariant),
        coverage.of(exemption).1,
    )
}

#[test]
fn every_invariant_fires_on_a_corrupted_observation() {
    let (config, run) = healthy("1");
    let silent = Invariant::iter().filter(|invariant| {
        let verdict = corrupt(*invariant, &config, &mut run.clone());
        verdict.broken.iter().all(|v| v.invariant != *invariant)
    });
    assert_eq!(silent.collect::<Vec<_>>(), []);
}

#[test]
fn a_failed_but_written_record_exempts_one_loss_in_version_1_only() {
    let loss = |run: &Observed| result(run, Invariant::AcknowledgedStays, Exemption::SequenceReuse);
    for (version, exempted) in [("1", 1), ("2", 0)] {
        let run = &mut healthy(version).1;
        let first = record(run, JAVA, 0);
        first.acknowledged = 0;
        first.failed = 1;
        drop_record(run, JAVA, 1);
        assert_eq!(loss(run), (exempted == 0, exempted));
        drop_record(run, JAVA, 2);
        assert_eq!(loss(run), (true, exempted));
    }
}

#[test]
fn an_implicit_ack_exempts_only_records_before_the_first_accepted_sequence() {
    let loss = |run: &Observed| result(run, Invariant::AcknowledgedStays, Exemption::ImplicitAck);
    let run = &mut healthy("2").1;
    let first = *batches(run, RDKAFKA).next().unwrap();
    log(run).retain(|batch| *batch != first);
    drop_record(run, RDKAFKA, 0);
    assert_eq!(loss(run), (true, 0));
    partition_watch(run).injected_errors = 1;
    assert_eq!(loss(run), (false, 1));
    drop_record(run, RDKAFKA, 4);
    assert_eq!(loss(run), (true, 1));
}

#[test]
fn an_out_of_sequence_producer_exempts_only_itself_in_version_1_only() {
    let fires = |run: &Observed, invariant| result(run, invariant, Exemption::OutOfSequence);
    for (version, exempted) in [("1", 1), ("2", 0)] {
        let run = &mut healthy(version).1;
        drop_record(run, JAVA, 0);
        record(run, JAVA, 5).acknowledged = 0;
        assert_eq!(fires(run, Invariant::Drained), (exempted == 0, exempted));
        record(run, RDKAFKA, 5).acknowledged = 0;
        run.groups[0].partitions[0].committed = Some(1);
        assert_eq!(fires(run, Invariant::Drained), (true, exempted));
        assert_eq!(fires(run, Invariant::GroupsDone), (true, exempted));
    }
}

#[test]
fn an_epoch_bump_exempts_only_duplicates_across_epochs() {
    let duplicates = |run: &Observed| result(run, Invariant::AtMostOnce, Exemption::EpochBump);
    let run = &mut healthy("2").1;
    duplicate(run, RDKAFKA, 1);
    run.watch.producers[RDKAFKA.index()].bumps = 1;
    assert_eq!(duplicates(run), (true, 0));
    batches(run, RDKAFKA).last().unwrap().stamp.epoch += 1;
    assert_eq!(duplicates(run), (false, 1));
}

#[test]
fn a_skipped_marker_exempts_only_its_partition_and_producer_id() {
    let text = include_str!("../../../tests/fixtures/observed/commit-offline-java.toml");
    let source = Source::Text {
        name: "skipped".to_owned(),
        text: text.to_owned(),
    };
    let scenario = scenario::open(source, &Overrides::default()).unwrap();
    let skipped = drive::observe(&scenario.config, 1);
    let fires = |run: &Observed, invariant| result(run, invariant, Exemption::SkippedMarker);
    assert_eq!(check::check(&skipped, Ending::Healed).0, []);
    assert_eq!(fires(&skipped, Invariant::Atomicity), (false, 2));

    // The transaction's other partition loses its marker.
    let run = &mut skipped.clone();
    log(run).retain(|batch| !matches!(batch.stamp.content, Content::Marker(..)));
    assert_eq!(fires(run, Invariant::Atomicity), (true, 2));

    // The skipped marker was another producer's.
    let run = &mut skipped.clone();
    let watch = run.watch.partitions.values_mut().last().unwrap();
    watch.skipped_markers = watch.skipped_markers.iter().map(|id| id + 1).collect();
    assert_eq!(fires(run, Invariant::Atomicity), (true, 0));
    assert_eq!(fires(run, Invariant::TransactionsEnd), (true, 0));
}

#[test]
fn the_help_names_every_exemption() {
    let help = exemptions_help();
    assert!(Exemption::iter().all(|exemption| help.contains(&format!("\n  {exemption} "))));
}
