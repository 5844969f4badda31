//! Tests that `kdrill new --describe` understands a deployment's files, or refuses them.

use kdrill::kafka::version::KafkaVersion;
use kdrill::scenario::Scenario;

use crate::support::sandbox::{Printed, SECRET, Sandbox};

const STRIMZI: &str = "apiVersion: kafka.strimzi.io/v1beta2";

/// Imports files that are given as names and texts.
fn import(files: &[(&str, &str)]) -> (Printed, String, Scenario) {
    let sandbox = Sandbox::empty();
    for (name, text) in files {
        sandbox.write(name, text);
    }
    let names: Vec<_> = files.iter().map(|it| it.0).collect();
    let printed = sandbox.run(
        &format!("new -o new.toml --describe {}", names.join(" ")),
        0,
    );
    let text = sandbox.read("new.toml");
    assert!(!text.contains(SECRET) && !printed.err.contains(SECRET));
    (printed, text, sandbox.open("new.toml", &[]))
}

fn ids(loaded: &Scenario) -> Vec<u32> {
    loaded.config.brokers.iter().map(|it| it.id).collect()
}

fn min_isr(loaded: &Scenario) -> Vec<u64> {
    let brokers = loaded.config.brokers.iter();
    brokers
        .map(|it| it.settings.topic_defaults.min_insync_replicas.into())
        .collect()
}

fn states(text: &str, version: KafkaVersion) -> bool {
    text.contains(&format!("\nkafka = \"{version}\"\n"))
}

#[test]
fn another_format_is_refused_alone_and_skipped_among_several() {
    let cases = [
        (
            "cfk.yaml",
            "apiVersion: platform.confluent.io/v1beta1\nkind: Kafka\nspec: { replicas: 6 }",
            "Confluent for Kubernetes",
        ),
        (
            "t.yaml",
            "apiVersion: kafka.banzaicloud.io/v1alpha1\nkind: KafkaTopic\nmetadata: { name: t }\nspec: { partitions: 3 }",
            "other than Strimzi",
        ),
        (
            "excerpt.yaml",
            "kind: KafkaTopic\nmetadata: { name: t }\nspec: { partitionCount: 3 }",
            "other than Strimzi",
        ),
        (
            "values.yaml",
            "shop:\n  kafka:\n    message.max.bytes: 20000000",
            "Helm values",
        ),
        (
            "chart.yaml",
            "kafka:\n  image: bitnami/kafka\n  replicaCount: 5",
            "Helm values",
        ),
        (
            "hosts.yml",
            "kafka_broker:\n  hosts: { a: { broker.id: 1 } }",
            "Ansible",
        ),
        (
            "kustomization.yaml",
            "resources: [kafka.yaml]",
            "a kustomization",
        ),
        (
            "user.yaml",
            "apiVersion: kafka.strimzi.io/v1\nkind: KafkaUser",
            "[[quota]]",
        ),
        (
            "app.yml",
            "services:\n  app:\n    environment: [KAFKA_MESSAGE_MAX_BYTES=9]",
            "without a recognizable Kafka broker",
        ),
        (
            "worker.properties",
            "bootstrap.servers=a:1\nlisteners=http://:8083",
            "a client's configuration",
        ),
        ("empty.properties", "", "unknown format"),
    ];
    let sandbox = Sandbox::of("import");
    for (name, text, seems) in cases {
        sandbox.write(name, text);
        sandbox.run(&format!("new --describe {name}"), 2).has(seems);
    }
    let names = cases.map(|it| it.0).join(" ");
    let among = sandbox.run(&format!("new --describe {names} topics.txt"), 0);
    assert_eq!(among.err.matches(": skipped: ").count(), cases.len());
    let rest: Vec<_> = among
        .out
        .lines()
        .filter(|it| !it.contains(": skipped: "))
        .collect();
    let alone = sandbox.run("new --describe topics.txt", 0).out;
    assert_eq!(rest, alone.lines().collect::<Vec<_>>());
}

