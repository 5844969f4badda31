//! The configuration of the simulated Prometheus: a scenario's rules, split into usable and skipped
//! ones, and the naming profile, which can be detected from the rules.

use std::sync::Arc;

use strum::VariantArray;

use crate::compact::{SortedMap, SortedSet};
use crate::insight::observation::exposition::{Naming, Profile};
use crate::promql::rules::{Group, Kind, Rule};
use crate::promql::{Query, Selector};
use crate::sim::time::SimSpan;
use crate::text::strings::nearest;

/// The default scrape and evaluation interval.
const INTERVAL: SimSpan = SimSpan::from_seconds(15);

/// How far the removal of a recording rule is followed through the rules that depend on it.
const DEPENDENCY_LEVELS_MAX: usize = 16;
/// Unknown series that get a suggestion, each of which compares it with all known names.
const SUGGESTIONS_MAX: usize = 100;

/// The group name of `[[alert]]` tables. A group in a rule file cannot have an empty name.
pub(crate) const INLINE: &str = "";

/// The index of a group, and of a rule in it.
pub(crate) type RuleId = (usize, usize);

/// The configuration of the simulated Prometheus.
#[derive(Clone, Debug)]
pub(crate) struct Setup {
    pub(crate) groups: Arc<[Group]>,
    pub(crate) skipped: Vec<Skipped>,
    /// Each rule that spells a metric's name differently, and a note that says how it is read.
    pub(crate) respelled: SortedSet<(String, String)>,
    pub(crate) naming: Naming,
    pub(crate) scrape_interval: SimSpan,
    pub(crate) evaluation_interval: SimSpan,
}

/// A rule that is not evaluated.
#[derive(Clone, Debug)]
pub(crate) struct Skipped {
    pub(crate) group: usize,
    pub(crate) name: String,
    pub(crate) kind: Kind,
    pub(crate) reason: String,
    /// Whether it reads a series that nothing exports or records.
    pub(crate) lacks_series: bool,
}

impl Default for Setup {
    fn default() -> Self {
        Self::new(Vec::new(), naming_of(Profile::Jmx), (INTERVAL, INTERVAL))
    }
}

impl Setup {
    pub(crate) fn new(
        mut groups: Vec<Group>,
        naming: Naming,
        intervals: (SimSpan, SimSpan),
    ) -> Self {
        Self {
            respelled: respell(&mut groups, &naming),
            skipped: remove_unusable(&mut groups, &naming),
            groups: groups.into(),
            naming,
            scrape_interval: intervals.0,
            evaluation_interval: intervals.1,
        }
    }

    pub(crate) fn rules(&self) -> impl Iterator<Item = (RuleId, &Rule)> {
        self.groups.iter().enumerate().flat_map(|(group, it)| {
            let rules = it.rules.iter().enumerate();
            rules.map(move |(index, rule)| ((group, index), rule))
        })
    }

    pub(crate) fn alerts(&self) -> impl Iterator<Item = (RuleId, &Rule)> {
        self.rules().filter(|(_, rule)| rule.kind == Kind::Alert)
    }

    pub(crate) fn rule(&self, (group, index): RuleId) -> &Rule {
        &self.groups[group].rules[index]
    }

    /// Whether a group is that of the scenario's `[[alert]]` tables.
    pub(crate) fn is_inline(&self, group: usize) -> bool {
        self.groups[group].name == INLINE
    }

    /// The exported metrics that a query selects.
    pub(crate) fn inputs(&self, query: &Query) -> SortedSet<String> {
        let is_selected = |name: &&str| query.selectors().any(|it| it.matches_name(name));
        self.naming
            .metric_names()
            .filter(is_selected)
            .map(str::to_owned)
            .collect()
    }

    /// An unknown series without which a query can never have a result, and all known names.
    pub(crate) fn unknown_series(&self, query: &Query) -> Option<(String, SortedSet<String>)> {
        let known = known_names(&self.groups, &self.naming);
        Some((written(missing(query, &known)?), known))
    }

    /// Why a rule that compares the samples of a range never has two of them.
    pub(crate) fn short_range(&self, rule: &Rule) -> Option<String> {
        let interval_ms = self.scrape_interval.as_millis() as i64;
        let mut short = rule.query.as_ref().ok()?.short_ranges(interval_ms);
        let selector = short.find(|it| !self.is_derived(it))?;
        let seconds = self.scrape_interval.as_seconds();
        Some(format!(
            "needs two samples of {selector}, but its range is not longer than the scrape \
             interval of {seconds} s"
        ))
    }

    /// Whether rules write the series that a selector reads.
    pub(super) fn is_derived(&self, selector: &Selector) -> bool {
        written_names(&self.groups).any(|name| selector.matches_name(name))
    }
}

