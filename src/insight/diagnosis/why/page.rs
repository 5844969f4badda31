//! Root-cause analysis of a firing alert (a page): the causal chain to the fault behind it.

use super::history::Applied;
use super::{Cause, Chain, Context, Effect, Explanation, Link, Mechanism};
use crate::compact::Sort;
use crate::insight::Insight;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::observation::events::release;
use crate::insight::observation::metrics::reading::of_topic;
use crate::insight::observation::names::{self, transactional_id};
use crate::insight::observation::transaction_history::Activity;
use crate::sim::Simulation;
use crate::sim::command::{Command, LinkFault};
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

/// The maximum number of chains followed for one subject.
const CANDIDATES_MAX: usize = 64;
/// How long a client's windowed metrics still show a delay or a retry.
const METRIC_WINDOW: SimSpan = SimSpan::from_seconds(60);

/// An alert that has just fired.
pub(crate) struct Paged<'a> {
    pub(crate) alert: &'a str,
    /// `Subject::Run` if it is about the whole cluster.
    pub(crate) subjects: Vec<Subject>,
    /// The time since which the alert's condition has held.
    pub(crate) since: SimTime,
    /// When the incident begins. Earlier commands are its setup, or routine changes.
    pub(crate) begins: SimTime,
    /// When commands of the operator took effect.
    pub(crate) operated: Vec<SimTime>,
}

/// From the page to a command of the scenario, or else to a setting; `None` if neither is found.
pub(crate) fn of_page(
    page: &Paged<'_>,
    simulation: &Simulation,
    insight: &Insight,
) -> Option<Chain> {
    let context = Context {
        simulation,
        insight,
    };
    let all = page.subjects.iter().flat_map(|&subject| {
        let candidates = context.candidates(subject, page.since).into_iter();
        candidates.map(move |it| (subject, context.beyond_limit(it, subject, page.begins)))
    });
    let is_fault = |command: &Applied, chain: &[Link]| {
        let effect = chain.iter().rev().nth(1).and_then(|link| link.at);
        page.begins <= command.at
            && !page.operated.contains(&command.at)
            && effect.is_none_or(|at| command.at <= at)
    };
    // A command comes before a setting, and one that preceded the condition before a later one.
    let (subject, found) = all
        .filter(|(_, it)| {
            it.command
                .as_deref()
                .is_none_or(|command| is_fault(command, &it.chain))
        })
        .min_by_key(|(_, it)| {
            it.command
                .as_ref()
                .map_or((true, true), |it| (false, page.since < it.at))
        })?;
    let config = simulation.config();
    let about = match subject {
        Subject::Producer(it) => format!("producer {}", names::producer(config, it)),
        Subject::Broker(it) => format!("broker {}", names::broker(config, it)),
        Subject::Topic(it) => format!("topic {}", names::topic(config, it)),
        Subject::Group(it) => format!("group {}", names::group(config, it)),
        Subject::Run => "the cluster".to_owned(),
    };
    let link = Link::since(
        simulation.now(),
        format!("{} fired for {about}", page.alert),
    );
    let release = found
        .command
        .as_ref()
        .and_then(|it| release::words(&it.step, config));
    let mut chain = found.after(Mechanism::Detail, link).chain.to_vec();
    let (root, links) = chain.split_last_mut()?;
    root.text = release.unwrap_or_else(|| root.text.clone());
    // The time of a repeated failure is that of its last occurrence, which may follow its effect.
    let mut effect = SimTime::NEVER;
    for link in links {
        link.at = link.at.filter(|at| *at <= effect);
        effect = link.at.unwrap_or(effect);
    }
    Some(chain)
}

