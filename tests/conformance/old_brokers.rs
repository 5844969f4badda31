//! Conformance with real brokers 3.3 to 3.9: features, defaults, transaction verification and
//! `min.insync.replicas`.

use kdrill::kafka::config::{DefaultValue, Modelling, broker};
use kdrill::kafka::transaction::TransactionVersion;
use kdrill::kafka::version::KafkaVersion;
use kdrill::scenario::{self, Overrides, Paint, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::config::MovedLeader;
use kdrill::sim::fact::Fact;
use serde_json::Value;

use crate::comparison::Comparison;
use crate::golden;

/// The first Produce version with `CurrentLeader` (KIP-951).
const PRODUCE_WITH_HINTS: u64 = 10;
/// The first `EndTxn` version of transaction version 2 (KIP-890).
const END_TXN_OF_VERSION_2: u64 = 5;

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("old-brokers");
    let compare = |(release, real): (&String, &Value)| {
        let comparison = Comparison::new(golden.path(release), "brokers 3.3 to 3.9");
        let comparison = defaults(comparison, release, &real["defaults"]);
        let comparison = features(comparison, release, real);
        let comparison = late_write(comparison, release, &real["late_write"]);
        min_isr(comparison, release, &real["min_isr"])
    };
    golden.cases.iter().map(compare).collect()
}

/// Runs two brokers of a release with these topics, producers and timeline.
fn run(release: &str, rest: &str) -> Session {
    let text = format!(
        "[scenario]\ntitle = \"old\"\nduration = \"20s\"\nkafka = \"{release}\"\n\
         [cluster]\nbrokers = 2\nconfig.transaction.state.log.replication.factor = 1\n\
         config.transaction.state.log.min.isr = 1\n\
         config.transaction.state.log.num.partitions = 1\n{rest}"
    );
    let name = release.to_owned();
    let loaded = scenario::open(Source::Text { name, text }, &Overrides::default())
        .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
    let mut session = Session::open(loaded, Memory::ForwardsOnly);
    let _ = session.advance_to(session.end(), u64::MAX);
    session
}

/// Every simulated key that the real broker lists with its default.
fn defaults(comparison: Comparison, release: &str, real: &Value) -> Comparison {
    let version: KafkaVersion = release.parse().expect("a release");
    let mut recorded = Vec::new();
    let mut simulated = Vec::new();
    for key in broker::table().filter(|key| key.modelling == Modelling::Modelled) {
        let Some(value) = real[key.name].as_str() else {
            continue;
        };
        recorded.push(format!("{}={value}", key.name));
        simulated.push(match key.default(version) {
            DefaultValue::Text(text) if key.is_known_to(version) => format!("{}={text}", key.name),
            _ => format!("{} has no default", key.name),
        });
    }
    let mut comparison = comparison.list("defaults", &recorded, &simulated);
    for name in [
        "transaction.partition.verification.enable",
        "producer.id.expiration.ms",
    ] {
        let is_known = broker::find(name).is_some_and(|key| key.is_known_to(version));
        let is_listed = real[name].is_string();
        comparison = comparison.text(
            format!("has {name}"),
            is_listed.to_string(),
            is_known.to_string(),
        );
    }
    comparison
}

fn features(comparison: Comparison, release: &str, real: &Value) -> Comparison {
    let mut session = run(
        release,
        "[[topic]]\nname = \"t\"\nreplication-factor = 1\n[[producer]]\nname = \"idle\"",
    );
    let output = session
        .command("kafka-features.sh describe")
        .expect("it answers");
    let without_epochs = |text: &str| -> Vec<String> {
        let lines = text.lines().filter_map(|line| line.split("Epoch:").next());
        lines.map(str::to_owned).collect()
    };
    let config = session.simulation().config();
    let has =
        |api: &str, version| (real["api_versions"][api].as_u64() >= Some(version)).to_string();
    comparison
        .list(
            "kafka-features.sh",
            &without_epochs(real["features"].as_str().unwrap_or_default()),
            &without_epochs(&output),
        )
        .text(
            "leader hints",
            has("Produce", PRODUCE_WITH_HINTS),
            (config.moved_leader == MovedLeader::Named).to_string(),
        )
        .text(
            "transaction version 2",
            has("EndTxn", END_TXN_OF_VERSION_2),
            (config.transactions.version == TransactionVersion::Two).to_string(),
        )
}

/// The request and its retry are held until after the abort.
fn late_write(comparison: Comparison, release: &str, real: &Value) -> Comparison {
    let session = run(
        release,
        r#"
        [[topic]]
        name = "late"
        replicas = [[2]]
        [[producer]]
        name = "late"
        version = "4.3"
        config.transactional.id = "late"
        config.request.timeout.ms = 2000
        config.delivery.timeout.ms = 4000
        config.linger.ms = 0
        script = [
            { do = "init_transactions" },
            { do = "begin_transaction" },
            { do = "produce late value=v partition=0 await=true" },
            { at = "5s", do = "produce late value=v partition=0 await=true" },
            { do = "abort_transaction" },
        ]
        [[timeline]]
        at = "4.9s"
        do = "request delay Produce 8s"
        [[timeline]]
        at = "6s"
        do = "request delay Produce 8s"
        "#,
    );
    offsets(comparison, ("late write", real), &session)
}

fn min_isr(mut comparison: Comparison, release: &str, real: &Value) -> Comparison {
    let topics = [("one_replica", "[[1]]"), ("stopped_follower", "[[1, 2]]")];
    for (topic, replicas) in topics {
        let producer = |acks: &str, at: u32| {
            format!(
                "[[producer]]\nname = \"acks-{acks}\"\nversion = \"4.3\"\n\
                 config = {{ acks = \"{acks}\", retries = 0, enable.idempotence = false }}\n\
                 script = [{{ at = \"{at}s\", do = \"produce t value=v await=true\" }}]\n"
            )
        };
        let session = run(
            release,
            &format!(
                "[[topic]]\nname = \"t\"\nreplicas = {replicas}\nconfig.min.insync.replicas = 2\n\
                 [[timeline]]\nat = \"1s\"\ndo = \"broker stop 2\"\n{}{}",
                producer("1", 10),
                producer("all", 11),
            ),
        );
        for (index, acks) in ["acks=1", "acks=all"].into_iter().enumerate() {
            let mut entries = session.insight().log().entries();
            let error = entries.find_map(|entry| match &entry.first.fact {
                Fact::BatchFailed {
                    producer,
                    exception,
                    ..
                } if producer.index() == index => Some(exception.class.name()),
                _ => None,
            });
            let recorded = real[topic][acks]
                .as_str()
                .and_then(|it| it.rsplit('.').next());
            let name = format!("{topic}: {acks}");
            comparison = comparison.text(name, recorded.unwrap_or_default(), error.unwrap_or("ok"));
        }
        comparison = offsets(comparison, (topic, &real[topic]), &session);
    }
    comparison
}

fn offsets(comparison: Comparison, (name, real): (&str, &Value), session: &Session) -> Comparison {
    let view = &session.simulation().partition_views()[0];
    comparison.text(
        format!("{name}: high watermark and last stable offset"),
        format!("{}, {}", real["high_watermark"], real["last_stable"]),
        format!("{}, {}", view.high_watermark, view.last_stable_offset),
    )
}
