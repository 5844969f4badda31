//! The embedded catalogue of errors and causes. `docs/dev/explain-catalogue.md` describes its keys.

use std::sync::{LazyLock, OnceLock};

use regex::Regex;
use serde::{Deserialize, Serialize};

use crate::compact::SortedMap;
use crate::kafka::config::catalog::Component;
use crate::remedy::Remedy;
use crate::remedy::typical::Typical;
use crate::text::pattern::compiled;

/// An error, or a symptom that has no error message.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub(super) struct Error {
    pub(super) id: String,
    pub(super) title: String,
    #[serde(default)]
    pub(super) rank: Rank,
    #[serde(default)]
    pub(super) client: Client,
    /// Protocol or librdkafka error code names. Each also matches its class name and messages.
    #[serde(default)]
    pub(super) codes: Vec<String>,
    #[serde(default)]
    pub(super) texts: Vec<String>,
    /// Other software uses these too, so they match only on a line that is about Kafka.
    #[serde(default)]
    pub(super) generic_codes: Vec<String>,
    #[serde(default)]
    pub(super) generic_texts: Vec<String>,
    /// How users describe a symptom. An error has none.
    #[serde(default)]
    pub(super) phrasings: Vec<String>,
    /// Whether a symptom's matches count half, because most reports could be described so.
    #[serde(default)]
    pub(super) vague: bool,
    /// Whether the message itself shows its only cause.
    #[serde(default)]
    pub(super) decisive: bool,
    /// A pattern for the starts of words that suggest this class of problem. Its matches are shown,
    /// so it must not match arbitrary text.
    keywords: Option<String>,
    #[serde(skip)]
    compiled_keywords: OnceLock<Regex>,
    /// Less specific errors, which this one replaces within the same message.
    #[serde(default)]
    pub(super) refines: Vec<String>,
    pub(super) meaning: String,
    /// `None` if the error is not about a produced record.
    pub(super) stored: Option<Stored>,
    /// Of the cases that hold, the first with a `title`, `meaning` or `stored` replaces that field.
    #[serde(default)]
    pub(super) cases: Vec<Case>,
    #[serde(default)]
    pub(super) numbers: Vec<Number>,
    /// Most common first.
    #[serde(default)]
    pub(super) causes: Vec<Link>,
}

impl Error {
    pub(super) const fn is_symptom(&self) -> bool {
        !self.phrasings.is_empty()
    }

    /// The different keywords that `text` has, in lower case.
    pub(super) fn keywords_in(&self, text: &str) -> Vec<String> {
        let Some(keywords) = &self.keywords else {
            return Vec::new();
        };
        let mut found = Vec::new();
        let compile = || compiled(&format!(r"(?i-u)\b(?:{keywords})"));
        for word in self.compiled_keywords.get_or_init(compile).find_iter(text) {
            let word = word.as_str().to_lowercase();
            if !found.contains(&word) {
                found.push(word);
            }
        }
        found
    }
}

/// The order in which the errors of one text are listed.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Rank {
    /// Identifies the underlying problem, and can explain other errors.
    Root,
    #[default]
    Failure,
    /// Wraps another error, and is omitted if a root error or failure is found.
    Wrapper,
    /// Also occurs in a healthy system.
    Notice,
}

/// The client whose settings an error is about.
#[derive(Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Client {
    #[default]
    Producer,
    Librdkafka,
    Consumer,
    /// The producer, unless the input shows that a consumer raised the error.
    Either,
}

impl Client {
    pub(super) const fn component(self) -> Component {
        match self {
            Self::Producer | Self::Either => Component::Producer,
            Self::Librdkafka => Component::Librdkafka,
            Self::Consumer => Component::Consumer,
        }
    }
}

/// Whether the record may be in the log.
#[derive(Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Stored {
    pub(crate) answer: Answer,
    pub(crate) why: String,
}

#[derive(Deserialize, Serialize, strum::Display)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Answer {
    No,
    Maybe,
    Yes,
}

