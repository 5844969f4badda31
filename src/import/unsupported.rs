//! Configuration import: recognises unsupported file formats and Kafka clients that are not
//! simulated (Sarama, `KafkaJS` and others), and advises what to use instead.
//!
//! Recognition only chooses a message. No setting is ever taken from such a file.

use std::path::Path;

use super::document::Syntax;
use super::pattern;

/// A client library, or a program with a built-in client, that the Java client cannot represent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Client {
    Sarama,
    FranzGo,
    KafkaGo,
    KafkaJs,
    Collector,
    Beats,
    Telegraf,
    Fluentd,
    /// Vector or Fluent Bit, by name.
    UsesLibrdkafka(&'static str),
    MirrorMaker,
}

/// A format is recognised within this many bytes from the start of a file.
const SEARCHED_BYTES_MAX: usize = 128 << 10;

// The simulated client and settings that come nearest to each library's defaults.
const SARAMA: &str = "librdkafka with acks=1, retries=3, linger.ms=0, max.in.flight=5, \
    request.timeout.ms=10000, message.timeout.ms=0, partitioner=fnv1a_random";
const FRANZ_GO: &str = "Java with compression.type=snappy, linger.ms=10, retry.backoff.ms=250, \
    retry.backoff.max.ms=5000, request.timeout.ms=10000, delivery.timeout.ms=2147483647";
const KAFKA_GO: &str = "librdkafka with acks=0, linger.ms=1000, batch.num.messages=100, \
    retries=9, request.timeout.ms=10000";
const KAFKA_JS: &str = "Java with enable.idempotence=false, linger.ms=0, retries=5, \
    retry.backoff.ms=300, retry.backoff.max.ms=30000, max.in.flight.requests.per.connection=1000";

impl Client {
    /// The library that a source file uses, or that `--client` or `client` names.
    pub(crate) fn named_in(text: &str) -> Option<Self> {
        let libraries = [
            (pattern!(r"(?i)sarama"), Self::Sarama),
            (pattern!(r"(?i)franz[-_ ]?go|\bkgo\b"), Self::FranzGo),
            (
                pattern!(r"(?i)segmentio|^kafka-?go$|kafka\.(New)?Writer"),
                Self::KafkaGo,
            ),
            (pattern!(r"(?i)kafka[.-]?js\b"), Self::KafkaJs),
        ];
        let found = libraries.into_iter().find(|(it, _)| it.is_match(text));
        found.map(|(_, client)| client)
    }

    /// The client that a key of a configuration file belongs to.
    pub(super) fn of_key(key: &str) -> Option<Self> {
        let programs = [
            (
                pattern!(r"^(spec\.)?(config\.)?exporters\.kafka[./]"),
                Self::Collector,
            ),
            (pattern!(r"(^|\.)output\.kafka\.hosts$"), Self::Beats),
            (pattern!(r"^output\..*kafka\.addresses$"), Self::Sarama),
            (pattern!(r"^output\..*\.seed_brokers$"), Self::FranzGo),
            (
                pattern!(r"(^|\.)sinks\.[^.]+\.bootstrap_servers$"),
                Self::UsesLibrdkafka("Vector"),
            ),
            (
                pattern!(r"^[\w.-]+->[\w-]+\.|^spec\.mirrors\."),
                Self::MirrorMaker,
            ),
            (
                pattern!(r"retry\.(initial|max)RetryTime$|(^|\.)allowAutoTopicCreation$"),
                Self::KafkaJs,
            ),
        ];
        let found = programs.into_iter().find(|(it, _)| it.is_match(key));
        found.map(|(_, client)| client).or(Self::named_in(key))
    }

