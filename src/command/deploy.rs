//! Parses `deploy NAME KEY=VALUE...` and `rollback NAME`, which restart a client application with
//! other settings. Only names and keys are checked here; the engine validates the combination.

use crate::compact::{SortedMap, SortedSet};
use crate::kafka::config::catalog::Component;
use crate::kafka::config::shown;
use crate::sim::command::Command;
use crate::sim::command::deploy::{ApplicationChanges, Deploy, Rollback, Target};
use crate::sim::command::operation::Operation;
use crate::sim::config::Peer;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::SimSpan;
use crate::text::strings::nearest;

use super::names::Names;
use super::parse::{Parsed, Places, Resolver};
use super::problem::{Kind, Problem};
use super::roles::Roles;
use super::setting::{self, ClientVersion};
use super::units;

pub(crate) const PRODUCER_KEYS: [(&str, &str); 5] = [
    ("rate", "Records per second that the application sends."),
    ("record-size", "Size of each generated value."),
    (
        "compresses-to",
        "Compressed size of generated values, from 0 to 1 of the original.",
    ),
    ("callback-time", "Time that each delivery callback takes."),
    (
        "records-per-client",
        "Records after which the application creates a new client; empty reuses one client.",
    ),
];
const GROUP_KEYS: [(&str, &str); 3] = [
    ("rate", "Records per second that one member can process."),
    ("members", "Number of members that run."),
    (
        "replicas",
        "Like `members`, but by itself it restarts no member that stays.",
    ),
];
/// The same limit as in a scenario file, in bytes.
const RECORD_SIZE_MAX: u64 = 256 << 20;
/// A longer callback time is assumed to be a typo.
const CALLBACK_TIME_MAX: SimSpan = SimSpan::from_seconds(3600);

#[derive(Debug, clap::Args)]
pub(super) struct DeployArgs {
    /// A producer, all instances of one with a `count`, or a consumer group
    #[arg(value_name = "NAME")]
    pub(super) application: String,
    /// Client settings, or the application's `rate`, `record-size`, `compresses-to`,
    /// `callback-time`, `records-per-client`, `members` or `replicas`; `KEY=` removes a setting
    #[arg(value_name = "KEY=VALUE")]
    pub(super) changes: Vec<String>,
}

#[derive(Debug, clap::Args)]
pub(super) struct RollbackArgs {
    /// A producer, all instances of one with a `count`, or a consumer group
    #[arg(value_name = "NAME")]
    application: String,
    /// Revision to restore, from 1; by default the previous one
    #[arg(long, value_name = "N", value_parser = super::grammar::whole::<usize>)]
    to_revision: Option<usize>,
}

