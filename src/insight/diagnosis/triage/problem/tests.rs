//! Tests which parts form one problem.

use super::*;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::size::Size;
use crate::insight::diagnosis::warning::WarningKind;
use crate::insight::diagnosis::why::{Explanation, Link};
use crate::insight::measurement::hazard::Hazard;
use crate::sim::command::{BrokerFault, Command, LinkFault};
use crate::sim::config::Peer;
use crate::sim::ids::{BrokerIndex, GroupIndex, ProducerIndex, TopicIndex};

const LOST: Symptom = Symptom::Records(Measure::Lost);
const DUPLICATED: Symptom = Symptom::Records(Measure::Duplicated);
const FAILED: Symptom = Symptom::Records(Measure::Failed);
const ABANDONED: Symptom = Symptom::Records(Measure::Abandoned);
const BLOCKED: Symptom = Symptom::Warning(WarningKind::ReadersWaitForTransaction);
const UNPOLLED: Symptom = Symptom::Warning(WarningKind::ReportsUnpolled);
const LAG: Symptom = Symptom::Ending(Hazard::RisingLag);
const BACKLOG: Symptom = Symptom::Ending(Hazard::RisingBacklog);
const SHOP: Subject = Subject::Producer(ProducerIndex(0));
const MAIL: Subject = Subject::Producer(ProducerIndex(1));
const READERS: [Subject; 2] = [Subject::Group(GroupIndex(0)), Subject::Group(GroupIndex(1))];

/// The root of a chain. A command has its second.
#[derive(Clone, Copy, Debug)]
enum Root {
    Kill(u64),
    Cut(u64),
    Setting(u64),
    Standing(Mechanism),
    Unknown,
}

fn part(victim: Subject, root: Root) -> SymptomPart {
    let broker = |second: u64| BrokerIndex(second as _);
    let link = Link::new(None, String::new());
    let command =
        |second, command| Explanation::of_step(SimTime::from_millis(1_000 * second), command);
    let cause = match root {
        Root::Kill(at) => command(at, Command::Broker(broker(at), BrokerFault::Stop)),
        Root::Cut(at) => command(
            at,
            Command::Link(Peer::Controller, Peer::Broker(broker(at)), LinkFault::Cut),
        ),
        Root::Setting(at) => command(
            at,
            Command::SetTopic {
                topic: TopicIndex(at as _),
                changes: Vec::new(),
            },
        ),
        Root::Standing(mechanism) => Explanation::default().after(mechanism, link),
        Root::Unknown => Explanation::default(),
    };

    SymptomPart {
        amount: 1_000,
        victims: vec![victim],
        cause,
        ..SymptomPart::default()
    }
}

/// The symptoms of each problem. The parts are in the order of their classes.
fn problems(parts: &[(Symptom, SymptomPart)]) -> Vec<Vec<Symptom>> {
    let findings = parts.chunk_by(|a, b| a.0 == b.0).filter_map(|alike| {
        let parts: Vec<_> = alike.iter().map(|(_, part)| part.clone()).collect();
        Finding::new(alike[0].0, parts.iter().map(|it| it.amount).sum(), parts)
    });
    let problems = group(&findings.collect::<Vec<_>>(), SimTime::ZERO);
    let symptoms = |problem: &Problem| problem.harms.iter().map(|it| it.symptom).collect();
    problems.iter().map(symptoms).collect()
}

