//! Tests that the names in an incident are mapped however its commands are spelled.

use toml::{Table, Value};

use crate::support::sandbox::Sandbox;

/// One partition, so that broker 2 takes the first role, and broker 1 the second.
const OURS: &str = r#"
scenario = { format = 1, title = "Ours", duration = "60s", sample = "1s" }
cluster = { brokers = 3 }
topic = [{ name = "bookings", partitions = 1, replicas = [[2, 1]] }]
producer = [{ name = "app", config."client.id" = "app-id", load = [{ topic = "bookings", rate = 4 }] }]
"#;

/// The producer is named as its topic, and the other one as a word of a command.
const INCIDENT: &str = r#"
scenario = { format = 1, title = "A cut", duration = "70s" }
cluster = { brokers = 5 }
topic = [{ name = "pay", partitions = 8, replication-factor = 2 }]
producer = [
    { name = "pay", config.client.id = "pay", load = [{ topic = "pay", rate = 1 }] },
    { name = "delay", load = [{ topic = "pay", rate = 1 }] },
]
timeline = [{ at = "5s", do = "link cut 5 *" }, { at = "5s", do = "link cut 4 5" }]
prometheus = { scrape-interval = "5s", evaluation-interval = "5s" }
alert = [{ name = "Fenced", metric = "controller.FencedBrokerCount", above = 0 }]
rehearsal = { briefing = "Go.", cause = "A cut.", solution = ["at page+1s link heal 5 *", "at page+1s link heal 5 4"] }
portable = { partition = 7 }
victory = [
    { metric = "controller.FencedBrokerCount", equals = 0 },
    { metric = "broker.5.topic.*.MessagesInPerSec", below = 1e6 },
    { metric = "producer.pay.node.4.request-total", above = -1 },
    { metric = "topic.pay.7.LogEndOffset", above = -1 },
    { metric = "broker.3.kdrill-up", equals = 1 },
]
"#;

/// Each line with its mapping; without one, it is omitted.
const COMMANDS: &str = r#"
link heal 4 5 => link heal 1 2
link delay --for 5s pay '5' 5ms => link delay --for 5s app '2' 5ms
link delay delay 5 5ms
link cut 3 *
broker kill --lose-tail 5 5 => broker kill --lose-tail 5 2
broker kill 5 --lose-tail=5 => broker kill 2 --lose-tail=5
request delay Produce 1s --to=5 --from pay => request delay Produce 1s --to=2 --from app
address drop 5 --client pay => address drop 2 --client app
inject REQUEST_TIMED_OUT --count 7 --partition=pay-7 => inject REQUEST_TIMED_OUT --count 7 --partition=bookings-0
deploy pay client.id=pay => deploy app client.id=app-id
logs --tail 5 5 => logs --tail 5 2
logs 3
kcat -Ctpay -p 7 -c 7 => kcat -Ctbookings -p 0 -c 7
kafka-topics --topic=pay --desc => kafka-topics --topic=bookings --desc
kafka-configs.sh --entity-name pay --describe --entity-type topics => kafka-configs.sh --entity-name bookings --describe --entity-type topics
kafka-configs.sh --entity-name=5 --describe --entity-type=brokers => kafka-configs.sh --entity-name=2 --describe --entity-type=brokers
kafka-configs.sh --describe --client pay => kafka-configs.sh --describe --client app-id
kafka-log-dirs.sh --describe --broker-list 4,5,1 --topic-list pay => kafka-log-dirs.sh --describe --broker-list 1,2,3 --topic-list bookings
kafka-log-dirs.sh --describe --broker-list 1,2,4,5
kafka-get-offsets.sh --topic-partitions pay:7 => kafka-get-offsets.sh --topic-partitions bookings:0
kafka-leader-election.sh --partition 7 --topic pay --election-type preferred => kafka-leader-election.sh --partition 0 --topic bookings --election-type preferred
kafka-dump-log.sh --files /tmp/kafka-logs-5/pay-7/*.log => kafka-dump-log.sh --files /tmp/kafka-logs-2/bookings-0/*.log
kafka-reassign-partitions.sh --execute --reassignment-json-file '{"partitions":[{"topic": "pay","partition":7,"replicas":[4, 1]}]}' => kafka-reassign-partitions.sh --execute --reassignment-json-file '{"partitions":[{"topic": "bookings","partition":0,"replicas":[1, 3]}]}'
"#;

#[test]
fn names_and_broker_ids_are_mapped_by_their_position_in_a_command_or_path() {
    let mut written = Vec::new();
    let mut expected = Vec::new();
    for line in COMMANDS.trim().lines() {
        let mut sides = line.split(" => ");
        written.extend(sides.next());
        expected.extend(sides.next());
    }
    let hint = "Broker 5 can't reach topic pay. Run link heal 4 5, and wait 5 s.";
    let written = Value::from(written);
    let step = format!("[[step]]\nsay = \"Look.\"\nrequire = {written}\nhints = [\"{hint}\"]");
    let sandbox = Sandbox::empty();
    sandbox.write("ours.toml", OURS);
    sandbox.write("cut.toml", format!("{INCIDENT}{step}"));
    let shown = sandbox.run("show cut.toml --on ours.toml", 0).out;
    let shown: Table = shown.parse().unwrap();

    assert_eq!(shown["step"][0]["require"], Value::from(expected));
    let hint = "Broker 2 can't reach topic bookings. Run link heal 1 2, and wait 5 s.";
    assert_eq!(shown["step"][0]["hints"][0].as_str(), Some(hint));
    let column = |list: &str, key: &str| -> Vec<_> {
        let items = shown[list].as_array().unwrap().iter();
        items.filter_map(|it| it[key].as_str()).collect()
    };
    assert_eq!(column("timeline", "do"), ["link cut 2 *", "link cut 1 2"]);
    let paths = [
        "broker.2.topic.*.MessagesInPerSec",
        "producer.app.node.1.request-total",
        "topic.bookings.0.LogEndOffset",
    ];
    assert_eq!(column("victory", "metric")[1..], paths);
}
