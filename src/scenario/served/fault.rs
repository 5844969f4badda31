//! The faults of `kdrill serve --suite`: scenario files without a cluster, whose commands use
//! placeholders for the application's names and sizes.

use std::path::{Path, PathBuf};

use include_dir::{Dir, include_dir};
use toml::{Table, Value};

use super::{ADDED_PRODUCER, placeholders};
use crate::command::roles::{self, Role};
use crate::command::units::{duration, show_duration};
use crate::compact::Sort;
use crate::scenario::{Scenario, Source, merged, select};
use crate::sim::time::SimSpan;
use crate::text::strings::escaped;

static BUILT_IN: Dir<'_> = include_dir!("$CARGO_MANIFEST_DIR/src/scenario/served/faults");
const DEFAULT_CLUSTER: &str = include_str!("cluster.toml");

/// Twice the topic's number of partitions.
const MORE_PARTITIONS: &str = "MORE_PARTITIONS";
/// A rate in bytes per second that the application exceeds at a broker.
const LOW_BYTE_RATE: &str = "LOW_BYTE_RATE";
/// Repeats a step for every broker, [`ROLL_INTERVAL`] apart.
const EACH_BROKER: &str = "EACH_BROKER";
const ROLL_INTERVAL: SimSpan = SimSpan::from_seconds(2);
/// The duration of a fault whose file gives none.
const DEFAULT_DURATION: SimSpan = SimSpan::from_seconds(30);

pub(crate) struct Fault {
    /// The file's stem, which `--only` takes.
    pub(crate) name: String,
    pub(crate) title: String,
    pub(crate) description: String,
    /// The file, unless the fault is built in.
    pub(crate) path: Option<PathBuf>,
    document: Table,
    steps: Vec<Step>,
}

struct Step {
    at: SimSpan,
    command: String,
}

/// The sizes of the topic that a fault aims at.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Sizes {
    pub(crate) partitions: u32,
    pub(crate) replicas: usize,
    /// Bytes per second.
    pub(crate) low_byte_rate: u64,
}

/// The cluster that every run starts from.
pub(crate) struct Cluster {
    /// The value of `extends` for the user's scenario; `None` for the default cluster.
    reference: Option<String>,
    /// The producer that represents the application.
    producer: String,
    /// The brokers' ids.
    pub(crate) brokers: Vec<u32>,
}

impl Cluster {
    pub(crate) fn new(scenario: Option<&Scenario>, producer: Option<&str>) -> Result<Self, String> {
        Ok(Self {
            reference: scenario.map(Scenario::reference).transpose()?,
            producer: producer.unwrap_or(ADDED_PRODUCER).to_owned(),
            brokers: Vec::new(),
        })
    }

    /// The scenario of a healthy run.
    pub(crate) fn healthy(&self) -> Source {
        let scenario = "scenario = { title = 'healthy', duration = '1s' }";
        let document = scenario.parse().expect("valid TOML");
        self.with("healthy", document, Vec::new())
    }

    /// `document` on this cluster, without the cluster's own timeline and expectations.
    fn with(&self, name: &str, mut document: Table, timeline: Vec<Value>) -> Source {
        document.insert("timeline".to_owned(), timeline.into());
        document.entry("expect").or_insert(Value::Array(Vec::new()));
        if let Some(reference) = &self.reference {
            document.insert("extends".to_owned(), reference.clone().into());
        } else {
            let cluster = DEFAULT_CLUSTER.parse().expect("valid TOML");
            let own = std::mem::replace(&mut document, cluster);
            merged::overlay(&mut document, own);
        }
        Source::Text {
            name: name.to_owned(),
            text: document.to_string(),
        }
    }
}

/// The scenario with which a file is checked on the default cluster, if it is a fault: it has no
/// brokers, and either uses a placeholder or declares no topics and producers.
pub(crate) fn example_of(path: &Path) -> Option<Source> {
    let source = Source::Path(path.to_owned());
    let fault = Fault::read(String::new(), &source, Some(path.to_owned())).ok()?;
    let has = |key| fault.document.contains_key(key);
    let is_aimed = placeholders::ALL.iter().any(|word| fault.names(word));
    let is_fault = is_aimed || !(has("topic") || has("producer"));
    let count = fault
        .document
        .get("cluster")
        .and_then(|cluster| cluster.get("brokers"));
    let has_brokers = count.is_some() || has("broker");
    let mut cluster = Cluster::new(None, None).ok()?;
    cluster.brokers = vec![1];
    (is_fault && !has_brokers).then(|| fault.example(&cluster))
}

/// The built-in faults, then those in `paths`. A file replaces the built-in fault of its name.
pub(crate) fn load(paths: &[PathBuf]) -> Result<Vec<Fault>, String> {
    let mut files: Vec<_> = BUILT_IN.files().collect();
    files.stable_sort_by_key(|file| file.path());
    let mut all = Vec::new();
    for file in files {
        let stem = file
            .path()
            .file_stem()
            .unwrap_or_default()
            .to_string_lossy();
        let name = stem.split_once('-').map_or("", |(_order, name)| name);
        let text = file.contents_utf8().unwrap_or_default().to_owned();
        let source = Source::Text {
            name: name.to_owned(),
            text,
        };
        all.push(Fault::read(name.to_owned(), &source, None)?);
    }
    for source in select::select(paths) {
        let source = source.map_err(|nothing| nothing.to_string())?;
        let Source::Path(path) = &source else {
            let name = select::shown(&source);
            return Err(format!(
                "error: `{name}` is a library scenario; --fault takes a file or a directory"
            ));
        };
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        let fault = Fault::read(name.into_owned(), &source, Some(path.clone()))?;
        match all.iter_mut().find(|other| other.name == fault.name) {
            Some(built_in) if built_in.path.is_none() => *built_in = fault,
            Some(_) => {
                return Err(format!(
                    "error: two faults are named `{}`",
                    escaped(&fault.name)
                ));
            }
            None => all.push(fault),
        }
    }
    Ok(all)
}

