//! Tells a run's actions from its causes. An action is a command that an operator could give, after
//! the incident has begun.

use std::mem::discriminant;

use super::{Action, Credit};
use crate::experiment::replay::causes::Conclusion;
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::diagnosis::triage::{Class, SymptomPart};
use crate::insight::diagnosis::warning::Subject as Victim;
use crate::insight::diagnosis::why::Mechanism;
use crate::kafka::acl::ResourceType;
use crate::rehearsal::log::Scheduled;
use crate::scenario::document::Role;
use crate::session::Session;
use crate::session::faults::Fault;
use crate::session::faults::given::Given;
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::{Effect, Meaning, Subject, Target};
use crate::sim::command::property::Property;
use crate::sim::command::{BrokerFault, Command, ConsumerFault, ProducerFault};
use crate::sim::config::{Config, Peer};
use crate::sim::time::{SimSpan, SimTime};

/// Any further actions are measured together with the last of these.
const ACTIONS_MAX: usize = 6;
/// Nobody responds to a harm sooner than this.
const NOTICE: SimSpan = SimSpan::from_seconds(2);
/// The longest time between two restarts of one rollout.
const ROLLOUT_PAUSE: SimSpan = SimSpan::from_seconds(60);

/// The actions up to `until`, with no credit yet. A problem would be worse without a `helpful`
/// fault.
pub(super) fn actions(
    run: &Session,
    faults: &[Fault],
    problems: &[TestedProblem],
    helpful: &[Fault],
    until: SimTime,
) -> Vec<Action> {
    let incident = Incident {
        run,
        faults,
        problems,
        helpful,
    };
    let mut given = run.changes_given();
    given.retain(|it| it.command.at <= until && !run.is_live());

    let mut actions: Vec<Action> = Vec::new();
    // The first command that was no action, but a fault or a cause.
    let mut began = run.now();
    for it in given {
        let command = &it.command;
        let is_action = match &it.entry {
            entry if run.is_attempt() => entry.is_none(),
            Some(entry) if entry.role.is_some() => entry.role == Some(Role::Action),
            Some(entry) if entry.is_routine => continue,
            _ => {
                (began < command.at || incident.had_harm_before(command.at))
                    && incident.is_operators(command, &actions)
                    && !incident.is_cause(command)
                    && !incident.repeats_cause(command)
            }
        };
        if !is_action {
            // A fault that is there from the start describes the environment.
            let is_fault = incident.is_injected(command) || incident.problem_of(command).is_some();
            if is_fault && command.at > SimTime::ZERO {
                began = began.min(command.at);
            }
            continue;
        }

        let credit = if run.has_refused(command) {
            Credit::Refused
        } else {
            Credit::Untested
        };
        let is_full = actions.len() == ACTIONS_MAX;
        // The parts of a typed restart take effect at different times.
        let is_typed_with =
            |it: &Action| run.are_typed_together([&it.commands[0].command, command]);
        let typed = actions.iter().position(is_typed_with);
        let index = typed.or(actions.len().checked_sub(1));
        match index.map(|it| &mut actions[it]) {
            Some(last)
                if is_full
                    || typed.is_some()
                    || (last.credit == credit && continues(last, command, run)) =>
            {
                last.credit = if last.credit == credit {
                    credit
                } else {
                    Credit::Untested
                };
                last.commands.push(it);
            }
            _ => actions.push(Action {
                commands: vec![it],
                credit,
                hindsight: None,
                goals: None,
                shed: 0,
            }),
        }
    }
    actions
}

/// Whether a command belongs to the same loop or rollout as an action.
fn continues(action: &Action, command: &Scheduled, run: &Session) -> bool {
    let Given { command: last, .. } = &action.commands[action.commands.len() - 1];
    let config = run.simulation().config();
    let [earlier, later] = [last, command].map(|it| it.operation.meanings(config));
    let is_alike = earlier
        .first()
        .zip(later.first())
        .is_some_and(|(a, b)| a.verb == b.verb && a.is_same_action(b));
    let restarts = command.operation.commands.iter().all(|it| {
        matches!(
            it,
            Command::RestartBroker(_)
                | Command::Deploy(_)
                | Command::Producer(_, ProducerFault::Restart)
                | Command::Consumer(_, ConsumerFault::Restart)
        )
    });
    let kinds = [last, command].map(|it| it.operation.commands.first().map(discriminant));
    let subjects = |meanings: &[Meaning]| -> Vec<_> {
        let all = meanings.iter().flat_map(Meaning::subjects);
        all.cloned().collect()
    };
    let own = subjects(&later);
    let mut commands = action.commands.iter();
    let is_rollout = restarts
        && kinds[0] == kinds[1]
        && command.at <= last.at + ROLLOUT_PAUSE
        && commands.all(|it| subjects(&it.command.operation.meanings(config)) != own);
    is_alike && (last.at == command.at || is_rollout)
}

