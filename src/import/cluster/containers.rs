//! Imports the brokers among the services of a Compose file and the containers of Kubernetes
//! workloads, with the Kafka version of their images.

use crate::compact::SortedSet;
use crate::import::config::placeholders::{Variables, shell_defaults};
use crate::import::document::Entry;
use crate::import::pattern;
use crate::kafka::version::KafkaVersion;

use super::manifests::Claim;
use super::nodes::replicated;
use super::object::Object;
use super::properties::{self, Prefix, variable};
use super::{Cluster, Topic, number};

/// The most services in a Compose file.
const SERVICES_MAX: usize = 500;

struct Container<'a> {
    name: &'a str,
    fields: &'a Object<'a>,
    environment: Vec<Entry>,
    replicas: Option<&'a str>,
}

/// Adds the brokers of a Compose file. False if this is none, or if it has no broker.
pub(super) fn compose(cluster: &mut Cluster, root: &Object<'_>) -> Result<bool, String> {
    // The first version of the format has its services at the top level.
    let (services, service) = if root.has("services.") {
        (
            root.below("services."),
            pattern!(r"^(.+?)\.(image$|build|extends|environment\.)"),
        )
    } else {
        (
            root.below(""),
            pattern!(r"^([^.]+)\.environment\.([0-9]+$|KAFKA_)"),
        )
    };
    let names = services
        .keys()
        .filter_map(|key| Some(service.captures(key)?.get(1)?.as_str()));
    let names: SortedSet<_> = names.collect();
    if names.len() > SERVICES_MAX {
        return Err(format!(
            "a Compose file has at most {SERVICES_MAX} services"
        ));
    }
    let mut others = Vec::new();
    let mut sources = SortedSet::new();
    for &name in &names {
        let fields = &services.below(&format!("{name}."));
        let variables = fields.below("environment.");
        let environment = variables.entries().map(|(key, entry)| {
            let (key, value) = match key.parse::<u32>() {
                Ok(_) => entry
                    .value
                    .split_once('=')
                    .unwrap_or((&entry.value, "${unset}")),
                Err(_) => (key, entry.value.as_str()),
            };
            variable(key, value, entry.line)
        });
        let container = Container {
            name,
            fields,
            environment: environment.collect(),
            replicas: fields.get("deploy.replicas").or(fields.get("scale")),
        };
        if !container.deploy(cluster)? {
            others.push(name);
            continue;
        }
        let harmless = pattern!(
            r"^(environment|ports|expose|hostname|container_name|depends_on|links|networks|restart|healthcheck|labels|logging|user)(\.|$)"
        );
        fields.ignore(|key| harmless.is_match(key));
        if !fields.settings("profiles").is_empty() {
            cluster.note("every broker is imported, whichever profile starts it");
        }
        sources.extend(fields.unread());
    }
    let found = others.len() < names.len();
    if found && !others.is_empty() {
        cluster.note(format!(
            "services that do not seem to be brokers are skipped, with any topics that they \
             create: {}",
            others.join(", ")
        ));
    }
    sources.extend((found && root.has("include")).then_some("include"));
    note_unread(cluster, sources);
    Ok(found)
}

/// Adds the brokers of a `StatefulSet`, `Deployment` or `Pod`. False if it runs none.
pub(super) fn workload(cluster: &mut Cluster, resource: &Object<'_>) -> Result<bool, String> {
    let mut containers = resource.items("spec.template.spec.containers.");
    containers.extend(resource.items("spec.containers."));
    for fields in &containers {
        let environment = fields.items("env.").into_iter().filter_map(|it| {
            let value = it.peek("value").unwrap_or("${reference}");
            Some(variable(
                it.peek("name")?,
                value,
                it.entries().next()?.1.line,
            ))
        });
        let container = Container {
            name: resource.peek("metadata.name").unwrap_or_default(),
            fields,
            environment: environment.collect(),
            replicas: resource.get("spec.replicas"),
        };
        if container.deploy(cluster)? {
            let reference = pattern!(r"^envFrom\..*configMapRef\.name$|\.configMap\.name$");
            let entries = fields.entries().chain(resource.entries());
            let references = entries.filter(|(key, _)| reference.is_match(key));
            let names = references.map(|(_, it)| it.value.clone()).collect();
            let namespace = resource.peek("metadata.namespace").map(str::to_owned);
            cluster
                .scope
                .push(Claim("ConfigMap", namespace, Some(names)));
            let harmless = pattern!(
                r"^(spec\.(template\.)?)?(metadata|selector|serviceName)|\.securityContext\."
            );
            resource.ignore(|key| harmless.is_match(key));
            let harmless = pattern!(r"^(env|ports|name|imagePullPolicy|[a-z]+Probe)(\.|$)");
            fields.ignore(|key| harmless.is_match(key));
            let unread = resource.unread().into_iter();
            note_unread(
                cluster,
                unread
                    .map(|key| key.trim_start_matches("spec.template.spec."))
                    .collect(),
            );
            cluster.inventory.numbers_from_zero = true;
            return Ok(true);
        }
    }
    Ok(false)
}

