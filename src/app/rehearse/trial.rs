//! Fits an incident to a host scenario by playing it.
//!
//! An incident applies only if it was seen to work: with the chosen victims, doing nothing loses
//! and the reference solution wins.

use std::path::Path;

use crate::insight::metrics::path::resolve;
use crate::rehearsal::log::Kind;
use crate::rehearsal::script::ScriptLine;
use crate::rehearsal::{Mode, Rehearsal, Verdict};
use crate::scenario::transplant::{
    Host, Incident, PartitionLoad, Victims, changes_host, generated_cluster,
};
use crate::scenario::{self, Loaded, Overrides, Source, select};
use crate::secrets;
use crate::session::{Memory, Session};
use crate::sim::time::{SimSpan, SimTime};
use crate::text::strings::{escaped, listed};

use super::{open_rehearsal_with, play, rendered};

/// The host's load is measured over this long, after as long a warm-up.
const MEASURED_SECONDS: u64 = 10;
/// Choices of victims that are played before an incident is rejected.
const TRIALS_MAX: u64 = 3;
/// The same for a generated cluster, whose runs are short.
const GENERATED_TRIALS_MAX: u64 = 8;

/// Where and how an incident is to happen.
#[derive(Clone, Copy)]
pub(crate) struct Setting<'a> {
    /// A team's own scenario; `None` is the cluster that `variant` generates.
    pub(crate) on: Option<&'a Path>,
    pub(crate) variant: u64,
    pub(crate) seed: Option<u64>,
    /// Values of `--set`.
    pub(crate) set: &'a [String],
}

impl Setting<'_> {
    /// The arguments that select `incident` in this setting, without credentials.
    pub(crate) fn arguments(&self, incident: &str) -> String {
        let on = self.on.map(|it| ("--on", it.display().to_string()));
        let variant = (self.variant > 0).then(|| ("--variant", self.variant.to_string()));
        let seed = self.seed.map(|it| ("--seed", it.to_string()));
        let set = self.set.iter().map(|it| ("--set", it.clone()));
        let options = [on, variant, seed].into_iter().flatten().chain(set);
        let words = options.flat_map(|(flag, value)| [flag.to_owned(), value]);
        secrets::masked(&shell_words::join(
            [incident.to_owned()].into_iter().chain(words),
        ))
    }
}

/// The host, with the value of `extends` and the name in messages that stand for it.
fn open_host(setting: &Setting<'_>) -> Result<(Loaded, Option<String>, String), String> {
    let set = setting.set.iter().filter(|it| changes_host(it));
    let overrides = Overrides {
        seed: setting.seed,
        set: set.cloned().collect(),
        until: Some(SimSpan::from_seconds(2 * MEASURED_SECONDS)),
        vary: None,
    };
    let Some(on) = setting.on else {
        let loaded = scenario::open(generated_cluster(setting.variant), &overrides);
        let shown = format!("the cluster of variant {}", setting.variant);
        return Ok((loaded.map_err(|it| rendered(&it))?, None, shown));
    };
    let shown = escaped(&on.display().to_string());
    if on.exists() && !on.is_file() || on == Path::new("-") {
        return Err(format!("error: {shown}: --on needs a regular file"));
    }
    let loaded = select::open_one(on, &overrides)?;
    let reference = match &loaded.origin.source {
        Source::Path(path) => std::path::absolute(path)
            .ok()
            .and_then(|it| it.to_str().map(str::to_owned))
            .ok_or_else(|| format!("error: {shown}: the path is not valid UTF-8"))?,
        Source::Embedded(name) | Source::Text { name, .. } => name.clone(),
    };
    Ok((loaded, Some(reference), shown))
}

/// Loads the host, and measures its load in a run without faults.
fn survey(setting: &Setting<'_>) -> Result<Host, String> {
    let (loaded, reference, shown) = open_host(setting)?;
    let mut session = Session::open(loaded.without_timeline(), Memory::ForwardsOnly);
    let [(acked_before, before), (acked, after)] = [1, 2].map(|it| {
        let until = SimTime::from_seconds(it * MEASURED_SECONDS);
        let _never_stopped = session.run_to("measuring the load", until);
        (
            acknowledged(&session),
            session.insight().partitions().to_vec(),
        )
    });
    let per_second = |count: u64| count as f64 / MEASURED_SECONDS as f64;
    let partitions = before.iter().zip(&after).filter_map(|(before, it)| {
        let leader = it.leader?;
        let followers = it.replicas.iter().copied().filter(|it| *it != leader);
        Some(PartitionLoad {
            topic: it.topic,
            number: it.number,
            replicas: std::iter::once(leader).chain(followers).collect(),
            min_isr: it.min_isr,
            records: per_second(it.records_in.saturating_sub(before.records_in)),
            bytes: per_second(it.bytes_in.saturating_sub(before.bytes_in)),
        })
    });
    let acked = acked.iter().zip(acked_before);
    Ok(Host {
        producer_rates: acked
            .map(|(now, then)| per_second(now.saturating_sub(then)))
            .collect(),
        partitions: partitions.collect(),
        loaded,
        reference,
        shown,
    })
}