/// The profile that has the series of the most rules. Names that differ in underscores or case
/// only break a tie, and then `[[alert]]` tables do.
pub(crate) fn detect_profile(groups: &[Group]) -> Profile {
    let mut texts = groups.iter().flat_map(|it| &it.rules).flat_map(|rule| {
        let annotations = rule.annotations.iter().map(|it| &it.1);
        annotations.chain([&rule.expr])
    });
    let is_kubernetes = texts.any(|it| it.contains("strimzi") || it.contains("kubernetes_pod"));
    let preferred = if is_kubernetes {
        Profile::Strimzi
    } else {
        Profile::Jmx
    };
    let candidates = std::iter::once(preferred).chain(Profile::VARIANTS.iter().copied());
    let unusable = |&profile: &Profile| {
        let known = known_names(groups, &naming_of(profile));
        let count = |groups: &[Group], is_inline: bool| {
            let groups = groups.iter().filter(|it| (it.name == INLINE) == is_inline);
            let queries = groups.flat_map(|it| &it.rules).flat_map(|it| &it.query);
            queries.filter(|it| missing(it, &known).is_some()).count()
        };
        let mut respelled = groups.to_vec();
        respell(&mut respelled, &naming_of(profile));
        [
            count(groups, false),
            count(&respelled, false),
            count(groups, true),
        ]
    };
    candidates.min_by_key(unusable).unwrap_or(preferred)
}

fn naming_of(profile: Profile) -> Naming {
    Naming {
        profile,
        labels: Vec::new(),
    }
}

/// Replaces each unknown name in the rule files that differs from exactly one exported name only in
/// underscores and case. Returns the names of those rules, each with a note.
fn respell(groups: &mut [Group], naming: &Naming) -> SortedSet<(String, String)> {
    let mut notes = SortedSet::new();
    if groups.iter().all(|group| group.name == INLINE) {
        return notes;
    }
    let letters = |name: &str| name.replace('_', "").to_lowercase();
    let mut exported = SortedMap::<String, SortedSet<&str>>::new();
    for name in naming.metric_names() {
        exported.entry(letters(name)).or_default().insert(name);
    }
    let known = known_names(groups, naming);
    let files = groups.iter_mut().filter(|group| group.name != INLINE);
    for rule in files.flat_map(|group| &mut group.rules) {
        for selector in rule.query.iter_mut().flat_map(Query::selectors_mut) {
            if let Some(written) = selector.name().filter(|name| !known.contains(*name))
                && let Some(names) = exported.get(&letters(written))
                && let (Some(name), 1) = (names.first(), names.len())
            {
                notes.insert((rule.name.clone(), format!("reads `{written}` as `{name}`")));
                selector.rename(name);
            }
        }
    }
    notes
}

/// Repeats, because a rule can depend on a recording rule that is removed.
fn remove_unusable(groups: &mut [Group], naming: &Naming) -> Vec<Skipped> {
    let mut skipped = Vec::new();
    if groups.is_empty() {
        return skipped;
    }
    for _ in 0..DEPENDENCY_LEVELS_MAX {
        let known = known_names(groups, naming);
        let before = skipped.len();
        for (group, it) in groups.iter_mut().enumerate() {
            // Skipping an `[[alert]]` is an error, so only files lose a rule that may fire falsely.
            let is_file = it.name != INLINE;
            it.rules.retain(|rule| {
                let similar = (skipped.len() < SUGGESTIONS_MAX).then_some(&known);
                let reason = match &rule.query {
                    Ok(query) => {
                        let negated = query.negated(&|_, selector| is_known(selector, &known));
                        let needed = missing(query, &known).or(negated.filter(|_| is_file));
                        needed.map(|selector| unknown_series(selector, similar))
                    }
                    Err(error) if rule.line == 0 => Some(error.to_string()),
                    Err(error) => Some(format!("{error} (line {})", rule.line)),
                };
                let Some(reason) = reason else { return true };
                let name = rule.name.clone();
                skipped.push(Skipped {
                    group,
                    name,
                    kind: rule.kind,
                    reason,
                    lacks_series: rule.query.is_ok(),
                });
                false
            });
        }
        if skipped.len() == before {
            break;
        }
    }
    skipped
}

fn written_names(groups: &[Group]) -> impl Iterator<Item = &str> {
    let rules = groups.iter().flat_map(|it| &it.rules);
    rules.map(Rule::metric_name)
}

pub(super) fn known_names(groups: &[Group], naming: &Naming) -> SortedSet<String> {
    let exported = naming.metric_names().map(str::to_owned);
    exported
        .chain(written_names(groups).map(str::to_owned))
        .collect()
}

fn missing<'a>(query: &'a Query, known: &SortedSet<String>) -> Option<&'a Selector> {
    query.missing(&|_, selector| is_known(selector, known))
}

pub(super) fn is_known(selector: &Selector, known: &SortedSet<String>) -> bool {
    match selector.name() {
        Some(name) => known.contains(name),
        None => known.iter().any(|name| selector.matches_name(name)),
    }
}

fn written(selector: &Selector) -> String {
    selector
        .name()
        .map_or_else(|| selector.to_string(), str::to_owned)
}

/// Suggests the nearest of the `known` names.
fn unknown_series(selector: &Selector, known: Option<&SortedSet<String>>) -> String {
    let name = written(selector);
    match known.and_then(|known| nearest(&name, known.iter().map(String::as_str))) {
        Some(near) => format!("unknown series `{name}`; did you mean `{near}`?"),
        None => format!("unknown series `{name}`"),
    }
}
