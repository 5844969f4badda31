//! Root-cause analysis of a finished run: replays it with faults left out, to find which of them
//! cause a symptom such as lost records.
//!
//! A fault is a cause of some records if a replay without it saves at least half of them, or if it
//! harms that many on its own. It is also a cause of late records if their long wait needs it.

use std::cmp::Reverse;

use super::{Question, Replayer, Symptom, Variation};
use crate::compact::{Sort, SortedSet};
use crate::insight::comparison::Measure;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};

/// The most alternative seeds that are replayed.
pub(super) const SEEDS_MAX: u64 = 3;
/// Below this, the harmed records may be only a batch or two, so more seeds are tried.
pub(super) const RECORDS_FEW: u64 = 100;
/// If the budget covers no other seed, a difference must have this many records to be an effect.
const RECORDS_MANY: u64 = 10_000;
/// The fewest faults outside any causal chain that are tested as a group.
const GROUP_MIN: usize = 3;
/// A change of less than 1/N is negligible.
pub(super) const PARTS: u64 = 10;

/// A share of a symptom, and the fault at which its causal chain ends.
pub(super) struct Claim {
    pub(super) amount: u64,
    pub(super) since: SimTime,
    pub(super) until: SimTime,
    pub(super) fault: Option<usize>,
    /// The producers that it has harmed; empty if the share is negligible.
    pub(super) victims: Vec<ProducerIndex>,
}

/// The fault behind a [`Claim`] after the replays; `None` if it is a setting or the load.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Attribution {
    pub(crate) fault: Option<usize>,
    pub(crate) is_confirmed: bool,
}

/// The index of a fault, and the amount of a symptom in a replay without it or with it alone.
pub(crate) type Tested = (usize, u64);

#[derive(Clone, Debug, Default)]
pub(crate) struct Causes {
    pub(crate) conclusion: Conclusion,
    /// The faults without which there is less of the symptom, the largest effect first.
    pub(crate) effects: Vec<Tested>,
    /// Those of the effects that show only in their victims' longest wait, with that wait.
    pub(crate) waits: Vec<(usize, SimSpan)>,
    /// The other faults that were replayed.
    pub(crate) others: Vec<Tested>,
    /// Faults that made no difference when they were all left out.
    pub(crate) cleared: Vec<usize>,
    /// Faults whose chain was confirmed by a replay with no other fault, with that amount.
    pub(crate) alone: Vec<Tested>,
    /// Faults that the budget did not cover.
    pub(crate) untested: Vec<usize>,
    /// Whether its amounts are those of a coarse copy.
    pub(crate) is_coarse: bool,
}

impl Causes {
    pub(crate) fn wait_of(&self, fault: usize) -> Option<SimSpan> {
        let &(_, wait) = self.waits.iter().find(|&&(other, _)| other == fault)?;
        Some(wait)
    }

    /// The effects that show in the symptom's amount.
    pub(super) fn counted_effects(&self) -> impl Iterator<Item = Tested> {
        let effects = self.effects.iter().copied();
        effects.filter(|&(fault, _)| self.wait_of(fault).is_none())
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum Conclusion {
    #[default]
    Untested,
    /// No fault precedes the symptom.
    NoFault,
    /// The effects of the individual faults explain the symptom.
    Effects,
    /// At most a quarter is left without any one of these.
    Together(Vec<usize>),
    /// Omitting one fault does not help, but each of these alone causes half of the symptom.
    Enough(Vec<Tested>),
    /// Only omitting several faults helps. Holds the amount left without any fault.
    Combined(u64),
    /// At least half remains without any fault. Holds that amount.
    Unrelated(u64),
    /// Another seed makes as large a difference as any fault.
    Chance(Noise),
}

/// The range of a symptom's amount over the run and its replays with other seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Noise {
    total: u64,
    low: u64,
    high: u64,
    /// The other seed that differs most, and its amount.
    pub(crate) furthest: (u64, u64),
}

impl Noise {
    /// Whether a replay with this amount differs from the run by more than another seed would.
    pub(super) fn is_exceeded_by(self, amount: u64) -> bool {
        amount < self.low && (amount == 0 || self.total - amount > self.high - self.low)
    }
}

impl Variation {
    pub(super) fn without(fault: usize, seed: u64) -> Self {
        Self {
            omitted: vec![fault],
            seed,
            ..Self::default()
        }
    }