#[test]
fn a_compose_file_gives_its_brokers_and_no_other_service() {
    let compose = format!(
        "services:
  control:
    image: confluentinc/cp-kafka:7.8.1
    environment: {{ KAFKA_NODE_ID: 1, KAFKA_PROCESS_ROLES: controller }}
  a.example.com:
    image: confluentinc/cp-kafka:7.8.1
    env_file: more.env
    environment: [KAFKA_NODE_ID=2, 'KAFKA_MIN_INSYNC_REPLICAS=${{ISR:-2}}', TOKEN_A={SECRET}]
  b:
    image: confluentinc/cp-kafka:7.8.1
    environment: {{ KAFKA_NODE_ID: 5, KAFKA_NUM_IO_THREADS: $THREADS }}
  setup:
    image: confluentinc/cp-kafka:7.8.1
    command: kafka-topics --create --topic orders
    environment: {{ KAFKA_BROKER_ID: ignored, KAFKA_ZOOKEEPER_CONNECT: ignored }}
  app:
    environment: {{ KAFKA_MESSAGE_MAX_BYTES: 9 }}
  ui:
    image: provectuslabs/kafka-ui
    environment: {{ KAFKA_BROKER_ID: 9 }}"
    );
    let (printed, text, loaded) = import(&[("compose.yml", &compose)]);
    assert_eq!((ids(&loaded), min_isr(&loaded)), (vec![2, 5], vec![2, 1]));
    assert!(states(&text, KafkaVersion::new(3, 8, 0)) && !text.contains("message.max"));
    printed
        .has("controller-only nodes are left out")
        .has("they create: app, setup, ui")
        .has("are missing: env_file")
        .has("TOKEN_A, num.io.threads (a placeholder without a default)");
}

#[test]
fn each_image_has_its_own_version_and_variables() {
    let environment = "KAFKA_MIN_INSYNC_REPLICAS: 2, KAFKA_CREATE_TOPICS: 'orders:5:2'";
    for (image, minor, expected_min_isr, topic) in [
        ("apache/kafka:3.8.0", 8, 2, "events"),
        ("docker.io/bitnami/kafka:3.6-debian-11", 6, 1, "events"),
        ("wurstmeister/kafka:2.13-2.8.1", 3, 2, "orders"),
    ] {
        let compose = format!(
            "services:\n  k: {{ image: '{image}', deploy: {{ replicas: 2 }}, environment: {{ {environment} }} }}"
        );
        let (_, text, loaded) = import(&[("compose.yml", &compose)]);
        assert!(states(&text, KafkaVersion::new(3, minor, 0)), "{text}");
        assert_eq!(min_isr(&loaded), [expected_min_isr; 2], "{image}");
        assert_eq!(loaded.config.topics[0].name, topic);
    }
}

#[test]
fn a_stateful_set_takes_settings_from_its_command_and_a_config_map() {
    let manifests = "apiVersion: apps/v1
kind: StatefulSet
spec:
  replicas: 4
  volumeClaimTemplates: [{ spec: { resources: { requests: { storage: 1Gi } } } }]
  template:
    spec:
      volumes: [{ configMap: { name: broker } }]
      containers:
        - command: [kafka-server-start.sh, server.properties, --override, min.insync.replicas=3]
---
apiVersion: v1
kind: ConfigMap
metadata: { name: broker }
data:
  server.properties: |
    process.roles=broker,controller
    controller.quorum.voters=0@a:9093,1@b:9093,2@c:9093
    min.insync.replicas=2
    num.partitions=7";
    let (printed, text, loaded) = import(&[("kafka.yaml", manifests)]);
    assert_eq!(
        (ids(&loaded), min_isr(&loaded)),
        (vec![0, 1, 2, 3], vec![3; 4])
    );
    assert!(text.contains("controllers = [0, 1, 2]\n") && text.contains("partitions = 7"));
    printed.has("spec.volumeClaimTemplates");
}

