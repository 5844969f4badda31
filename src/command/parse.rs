//! Parses a prompt or timeline line into a simulation command or query, resolving its names.

use std::cell::RefCell;
use std::error::Error as _;
use std::sync::LazyLock;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{CommandFactory, FromArgMatches};

use crate::kafka::error::ErrorCode;
use crate::sim::Simulation;
use crate::sim::command::operation::Operation;
use crate::sim::command::{Command, ConsumerFault, CoordinatorKill, ProducerFault};
use crate::sim::config::{PRODUCERS_MAX, Peer};
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicPartition};

use super::faults::PERMANENT;
use super::grammar::{
    Consumer, ConsumerVerb, CoordinatorVerb, Line, Producer, ProducerVerb, ResponsesVerb, SetVerb,
    TopicVerb, Verb,
};
use super::names::Names;
use super::problem::Problem;
use super::reference::usage;
use super::roles::{Roles, is_role};
use super::setting;
use super::tools::flags::{self, Prepared};
use super::tools::query::Query;
use super::tools::{Tool, ToolOutput};
use super::verbs::verb_exists;
use super::words::{self, Word};
use crate::secrets::Secrets;
use crate::text::pattern::is_in;
use crate::text::strings::{listed, nearest};

/// The maximum length of a line, in bytes.
const LINE_BYTES_MAX: usize = 4096;
/// The maximum length of a line with inlined file contents, in bytes.
const INLINED_BYTES_MAX: usize = 1 << 20;

/// Building the grammar costs far more than parsing a line with it.
static GRAMMAR: LazyLock<clap::Command> = LazyLock::new(Line::command);

thread_local! {
    static PARSER: RefCell<clap::Command> = RefCell::new(GRAMMAR.clone());
}

/// A valid command line.
pub(crate) enum Parsed {
    /// A state change, with the tool's output function if it has one.
    Operation(Operation, Option<ToolOutput>),
    Query(Box<dyn Query>),
}

/// What a command connects to first.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Bootstrap {
    /// A broker, as a Java tool does: the command times out if none responds.
    Broker,
    /// A controller, or nothing; `kcat` reports an unreachable cluster in its own way.
    Other,
}

pub(crate) struct Invocation {
    pub(crate) parsed: Parsed,
    pub(crate) bootstrap: Bootstrap,
    /// Whether the line names a broker by its role, and so may mean another one later.
    pub(crate) has_roles: bool,
}

/// What the names of a line refer to.
#[derive(Clone, Copy)]
pub(super) enum Binding<'a> {
    /// The cluster as it is now.
    Now(&'a Simulation),
    /// What the scenario declares. Roles are not known yet.
    Declared,
    /// Some names may come to exist only during the run.
    Assumed,
}

impl From<Command> for Parsed {
    fn from(command: Command) -> Self {
        Self::Operation(command.into(), None)
    }
}

/// Parses one line of a timeline.
pub fn parse_operation(line: &str, names: &Names) -> Result<Operation, Problem> {
    match parse_line(line, names)? {
        Parsed::Operation(action, _) => Ok(action),
        Parsed::Query(query) => {
            let message = format!("`{}` is only available at the prompt", query.line(names));
            Err(Problem::new(message, 0..line.len()))
        }
    }
}

/// Parses one line without a cluster. An operation that names a role is deferred.
pub(crate) fn parse_line(line: &str, names: &Names) -> Result<Parsed, Problem> {
    Ok(resolve(line, names, Binding::Declared)?.parsed)
}

/// Parses one line typed at the prompt, with the roles that brokers have now.
pub(crate) fn parse_invocation(
    line: &str,
    names: &Names,
    cluster: &Simulation,
) -> Result<Invocation, Problem> {
    resolve(line, names, Binding::Now(cluster))
}

pub(super) fn resolve(
    line: &str,
    names: &Names,
    binding: Binding<'_>,
) -> Result<Invocation, Problem> {
    resolve_unmasked(line, names, binding).map_err(|mut problem| {
        problem.message = Secrets::default().mask_error(&problem.message, line);
        problem
    })
}

