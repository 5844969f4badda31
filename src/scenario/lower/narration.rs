//! Converts a scenario's `[view]` and `[[narration]]` to the dashboard's initial view and captions.
//!
//! Neither affects the run, so an entry that `extends` or `--set` has invalidated is dropped
//! instead of failing the load.

use crate::command::screen::named::NamedPane;
use crate::insight::observation::metrics::pattern;
use crate::rehearsal::narration::{Caption, Trigger};
use crate::rehearsal::playbook::Playbook;
use crate::scenario::Overrides;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::sources::Location;
use crate::scenario::tree::Span;
use crate::scenario::view::{CHARTED_MAX, ROW_PANES_MAX, ROWS_MAX, View};
use crate::sim::config::Config;
use crate::sim::time::SimTime;
use crate::text::strings::nearest;

use super::{World, challenge, conflicts_with_at, rehearsal, too_many};

const CAPTIONS_MAX: usize = 200;

pub(super) fn lower(
    world: &mut World<'_>,
    root: Fields<'_>,
    overrides: &Overrides,
    config: &Config,
    plan: Option<&Playbook>,
) -> (View, Vec<Caption>) {
    let filter = Filter::new(root, overrides);
    let alerts = plan.iter().flat_map(|plan| &plan.alerts);
    let alerts: Vec<&str> = alerts.map(|alert| alert.name.as_str()).collect();
    if let Some(extra) = root.items("narration").get(CAPTIONS_MAX) {
        world.problem(too_many("captions", CAPTIONS_MAX, extra.span));
    }
    let mut captions = Vec::new();
    let mut key = None;
    let mut tables = root.tables("narration");
    if challenge::own(root, world.main).is_some() {
        // The captions of a challenge's base would give the answer away.
        tables.retain(|it| it.span.source == world.main);
    }
    for fields in tables.iter().take(CAPTIONS_MAX) {
        let span = fields.span_of("key");
        if fields.flag("key")
            && let Some(first) = key.replace(span)
        {
            let problem = Problem::new("more than one caption has `key = true`");
            world.problem(problem.at(span, "remove one").at(first, "also set here"));
        }
        captions.extend(filter.apply(world, fields.span, |world| {
            caption(world, fields, (config, &alerts))
        }));
    }
    let view = root
        .table("view")
        .map(|fields| view(world, &fields, &filter, config));
    (view.unwrap_or_default(), captions)
}

/// Decides which entries apply.
pub(super) struct Filter {
    is_overridden: bool,
    /// Where `blind = true` is set.
    blind: Option<Span>,
}

impl Filter {
    pub(super) fn new(root: Fields<'_>, overrides: &Overrides) -> Self {
        Self {
            is_overridden: !overrides.set.is_empty() || overrides.vary.is_some(),
            blind: root
                .table("scenario")
                .filter(|table| table.flag("blind"))
                .map(|table| table.span_of("blind")),
        }
    }

