//! Tests importing clusters from the output of Kafka's tools and from deployment manifests.

use kdrill::scenario::Scenario;
use kdrill::session::{Memory, Session};
use kdrill::sim::config::ExistingTopic;
use serde_json::json;

use crate::support::sandbox::{SECRET, Sandbox};
use crate::support::seconds;

fn imported(arguments: &str) -> (Sandbox, Scenario) {
    let sandbox = Sandbox::of("import");
    sandbox.run(&format!("new {arguments} -o new.toml"), 0);
    assert!(!sandbox.read("new.toml").contains(SECRET));
    let loaded = sandbox.open("new.toml", &[]);
    (sandbox, loaded)
}

fn orders(loaded: &Scenario) -> &ExistingTopic {
    loaded
        .config
        .topics
        .iter()
        .find(|it| it.name == "orders")
        .and_then(|it| it.existing.as_ref())
        .expect("the topic")
}

fn replicas(loaded: &Scenario) -> Vec<Vec<u32>> {
    orders(loaded)
        .replicas
        .iter()
        .map(|list| {
            list.iter()
                .map(|it| loaded.config.brokers[it.index()].id)
                .collect()
        })
        .collect()
}

#[test]
fn killing_two_brokers_of_an_imported_cluster_takes_the_right_partitions_offline() {
    let (sandbox, loaded) = imported("--properties application.yml --describe topics.txt");
    assert_eq!(replicas(&loaded), [[11, 13], [12, 14], [13, 11], [14, 12]]);
    let mut session = Session::open(loaded, Memory::ForwardsOnly);
    let _ = session.advance_to(seconds(5.0), u64::MAX);
    session.command("broker kill 11").unwrap();
    session.command("broker kill 13").unwrap();
    session.save(Some(&sandbox.path("saved.toml"))).unwrap();
    let report = sandbox.run("run saved.toml --format json", 1).json();
    let leaders = [0, 1, 2, 3].map(|it| &report["partitions"][format!("orders-{it}")]["leader"]);
    // Partition 3 keeps its described leader, which is not the preferred one.
    assert_eq!(json!(leaders), json!([null, 12, null, 12]));
    assert!(report["partitions"]["orders-1"]["last_stable_offset"].as_u64() > Some(0));
}

