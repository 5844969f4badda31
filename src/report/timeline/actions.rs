//! Words what each action did, and what the run would have been without any.

use super::{Kind, Row};
use crate::experiment::replay::actions::goals::GoalCredit;
use crate::experiment::replay::actions::{Action, Credit, Hindsight, Response};
use crate::experiment::replay::outlook::Outlook;
use crate::experiment::replay::toll::{Effect, Figure};
use crate::insight::observation::events::message::count;
use crate::report::harms;
use crate::text::clock::Clock;
use crate::text::number;
use crate::text::strings::{append, escaped};

pub(super) fn row(action: &Action, outlook: &Outlook, clock: Clock) -> Row {
    let mut row = Row::of_command(&action.commands[0], Kind::Action);
    row.note = action.commands.iter().find_map(|it| it.note()).map(escaped);
    row.is_detail = !action.affects_clients();
    match &action.commands[1..] {
        [] => {}
        [next] if next.command.at == row.at => {
            append(
                &mut row.text,
                format_args!("; {}", Row::of_command(next, Kind::Action).text),
            );
        }
        [.., last] => {
            let more = count(action.commands.len() as u64 - 1, "more command");
            append(&mut row.text, format_args!(" and {more}"));
            if row.at < last.command.at {
                append(
                    &mut row.text,
                    format_args!(" until {}", clock.at(last.command.at)),
                );
            }
        }
    }

    let may_harm = outlook.threats().any(|it| action.has(&it.commands[0]));
    if may_harm && action.credit == Credit::Effects(Vec::new()) {
        row.verdict = Some("no effect yet".to_owned());
    } else {
        credit(&mut row, action, clock);
    }
    row
}

/// [`credit`] in a debrief, which begins with the goals, and has no other place for shed records.
pub(super) fn credit_in_attempt(row: &mut Row, action: &Action, clock: Clock) {
    credit(row, action, clock);
    let is_idle = matches!(&action.credit, Credit::Effects(it) if it.is_empty());
    let is_implied = action.goals.is_some() && action.credit == Credit::Needed;
    let harms = row.verdict.take().filter(|_| !is_idle && !is_implied);
    let goals = action.goals.map(|it| match it {
        GoalCredit::Own(effect) => phrase(&effect, &[]),
        GoalCredit::Shared(_, None) => "met the goals (as the later actions would have)".to_owned(),
        GoalCredit::Shared(_, Some(sooner)) => {
            format!("{} than the later actions would have", phrase(&sooner, &[]))
        }
        GoalCredit::Needed => "helped to meet the goals".to_owned(),
    });
    let is_counted = action.shed > 0 && row.effects.iter().any(|it| it.figure == Figure::Missed);
    let shed =
        is_counted.then(|| format!("counting {} as missed", count(action.shed, "shed record")));

    let parts: Vec<_> = [goals, harms, shed].into_iter().flatten().collect();
    row.effects
        .splice(..0, action.goals.and_then(GoalCredit::effect));
    row.verdict = Some(match parts.join(", ") {
        none if none.is_empty() => "no notable effect".to_owned(),
        text => text,
    });
}

/// Gives a row the verdict and the effects of its action.
fn credit(row: &mut Row, action: &Action, clock: Clock) {
    row.verdict = Some(match &action.credit {
        Credit::Effects(effects) if effects.is_empty() => "no effect".to_owned(),
        Credit::Effects(effects) => {
            row.effects.clone_from(effects);
            let mut phrases: Vec<_> = effects.iter().map(|it| phrase(it, effects)).collect();
            let remark = match &action.hindsight {
                Some(Hindsight::Resized(later)) => match later.size().round() as u64 {
                    0 => " (little or none given the later actions)".to_owned(),
                    size => format!(" ({} given the later actions)", figure(later, size)),
                },
                Some(Hindsight::Overturned(own)) => {
                    format!(" (without the later actions: {})", phrase(&own[0], own))
                }
                Some(Hindsight::NoNetCost) => " (no notable net cost)".to_owned(),
                None => String::new(),
            };
            phrases[0] += &remark;
            phrases.join(", ")
        }
        Credit::Needed => "needed by a later action".to_owned(),
        Credit::CountedWith(at) => format!("counted with {}", clock.at(*at)),
        Credit::Refused => "refused".to_owned(),
        Credit::Untested => "untested".to_owned(),
    });
}

