//! When the victims of a run's problems recovered, and when they relapsed.

use std::mem::discriminant;

use super::{Kind, Row};
use crate::compact::{Sort, SortedMap, SortedSet};
use crate::experiment::replay::problem::TestedProblem;
use crate::insight::diagnosis::warning::Subject;
use crate::insight::diagnosis::why::Mechanism;
use crate::insight::measurement::impact::{PRECISION, Period, RECOVERY};
use crate::insight::observation::names;
use crate::session::Session;
use crate::sim::fact::Fact;
use crate::sim::time::{SimSpan, SimTime};

/// The longest time between an event in the cluster and the recovery that it explains.
const AFTERMATH: SimSpan = SimSpan::from_seconds(2);
/// Shorter trouble after a recovery, as at a change of leader, is no relapse.
const RELAPSE_MIN: SimSpan = SimSpan::from_seconds(2);
/// With more periods of trouble than this, only the end of the last is told.
const PERIODS_MAX: usize = 3;

/// The producers or the groups among the victims.
struct Victims<'a> {
    run: &'a Session,
    subjects: Vec<Subject>,
}

/// The end of the latest trouble of any client, or at the end of a run its lack of one.
pub(crate) fn latest(run: &Session) -> Option<Row> {
    let ends = || run.insight().last_troubles();
    let (to, last) = ends().max_by_key(|it| it.0)?;
    let is_open = |to| run.now().since(to) < PRECISION;
    let alike = ends().filter(|(end, it)| {
        to <= *end + RECOVERY
            && is_open(*end) == is_open(to)
            && discriminant(it) == discriminant(&last)
    });
    let subjects = alike.map(|it| it.1).collect();
    let victims = Victims { run, subjects };
    let row = victims.ending(&[], to, &victims.subjects)?;
    (run.is_over() || RECOVERY <= run.now().since(to)).then_some(row)
}

/// `rows` are the causes and steps of the `problems`, and the actions.
pub(super) fn rows(run: &Session, problems: &[&TestedProblem], rows: &[Row]) -> Vec<Row> {
    let harms = problems.iter().flat_map(|it| &it.problem.harms);
    let parts = harms.flat_map(|it| &it.parts).filter(|it| !it.is_minor());
    let config = run.simulation().config();
    // Ending a clone is a cure.
    let is_clone =
        |it: &Subject| matches!(*it, Subject::Producer(it) if config.original_of(it) != it);
    let victims = parts.flat_map(|it| it.victims.clone());
    let subjects: SortedSet<_> = victims.filter(|it| !is_clone(it)).collect();
    let (groups, producers) = subjects
        .into_iter()
        .partition(|it| matches!(it, Subject::Group(_)));
    let all = [producers, groups].map(|subjects| Victims { run, subjects });
    all.iter().flat_map(|it| it.rows(problems, rows)).collect()
}