/// A number in a message that reveals a setting.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Number {
    /// A regular expression whose first group is the number.
    pub(super) pattern: String,
    pub(super) setting: String,
    /// Whether the number is a measured time, which only approximates the setting.
    #[serde(default)]
    pub(super) about: bool,
    /// The factor from the message's unit to the setting's.
    pub(super) scale: Option<u64>,
    /// A later client's setting that this client lacks, and whose role `setting` has.
    pub(super) replaces: Option<String>,
    pub(super) note: Option<String>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Link {
    /// The name of a [`Cause`].
    pub(super) id: String,
    /// The arguments of `kdrill` that produce the error through this cause.
    pub(super) run: Option<String>,
    /// Rules that apply to the cause only under this error or symptom.
    #[serde(default)]
    pub(super) rules: Vec<Rule>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Cause {
    pub(super) title: String,
    pub(super) check: String,
    pub(super) command: Option<String>,
    #[serde(default)]
    pub(super) fix: String,
    /// Their advice is appended to `fix` when the catalogue is read.
    #[serde(default)]
    remedies: Vec<Remedy>,
    /// The [`Typical`] client settings of the fix.
    #[serde(default)]
    set: Vec<String>,
    /// Texts that replace `fix` and `set`, by platform id.
    #[serde(default)]
    pub(super) fixes: toml::Table,
    /// If not empty, the cause is listed only if one of these platforms is recognized. For a
    /// symptom without a known client, it is listed last.
    #[serde(default)]
    pub(super) only: Vec<String>,
    /// Whether it is listed only if something speaks for it, because its messages identify it.
    #[serde(default)]
    pub(super) specific: bool,
    /// The only client that can have this cause. It counts under an error of either client, and
    /// under a symptom of a platform that only consumes.
    pub(super) client: Option<Client>,
    /// What the report of each `run` says about the cause. Only tests read it.
    #[serde(default, rename = "diagnosis")]
    _diagnosis: serde::de::IgnoredAny,
    /// A scenario that shows the cause, used for errors that have no `run` for it.
    pub(super) related: Option<String>,
    #[serde(default)]
    pub(super) rules: Vec<Rule>,
    /// A pattern for words of an error message that leave no other cause. They are quoted, so it
    /// has no wildcards.
    pub(super) proof: Option<String>,
}

impl Cause {
    fn with_remedies(mut self) -> Self {
        for remedy in &self.remedies {
            self.fix.extend((!self.fix.is_empty()).then_some(' '));
            self.fix += &remedy.plain_advice();
        }
        self
    }

    /// Its own settings, and then the other ones of its remedies.
    pub(super) fn settings(&self) -> Vec<Typical<'_>> {
        let mut all: Vec<_> = self.set.iter().map(|it| Typical::parse(it)).collect();
        for setting in self.remedies.iter().flat_map(|it| it.settings()) {
            if all.iter().all(|it| it.name != setting.name) {
                all.push(setting);
            }
        }
        all
    }
}

/// Evidence for or against a cause.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Rule {
    #[serde(flatten)]
    pub(super) condition: Condition,
    pub(super) then: super::Verdict,
    pub(super) why: String,
}

/// A circumstance in which an error means something else, or contradicts the user's file.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Case {
    #[serde(flatten)]
    pub(super) condition: Condition,
    pub(super) title: Option<String>,
    pub(super) meaning: Option<String>,
    pub(super) stored: Option<Stored>,
    /// Why a client with the condition's settings cannot get the error.
    pub(super) conflict: Option<String>,
}

/// All parts must hold. Patterns are case-insensitive regular expressions.
#[derive(Deserialize)]
pub(super) struct Condition {
    /// A pattern for the message.
    pub(super) text: Option<String>,
    /// A pattern for the message and the lines around it.
    pub(super) nearby: Option<String>,
    /// Whether the patterns are about the user's own words, which count only for a symptom.
    #[serde(default)]
    pub(super) prose: bool,
    /// Platform ids, of which one must be recognized.
    #[serde(default)]
    pub(super) using: Vec<String>,
    /// A pattern for each setting's value.
    #[serde(default)]
    pub(super) settings: toml::Table,
    pub(super) address: Option<Address>,
    /// The client that raised the error.
    pub(super) client: Option<Client>,
}

/// Whether the address in a message is in the file's `bootstrap.servers`.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(super) enum Address {
    Listed,
    Unlisted,
}

pub(super) fn errors() -> &'static [Error] {
    #[derive(Deserialize)]
    struct File {
        error: Vec<Error>,
    }
    static FILE: LazyLock<File> =
        LazyLock::new(|| toml::from_str(include_str!("errors.toml")).expect("a valid catalogue"));
    &FILE.error
}

pub(super) fn symptoms() -> &'static [Error] {
    #[derive(Deserialize)]
    struct File {
        #[serde(default)]
        symptom: Vec<Error>,
    }
    static FILE: LazyLock<File> =
        LazyLock::new(|| toml::from_str(include_str!("symptoms.toml")).expect("a valid catalogue"));
    &FILE.symptom
}

static CAUSES: LazyLock<SortedMap<String, Cause>> = LazyLock::new(|| {
    let text = concat!(
        include_str!("causes.toml"),
        include_str!("symptom_causes.toml")
    );
    let table: toml::Table = toml::from_str(text).expect("a valid catalogue");
    let typed = |(id, it): (String, toml::Value)| {
        (
            id,
            Cause::with_remedies(it.try_into().expect("a valid cause")),
        )
    };
    table.into_iter().map(typed).collect()
});

pub(super) fn cause(id: &str) -> &'static Cause {
    CAUSES.get(id).expect("a cause of the catalogue")
}
