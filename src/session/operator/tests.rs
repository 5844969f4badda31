//! Tests of how commands are classified in a rehearsal: which playbook steps they satisfy, which
//! are disruptive, and which an operator may use.

use crate::command::{self, Parsed};
use crate::scenario::{self, Overrides, Source};
use crate::session::{Memory, Session};
use crate::sim::command::operation::meaning::Meaning;

const CLUSTER: &str = r#"
scenario = { title = "names that resemble each other", duration = "60s" }
cluster = { brokers = 3 }
topic = [{ name = "orders", partitions = 3 }, { name = "unclean", partitions = 1 }]
producer = [
    { name = "shop", load = [{ topic = "orders", rate = 1 }] },
    { name = "shop-7", load = [{ topic = "orders", rate = 1 }] },
    { name = "payer", config.transactional.id = "id", script = [{ at = "0s", do = "init_transactions" }] },
    { name = "till", count = 2, load = [{ topic = "orders", rate = 1 }] },
]
consumer = [
    { group = "billing", topic = "orders", members = 2 },
    { group = "audit", topic = "orders" },
]"#;

fn open() -> Session {
    let name = "names".to_owned();
    let text = CLUSTER.to_owned();
    let loaded = scenario::open(Source::Text { name, text }, &Overrides::default()).unwrap();
    Session::open(loaded, Memory::ForwardsOnly)
}

fn meanings(session: &Session, line: &str) -> Vec<Meaning> {
    let config = session.simulation.config();
    match command::parse_line(line, &session.names).expect(line) {
        Parsed::Operation(operation, _) => operation.meanings(config),
        Parsed::Query(query) => vec![query.meaning(config)],
    }
}

#[test]
fn a_step_is_met_by_an_equivalent_command_on_the_same_target() {
    const RESET: &str = "kafka-consumer-groups.sh --reset-offsets --topic orders --to-latest";
    const TERMINATE: &str = "kafka-transactions.sh forceTerminateTransaction --transactionalId";
    let table = format!(
        "broker start 2 | broker restart * | yes
        broker start 2 | broker restart 3 | no
        producer restart till-2 | deploy till linger.ms=5 | yes
        producer restart shop | producer restart shop-7 | no
        consumer restart billing/2 | consumer restart billing | yes
        consumer restart billing/2 | consumer restart billing/1 | no
        consumer close billing | deploy billing replicas=0 | yes
        deploy billing members=4 | deploy billing replicas=3 | yes
        deploy shop rate=5 | rate shop 7 | yes
        deploy shop acks=all | deploy shop acks=1 | no
        credentials renew User:shop | credentials renew shop | yes
        kafka-topics.sh --describe --topic orders | kafka-topics.sh --describe | yes
        kafka-topics.sh --describe --topic orders | kafka-topics.sh --describe --topic or.* | yes
        kafka-topics.sh --describe --topic orders | kafka-topics.sh --list | no
        kafka-log-dirs.sh --describe | kafka-log-dirs.sh --describe --broker-list 1 | yes
        kafka-log-dirs.sh --describe | kafka-broker-api-versions.sh | no
        {RESET} --group audit --execute | {RESET} --all-groups --execute | yes
        {RESET} --group audit --execute | {RESET} --group audit --dry-run | no
        {RESET} --group audit --execute | {RESET} --group billing --execute | no
        {TERMINATE} a | {TERMINATE} b | no"
    );
    let session = open();
    for row in table.lines() {
        let [required, typed, expected] = row.split('|').map(str::trim).collect::<Vec<_>>()[..]
        else {
            panic!("{row}");
        };
        let required = meanings(&session, required);
        let typed = meanings(&session, typed);
        let is_met = required
            .iter()
            .any(|rule| typed.iter().any(|it| rule.is_met_by(it)));
        assert_eq!(is_met, expected == "yes", "{row}");
    }
}

#[test]
fn an_unclean_election_is_disruptive_but_a_topic_named_unclean_is_not() {
    let session = open();
    let is_disruptive = |line| meanings(&session, line)[0].is_disruptive;
    assert!(!is_disruptive("topic config unclean retention.ms=1000"));
    assert!(is_disruptive(
        "kafka-leader-election.sh --election-type unclean --all-topic-partitions"
    ));
}

#[test]
fn help_and_completion_offer_exactly_the_commands_that_an_operator_has() {
    const EXAMPLES: &str = "broker kill 1; broker stop 1; broker start 1; broker restart 1; \
        broker pause 1; broker resume 1; broker slow 1 1s; broker fence 1; broker heap 1 1GiB; \
        broker config 1 num.io.threads=4; coordinator kill id; link cut shop 1; link heal shop 1; \
        link refuse shop 1; link reset shop 1; link delay shop 1 1s; link limit shop 1 none; \
        link loss shop 1 0.1; link idle-timeout shop 1 1s; responses swallow 1; disk slow 1 none; \
        disk full 1; disk heal 1; disk resize 1 1GiB; request delay Produce 1s; address refuse 1; \
        address drop 1; address heal 1; dns fail 1; dns heal 1; credentials expire shop; \
        scrape fail 1; scrape heal shop; \
        credentials renew shop; certificate expire 1; certificate renew 1; follow key; \
        inject NOT_ENOUGH_REPLICAS --partition orders-0; producer pause shop; \
        producer resume shop; producer crash shop; producer restart shop; producer clone shop; \
        consumer pause audit; consumer resume audit; consumer crash audit; consumer close audit; \
        consumer restart audit; consumer rate audit 5; topic config orders retention.ms=1000; \
        set producer shop linger.ms=5; deploy shop linger.ms=5; rollback shop; rate shop 5; \
        broker stop 1 --for 5s; broker kill 1 --lose-tail 5; producer crash shop --for 5s";
    let session = open();
    for line in EXAMPLES.split("; ") {
        let operation = command::parse_operation(line, &session.names).expect(line);
        let words: Vec<_> = line.split(' ').collect();
        let delay = operation.delay(session.simulation.config());
        assert_eq!(
            command::is_simulator_only(&words),
            delay.is_none(),
            "{line}"
        );
    }
    for (usage, _) in command::reference() {
        let path = usage
            .split(' ')
            .take_while(|it| it.starts_with(char::is_lowercase));
        let path = path.collect::<Vec<_>>().join(" ");
        let is_tool = path.starts_with("kafka-") || path == "kcat";
        assert!(
            is_tool || EXAMPLES.contains(&path),
            "add an example of `{path}`"
        );
    }
}
