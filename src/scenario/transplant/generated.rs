//! Generates the cluster for `--variant` rehearsals: the same shape for every incident, with
//! randomly chosen names.
//!
//! It meets every [`Need`](super::needs::Need), and its clients have their default timeouts. Few,
//! large records fill a buffer visibly and keep the trial runs short.

use toml::{Table, Value};

use crate::compact::Sort;
use crate::scenario::Source;
use crate::scenario::merged::overlay;
use crate::scenario::vary::Draws;
use crate::text::strings::append;

use super::items;

/// A producer, its topic and the group that consumes it.
type Service = (&'static str, &'static str, &'static str);

const SERVICES: [Service; 14] = [
    ("storefront", "carts", "recommender"),
    ("cashier", "purchases", "fulfilment"),
    ("tracker", "parcels", "notifier"),
    ("pricer", "quotes", "comparison"),
    ("catalog", "listings", "indexer"),
    ("signup", "accounts", "onboarding"),
    ("wallet", "transfers", "reconciler"),
    ("helpdesk", "tickets", "triage"),
    ("booker", "reservations", "planner"),
    ("loyalty", "rewards", "campaigns"),
    ("courier", "deliveries", "router"),
    ("rater", "reviews", "moderation"),
    ("refunder", "refunds", "accounting"),
    ("messenger", "chats", "archiver"),
];
const REGIONS: [&str; 4] = ["eu-1", "eu-2", "us-1", "ap-1"];
const BROKERS: u64 = 6;
/// Two or three Java producers, a transactional service and a librdkafka producer.
const SERVICES_MAX: usize = 5;

const CLUSTER: &str = r#"
[cluster]
link = { rtt = "1ms", bandwidth = "1Gbit/s" }
disk-size = "500GB"
disk-used = "310GB"
heap-size = "6GB"
heap-used = "2GB"

[prometheus]
scrape-interval = "5s"
evaluation-interval = "5s"
"#;
const SASL: &str =
    "config.'security.protocol' = 'SASL_SSL'\nconfig.'sasl.mechanism' = 'SCRAM-SHA-512'\n";

/// The services, shuffled by the variant number.
fn services(variant: u64) -> Vec<Service> {
    let mut draws = Draws::new(variant, "services");
    let mut left = SERVICES.to_vec();
    let counts = (1..=left.len() as u64).rev();
    let drawn = counts.map(|count| left.swap_remove(draws.below(count) as usize));
    drawn.collect()
}

/// Names of the same kind as the cluster's, for the producers that an incident brings.
pub(super) fn spare_names(variant: u64) -> impl Iterator<Item = &'static str> {
    let spare = services(variant).into_iter().skip(SERVICES_MAX);
    spare.map(|it| it.0)
}

/// The healthy cluster of a variant.
pub(crate) fn cluster(variant: u64) -> Source {
    let mut draws = Draws::new(variant, "cluster");
    let mut draw = |low: u64, high: u64| low + draws.below(high - low + 1);
    let month = draw(1, 12);
    let day = draw(1, 28);
    let hour = draw(0, 4);
    let minute = draw(0, 59);
    let mut text = format!(
        "[scenario]\nformat = 1\ntitle = 'Production'\nduration = '1m'\nsample = '1s'\n\
         kafka = '4.3'\nseed = {variant}\n\
         start = '2026-{month:02}-{day:02}T{hour:02}:{minute:02}:00Z'\n{CLUSTER}"
    );
    let region = REGIONS[draw(0, 3) as usize];
    let rotation = draw(0, 2);
    for id in 1..=BROKERS {
        let zone = ['a', 'b', 'c'][((id + rotation) % 3) as usize];
        append(
            &mut text,
            format_args!("[[broker]]\nid = {id}\nrack = '{region}{zone}'\n"),
        );
    }
    let count = SERVICES_MAX - draw(0, 1) as usize;
    for (index, &(name, topic, group)) in services(variant)[..count].iter().enumerate() {
        let load = |rate: u64, kib: u64| {
            format!(
                "[[producer.load]]\ntopic = '{topic}'\nrate = {rate}\n\
                 key = {{ cycle = 600, format = 'user-{{n}}' }}\nvalue = {{ bytes = {} }}\n",
                kib * 1024
            )
        };
        match index {
            0 => {
                text += &topic_and_group(topic, 3, group, "read_committed");
                for instance in [format!("{name}-1"), format!("{name}-2")] {
                    let more = format!(
                        "config.transactional.id = '{instance}'\n{}\
                         transaction = {{ every = '1s' }}\non-fenced = {{ rebuild-after = '1s' }}\n",
                        load(draw(4, 6), 1)
                    );
                    text += &producer(&instance, topic, &more);
                }
            }
            1 => {
                text += &topic_and_group(topic, 3, group, "read_uncommitted");
                let more = format!(
                    "client = 'librdkafka'\nconfig.enable.idempotence = true\n{}",
                    load(draw(2, 4), 1)
                );
                text += &producer(name, topic, &more);
            }
            _ => {
                text += &topic_and_group(topic, 12, group, "read_uncommitted");
                text += &producer(name, topic, &load(draw(12, 18), draw(12, 15)));
            }
        }
    }
    let name = "production".to_owned();
    Source::Text { name, text }
}