impl Victims<'_> {
    /// The plural for several of them, and the participle for their recovery.
    fn words(&self) -> [&'static str; 2] {
        match self.subjects.first() {
            Some(Subject::Group(_)) => ["groups", "caught up"],
            _ => ["services", "recovered"],
        }
    }

    /// The periods in which any of them was in trouble, with those that were.
    fn periods(&self, since: SimTime) -> Vec<(Period, Vec<Subject>)> {
        let mut all = Vec::new();
        for &subject in &self.subjects {
            let own = self.run.insight().trouble_of(subject).iter();
            all.extend(
                own.filter(|it| since <= it.to)
                    .map(|&it| (it, vec![subject])),
            );
        }
        all.stable_sort_by_key(|it| it.0.from);
        all.dedup_by(|next, first| {
            let is_joint = next.0.from <= first.0.to + RECOVERY;
            if is_joint {
                first.0.to = first.0.to.max(next.0.to);
                first.1.append(&mut next.1);
            }
            is_joint
        });
        all
    }

    fn name(&self, subject: Subject) -> Option<&str> {
        let simulation = self.run.simulation();
        match subject {
            Subject::Producer(it) => Some(names::service_of(simulation, it)),
            Subject::Group(it) => Some(names::group(simulation.config(), it)),
            _ => None,
        }
    }

    /// `` `shop` has `` or `3 services have`.
    fn subject(&self, subjects: &[Subject], [one, several]: [&str; 2]) -> String {
        let names: SortedSet<_> = subjects.iter().filter_map(|&it| self.name(it)).collect();
        match Vec::from_iter(names)[..] {
            [only] => format!("`{only}` {one}"),
            [first, second] => format!("`{first}` and `{second}` {several}"),
            ref all => format!("{} {} {several}", all.len(), self.words()[0]),
        }
    }

    fn rows(&self, problems: &[&TestedProblem], others: &[Row]) -> Vec<Row> {
        let now = self.run.now();
        let began = others.iter().map(|it| it.at).min().unwrap_or(now);
        let has_step = |from: SimTime, to: SimTime| {
            let mut steps = others.iter().filter(|it| !it.is_command);
            steps.any(|it| (from..=to).contains(&it.at))
        };
        let mut periods = self.periods(began);
        // A recovery makes no sense before any row has told of a harm.
        let first = periods.iter().position(|(it, _)| has_step(began, it.to));
        let first = first.filter(|_| periods.len() <= PERIODS_MAX);
        periods.drain(..first.unwrap_or(periods.len().saturating_sub(1)));

        let mut rows: Vec<Row> = Vec::new();
        for (period, subjects) in periods {
            // Records that are harmed with no row in between show that it was not over.
            let is_calm = |it: &Row| {
                !others
                    .iter()
                    .any(|own| (it.at..=period.to).contains(&own.at))
            };
            let is_brief = period.to.since(period.from) < RELAPSE_MIN;
            if is_brief && self.were_harmed_since(period.from) && rows.last().is_some_and(is_calm) {
                rows.pop();
            } else if rows
                .last()
                .is_some_and(|it| !has_step(it.at, period.from + PRECISION))
            {
                if is_brief && PRECISION <= now.since(period.to) {
                    continue;
                }
                let text = self.subject(&subjects, ["is", "are"]) + " affected again";
                rows.push(Row::new(period.from, Kind::Step, &text));
            }
            let ends = self.ends(period, &subjects).into_iter();
            rows.extend(ends.filter_map(|(to, subjects)| self.ending(problems, to, &subjects)));
        }

        // A pause in the trouble is no recovery before the action that ends it.
        for row in rows.iter_mut().filter(|it| it.kind == Kind::Recovery) {
            let mut gains = others.iter().filter(|it| {
                it.effects
                    .first()
                    .is_some_and(|it| it.is_gain() && it.is_felt())
            });
            let soon = gains.find(|it| (row.at..=row.at + RECOVERY).contains(&it.at));
            row.at = soon.map_or(row.at, |it| it.at);
        }

        // Without its relapse, a recovery would mislead.
        let is_detail = rows.len() > 1;
        for row in &mut rows {
            row.is_detail |= is_detail;
        }
        rows
    }

    /// When their trouble in a period ended, with those for which it did at about that time. That
    /// of a service ends with its last instance's.
    fn ends(&self, period: Period, subjects: &[Subject]) -> Vec<(SimTime, Vec<Subject>)> {
        let mut services: SortedMap<_, (SimTime, Vec<Subject>)> = SortedMap::new();
        for &subject in subjects {
            let own = self
                .run
                .insight()
                .trouble_of(subject)
                .iter()
                .map(|it| it.to);
            let to = own.filter(|&it| it <= period.to).max().unwrap_or(period.to);
            let (end, members) = services.entry(self.name(subject)).or_default();
            *end = to.max(*end);
            members.push(subject);
        }

        let mut ends: Vec<_> = services.values().cloned().collect();
        ends.stable_sort_by_key(|it| it.0);
        let is_open = |to| self.run.now().since(to) < PRECISION;
        ends.dedup_by(|next, first| {
            let is_joint = next.0 <= first.0 + RECOVERY && is_open(next.0) == is_open(first.0);
            if is_joint {
                first.0 = next.0;
                first.1.append(&mut next.1);
            }
            is_joint
        });
        ends
    }

    /// The row for trouble that was last seen at `to`, unless the run is too short to tell.
    fn ending(
        &self,
        problems: &[&TestedProblem],
        to: SimTime,
        subjects: &[Subject],
    ) -> Option<Row> {
        let now = self.run.now();
        let quiet = now.since(to);
        let mut faults = problems.iter().flat_map(|it| &it.faults).peekable();
        let is_over = faults.peek().is_some() && faults.all(|it| it.is_over(now));
        let has_recovered = (RECOVERY <= quiet || (is_over && PRECISION <= quiet))
            && subjects.iter().all(|&it| self.works_after(it, to));

        // A group is observed once a second, and was still behind at the end of its period.
        let is_group = matches!(subjects[0], Subject::Group(_));
        let at = to + if is_group { PRECISION } else { SimSpan::ZERO };
        let reason = self
            .reason(problems, at)
            .filter(|_| has_recovered && !is_group);

        let subject = self.subject(subjects, ["has", "have"]);
        let participle = self.words()[1];
        if quiet < PRECISION {
            let text = format!("{subject} not {participle}");
            return Some(Row::new(now, Kind::Recovery, &text).detail_if(true));
        }
        let is_detail = reason.is_none();
        let text = format!("{subject} {participle}{}", reason.unwrap_or_default());
        has_recovered.then(|| Row::new(at, Kind::Recovery, &text).detail_if(is_detail))
    }

    fn were_harmed_since(&self, at: SimTime) -> bool {
        let mut curves = self.run.insight().curves.producers.iter();
        curves
            .any(|(&it, own)| at <= own.harmed_at && self.subjects.contains(&Subject::Producer(it)))
    }

    /// A producer whose load has ended has no trouble, and has not recovered either.
    fn works_after(&self, subject: Subject, at: SimTime) -> bool {
        let Subject::Producer(producer) = subject else {
            return true;
        };
        let curves = self.run.insight().curves.producers.get(&producer);
        curves.is_some_and(|it| at < it.last_ack)
    }

    /// The event in the cluster that has just ended the wait for a broker.
    fn reason(&self, problems: &[&TestedProblem], at: SimTime) -> Option<String> {
        let simulation = self.run.simulation();
        let has = |mechanism| problems.iter().any(|it| it.explained.cause.has(mechanism));
        let events = self.run.insight().log().entries().map(|it| &it.first);
        let mut recent = events.filter(|it| it.at <= at && at.since(it.at) <= AFTERMATH);
        recent.find_map(|it| match &it.fact {
            Fact::IsrChanged { partition, isr } if has(Mechanism::SlowFollower) => {
                let replicas = simulation.partition_state(*partition).replicas;
                let gone = replicas.into_iter().find(|it| !isr.contains(it))?;
                Some(format!(
                    ", with broker {} out of the ISR",
                    names::broker(simulation.config(), gone)
                ))
            }
            Fact::LeaderChanged {
                leader: Some(_), ..
            } if has(Mechanism::Failover) => Some(", with new leaders".to_owned()),
            _ => None,
        })
    }
}
