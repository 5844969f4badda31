//! Tests importing client configurations from the file formats that teams keep them in, with
//! `lint`, `new` and `config-file`.

mod frameworks;
mod moving;
mod python;
mod refusals;

use kdrill::kafka::settings::Acks;
use kdrill::sim::config::ClientConfig;

use crate::support::sandbox::{Printed, SECRET, Sandbox, fixtures};

/// `new` copies no address, so clients are compared with this one.
const ADDRESS: &str = "config.bootstrap.servers=kafka:9092";

fn client(sandbox: &Sandbox, file: &str) -> ClientConfig {
    let set = [
        &format!("producer.p.config-file={file}"),
        &format!("producer.p.{ADDRESS}"),
        "producer.p.load=[]",
    ];
    let loaded = sandbox.open("base.toml", &set);
    assert!(!format!("{loaded:?}").contains(SECRET), "{file}");
    loaded.config.producers[0].client.clone()
}

/// The first client of a scenario that `new` wrote.
fn first_client(sandbox: &Sandbox, file: &str) -> ClientConfig {
    let scenario = sandbox.open(file, &[]);
    let set = format!("producer.{}.{ADDRESS}", scenario.config.producers[0].name);
    sandbox.open(file, &[&set]).config.producers[0]
        .client
        .clone()
}

/// The client of a file with one producer, on which `lint`, `new` and `config-file` must agree.
#[track_caller]
fn agreed(name: &str, text: &str) -> (ClientConfig, Printed) {
    let sandbox = Sandbox::of("import");
    sandbox.write(name, text);
    let client = client(&sandbox, name);
    for (flag, file) in [("", "refers.toml"), ("--inline", "copies.toml")] {
        sandbox.run(&format!("new --properties {name} {flag} -o {file}"), 0);
        assert_eq!(sandbox.open(file, &[]).config.producers.len(), 1, "{file}");
        assert_eq!(first_client(&sandbox, file), client, "{file}");
    }
    let acks = match client.acks() {
        Some(Acks::None) => "acks=0:",
        Some(Acks::Leader) => "acks=1:",
        _ => "acks=all:",
    };
    (client, sandbox.lint(name).has(acks))
}

/// Every file in these two folders sets acks=1 and linger.ms=40, beside decoys.
#[test]
fn every_format_gives_the_same_client_in_lint_new_and_config_file() {
    for folder in ["import/java", "import/librdkafka"] {
        for file in fixtures(folder).read_dir().unwrap() {
            let sandbox = Sandbox::of(folder);
            let name = file.unwrap().file_name().into_string().unwrap();
            let client = client(&sandbox, &name);
            let read = match &client {
                ClientConfig::Java(it) => ("import/java", it.linger_ms),
                ClientConfig::Rdkafka(it) => ("import/librdkafka", it.linger_us / 1_000),
            };
            assert_eq!(
                (read, client.acks()),
                ((folder, 40), Some(Acks::Leader)),
                "{name}"
            );
            sandbox.lint(&name).has("acks=1:").has("40 ms");
            // A pipe has no extension to go by, and its settings are copied.
            sandbox.pipe(sandbox.read(&name), "new --properties - -o new.toml", 0);
            assert_eq!(first_client(&sandbox, "new.toml"), client, "{name}");
            sandbox.run("run new.toml --until 1s", 3);
            sandbox.run(&format!("check {name}"), 2);
        }
    }
}

#[test]
fn sizes_are_binary_and_other_clients_timeouts_are_ignored() {
    let sandbox = Sandbox::of("import/java");
    for file in [
        "spring.yml",
        "spring.properties",
        "connect.properties",
        "client.log",
        "compose.log",
    ] {
        let client = client(&sandbox, file);
        let it = client.java().unwrap();
        assert_eq!(
            (
                it.batch_size,
                it.buffer_memory,
                it.request_timeout_ms,
                client.transactional_id()
            ),
            (64 << 10, 8 << 20, 10_000, None),
            "{file}"
        );
    }
}

