//! The rows of one problem: its causes, and the steps from those to its harm.

use super::{Kind, Row, load};
use crate::compact::{Sort, SortedSet, push_new};
use crate::experiment::replay::bottleneck::Bottleneck;
use crate::experiment::replay::causes::{Attribution, Causes, Conclusion};
use crate::experiment::replay::findings::{Findings, TestedFinding};
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::comparison::Measure;
use crate::insight::diagnosis::triage::{Class, ProblemHarm, Symptom};
use crate::insight::diagnosis::warning::{Subject, WarningKind};
use crate::insight::diagnosis::why::{Explanation, Link, Mechanism};
use crate::insight::observation::events::message::count;
use crate::insight::observation::names;
use crate::remedy::Remedy;
use crate::session::Session;
use crate::session::faults::{self, Fault};
use crate::sim::command::{Command, ConsumerFault};
use crate::sim::time::{SimSpan, SimTime};

/// The most links that become steps of a problem that is told in full. Any other has one.
const STEPS_MAX: usize = 2;
/// The most commands that have rows as the causes of one problem.
const CAUSES_MAX: usize = 3;

#[derive(Clone)]
pub(in crate::report) struct Story<'a> {
    run: &'a Session,
    findings: &'a Findings,
    harm: ProblemHarm,
    cause: &'a Explanation,
    attribution: Attribution,
    causes: &'a Causes,
    faults: Vec<&'a Fault>,
    /// `None` for a finding that the scenario intends.
    tested: Option<&'a TestedProblem>,
}

impl<'a> Story<'a> {
    pub(in crate::report) fn of(
        tested: &'a TestedProblem,
        findings: &'a Findings,
        run: &'a Session,
    ) -> Self {
        Self {
            run,
            findings,
            harm: tested.lead().clone(),
            cause: &tested.explained.cause,
            attribution: tested.explained.attribution,
            causes: &tested.causes,
            faults: tested.faults.iter().collect(),
            tested: Some(tested),
        }
    }

    pub(super) fn of_finding(
        tested: &'a TestedFinding,
        findings: &'a Findings,
        run: &'a Session,
    ) -> Self {
        let fault = tested.explained.attribution.fault;
        Self {
            run,
            findings,
            harm: ProblemHarm::of(&tested.finding, tested.finding.main),
            cause: &tested.explained.cause,
            attribution: tested.explained.attribution,
            causes: &tested.causes,
            faults: Vec::from_iter(fault.map(|it| &findings.faults[it])),
            tested: None,
        }
    }

    /// In time order. Only the main problem has all its steps.
    pub(in crate::report) fn rows(&self, is_full: bool) -> Vec<Row> {
        let mut rows = self.commands();
        rows.extend(self.steps(is_full, self.faults.is_empty() && rows.is_empty()));
        let earlier = self.before_action().filter(|_| is_full);
        let steps = earlier.iter().flat_map(|it| it.steps(is_full, false));
        rows.extend(steps.map(|it| it.detail_if(true)));
        rows.stable_sort_by_key(|it| it.at);
        rows
    }

    /// If its chain ends at an action: the same story of a harm whose chain ends at a cause.
    fn before_action(&self) -> Option<Self> {
        let Findings {
            faults, response, ..
        } = self.findings;
        let is_action = |cause: &Explanation| {
            Some(response.has(&faults[faults::find(faults, cause.command()?)?].commands[0]))
        };
        let harms = self
            .tested
            .filter(|_| is_action(self.cause) == Some(true))?
            .problem
            .harms
            .iter();
        let mut parts = harms.flat_map(|harm| harm.parts.iter().map(move |it| (harm, it)));
        let (harm, part) =
            parts.find(|(_, it)| !it.is_minor() && is_action(&it.cause) == Some(false))?;
        Some(Self {
            harm: ProblemHarm {
                parts: vec![part.clone()],
                ..harm.clone()
            },
            cause: &part.cause,
            faults: Vec::from_iter(
                part.cause
                    .command()
                    .and_then(|it| Some(&faults[faults::find(faults, it)?])),
            ),
            ..self.clone()
        })
    }