    pub(super) fn seed(seed: u64) -> Self {
        Self {
            seed,
            ..Self::default()
        }
    }
}

impl Replayer<'_> {
    /// Measures the variation between seeds. For a large amount, one other seed is enough if it
    /// gives about the same result; otherwise two are used.
    pub(super) fn noise(&mut self, symptom: Symptom) -> Option<Noise> {
        let total = self.original().amount(symptom);
        // Failures follow a long wait; other harm depends on what happens to be in flight.
        let is_timed = matches!(
            symptom,
            Symptom::Records(Measure::Failed | Measure::Refused)
        );
        let is_few = matches!(symptom, Symptom::Records(_)) && !is_timed && total < RECORDS_FEW;
        let mut others = Vec::new();
        for offset in 1..=SEEDS_MAX {
            let variation = Variation::seed(offset);

            if self.purse.affordable() == 0 && self.known_harm(&variation).is_none() {
                break;
            }
            let amount = self.amount(&variation, symptom)?;
            others.push((self.seed(offset), amount));
            if !is_few && (offset == 2 || amount.abs_diff(total) <= total / PARTS) {
                break;
            }
        }
        let amounts = others.iter().map(|&(_, amount)| amount).chain([total]);
        Some(Noise {
            total,
            low: amounts.clone().min()?,
            high: amounts.max()?,
            furthest: *others
                .iter()
                .max_by_key(|(_, amount)| amount.abs_diff(total))?,
        })
    }

    /// The faults before the end of a symptom: those of its largest chains, then the latest.
    fn suspects(&self, claims: &[Claim]) -> Vec<usize> {
        let until = claims.iter().map(|claim| claim.until).max();
        let earlier = self.faults.partition_point(|fault| Some(fault.at) <= until);
        let mut suspects: Vec<usize> = (0..earlier).rev().collect();
        suspects.stable_sort_by_key(|&fault| Reverse(claimed(claims, fault)));
        suspects
    }

    /// The causes of a symptom, and an attribution for each of its claims.
    pub(super) fn causes(
        &mut self,
        symptom: Symptom,
        claims: &[Claim],
    ) -> (Causes, Vec<Attribution>) {
        let unconfirmed = |claim: &Claim| Attribution {
            fault: claim.fault,
            is_confirmed: false,
        };
        let suspects = self.suspects(claims);
        let mut causes = Causes {
            is_coarse: self.copy.is_some(),
            ..Causes::default()
        };
        if suspects.is_empty() {
            causes.conclusion = Conclusion::NoFault;
            return (causes, claims.iter().map(unconfirmed).collect());
        }

        let mut experiment = Experiment {
            total: self.original().amount(symptom),
            replayer: self,
            symptom,
            causes,
            attributions: claims.iter().map(unconfirmed).collect(),
            claims,
        };
        experiment.leave_out_each(&suspects);
        experiment
            .causes
            .effects
            .stable_sort_by_key(|&(_, amount)| amount);
        experiment.attribute();
        experiment.causes.conclusion = experiment.conclude(&suspects).unwrap_or_default();
        (experiment.causes, experiment.attributions)
    }
}

/// The amount of the claims whose chain ends at this fault.
fn claimed(claims: &[Claim], fault: usize) -> u64 {
    let of_fault = claims.iter().filter(|claim| claim.fault == Some(fault));
    of_fault.map(|claim| claim.amount).sum()
}

/// The replays about one symptom.
struct Experiment<'a, 'run> {
    replayer: &'a mut Replayer<'run>,
    symptom: Symptom,
    total: u64,
    claims: &'a [Claim],
    causes: Causes,
    attributions: Vec<Attribution>,
}