#[test]
fn strimzi_settings_are_imported_or_listed_as_not_imported() {
    let kafka = format!(
        "{STRIMZI}
kind: Kafka
spec:
  kafka:
    replicas: 4
    rack: {{ topologyKey: zone }}
    authorization: {{ type: simple }}
    storage: {{ type: persistent-claim, size: 100Gi }}
    listeners: [{{ name: a, port: 9092, tls: true, authentication: {{ type: scram-sha-512 }} }}]
    quotas: {{ producerByteRate: 1000 }}
    futureKey: {{ password: {SECRET} }}"
    );
    let (printed, text, loaded) = import(&[("kafka.yaml", &kafka)]);
    printed.has("not imported: Kafka spec.kafka.futureKey, Kafka spec.kafka.quotas");
    for line in [
        "disk-size = \"100GiB\"",
        "config.authorizer.class.name = ",
        "config.security.protocol = \"SASL_SSL\"",
        "config.sasl.mechanism = \"SCRAM-SHA-512\"",
    ] {
        assert!(text.contains(&format!("\n{line}")), "{line}");
    }
    // Round robin over four brokers in three racks would put two replicas in one rack.
    let config = &loaded.config;
    for replicas in &config.topics[0].existing.as_ref().unwrap().replicas {
        let [a, b, c] = [0, 1, 2].map(|it| &config.brokers[replicas[it].index()].rack);
        assert!(a != b && b != c && a != c);
    }
    let sandbox = Sandbox::of("import");
    sandbox
        .pipe(kafka, "new --describe - --properties application.yml", 0)
        .has("app cannot connect: it uses");
}

#[test]
fn guessed_broker_ids_and_version_are_consistent_with_the_broker_files() {
    let quorum = "process.roles=broker,controller\ncontroller.quorum.voters=4@a:1,6@b:1,8@c:1";
    for (files, expected) in [
        (vec![format!("node.id=6\n{quorum}")], vec![4, 6, 8]),
        (
            vec!["broker.id=1\ndefault.replication.factor=4".to_owned()],
            vec![1, 2, 3, 4],
        ),
        (
            vec!["broker.id=7".to_owned(), "broker.id=9".to_owned()],
            vec![7, 9],
        ),
        (
            vec![
                "node.id=1\nprocess.roles=controller".to_owned(),
                "node.id=2".to_owned(),
            ],
            vec![2, 3, 4],
        ),
    ] {
        let names = ["a.properties", "b.properties"].into_iter();
        let files: Vec<_> = names.zip(files.iter().map(String::as_str)).collect();
        let (printed, _, loaded) = import(&files);
        assert_eq!(ids(&loaded), expected);
        printed.has("no input gives the number of brokers");
    }
    let (_, text, _) = import(&[("a.properties", "broker.id=1\nzookeeper.connect=z:2181")]);
    assert!(
        text.contains("kafka = \"3.9\""),
        "Kafka 4 has no ZooKeeper mode"
    );
}

#[test]
fn a_startup_log_gives_the_broker_and_its_version() {
    let log = "INFO KafkaConfig values:\n\tbroker.id = 7\n\tmin.insync.replicas = 2\n\tnode.id = -1\n\
               INFO Kafka version: 7.6.0-ccs";
    let (_, text, loaded) = import(&[("server.log", log)]);
    assert_eq!(
        (ids(&loaded), min_isr(&loaded)),
        (vec![1, 2, 7], vec![2; 3])
    );
    assert!(states(&text, KafkaVersion::new(3, 6, 0)));
}

#[test]
fn contradictory_descriptions_are_refused() {
    let kafka = |name| {
        format!(
            "{STRIMZI}\nkind: Kafka\nmetadata: {{ name: {name} }}\nspec: {{ kafka: {{ replicas: 1 }} }}\n---\n"
        )
    };
    let topic =
        format!("{STRIMZI}\nkind: KafkaTopic\nmetadata: {{ name: t }}\nspec: {{ replicas: 3 }}");
    let service = "{ environment: { KAFKA_NODE_ID: 1 } }";
    let sandbox = Sandbox::empty();
    for (text, message) in [
        (kafka("a") + &kafka("b"), "several Kafka clusters (a, b)"),
        (
            kafka("a") + &topic,
            "topic t has 3 replicas, but the cluster has 1 broker",
        ),
        (
            format!("services:\n  a: {service}\n  b: {service}"),
            "two brokers have the id 1",
        ),
        (
            "broker.id=1\nbroker.id=2".to_owned(),
            "give each broker its own file",
        ),
    ] {
        sandbox.pipe(text, "new --describe -", 2).has(message);
    }
}

