//! Where each change of a fix has to be made.

use serde::Serialize;

use crate::compact::push_new;
use crate::kafka::config::catalog::is_dynamic;
use crate::scenario::document::Document;
use crate::text::strings::listed;

/// The server settings that only controllers read.
const CONTROLLER_KEYS: [&str; 4] = [
    "auto.leader.rebalance.enable",
    "broker.session.timeout.ms",
    "leader.imbalance.check.interval.seconds",
    "unclean.leader.election.enable",
];
/// The most services, groups or topics that a phrase names.
const NAMES_MAX: usize = 3;

/// Changes are listed in this order.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum Kind {
    Producer,
    Consumer,
    /// The code or host of a service. Its keys are the scenario's, not Kafka's.
    Application,
    Topic,
    Quota,
    Brokers,
    Controllers,
    /// The cluster's hardware, layout or version.
    Cluster,
    /// An operator's command.
    #[default]
    Operation,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub(super) struct Target {
    pub(super) kind: Kind,
    /// Of services, groups, topics or single brokers.
    pub(super) names: Vec<String>,
    /// Whether brokers or controllers read the settings only when they start.
    #[serde(skip_serializing_if = "Option::is_none")]
    needs_restart: Option<bool>,
}

/// The changes that some targets of one kind have in common.
#[derive(Serialize)]
pub(crate) struct Group {
    #[serde(flatten)]
    pub(super) target: Target,
    pub(super) settings: Vec<String>,
}

impl Target {
    pub(super) fn named(kind: Kind, name: &str) -> Self {
        Self {
            kind,
            names: vec![name.to_owned()],
            needs_restart: None,
        }
    }

    /// The target of a path of `--set`.
    pub(super) fn of(path: &str, document: &Document) -> Self {
        let unnamed = |kind| Self {
            kind,
            ..Self::default()
        };
        let (table, rest) = path.split_once('.').unwrap_or_default();
        let (name, key) = document.split_name(table, rest).unwrap_or(("", rest));
        let is_client = |key: &str| {
            let first = key.split('.').next();
            matches!(
                first,
                Some("config" | "config-file" | "version" | "client" | "isolation")
            )
        };
        match (table, key.strip_prefix("config.")) {
            ("cluster" | "broker", Some(key)) => Self {
                kind: if CONTROLLER_KEYS.contains(&key) {
                    Kind::Controllers
                } else {
                    Kind::Brokers
                },
                names: Vec::from_iter((!name.is_empty()).then(|| name.to_owned())),
                needs_restart: Some(!is_dynamic(key)),
            },
            ("cluster" | "broker" | "link" | "scenario", _) => unnamed(Kind::Cluster),
            ("quota", _) => unnamed(Kind::Quota),
            _ if name.is_empty() => Self::default(),
            ("topic", _) => Self::named(Kind::Topic, name),
            ("producer", _) if is_client(key) => Self::named(Kind::Producer, name),
            ("producer", _) if key.starts_with("script") || key == "start" => Self::default(),
            ("producer", _) => Self::named(Kind::Application, name),
            ("consumer", _) => {
                let kind = if is_client(key) {
                    Kind::Consumer
                } else {
                    Kind::Application
                };
                Self::named(
                    kind,
                    &document.text(table, name, "group").unwrap_or_default(),
                )
            }
            _ => Self::default(),
        }
    }

    /// Such as `` on producer `web` ``, with its leading space.
    pub(super) fn phrase(&self) -> String {
        let is_id = matches!(self.kind, Kind::Brokers | Kind::Controllers);
        let quote = |name: &String| {
            if is_id {
                name.clone()
            } else {
                format!("`{name}`")
            }
        };
        let quoted: Vec<_> = self.names.iter().map(quote).collect();
        let names: Vec<_> = quoted.iter().map(String::as_str).collect();
        let named = |noun: &str| match names[..] {
            [] => format!("the {noun}s"),
            [only] => format!("{noun} {only}"),
            _ if names.len() <= NAMES_MAX => format!("{noun}s {}", listed(&names, "and")),
            [first, ..] => format!("{noun} {first} and {} more", names.len() - 1),
        };
        let restart = match self.needs_restart {
            Some(true) => "needs a restart",
            _ => "no restart",
        };
        match self.kind {
            Kind::Producer => format!(" on {}", named("producer")),
            Kind::Consumer => format!(" on {}", named("consumer group")),
            Kind::Application => format!(" in {}", named("application")),
            Kind::Topic => format!(" on {}", named("topic")),
            Kind::Quota => " as the client's quota".to_owned(),
            Kind::Brokers => format!(" on {} ({restart})", named("broker")),
            Kind::Controllers => format!(" on {} ({restart})", named("controller")),
            Kind::Cluster => " in the cluster".to_owned(),
            Kind::Operation => String::new(),
        }
    }
}

/// Collects each target's changes, and joins the targets that have the same.
pub(super) fn grouped(changes: &[super::Shown]) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    for target in changes.iter().map(|it| &it.target) {
        let own = changes.iter().filter(|it| it.target == *target);
        let mut settings = Vec::new();
        for shown in own {
            push_new(&mut settings, shown.text.clone());
        }
        let is_same = |it: &&mut Group| it.target.kind == target.kind && it.settings == settings;
        if let Some(group) = groups.iter_mut().find(is_same) {
            for name in &target.names {
                push_new(&mut group.target.names, name.clone());
            }
        } else {
            let index = groups.partition_point(|it| it.target.kind <= target.kind);
            groups.insert(
                index,
                Group {
                    target: target.clone(),
                    settings,
                },
            );
        }
    }
    groups
}