impl Experiment<'_, '_> {
    /// Replays without each suspect. Faults in no chain are first omitted together, to clear them.
    fn leave_out_each(&mut self, suspects: &[usize]) {
        let total = self.total;
        let is_major = |&fault: &usize| claimed(self.claims, fault) * PARTS >= total;
        let (major, minor) = suspects.split_at(suspects.partition_point(is_major));
        let without = |&fault: &usize| (Variation::without(fault, 0), Question::Harm);
        self.replayer.ask(major.iter().map(without));
        for &fault in major {
            self.leave_out(fault, true);
        }
        let is_unnamed = minor.iter().all(|&fault| claimed(self.claims, fault) == 0);
        if minor.len() >= GROUP_MIN
            && is_unnamed
            && !self.causes.effects.is_empty()
            && self
                .only(major)
                .is_some_and(|left| left.abs_diff(total) * PARTS <= total)
        {
            self.causes.cleared = minor.to_vec();
            return;
        }
        // Testing only a few of many faults would waste the budget.
        let fits_budget =
            minor.len() < GROUP_MIN || minor.len() as u64 <= self.replayer.purse.affordable();
        if fits_budget {
            self.replayer.ask(minor.iter().map(without));
        }
        for &fault in minor {
            self.leave_out(fault, fits_budget);
        }
    }

    fn leave_out(&mut self, fault: usize, may_replay: bool) {
        let variation = Variation::without(fault, 0);
        let is_known = may_replay || self.replayer.known_harm(&variation).is_some();
        let amount = is_known
            .then(|| self.replayer.amount(&variation, self.symptom))
            .flatten();
        match amount.and_then(|amount| Some((amount, self.is_effect(fault, amount)?))) {
            Some((amount, true)) => self.causes.effects.push((fault, amount)),
            Some((amount, false)) => match self.spared_wait(fault) {
                Some(wait) => {
                    self.causes.effects.push((fault, amount));
                    self.causes.waits.push((fault, wait));
                }
                None => self.causes.others.push((fault, amount)),
            },
            None => self.causes.untested.push(fault),
        }
    }

    /// The longest wait of a fault's victims, if the replay without it has a negligible share of
    /// that delay. One record that waits for long hardly changes the count of late records.
    fn spared_wait(&self, fault: usize) -> Option<SimSpan> {
        let own = self.claims.iter().filter(|it| it.fault == Some(fault));
        let victims: Vec<_> = own.flat_map(|it| &it.victims).copied().collect();
        let original = self.replayer.original();
        let replay = self.replayer.known_harm(&Variation::without(fault, 0))?;
        let [with, without] =
            [&original, &replay].map(|it| it.amounts.longest_delay(self.symptom, &victims));

        let is_spared = self.symptom == Symptom::Late && without.times(PARTS) < with;
        original
            .amounts
            .longest_wait(|it| victims.contains(&it))
            .filter(|_| is_spared)
    }

    fn is_effect(&mut self, fault: usize, amount: u64) -> Option<bool> {
        let total = self.total;
        let claimed = claimed(self.claims, fault);
        let saved = total.saturating_sub(amount);
        let is_large = saved * PARTS >= total || (claimed > 0 && 2 * saved >= claimed);
        if !is_large || (claimed == 0 && amount > 0 && self.keeps_measure(fault) == Some(true)) {
            return Some(false);
        }
        // A chain and a replay that agree this well need no other seed.
        if claimed > 0 && (amount * PARTS <= total || saved == claimed) {
            return Some(true);
        }
        let Some(noise) = self.replayer.noise(self.symptom) else {
            let is_clear = RECORDS_MANY <= saved && !self.symptom.is_left_to_chance();
            return (claimed > 0 || is_clear).then_some(2 * saved >= claimed);
        };
        if !noise.is_exceeded_by(amount) {
            return Some(false);
        }
        if claimed > 0 || self.replayer.faults.len() == 1 {
            return Some(true);
        }
        // Any command shifts timing. With no chain, half the effect must recur on another seed.
        let with = self.replayer.amount(&Variation::seed(1), self.symptom)?;
        let without = self
            .replayer
            .amount(&Variation::without(fault, 1), self.symptom)?;
        Some(2 * with.saturating_sub(without) >= saved)
    }