#[test]
fn two_parts_are_one_problem_only_with_one_root() {
    use Root::{Cut, Kill, Setting, Standing, Unknown};
    let [reader, other_reader] = READERS;
    let slow = Standing(Mechanism::SlowConsumers);
    let large = Standing(Mechanism::RecordTooLarge);
    let linger = Standing(Mechanism::Linger);
    for (first, second, is_one) in [
        // One command, whatever the victims and the kinds of harm.
        (
            (FAILED, SHOP, Kill(1)),
            (Symptom::Late, MAIL, Kill(1)),
            true,
        ),
        ((ABANDONED, SHOP, Kill(1)), (BLOCKED, reader, Kill(1)), true),
        ((LAG, reader, Kill(1)), (LAG, other_reader, Kill(1)), true),
        // Faults of one kind with one victim, unless they are settings.
        ((FAILED, SHOP, Kill(1)), (FAILED, SHOP, Kill(2)), true),
        ((FAILED, SHOP, Kill(1)), (FAILED, MAIL, Kill(2)), false),
        ((FAILED, SHOP, Kill(1)), (FAILED, SHOP, Cut(2)), false),
        (
            (FAILED, SHOP, Setting(1)),
            (FAILED, SHOP, Setting(2)),
            false,
        ),
        // A fault only triggers loss and duplicates.
        ((LOST, SHOP, Kill(1)), (FAILED, SHOP, Kill(1)), false),
        ((LOST, SHOP, Kill(1)), (DUPLICATED, SHOP, Kill(1)), false),
        ((LOST, SHOP, Kill(1)), (LOST, SHOP, Cut(2)), true),
        ((LOST, SHOP, Kill(1)), (Symptom::Late, SHOP, Kill(1)), true),
        // Without a command.
        ((FAILED, SHOP, large), (FAILED, MAIL, large), true),
        ((FAILED, SHOP, large), (Symptom::Late, SHOP, linger), false),
        (
            (FAILED, SHOP, large),
            (Symptom::Unsent, SHOP, Standing(Mechanism::Stopped)),
            true,
        ),
        (
            (FAILED, SHOP, large),
            (Symptom::Unsent, MAIL, Standing(Mechanism::Stopped)),
            false,
        ),
        ((FAILED, SHOP, Kill(1)), (FAILED, MAIL, Unknown), false),
        (
            (FAILED, SHOP, Kill(1)),
            (Symptom::Late, MAIL, Unknown),
            true,
        ),
        ((LAG, reader, slow), (LAG, other_reader, slow), false),
        (
            (Symptom::Late, SHOP, Kill(1)),
            (BACKLOG, SHOP, linger),
            true,
        ),
        ((FAILED, SHOP, Kill(1)), (UNPOLLED, SHOP, linger), true),
        ((FAILED, SHOP, Kill(1)), (UNPOLLED, MAIL, linger), false),
    ] {
        let parts = [first, second].map(|(symptom, victim, root)| (symptom, part(victim, root)));
        let expected = if is_one { 1 } else { 2 };
        assert_eq!(problems(&parts).len(), expected, "{first:?}, {second:?}");
    }
}

#[test]
fn a_small_third_cause_is_kept_if_it_has_its_own_command_or_victim() {
    let small = |victim, root| SymptomPart {
        amount: 10,
        ..part(victim, root)
    };
    let standing = Root::Standing(Mechanism::MissingKey);
    for (third, expected) in [
        (small(SHOP, Root::Setting(3)), 3),
        (small(MAIL, standing), 3),
        (small(SHOP, standing), 2),
    ] {
        let parts = [part(SHOP, Root::Kill(1)), part(SHOP, Root::Cut(2)), third];
        assert_eq!(problems(&parts.map(|it| (FAILED, it))).len(), expected);
    }
}

#[test]
fn a_negligible_part_counts_only_for_a_harm_that_has_all_its_victims() {
    for (victims, expected) in [(vec![SHOP], 1_010), (vec![SHOP, MAIL], 1_000)] {
        let negligible = SymptomPart {
            amount: 10,
            victims,
            size: Size::Minor,
            ..part(SHOP, Root::Kill(1))
        };
        let parts = vec![part(SHOP, Root::Cut(2)), negligible];
        let finding = Finding::new(Symptom::Late, 1_010, parts).expect("it has parts");

        let problems = group(&[finding], SimTime::ZERO);
        assert_eq!(problems[0].lead().amount, expected);
    }
}

#[test]
fn a_delay_joins_the_failures_of_its_fault_and_a_loss_cannot_explain_its_failed_limit() {
    let killed = part(SHOP, Root::Kill(1));
    let all = [LOST, FAILED, Symptom::Late].map(|it| (it, killed.clone()));
    assert_eq!(problems(&all), [vec![LOST], vec![FAILED, Symptom::Late]]);

    let limited = SymptomPart {
        size: Size::FailsExpectation,
        ..killed.clone()
    };
    assert_eq!(
        problems(&[(LOST, killed), (Symptom::Late, limited)]).len(),
        2
    );
}
