//! Lowers a schema-checked scenario tree to the simulation's configuration, resolving names and
//! validating values against each other.
//!
//! Invariant: a result without errors satisfies the invariants of [`crate::sim::config`]. An
//! invalid value is reported and replaced by a harmless one, so that the rest is still checked.

pub(super) mod challenge;
mod cluster;
mod compression;
pub(super) mod config_file;
mod consumer;
mod dialect;
mod environment;
mod expect;
mod focus;
mod keys;
mod lesson;
mod limit;
mod load;
mod metric;
mod narration;
mod playbook;
mod producer;
pub(super) mod prometheus;
mod quota;
mod rdkafka;
pub(super) mod rehearsal;
mod replicas;
mod script;
mod settings;
mod shell;
mod source;
mod timeline;
mod topic;
mod values;
mod version;

use std::sync::Arc;

use super::challenge::Challenge;
use super::changes::Ancestry;
use super::problem::{Diagnostics, Problem};
use super::read::Fields;
use super::sources::Sources;
use super::tree::{SourceId, Span};
use super::view::View;
use super::{Clients, Overrides, key_tracking};
use crate::compact::SortedMap;
use crate::import::config::PythonClient;
use crate::insight::observation::exposition::Naming;
use crate::insight::observation::monitor;
use crate::insight::verdict::caveat::Caveat;
use crate::insight::verdict::expect::expectation::Expectation;
use crate::kafka::version::KafkaVersion;
use crate::rehearsal::narration::Caption;
use crate::rehearsal::playbook::Playbook;
use crate::sim::config::focus::Focus;
use crate::sim::config::source::SourceConfig;
use crate::sim::config::{
    Added, BROKERS_MAX, BrokerConfig, CONSUMERS_MAX, Config, DURATION_MAX, Peer, TOPICS_MAX,
    TopicConfig,
};
use crate::sim::ids::TopicIndex;
use crate::sim::time::{SimSpan, SimTime};

use dialect::Dialect;

/// The maximum total number of record keys and sampled value sizes over all producers.
pub(crate) const LOAD_ENTRIES_MAX: usize = 4_000_000;
/// The maximum total size of the keys of all loads, in bytes.
const KEY_BYTES_MAX: usize = 256 << 20;
/// The shortest metric sampling interval.
pub(crate) const SAMPLE_MIN: SimSpan = SimSpan::from_millis(1);

pub(crate) struct Lowered {
    pub(crate) config: Config,
    pub(crate) expectations: Vec<Expectation>,
    pub(crate) playbook: Playbook,
    pub(crate) view: View,
    pub(crate) shell: crate::shell::Profile,
    pub(crate) narration: Vec<Caption>,
    pub(crate) lesson: super::lesson::Lesson,
    pub(crate) challenge: Option<Challenge>,
    pub(crate) monitor: Arc<monitor::Setup>,
    pub(crate) naming: Naming,
    pub(crate) optional_history: Vec<TopicIndex>,
    pub(crate) python_clients: SortedMap<String, PythonClient>,
    pub(crate) platforms: SortedMap<String, &'static str>,
    pub(crate) file_caveats: Vec<Caveat>,
    pub(crate) end: SimTime,
}

/// The state shared by all lowering steps.
struct World<'w> {
    diagnostics: &'w mut Diagnostics,
    sources: &'w mut Sources,
    /// The file that the scenario was loaded from: the folder for `--set`'s paths.
    main: SourceId,
    clients: Clients,
    kafka: KafkaVersion,
    /// The default version of Java clients.
    java: KafkaVersion,
    duration: SimSpan,
    /// The end of `duration`, or of a later `--until`.
    end: SimTime,
    ancestry: &'w Ancestry,
    brokers: Vec<BrokerConfig>,
    topics: Vec<TopicConfig>,
    idle_timeouts: Vec<(Peer, Peer, SimSpan)>,
    /// The round-trip time of `[cluster] link`.
    round_trip: SimSpan,
    /// Whether the timeline adds any ACL.
    adds_acls: bool,
    producers: Vec<String>,
    /// Consumer groups with the number of their members.
    groups: Vec<(String, u16)>,
    source_loads: Vec<SourceConfig>,
    /// The remaining budget of keys and sampled values, out of [`LOAD_ENTRIES_MAX`].
    entries_left: usize,
    key_bytes_left: usize,
    /// Payload samples that were read: loads share them.
    samples: Vec<values::ReadSample>,
    keys: keys::shared::SharedKeys,
    monitor: Arc<monitor::Setup>,
    /// The clients that conditions name.
    watched_clients: Vec<Peer>,
    python_clients: SortedMap<String, PythonClient>,
    platforms: SortedMap<String, &'static str>,
    file_caveats: Vec<Caveat>,
}

