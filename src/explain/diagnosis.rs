//! Diagnoses an error that `kdrill explain` found: infers client settings from the numbers in the
//! message, and ranks the possible causes by the evidence.

use std::cmp::Reverse;

use serde::{Deserialize, Serialize};

use super::catalog::{self, Case, Client, Link, Number, Rank, Rule, Stored};
use super::evidence::{Evidence, Revealed, Settings, default};
use super::platform::{Spelled, Stack};
use super::scan::Detection;
use super::values::Known;
use crate::compact::Sort;
use crate::kafka::config::catalog::Component;
use crate::kafka::version::KafkaVersion;
use crate::text::pattern::{compiled, pattern};

/// The explanation of one error. Its fields are those of `--format json`.
#[derive(Serialize)]
pub(crate) struct Diagnosis {
    pub(crate) id: &'static str,
    pub(crate) basis: Basis,
    pub(crate) title: &'static str,
    /// The phrase in the input that identifies the error.
    pub(crate) matched: String,
    /// Whether only a few words of the input suggest this class of problem.
    pub(crate) by_class: bool,
    /// Whether other software has the same words, and the input does not tie them to Kafka.
    pub(crate) assumes_kafka: bool,
    /// The first matching line, counted from 1, and the number of matching lines.
    pub(crate) line: usize,
    pub(crate) count: usize,
    /// The file of that line, if the input is files.
    pub(crate) file: Option<String>,
    pub(crate) meaning: &'static str,
    pub(crate) stored: Option<&'static Stored>,
    pub(crate) settings: Vec<Revealed>,
    /// The recognized services, framework and client.
    pub(crate) platforms: Stack,
    /// How the error contradicts the user's file, besides the numbers in `settings`.
    pub(crate) conflicts: Vec<String>,
    /// Most likely first.
    pub(crate) causes: Vec<Suspect>,
    pub(crate) ruled_out: Vec<Suspect>,
}

/// What the order of the causes rests on.
#[derive(Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Basis {
    /// The message shows the first cause.
    Message,
    /// The message fits several causes.
    UsualOrder,
    /// There is no known message, and words suggest this problem.
    Symptom,
}

/// A cause, with the evidence about it.
#[derive(Serialize)]
pub(crate) struct Suspect {
    id: &'static str,
    pub(crate) title: &'static str,
    pub(crate) verdict: Verdict,
    /// The evidence for a verdict other than `Possible`.
    pub(crate) reason: Option<String>,
    /// The words of the message that show it.
    pub(crate) shown_by: Option<String>,
    /// The number of rules and other errors that speak for it.
    #[serde(skip)]
    support: usize,
    pub(crate) check: &'static str,
    pub(crate) command: Option<String>,
    pub(crate) fix: &'static str,
    #[serde(flatten)]
    pub(crate) spelled: Spelled,
    scenario: Option<&'static str>,
    /// The arguments of `kdrill` that produce the error in that scenario.
    pub(crate) run: Option<&'static str>,
    /// If there is no `run`, a scenario about the cause, which may not show this message.
    pub(crate) related: Option<&'static str>,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Verdict {
    Impossible,
    Likely,
    /// Possible, but listed first: a prior of the platform, or a weak hint.
    #[serde(rename(serialize = "possible"))]
    Common,
    Possible,
    /// Possible, but listed last.
    #[serde(rename(serialize = "possible"))]
    Unlikely,
}

/// The likeliest cause of one error, which is evidence about the failures in the same input.
struct Lead {
    cause: &'static str,
    /// The error's title.
    error: &'static str,
}

impl Basis {
    fn of(detection: &Detection, causes: &[Suspect]) -> Self {
        match causes.iter().filter(|it| it.shown_by.is_some()).count() {
            _ if detection.entry.is_none() => Self::Symptom,
            1 => Self::Message,
            _ => Self::UsualOrder,
        }
    }
}

impl Diagnosis {
    /// `files` has at most one producer's and one consumer's settings. It is `None` for a file that
    /// cannot be read.
    pub(crate) fn all(detections: &[Detection], files: Option<&[Settings]>) -> Vec<Self> {
        let diagnose = |detection: &Detection, leads: &[Lead]| Self::new(detection, leads, files);
        let is_symptom = |it: &Detection| matches!(it.error.rank, Rank::Failure | Rank::Wrapper);
        let lead = |it: &Detection| {
            let first = diagnose(it, &[]).causes.into_iter().next()?;
            // A vaguer report of the same event adds nothing, unless it has evidence of its own.
            let refines = |other: &Detection| other.error.refines.contains(&it.error.id);
            let is_vaguer = it.error.rank == Rank::Notice && detections.iter().any(refines);
            (!is_vaguer || first.verdict == Verdict::Likely).then_some(Lead {
                cause: first.id,
                error: &it.error.title,
            })
        };
        let others = detections.iter().filter(|it| !is_symptom(it));
        let leads: Vec<_> = others.filter_map(lead).collect();
        let each = |it| diagnose(it, if is_symptom(it) { &leads } else { &[] });
        detections.iter().map(each).collect()
    }