#[test]
fn a_listing_reads_the_same_in_every_layout_and_encoding() {
    let sandbox = Sandbox::of("import");
    let text = sandbox.read("topics.txt");
    let expected = sandbox
        .pipe(&text, "new --describe -", 0)
        .has(r#"config.cleanup.policy = "compact,delete""#)
        .has(r#"topic = "orders" # guessed"#)
        .has(r#"config.min.insync.replicas = "2""#)
        .out;
    let windows = format!("\u{feff}{}", text.replace('\n', "\r\n"));
    for variant in [
        text.replace(": ", ":").replace("  ", "\t").into_bytes(),
        windows.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        windows.into_bytes(),
    ] {
        assert_eq!(sandbox.pipe(variant, "new --describe -", 0).out, expected);
    }
}

#[test]
fn an_import_notes_where_it_departs_from_the_topic_listing_and_rejects_bad_input() {
    let sandbox = Sandbox::of("import");
    let new = |count, rest, code| {
        sandbox.pipe(
            format!(
                "Topic: t PartitionCount: {count} Configs:\nTopic: t Partition: 0 Leader: {rest}"
            ),
            "new --describe -",
            code,
        )
    };
    new(24, "1 Replicas: 1,2 Isr: 1,2", 0)
        .has("partitions = 24")
        .has("24 partitions stated and 1 listed");
    new(1, "none Replicas: 1,2 Isr: 2 Offline: 1,2", 0)
        .has("partition 0 had no leader; the scenario starts healthy");
    for rest in [
        "1 Replicas: 1,2,3 Isr: 1,2 Adding Replicas: 3 Removing Replicas:",
        "1 Replicas: 1,2,3,4 Isr: 1,2 Offline: Observers: 3,4",
    ] {
        new(1, rest, 0)
            .has("replication-factor = 2 replicas = [ [1, 2], ]")
            .has("are omitted");
    }
    new(1, "1 Replicas: 1,", 2).has("line 2: the line is cut off");
    sandbox
        .pipe("hello", "new --describe -", 2)
        .has("unknown format");
    sandbox
        .run("new --describe topics.txt --topic order", 2)
        .has("unknown topic `order`");
}

#[test]
fn kcat_and_strimzi_describe_topics() {
    for file in ["kcat.txt", "kcat.json"] {
        assert_eq!(
            replicas(&imported(&format!("--describe {file}")).1),
            [[5, 2], [1, 5]]
        );
    }
    let (_, loaded) = imported("--describe strimzi.yaml");
    let topic = orders(&loaded);
    assert_eq!(
        (
            loaded.config.brokers.len(),
            topic.replicas.len(),
            topic.replicas[0].len(),
            topic.settings.min_insync_replicas
        ),
        (4, 8, 3, 2)
    );
}

#[test]
fn node_pools_replace_the_replicas_of_a_kafka_resource() {
    let pool = |name: &str, replicas: u32, roles: &str| {
        format!(
            "kind: KafkaNodePool\nmetadata: {{ name: {name} }}\n\
             spec: {{ replicas: {replicas}, roles: [{roles}] }}\n---\n"
        )
    };
    let kafka = |state: &str| {
        format!(
            "kind: Kafka\nmetadata:\n  name: shop\n  annotations: {{ {state} }}\n\
             spec: {{ kafka: {{ replicas: 5 }} }}\n"
        )
    };
    let sandbox = Sandbox::of("import");
    let pools = pool("a", 3, "controller, broker") + &pool("b", 1, "broker");
    sandbox.write("pools.yaml", pools + &pool("c", 3, "controller"));
    sandbox.write("on.yaml", kafka("strimzi.io/node-pools: enabled"));
    sandbox.write("off.yaml", kafka("strimzi.io/node-pools: disabled"));
    sandbox.write("plain.yaml", kafka(""));
    let cases = [
        ("pools.yaml on.yaml", 4, "ignores `spec.kafka.replicas`"),
        ("plain.yaml pools.yaml", 4, "ignores `spec.kafka.replicas`"),
        ("pools.yaml pools.yaml", 4, "Strimzi"),
        ("pools.yaml off.yaml", 5, "node pools are ignored"),
        ("plain.yaml", 5, "Strimzi"),
    ];
    for (index, (files, brokers, note)) in cases.into_iter().enumerate() {
        let name = format!("{index}.toml");
        sandbox
            .run(&format!("new --describe {files} -o {name}"), 0)
            .has(note);
        assert_eq!(
            sandbox.open(&name, &[]).config.brokers.len(),
            brokers,
            "{files}"
        );
    }
}

#[test]
fn a_broker_variable_counts_only_if_the_image_turns_it_into_a_kafka_key() {
    let sandbox = Sandbox::of("import");
    let cases = [
        ("KAFKA_MIN_INSYNC_REPLICAS", 2, "a Compose file"),
        ("KAFKA_CFG_MIN_INSYNC_REPLICAS", 2, "a Compose file"),
        (
            "KAFKA_MIN_IN_SYNC_REPLICAS",
            1,
            "into `min.in.sync.replicas`",
        ),
        (
            "KAFKA_MIN__INSYNC_REPLICAS",
            1,
            "into `min_insync.replicas`",
        ),
        (
            "KAFKA_CFG_MININSYNC_REPLICAS",
            1,
            "write KAFKA_CFG_MIN_INSYNC_REPLICAS",
        ),
    ];
    for (variable, min_isr, note) in cases {
        let environment = format!("KAFKA_NODE_ID: 1, KAFKA_NUM_IO_THREADS: 8, {variable}: 2");
        sandbox.write(
            "compose.yml",
            format!("services:\n  k:\n    environment: {{ {environment} }}"),
        );
        let line = format!("new --describe compose.yml --topic orders -o {variable}.toml");
        sandbox.run(&line, 0).has(note);
        let made = sandbox.open(&format!("{variable}.toml"), &[]);
        assert_eq!(
            orders(&made).settings.min_insync_replicas,
            min_isr,
            "{variable}"
        );
        let set = ["cluster.config-file=compose.yml", "topic.t.name=orders"];
        let referring = sandbox.open("base.toml", &set);
        assert_eq!(
            orders(&referring).settings.min_insync_replicas,
            min_isr,
            "{variable}"
        );
    }
}

#[test]
fn broker_files_groups_and_several_producers_combine() {
    let (sandbox, loaded) = imported(
        "--describe topics.txt server.properties groups.txt --properties application.yml --properties application-eu.yml",
    );
    let config = &loaded.config;
    assert_eq!(
        (
            config.producers.len(),
            config.groups[0].name.as_str(),
            config.consumers.len()
        ),
        (2, "billing", 2)
    );
    assert_eq!(
        [0, 1].map(|it| config.brokers[it].rack.as_deref()),
        [Some("east"), None]
    );
    for it in [
        &loaded,
        &sandbox.open("base.toml", &["cluster.config-file=server.properties"]),
    ] {
        let settings = &it.config.brokers[2].settings;
        assert_eq!(
            (
                settings.replication.lag_time_max_ms,
                settings.topic_defaults.retention_ms
            ),
            (12_000, Some(5 * 60_000))
        );
    }
}

#[test]
fn two_offset_listings_give_each_partition_its_traffic() {
    for client in ["java", "librdkafka"] {
        let (sandbox, _) = imported(&format!(
            "--client {client} --describe topics.txt --offsets offsets-1.txt offsets-2.txt --interval 1m"
        ));
        let report = sandbox
            .run(
                "run new.toml --set timeline=[] --set scenario.duration=60s --format json",
                0,
            )
            .json();
        for (partition, expected) in [42_000.0_f64, 12_000.0, 6_000.0, 0.0]
            .into_iter()
            .enumerate()
        {
            let records = report["partitions"][format!("orders-{partition}")]["records_in"]
                .as_f64()
                .unwrap();
            // Four standard deviations of a binomial count over 60,000 records.
            assert!(
                (records - expected).abs() <= 4.0 * (expected * (1.0 - expected / 60_000.0)).sqrt(),
                "{client} {partition}: {records}"
            );
        }
        sandbox
            .run("new --offsets offsets-2.txt offsets-1.txt --interval 1m", 2)
            .has("earlier file first");
    }
}

#[test]
fn inconsistent_replicas_are_refused() {
    let sandbox = Sandbox::of("import");
    for (set, message) in [
        ("replicas=[[1,2,9]]", "unknown broker 9"),
        ("replicas=[[1,1,2]]", "duplicate broker"),
        ("replicas=[[1]]", "contradicts"),
        ("replicas=[[1,2,3],[]]", "at least one replica"),
        ("initial-leaders=[1,1,1,1]", "4 entries for 3"),
    ] {
        sandbox
            .run(&format!("run base.toml --set topic.t.{set}"), 2)
            .has(message);
    }
}

#[test]
fn invented_clients_get_the_protocol_of_the_listener() {
    let sandbox = Sandbox::of("import");
    sandbox.write(
        "broker.properties",
        "node.id=1\nlisteners=SASL_SSL://:9094\n",
    );
    let _written = sandbox.run(
        "new --describe broker.properties groups.txt -o team.toml",
        0,
    );
    let report = sandbox.run("run team.toml --format json", 0).json();
    assert!(sandbox.read("team.toml").contains("config.listeners = "));
    assert!(report["totals"]["records_acked"].as_u64() > Some(0));
    assert!(!report["warnings"].to_string().contains("security.protocol"));
}

#[test]
fn a_merged_scenario_runs_like_the_original_and_hides_secrets() {
    let sandbox = Sandbox::of("observed");
    let worker = sandbox.read("connect-worker.properties");
    let secret = "producer.ssl.key.password=S3CRET\n";
    sandbox.write("connect-worker.properties", worker + secret);
    let child = "extends = 'connect-task-dies.toml'\nset = ['scenario.seed=5']\n";
    sandbox.write("child.toml", child);
    let merged = sandbox.run("show --merged child.toml", 0).out;
    assert!(!merged.contains("config-file") && !merged.contains("extends"));
    sandbox.write("merged.toml", merged);
    let [original, copy] = ["child", "merged"].map(|name| {
        sandbox
            .run(&format!("run {name}.toml --format json"), 0)
            .json()
    });
    assert_eq!(original["seed"], 5);
    assert_eq!(original["digest"], copy["digest"]);
}