pub(crate) fn lower(
    root: Fields<'_>,
    ancestry: &Ancestry,
    (overrides, clients): (&Overrides, Clients),
    (sources, main): (&mut Sources, SourceId),
    diagnostics: &mut Diagnostics,
) -> Option<Lowered> {
    let scenario = root.table("scenario")?;
    check_counts(root, diagnostics)?;
    let mut world = World::new(&scenario, ancestry, (sources, main), diagnostics, clients);
    let sample = world.times(&scenario);
    world.end = SimTime::ZERO + world.duration.max(overrides.until.unwrap_or_default());
    version::brokers(&mut world, &scenario);
    version::check_features(&mut world, root);
    cluster::brokers(&mut world, root);
    let plans = producer::plan(&mut world, root);
    consumer::groups(&mut world, root);
    topic::topics(&mut world, root);
    let link = cluster::default_link(&mut world, root);
    let links = cluster::links(&mut world, root, link);
    let lower_plan = |plan| producer::producers(&mut world, plan);
    let mut producers: Vec<_> = plans.iter().flat_map(lower_plan).collect();
    world.diagnostics.producer = None;
    let (groups, consumers) = consumer::consumers(&mut world, root, &mut producers);
    let quotas = quota::quotas(&mut world, root, &producers);
    let config = Config {
        seed: overrides.seed.or(scenario.whole("seed")).unwrap_or(1),
        duration: overrides.until.unwrap_or(world.duration),
        kafka: world.kafka,
        start_epoch_ms: scenario.instant("start").unwrap_or(0),
        sample,
        brokers: world.brokers.clone(),
        links,
        link,
        topics: world.topics.clone(),
        producers,
        groups,
        consumers,
        quotas,
        idle_timeouts: std::mem::take(&mut world.idle_timeouts),
        acls: None,
        sources: std::mem::take(&mut world.source_loads),
        focus: Focus::exact(plans.iter().filter_map(producer::Plan::service).collect()),
        external: None,
        timeline: Vec::new(),
        transactions: cluster::transactions(root, world.kafka),
        controllers: cluster::controllers(&mut world, root),
        moved_leader: cluster::moved_leader(root, world.kafka),
        added: Added::default(),
    };
    Some(lower_run(world, root, overrides, config))
}