impl Resolver<'_> {
    pub(super) fn rollback(&self, args: &RollbackArgs) -> Result<Parsed, Problem> {
        let (mut deploy, _) = self.deploy_with_line(&args.application, &[])?;
        let line = format!("rollback {}", shell_words::quote(&args.application));
        // As in kubectl, revision 0 is the previous one.
        let (rollback, line) = match args.to_revision {
            None | Some(0) => (Rollback::Previous, line),
            Some(it) => (Rollback::To(it), format!("{line} --to-revision {it}")),
        };
        deploy.rollback = Some(rollback);
        let operation = Operation {
            line,
            commands: vec![Command::Deploy(deploy)],
            duration: None,
        };
        Ok(Parsed::Operation(operation, None))
    }

    pub(super) fn deploy(&self, name: &str, changes: &[String]) -> Result<Parsed, Problem> {
        let (deploy, line) = self.deploy_with_line(name, changes)?;
        let operation = Operation {
            line,
            commands: vec![Command::Deploy(deploy)],
            duration: None,
        };
        Ok(Parsed::Operation(operation, None))
    }

    /// The deploy, and its command without secrets.
    fn deploy_with_line(
        &self,
        name: &str,
        changes: &[String],
    ) -> Result<(Deploy, String), Problem> {
        let target = target(name, self.names).ok_or_else(|| {
            let known = producer_targets(self.names)
                .into_iter()
                .chain(self.names.groups());
            self.unknown("producer or consumer group", name, known)
        })?;
        let known = keys(&target, self.names);
        let mut application = ApplicationChanges::default();
        let mut settings = SortedMap::new();
        let mut words = vec!["deploy".to_owned(), shell_words::quote(name).into_owned()];
        let mut seen = Vec::new();
        for change in changes {
            let problem = |message: String| Problem::new(message, self.place.of(change));
            let (key, value) = setting::split(change, self.place.of(change))?;
            if known.iter().all(|(name, _)| *name != key) {
                let near = nearest(key, known.iter().map(|(name, _)| *name));
                let hint = || format!("neither the client of {name} nor its application reads it");
                // A real application may read any setting.
                let kind = near.map_or(Kind::Unsupported, |_| Kind::Failed);
                let problem = problem(format!("unknown setting `{key}`")).of_kind(kind);
                return Err(problem.maybe(near, hint));
            }
            if seen.contains(&key) {
                return Err(problem(format!("`{key}` is given twice")));
            }
            seen.push(key);
            if key == "group.id" && matches!(target, Target::Group(_)) {
                let problem = problem("`group.id` cannot change within a run".to_owned());
                return Err(problem.of_kind(Kind::Unsupported));
            }
            let value = shown(key, value);
            if application_keys(&target).iter().any(|it| it.0 == key) {
                change_application(&mut application, &target, (key, value))
                    .map_err(|why| problem(format!("invalid {key}: {why}")))?;
            } else {
                let value = (!value.is_empty()).then(|| value.to_owned());
                settings.insert(key.to_owned(), value);
            }
            words.push(match value {
                "" => format!("{key}="),
                _ => format!("{key}={}", shell_words::quote(value)),
            });
        }
        let deploy = Deploy {
            target,
            settings: settings.into_iter().collect(),
            application,
            rollback: None,
        };
        Ok((deploy, words.join(" ")))
    }
}

fn change_application(
    changes: &mut ApplicationChanges,
    target: &Target,
    (key, value): (&str, &str),
) -> Result<(), String> {
    const WHOLE: &str = "expected a non-negative integer";
    match (key, value) {
        ("callback-time", "" | "0") => changes.callback_time = Some(SimSpan::ZERO),
        ("callback-time", _) => {
            let time = units::duration(value).map_err(|why| why.to_string())?;
            if time > CALLBACK_TIME_MAX {
                return Err("expected at most 1h".to_owned());
            }
            changes.callback_time = Some(time);
        }
        ("record-size", _) => {
            let bytes = units::bytes(value).map_err(|why| why.to_string())?;
            if bytes > RECORD_SIZE_MAX {
                return Err("expected at most 256MiB".to_owned());
            }
            changes.record_size = Some(bytes as u32);
        }
        ("compresses-to", _) => {
            let ratio = value.parse().ok().filter(|it| (0.0..=1.0).contains(it));
            let ratio: f64 = ratio.ok_or("expected a number from 0 to 1")?;
            changes.compresses_to_ppm = Some((ratio * 1e6).round() as u32);
        }
        ("records-per-client", "") => changes.records_per_client = Some(0),
        ("records-per-client", _) => {
            changes.records_per_client = Some(value.parse().map_err(|_| WHOLE)?);
        }
        ("members" | "replicas", _) if changes.members.is_some() => {
            return Err("give either `members` or `replicas`".to_owned());
        }
        ("members" | "replicas", _) => {
            changes.is_scaling = key == "replicas";
            // The engine names the limit that a large count exceeds.
            let count: u64 = value.parse().map_err(|_| WHOLE)?;
            changes.members = Some(count.try_into().unwrap_or(u16::MAX));
        }
        _ => {
            let rate = units::record_rate(value).map_err(|why| why.to_string())?;
            if rate == 0 && matches!(target, Target::Group(_)) {
                return Err("expected more than 0; `members=0` stops the group".to_owned());
            }
            changes.rate = Some(rate);
        }
    }
    Ok(())
}

