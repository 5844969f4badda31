//! Finds the Prometheus rules whose firing or silence may be an artefact of the simulation, such as
//! a series that kdrill does not export, and not a result of the run.

use super::setup::{is_known, known_names};
use super::{Monitor, RuleId};
use crate::compact::{SortedMap, SortedSet};
use crate::promql::rules::{Kind, Rule};
use crate::promql::{Query, Selector};

/// The passes that propagate doubts through recording rules defined after their readers.
const PASSES: usize = 4;

/// Why a rule might behave differently on a real cluster.
#[derive(Clone, Debug, Default)]
pub(crate) struct Doubt {
    /// The values of `--label` that would give the rule its series.
    pub(crate) labels: Vec<String>,
    /// Why it might fire where it was quiet here.
    pub(crate) silence: Option<String>,
    /// Why it might be quiet where it fired here.
    pub(crate) firing: Option<String>,
}

impl Monitor {
    /// The doubts about each evaluated rule, given the series that the run has had.
    pub(crate) fn doubts(&self) -> SortedMap<RuleId, Doubt> {
        let known = known_names(&self.setup.groups, &self.setup.naming);
        let mut doubts = SortedMap::new();
        let mut recorded = SortedMap::<&str, Doubt>::new();
        for _ in 0..PASSES {
            for (id, rule) in self.setup.rules() {
                let mut doubt = self.doubt(rule, &known, &recorded);
                if let Some(error) = self.error(id) {
                    doubt.silence = Some(format!("an evaluation failed: {error}"));
                }
                if rule.kind == Kind::Record {
                    let all = recorded.entry(&rule.name).or_default();
                    all.silence = all.silence.take().or(doubt.silence.clone());
                    all.firing = all.firing.take().or(doubt.firing.clone());
                }
                doubts.insert(id, doubt);
            }
        }
        doubts
    }

    /// The alerts that might have fired on a real cluster, each with the reason.
    pub(crate) fn unobserved_alerts(&self) -> Vec<(&str, String)> {
        let skipped = self
            .setup
            .skipped
            .iter()
            .filter(|it| it.kind == Kind::Alert);
        let skipped = skipped.map(|rule| (rule.name.as_str(), rule.reason.clone()));
        let doubts = self.doubts();
        let doubted = self
            .setup
            .alerts()
            .filter_map(|(id, rule)| Some((rule.name.as_str(), doubts[&id].silence.clone()?)));
        skipped.chain(doubted).collect()
    }

    /// `recorded` has the doubts about each recorded metric.
    fn doubt(
        &self,
        rule: &Rule,
        known: &SortedSet<String>,
        recorded: &SortedMap<&str, Doubt>,
    ) -> Doubt {
        let Ok(query) = &rule.query else {
            return Doubt::default();
        };
        let inherited = |selector: &Selector| recorded.get(selector.name()?);
        let gap = |selector: &Selector| {
            let of_input = inherited(selector).and_then(|doubt| doubt.silence.clone());
            of_input.or_else(|| self.gap(selector, query, known))
        };
        // A metric that no process of this scenario exports keeps a rule quiet in reality too, but
        // a team that alerts on its absence has such a process.
        let lack = |selector: &Selector| {
            let is_exported =
                self.setup.is_derived(selector) || self.store.candidates(selector).next().is_some();
            gap(selector).or((!is_exported).then(|| format!("no series matches {selector}")))
        };
        let negated = query.negated(&|_, selector| lack(selector).is_none());
        let mut inputs = query.selectors().filter_map(inherited);
        Doubt {
            labels: query
                .selectors()
                .flat_map(|it| self.missing_labels(it))
                .collect(),
            silence: query
                .selectors()
                .find_map(gap)
                .or_else(|| self.setup.short_range(rule)),
            firing: negated
                .and_then(lack)
                .or_else(|| inputs.find_map(|it| it.firing.clone())),
        }
    }

    /// The labels of scrape targets that a selector requires, and that none of its series has.
    fn missing_labels(&self, selector: &Selector) -> Vec<String> {
        const OTHER_JOBS: [&str; 5] = ["producer", "consumer", "kafka-exporter", "burrow", "node"];
        const OTHER_SERVICES: [&str; 9] = [
            "connect",
            "registry",
            "ksql",
            "rest",
            "proxy",
            "zookeeper",
            "mirror",
            "cruise",
            "bridge",
        ];
        let series: Vec<_> = self.store.candidates(selector).collect();
        let kind = OTHER_JOBS
            .iter()
            .find(|&&job| series.iter().all(|it| it.get("job") == Some(job)));
        let unmet = selector.unmet_labels(&series);
        // Any other label that the series have, such as `topic`, tells them apart.
        let unmet = unmet.filter(|(name, _)| {
            ["job", "namespace", "env", "kafka_cluster"].contains(name)
                || series.iter().all(|it| it.get(name).is_none())
        });
        // Every target has `up`, so a rule on another service's would take the brokers' for it.
        let unmet = unmet.filter(|&(name, value)| {
            let job = value
                .unwrap_or_default()
                .to_ascii_lowercase()
                .replace(['-', '_'], "");
            name != "job" || !OTHER_SERVICES.iter().any(|it| job.contains(it))
        });
        let flag = |(name, value): (&str, Option<&str>)| {
            let value = value.unwrap_or("VALUE");
            match kind {
                Some(kind) => format!("{kind}:{name}={value}"),
                None => format!("{name}={value}"),
            }
        };
        unmet.map(flag).collect()
    }

    /// Why a selector matches nothing, if a real cluster may differ in that.
    fn gap(&self, selector: &Selector, query: &Query, known: &SortedSet<String>) -> Option<String> {
        if !is_known(selector, known) {
            // Rules name a counter with and without `_total`, to suit any version of an exporter.
            let stem = |selector: &Selector| {
                let name = selector.name()?;
                Some(name.trim_end_matches("_total").to_owned())
            };
            let mut others = query.selectors().filter(|other| is_known(other, known));
            let has_equivalent =
                others.any(|other| stem(other).is_some() && stem(other) == stem(selector));
            return (!has_equivalent).then(|| format!("the series `{selector}` is unknown"));
        }
        let mut candidates = self.store.candidates(selector).peekable();
        let has_other_labels = selector.name() != Some("ALERTS")
            && candidates.peek().is_some()
            && !candidates.any(|labels| selector.matches(labels));
        has_other_labels.then(|| format!("no series matches {selector}"))
    }
}