fn resolve_unmasked(
    line: &str,
    names: &Names,
    binding: Binding<'_>,
) -> Result<Invocation, Problem> {
    let has_file = line.contains("-json-file") || line.contains(" --stdin ");
    let limit = if has_file {
        INLINED_BYTES_MAX
    } else {
        LINE_BYTES_MAX
    };
    if line.len() > limit {
        let message = format!("command is too long (limit: {limit} bytes)");
        return Err(Problem::unsupported(message, 0..0));
    }
    let words = words::split(line).map_err(|open| Problem::new("unclosed quote", open.range))?;
    let is_controller = |it: &Word| it.text.split('=').next() == Some("--bootstrap-controller");
    let has_controller = words.iter().any(is_controller);
    let words = match flags::prepare(words, &GRAMMAR)? {
        Prepared::Words(words) => words,
        Prepared::Help(help) => {
            return Ok(Invocation {
                parsed: help.into(),
                bootstrap: Bootstrap::Other,
                has_roles: false,
            });
        }
    };
    let place = Places {
        words: &words,
        end: line.trim_end().len(),
    };
    verb_exists(place.words, place.end, &GRAMMAR)?;
    let texts = words.iter().map(|word| word.text.as_str());
    let parsed = PARSER
        .with_borrow_mut(|parser| parser.try_get_matches_from_mut(texts))
        .and_then(|mut matches| Line::from_arg_matches_mut(&mut matches))
        .map_err(|error| from_clap(&error, &place))?;
    let bootstrap = match parsed.verb {
        Verb::Tool(Tool::DumpLog(_) | Tool::Kcat(_)) => Bootstrap::Other,
        Verb::Tool(_) if !has_controller => Bootstrap::Broker,
        _ => Bootstrap::Other,
    };
    let roles = Roles::of(match binding {
        Binding::Now(cluster) => Some(cluster),
        Binding::Declared | Binding::Assumed => None,
    });
    let resolver = Resolver {
        names,
        place,
        roles,
    };
    let parsed = resolver.verb(parsed.verb)?;
    let has_roles = resolver.roles.are_used();
    let parsed = match (binding, has_roles) {
        (Binding::Now(_), _) | (Binding::Declared, false) => parsed,
        _ => resolver.defer(parsed)?,
    };
    Ok(Invocation {
        parsed,
        bootstrap,
        has_roles,
    })
}

/// The words of a line and the arguments that they are, if its syntax is valid.
pub(super) fn matched(line: &str) -> Option<(Vec<Word>, clap::ArgMatches)> {
    let Ok(Prepared::Words(words)) = flags::prepare(words::split(line).ok()?, &GRAMMAR) else {
        return None;
    };
    let texts = words.iter().map(|word| word.text.as_str());
    let matches = PARSER.with_borrow_mut(|parser| parser.try_get_matches_from_mut(texts).ok())?;
    Some((words, matches))
}

pub(super) fn is_verb(word: &str) -> bool {
    GRAMMAR.find_subcommand(word).is_some()
}

/// The words of the line with their spans, for locating errors.
pub(super) struct Places<'a> {
    pub(super) words: &'a [Word],
    pub(super) end: usize,
}

impl Places<'_> {
    /// The span of the last word with this text; the last, because names follow verbs.
    pub(super) fn of(&self, text: &str) -> std::ops::Range<usize> {
        let same = |word: &&Word| {
            word.text == text
                || word
                    .text
                    .split_once('=')
                    .is_some_and(|(_, value)| value == text)
        };
        self.words
            .iter()
            .rev()
            .find(same)
            .map_or(self.end..self.end, |word| word.range.clone())
    }
}

const RATE_HAS_NO_END: &str = "a rate holds until the next `rate` command; in a scenario, a load \
    can have steps: rate = [{ rate = 100 }, { from = \"40s\", rate = 2500 }, \
    { from = \"70s\", rate = 100 }]";

