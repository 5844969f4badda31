//! Conformance of Kafka's admin tools: replays the recorded commands in order, and compares their
//! output with the real tools'.
//!
//! A plan for `kafka-reassign-partitions.sh` is given inline where the recording names a file. Of
//! an error, only the tool's message is compared, without stack trace and usage.

use std::fmt::Write;

use kdrill::scenario::{self, Overrides, Paint, Source};
use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimTime;
use serde_json::Value;

use crate::comparison::Comparison;
use crate::golden::{self, Golden};

const MECHANISM: &str = "Kafka tool output";
const TOPICS: &str = r#"'{"version":1,"topics":[{"topic":"events"}]}'"#;
const PLAN: &str =
    r#"'{"version":1,"partitions":[{"topic":"events","partition":0,"replicas":[2,3,1]}]}'"#;
/// A cluster without topics.
const EMPTY: &str = r#"# What do the tools make?
scenario = { format = 1, title = "tools", duration = "10s" }
cluster.brokers = 3
producer = [{ name = "idle", script = [{ at = "1s", do = "flush" }] }]
"#;
/// Columns with timestamps or durations, which differ in every run.
const MOMENTS: [&str; 3] = [
    "LastTimestamp",
    "CurrentTransactionStartTimeMs",
    "TransactionDurationMs",
];