    /// The steps of its chain. If it `needs_cause`, the first is that.
    #[expect(clippy::fn_params_excessive_bools, reason = "they are independent")]
    fn steps(&self, is_full: bool, needs_cause: bool) -> Vec<Row> {
        let mut links = self.links();
        let mut rows = Vec::new();
        let harm = self.harm_row(&mut links);
        if needs_cause {
            rows.extend(self.standing_cause(&mut links, harm.as_ref()));
        }

        let buffer = self.buffer_row().filter(|_| is_full);
        links.retain(|&(_, it)| !is_full_buffer(it) || buffer.is_none());
        links.truncate(if is_full { STEPS_MAX } else { 1 });
        let mut steps: Vec<_> = links
            .iter()
            .map(|&(link, it)| self.step(link, it).detail_if(true))
            .collect();
        if self.tested.is_some_and(|it| it.is_restart) {
            let text = match self.harm.symptom {
                Symptom::Unsent => "a process sends nothing while it restarts, with any settings",
                _ => "the restart does the harm, with or without new settings",
            };
            steps.insert(0, Row::new(self.began(), Kind::Step, text));
        }

        // A delay needs no row of its own where a step shows it.
        let is_counted = matches!(self.harm.symptom, Symptom::Records(_));
        let is_needed = is_counted || (is_full && steps.is_empty() && buffer.is_none());
        let is_lag = is_full && self.harm.symptom == Symptom::Warning(WarningKind::LagGrows);
        if is_counted && !is_full {
            steps.clear();
        }
        // The first step is never a detail.
        for (index, step) in steps.into_iter().chain(buffer).enumerate() {
            let is_detail = index > 0 && step.is_detail;
            rows.push(step.detail_if(is_detail));
        }
        rows.extend(
            harm.filter(|_| is_needed || is_lag)
                .map(|it| it.detail_if(!is_needed)),
        );
        rows
    }

    /// The time of its first command; nothing in it is earlier.
    fn began(&self) -> SimTime {
        let times = self.faults.iter().map(|it| self.run.change_of(it).from);
        times.min().unwrap_or_default()
    }

    /// When its harm began. If only the end of the run shows that, it is when its victims' last
    /// trouble did.
    fn onset(&self) -> SimTime {
        let parts = self.harm.parts.iter().filter(|it| !it.is_minor());
        let main = self.harm.main();
        let first = parts.map(|it| it.first).min().unwrap_or(main.first);
        let trouble = main
            .victims
            .iter()
            .filter_map(|&it| self.run.insight().trouble_of(it).last());
        let is_undated =
            first == self.run.now() && !matches!(self.harm.symptom, Symptom::Records(_));
        let since = trouble.map(|it| it.from).min().filter(|_| is_undated);
        since.unwrap_or(first).max(self.began())
    }

    /// The links that are part of the way in which the harm comes about, from the root on.
    fn links(&self) -> Vec<(&'a Link, Mechanism)> {
        let symptom = self.harm.symptom;
        let cause = self.cause;
        let mut links: Vec<_> = cause.notable().collect();
        // The result states a hazard, because that is about the end.
        if matches!(symptom, Symptom::Ending(_)) && !links.is_empty() {
            links.remove(0);
        }
        links.retain(|&(_, it)| explains(it, symptom) && !self.restates(it));
        if symptom.is_left_to_chance() && cause.command().is_some() {
            // Any fault can cause a retry, and a loss also has the truncation that it leads to.
            links.truncate(if symptom.class() == Class::Loss { 2 } else { 1 });
        }
        links.reverse();
        links
    }