    /// The message that this client is not simulated, with the nearest simulated equivalent.
    pub(crate) fn advice(self) -> String {
        let (name, nearest, rest) = match self {
            Self::Sarama => ("Sarama", SARAMA, "Sarama blocks when its channels are full"),
            Self::FranzGo => (
                "franz-go",
                FRANZ_GO,
                "franz-go buffers 10,000 records in batches of up to 1 MB, and did not linger \
                 before 1.20",
            ),
            Self::KafkaGo => (
                "kafka-go",
                KAFKA_GO,
                "Its Writer blocks unless Async is set, and by default ignores keys and \
                 partitions round-robin",
            ),
            Self::KafkaJs => (
                "KafkaJS",
                KAFKA_JS,
                "KafkaJS does not batch separate send() calls, has no limit in flight, and \
                 retries a timed-out request on the same connection",
            ),
            Self::Collector => (
                "the OpenTelemetry Collector's Kafka client (franz-go or Sarama)",
                "librdkafka with acks=1, message.max.bytes=1000000",
                "The Collector adds its own queue and retries",
            ),
            Self::Beats => (
                "the Kafka client of Filebeat and the other Beats (Sarama)",
                SARAMA,
                "Beats default to compression.type=gzip, and add their own queue and retries",
            ),
            Self::Telegraf => (
                "Telegraf's Kafka client (Sarama)",
                SARAMA,
                "Telegraf defaults to acks=all, and adds its own buffer",
            ),
            Self::Fluentd => (
                "Fluentd's Kafka output",
                "librdkafka",
                "Fluentd adds its own buffer and retries",
            ),
            Self::UsesLibrdkafka(name) => {
                return format!("{name}'s configuration is not read; {LIBRDKAFKA_ADVICE}");
            }
            Self::MirrorMaker => return MIRROR_MAKER_ADVICE.to_owned(),
        };
        format!(
            "{name} is not simulated. The nearest simulated client is {nearest}. Put those and \
             your own settings in a .properties file, and choose that client. {rest}"
        )
    }
}

const LIBRDKAFKA_ADVICE: &str = "its client is librdkafka, so copy the settings into a \
    .properties file and use --client librdkafka";
const MIRROR_MAKER_ADVICE: &str = "MirrorMaker 2's configuration is not read; use the \
    `ProducerConfig values:` block that a MirrorSourceConnector task logs at startup, or write \
    one flow's settings as `producer.KEY=VALUE` lines and use --config-format connect";

/// Why `--client` or `client` cannot have this value, if it names a known library.
pub(crate) fn client_advice(name: &str) -> Option<String> {
    if pattern!(r"(?i)^(kafka[_-]python|aiokafka)$").is_match(name) {
        return Some(format!(
            "{name} is detected in the Python file that creates the producer; name no client"
        ));
    }
    Client::named_in(name).map(Client::advice)
}

const ANY_JVM: &str = "Java, Kotlin or Scala";