/// With a day's retention, no disk fills.
fn topic_and_group(topic: &str, partitions: u32, group: &str, isolation: &str) -> String {
    format!(
        "[[topic]]\nname = '{topic}'\npartitions = {partitions}\nreplication-factor = 3\n\
         history = 'records'\nconfig.min.insync.replicas = 2\nconfig.retention.ms = 86400000\n\
         [[consumer]]\ngroup = '{group}'\ntopic = '{topic}'\nmembers = 2\nprincipal = '{group}'\n\
         isolation = '{isolation}'\nconfig.auto.offset.reset = 'earliest'\n{SASL}{}{}",
        acl(group, "Read", "topic", topic),
        acl(group, "Read", "group", group)
    )
}

/// `more` has further keys, and then the producer's loads.
fn producer(name: &str, topic: &str, more: &str) -> String {
    format!(
        "[[producer]]\nname = '{name}'\nconfig.'client.id' = '{name}'\n{SASL}{more}{}{}",
        acl(name, "Write", "topic", topic),
        acl(name, "Write", "transactional-id", "*")
    )
}

fn acl(principal: &str, operation: &str, kind: &str, resource: &str) -> String {
    format!(
        "[[acl]]\nprincipal = '{principal}'\noperations = ['Describe', '{operation}']\n\
         {kind} = '{resource}'\n"
    )
}

/// Adds an incident to its cluster. A producer that it brings gets a user of its own, for the
/// topic of its first load or else `topic`.
pub(super) fn join(mut cluster: Table, mut incident: Table, topic: &str) -> Table {
    let mut acls = items(&cluster, "acl").to_vec();
    let mut producers = items(&cluster, "producer").to_vec();
    for brought in items(&incident, "producer")
        .iter()
        .filter_map(Value::as_table)
    {
        let name = brought.get("name").and_then(Value::as_str).unwrap_or("");
        let load = items(brought, "load").first();
        let topic = load
            .and_then(|it| it.get("topic")?.as_str())
            .unwrap_or(topic);
        let own: Table = producer(name, topic, "").parse().unwrap_or_default();
        acls.extend_from_slice(items(&own, "acl"));
        let mut joined = items(&own, "producer")
            .first()
            .and_then(Value::as_table)
            .cloned()
            .unwrap_or_default();
        overlay(&mut joined, brought.clone());
        joined.remove("principal");
        producers.push(joined.into());
    }
    // In the order of their names, so that the order does not show which one was added.
    producers.stable_sort_by_key(|it| it.get("name").map(Value::to_string));
    incident.insert("producer".to_owned(), producers.into());
    incident.insert("acl".to_owned(), acls.into());
    let mut goals = items(&incident, "victory").to_vec();
    goals.extend(items(&keep_running(&cluster), "victory").iter().cloned());
    incident.insert("victory".to_owned(), goals.into());
    overlay(&mut cluster, incident);
    cluster
}

/// Goals that rule out stopping a client of the cluster.
fn keep_running(cluster: &Table) -> Table {
    let kinds = [
        ("producer", "name", "kdrill-records-acked"),
        ("consumer", "group", "kdrill-records-consumed"),
    ];
    let mut text = String::new();
    for (kind, key, metric) in kinds {
        for name in items(cluster, kind)
            .iter()
            .filter_map(|it| it[key].as_str())
        {
            append(
                &mut text,
                format_args!(
                    "[[victory]]\nname = 'the {kind} {name} is working'\n\
                     metric = '{kind}.{name}.{metric}'\nincrease-over = '10s'\nabove = 0\n"
                ),
            );
        }
    }
    text.parse().unwrap_or_default()
}
