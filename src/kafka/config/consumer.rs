//! A Java consumer's configuration, checked as `new KafkaConsumer(…)` checks it.
//!
//! Simplifications: `bootstrap.servers` and deserializers are supplied if absent, and classes are
//! assumed to exist. Assignors other than Kafka's own are rejected, because they cannot be
//! simulated.

mod table;

use super::super::backoff::ExponentialBackoff;
use super::super::exception::ExceptionClass;
use super::super::settings::{
    Assignor, ConsumerSettings, FetchSettings, IsolationLevel, OffsetReset, TopicCreation,
};
use super::super::version::KafkaVersion;
use super::catalog::Component;
use super::class_names::nearest_of;
use super::definition::ConfigKey;
use super::java::SECURITY;
use super::java::effective::{backoff, metrics};
use super::values::Values;
use super::{
    ConfigError, ConfigProblem, Note, NoteKind, RaisedIn, key_note, nearest_name, not_modelled,
};
use crate::kafka::config::transport;

const AUTO_COMMIT: &str = "enable.auto.commit";
const GROUP_PROTOCOL: &str = "group.protocol";
const HEARTBEAT: &str = "heartbeat.interval.ms";
const OFFSET_RESET: &str = "auto.offset.reset";
const SESSION: &str = "session.timeout.ms";
const STRATEGY: &str = "partition.assignment.strategy";
/// The connection setup timeout before 2.7, where it cannot be set.
const SETUP_TIMEOUT_FIXED: ExponentialBackoff = ExponentialBackoff::new(10_000, 30_000);

/// Every key of a Java consumer, of whatever version, in the order in which the client checks
/// them.
pub fn table() -> impl Iterator<Item = &'static ConfigKey> {
    table::CONSUMER.iter().chain(SECURITY)
}

/// The key with this name, of whatever version.
pub fn find(name: &str) -> Option<&'static ConfigKey> {
    table().find(|key| key.name == name)
}

/// Validates a configuration as a client of this version does.
///
/// `pairs` are keys and values; for a repeated key the last value wins. Returns the effective
/// settings with notes on what the client changed or ignored, or else all problems.
pub fn validate(
    version: KafkaVersion,
    pairs: &[(String, String)],
) -> Result<(ConsumerSettings, Vec<Note>), Vec<ConfigProblem>> {
    let (values, mut problems) = Values::read(table(), version, pairs);
    let mut notes: Vec<Note> = pairs
        .iter()
        .filter_map(|(key, _)| key_note(Component::Consumer, table, version, key))
        .collect();
    notes.extend(not_modelled(pairs, |name| {
        find(name).filter(|key| key.is_known_to(version))
    }));
    let mut settings = settings(version, &values);
    offset_reset(&values, &mut settings, &mut problems, &mut notes);
    assignors(&values, &mut settings, &mut problems);
    group_protocol(&values, &mut problems, &mut notes);
    heartbeat_below_session(&values, &settings, &mut problems);
    if problems.is_empty() {
        Ok((settings, notes))
    } else {
        Err(problems)
    }
}

impl ConsumerSettings {
    /// The default settings of a consumer of this version.
    pub fn defaults(version: KafkaVersion) -> Self {
        let (settings, _) = validate(version, &[]).expect("the defaults are valid");
        settings
    }
}

/// The settings before key-specific rules are applied.
fn settings(version: KafkaVersion, values: &Values<'_>) -> ConsumerSettings {
    let retry = backoff(values, "retry.backoff");
    let client_id = values.text("client.id").filter(|id| !id.is_empty());
    ConsumerSettings {
        version,
        transport: transport::java(values),
        client_id: client_id.map(str::to_owned),
        instance_id: values.text("group.instance.id").map(Into::into),
        session_timeout_ms: values.or_zero::<u64>(SESSION).max(1),
        heartbeat_interval_ms: values.or_zero::<u64>(HEARTBEAT).max(1),
        max_poll_interval_ms: values.or_zero("max.poll.interval.ms"),
        max_poll_records: values.or_zero("max.poll.records"),
        fetch: fetch(values),
        auto_commit_interval_ms: values
            .is_true(AUTO_COMMIT)
            .then(|| values.or_zero("auto.commit.interval.ms")),
        offset_reset: OffsetReset::Latest,
        assignors: Vec::new(),
        metadata_max_age_ms: values.or_zero("metadata.max.age.ms"),
        topic_creation: match values.flag("allow.auto.create.topics") {
            Some(false) => TopicCreation::Forbidden,
            _ => TopicCreation::Allowed,
        },
        request_timeout_ms: values.or_zero("request.timeout.ms"),
        retry_backoff: ExponentialBackoff::for_retries(version, retry.initial_ms, retry.max_ms),
        reconnect_backoff: reconnect(values),
        connection_setup_timeout: if version.at_least(2, 7) {
            backoff(values, "socket.connection.setup.timeout")
        } else {
            SETUP_TIMEOUT_FIXED
        },
        metrics: metrics(values),
    }
}