    /// Whether a link says no more than the command of a cause, or than the result.
    fn restates(&self, mechanism: Mechanism) -> bool {
        let has = |repair| self.faults.iter().any(|it| it.repair() == repair);
        match mechanism {
            Mechanism::Condition(WarningKind::DiskBound, _) => has(Remedy::RepairDisk),
            Mechanism::Condition(WarningKind::OffsetsSkipped, _) => has(Remedy::RewindOffsets),
            Mechanism::SlowBroker(_) | Mechanism::Failover => has(Remedy::RepairBroker),
            Mechanism::Overload(_) => has(Remedy::LowerRate),
            Mechanism::SlowConsumers => has(Remedy::FasterConsumers),
            Mechanism::AbsentMember => {
                use ConsumerFault::Pause;
                let mut steps = self.faults.iter().flat_map(|it| it.steps());
                steps.any(|it| matches!(it, Command::Consumer(_, Pause) | Command::Group(_, Pause)))
            }
            Mechanism::Condition(
                kind @ (WarningKind::SkewedPartitions | WarningKind::LagGrows),
                _,
            ) => self.harm.symptom == Symptom::Warning(kind) && self.cause.notable().count() > 1,
            _ => false,
        }
    }

    /// The first sighting of a link's mechanism, in any chain from the same root.
    fn step(&self, link: &Link, mechanism: Mechanism) -> Row {
        let cause = self.cause;
        let harms = self.tested.iter().flat_map(|it| &it.problem.harms);
        let parts = harms.flat_map(|it| &it.parts).map(|it| &it.cause);
        let victims = self.harm.main().producers();
        let delays = victims.flat_map(|it| self.run.insight().diagnoses().delays(it));
        let chains = parts.chain(delays.map(|it| &it.cause));
        let others = chains
            .filter(|it| it.has_root_of(cause) && it.command() == cause.command())
            .flat_map(Explanation::notable)
            .filter(|&(other, it)| {
                it == mechanism && (it != Mechanism::Reason || other.brief() == link.brief())
            })
            .filter_map(|(it, _)| Some((it.sighting()?, it)));

        let own = link.sighting().map(|it| (it, link));
        let first = own.into_iter().chain(others).min_by_key(|it| it.0);
        let (at, seen) = first.map_or((self.onset(), link), |((at, _), it)| (at, it));
        // Replays may have corrected the text of a load.
        let text = if matches!(mechanism, Mechanism::Overload(_)) {
            link
        } else {
            seen
        };
        Row::new(at.max(self.began()), Kind::Step, text.brief())
    }

    /// The start of the harm. It takes the direct cause from `links`, if that has no time.
    fn harm_row(&self, links: &mut Vec<(&Link, Mechanism)>) -> Option<Row> {
        let (noun, predicate) = match self.harm.symptom {
            Symptom::Records(Measure::Failed) => ("records", "fail".to_owned()),
            Symptom::Records(Measure::Refused) => ("send() calls", "are refused".to_owned()),
            Symptom::Records(measure) => ("records", format!("are {}", measure.label())),
            Symptom::Late | Symptom::Backlogged | Symptom::Stuck => {
                ("records", "are late".to_owned())
            }
            Symptom::Unsent => ("records", "go unsent".to_owned()),
            Symptom::Warning(_) | Symptom::Ending(_) | Symptom::Expectations => {
                return self.lag_row();
            }
        };
        let is_counted = matches!(self.harm.symptom, Symptom::Records(_));
        let direct = links.pop_if(|(it, _)| is_counted && it.sighting().is_none());
        let reason = direct.map(|(it, _)| format!(": {}", it.brief()));

        let simulation = self.run.simulation();
        let victims = self.harm.whole();
        let services: SortedSet<_> = victims
            .producers()
            .map(|it| names::service_of(simulation, it))
            .collect();
        let owner = services
            .first()
            .filter(|_| services.len() == 1 && self.run.accounts().services().len() > 1);
        let owner = owner.map(|it| format!(" of `{it}`"));
        let text = format!(
            "{noun}{} {predicate}{}",
            owner.unwrap_or_default(),
            reason.unwrap_or_default()
        );
        Some(Row::new(self.onset(), Kind::Step, &text))
    }