/// The hosts that a name stands for: one, or all instances of a producer with a `count`.
pub(crate) fn hosts(name: &str, names: &Names) -> Option<Vec<Peer>> {
    let one = names.peer(name).map(|it| vec![it]);
    one.or_else(|| Some(target(name, names)?.hosts()))
}

/// The clients that `deploy NAME` restarts.
pub(crate) fn target(name: &str, names: &Names) -> Option<Target> {
    if let Some(producer) = names.producer(name) {
        return Some(Target::Producers(vec![producer]));
    }
    if let Some(group) = names.group(name) {
        return Some(Target::Group(group));
    }
    let all = (0..).map(ProducerIndex).zip(names.producers());
    let instances: Vec<_> = all
        .filter(|it| service(it.1) == Some(name))
        .map(|it| it.0)
        .collect();
    (!instances.is_empty()).then_some(Target::Producers(instances))
}

/// The name that stands for all instances, if this is the name of one.
fn service(producer: &str) -> Option<&str> {
    let (stem, number) = producer.rsplit_once('-')?;
    number.parse::<u16>().is_ok().then_some(stem)
}

/// The names of producers that [`target`] accepts.
pub(super) fn producer_targets(names: &Names) -> Vec<&str> {
    let mut all = Vec::new();
    for producer in names.producers() {
        let first = service(producer).filter(|_| producer.ends_with("-1"));
        all.extend(first.into_iter().chain([producer]));
    }
    all
}

fn application_keys(target: &Target) -> &'static [(&'static str, &'static str)] {
    match target {
        Target::Producers(_) => &PRODUCER_KEYS,
        Target::Group(_) => &GROUP_KEYS,
    }
}

/// Every key that the target reads, with its description.
fn keys(target: &Target, names: &Names) -> Vec<(&'static str, &'static str)> {
    let client = match target {
        Target::Producers(producers) => producers.first().and_then(|&it| names.client(it)),
        Target::Group(_) => None,
    };
    let (component, version) = match client {
        Some((ClientVersion::Java(version), _)) => (Component::Producer, Some(version)),
        Some((ClientVersion::Rdkafka(_), _)) => (Component::Librdkafka, None),
        None => (Component::Consumer, None),
    };
    let mut keys = application_keys(target).to_vec();
    let mut seen = SortedSet::new();
    for (name, key) in component.keys() {
        if seen.insert(name) && version.is_none_or(|version| key.is_known_to(version)) {
            keys.push((name, key.help));
        }
    }
    keys
}

/// Every key that `deploy` accepts for a producer, with its description.
pub(crate) fn producer_keys(
    producer: ProducerIndex,
    names: &Names,
) -> Vec<(&'static str, &'static str)> {
    keys(&Target::Producers(vec![producer]), names)
}

/// Resolves the arguments of `deploy NAME KEY=VALUE...`.
pub(crate) fn parse_deploy<'a>(
    name: &str,
    changes: impl Iterator<Item = &'a (String, String)>,
    names: &Names,
) -> Result<Deploy, Problem> {
    let changes: Vec<_> = changes
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let place = Places { words: &[], end: 0 };
    let resolver = Resolver {
        names,
        place,
        roles: Roles::default(),
    };
    let (deploy, _) = resolver.deploy_with_line(name, &changes)?;
    Ok(deploy)
}

/// Completions for the settings of the named application.
pub(super) fn offers(name: &str, names: &Names) -> Vec<(String, String)> {
    let keys = target(name, names).map(|target| keys(&target, names));
    let offer = |(key, help): (&str, &str)| (format!("{key}="), help.to_owned());
    keys.into_iter().flatten().map(offer).collect()
}