/// How commands name a victim, and the topics that it uses.
fn names_of(victim: Victim, config: &Config) -> Vec<Subject> {
    let (host, topics): (_, Vec<_>) = match victim {
        Victim::Producer(it) => {
            let loads = config.producers[it.index()].loads.iter();
            (Some(Peer::Producer(it)), loads.map(|it| it.topic).collect())
        }
        Victim::Group(group) => {
            let members = config.consumers.iter().filter(|it| it.group == group);
            let topics = members.flat_map(|it| it.topics.iter().copied());
            (Some(Peer::Group(group)), topics.collect())
        }
        Victim::Topic(it) => (None, vec![it]),
        Victim::Broker(_) | Victim::Run => (None, Vec::new()),
    };
    let named = Meaning::read(Verb::AlterConfigs)
        .on(host)
        .topics(&topics, config);
    named.subjects().to_vec()
}

struct Incident<'a> {
    run: &'a Session,
    faults: &'a [Fault],
    problems: &'a [TestedProblem],
    helpful: &'a [Fault],
}

impl Incident<'_> {
    /// The periods in which an operator could see the problems' harm, or their victims' trouble.
    fn harm_periods(&self) -> impl Iterator<Item = (SimTime, SimTime)> {
        self.problems.iter().flat_map(move |problem| {
            let cause = problem.faults.iter().map(|it| it.at).min();
            let harms = problem.problem.harms.iter();
            let parts = harms.flat_map(|harm| harm.parts.iter().map(|it| (harm.symptom, it)));
            parts
                .filter(|(_, it)| !it.is_minor())
                .flat_map(move |(symptom, part)| {
                    let began = cause.unwrap_or(part.first);
                    let victims = part.victims.iter();
                    let trouble = victims.flat_map(|&it| self.run.insight().trouble_of(it));
                    // Earlier trouble, as from routine work, is not part of the incident.
                    let trouble = trouble
                        .filter(move |it| began <= it.to)
                        .map(|it| (it.from, it.to));
                    // A harm has the time of its oldest record, which can be older than its cause.
                    let own = (part.first.max(began), part.last);
                    let own = Some(own).filter(|_| symptom.class() <= Class::Delay);
                    trouble.chain(own).map(|(from, to)| (from + NOTICE, to))
                })
        })
    }

    fn had_harm_before(&self, at: SimTime) -> bool {
        self.harm_periods().any(|(from, _)| from < at)
    }

    fn is_injected(&self, command: &Scheduled) -> bool {
        let steps = if command.at <= self.run.now() {
            self.run.resolved_commands(command)
        } else {
            command.operation.commands.clone()
        };
        let mut meanings = steps
            .iter()
            .flat_map(|it| it.meanings(self.run.simulation().config()));
        meanings.any(|it| it.effect == Effect::Fault) && self.fault_of(command).is_some()
    }

    /// The fault that a command is, unless it is a repair.
    fn fault_of(&self, command: &Scheduled) -> Option<&Fault> {
        let mut faults = self.faults.iter();
        faults.find(|it| it.commands.contains(command) && it.steps() == command.operation.commands)
    }

    /// The rank of the worst problem that needs a command.
    fn problem_of(&self, command: &Scheduled) -> Option<usize> {
        let fault = self.fault_of(command)?;
        self.problems
            .iter()
            .position(|it| match &it.causes.conclusion {
                Conclusion::Together(all) if all.iter().any(|&it| self.faults[it] == *fault) => {
                    true
                }
                _ => it.faults.contains(fault),
            })
    }

    /// Whether it starts a problem, instead of responding to one. A lesser problem can be the price
    /// of responding early to a fault that is still in force.
    fn is_cause(&self, command: &Scheduled) -> bool {
        let at = command.at;
        let Some(rank) = self.problem_of(command) else {
            return false;
        };
        let mut causes = self.problems.iter().flat_map(|it| &it.faults);
        let is_early = rank > 0 && causes.any(|it| it.at < at && it.is_in_force(at));
        let is_in_harm = self.harm_periods().any(|(from, to)| from < at && at <= to);
        !(is_early || is_in_harm) || self.is_elsewhere(command, rank)
    }

    /// Whether the cause of the problem with this `rank` has nothing to do with the others: it
    /// helps with none, sheds no load, and names only clients and topics that are not theirs.
    fn is_elsewhere(&self, command: &Scheduled, rank: usize) -> bool {
        let config = self.run.simulation().config();
        let own = self.fault_of(command);
        let is_begun = |it: &&SymptomPart| it.first < command.at;
        let mut involved = Vec::new();
        for tested in self.problems {
            let parts = tested.problem.harms.iter().flat_map(|it| &it.parts);
            let victims = parts.filter(is_begun).flat_map(|it| &it.victims);
            involved.extend(victims.flat_map(|&it| names_of(it, config)));
            let earlier = tested.faults.iter().filter(|it| it.at < command.at);
            let meanings = earlier.flat_map(|it| it.commands[0].operation.meanings(config));
            involved.extend(meanings.flat_map(|it| it.subjects().to_vec()));
        }

        let is_apart = |it: &Subject| match it {
            Subject::Target(Target::Host(Peer::Producer(_) | Peer::Group(_)))
            | Subject::Resource(ResourceType::Topic, _) => !involved.contains(it),
            _ => false,
        };
        let meanings = command.operation.meanings(config);
        let mut subjects = meanings.iter().flat_map(Meaning::subjects).peekable();
        let sheds_load = self.problems[rank]
            .lead()
            .main()
            .cause
            .has(Mechanism::Stopped);
        !sheds_load
            && own.is_some_and(|it| !self.helpful.contains(it))
            && subjects.peek().is_some()
            && subjects.all(is_apart)
    }

    /// Whether it is like a cause that has ended, as the next stop of planned maintenance is.
    fn repeats_cause(&self, command: &Scheduled) -> bool {
        let config = self.run.simulation().config();
        let verb = |it: &Scheduled| it.operation.meanings(config).first().map(|it| it.verb);
        let mut causes = self.problems.iter().flat_map(|it| &it.faults);
        causes.any(|it| {
            it.end.is_some_and(|end| end < command.at) && verb(&it.commands[0]) == verb(command)
        })
    }

    /// Whether an operator would give it. That includes repairs that only a simulator has a command
    /// for, but not the end of a burst.
    fn is_operators(&self, command: &Scheduled, earlier: &[Action]) -> bool {
        let config = self.run.simulation().config();
        let at = command.at;
        match command.operation.commands[..] {
            [ref step @ Command::SetRate { .. }, ..] => {
                let assignments = step.effects(config).assignments;
                let mut undone = self
                    .faults
                    .iter()
                    .filter(|it| it.commands[1..].contains(command));
                assignments
                    .iter()
                    .any(|it| it.sheds_load(&self.run.scenario().config, at))
                    || undone.any(|fault| earlier.iter().any(|it| it.has(&fault.commands[0])))
            }
            [
                Command::SetConsumerRate {
                    group,
                    micro_records_per_second: rate,
                },
            ] => {
                let latest = self
                    .faults
                    .iter()
                    .rev()
                    .filter(|it| it.at < at)
                    .find_map(|it| match *it.steps() {
                        [
                            Command::SetConsumerRate {
                                group: own,
                                micro_records_per_second: rate,
                            },
                        ] if own == group => Some(rate),
                        _ => None,
                    });
                let mut members = config.consumers.iter().filter(|it| it.group == group);
                let before = latest.or_else(|| members.next()?.micro_records_per_second);
                before.is_some_and(|it| it < rate)
            }
            [Command::Broker(broker, BrokerFault::Kill { .. })] => {
                self.is_ailing(Peer::Broker(broker), at)
            }
            [Command::Producer(producer, ProducerFault::Crash)] => {
                let is_clone = config.original_of(producer) != producer;
                is_clone || self.is_ailing(Peer::Producer(producer), at)
            }
            [Command::Consumer(member, ConsumerFault::Crash)] => {
                self.is_ailing(Peer::Group(config.consumers[member.index()].group), at)
            }
            [Command::Group(group, ConsumerFault::Crash)] => self.is_ailing(Peer::Group(group), at),
            _ => !self.is_injected(command),
        }
    }

    /// Whether an earlier fault of a host is in force, so that killing it is a response.
    fn is_ailing(&self, host: Peer, at: SimTime) -> bool {
        let earlier = self
            .faults
            .iter()
            .filter(|it| it.at < at && it.end.is_none_or(|end| at <= end));
        let steps = earlier.flat_map(Fault::steps);
        let mut changes =
            steps.flat_map(|it| it.effects(self.run.simulation().config()).assignments);
        changes.any(|it| {
            it.value.is_fault()
                && match it.property {
                    Property::Process(own) => own == host,
                    Property::Disk(own) | Property::RequestTime(own) => Peer::Broker(own) == host,
                    Property::Link(one, other) => one == host || other == host,
                    _ => false,
                }
        })
    }
}