/// The programming language of a file, other than Python.
fn language(extension: &str, text: Option<&str>) -> Option<&'static str> {
    let by_extension = match extension {
        "go" => "Go",
        "java" => "Java",
        "kt" | "kts" => "Kotlin",
        "scala" | "sc" => "Scala",
        "groovy" => "Groovy",
        "clj" | "edn" => "Clojure",
        "js" | "mjs" | "cjs" | "jsx" => "JavaScript",
        "ts" | "mts" | "cts" | "tsx" => "TypeScript",
        "cs" => "C#",
        "fs" => "F#",
        "rs" => "Rust",
        "rb" => "Ruby",
        "php" => "PHP",
        "c" | "h" | "cc" | "cpp" | "hpp" => "C or C++",
        "ex" | "exs" => "Elixir",
        "erl" => "Erlang",
        "swift" => "Swift",
        "lua" => "Lua",
        _ => {
            let text = text?;
            let signs = [
                (pattern!(r"(?m)^func |^\s*\w+(, \w+)? := "), "Go"),
                (pattern!(r"(?m)^using [A-Z]|new ProducerConfig\s*\{"), "C#"),
                (pattern!(r"(?m)^use \w+::|ClientConfig::new"), "Rust"),
                (pattern!(r#"(?m)^require ['"]"#), "Ruby"),
                (pattern!(r"(?m)^<\?php"), "PHP"),
                (pattern!(r#"(?m)^#include [<"]"#), "C or C++"),
                (
                    pattern!(r#"(?m)= require\(|^import .* from ['"]|^\s*const \w+ = "#),
                    "JavaScript or TypeScript",
                ),
                (
                    pattern!(
                        r"(?m)^package [\w.]+;?$|^import (org|java)\.|^\s*\w+\.(put|setProperty)\(.*,"
                    ),
                    ANY_JVM,
                ),
            ];
            signs.into_iter().find(|(it, _)| it.is_match(text))?.1
        }
    };
    Some(by_extension)
}

/// Advice for source code that cannot be imported; `None` for JVM languages.
fn source_advice(language: &str, text: &str) -> Option<String> {
    let librdkafka = pattern!(
        r"(?i)rd_?kafka|confluent[.-]kafka[-;]|kafka-javascript|kafka\.ConfigMap|waterdrop"
    );
    if ["Java", "Kotlin", "Scala", "Groovy", "Clojure", ANY_JVM].contains(&language) {
        return None;
    }
    if librdkafka.is_match(text) {
        return Some(LIBRDKAFKA_ADVICE.to_owned());
    }
    let unknown = "copy the settings into a .properties file; only the Java client and librdkafka \
                   are simulated";
    Some(Client::named_in(text).map_or(unknown.to_owned(), Client::advice))
}

/// Why a file is not read, if its format is known but unsupported. `class` is the configuration
/// class that a Java process logs, such as `ProducerConfig`.
pub(super) fn format((name, text): (&str, &str), syntax: Syntax, class: &str) -> Option<String> {
    let extension = Path::new(name).extension().unwrap_or_default();
    let extension = &*extension.to_string_lossy().to_lowercase();
    let is_supported = matches!(syntax, Syntax::Log | Syntax::Json)
        || matches!(extension, "yml" | "yaml" | "py" | "properties" | "env");
    let end = (0..=SEARCHED_BYTES_MAX).rfind(|at| text.is_char_boundary(*at));
    let text = &text[..end.unwrap_or(0)];
    // A manifest or a Python program may embed text of any format.
    let embeds = pattern!(r"(?m)^apiVersion:|^from [\w.]+ import ").is_match(text);
    let content = (!is_supported && !embeds).then_some(text);
    let log_advice = format!(
        "use the `{class} values:` block that a Java client logs at startup, or copy the settings \
         into a .properties file"
    );
    if let Some(language) = language(extension, content) {
        let advice = source_advice(language, text).unwrap_or(log_advice);
        return Some(format!(
            "this is {language} source code, and source code other than Python is not read; \
             {advice}"
        ));
    }
    let text = content?;
    let programs = [
        (pattern!(r"(?m)^\s*\[\[outputs\.kafka"), Client::Telegraf),
        (pattern!(r"(?m)^\s*@type +(rd)?kafka"), Client::Fluentd),
        (
            pattern!(r"(?m)^\s*\[OUTPUT\]"),
            Client::UsesLibrdkafka("Fluent Bit"),
        ),
        (
            pattern!(r"(?m)^\s*\[sinks\."),
            Client::UsesLibrdkafka("Vector"),
        ),
    ];
    if let Some((_, client)) = programs.into_iter().find(|(it, _)| it.is_match(text)) {
        return Some(client.advice());
    }
    let has_block = pattern!(
        r#"(?m)^[ \t]*[\w.-]+[ \t]*\{|^[ \t]*[\w.-]+[ \t]*[:=][ \t]*\{[ \t]*\n\s*([\w.-]+[ \t]*[:={]|"[\w.-]+"[ \t]*=)"#
    )
    .is_match(text);
    // Properties would keep the quotes as part of the value.
    let has_quotes =
        pattern!(r#"(?m)^[ \t]*[\w.-]*(acks|compression\.type)"? *= *"|\$\{\?"#).is_match(text);
    let format = match extension {
        _ if pattern!(r"\bkafka\s*\{[^}]*=>").is_match(text) => "Logstash configuration",
        "xml" => "XML",
        "tf" | "tfvars" | "hcl" | "alloy" => "HCL",
        "toml" if has_quotes => "TOML",
        "hocon" => "HOCON",
        _ if has_block && text.contains("LoginModule required") && !has_quotes => "a JAAS file",
        "conf" if has_quotes => "HOCON",
        _ if has_block && (syntax != Syntax::Yaml || extension == "conf") => "HOCON",
        _ => return None,
    };
    Some(format!("{format} is not read; {log_advice}"))
}