    /// Whether the measure behind a warning is as high without a fault. The fault then only changed
    /// when the warning held.
    fn keeps_measure(&self, fault: usize) -> Option<bool> {
        let measure = self
            .symptom
            .measure()
            .filter(|_| matches!(self.symptom, Symptom::Warning(_)))?;
        let [with, without] = [
            self.replayer.original(),
            self.replayer.known_harm(&Variation::without(fault, 0))?,
        ]
        .map(|it| it.amounts.summary.value(measure));
        Some((with? - without?) * (PARTS as f64) < with?)
    }

    fn tested(&self) -> impl Iterator<Item = Tested> {
        self.causes
            .effects
            .iter()
            .chain(&self.causes.others)
            .copied()
    }

    fn has_effect(&self, fault: usize) -> bool {
        self.causes.effects.iter().any(|&(other, _)| other == fault)
    }

    fn saved(&self, fault: usize) -> Option<u64> {
        let (_, amount) = self.tested().find(|&(other, _)| other == fault)?;
        Some(self.total.saturating_sub(amount))
    }

    /// The amount with no fault but these.
    fn only(&mut self, kept: &[usize]) -> Option<u64> {
        let all = 0..self.replayer.faults.len();
        let variation = Variation {
            omitted: all.filter(|fault| !kept.contains(fault)).collect(),
            ..Variation::default()
        };
        self.replayer.amount(&variation, self.symptom)
    }

    /// The amount that a fault causes on its own.
    fn alone(&mut self, fault: usize) -> Option<u64> {
        let amount = self.only(&[fault])?;
        Some(amount.saturating_sub(if amount == 0 { 0 } else { self.only(&[])? }))
    }

    /// Keeps the fault of each claim that the replays support, then reassigns the others.
    fn attribute(&mut self) {
        let mut open = Vec::new();
        for (index, claim) in self.claims.iter().enumerate() {
            match claim.fault.map(|fault| (fault, self.saved(fault))) {
                Some((_, None)) => {}
                Some((fault, _))
                    if !claim.victims.is_empty() && self.causes.wait_of(fault).is_some() =>
                {
                    self.attributions[index].is_confirmed = true;
                }
                Some((fault, Some(saved))) if 2 * saved >= claim.amount => {
                    self.attributions[index].is_confirmed = self.has_effect(fault);
                }
                Some((fault, _)) if self.alone(fault) >= Some(claim.amount) => {
                    self.attributions[index].is_confirmed = true;
                }
                _ => open.push(index),
            }
        }
        open.stable_sort_by_key(|&index| Reverse(self.claims[index].amount));
        for &index in &open {
            self.attributions[index].fault = None;
        }
        for index in open {
            let claim = &self.claims[index];
            self.attributions[index] = self.reassign(claim).unwrap_or(Attribution {
                fault: claim.fault,
                is_confirmed: false,
            });
        }
        let confirmed = self.attributions.iter().filter(|to| to.is_confirmed);
        let confirmed: SortedSet<usize> = confirmed.filter_map(|to| to.fault).collect();
        for &fault in &confirmed {
            if !self.has_effect(fault) {
                let amount = self.only(&[fault]);
                self.causes
                    .alone
                    .extend(amount.map(|amount| (fault, amount)));
            }
        }
    }