fn note_unread(cluster: &mut Cluster, keys: SortedSet<&str>) {
    if !keys.is_empty() {
        cluster.note(format!(
            "these are not read, so any broker settings or limits that they give are missing: {}",
            Vec::from_iter(keys).join(", ")
        ));
    }
}

/// A value with the defaults of its placeholders.
fn resolved(value: &str) -> Option<String> {
    Variables::of(&[]).resolve(&shell_defaults(value))
}

impl Container<'_> {
    /// Adds the container's replicas to the cluster, if it is a Kafka node.
    fn deploy(mut self, cluster: &mut Cluster) -> Result<bool, String> {
        let name = self.name;
        let written = self.fields.get("image").unwrap_or_default();
        let image = resolved(written).unwrap_or_else(|| written.to_owned());
        if !self.is_node(&image) {
            return Ok(false);
        }
        let prefix = match image {
            _ if image.contains("bitnami") => Prefix::Bitnami,
            _ if pattern!("(apache|confluentinc|wurstmeister)/").is_match(&image) => Prefix::Kafka,
            _ => Prefix::Either,
        };
        let command = self.command().replace("$$", "$");
        let overrides = pattern!(r#"--override +["']?([a-z0-9.]+)=["']?([^\s"';]*)"#);
        let overrides = overrides.captures_iter(&command);
        self.environment
            .extend(overrides.map(|it| variable(&prefix.variable(&it[1]), &it[2], 0)));
        if image.contains("debezium/") {
            self.environment
                .iter_mut()
                .for_each(rename_debezium_variable);
        }
        if !pattern!("bitnami|apache/|confluentinc/").is_match(&image) {
            self.create_topics(cluster)?;
        }
        let node = properties::node(cluster, &self.environment, prefix)?;
        let replicas = self.replicas.map_or(Some("1".to_owned()), resolved);
        let count = number(
            &replicas.unwrap_or_default(),
            &format!("`replicas` of {name}"),
        )?;
        if cluster.inventory.deploy(name, replicated(node, count)?)? {
            cluster.note(format!(
                "{name} is defined again; only its last definition counts"
            ));
        }
        match version(&image) {
            Some(version) => drop(cluster.versions.insert(version)),
            None => cluster.note("a broker's image does not give its Kafka version"),
        }
        if image != written || self.replicas.is_some_and(|it| it.contains('$')) {
            cluster.note("an image or a number of replicas has a placeholder; using its default");
        }
        Ok(true)
    }

    fn command(&self) -> String {
        let words = self
            .fields
            .entries()
            .filter(|(key, _)| pattern!("^(command|entrypoint|args)").is_match(key));
        words
            .map(|(_, it)| it.value.as_str())
            .collect::<Vec<_>>()
            .join(" ")
    }

    /// Imports `NAME:PARTITIONS:REPLICAS[:POLICY],…`, which wurstmeister's and Debezium's images
    /// create at startup. A list in another form stays unread.
    fn create_topics(&mut self, cluster: &mut Cluster) -> Result<(), String> {
        let item = pattern!(r"^([\w.-]+):([0-9]+):([0-9]+)(?::(compact|delete))?$");
        let is_list = |it: &mut Entry| {
            it.key == "KAFKA_CREATE_TOPICS"
                && it.value.split(',').all(|it| item.is_match(it.trim()))
        };
        for list in self.environment.extract_if(.., is_list) {
            for found in list
                .value
                .split(',')
                .filter_map(|it| item.captures(it.trim()))
            {
                let count = number(&found[2], "a topic's partition count")?;
                let mut topic = Topic::new(&found[1], Some(count));
                topic.factor = Some(number(&found[3], "a topic's replication factor")?);
                let policy = found.get(4).map(|it| it.as_str().to_owned());
                topic
                    .configs
                    .extend(policy.map(|it| ("cleanup.policy".to_owned(), it)));
                cluster.declared.push(topic);
            }
        }
        Ok(())
    }

    /// Tools and `ZooKeeper` run from brokers' images too, and clients copy brokers' variables.
    fn is_node(&self, image: &str) -> bool {
        let sets = |keys: &regex::Regex| {
            self.environment.iter().any(|it| {
                it.value != "ignored"
                    && Prefix::Either
                        .key(&it.key)
                        .is_some_and(|key| keys.is_match(&key))
            })
        };
        let program = image.rsplit('/').next().unwrap_or_default();
        if pattern!(r"^[^:]*(zookeeper|connect|registry|rest|ksql|-ui|kafdrop|exporter|manager)")
            .is_match(program)
        {
            return false;
        }
        let command = self.command();
        let has_listeners = sets(pattern!(r"^(advertised\.)?listeners$|^advertised\.host"));
        let has_identity = sets(pattern!(r"^(broker\.id|node\.id|process\.roles)$"));
        let is_kafka = pattern!(
            r"(^|/)(kafka(-native|-kraft)?|cp-(enterprise-)?kafka|cp-server|confluent-local)(:|@|$)"
        );
        if pattern!(r"kafka-server-start|docker/run\b|kafka/run\.sh|start-kafka").is_match(&command)
        {
            return is_kafka.is_match(image)
                || has_identity
                || has_listeners
                || command.contains("kafka-server-start");
        }
        let is_tool = pattern!(
            r"kafka-(topics|console|configs|acls|ready)|zookeeper-server|connect-(dist|stand)|sleep inf|tail -f"
        );
        if is_tool.is_match(&command) {
            return has_identity && has_listeners;
        }
        has_identity
            || (has_listeners && sets(pattern!(r"^zookeeper\.connect$")))
            || (is_kafka.is_match(image) && (has_listeners || command.is_empty()))
    }
}