/// Converts a clap error into a kdrill message with a span.
fn from_clap(error: &clap::Error, place: &Places<'_>) -> Problem {
    let text = |kind| match error.get(kind) {
        Some(ContextValue::String(text)) => text.clone(),
        Some(ContextValue::Strings(texts)) => texts.join(", "),
        _ => String::new(),
    };
    let argument = text(ContextKind::InvalidArg).replace(['<', '>'], "");
    let value = text(ContextKind::InvalidValue);
    let usage = || format!("usage: {}", usage_of(place));
    match error.kind() {
        ErrorKind::MissingRequiredArgument => {
            let message = format!("{argument} is missing");
            Problem::new(message, place.end..place.end).hint(usage())
        }
        ErrorKind::UnknownArgument => {
            let message = format!("unexpected argument `{argument}`");
            let hint = match (place.words, argument.as_str()) {
                ([verb, ..], "--for" | "--until") if verb.text == "rate" => {
                    RATE_HAS_NO_END.to_owned()
                }
                _ => usage(),
            };
            Problem::new(message, place.of(&argument)).hint(hint)
        }
        ErrorKind::ValueValidation | ErrorKind::InvalidValue if value.is_empty() => {
            let message = format!("{argument} needs a value");
            Problem::new(message, place.end..place.end).hint(usage())
        }
        ErrorKind::ValueValidation | ErrorKind::InvalidValue => {
            let why = error
                .source()
                .map_or_else(String::new, |source| format!(": {source}"));
            Problem::new(format!("`{value}`{why}"), place.of(&value)).hint(usage())
        }
        _ => {
            let first = error.to_string();
            let first = first
                .lines()
                .next()
                .unwrap_or("")
                .trim_start_matches("error: ");
            Problem::new(first, place.of(&argument)).hint(usage())
        }
    }
}

/// The usage line of the command that the words select.
fn usage_of(place: &Places<'_>) -> String {
    let mut definition = &*GRAMMAR;
    let mut path = Vec::new();
    for word in place.words {
        match definition.find_subcommand(&word.text) {
            Some(inner) => {
                path.push(word.text.as_str());
                definition = inner;
            }
            None => break,
        }
    }
    usage(&path, definition)
}

/// Resolves the names in a parsed line to simulation indexes.
pub(super) struct Resolver<'a> {
    pub(super) names: &'a Names,
    pub(super) place: Places<'a>,
    pub(super) roles: Roles<'a>,
}