    /// Lowers the entry at `span`, unless it no longer applies.
    pub(super) fn apply<T>(
        &self,
        world: &mut World<'_>,
        span: Span,
        lower: impl FnOnce(&mut World<'_>) -> Option<T>,
    ) -> Option<T> {
        // Entries inherited from before the scenario became blind would reveal the cause. Base
        // files are opened after the files that extend them.
        let predates = |blind: Span| world.is_override(blind) || blind.source < span.source;
        if !world.is_override(span) && self.blind.is_some_and(predates) {
            return None;
        }
        let outer = std::mem::take(world.diagnostics);
        let entry = lower(world);
        let problems = std::mem::replace(world.diagnostics, outer).into_problems();
        let entry = entry.filter(|_| problems.is_empty());
        let is_as_written = span.source == world.main && !self.is_overridden;
        for problem in problems {
            if is_as_written || problem.marks.iter().any(|it| world.is_override(it.span)) {
                world.problem(problem);
            } else if !matches!(world.sources.location(span.source), Location::Library(_)) {
                world
                    .diagnostics
                    .note(problem.hint("this caption, [lesson] or [view] setting is ignored"));
            }
        }
        entry
    }
}

fn view(world: &mut World<'_>, fields: &Fields<'_>, filter: &Filter, config: &Config) -> View {
    let producers: Vec<&str> = config.producers.iter().map(|it| it.name.as_str()).collect();
    let topics: Vec<&str> = config.topics.iter().map(|it| it.name.as_str()).collect();
    let mut value = |key, known: Option<&[&str]>| {
        let name = fields.text(key)?;
        let span = fields.span_of(key);
        filter.apply(world, span, |world| {
            if let Some(known) = known.filter(|known| !known.contains(&name)) {
                let problem = Problem::unknown(format!("{key} `{name}`")).at(span, "");
                world.problem(problem.maybe(nearest(name, known.iter().copied())));
            }
            Some(name.to_owned())
        })
    };
    let preset = value("preset", None).and_then(|it| it.parse().ok());
    let focus = value("focus", None).and_then(|it| NamedPane::find(&it));
    let producer = value("producer", Some(&producers));
    let topic = value("topic", Some(&topics));
    // A preset or chart from a later file or from `--set` replaces the inherited panes.
    let span = fields.span_of("panes");
    let is_replaced = ["preset", "chart"].into_iter().any(|key| {
        let other = fields.span_of(key);
        let is_later = world.is_override(other) || other.source < span.source;
        fields.has(key) && is_later && !world.is_override(span)
    });
    let panes = filter.apply(world, span, |world| Some(panes(world, fields)));
    let panes = panes.filter(|_| !is_replaced).unwrap_or_default();
    View {
        preset: preset.filter(|_| panes.is_empty()),
        panes,
        focus,
        producer,
        topic,
        chart: filter
            .apply(world, fields.span_of("chart"), |world| {
                Some(chart(world, fields, config))
            })
            .unwrap_or_default(),
    }
}

fn panes(world: &mut World<'_>, fields: &Fields<'_>) -> Vec<Vec<NamedPane>> {
    let span = fields.span_of("panes");
    let texts = fields.texts("panes");
    let rows = texts.iter().map(|row| row.split_whitespace().collect());
    let rows: Vec<Vec<&str>> = rows.collect();
    if rows.len() > ROWS_MAX {
        world.problem(too_many("rows of panes", ROWS_MAX, span));
    }
    if !rows
        .iter()
        .all(|it| (1..=ROW_PANES_MAX).contains(&it.len()))
    {
        world.problem(Problem::new("a row needs one or two panes").at(span, ""));
    }
    let mut shown = Vec::new();
    let mut find = |&name: &&str| {
        let Some(named) = NamedPane::find(name) else {
            let problem = Problem::unknown(format!("pane `{name}`")).at(span, "");
            world.problem(problem.maybe(nearest(name, NamedPane::NAMES.iter().copied())));
            return None;
        };
        if shown.contains(&named.pane) {
            let digit = named.pane.digit();
            let problem = Problem::new(format!("`{name}` shows pane {digit} a second time"));
            world.problem(problem.at(span, "choose one of its views"));
        }
        shown.push(named.pane);
        Some(named)
    };
    let rows = rows
        .iter()
        .map(|row| row.iter().filter_map(&mut find).collect());
    rows.collect()
}

fn chart(world: &mut World<'_>, fields: &Fields<'_>, config: &Config) -> Vec<String> {
    let paths = fields.texts("chart");
    let span = fields.span_of("chart");
    let mut count = 0;
    for path in paths.iter().take(CHARTED_MAX + 1) {
        match pattern::expand(path, config) {
            Ok(metrics) => count += metrics.len(),
            Err(error) => {
                let problem = Problem::new(error.message).at(span, "");
                world.problem(problem.maybe(error.nearest.as_deref()));
            }
        }
    }
    if count > CHARTED_MAX {
        world.problem(too_many("charted metrics", CHARTED_MAX, span));
    }
    paths.into_iter().map(str::to_owned).collect()
}

fn caption(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    context: (&Config, &[&str]),
) -> Option<Caption> {
    let words: Vec<&str> = fields.text("say")?.split_whitespace().collect();
    if words.is_empty() {
        world.problem(Problem::new("`say` is empty").at(fields.span_of("say"), ""));
    }
    if fields.has("at") && fields.has("when") {
        world.problem(conflicts_with_at(fields, "when"));
    }
    let end = world.end;
    let trigger = match (fields.table("when"), fields.text("at")) {
        (Some(when), _) => Trigger::When(
            rehearsal::predicate(world, &when, context)?.0,
            when.duration("for").unwrap_or_default(),
        ),
        (None, Some("end")) => Trigger::At(end),
        (None, Some(_)) => Trigger::At(world.moment(fields, "at")?),
        (None, None) => Trigger::At(SimTime::ZERO),
    };
    let delay = fields.duration("delay").unwrap_or_default();
    if matches!(trigger, Trigger::At(at) if end.since(at) < delay) {
        let problem = Problem::new("`delay` moves the caption past the end of the run");
        world.problem(problem.at(fields.span_of("delay"), ""));
    }
    Some(Caption {
        say: words.join(" "),
        focus: fields.text("focus").and_then(NamedPane::find),
        is_key: fields.flag("key"),
        is_of_second_run: fields.flag("second-run"),
        is_of_lesson: world.ancestry.is_of_lesson(fields.span_of("say").source),
        trigger,
        delay,
    })
}