    /// When a group fell behind.
    fn lag_row(&self) -> Option<Row> {
        let victim @ Subject::Group(group) = *self.harm.main().victims.first()? else {
            return None;
        };
        let mut periods = self.run.insight().trouble_of(victim).iter();
        let period = periods.find(|it| self.began() <= it.from)?;
        let name = names::group(self.run.simulation().config(), group);
        let mut mechanisms = self.cause.mechanisms();
        let is_skew = |it| matches!(it, Mechanism::Condition(WarningKind::SkewedPartitions, _));
        Some(Row {
            sequel: if mechanisms.any(is_skew) {
                ", because one consumer has to read the whole hot partition"
            } else {
                ""
            },
            ..Row::new(period.from, Kind::Step, &format!("`{name}` falls behind"))
        })
    }

    /// When a victim's buffer was first full, if the problem has filled it.
    fn buffer_row(&self) -> Option<Row> {
        let simulation = self.run.simulation();
        let victims = self.harm.whole();
        let paced = victims.producers().filter(|&it| !simulation.is_unpaced(it));
        let (at, producer) = paced
            .filter_map(|it| Some((self.run.insight().first_full(it)?, it)))
            .min()?;

        let is_queue = simulation.client_settings(producer).java().is_none();
        let buffer = if is_queue {
            "the queue"
        } else {
            "buffer.memory"
        };
        let name = names::producer(simulation.config(), producer);
        let has = |kind| {
            let finding = self.findings.of_symptom(Symptom::Warning(kind));
            let mut parts = finding.iter().flat_map(|it| &it.finding.parts);
            parts.any(|it| it.cause.has_root_of(self.cause) && (it.first..=it.last).contains(&at))
        };
        // That explains the harm to the records of healthy partitions.
        let is_pinned = has(WarningKind::PartitionsOffline) && has(WarningKind::DeadLeaderPinsPool);
        let text = if is_pinned {
            format!(
                "records without a leader fill {buffer} of `{name}`, which all partitions share"
            )
        } else {
            format!("{buffer} of `{name}` is full")
        };
        let is_own = matches!(self.harm.symptom.class(), Class::Delivery | Class::Delay)
            && (self.began()..=victims.last).contains(&at);
        let has_waited = simulation.producer_totals(producer).true_wait > SimSpan::ZERO;
        let is_short = has_waited && self.run.accounts().producer(producer).never_sent > 0;
        let sequel = match (is_short, is_queue) {
            (false, _) => "",
            (true, false) => ", so send() blocks and records are never sent",
            (true, true) => ", so produce() blocks and records are never sent",
        };
        is_own.then(|| Row {
            sequel,
            ..Row::new(at, Kind::Step, &text).detail_if(!is_pinned)
        })
    }