    fn new(detection: &Detection, leads: &[Lead], files: Option<&[Settings]>) -> Self {
        let settings = files.and_then(|it| settings_of(detection, it));
        let error = detection.error;
        let mut evidence = Evidence::new(detection, settings);
        let holds = |it: &'static Case| Some((it, evidence.test(&it.condition)?));
        let cases: Vec<_> = error.cases.iter().filter_map(holds).collect();
        let revealed = revealed(detection, settings);
        let disputed = revealed.iter().filter(|it| it.conflicts_with.is_some());
        evidence.overridden.extend(disputed.map(|it| it.name));
        let mut conflicts = Vec::new();
        for (case, values) in &cases {
            if let Some(why) = &case.conflict {
                let names = case.condition.settings.keys();
                evidence.overridden.extend(names.map(String::as_str));
                conflicts.push(format!(
                    "Your file gives {}. {why} Something overrides the file, or the message is \
                     from another client.",
                    values.join(" and ")
                ));
            }
        }
        let known = Known {
            files,
            revealed: &revealed,
            stack: &evidence.stack,
        };
        let suspect = |link| Suspect::new(link, &evidence, leads, &known);
        let mut causes: Vec<_> = error.causes.iter().filter_map(suspect).collect();
        // Another error in the same input is stronger evidence than a rule.
        let has_lead = |it: &Suspect| leads.iter().any(|lead| lead.cause == it.id);
        causes.stable_sort_by_key(|it| {
            (
                it.verdict,
                it.shown_by.is_none(),
                !has_lead(it),
                Reverse(it.support),
            )
        });
        let is_ruled_out = |it: &Suspect| it.verdict == Verdict::Impossible;
        let (ruled_out, causes): (_, Vec<_>) = causes.into_iter().partition(is_ruled_out);
        let stored = cases
            .iter()
            .find_map(|it| it.0.stored.as_ref())
            .or(error.stored.as_ref());
        Self {
            id: &error.id,
            basis: Basis::of(detection, &causes),
            title: cases
                .iter()
                .find_map(|it| it.0.title.as_ref())
                .unwrap_or(&error.title),
            matched: detection.matched.clone(),
            by_class: detection.is_by_class,
            assumes_kafka: detection.assumes_kafka,
            line: detection.line,
            count: detection.lines,
            file: None,
            meaning: cases
                .iter()
                .find_map(|it| it.0.meaning.as_ref())
                .unwrap_or(&error.meaning),
            // A guess at the error must not tell the user that a resend is safe.
            stored: stored
                .filter(|_| !detection.is_by_class && detection.client() != Client::Consumer),
            settings: revealed,
            platforms: evidence.stack,
            conflicts,
            causes,
            ruled_out,
        }
    }
}

/// Of several patterns that match the same number, the first decides.
fn revealed(detection: &Detection, settings: Option<&Settings>) -> Vec<Revealed> {
    let mut places = Vec::new();
    let read = |number: &'static Number| {
        let digits = compiled(&number.pattern)
            .captures(&detection.context)?
            .get(1)?;
        if places.contains(&digits.start()) {
            return None;
        }
        places.push(digits.start());
        let written = digits.as_str().parse::<u64>().ok()?;
        let shown = written.checked_mul(number.scale.unwrap_or(1))?;
        // A timer fires slightly late: 2%, and at least 20 ms.
        let slack = |value: u64| {
            if number.about {
                (value / 50).max(20)
            } else {
                0
            }
        };
        let fits = |value: &u64| shown.abs_diff(*value) <= slack(*value);
        let parsed = |text: Option<&str>| text?.parse::<u64>().ok();
        let component = detection.client().component();
        let default = parsed(default(component, KafkaVersion::DEFAULT, &number.setting));
        let configured = parsed(settings.and_then(|it| it.get(&number.setting)));
        let rounded = [10_000, 1_000, 100].map(|unit| shown.saturating_add(unit / 2) / unit * unit);
        let round = rounded.into_iter().filter(|it| *it > 0);
        let value = configured
            .into_iter()
            .chain(default)
            .chain(round)
            .find(fits);
        Some(Revealed {
            name: &number.setting,
            number: written,
            value: value.unwrap_or(shown),
            approximate: number.about && value.is_some_and(|it| it != shown),
            is_default: value.is_some() && value == default,
            conflicts_with: configured.filter(|it| !fits(it)),
            note: number.note.as_deref(),
            replaces: number.replaces.as_deref(),
        })
    };
    detection.error.numbers.iter().filter_map(read).collect()
}