/// Gives a variable that is particular to Debezium's image its usual name.
fn rename_debezium_variable(entry: &mut Entry) {
    match entry.key.as_str() {
        "BROKER_ID" | "NODE_ID" | "ZOOKEEPER_CONNECT" | "CREATE_TOPICS" => {
            entry.key.insert_str(0, "KAFKA_");
        }
        "NODE_ROLE" => {
            "KAFKA_PROCESS_ROLES".clone_into(&mut entry.key);
            entry.value = entry.value.replace("combined", "broker,controller");
        }
        _ => {}
    }
}

/// The Kafka version of an image whose publisher's tags give it. A tag without a minor version
/// stands for the last release of its line.
fn version(image: &str) -> Option<KafkaVersion> {
    let found = pattern!(
        r"(?:(confluentinc)/[a-z-]+:|(?:apache|bitnami[a-z]*)/kafka[a-z-]*:|wurstmeister/kafka:(?:2\.1[0-3]-)?|strimzi/kafka:.*-kafka-)([0-9]{1,2})(?:\.([0-9]{1,2}))?(?:\.([0-9]{1,2}))?"
    )
    .captures(image)?;
    let part = |index| found.get(index).and_then(|it| it.as_str().parse().ok());
    let version = match (found.get(1), part(2)?, part(3)) {
        (Some(_), ..=3, _) => KafkaVersion::new(0, 10, 0),
        (Some(_), 4, minor) => KafkaVersion::new(1, minor?, 0),
        (Some(_), major, minor) => KafkaVersion::new(major, minor?, 0).of_confluent_platform(),
        (None, 2, None) => KafkaVersion::new(2, 8, 0),
        (None, 3, None) => KafkaVersion::LAST_WITH_ZOOKEEPER,
        (None, major, minor) => KafkaVersion::new(major, minor?, part(4).unwrap_or(0)),
    };
    Some(version)
}
