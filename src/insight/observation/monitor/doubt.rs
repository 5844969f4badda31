//! Finds the Prometheus rules whose firing or silence may be an artefact of the simulation, such as
//! a series that kdrill does not export, and not a result of the run.

use super::setup::{is_known, known_names};
use super::{Monitor, RuleId};
use crate::compact::{SortedMap, SortedSet};
use crate::promql::rules::{Kind, Rule};
use crate::promql::{Labels, Query, Selector};

/// The passes that propagate doubts through recording rules defined after their readers.
const PASSES: usize = 4;
/// The kinds of target beside the brokers and controllers.
const OTHER_JOBS: [&str; 5] = ["producer", "consumer", "kafka-exporter", "burrow", "node"];
/// The words by which a metric or a label refers to Kafka.
const KAFKA: [&str; 3] = ["kafka", "broker", "strimzi"];
/// The services whose names often have one of those words too.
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
    /// There are none if they would pass Kafka off as another service, or cost a rule its series.
    fn missing_labels(&self, selector: &Selector) -> Vec<String> {
        let series: Vec<_> = self.store.candidates(selector).collect();
        let kind = OTHER_JOBS
            .into_iter()
            .find(|&job| series.iter().all(|it| it.get("job") == Some(job)));
        // Any other label that the series have, such as `topic`, tells them apart.
        let unmet = selector.unmet_labels(&series).filter(|(name, _)| {
            ["job", "namespace", "env", "kafka_cluster"].contains(name)
                || series.iter().all(|it| it.get(name).is_none())
        });
        let unmet: Vec<_> = unmet
            .map(|(name, value)| (name, value.unwrap_or("VALUE")))
            .collect();

        let mentions = |text: &str, words: &[&str]| {
            let text = text.to_ascii_lowercase().replace(['-', '_'], "");
            words.iter().any(|it| text.contains(it))
        };
        let wanted = || selector.wanted_labels();
        // Every service has `up` and the metrics of its runtime, so only the labels say which is
        // meant. An environment includes the brokers.
        let is_about_kafka = kind.is_some()
            || selector.name().is_some_and(|it| mentions(it, &KAFKA))
            || wanted().any(|(name, value)| mentions(name, &KAFKA) || mentions(value, &KAFKA))
            || unmet.iter().all(|(name, _)| name.starts_with("env"));
        if !is_about_kafka
            || wanted().any(|(name, value)| name == "job" && mentions(value, &OTHER_SERVICES))
            || unmet.iter().any(|&label| self.displaces(label, kind))
        {
            return Vec::new();
        }

        let scope = kind.map_or(String::new(), |kind| format!("{kind}:"));
        let flag = |(name, value): &(&str, &str)| format!("{scope}{name}={value}");
        unmet.iter().map(flag).collect()
    }

    /// Whether a rule would lose a series if the targets of a kind got this label.
    fn displaces(&self, (name, value): (&str, &str), kind: Option<&str>) -> bool {
        let is_labelled = |series: &Labels| {
            let job = series.get("job").unwrap_or_default();
            // Without a kind, `job` labels only the brokers.
            kind.map_or(name != "job" || !OTHER_JOBS.contains(&job), |it| it == job)
        };
        let queries = self.setup.rules().filter_map(|it| it.1.query.as_ref().ok());
        let selectors = queries.flat_map(Query::selectors);
        selectors
            .filter(|it| !it.admits(name, value))
            .any(|selector| {
                let mut series = self.store.candidates(selector);
                series.any(|it| selector.matches(it) && is_labelled(it))
            })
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