impl Suspect {
    /// `None` if the cause exists only on other platforms, in the other client, or with evidence
    /// that is absent.
    fn new(
        link: &'static Link,
        evidence: &Evidence<'_>,
        leads: &[Lead],
        known: &Known<'_>,
    ) -> Option<Self> {
        let cause = catalog::cause(&link.id);
        let stack = &evidence.stack;
        // An error's wording reveals its client, but a symptom can be of any.
        let is_symptom = evidence.detection.error.is_symptom();
        let is_any_client = is_symptom && !stack.has_client();
        let applies = cause.only.is_empty() || stack.has_any(&cause.only);
        (applies || is_any_client).then_some(())?;
        let (client, is_shared) = if is_symptom && stack.consumes() {
            (Client::Consumer, true)
        } else {
            let detection = evidence.detection;
            (detection.client(), detection.error.client == Client::Either)
        };
        (!is_shared || cause.client.is_none_or(|it| it == client)).then_some(())?;
        let applied = |rule: &Rule| {
            let reason = match evidence.test(&rule.condition)?.join(" and ") {
                values if values.is_empty() => rule.why.clone(),
                values => format!("You have {values}. {}", rule.why),
            };
            Some((rule.then, reason))
        };
        let by_leads = leads.iter().filter(|it| it.cause == link.id).map(|it| {
            let reason = format!("The input also has this error: {}.", it.error);
            (Verdict::Likely, reason)
        });
        let by_rules = link.rules.iter().chain(&cause.rules).filter_map(applied);
        let proof = evidence.proof(cause);
        let by_proof =
            proof.map(|words| (Verdict::Likely, format!("The message says \"{words}\".")));
        let reasons: Vec<_> = by_rules.chain(by_proof).chain(by_leads).collect();
        let is_for = |it: &&(Verdict, String)| matches!(it.0, Verdict::Likely | Verdict::Common);
        let support = reasons.iter().filter(is_for).count();
        (support > 0 || !cause.specific).then_some(())?;
        // Of two reasons with one verdict, the first is shown.
        let (verdict, reason) = reasons.into_iter().min_by_key(|it| it.0).unzip();
        let own_fix = stack
            .0
            .iter()
            .find_map(|it| cause.fixes.get(&it.id)?.as_str());
        let mut set = cause.settings();
        if is_shared && client == Client::Consumer {
            set.retain(|it| Component::Consumer.accepts(it.name));
        }
        let topic = topic(&evidence.detection.context).unwrap_or("TOPIC");
        Some(Self {
            id: &link.id,
            title: &cause.title,
            verdict: verdict.unwrap_or(if applies {
                Verdict::Possible
            } else {
                Verdict::Unlikely
            }),
            reason,
            shown_by: proof.map(str::to_owned),
            support,
            check: &cause.check,
            command: cause.command.as_ref().map(|it| it.replace("TOPIC", topic)),
            fix: own_fix.unwrap_or(&cause.fix),
            spelled: match own_fix {
                Some(_) => Spelled::default(),
                None => known.propose(&set, client),
            },
            scenario: link.run.as_deref().map(super::scenario_of),
            run: link.run.as_deref(),
            related: cause.related.as_deref().filter(|_| link.run.is_none()),
        })
    }
}

/// The settings of the client with the error, or else of the file's other client.
fn settings_of<'a>(detection: &Detection, files: &'a [Settings]) -> Option<&'a Settings> {
    let is_consumer = detection.client() == Client::Consumer;
    let fits = |it: &&Settings| (it.component == Component::Consumer) == is_consumer;
    files.iter().find(fits).or(files.first())
}

/// The topic that a message names. It has only the characters that Kafka allows.
fn topic(context: &str) -> Option<&str> {
    let found = pattern!(
        r"(?x-u) Topic\x20([\w.-]+)\x20not\x20present | of\x20topic\x20([\w.-]+)\x20with
        | (?:record\(s\)\x20for|topic-partition|partition)\x20([\w.-]+)-[0-9]+\b
        | topics:?\x20\[([\w.-]+) | \x20\{([\w.-]+)=[A-Z_]+[,}] | topic='([\w.-]+)'"
    );
    let topic = found.captures(context)?.iter().skip(1).flatten().next()?;
    Some(topic.as_str())
}