    /// The rows of the commands behind it. An action has its own row, whatever harm it did.
    fn commands(&self) -> Vec<Row> {
        let all = &self.findings.faults;
        let causes = self.causes;
        let attribution = self.attribution;
        let (joint, label): (Vec<_>, _) = match &causes.conclusion {
            Conclusion::Together(needed) => (needed.clone(), "needed together"),
            Conclusion::Enough(each) => (each.iter().map(|it| it.0).collect(), "enough by itself"),
            Conclusion::Combined(_) if self.faults.is_empty() => (
                causes.others.iter().map(|it| it.0).collect(),
                "one of several causes",
            ),
            _ => (Vec::new(), ""),
        };
        let is_joint = attribution.fault.is_none_or(|it| joint.contains(&it));

        let mut faults = self.faults.clone();
        let joint = joint.iter().filter(|_| is_joint).map(|&it| &all[it]);
        let joint: Vec<_> = joint
            .filter(|it| !self.findings.response.has(&it.commands[0]))
            .collect();
        for &fault in &joint {
            push_new(&mut faults, fault);
        }
        faults.retain(|it| !self.findings.response.has(&it.commands[0]));
        faults.stable_sort_by_key(|&it| (it.at, all.iter().position(|own| own == it)));

        let own = self.verdict(faults.len());
        let verdict = |fault| {
            if joint.len() > 1 && joint.contains(&fault) {
                label
            } else {
                &own
            }
        };
        let mut rows: Vec<_> = faults
            .iter()
            .map(|&it| Row::of_fault(it, verdict(it), self.run))
            .collect();
        if let [_, .., last] = &rows[..]
            && rows.len() > CAUSES_MAX
        {
            let more = count(rows.len() as u64 - 1, "more command");
            let until =
                (rows[0].at < last.at).then(|| format!(" until {}", self.run.clock().at(last.at)));
            rows[0].text = format!("{} and {more}{}", rows[0].text, until.unwrap_or_default());
            rows.truncate(1);
        }
        rows
    }

    /// What the replays say about each of this many commands.
    fn verdict(&self, commands: usize) -> String {
        // If the chain ends at a setting, the commands that change settings are its cause. Others
        // only set off what it allows.
        let cause = self.cause;
        let is_outside_chain = cause.command().is_none()
            && cause.notable().next().is_some()
            && !self.faults.iter().any(|it| it.is_setting());
        let role = if self.harm.symptom.is_left_to_chance() || is_outside_chain {
            "trigger"
        } else {
            "cause"
        };

        let attribution = self.attribution;
        let is_untested = self.causes.conclusion == Conclusion::Untested
            || attribution
                .fault
                .is_some_and(|it| self.causes.untested.contains(&it));
        match self.causes.conclusion {
            _ if attribution.is_confirmed || self.tested.is_none() => {
                format!("{} {role}", self.article(commands))
            }
            _ if is_untested => format!("likely {role}, untested"),
            Conclusion::Unrelated(_) => format!("not the {role}"),
            _ => format!("{role} not confirmed"),
        }
    }