    /// A fault can take over a claim only with an effect that its own claims do not explain.
    fn reassign(&mut self, claim: &Claim) -> Option<Attribution> {
        let attribution = |fault, is_confirmed| Attribution {
            fault,
            is_confirmed,
        };
        let mut candidates = Vec::new();
        for (fault, amount) in self.tested() {
            let taken = self.claims.iter().zip(&self.attributions);
            let taken = taken.filter(|(_, to)| to.fault == Some(fault));
            let taken: u64 = taken.map(|(claim, _)| claim.amount).sum();
            let saved = self.total.saturating_sub(amount);
            // Harm that began before a command is due to it only if little is left without it.
            let is_decisive = 4 * saved.saturating_sub(taken) >= 3 * claim.amount;
            let at = self.replayer.faults[fault].at;
            let is_in_time = match claim.fault {
                _ if at <= claim.since => true,
                _ if is_decisive => at < claim.until,
                Some(_) => at.since(claim.since) <= claim.until.since(at),
                None => false,
            };
            if is_in_time {
                candidates.push((fault, saved, taken));
            }
        }
        let covers = |effect: u64, taken| 2 * effect.saturating_sub(taken) >= claim.amount;
        let saving = candidates
            .iter()
            .filter(|&&(_, saved, taken)| covers(saved, taken));
        let best = saving.max_by_key(|&&(fault, saved, _)| (self.has_effect(fault), saved, fault));
        let best = best.map(|&(fault, ..)| attribution(Some(fault), self.has_effect(fault)));
        if let Some(best) = best.filter(|best| best.is_confirmed) {
            return Some(best);
        }
        if let Some(fault) = claim
            .fault
            .filter(|&it| covers(self.alone(it).unwrap_or(0), 0))
        {
            return Some(attribution(Some(fault), true));
        }
        if covers(self.only(&[])?, 0) {
            return Some(attribution(None, true));
        }
        if best.is_some() && !matches!(self.symptom, Symptom::Warning(_)) {
            return best;
        }
        let alone = |(fault, _, taken)| Some((self.alone(fault)?.saturating_sub(taken), fault));
        let (effect, fault) = candidates.into_iter().filter_map(alone).max()?;
        covers(effect, 0).then(|| attribution(Some(fault), true))
    }

    /// `None` if the budget does not allow a conclusion.
    fn conclude(&mut self, suspects: &[usize]) -> Option<Conclusion> {
        let total = self.total;
        let needed = self
            .causes
            .effects
            .iter()
            .filter(|(_, amount)| 4 * amount <= total);
        let mut needed: Vec<usize> = needed.map(|&(fault, _)| fault).collect();
        needed.stable_sort_by_key(|&fault| fault);
        if needed.len() > 1 {
            return Some(Conclusion::Together(needed));
        }
        let effects = self.causes.effects.iter();
        let saved: u64 = effects.map(|&(_, it)| total.saturating_sub(it)).sum();
        let has_wait = !self.causes.waits.is_empty();
        let partly = (saved > 0 || has_wait).then_some(Conclusion::Effects);
        if 2 * saved >= total || has_wait {
            return partly;
        }
        let Some(left) = self.only(&[]) else {
            return partly;
        };
        if 2 * left >= total {
            let mut confirmed = self.attributions.iter().filter(|it| it.is_confirmed);
            let has_cause =
                confirmed.any(|it| it.fault.is_some_and(|fault| self.has_effect(fault)));
            return Some(if has_cause {
                Conclusion::Effects
            } else {
                Conclusion::Unrelated(left)
            });
        }
        if !self.causes.untested.is_empty() {
            return Some(Conclusion::Combined(left));
        }
        if self.tested().any(|(_, amount)| 2 * amount <= total) {
            return Some(Conclusion::Chance(self.replayer.noise(self.symptom)?));
        }
        let mut enough = Vec::new();
        for &fault in suspects {
            match self.only(&[fault]) {
                Some(amount) if 2 * amount >= total => enough.push((fault, amount)),
                Some(_) => {}
                None => return partly,
            }
        }
        enough.stable_sort_by_key(|&(fault, _)| fault);
        Some(if enough.is_empty() {
            Conclusion::Combined(left)
        } else {
            Conclusion::Enough(enough)
        })
    }
}