#[test]
fn lint_says_what_it_detected_assumed_and_ignored() {
    let sandbox = Sandbox::of("import/java");
    sandbox
        .lint("spring.yml")
        .has("read as Spring Boot YAML")
        .has("retries=4")
        .has("`spring.kafka.producer.linger-ms` does not reach the client");
    sandbox.lint("compose.log").has("Java client 3.6.1");
    sandbox
        .lint("quarkus.properties")
        .has("`new-orders` of new-orders, audit (")
        .has("Quarkus itself sets acks=1");
    sandbox
        .lint("service.env")
        .has("not settings of this producer: DB_RETRIES");
    assert_eq!(
        sandbox
            .lint("placeholders.properties")
            .out
            .matches("has a placeholder")
            .count(),
        4
    );
    assert!(
        !sandbox
            .pipe("compression.type=lz4", "lint -", 0)
            .out
            .contains("note")
    );
    sandbox
        .pipe(
            b"# gr\xf6\xdfe\nacks=1",
            "lint - --rate 20k --value-bytes 2KiB",
            1,
        )
        .has("acks=1:")
        .has("20000 records/s with values of 2048 bytes");
}

#[test]
fn flags_override_detection() {
    let sandbox = Sandbox::of("import/java");
    sandbox
        .lint("quarkus.properties --profile dev")
        .has("acks=0:");
    sandbox
        .lint("quarkus.properties --section audit")
        .has("linger.ms (5 ms)");
    sandbox
        .lint("streams.properties --config-format properties")
        .has("linger.ms (1 ms)");
    sandbox
        .lint("service.env --client librdkafka")
        .has("with librdkafka");
}

#[test]
fn profiles_come_from_documents_and_neighbouring_files() {
    let sandbox = Sandbox::of("import");
    sandbox
        .lint("application.yml")
        .has("batches of 16.0 KiB")
        .has("transactional.id shop-0");
    sandbox
        .lint("application.yml --profile prod,eu")
        .has("batches of 128 KiB")
        .has("retries=7");
    sandbox
        .lint("application.yml --profile prod,test")
        .has("batches of 16.0 KiB");
    sandbox
        .run("lint application.yml --profile prd", 2)
        .has("unknown profile `prd`");
}

#[test]
fn lint_rejects_a_file_without_producer_settings() {
    let sandbox = Sandbox::of("import");
    assert_eq!(
        sandbox
            .run("lint server.properties", 2)
            .has("a broker's configuration")
            .out,
        ""
    );
    assert_eq!(
        sandbox
            .pipe("lingerms=3", "lint -", 2)
            .has("did you mean linger.ms?")
            .out,
        ""
    );
    sandbox
        .run(
            "run base.toml --set producer.p.config-file=server.properties",
            2,
        )
        .has("this is a broker's configuration");
}

#[test]
fn values_of_older_clients_get_a_hint_at_the_version() {
    let sandbox = Sandbox::of("import");
    for (line, version) in [
        (
            "partitioner.class=org.apache.kafka.clients.producer.internals.DefaultPartitioner",
            "3.9",
        ),
        ("client.dns.lookup=default", "2.8"),
    ] {
        sandbox
            .pipe(line, "new --properties -", 2)
            .has(&format!("--version {version}"));
        sandbox.pipe(line, &format!("new --properties - --version {version}"), 0);
    }
}

#[test]
fn keys_that_are_not_simulated_get_a_note_in_files_and_in_commands() {
    let sandbox = Sandbox::of("import");
    for set in [
        "topic.t.config.segment.jitter.ms=0",
        "topic.t.config.message.timestamp.before.max.ms=1",
        "cluster.config.num.network.threads=1",
        "cluster.config.background.threads=2",
        "cluster.config.log.dirs=/data",
        "producer.p.config.bootstrap.servers=a:1",
        r#"timeline=[{at="1s",do="broker config 1 max.connections=9"}]"#,
    ] {
        sandbox
            .run(&format!("run base.toml --set '{set}'"), 0)
            .has("accepted, but not simulated");
    }
    let unlimited = sandbox.open("base.toml", &["topic.t.config.retention.bytes=-2"]);
    assert_eq!(
        unlimited.config.topics[0]
            .existing
            .as_ref()
            .unwrap()
            .settings
            .retention_bytes,
        None
    );
}
