//! Lowers `[prometheus]`, its rule files, and the `[[alert]]` tables that have an `expr`.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::World;
use crate::insight::exposition::{Naming, Profile};
use crate::insight::monitor::{INLINE, RuleId, Setup, detect_profile};
use crate::os::input::FileKind;
use crate::promql::rules::{self, Group, Rule};
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::sources::Location;
use crate::scenario::tree::Node;
use crate::sim::time::SimSpan;

/// The name that stands for [`BUILTIN_RULES`] in place of a path.
pub(crate) const BUILTIN: &str = "builtin";
const BUILTIN_RULES: &str = include_str!("../../../monitoring/producer-rules.yml");
const RULES_MAX: usize = 2_000;

/// Configures the simulated Prometheus, and returns the naming of exports.
pub(super) fn lower(world: &mut World<'_>, root: Fields<'_>, sample: SimSpan) -> Naming {
    let table = root.table("prometheus");
    let files = (table.iter()).flat_map(|it| [it.items("rules"), it.items("extra-rules")]);
    let mut groups: Vec<_> = files.flatten().flat_map(|it| read(world, it)).collect();
    groups.extend(inline(root));
    if groups.iter().map(|it| it.rules.len()).sum::<usize>() > RULES_MAX {
        world.problem(Problem::new(format!("too many rules (limit: {RULES_MAX})")));
        groups.clear();
    }
    let profile = table.and_then(|it| it.text("naming")?.parse::<Profile>().ok());
    let labels = table.map(|it| labels(world, &it)).unwrap_or_default();
    let naming = |profile| Naming {
        profile,
        labels: labels.clone(),
    };
    let mut interval = |key| {
        let span = table.and_then(|it| it.duration(key));
        if let Some(table) = table.filter(|it| it.has(key) && span < Some(sample)) {
            let problem = Problem::new(format!("`{key}` is too short"));
            world.problem(problem.at(table.place_of(key), "the minimum is `[scenario] sample`"));
        }
        span.unwrap_or(Setup::default().scrape_interval).max(sample)
    };
    let intervals = (interval("scrape-interval"), interval("evaluation-interval"));
    let of_rules = naming(profile.unwrap_or_else(|| detect_profile(&groups)));
    let setup = Setup::new(groups, of_rules, intervals);
    for (_, rule) in setup.rules() {
        if let Some(problem) = rule.template_problem() {
            let text = format!("rule {}: {problem}; it is shown as written", rule.name);
            world.findings.note(Problem::new(text));
        }
    }
    world.monitor = Arc::new(setup);
    naming(profile.unwrap_or_default())
}

fn labels(world: &mut World<'_>, table: &Fields<'_>) -> Vec<(String, String)> {
    let mut naming = Naming::default();
    for node in table.items("labels") {
        if let Some(label) = node.as_text().map(Naming::parse_label)
            && let Err(why) = label.and_then(|(name, value)| naming.set_label(&name, &value))
        {
            world.problem(Problem::new("invalid label").at(node.place, why));
        }
    }
    naming.labels
}

fn read(world: &mut World<'_>, node: &Node) -> Vec<Group> {
    let Some(path) = node.as_text() else {
        return Vec::new();
    };
    let home = world.home(node.place);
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
        let groups = rules::parse(world.sources.text(source));
        groups.map_err(|error| Problem::new(format!("{shown}: {error}")))
    });
    groups.unwrap_or_else(|problem| {
        // The text of `--rules` is not what the user typed.
        let is_written = !world.is_override(node.place);
        world.problem(if is_written {
            problem.at(node.place, "")
        } else {
            problem
        });
        Vec::new()
    })
}

/// It comes last, so that it sees the results of recording rules.
fn inline(root: Fields<'_>) -> Option<Group> {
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
    let rules: Vec<_> = root.tables("alert").iter().filter_map(rule).collect();
    (!rules.is_empty()).then(|| Group {
        name: INLINE.to_owned(),
        rules,
        ..Group::default()
    })
}

/// The rule of an `[[alert]]` table, or a problem if it cannot be evaluated.
pub(super) fn rule_of(world: &mut World<'_>, fields: &Fields<'_>) -> Option<RuleId> {
    let (setup, name) = (&world.monitor, fields.text("name")?);
    let is_it = |group: usize, other: &str| setup.is_inline(group) && other == name;
    if let Some(skipped) = setup.skipped.iter().find(|it| is_it(it.group, &it.name)) {
        let problem = Problem::new("invalid `expr`").at(fields.place_of("expr"), &skipped.reason);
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