/// Each producer's acknowledged records so far.
fn acknowledged(session: &Session) -> Vec<u64> {
    let config = &session.scenario().config;
    let count = |name: &str| {
        let metric = resolve(&format!("producer.{name}.kdrill-records-acked"), config).ok()?;
        session.insight().value(metric, session.simulation())
    };
    let producers = config.producers.iter();
    producers
        .map(|it| count(&it.name).unwrap_or(0.0) as u64)
        .collect()
}

pub(super) struct Trial<'a> {
    pub(super) host: Host,
    setting: Setting<'a>,
}

impl<'a> Trial<'a> {
    pub(super) fn new(setting: Setting<'a>) -> Result<Self, String> {
        let host = survey(&setting)?;
        Ok(Self { host, setting })
    }

    /// The incident with the first victims that it works with, or why it failed with the first.
    pub(super) fn fit(&self, incident: Loaded) -> Result<Source, String> {
        let Setting { variant, seed, .. } = self.setting;
        let incident = Incident::new(incident, &self.host, variant)?;
        let trials = if self.host.is_generated() {
            GENERATED_TRIALS_MAX
        } else {
            TRIALS_MAX
        };
        let seed = if variant > 0 { Some(variant) } else { seed };
        let (mut tried, mut reason) = (Vec::new(), None);
        for attempt in 0..trials {
            let draw = seed.unwrap_or(0).wrapping_mul(trials);
            let victims = incident.victims(&self.host, draw.wrapping_add(attempt))?;
            if tried.contains(&victims) {
                continue;
            }
            tried.push(victims.clone());
            match self.verify(&incident, victims) {
                Ok(source) => return Ok(source),
                Err(why) => reason = reason.or(Some(why)),
            }
        }
        Err(reason.unwrap_or_default())
    }

    fn verify(&self, incident: &Incident, mut victims: Victims) -> Result<Source, String> {
        let scenario = self.load(&incident.on(&self.host, &victims))?;
        let idle = played(scenario, &[], Mode::Practice)?;
        check_idle(&idle)?;
        let mut partitions = idle.insight().partitions().iter();
        let partition =
            partitions.find(|it| (it.topic, it.number) == (victims.topic, victims.partition));
        victims.stable_offset = partition.map_or(0, |it| it.last_stable_offset);
        let loaded = self.load(&incident.on(&self.host, &victims))?;
        let solution = loaded.plan.as_ref().map(|it| it.solution.clone());
        let solution = solution.filter(|it| !it.is_empty());
        let solution = solution.ok_or("it has no `solution` to show that it can be won there")?;
        let mut solved = played(loaded.clone(), &solution, Mode::Operator)?;
        // Such as `link heal`, in an incident that was written for practice mode.
        if (solved.command_log().entries().iter()).any(|it| matches!(it.kind, Kind::Refused(_))) {
            solved = played(loaded, &solution, Mode::Practice)?;
        }
        if is_won(&solved) {
            let budget = solved.debrief().and_then(|it| it.budget);
            victims.unavoidable = budget.map_or(0, |it| it.bad);
            return Ok(incident.on(&self.host, &victims));
        }
        let unmet = solved
            .rehearsal()
            .into_iter()
            .flat_map(Rehearsal::unmet_goals);
        let unmet: Vec<_> = unmet.map(|it| format!("\"{}\"", escaped(it))).collect();
        let unmet: Vec<_> = unmet.iter().map(String::as_str).collect();
        let unmet = listed(&unmet, "and");
        Err(format!(
            "its solution does not restore service there; not reached: {unmet}"
        ))
    }

    fn load(&self, source: &Source) -> Result<Loaded, String> {
        open_rehearsal_with(source, self.setting.seed, self.setting.set)
            .map_err(|problems| format!("the combined scenario is invalid\n\n{problems}"))
    }
}

/// A run in which nobody responds must page and lose.
fn check_idle(idle: &Session) -> Result<(), String> {
    let rehearsal = idle.rehearsal().ok_or("it is not a rehearsal")?;
    let plan = rehearsal.playbook();
    match (rehearsal.pages().first(), is_won(idle)) {
        (None, _) if !plan.alerts.is_empty() => Err("its fault fires no alert there".to_owned()),
        (Some(page), true) if page.fired < plan.begins => {
            let name = escaped(&plan.alerts[page.alert].name);
            Err(format!("the alert `{name}` fires there before the fault"))
        }
        (_, true) => Err("service recovers from its fault without any action".to_owned()),
        (_, false) => Ok(()),
    }
}

fn played(scenario: Loaded, lines: &[ScriptLine], mode: Mode) -> Result<Session, String> {
    let mut session = Session::open(scenario, Memory::ForwardsOnly);
    session.set_mode(mode);
    play(&mut session, lines).map_err(|it| format!("its solution fails there in {it}"))?;
    Ok(session)
}

fn is_won(session: &Session) -> bool {
    matches!(session.verdict(), Verdict::Won { .. })
}

#[cfg(test)]
mod tests;