/// `all` are the effects of its action.
fn phrase(effect: &Effect, all: &[Effect]) -> String {
    let size = effect.size().round() as u64;
    let seconds = bounded(effect, size);
    let counted = |noun: &str| format!("{seconds} {noun}{}", number::plural(size, "", "s"));
    let records = counted("record");
    let is_net = all
        .iter()
        .any(|it| matches!(it.figure, Figure::Lost | Figure::Abandoned) && !it.is_gain());
    match (effect.figure, effect.is_gain()) {
        (Figure::Outage, true) => "met the goals".to_owned(),
        (Figure::Outage, false) => "broke a goal".to_owned(),
        (Figure::Recovery, true) => format!("met the goals {seconds} s sooner"),
        (Figure::Recovery, false) => format!("delayed the recovery by {seconds} s"),
        (Figure::Missed, true) if is_net && effect.is_coarse => format!("saved {records} net"),
        (Figure::Missed, false) if is_net && effect.is_coarse => format!("cost {records} net"),
        (Figure::Missed, true) if is_net => format!("saved a net {records}"),
        (Figure::Missed | Figure::Lost, true) => format!("saved {records}"),
        (Figure::Missed, false) if is_net => format!("cost a net {records}"),
        (Figure::Missed, false) => format!("cost {records}"),
        (Figure::Lost, false) => format!("lost {records}"),
        (Figure::Abandoned, true) => format!("kept {records} from being abandoned"),
        (Figure::Abandoned, false) => format!("abandoned {records}"),
        (Figure::Late, true) => format!("kept {records} on time"),
        (Figure::Late, false) => format!("made {records} late"),
        (Figure::ReadersWait, true) => format!("cut the readers' wait by {seconds} s"),
        (Figure::ReadersWait, false) => format!("added {seconds} s to the readers' wait"),
        (Figure::PeakLag, true) => format!("cut the peak lag by {records}"),
        (Figure::PeakLag, false) => format!("added {records} to the peak lag"),
        (Figure::SecondsBehind, true) => format!("cut the time behind by {seconds} s"),
        (Figure::SecondsBehind, false) => format!("added {seconds} s to the time behind"),
        (Figure::Duplicated, true) => format!("prevented {}", counted("duplicate")),
        (Figure::Duplicated, false) => format!("duplicated {records}"),
        (Figure::Reordered, true) => format!("kept {records} in order"),
        (Figure::Reordered, false) => format!("reordered {records}"),
        (Figure::SkippedOffsets, true) => {
            format!("kept {} from being skipped", counted("offset"))
        }
        (Figure::SkippedOffsets, false) => format!("skipped {}", counted("offset")),
        (Figure::SplitKeys, true) => format!("kept {} on one partition", counted("key")),
        (Figure::SplitKeys, false) => format!("split {}", counted("key")),
        (Figure::LackingReplicas, true) if effect.after == 0.0 => {
            "restored the replicas".to_owned()
        }
        (Figure::LackingReplicas, true) => format!("restored {}", count(size, "replica")),
        (Figure::LackingReplicas, false) => format!("left {} out of sync", count(size, "replica")),
        (Figure::Problem(symptom), _) => {
            let shown = |it| {
                if effect.is_coarse {
                    number::rough(it)
                } else {
                    it
                }
            };
            let [before, after] =
                [effect.before, effect.after].map(|it| harms::value(symptom, shown(it as u64)));
            let about = if effect.is_coarse { number::ABOUT } else { "" };
            format!(
                "{}: {about}{after} instead of {before}",
                harms::name(symptom)
            )
        }
    }
}

/// A count that the replays behind an effect have given.
fn figure(effect: &Effect, count: u64) -> String {
    if effect.is_coarse && count > 0 {
        number::ABOUT.to_owned() + &number::count(number::rough(count))
    } else {
        number::count(count)
    }
}

/// [`figure`] for a count that only the end of the run may have limited.
fn bounded(effect: &Effect, count: u64) -> String {
    let bound = if effect.is_open { "at least " } else { "" };
    bound.to_owned() + &figure(effect, count)
}

/// A sentence without a full stop, if the actions have changed what the incident cost.
pub(in crate::report) fn without_response(response: &Response) -> Option<String> {
    let total = response.total?;
    let unaided = bounded(&total, total.before.round() as u64);
    let actual = number::count(total.after.round() as u64);
    let outcome = match total.figure {
        Figure::Missed if response.shed > 0 => format!(
            "the run would have missed {unaided} records instead of {actual}, of which {} were shed",
            figure(&total, response.shed)
        ),
        Figure::Missed => {
            format!("the run would have missed {unaided} records instead of {actual}")
        }
        Figure::Late => format!("{unaided} records would have been late instead of {actual}"),
        Figure::Lost => format!("the run would have lost {unaided} records instead of {actual}"),
        Figure::ReadersWait => {
            format!("readers would have waited {unaided} s instead of {actual} s")
        }
        Figure::PeakLag => format!("the lag would have reached {unaided} instead of {actual}"),
        Figure::SecondsBehind => {
            format!("consumers would have been behind for {unaided} s instead of {actual} s")
        }
        _ => return None,
    };
    Some(format!("Without a response, {outcome}"))
}