fn fetch(values: &Values<'_>) -> FetchSettings {
    FetchSettings {
        min_bytes: values.or_zero("fetch.min.bytes"),
        max_bytes: values.or_zero("fetch.max.bytes"),
        max_wait_ms: values.or_zero("fetch.max.wait.ms"),
        max_partition_bytes: values.or_zero("max.partition.fetch.bytes"),
        isolation: match values.text("isolation.level") {
            Some("read_committed") => IsolationLevel::ReadCommitted,
            _ => IsolationLevel::ReadUncommitted,
        },
    }
}

/// `CommonClientConfigs.postProcessReconnectBackoffConfigs`.
fn reconnect(values: &Values<'_>) -> ExponentialBackoff {
    let configured = backoff(values, "reconnect.backoff");
    if values.is_set("reconnect.backoff.ms") && !values.is_set("reconnect.backoff.max.ms") {
        return ExponentialBackoff::constant(configured.initial_ms);
    }
    configured
}

/// `AutoOffsetResetStrategy.Validator`.
fn offset_reset(
    values: &Values<'_>,
    settings: &mut ConsumerSettings,
    problems: &mut Vec<ConfigProblem>,
    notes: &mut Vec<Note>,
) {
    let Some(text) = values.text(OFFSET_RESET) else {
        return;
    };
    settings.offset_reset = match text {
        "earliest" => OffsetReset::Earliest,
        "latest" => OffsetReset::Latest,
        "none" => OffsetReset::None,
        text if text.starts_with("by_duration:P") => {
            let text = "timestamp lookup is not simulated; earliest is used instead";
            notes.push(Note::new(OFFSET_RESET, NoteKind::NotModelled, text.into()));
            OffsetReset::Earliest
        }
        other => {
            let text = format!(
                "Invalid value {other} for configuration {OFFSET_RESET}: Invalid value `{other}` \
                 for configuration {OFFSET_RESET}. The value must be either 'earliest', 'latest', \
                 'none' or of the format 'by_duration:<PnDTnHnMn.nS.>'."
            );
            let near = nearest_name(other, ["earliest", "latest", "none"]);
            problems.push(ConfigProblem::new(OFFSET_RESET, text).maybe(near));
            return;
        }
    };
}

/// `ConsumerPartitionAssignor.getAssignorInstances`.
fn assignors(
    values: &Values<'_>,
    settings: &mut ConsumerSettings,
    problems: &mut Vec<ConfigProblem>,
) {
    if !values.are_read(&[STRATEGY]) {
        return;
    }
    for class in values.list(STRATEGY) {
        let known = Assignor::ALL
            .into_iter()
            .find(|known| known.class() == class);
        if let Some(assignor) = known {
            settings.assignors.push(assignor);
            continue;
        }
        let text = format!("{class} ClassNotFoundException exception occurred");
        let near = nearest_of(class, &Assignor::ALL.map(Assignor::class));
        problems.push(raised(ExceptionClass::Kafka, STRATEGY, text).maybe(near));
    }
    if values.list(STRATEGY).is_empty() {
        let text = format!(
            "Must configure at least one partition assigner class name to {STRATEGY} \
             configuration property"
        );
        problems.push(raised(ExceptionClass::IllegalState, STRATEGY, text));
    }
}

/// `ConsumerConfig.checkUnsupportedConfigsPostProcess`; the new protocol (KIP-848) is not
/// simulated.
fn group_protocol(values: &Values<'_>, problems: &mut Vec<ConfigProblem>, notes: &mut Vec<Note>) {
    let Some(protocol) = values.text(GROUP_PROTOCOL) else {
        return;
    };
    let is_new = protocol.eq_ignore_ascii_case("consumer");
    let unsupported: &[&str] = if is_new {
        &[STRATEGY, HEARTBEAT, SESSION]
    } else {
        &["group.remote.assignor"]
    };
    let set: Vec<&str> = unsupported
        .iter()
        .copied()
        .filter(|name| values.is_set(name))
        .collect();
    if let Some(first) = set.first() {
        let name = if is_new { "CONSUMER" } else { "CLASSIC" };
        let text = format!(
            "{} cannot be set when {GROUP_PROTOCOL}={name}",
            set.join(", ")
        );
        problems.push(ConfigProblem::new(first, text));
    }
    if is_new {
        let text = "not simulated; the classic protocol is used instead";
        notes.push(Note::new(
            GROUP_PROTOCOL,
            NoteKind::NotModelled,
            text.into(),
        ));
    }
}

