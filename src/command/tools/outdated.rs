//! Rejects CLI tools that Kafka has removed or kdrill does not simulate, and maps
//! `kafka-run-class.sh CLASS` to the equivalent script.

use super::NOT_SIMULATED;
use crate::command::problem::{Kind, Problem};
use crate::command::words::Word;

const DESCRIBE_GROUP: &str = "kafka-consumer-groups.sh --describe --group GROUP";
const ELECT: &str = "kafka-leader-election.sh --election-type preferred --all-topic-partitions";

/// Removed scripts and classes, with their replacements.
const REMOVED: [(&str, &str); 14] = [
    ("kafka-consumer-offset-checker", DESCRIBE_GROUP),
    ("ConsumerOffsetChecker", DESCRIBE_GROUP),
    ("kafka-preferred-replica-election", ELECT),
    ("PreferredReplicaLeaderElectionCommand", ELECT),
    ("kafka-simple-consumer-shell", "kafka-console-consumer.sh"),
    ("SimpleConsumerShell", "kafka-console-consumer.sh"),
    ("kafka-list-topic", "kafka-topics.sh --describe"),
    ("kafka-create-topic", "kafka-topics.sh --create"),
    ("kafka-add-partitions", "kafka-topics.sh --alter"),
    ("kafka-mirror-maker", "connect-mirror-maker.sh"),
    (
        "zookeeper-shell",
        "kafka-metadata-quorum.sh or kafka-broker-api-versions.sh",
    ),
    ("zookeeper-server-start", "KRaft controllers"),
    ("zookeeper-server-stop", "KRaft controllers"),
    ("zookeeper-security-migration", "KRaft controllers"),
];

/// Main classes and their scripts.
const CLASSES: [(&str, &str); 13] = [
    ("AclCommand", "kafka-acls.sh"),
    ("BrokerApiVersionsCommand", "kafka-broker-api-versions.sh"),
    ("ConfigCommand", "kafka-configs.sh"),
    ("ConsoleConsumer", "kafka-console-consumer.sh"),
    ("ConsoleProducer", "kafka-console-producer.sh"),
    ("ConsumerGroupCommand", "kafka-consumer-groups.sh"),
    ("DumpLogSegments", "kafka-dump-log.sh"),
    ("GetOffsetShell", "kafka-get-offsets.sh"),
    ("LeaderElectionCommand", "kafka-leader-election.sh"),
    ("LogDirsCommand", "kafka-log-dirs.sh"),
    ("ProducerPerformance", "kafka-producer-perf-test.sh"),
    ("ReassignPartitionsCommand", "kafka-reassign-partitions.sh"),
    ("TopicCommand", "kafka-topics.sh"),
];

pub(super) fn problem(what: &str, hint: &str, word: &Word) -> Problem {
    Problem::new(what, word.range.clone())
        .hint(hint)
        .of_kind(Kind::Outdated)
}

/// Refuses a tool that is removed or not simulated, and replaces `kafka-run-class.sh CLASS` with
/// the script of that class. There is at least one word.
pub(super) fn check_tool(words: &mut Vec<Word>) -> Result<(), Problem> {
    let name = words[0].text.trim_end_matches(".sh");
    if name != "kafka-run-class" {
        check_removed(name, &words[0])?;
        if NOT_SIMULATED.contains(&name) {
            return Err(not_simulated(&words[0]));
        }
        return Ok(());
    }
    let Some(class) = words.get(1) else {
        let end = words[0].range.end;
        return Err(Problem::new("the class name is missing", end..end));
    };
    let simple = class.text.rsplit('.').next().unwrap_or_default();
    check_removed(simple, class)?;
    let Some((_, script)) = CLASSES.iter().find(|(name, _)| *name == simple) else {
        return Err(not_simulated(class));
    };
    let is_current = class.text.starts_with("org.apache.kafka.tools.")
        || class.text == "kafka.admin.ConfigCommand";
    if !is_current {
        let what = format!("Kafka no longer has the class `{}`", class.text);
        return Err(problem(&what, &format!("use {script}"), class));
    }
    words.remove(0);
    (*script).clone_into(&mut words[0].text);
    Ok(())
}

fn check_removed(name: &str, word: &Word) -> Result<(), Problem> {
    match REMOVED.iter().find(|(removed, _)| *removed == name) {
        Some((_, replacement)) => {
            let what = format!("Kafka no longer has `{}`", word.text);
            Err(problem(&what, &format!("use {replacement}"), word))
        }
        None => Ok(()),
    }
}

fn not_simulated(word: &Word) -> Problem {
    let message = format!("`{}` is not simulated", word.text);
    Problem::unsupported(message, word.range.clone()).hint("`help kafka` lists the simulated tools")
}