/// Lowers what refers to the cluster and its clients: commands, expectations and presentation.
fn lower_run(
    mut world: World<'_>,
    root: Fields<'_>,
    overrides: &Overrides,
    mut config: Config,
) -> Lowered {
    config.acls = environment::acls(&mut world, root);
    let declared = config.producers.len();
    let timeline = timeline::timeline(&mut world, root, &mut config);
    environment::default_acls(&mut world, root, &mut config);
    environment::check_protocols(&mut world, root, &config);
    config.timeline = timeline;
    let bursts = config.timeline.iter().filter_map(|(_, it)| it.burst());
    if let Err(why) = config.check_buffer_limit(bursts) {
        world.problem(Problem::new(why));
    }
    compression::curves(&mut world, root, &mut config);
    let expectations = expect::expectations(&mut world, root, &config);
    let mut translated = None;
    let (root, naming) = prometheus::lower(&mut world, root, &mut translated, config.sample);
    let playbook = rehearsal::playbook(&mut world, root, &config, &config.timeline);
    // A further warning could change the verdict of a rehearsal or a challenge.
    let is_watched = playbook.is_none() && root.table("challenge").is_none();
    let mut optional_history = topic::histories(&mut world, root, &mut config, declared);
    optional_history.retain(|_| is_watched);
    let moved = key_tracking::moved(
        &optional_history,
        config.timeline.iter().map(|(_, it)| it),
        &config,
    );
    key_tracking::track(&mut config, &moved);
    let (view, narration) =
        narration::lower(&mut world, root, overrides, &config, playbook.as_ref());
    let lesson = lesson::lower(&mut world, root, overrides, &config);
    let challenge = challenge::lower(&mut world, root, &config, overrides);
    let shell = shell::lower(&mut world, root, &config);
    focus::lower(&mut world, root, &mut config, playbook.as_ref());
    focus::check(&mut world, &root.tables("expect"), &expectations, &config);
    Lowered {
        optional_history,
        python_clients: world.python_clients,
        platforms: world.platforms,
        file_caveats: world.file_caveats,
        end: world.end,
        lesson,
        challenge,
        shell,
        config,
        expectations,
        playbook: playbook.unwrap_or_default(),
        view,
        narration,
        monitor: world.monitor,
        naming,
    }
}

/// Checked first, because lowering compares these tables with each other.
fn check_counts(root: Fields<'_>, diagnostics: &mut Diagnostics) -> Option<()> {
    for (key, most) in [("broker", BROKERS_MAX), ("consumer", CONSUMERS_MAX)] {
        if let Some(extra) = root.items(key).get(most) {
            diagnostics.problem(too_many(&format!("{key}s"), most, extra.span));
            return None;
        }
    }
    Some(())
}

