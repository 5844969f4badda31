//! Tests importing kafka-python and aiokafka producers, with the defaults of `DEFAULT_CONFIG` and
//! `AIOKafkaProducer`.

use kdrill::kafka::settings::Acks;

use super::{agreed, first_client};
use crate::support::sandbox::Sandbox;

const UNLIMITED: u32 = 2_147_483_647;

fn kafka_python(comment: &str, arguments: &str) -> String {
    format!("# {comment}\nfrom kafka import KafkaProducer\nproducer = KafkaProducer({arguments})\n")
}

#[test]
fn the_defaults_of_kafka_python_depend_on_its_release() {
    let servers = "bootstrap_servers='a:9092'";
    for (comment, arguments, expected) in [
        (
            "kafka-python 2.0.2",
            servers,
            (Acks::Leader, false, 0, 30_000, 5),
        ),
        (
            "kafka-python==2.1.5",
            "request_timeout_ms=9000, retries=3",
            (Acks::Leader, false, 3, 9_000, 5),
        ),
        (
            "kafka-python 2.2",
            servers,
            (Acks::Leader, false, UNLIMITED, 120_000, 5),
        ),
        ("", "acks='all'", (Acks::All, false, UNLIMITED, 120_000, 5)),
        (
            "",
            "enable_idempotence=True",
            (Acks::All, true, UNLIMITED, 120_000, 1),
        ),
        (
            "kafka-python 3.0",
            servers,
            (Acks::All, true, UNLIMITED, 120_000, 5),
        ),
    ] {
        let (client, printed) = agreed("producer.py", &kafka_python(comment, arguments));
        let it = client.java().unwrap();
        assert_eq!(
            (
                it.acks,
                it.idempotence,
                it.retries,
                it.delivery_timeout_ms,
                it.max_in_flight
            ),
            expected,
            "{comment} {arguments}"
        );
        assert_eq!(it.linger_ms, 0);
        assert_eq!(
            printed.out.contains("assuming kafka-python"),
            comment.is_empty()
        );
        printed.has("with kafka-python");
    }
}

#[test]
fn the_version_names_the_release_of_kafka_python() {
    let sandbox = Sandbox::of("import");
    sandbox.write("p.py", kafka_python("", "bootstrap_servers='a:9092'"));
    sandbox
        .lint("p.py --version 1.4.7")
        .has("kafka-python 1.4.7")
        .has("no retries");
    sandbox.run("new --properties p.py --version 1.4.7 -o a.toml", 0);
    sandbox.run(
        "new --properties p.py --version 1.4.7 --inline -o b.toml",
        0,
    );
    assert_eq!(
        first_client(&sandbox, "a.toml"),
        first_client(&sandbox, "b.toml")
    );
    let changed = sandbox.open("a.toml", &["producer.app.config.linger.ms=20"]);
    let it = changed.config.producers[0].client.java().unwrap();
    assert_eq!((it.retries, it.delivery_timeout_ms), (0, 30_020));
}

#[test]
fn aiokafka_has_one_request_in_flight_and_expires_batches_unless_idempotent() {
    for (argument, expected) in [
        ("", (Acks::Leader, false, 40_000)),
        ("enable_idempotence=True", (Acks::All, true, 2_147_483_647)),
    ] {
        let text = format!(
            "from aiokafka import AIOKafkaProducer\n\
             p = AIOKafkaProducer(max_batch_size=65536, {argument})\n"
        );
        let (client, printed) = agreed("producer.py", &text);
        let it = client.java().unwrap();
        assert_eq!((it.acks, it.idempotence, it.delivery_timeout_ms), expected);
        assert_eq!(
            (it.batch_size, it.max_in_flight, it.request_timeout_ms),
            (65_536, 1, 40_000)
        );
        printed.has("with aiokafka");
    }
}

/// The report in <https://github.com/dpkp/kafka-python/issues/1827>.
#[test]
fn queued_batches_of_an_old_kafka_python_expire_after_the_request_timeout() {
    let sandbox = Sandbox::of("import");
    sandbox.write("p.py", kafka_python("", "bootstrap_servers='a:9092'"));
    let scenario = r#"
        scenario = { title = "Large messages expire", duration = "40s" }
        cluster = { brokers = 3 }
        topic = [{ name = "t", partitions = 8, replication-factor = 3 }]
        expect = [{ event = "batch-failed", first-at = "30s", within = "2s" }]
        [[producer]]
        name = "p"
        config-file = "p.py"
        version = "2.0.2"
        host-bandwidth = "700KB/s"
        load = [{ topic = "t", rate = "max", records = 500, value = { bytes = "100KB" } }]
    "#;
    sandbox.write("expiry.toml", scenario);
    sandbox.run("run expiry.toml --headless", 0);
    sandbox.run("run expiry.toml --headless --set producer.p.version=2.2", 1);
}

/// Source: `RecordAccumulator.ready` and `abort_expired_batches`, and `Sender._can_retry`.
#[test]
fn lint_states_the_backoff_and_expiry_of_kafka_python() {
    for (release, sends, has_timeout) in [("2.0.2", 6, false), ("2.3", 4, true)] {
        let text = kafka_python(&format!("kafka-python {release}"), "retries=5");
        let out = agreed("p.py", &text).1.out;
        let (explanation, _notes) = out.split_once("note:").unwrap();
        let words = explanation.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(words.contains("fails a batch after 500 ms"), "{words}");
        assert!(words.contains(&format!("at most {sends} times")), "{words}");
        assert_eq!(words.contains("delivery_timeout_ms"), has_timeout);
        assert!(!words.contains("delivery.timeout.ms") && !words.contains("TimeoutException"));
    }
}

#[test]
fn an_address_needs_no_port() {
    for servers in ["'localhost'", "['a', 'b:9093', '[::1]']"] {
        agreed(
            "p.py",
            &kafka_python("", &format!("bootstrap_servers={servers}")),
        );
    }
}