/// A step of the replay: a wait, a fault or a tool.
pub enum Step {
    /// Advance to this second.
    Until(u64),
    /// A kdrill command.
    Do(&'static str),
    /// A recorded case.
    Tool(&'static str),
}

const STEPS: &[Step] = {
    use Step::{Do, Tool, Until};
    &[
        Until(6),
        Tool("010-topics-list"),
        Tool("011-topics-describe"),
        Tool("012-topics-describe-all"),
        Tool("013-topics-describe-missing"),
        Tool("014-topics-describe-overrides"),
        Tool("015-topics-alter-fewer"),
        Tool("016-topics-alter-equal"),
        Tool("017-topics-alter-zero"),
        Tool("018-topics-alter-missing"),
        Tool("023-topics-no-action"),
        Tool("024-configs-describe"),
        Tool("025-configs-alter"),
        Until(7),
        Tool("026-configs-describe-altered"),
        Tool("027-configs-alter-short"),
        Until(8),
        Tool("028-configs-delete-config"),
        Until(9),
        Tool("029-configs-delete-absent"),
        Tool("030-configs-unknown-config"),
        Tool("031-configs-bad-value"),
        Tool("032-configs-below-minimum"),
        Tool("033-configs-missing-topic"),
        Tool("034-configs-broker"),
        Tool("035-configs-broker-alter"),
        Tool("036-configs-broker-static-only"),
        Tool("037-configs-client-quota"),
        Until(10),
        Tool("038-configs-client-quota-describe"),
        Tool("039-configs-client-quota-delete"),
        Until(11),
        Tool("045-dump-log-data"),
        Tool("046-dump-log-batches"),
        Tool("062-reassign-generate"),
        Tool("063-reassign-verify-before"),
        Tool("064-reassign-execute"),
        Until(13),
        Tool("065-reassign-verify"),
        Tool("066-reassign-execute-throttled"),
        Tool("067-reassign-verify-throttled"),
        Tool("068-reassign-list"),
        Tool("069-reassign-cancel-nothing"),
        Tool("070-reassign-unknown-broker"),
        Tool("071-topics-moved"),
        Tool("072-election-moved"),
        Tool("073-election-again"),
        Until(14),
        Tool("074-transactions-list-none"),
        Tool("075-transactions-describe-missing"),
        Until(18),
        Tool("076-transactions-list-open"),
        Tool("077-transactions-list-filtered"),
        Tool("078-transactions-describe-open"),
        Tool("079-transactions-producers-open"),
        Tool("080-transactions-find-hanging"),
        Until(20),
        Tool("081-transactions-describe-committed"),
        Tool("082-transactions-producers-committed"),
        Tool("083-transactions-abort-nothing"),
        Until(22),
        Tool("084-transactions-force-terminate"),
        Until(23),
        Tool("085-transactions-describe-terminated"),
        Tool("086-dump-log-transactional"),
        Do("broker kill 3"),
        Until(30),
        Tool("087-dead-describe"),
        Tool("088-dead-describe-single"),
        Tool("089-dead-under-replicated"),
        Tool("090-dead-unavailable"),
        Tool("091-dead-under-min-isr"),
        Tool("092-dead-at-min-isr"),
        Tool("093-election-preferred-dead"),
        Tool("094-election-unclean-healthy"),
        Tool("095-election-unclean-none-alive"),
        Tool("096-election-unclean-missing"),
        Do("broker kill 2"),
        Do("broker start 2"),
        Until(43),
        Tool("097-dead-describe-after-second"),
        Do("broker start 3"),
        Until(58),
        Tool("098-dead-describe-back"),
        Tool("099-election-preferred-all"),
        Until(60),
        Tool("100-dead-describe-elected"),
    ]
};

/// A topic gains partitions. The recording then deletes it, so the other cases lack it.
const GROWING: &[Step] = {
    use Step::{Tool, Until};
    &[
        Until(6),
        Tool("019-topics-alter-more"),
        Until(7),
        Tool("020-topics-describe-altered"),
        Tool("021-topics-delete"),
        Tool("022-topics-delete-missing"),
    ]
};

/// The topics are created in an empty cluster.
const MAKING: &[Step] = {
    use Step::Tool;
    &[
        Tool("001-topics-create"),
        Tool("002-topics-create-again"),
        Tool("003-topics-create-if-not-exists"),
        Tool("004-topics-create-dot"),
        Tool("005-topics-create-single"),
        Tool("006-topics-create-factor-too-large"),
        Tool("007-topics-create-no-partitions"),
        Tool("008-topics-create-bad-name"),
        Tool("009-topics-create-bad-config"),
    ]
};

/// Compares every recorded tool that kdrill implements.
pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("tools");
    let mut comparisons = walk(&golden, &mut cluster(), STEPS);
    comparisons.extend(walk(&golden, &mut cluster(), GROWING));
    comparisons.extend(walk(&golden, &mut session_of(EMPTY.to_owned()), MAKING));
    comparisons
}

/// Runs the steps, and compares each tool's output with the recording.
pub fn walk(golden: &Golden, session: &mut Session, steps: &[Step]) -> Vec<Comparison> {
    let mut comparisons = Vec::new();
    for step in steps {
        match step {
            Step::Until(second) => {
                let _ = session.advance_to(SimTime::from_seconds(*second), u64::MAX);
            }
            Step::Do(line) => {
                session.command(line).expect("the cluster can do that");
            }
            Step::Tool(case) => comparisons.push(beside(golden, case, session)),
        }
    }
    comparisons
}

fn cluster() -> Session {
    let mut text = r#"# What do the tools say?
[scenario]
format = 1
title = "tools"
duration = "70s"
[cluster]
brokers = 3
next-producer-id = 0
[cluster.config]
broker.session.timeout.ms = 3000
broker.heartbeat.interval.ms = 500
replica.lag.time.max.ms = 4000
transaction.state.log.num.partitions = 3
[[topic]]
name = "single"
replication-factor = 1
leaders = [3]
[[topic]]
name = "events"
partitions = 3
replication-factor = 3
leaders = [1, 2, 3]
config.min.insync.replicas = 2
[[topic]]
name = "click.events"
replication-factor = 2
leaders = [1]
[[producer]]
name = "filler"
client = "librdkafka"
config = { enable.idempotence = true, batch.num.messages = 10, linger.ms = 500 }
"#
    .to_owned();
    for number in 0..90 {
        let _written = write!(
            text,
            "[[producer.script]]\nat = \"1s\"\n\
             do = 'produce events partition={} key=key-{} value=record-{number}'\n",
            number % 3,
            number % 9
        );
    }
    text += "[[producer]]\nname = \"payments\"\nstart = \"15s\"\n\
             config.transactional.id = \"payments-0\"\n";
    let calls = [
        (15_000, "init_transactions"),
        (16_000, "begin_transaction"),
        (16_000, "produce events partition=0 value=v await=true"),
        (17_000, "produce events partition=1 value=v await=true"),
        (19_000, "commit_transaction"),
        (21_000, "begin_transaction"),
        (21_000, "produce events partition=0 value=v await=true"),
    ];
    for (at, call) in calls {
        let _written = write!(
            text,
            "[[producer.script]]\nat = \"{at}ms\"\ndo = '{call}'\n"
        );
    }
    session_of(text)
}

pub fn session_of(text: String) -> Session {
    let name = "tools".to_string();
    let scenario = scenario::open(Source::Text { name, text }, &Overrides::default())
        .unwrap_or_else(|problems| panic!("{}", problems.render(Paint::Plain)));
    Session::open(scenario, Memory::ForwardsOnly)
}

fn beside(golden: &Golden, case: &str, session: &mut Session) -> Comparison {
    let recorded = &golden.cases[case];
    let command = recorded["command"].as_str().unwrap_or_default();
    let line = command
        // The recording has joined the words without their quotes.
        .replace("--topic a b", "--topic 'a b'")
        .replace("/tmp/topics.json", TOPICS)
        .replace("/tmp/plan.json", PLAN)
        .replace("/tmp/wrong.json", &PLAN.replace("1]", "9]"));
    let comparison = Comparison::new(golden.path(case), MECHANISM);
    let real = printed(recorded);
    let mut said = answer(session, &line);
    let comparison = with_status(comparison, recorded, session);
    if case.contains("dump-log") {
        said = kept_of_dump(case, &said);
    }
    comparison.list("what it prints", &real, &said)
}

/// Adds the recorded exit status, and that of the session's last command.
pub fn with_status(comparison: Comparison, recorded: &Value, session: &mut Session) -> Comparison {
    let status = session.command("echo $?").expect("the shell has `echo`");
    comparison.text(
        "exit status",
        recorded["exit"].to_string(),
        status.lines().last().unwrap_or_default(),
    )
}

/// The part of a dump that the recording keeps: eight lines, with times and checksums masked.
fn kept_of_dump(case: &str, lines: &[String]) -> Vec<String> {
    let is_tail = case.ends_with("transactional");
    let first = if is_tail {
        lines.len().saturating_sub(8)
    } else {
        0
    };
    let scrubbed = |line: &String| {
        let mut before = "";
        let words = line
            .split(' ')
            .map(|word| match std::mem::replace(&mut before, word) {
                "CreateTime:" => "1700000000000",
                "crc:" => "1234567890",
                _ => word,
            });
        words.collect::<Vec<_>>().join(" ")
    };
    lines[first..].iter().take(8).map(scrubbed).collect()
}

/// The lines that a tool of the simulation prints.
fn answer(session: &mut Session, line: &str) -> Vec<String> {
    let text = match session.command(line) {
        Ok(text) => text,
        Err(problem) => problem.message,
    };
    lines(text.trim_end_matches('\n'))
}

/// A recorded output with the simulated hosts' addresses. The padding keeps the columns.
pub fn readdressed(output: &str) -> String {
    let output = output.replace(" /127.0.0.1 ", " /10.0.1.1  ");
    (1..=3).fold(output, |text, id| {
        let recorded = format!("127.0.0.1:1909{id}  ({id})");
        text.replace(&recorded, &format!("broker-{id}:9092  ({id})  "))
    })
}

/// The lines that the real tool printed; for an error, only its message.
pub fn printed(recorded: &Value) -> Vec<String> {
    let output = readdressed(recorded["output"].as_str().unwrap_or_default());
    let first = output.lines().find(|line| !line.is_empty());
    if let Some(words) = first.filter(|line| line.starts_with("Error: ")) {
        return vec![words.to_owned()];
    }
    let innermost = output
        .lines()
        .find_map(|line| line.strip_prefix("Caused by: org.apache.kafka.common.errors."));
    if let Some(words) = innermost {
        let prefix = "Error while executing config command: ";
        return vec![format!("{prefix}{words}")];
    }
    let is_rest = |line: &&str| {
        line.ends_with("could not be elected")
            || line.starts_with("org.apache.kafka.tools.")
            || line.starts_with("Option  ")
    };
    let words: Vec<&str> = output.lines().take_while(|line| !is_rest(line)).collect();
    lines(&words.join("\n"))
}

/// The recording's members have no number in their ids.
fn without_member(cell: &str) -> String {
    const UUID: &str = "00000000-0000-0000-0000-0000000000";
    match cell.split_once(UUID) {
        Some((before, after)) if after.len() >= 2 => {
            format!("{before}{UUID}00{}", &after[2..])
        }
        _ => cell.to_owned(),
    }
}

/// The lines with topic ids and times masked, since they differ in every cluster.
pub fn lines(text: &str) -> Vec<String> {
    let text = text.trim_end_matches('\n');
    let headers: Vec<&str> = text.lines().next().unwrap_or("").split('\t').collect();
    let has_header = headers
        .iter()
        .any(|header| MOMENTS.contains(&header.trim()));
    let scrubbed = text.lines().map(|line| {
        let cells = line.split('\t').zip(0..).map(|(cell, place)| {
            let header = headers.get(place).map_or("", |header| header.trim());
            let is_moment = MOMENTS.contains(&header) && has_header;
            let digits = cell.trim_end();
            let is_number = !digits.is_empty() && digits.bytes().all(|b| b.is_ascii_digit());
            if cell.starts_with("TopicId: ") {
                "TopicId: ".to_owned()
            } else if is_moment && is_number {
                format!("{:width$}", "#", width = cell.len())
            } else {
                without_member(cell)
            }
        });
        cells.collect::<Vec<_>>().join("\t")
    });
    scrubbed.collect()
}