impl<'w> World<'w> {
    fn new(
        scenario: &Fields<'_>,
        ancestry: &'w Ancestry,
        (sources, main): (&'w mut Sources, SourceId),
        diagnostics: &'w mut Diagnostics,
        clients: Clients,
    ) -> Self {
        Self {
            clients,
            diagnostics,
            sources,
            main,
            kafka: scenario.version("kafka").unwrap_or(KafkaVersion::DEFAULT),
            java: KafkaVersion::DEFAULT,
            duration: SimSpan::ZERO,
            end: SimTime::ZERO,
            ancestry,
            brokers: Vec::new(),
            topics: Vec::new(),
            idle_timeouts: Vec::new(),
            round_trip: SimSpan::ZERO,
            adds_acls: false,
            producers: Vec::new(),
            groups: Vec::new(),
            source_loads: Vec::new(),
            entries_left: LOAD_ENTRIES_MAX,
            key_bytes_left: KEY_BYTES_MAX,
            samples: Vec::new(),
            keys: SortedMap::new(),
            monitor: Arc::default(),
            watched_clients: Vec::new(),
            python_clients: SortedMap::new(),
            platforms: SortedMap::new(),
            file_caveats: Vec::new(),
        }
    }

    fn problem(&mut self, problem: Problem) {
        self.diagnostics.problem(problem);
    }

    /// Validates the run's duration, and returns the sampling interval.
    fn times(&mut self, scenario: &Fields<'_>) -> SimSpan {
        self.duration = scenario.duration("duration").unwrap_or(DURATION_MAX);
        let span = scenario.span_of("duration");
        if self.duration == SimSpan::ZERO {
            self.problem(zero(scenario, "duration"));
        }
        if self.duration > DURATION_MAX {
            let days = DURATION_MAX.as_seconds() / 86_400.0;
            let label = format!("the maximum is {days} days");
            self.problem(Problem::new("`duration` is too long").at(span, label));
        }
        let sample = scenario
            .duration("sample")
            .unwrap_or(SimSpan::from_millis(100));
        if sample < SAMPLE_MIN {
            let label = "the minimum is 1ms";
            let span = scenario.span_of("sample");
            self.problem(Problem::new("`sample` is too short").at(span, label));
            return SAMPLE_MIN;
        }
        sample
    }

    /// Reads a time in the run; reports an error and returns `None` if it is after the end.
    fn moment(&mut self, fields: &Fields<'_>, name: &str) -> Option<SimTime> {
        let span = fields.duration(name)?;
        if span > self.duration {
            let end = crate::command::units::show_duration(self.duration);
            self.problem(
                Problem::new(format!("`{name}` is after the end of the run"))
                    .at(fields.span_of(name), format!("the run ends at {end}")),
            );
            return None;
        }
        Some(SimTime::ZERO + span)
    }

    /// The index of a topic. An undeclared name is added as a nonexistent topic, with a note.
    fn topic(&mut self, name: &str, span: Span, dialect: Dialect) -> TopicIndex {
        self.topic_that(name, span, dialect.of_unknown_topic())
    }

    /// Like `topic`, with `waits` as the note's label for the effect of a missing topic.
    fn topic_that(&mut self, name: &str, span: Span, waits: &str) -> TopicIndex {
        if let Some(at) = self.topics.iter().position(|topic| topic.name == name) {
            return TopicIndex(at as u16);
        }
        if self.topics.len() >= 2 * TOPICS_MAX {
            self.problem(too_many(
                "topics, including undeclared ones",
                2 * TOPICS_MAX,
                span,
            ));
            return TopicIndex(0);
        }
        let known = self.topics.iter().filter(|topic| topic.existing.is_some());
        let near = crate::text::strings::nearest(name, known.map(|topic| topic.name.as_str()));
        let note = Problem::new(format!("topic `{name}` does not exist"))
            .at(span, waits)
            .maybe(near);
        self.diagnostics.note(note);
        self.topics.push(TopicConfig {
            name: name.to_owned(),
            existing: None,
        });
        TopicIndex((self.topics.len() - 1) as u16)
    }

    /// Takes `count` from the shared budget of keys and sizes; `false` if it is exhausted.
    fn take_entries(&mut self, count: usize, span: Span) -> bool {
        if count <= self.entries_left {
            self.entries_left -= count;
            return true;
        }
        let title = format!("more than {LOAD_ENTRIES_MAX} keys and sampled sizes");
        self.problem(
            Problem::new(title)
                .at(span, format!("this adds {count}"))
                .hint("use fewer keys, or fewer loads"),
        );
        self.entries_left = 0;
        false
    }

    /// Reserves memory for keys before they are generated.
    fn take_key_bytes(&mut self, bytes: usize, span: Span) -> Option<()> {
        let left = self.key_bytes_left.checked_sub(bytes);
        if left.is_none() {
            let problem = Problem::new(format!(
                "keys exceed the limit of {} MiB per scenario",
                KEY_BYTES_MAX >> 20
            ));
            self.problem(
                problem
                    .at(span, format!("these need {} MiB", bytes >> 20))
                    .hint("use fewer or shorter keys"),
            );
        }
        self.key_bytes_left = left?;
        Some(())
    }

    /// The file against which a value's relative paths are resolved.
    fn home(&self, span: Span) -> SourceId {
        if self.is_override(span) {
            self.main
        } else {
            span.source
        }
    }

    /// Whether a value comes from `--set` or a `set` entry.
    fn is_override(&self, span: Span) -> bool {
        self.sources.path(span.source) == super::set::SHOWN_AS
    }
}

/// Whether a name is reserved, because in commands it means the controller or a broker id.
fn is_reserved(name: &str) -> bool {
    name == "controller" || name.bytes().all(|byte| byte.is_ascii_digit())
}

fn zero(fields: &Fields<'_>, key: &str) -> Problem {
    Problem::new(format!("`{key}` is zero")).at(fields.span_of(key), "must be greater than 0")
}

/// The error for a key that is set together with `at`.
fn conflicts_with_at(fields: &Fields<'_>, key: &str) -> Problem {
    Problem::new(format!("`{key}` cannot be used with `at`"))
        .at(fields.span_of(key), "")
        .at(fields.span_of("at"), "")
}

/// The error for exceeding the maximum count of something.
fn too_many(what: &str, most: usize, span: Span) -> Problem {
    Problem::new(format!("too many {what}")).at(span, format!("the maximum is {most}"))
}
