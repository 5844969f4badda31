//! Configures the simulated Prometheus from a scenario's `[prometheus]` table, its rule files, and
//! the `[[alert]]` tables that have an `expr`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::World;
use crate::compact::SortedMap;
use crate::insight::observation::exposition::{Naming, Profile};
use crate::insight::observation::monitor::{INLINE, RuleId, Setup, detect_profile};
use crate::os::input::FileKind;
use crate::promql::rules::{self, Group, RULES_MAX, Rule};
use crate::promql::{Query, Work};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::sources::Location;
use crate::scenario::tree::{Node, SourceId, Table, Value};
use crate::sim::time::SimSpan;

/// The name that stands for [`BUILTIN_RULES`] in place of a path.
pub(crate) const BUILTIN: &str = "builtin";
const BUILTIN_RULES: &str = include_str!("../../../monitoring/producer-rules.yml");

/// The rules of a scenario's files and `[[alert]]` tables, and the profile that they get.
struct RuleSet {
    groups: Vec<Group>,
    profile: Profile,
    /// The work spent on parsing the rules, which is limited.
    work: Work,
    /// A file exceeded the work limit, which has been reported.
    is_refused: bool,
    /// The series of the scenario's own texts that have another name in `profile`.
    renamed: SortedMap<String, String>,
}

impl RuleSet {
    fn read(world: &mut World<'_>, root: Fields<'_>) -> Self {
        let table = root.table("prometheus");
        let work = Work::default();
        let files = table
            .iter()
            .flat_map(|it| [it.items("rules"), it.items("extra-rules")]);
        let files = files.flatten().take_while(|_| work.check().is_ok());
        let mut groups: Vec<_> = files.flat_map(|it| read(world, it, &work)).collect();
        let files = groups.len();
        let is_refused = work.check().is_err();
        groups.extend(inline(root, &work));
        let profile = stated_profile(root).unwrap_or_else(|| detect_profile(&groups));
        let own = detect_profile(&groups[files..]);
        let mut renamed = SortedMap::new();
        if own != profile {
            renamed.extend(own.renamed_in(profile));
        }
        for rule in groups.iter().flat_map(|it| &it.rules) {
            renamed.remove(rule.metric_name());
        }
        Self {
            groups,
            profile,
            work,
            is_refused,
            renamed,
        }
    }

    /// The scenario with the profile's series names in its alerts, steps, solution and captions,
    /// so that it can be played with any team's rules.
    fn translate(&self, root: Fields<'_>) -> Option<Table> {
        if self.renamed.is_empty() {
            return None;
        }
        // A file that states a profile must use its names.
        let naming = root.table("prometheus").and_then(|it| it.node("naming"));
        let mut table = root.table.clone();
        for key in ["alert", "step", "rehearsal", "narration"] {
            if let Some(node) = table.get_mut(key) {
                self.rename(node, naming.map(|it| it.span.source));
            }
        }
        Some(table)
    }

    fn rename(&self, node: &mut Node, except: Option<SourceId>) {
        match &mut node.value {
            Value::Text(text) if Some(node.span.source) != except => {
                let is_gap = |c: char| !c.is_ascii_alphanumeric() && c != '_';
                // A colon inside a word belongs to the name of a recorded series.
                let parts = text.split_inclusive(|c| is_gap(c) && c != ':');
                let parts = parts.flat_map(|part| {
                    let (word, gap) = part.split_at(part.trim_end_matches(is_gap).len());
                    [self.renamed.get(word).map_or(word, String::as_str), gap]
                });
                *text = parts.collect();
            }
            Value::Array(items) => items.iter_mut().for_each(|it| self.rename(it, except)),
            Value::Table(table) => {
                table
                    .entries
                    .iter_mut()
                    .for_each(|it| self.rename(&mut it.node, except));
            }
            _ => {}
        }
    }
}

fn stated_profile(root: Fields<'_>) -> Option<Profile> {
    root.table("prometheus")?.text("naming")?.parse().ok()
}

/// Configures the simulated Prometheus. Returns the scenario with the series names of the chosen
/// profile, which `translated` holds if any differ, and the naming of exports.
pub(super) fn lower<'a>(
    world: &mut World<'_>,
    root: Fields<'a>,
    translated: &'a mut Option<Table>,
    sample: SimSpan,
) -> (Fields<'a>, Naming) {
    let rules = RuleSet::read(world, root);
    *translated = rules.translate(root);
    let table = translated.as_ref().unwrap_or(root.table);
    let root = Fields { table, ..root };
    (root, configure(world, root, rules, sample))
}