    fn article(&self, causes: usize) -> &'static str {
        let mut others = self
            .findings
            .problems
            .iter()
            .filter(|it| it.lead().symptom.class() <= Class::Delay);
        let response = &self.findings.response;
        let has_other = others.any(|it| {
            let is_own = it
                .faults
                .iter()
                .all(|it| self.faults.contains(&it) || response.has(&it.commands[0]));
            self.tested.is_some_and(|own| !std::ptr::eq(own, it))
                && (it.faults.is_empty() || !is_own)
        });
        // The worst harm can be that of an action.
        let main = self
            .findings
            .problems
            .first()
            .map_or(&[][..], |it| &it.faults);
        let is_lesser = !main.is_empty() && main.iter().all(|it| response.has(&it.commands[0]));
        let is_partial = self.tested.is_some_and(|it| it.has_other_cause);
        if causes > 1 || has_other || is_lesser || is_partial {
            "a"
        } else {
            "the"
        }
    }

    /// The cause of a problem that no command has: a step of the load, or the root of its chain.
    /// A setting or a constant load is there from the producers' start.
    fn standing_cause(&self, links: &mut Vec<(&Link, Mechanism)>, harm: Option<&Row>) -> Vec<Row> {
        let bottleneck = self.tested.map(|it| &it.bottleneck);
        let verdict = match bottleneck {
            Some(Bottleneck::Unconfirmed) => Some("cause not confirmed".to_owned()),
            Some(Bottleneck::Found(_)) => Some(format!("{} cause", self.article(1))),
            Some(Bottleneck::Untested) | None => None,
        };
        let times = links.iter().map(|&(link, it)| self.step(link, it).at);
        let first = times
            .chain(harm.map(|it| it.at))
            .min()
            .unwrap_or(self.onset());

        let mut steps = self.run.load_steps();
        steps.stable_sort_by_key(|it| it.at);
        let reliefs: Vec<_> = steps.extract_if(.., |it| it.is_relief()).collect();
        steps.retain(|it| it.at <= first);
        let mut end = None;
        let is_about_load = self.cause.mechanisms().any(is_about_load);
        let mut cause = match (&steps[..], links.first().copied()) {
            ([step, others @ ..], _)
                if is_about_load && others.iter().all(|it| it.at == step.at) =>
            {
                // The clause of a hot key names its partition, which is the reason for the skew.
                let is_told = |it| match it {
                    Mechanism::Overload(_) => true,
                    Mechanism::Reason => step.key().is_some(),
                    Mechanism::Condition(WarningKind::SkewedPartitions, _) => {
                        step.key().is_some() && harm.is_some()
                    }
                    _ => false,
                };
                links.retain(|it| !is_told(it.1));
                let config = self.run.simulation().config();
                let clauses: Vec<_> = steps.iter().map(|it| load::clause(it, config)).collect();
                let mut own = reliefs.iter().filter(|it| std::ptr::eq(it.load, step.load));
                let relief = own.find(|it| (first..=self.run.now()).contains(&it.at));
                end = relief.map(|it| Row::new(it.at, Kind::Step, &load::clause(it, config)));
                Row::new(step.at, Kind::Cause, &clauses.join(", and "))
            }
            (_, Some((link, _))) => {
                links.remove(0);
                let is_skew = matches!(
                    self.harm.symptom,
                    Symptom::Warning(WarningKind::SkewedPartitions | WarningKind::UnusedPartitions)
                );
                let is_constant = is_skew && self.run.all_changes().is_empty();
                Row::new(
                    if is_constant { SimTime::ZERO } else { first },
                    Kind::Cause,
                    link.brief(),
                )
            }
            _ => return Vec::new(),
        };
        cause.verdict = verdict;

        let second = bottleneck.and_then(|it| it.binding()?.second.as_ref());
        let second = second.map(|it| Row {
            verdict: Some("a second limit".to_owned()),
            ..Row::new(first, Kind::Cause, &it.statement)
        });
        let end = end.map(|it| it.detail_if(true));
        [cause].into_iter().chain(second).chain(end).collect()
    }
}

const fn is_full_buffer(mechanism: Mechanism) -> bool {
    matches!(mechanism, Mechanism::Condition(WarningKind::BufferBound, _))
}

/// Whether more load brings it about.
const fn is_about_load(mechanism: Mechanism) -> bool {
    matches!(
        mechanism,
        Mechanism::Overload(_)
            | Mechanism::SlowConsumers
            | Mechanism::Condition(WarningKind::SkewedPartitions | WarningKind::Throttled, _)
    )
}

/// Whether a link is part of the way in which a symptom comes about. A full buffer keeps records
/// from `send()`, but only accompanies the delay of those that it holds.
const fn explains(mechanism: Mechanism, symptom: Symptom) -> bool {
    let is_held = matches!(
        symptom,
        Symptom::Late | Symptom::Stuck | Symptom::Records(Measure::Failed)
    );
    !(is_held && is_full_buffer(mechanism))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_buffer_explains_only_the_records_that_it_keeps_out() {
        let full = Mechanism::Condition(WarningKind::BufferBound, Subject::Run);
        for (mechanism, symptom, expected) in [
            (full, Symptom::Unsent, true),
            (full, Symptom::Records(Measure::Refused), true),
            (full, Symptom::Late, false),
            (full, Symptom::Stuck, false),
            (full, Symptom::Records(Measure::Failed), false),
            (Mechanism::LinkSaturated, Symptom::Late, true),
        ] {
            assert_eq!(explains(mechanism, symptom), expected, "{symptom:?}");
        }
    }
}