#[test]
fn a_described_topic_wins_over_its_declaration_in_either_order() {
    let declaration = format!(
        "{STRIMZI}\nkind: KafkaTopic\nmetadata: {{ name: t }}
spec: {{ partitions: 12, replicas: 1, config: {{ min.insync.replicas: 1, retention.ms: 5 }} }}"
    );
    let description =
        "Topic: t PartitionCount: 1 ReplicationFactor: 2 Configs: min.insync.replicas=2
Topic: t Partition: 0 Leader: 1 Replicas: 1,2 Isr: 1,2\n";
    let declared = ("t.yaml", &*declaration);
    let described = ("t.txt", description);
    let alone = import(&[described]).2;
    for files in [[declared, described], [described, declared]] {
        let (printed, _, loaded) = import(&files);
        printed.has("different partitions, replication factor, min.insync.replicas, retention.ms");
        assert_eq!(loaded.config.topics, alone.config.topics);
    }
    let unset = description.replace("min.insync.replicas=2", "");
    for text in [
        format!("{declaration}\n---\n{}", declaration.replace("12", "6")),
        format!("{description}{unset}"),
        format!("{unset}{description}"),
    ] {
        let printed = Sandbox::empty().pipe(text, "new --describe -", 2);
        printed.has("topic t is given twice");
    }
}

#[test]
fn only_a_referenced_config_map_applies_to_a_workload() {
    let workload = "apiVersion: apps/v1\nkind: StatefulSet\nmetadata: { name: k, namespace: a }
spec: { replicas: 3, template: { spec: { containers: [{ image: apache/kafka, envFrom: [{ configMapRef: { name: used } }] }] } } }";
    for (metadata, expected) in [
        ("name: used", 2),
        ("name: used, namespace: b", 1),
        ("name: old, namespace: a", 1),
    ] {
        let map = format!(
            "apiVersion: v1\nkind: ConfigMap\nmetadata: {{ {metadata} }}
data: {{ KAFKA_MIN_INSYNC_REPLICAS: '2', KAFKA_LOG_RETENTION_HOURS: '1', KAFKA_NUM_PARTITIONS: '2' }}"
        );
        let (printed, _, loaded) = import(&[("map.yaml", &map), ("kafka.yaml", workload)]);
        assert_eq!(min_isr(&loaded), [expected; 3], "{metadata}");
        assert_eq!(printed.err.contains("is skipped"), expected == 1);
    }
}

#[test]
fn strimzi_resources_of_another_namespace_are_skipped() {
    let resource = |kind, metadata, spec| {
        format!("{STRIMZI}\nkind: {kind}\nmetadata: {{ {metadata} }}\nspec: {spec}\n---\n")
    };
    let pool = "{ replicas: 2, roles: [broker, controller] }";
    let parts = [
        resource("KafkaNodePool", "name: p, namespace: a", pool),
        resource("KafkaNodePool", "name: q", pool),
        resource(
            "KafkaNodePool",
            "name: p, namespace: b",
            "{ replicas: 5, roles: [broker] }",
        ),
        resource(
            "KafkaTopic",
            "name: foreign, namespace: b",
            "{ partitions: 1 }",
        ),
    ];
    let kafka = resource(
        "Kafka",
        "name: k, namespace: a",
        "{ kafka: { version: 3.9.0 } }",
    );
    let (printed, _, loaded) = import(&[("parts.yaml", &parts.concat()), ("k.yaml", &kafka)]);
    assert_eq!(ids(&loaded).len(), 4);
    assert!(loaded.config.topics.iter().all(|it| it.name != "foreign"));
    printed
        .has("KafkaNodePool p is skipped")
        .has("KafkaTopic foreign is skipped");
    for kafka in [String::new(), kafka.replace(", namespace: a", "")] {
        let printed = Sandbox::empty().pipe(parts.concat() + &kafka, "new --describe -", 2);
        printed.has("node pools are in several namespaces");
    }
    let own = resource("KafkaTopic", "name: own, namespace: a", "{ partitions: 1 }");
    let topics = own + &parts[3];
    let printed = Sandbox::empty().pipe(topics, "new --describe -", 0);
    printed.has("several namespaces (a, b)");
}