/// The constructor of `Heartbeat`.
fn heartbeat_below_session(
    values: &Values<'_>,
    settings: &ConsumerSettings,
    problems: &mut Vec<ConfigProblem>,
) {
    if values.are_read(&[HEARTBEAT, SESSION])
        && settings.heartbeat_interval_ms >= settings.session_timeout_ms
    {
        let key = if values.is_set(HEARTBEAT) {
            HEARTBEAT
        } else {
            SESSION
        };
        let text = "Heartbeat must be set lower than the session timeout".to_owned();
        problems.push(raised(ExceptionClass::IllegalArgument, key, text));
    }
}

/// A problem raised as this exception class while the client parses its configuration.
fn raised(class: ExceptionClass, key: &str, text: String) -> ConfigProblem {
    ConfigProblem {
        error: ConfigError::Exception {
            class,
            raised_in: RaisedIn::Configuration,
        },
        ..ConfigProblem::new(key, text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(pairs: &[(&str, &str)]) -> Result<(ConsumerSettings, Vec<Note>), Vec<ConfigProblem>> {
        let pairs: Vec<_> = pairs
            .iter()
            .map(|(key, value)| ((*key).to_owned(), (*value).to_owned()))
            .collect();
        validate(KafkaVersion::DEFAULT, &pairs)
    }

    #[test]
    fn an_empty_configuration_yields_the_defaults_of_its_version() {
        for (version, session_ms, assignors) in [
            (KafkaVersion::DEFAULT, 45_000, 2),
            (KafkaVersion::OLDEST_CLIENT, 10_000, 1),
        ] {
            let (settings, notes) = validate(version, &[]).expect("valid");
            assert_eq!(settings.session_timeout_ms, session_ms);
            assert_eq!(settings.assignors.len(), assignors);
            assert_eq!(settings.connection_setup_timeout, SETUP_TIMEOUT_FIXED);
            assert!(notes.is_empty(), "{notes:?}");
        }
    }

    #[test]
    fn range_comes_first_by_default_and_makes_the_group_eager() {
        let (settings, _) = check(&[]).expect("valid");
        assert_eq!(settings.assignors[0], Assignor::Range);
        assert!(settings.is_eager());
        let class = Assignor::CooperativeSticky.class();
        let (settings, _) = check(&[(STRATEGY, class)]).expect("valid");
        assert!(!settings.is_eager());
    }

    #[test]
    fn an_invalid_auto_offset_reset_is_refused_with_the_java_message_and_a_hint() {
        let problems = check(&[(OFFSET_RESET, "earlist")]).expect_err("refused");
        assert_eq!(
            problems[0].text,
            "Invalid value earlist for configuration auto.offset.reset: Invalid value `earlist` \
             for configuration auto.offset.reset. The value must be either 'earliest', 'latest', \
             'none' or of the format 'by_duration:<PnDTnHnMn.nS.>'."
        );
        assert_eq!(problems[0].hint.as_deref(), Some("did you mean earliest?"));
    }

    #[test]
    fn a_heartbeat_as_long_as_the_session_is_refused() {
        let problems = check(&[(SESSION, "3000")]).expect_err("refused");
        let text = "Heartbeat must be set lower than the session timeout";
        assert_eq!(problems[0].text, text);
        let expected = raised(ExceptionClass::IllegalArgument, HEARTBEAT, text.to_owned());
        assert_eq!(problems[0].error, expected.error);
    }

    #[test]
    fn a_key_of_producers_is_ignored_as_the_client_ignores_it() {
        let (_, notes) = check(&[("linger.ms", "5")]).expect("valid");
        assert_eq!(notes[0].kind, NoteKind::Unknown);
    }

    #[test]
    fn the_new_group_protocol_takes_no_keys_of_the_classic_one() {
        let problems = check(&[(GROUP_PROTOCOL, "consumer"), (SESSION, "9000")]);
        let text = "session.timeout.ms cannot be set when group.protocol=CONSUMER";
        assert_eq!(problems.expect_err("refused")[0].text, text);
    }
}