fn configure(world: &mut World<'_>, root: Fields<'_>, rules: RuleSet, sample: SimSpan) -> Naming {
    let RuleSet {
        mut groups,
        profile,
        work,
        is_refused,
        renamed,
    } = rules;
    let table = root.table("prometheus");
    if !renamed.is_empty() {
        // The `[[alert]]` tables have been translated since they were read.
        groups.retain(|it| it.name != INLINE);
        groups.extend(inline(root, &work));
    }
    if groups.iter().map(|it| it.rules.len()).sum::<usize>() > RULES_MAX {
        world.problem(Problem::new(format!("too many rules (limit: {RULES_MAX})")));
        groups.clear();
    }
    let labels = table.map(|it| labels(world, &it)).unwrap_or_default();
    let naming = |profile| Naming {
        profile,
        labels: labels.clone(),
    };
    let mut interval = |key| {
        let span = table.and_then(|it| it.duration(key));
        if let Some(table) = table.filter(|it| it.has(key) && span < Some(sample)) {
            let problem = Problem::new(format!("`{key}` is too short"));
            world.problem(problem.at(table.span_of(key), "the minimum is `[scenario] sample`"));
        }
        span.unwrap_or(Setup::default().scrape_interval).max(sample)
    };
    let intervals = (interval("scrape-interval"), interval("evaluation-interval"));
    let setup = Setup::new(groups, naming(profile), intervals);
    for (_, rule) in setup.rules() {
        if let Some(problem) = rule
            .template_problem(&work)
            .filter(|_| work.check().is_ok())
        {
            let text = format!("rule {}: {problem}; it is shown as written", rule.name);
            world.diagnostics.note(Problem::new(text));
        }
    }
    if !is_refused && let Err(limit) = work.check() {
        world.problem(Problem::new(format!("the rule set is too large: {limit}")));
    }
    world.monitor = Arc::new(setup);
    naming(stated_profile(root).unwrap_or_default())
}

fn labels(world: &mut World<'_>, table: &Fields<'_>) -> Vec<(String, String)> {
    let mut naming = Naming::default();
    for node in table.items("labels") {
        if let Some(Err(why)) = node.as_text().map(|label| naming.set_label(label)) {
            world.problem(Problem::new("invalid label").at(node.span, why));
        }
    }
    naming.labels
}

fn read(world: &mut World<'_>, node: &Node, work: &Work) -> Vec<Group> {
    let Some(path) = node.as_text() else {
        return Vec::new();
    };
    let home = world.home(node.span);
    let source = if path == BUILTIN {
        Ok(world.sources.give(BUILTIN, BUILTIN_RULES.to_owned()))
    } else if Path::new(path).is_absolute() {
        let file = Location::File(PathBuf::from(path));
        world.sources.read(file, FileKind::Import)
    } else {
        world.sources.follow(home, path, FileKind::Import)
    };
    let groups = source.and_then(|source| {
        let shown = world.sources.path(source);
        let groups = rules::parse(world.sources.text(source), work);
        groups.map_err(|error| Problem::new(format!("{shown}: {error}")))
    });
    groups.unwrap_or_else(|problem| {
        // The text of `--rules` is not what the user typed.
        let is_written = !world.is_override(node.span);
        world.problem(if is_written {
            problem.at(node.span, "")
        } else {
            problem
        });
        Vec::new()
    })
}

/// The rule group of the `[[alert]]` tables. It runs last, so that it sees recorded series.
fn inline(root: Fields<'_>, work: &Work) -> Option<Group> {
    let tables = root.tables("alert");
    let mut exprs = tables.iter().filter_map(|it| it.text("expr"));
    exprs.try_for_each(|it| Query::admit(it, work)).ok()?;
    let rule = |fields: &Fields<'_>| {
        let millis = |key| fields.duration(key).map_or(0, |it| it.as_millis() as i64);
        let mut rule = Rule::alert(fields.text("name")?, fields.text("expr")?, millis("for"));
        rule.keep_firing_for_ms = millis("keep-firing-for");
        let say = fields
            .text("say")
            .map(|it| ("summary".to_owned(), it.to_owned()));
        rule.annotations.extend(say);
        Some(rule)
    };
    let rules: Vec<_> = tables.iter().filter_map(rule).take(RULES_MAX + 1).collect();
    (!rules.is_empty()).then(|| Group {
        name: INLINE.to_owned(),
        rules,
        ..Group::default()
    })
}

/// The rule of an `[[alert]]` table, or a problem if it cannot be evaluated.
pub(super) fn rule_of(world: &mut World<'_>, fields: &Fields<'_>) -> Option<RuleId> {
    let setup = &world.monitor;
    let name = fields.text("name")?;
    let is_it = |group: usize, other: &str| setup.is_inline(group) && other == name;
    if let Some(skipped) = setup.skipped.iter().find(|it| is_it(it.group, &it.name)) {
        let problem = Problem::new("invalid `expr`").at(fields.span_of("expr"), &skipped.reason);
        world.problem(problem);
        return None;
    }
    let found = setup.alerts().find(|(id, rule)| is_it(id.0, &rule.name));
    found.map(|(id, _)| id)
}

/// The alerting rules of the rule files.
pub(super) fn alerts_of_files(setup: &Setup) -> impl Iterator<Item = (RuleId, &Rule)> {
    setup.alerts().filter(|(id, _)| !setup.is_inline(id.0))
}