impl Resolver<'_> {
    fn verb(&self, verb: Verb) -> Result<Parsed, Problem> {
        let command = match verb {
            Verb::Broker(verb) => return self.broker_verb(verb),
            Verb::Request(verb) => return self.request_verb(verb),
            Verb::Address(verb) => return self.address_verb(verb),
            Verb::Scrape(verb) => return self.scrape_verb(verb),
            Verb::Dns(verb) => return self.dns_verb(verb),
            Verb::Credentials(verb) => return self.credentials_verb(verb),
            Verb::Certificate(verb) => return self.certificate_verb(verb),
            Verb::Coordinator(CoordinatorVerb::Kill {
                transactional_id,
                lose_tail,
                lasting,
            }) => {
                return self.lasting(self.coordinator_kill(transactional_id, lose_tail)?, lasting);
            }
            Verb::Link(verb) => return self.link_verb(verb),
            Verb::Responses(ResponsesVerb::Swallow { broker, count }) => {
                Command::SwallowResponses {
                    broker: self.broker(&broker)?,
                    count,
                }
            }
            Verb::Disk(verb) => return self.disk_verb(verb),
            Verb::Inject {
                error,
                partition,
                count,
            } => Command::Inject {
                error: self.error(&error)?,
                partition: self.partition(&partition)?,
                count,
            },
            Verb::Producer(verb) => return self.producer_verb(verb),
            Verb::Consumer(verb) => return self.consumer_verb(verb),
            Verb::Deploy(args) => return self.deploy(&args.application, &args.changes),
            Verb::Rollback(args) => return self.rollback(&args),
            Verb::Set(SetVerb::Producer { producer, setting }) => {
                return self.set_producer(&producer, setting);
            }
            Verb::Topic(TopicVerb::Config {
                topic,
                topic_setting,
            }) => self.topic_config(&topic, &topic_setting)?,
            Verb::Follow { key, record } => Command::Follow { key, record },
            Verb::Tool(tool) => return tool.resolve(self),
            Verb::Rate {
                producer,
                rate,
                duration,
            } => {
                let command = |producer| Command::SetRate {
                    producer,
                    micro_records_per_second: rate,
                };
                return self.on_producers(&producer, super::grammar::Lasting { duration }, command);
            }
        };
        Ok(command.into())
    }

    fn set_producer(&self, name: &str, setting: String) -> Result<Parsed, Problem> {
        let producer = self.producer(name)?;
        let client = self.names.client(producer);
        let (key, value) = setting::parse(&setting, client, self.place.of(&setting))?;
        // Tools and metrics read the id from the run's configuration, which only a deploy changes.
        if key == "transactional.id" {
            return self.deploy(name, &[setting]);
        }
        Ok(Command::SetClient {
            producer,
            key,
            value,
        }
        .into())
    }

    fn coordinator_kill(
        &self,
        transactional_id: String,
        lose_tail_records: u64,
    ) -> Result<Command, Problem> {
        self.check_transactional_id(&transactional_id)?;
        Ok(Command::KillCoordinator(CoordinatorKill {
            transactional_id,
            lose_tail_records,
            found: None,
        }))
    }

    fn producer_verb(&self, verb: ProducerVerb) -> Result<Parsed, Problem> {
        let (Producer { producer }, fault, lasting) = match verb {
            ProducerVerb::Pause(it) => (it.target, ProducerFault::Pause, it.lasting),
            ProducerVerb::Resume(it) => (it, ProducerFault::Resume, PERMANENT),
            ProducerVerb::Crash(it) => (it.target, ProducerFault::Crash, it.lasting),
            ProducerVerb::Restart(it) => (it, ProducerFault::Restart, PERMANENT),
            ProducerVerb::Clone(it) => return Ok(self.producer_clone(&it.producer)?.into()),
        };
        self.on_producers(&producer, lasting, |it| Command::Producer(it, fault))
    }

    fn producer_clone(&self, name: &str) -> Result<Command, Problem> {
        let original = self.producer(name)?;
        let count = self.names.producers().count();
        if count >= PRODUCERS_MAX {
            let message = format!("too many producers (limit: {PRODUCERS_MAX})");
            return Err(Problem::unsupported(message, self.place.of(name)));
        }
        let clone = ProducerIndex(count as u16);
        Ok(Command::CloneProducer { original, clone })
    }

    fn consumer_verb(&self, verb: ConsumerVerb) -> Result<Parsed, Problem> {
        let (Consumer { consumer: name }, fault, lasting) = match verb {
            ConsumerVerb::Pause(it) => (it.target, ConsumerFault::Pause, it.lasting),
            ConsumerVerb::Resume(it) => (it, ConsumerFault::Resume, PERMANENT),
            ConsumerVerb::Crash(it) => (it.target, ConsumerFault::Crash, it.lasting),
            ConsumerVerb::Restart(it) => (it, ConsumerFault::Restart, PERMANENT),
            ConsumerVerb::Close(it) => (it.target, ConsumerFault::Close, it.lasting),
            ConsumerVerb::Rate { group, rate } => {
                self.above_zero(Some(rate), "to stop consuming, use `consumer pause GROUP`")?;
                return Ok(Command::SetConsumerRate {
                    group: self.group(&group)?,
                    micro_records_per_second: rate,
                }
                .into());
            }
        };
        if let Some(member) = self.names.member(&name) {
            return self.lasting(Command::Consumer(member.consumer, fault), lasting);
        }
        match name.rsplit_once('/') {
            None => self.lasting(Command::Group(self.group(&name)?, fault), lasting),
            Some((group, _)) => {
                self.group(group)?;
                Err(self.unknown("consumer", &name, self.names.members()))
            }
        }
    }

    pub(super) fn group(&self, name: &str) -> Result<GroupIndex, Problem> {
        self.names
            .group(name)
            .ok_or_else(|| self.unknown("consumer group", name, self.names.groups()))
    }

    pub(super) fn check_transactional_id(&self, id: &str) -> Result<(), Problem> {
        if self.names.has_transactional_id(id) {
            return Ok(());
        }
        Err(self.unknown("transactional id", id, self.names.transactional_ids()))
    }

    /// An id, or a role that one broker has.
    pub(super) fn broker(&self, id: &str) -> Result<BrokerIndex, Problem> {
        match self.several_brokers(id).transpose()?.as_deref() {
            Some(&[broker]) => Ok(broker),
            Some(several) => {
                let count = several.len();
                let message = format!("`{id}` is {count} brokers, but this command takes one");
                Err(Problem::new(message, self.place.of(id)))
            }
            None => self
                .names
                .broker(id)
                .ok_or_else(|| self.unknown("broker", id, self.names.brokers())),
        }
    }

    pub(super) fn producer(&self, name: &str) -> Result<ProducerIndex, Problem> {
        self.names
            .producer(name)
            .ok_or_else(|| self.unknown("producer", name, self.names.producers()))
    }

    pub(super) fn partition(&self, name: &str) -> Result<TopicPartition, Problem> {
        self.names.partition(name).ok_or_else(|| {
            let topic = name.rsplit_once('-').map_or(name, |(topic, _)| topic);
            match self
                .names
                .topic(topic)
                .map_or(0, |it| self.names.partitions_of(it))
            {
                0 => self.unknown("partition", name, self.names.partitions()),
                count => Problem::new(format!("unknown partition `{name}`"), self.place.of(name))
                    .hint(format!("{topic} has partitions 0 to {}", count - 1)),
            }
        })
    }

    pub(super) fn peer(&self, name: &str) -> Result<Peer, Problem> {
        if is_role(name) {
            return self.broker(name).map(Peer::Broker);
        }
        self.names.peer(name).ok_or_else(|| {
            if self.names.peer(&format!("{name}-1")).is_some() {
                let message = format!("`{name}` has several instances");
                let hint = format!("name one, such as `{name}-1`");
                let problem = Problem::new(message, self.place.of(name));
                return problem.lacking(super::Missing::Name).hint(hint);
            }
            let producers = self.names.producers().map(str::to_owned);
            let brokers = self.names.brokers().map(|id| id.to_string());
            let others = ["controller".to_owned(), "*".to_owned()];
            let groups = self.names.groups().map(str::to_owned);
            let known = producers.chain(groups).chain(brokers).chain(others);
            self.unknown("link endpoint", name, known)
        })
    }

    fn error(&self, name: &str) -> Result<ErrorCode, Problem> {
        ErrorCode::from_name(name).ok_or_else(|| {
            let upper = name.to_uppercase();
            let near = nearest(&upper, ErrorCode::ALL.iter().map(|error| error.name()));
            Problem::new(format!("unknown error code `{name}`"), self.place.of(name))
                .maybe(near, || {
                    "use a Kafka error code, such as REQUEST_TIMED_OUT".to_owned()
                })
        })
    }

    pub(super) fn unknown(
        &self,
        what: &str,
        name: &str,
        known: impl IntoIterator<Item: ToString>,
    ) -> Problem {
        const SHOWN_MAX: usize = 12;
        if let Some(problem) = self.internal_topic(name) {
            return problem;
        }
        let known: Vec<String> = known.into_iter().map(|it| it.to_string()).collect();
        let near = nearest(name, known.iter().map(String::as_str)).filter(|near| near.len() > 1);
        let problem = Problem::new(format!("unknown {what} `{name}`"), self.place.of(name));
        problem.lacking(super::Missing::Name).maybe(near, || {
            let shown: Vec<&str> = known.iter().take(SHOWN_MAX).map(String::as_str).collect();
            match known.len() {
                0 => "the scenario defines none".to_owned(),
                len if len > SHOWN_MAX => format!("available: {}, …", shown.join(", ")),
                _ => format!("available: {}", listed(&shown, "and")),
            }
        })
    }

    /// The problem if `name` is an internal topic, or one of its partitions.
    pub(super) fn internal_topic(&self, name: &str) -> Option<Problem> {
        const INTERNAL: &str = "__consumer_offsets __transaction_state __cluster_metadata";
        let topic = name.split('-').next().unwrap_or(name);
        let message = if self.names.internal_topics().any(|it| it.1 == topic) {
            "an internal topic can only be described, configured and reassigned, or have its \
             leaders elected"
        } else {
            "this internal topic does not exist in the scenario, or is not simulated"
        };
        is_in(topic, INTERNAL).then(|| Problem::unsupported(message, self.place.of(name)))
    }

    pub(super) fn above_zero(&self, rate: Option<u64>, hint: &str) -> Result<(), Problem> {
        if rate != Some(0) {
            return Ok(());
        }
        let range = self
            .place
            .words
            .last()
            .map_or(0..0, |word| word.range.clone());
        Err(Problem::new("the rate must be greater than 0", range).hint(hint))
    }
}