impl Context<'_> {
    /// The chains about a subject that end at a command or a setting, the most direct first.
    fn candidates(self, subject: Subject, since: SimTime) -> Vec<Explanation> {
        let partitions = self.insight.partitions();
        let mut effects = match subject {
            Subject::Producer(it) if self.id_shared_with(it).is_some() => {
                vec![Effect::SharedId(it)]
            }
            Subject::Producer(it) => self.of_producer(it),
            Subject::Group(it) => {
                [self.conditions(subject), vec![Effect::GroupBehind(it)]].concat()
            }
            Subject::Topic(it) => {
                let mut effects = self.of_replication(of_topic(partitions, it));
                effects.extend(self.hot_partitions(it).into_iter().map(Effect::Skewed));
                effects
            }
            Subject::Broker(it) => [self.of_broker(it), self.of_replication(partitions)].concat(),
            Subject::Run => self.of_cluster(),
        };
        // These are one per broker, so the limit keeps them however many partitions are affected.
        effects.stable_sort_by_key(|it| !matches!(it, Effect::OutOfSync(..)));
        let traced = effects
            .into_iter()
            .take(CANDIDATES_MAX)
            .map(|it| self.trace(Cause::Effect(it)));
        let rooted = traced.filter(|(found, is_setting)| found.command.is_some() || *is_setting);
        let mut all: Vec<_> = rooted.map(|(found, _)| found).collect();
        if let Subject::Producer(producer) = subject {
            let diagnoses = self.insight.diagnoses();
            let mut ongoing = diagnoses.all();
            ongoing.retain(|it| since <= it.last && it.producers.contains(&producer));
            let harm = ongoing.into_iter().map(|it| {
                it.cause
                    .clone()
                    .after(Mechanism::Detail, it.headline(self.config()))
            });
            let evidence = diagnoses.evidence(producer).into_iter();
            let evidence = evidence.flat_map(|it| [it.latest(), it.interrupted(None)]);
            let recent = evidence
                .flatten()
                .filter(|(_, at)| since <= *at + METRIC_WINDOW);
            all.extend(
                harm.chain(recent.map(|(it, _)| it))
                    .filter(|it| it.is_fault),
            );
        }
        all
    }

    /// A bandwidth limit from before the incident carried the earlier traffic. A chain that ends at
    /// one continues to the producer's load.
    fn beyond_limit(self, found: Explanation, subject: Subject, begins: SimTime) -> Explanation {
        let is_old_limit = |it: &Applied| {
            let is_limit = matches!(it.step, Command::Link(.., LinkFault::Limit(_)));
            is_limit && it.at < begins
        };
        let (Subject::Producer(producer), [.., limit]) = (subject, &found.chain[..]) else {
            return found;
        };
        if !found.command.as_deref().is_some_and(is_old_limit) {
            return found;
        }
        let load = self.follow(Cause::Effect(Effect::Load(producer)));
        let limit = Link::now(format!(
            "the traffic exceeds an older limit: {}",
            limit.text
        ));
        found
            .generalized()
            .followed_by(load.after(Mechanism::LinkSaturated, limit))
    }

    /// Another producer with the same transactional id, if one of the two has been fenced.
    pub(super) fn id_shared_with(self, producer: ProducerIndex) -> Option<ProducerIndex> {
        let lanes = &self.insight.transaction_history().producers;
        let was_fenced = |it| {
            lanes
                .get(&it)
                .is_some_and(|lane| lane.last(Activity::Fenced).is_some())
        };
        self.others_with_id(producer)
            .find(|&other| was_fenced(producer) || was_fenced(other))
    }

    /// The other producers that have started with this one's transactional id.
    pub(super) fn others_with_id(
        self,
        producer: ProducerIndex,
    ) -> impl Iterator<Item = ProducerIndex> {
        let config = self.config();
        let id = transactional_id(config, producer);
        let all = id.into_iter().flat_map(|_| config.producer_indices());
        all.filter(move |&other| {
            other != producer
                && transactional_id(config, other) == id
                && self.simulation.producer(other).state != ProcessState::NotStarted
        })
    }

    pub(super) fn shared_id(self, producer: ProducerIndex) -> (Link, Cause) {
        let config = self.config();
        let any = self.others_with_id(producer).next();
        let other = self.id_shared_with(producer).or(any).unwrap_or(producer);
        let text = format!(
            "{} and {} fence each other, because both have transactional.id={}",
            names::producer(config, producer),
            names::producer(config, other),
            names::shown(transactional_id(config, producer).unwrap_or("")),
        );
        let newer = std::cmp::max_by_key(producer, other, |it| {
            (config.producers[it.index()].start, *it)
        });
        (Link::now(text), self.arrival(newer))
    }
}