impl Fault {
    /// Whether clusters have this in normal operation, so that an application should keep running.
    pub(crate) fn is_routine(&self) -> bool {
        const EXCEPTIONAL: [&str; 4] = [
            "too-few-replicas",
            "long-outage",
            "rejected-records",
            "fencing",
        ];
        self.path.is_none() && !EXCEPTIONAL.contains(&self.name.as_str())
    }

    fn read(name: String, source: &Source, path: Option<PathBuf>) -> Result<Self, String> {
        let document = merged::checked_document(source).map_err(|problems| problems.to_string())?;
        let text = |key| {
            Some(
                document
                    .get("scenario")?
                    .get(key)?
                    .as_str()?
                    .trim()
                    .to_owned(),
            )
        };
        let entries = document.get("timeline").and_then(Value::as_array);
        let step = |entry: &Value| {
            Some(Step {
                at: duration(entry.get("at")?.as_str()?).ok()?,
                command: entry.get("do")?.as_str()?.to_owned(),
            })
        };
        let steps =
            entries.and_then(|entries| entries.iter().map(step).collect::<Option<Vec<_>>>());
        let Some(steps) = steps.filter(|steps| !steps.is_empty()) else {
            let file = select::shown(source);
            return Err(format!(
                "error: the fault {file} needs a [[timeline]] with `at` and `do`"
            ));
        };
        Ok(Self {
            title: text("title").unwrap_or_else(|| name.clone()),
            description: text("description").unwrap_or_default(),
            name,
            path,
            steps,
            document,
        })
    }

    pub(crate) fn names(&self, placeholder: &str) -> bool {
        let mut steps = self.steps.iter();
        steps.any(|step| placeholders::is_in(placeholder, &step.command))
    }

    /// Whether the fault affects one topic rather than a broker, so that each topic needs a run.
    pub(crate) fn is_per_topic(&self) -> bool {
        (self.names(placeholders::TOPIC) || self.names(placeholders::PARTITION))
            && !self.steps.iter().any(Step::names_replica)
    }

    /// Whether no step applies to a topic with a single replica.
    pub(crate) fn needs_followers(&self) -> bool {
        self.steps.iter().all(Step::needs_followers)
    }

    /// The steps for an application of these sizes. Its names are known only when the fault starts.
    pub(crate) fn timeline(&self, cluster: &Cluster, sizes: Sizes) -> Vec<(SimSpan, String)> {
        let values = [
            (MORE_PARTITIONS, (sizes.partitions * 2).to_string()),
            (LOW_BYTE_RATE, sizes.low_byte_rate.to_string()),
            (ADDED_PRODUCER, cluster.producer.clone()),
        ];
        let mut timeline = Vec::new();
        for step in self
            .steps
            .iter()
            .filter(|step| sizes.replicas > 1 || !step.needs_followers())
        {
            let command = placeholders::replaced(&step.command, &values);
            if !placeholders::is_in(EACH_BROKER, &command) {
                timeline.push((step.at, command));
                continue;
            }
            for (turn, id) in (0..).zip(&cluster.brokers) {
                let command = placeholders::replaced(&command, &[(EACH_BROKER, id.to_string())]);
                timeline.push((step.at + ROLL_INTERVAL.times(turn), command));
            }
        }
        timeline
    }

    /// A scenario with which the fault's file can be checked before anything runs.
    pub(crate) fn example(&self, cluster: &Cluster) -> Source {
        let sizes = Sizes {
            partitions: 1,
            replicas: 2,
            low_byte_rate: 1,
        };
        self.scenario(cluster, &self.timeline(cluster, sizes))
    }

    /// The scenario that applies a [`Fault::timeline`]. Its duration covers every step.
    pub(crate) fn scenario(&self, cluster: &Cluster, timeline: &[(SimSpan, String)]) -> Source {
        let mut document = self.document.clone();
        let last = timeline.iter().map(|(at, _)| *at).max().unwrap_or_default();
        let scenario = document.entry("scenario").or_insert(Table::new().into());
        if let Value::Table(scenario) = scenario {
            let written = scenario.get("duration").and_then(Value::as_str);
            let written = written.and_then(|text| duration(text).ok());
            let length = written
                .unwrap_or(DEFAULT_DURATION)
                .max(last + ROLL_INTERVAL);
            scenario.insert("duration".to_owned(), show_duration(length).into());
            scenario.insert("title".to_owned(), self.title.clone().into());
        }
        let entry = |(at, command)| {
            let entries = [("at", show_duration(at)), ("do", command)];
            Value::Table(
                entries
                    .map(|(key, text)| (key.to_owned(), text.into()))
                    .into_iter()
                    .collect(),
            )
        };
        let file = self
            .path
            .as_ref()
            .map(|path| format!("{} (aimed)", path.display()));
        let timeline = timeline.iter().cloned().map(entry).collect();
        cluster.with(file.as_ref().unwrap_or(&self.name), document, timeline)
    }
}

impl Step {
    fn names_replica(&self) -> bool {
        roles::any_in_command(&self.command, |role| {
            matches!(role, Role::Leader(_) | Role::Followers(_))
        })
    }

    fn needs_followers(&self) -> bool {
        roles::any_in_command(&self.command, |role| {
            role == Role::Followers(placeholders::PARTITION)
        })
    }
}
