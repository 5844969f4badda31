//! Validates a scenario's `[[expect]]` tables and converts them to assertions about the run.
//! Rehearsal conditions reuse the metric and event keys.

use strum::VariantArray;

use crate::command::units::show_duration;
use crate::insight::observation::events::kind::FactKind;
use crate::insight::observation::outcome::RecordOutcome;
use crate::insight::verdict::expect::expectation::{
    Across, Bound, Check, EventCheck, EventKind, Expectation, MetricCheck, Reduce, Window,
};
use crate::insight::verdict::expect::limit::LimitKind;
use crate::scenario::problem::Problem;
use crate::scenario::read::Fields;
use crate::scenario::shape::{number, written};
use crate::scenario::sources::Location;
use crate::scenario::tree::Node;
use crate::sim::config::Config;
use crate::sim::fact::ErrorClass;
use crate::sim::fact::exception::Subclass;
use crate::sim::ids::ProducerIndex;
use crate::sim::time::{SimSpan, SimTime};
use crate::text::pattern;
use crate::text::strings::{append, listed, nearest};

use super::{World, conflicts_with_at, limit, metric};

/// Each form of expectation, with the keys that it accepts besides `name`.
const FORMS: [(&str, &[&str]); 4] = [
    (
        "metric",
        &[
            "at", "from", "to", "reduce", "below", "above", "equals", "between", "across",
        ],
    ),
    (
        "event",
        &["producer", "message", "first-at", "within", "count"],
    ),
    ("log", &["offsets"]),
    ("no", &[]),
];

pub(super) fn expectations(
    world: &mut World<'_>,
    root: Fields<'_>,
    config: &Config,
) -> Vec<Expectation> {
    let mut list = Vec::new();
    for (table, fields) in root.tables("expect").iter().enumerate() {
        if world.diagnostics.is_full() {
            break;
        }
        let expectations = of_table(world, fields, config).into_iter();
        list.extend(expectations.map(|it| Expectation { table, ..it }));
    }
    list
}

/// The expectations of one table: its limits and its `no` list, or else its one check.
pub(super) fn of_table(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    config: &Config,
) -> Vec<Expectation> {
    let mut expectations = limit::of_table(world, fields, config);
    if !limit::has_any(fields) {
        expectations.extend(single(world, fields, config));
    } else if fields.has("no") {
        expectations.push(no_check(world, fields));
    }

    let is_lesson = fields.table.entries.iter().all(|entry| {
        let items = entry.node.as_array().into_iter().flatten();
        let mut spans = items.map(|it| it.span).chain([entry.node.span]);
        spans.all(|it| matches!(world.sources.location(it.source), Location::Library(_)))
    });
    let has_several = expectations.len() > 1;
    for expectation in &mut expectations {
        expectation.end = world.end;
        expectation.is_lesson = is_lesson;
        expectation.is_open_ended = !fields.has("at") && !fields.has("to");
        if let Some(name) = fields.text("name") {
            let own = &mut expectation.name;
            *own = if has_several {
                format!("{name}: {own}")
            } else {
                name.to_owned()
            };
            expectation.unnamed_subject = None;
        }
    }
    expectations
}

fn single(world: &mut World<'_>, fields: &Fields<'_>, config: &Config) -> Option<Expectation> {
    let (name, check) = match form(world, fields, &FORMS, &["name"])? {
        "metric" => metric_check(world, fields, config)?,
        "event" => {
            let (name, check) = event_check(world, fields)?;
            if let Some((key, reason)) = never_matches(&check, fields.has("producer"), config) {
                let note = Problem::new("no event can match this expectation");
                world.diagnostics.note(note.at(fields.span_of(key), reason));
            }
            (name, Check::Event(check))
        }
        "log" => log_check(world, fields, config)?,
        _ => return Some(no_check(world, fields)),
    };
    let subject = fields.text("metric").or(fields.text("event"));
    Some(Expectation {
        unnamed_subject: subject.map(str::to_owned),
        ..Expectation::new(name, check)
    })
}

/// Which of `forms` a table uses. Reports keys that are neither its own nor `common`.
pub(super) fn form(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    forms: &[(&'static str, &[&str])],
    common: &[&str],
) -> Option<&'static str> {
    let forms = forms
        .iter()
        .filter(|(form, _)| fields.spec.field(form).is_some());
    let used: Vec<_> = forms.clone().filter(|(form, _)| fields.has(form)).collect();
    let [(form, own)] = used[..] else {
        // An unknown key has been reported, and was probably meant as the check.
        if used.is_empty() && has_unknown_key(fields) {
            return None;
        }
        let limits = LimitKind::VARIANTS.iter().map(|it| it.key());
        let limits = limits.filter(|it| used.is_empty() && fields.spec.field(it).is_some());
        let names: Vec<&str> = limits.chain(forms.map(|(form, _)| *form)).collect();
        let problem = Problem::new(format!(
            "{} needs exactly one kind of check",
            fields.spec.name
        ));
        let label = format!("expected one of {}", listed(&names, "or"));
        world.problem(problem.at(fields.span, label));
        return None;
    };
    for entry in &fields.table.entries {
        let is_known = fields.spec.field(&entry.key).is_some();
        let key = entry.key.as_str();
        if is_known && !common.contains(&key) && key != *form && !own.contains(&key) {
            let problem = Problem::new(format!("`{key}` cannot be used with `{form}`"));
            let label = match own {
                [] => format!("`{form}` takes no options"),
                own => format!("`{form}` accepts {}", listed(own, "and")),
            };
            world.problem(problem.at(entry.key_span, label));
        }
    }
    Some(form)
}

fn has_unknown_key(fields: &Fields<'_>) -> bool {
    let mut entries = fields.table.entries.iter();
    entries.any(|it| fields.spec.field(&it.key).is_none())
}

fn metric_check(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    config: &Config,
) -> Option<(String, Check)> {
    let path = fields.text("metric")?;
    let selection = metric::select(world, fields, config, Across::All)?;

    let (mut window, mut when) = window(world, fields)?;
    let (bound, what) = bound(world, fields)?;
    let mut is_last_by_default = !fields.has("at") && !fields.has("reduce");
    if let Window::Reduced { from, to, reduce } = &mut window
        && is_last_by_default
        && fields.has("from")
        && selection.metrics.iter().all(|it| it.is_gauge())
    {
        is_last_by_default = false;
        *reduce = bound.for_every_sample();
        when = window_words("always", *from, *to);
    }
    let sentence = format!("{} {when} {what}", selection.description);
    Some((
        sentence,
        Check::Metric(MetricCheck {
            path: path.to_owned(),
            across: selection.across,
            window,
            bound,
            is_last_by_default,
        }),
    ))
}

/// The sample window and its description.
pub(super) fn window(world: &mut World<'_>, fields: &Fields<'_>) -> Option<(Window, String)> {
    if fields.has("at") {
        let others = ["from", "to", "reduce"]
            .into_iter()
            .find(|name| fields.has(name));
        if let Some(other) = others {
            world.problem(conflicts_with_at(fields, other));
        }
        let at = world.moment(fields, "at")?;
        return Some((Window::At(at), format!("at {}", shown(at))));
    }
    let from = if fields.has("from") {
        world.moment(fields, "from")?
    } else {
        SimTime::ZERO
    };
    let end = world.end;
    let to = if fields.has("to") {
        world.moment(fields, "to")?
    } else {
        end
    };
    if from > to {
        let problem = Problem::new("`from` is after `to`");
        world.problem(
            problem
                .at(fields.span_of("from"), "")
                .at(fields.span_of("to"), ""),
        );
    }
    let word = fields.text("reduce").unwrap_or("last");
    let reduce = match word {
        "min" => Reduce::Min,
        "max" => Reduce::Max,
        "mean" => Reduce::Mean,
        "p99" => Reduce::P99,
        "sum" => Reduce::Sum,
        _ => Reduce::Last,
    };
    let words = window_words(word, from, to);
    Some((Window::Reduced { from, to, reduce }, words))
}

fn window_words(reduce: &str, from: SimTime, to: SimTime) -> String {
    format!("({reduce}, {} to {})", shown(from), shown(to))
}

fn shown(time: SimTime) -> String {
    show_duration(time.since(SimTime::ZERO))
}

/// The table's single bound and its description.
pub(super) fn bound(world: &mut World<'_>, fields: &Fields<'_>) -> Option<(Bound, String)> {
    let forms = ["below", "above", "equals", "between"];
    let used: Vec<&str> = forms.into_iter().filter(|form| fields.has(form)).collect();
    let [form] = used[..] else {
        if used.is_empty() && has_unknown_key(fields) {
            return None;
        }
        let problem = Problem::new("`metric` needs exactly one bound");
        let label = format!("expected one of {}", listed(&forms, "or"));
        world.problem(problem.at(fields.span, label));
        return None;
    };
    if form == "between" {
        let items = fields.items("between");
        let numbers: Vec<f64> = items
            .iter()
            .filter_map(|item| number(&item.value))
            .collect();
        let [low, high] = numbers[..] else {
            let problem = Problem::new("`between` takes two numbers");
            world.problem(problem.at(fields.span_of("between"), "expected [low, high]"));
            return None;
        };
        if low > high {
            let problem = Problem::new("the bounds of `between` are reversed");
            world.problem(problem.at(fields.span_of("between"), "expected [low, high]"));
        }
        let shown = items
            .iter()
            .map(|item| written(&item.value))
            .collect::<Vec<_>>();
        return Some((
            Bound::Between(low, high),
            format!("between {}", shown.join(" and ")),
        ));
    }
    let value = fields.number(form)?;
    let shown = fields
        .node(form)
        .map(|node| written(&node.value))
        .unwrap_or_default();
    let bound = match form {
        "below" => Bound::Below(value),
        "above" => Bound::Above(value),
        _ => Bound::equal_to(value, &shown),
    };
    Some((bound, format!("{form} {shown}")))
}

/// An event check and its generated name.
pub(super) fn event_check(
    world: &mut World<'_>,
    fields: &Fields<'_>,
) -> Option<(String, EventCheck)> {
    let has = |key| fields.spec.field(key).is_some() && fields.has(key);
    let name = fields.text("event")?;
    let simple_name = name
        .strip_prefix("org.apache.kafka.common.errors.")
        .unwrap_or(name);
    let subclass = Subclass::VARIANTS
        .iter()
        .copied()
        .find(|it| it.name() == simple_name);

    let event = match subclass {
        Some(subclass) => EventKind::Exception(subclass.superclass().into()),
        None => event(world, name, fields)?,
    };
    let mut sentence = name.to_owned();
    let (producer, producers) = match fields.text("producer") {
        Some(name) => {
            append(&mut sentence, format_args!(" at {name}"));
            let first = producer(world, name, fields)?;
            if name.contains('*') {
                (None, Some(name.to_owned()))
            } else {
                (Some(first), None)
            }
        }
        None => (None, None),
    };
    let message = if has("message") {
        let message = fields.text("message")?;
        if message.is_empty() {
            let problem = Problem::new("`message` is empty");
            world.problem(problem.at(fields.span_of("message"), "omit it to match any message"));
        }
        append(&mut sentence, format_args!(" matching \"{message}\""));
        Some(message.to_owned())
    } else {
        None
    };
    let first_at = if has("first-at") {
        let at = world.moment(fields, "first-at")?;
        let within = fields.duration("within").unwrap_or(SimSpan::ZERO);
        let at_words = show_duration(at.since(SimTime::ZERO));
        append(
            &mut sentence,
            format_args!(" first at {at_words} ± {}", show_duration(within)),
        );
        Some((at, within))
    } else {
        None
    };
    let (at_least, at_most) = count(world, fields);
    match at_most {
        Some(most) if most == at_least => append(&mut sentence, format_args!(", {most} times")),
        Some(most) => append(&mut sentence, format_args!(", {at_least} to {most} times")),
        None if at_least != 1 => append(&mut sentence, format_args!(", at least {at_least} times")),
        None => {}
    }
    Some((
        sentence,
        EventCheck {
            event,
            subclass,
            producer,
            producers,
            message,
            first_at,
            at_least,
            at_most,
        },
    ))
}

/// The key that rules out every event of this scenario, and why.
fn never_matches(
    check: &EventCheck,
    has_producer: bool,
    config: &Config,
) -> Option<(&'static str, &'static str)> {
    match &check.event {
        // Stored scenarios may give these a producer.
        EventKind::Fact(kind) if kind.is_aside() => None,
        EventKind::Fact(kind) => (has_producer && !kind.has_producer())
            .then_some(("producer", "events of this kind belong to no producer")),
        EventKind::Exception(class) => {
            let is_java = matches!(class, ErrorClass::Java(_));
            let is_candidate = |it: &ProducerIndex| check.producer.is_none_or(|only| only == *it);
            let can_raise = config
                .producer_indices()
                .filter(is_candidate)
                .any(|it| config.producers[it.index()].client.java().is_some() == is_java)
                || (!has_producer && !config.consumers.is_empty());
            (!can_raise).then_some(("event", "only the other client library reports this error"))
        }
    }
}

fn event(world: &mut World<'_>, name: &str, fields: &Fields<'_>) -> Option<EventKind> {
    if let Some(class) = ErrorClass::from_name(name) {
        return Some(EventKind::Exception(class));
    }
    if let Some(kind) = FactKind::from_name(name) {
        return Some(EventKind::Fact(kind));
    }
    let event_kinds = || FactKind::all().map(FactKind::name);
    let near = nearest(
        name,
        event_kinds()
            .chain(ErrorClass::names())
            .chain(Subclass::VARIANTS.iter().map(|it| it.name())),
    );
    let problem = Problem::unknown(format!("event `{name}`"));
    let problem = problem.at(
        fields.span_of("event"),
        "expected an exception or event kind",
    );
    world.problem(match near {
        Some(_) => problem.maybe(near),
        None => problem.hint(format!(
            "event kinds: {}",
            event_kinds().collect::<Vec<_>>().join(", ")
        )),
    });
    None
}

/// The first producer that matches a name or pattern.
fn producer(world: &mut World<'_>, name: &str, fields: &Fields<'_>) -> Option<ProducerIndex> {
    if let Some(at) = world
        .producers
        .iter()
        .position(|known| pattern::matches(name, known))
    {
        return Some(ProducerIndex(at as u16));
    }
    let near = nearest(name, world.producers.iter().map(String::as_str));
    let problem = Problem::unknown(format!("producer `{name}`")).maybe(near);
    world.problem(problem.at(fields.span_of("producer"), ""));
    None
}

fn count(world: &mut World<'_>, fields: &Fields<'_>) -> (u64, Option<u64>) {
    let table = fields
        .spec
        .field("count")
        .and_then(|_| fields.table("count"));
    let Some(table) = table else {
        return (1, None);
    };
    let least = table.whole::<u64>("at-least");
    let most = table.whole::<u64>("at-most");
    match (table.whole::<u64>("exactly"), least, most) {
        (Some(n), None, None) => (n, Some(n)),
        (None, Some(least), Some(most)) if least > most => {
            let problem = Problem::new("`at-least` is greater than `at-most`");
            world.problem(problem.at(table.span, ""));
            (least, None)
        }
        (None, least, most) if least.is_some() || most.is_some() => (least.unwrap_or(0), most),
        _ => {
            let problem = Problem::new("invalid `count`");
            world.problem(problem.at(table.span, "use `exactly`, or `at-least` and/or `at-most`"));
            (1, None)
        }
    }
}

fn log_check(
    world: &mut World<'_>,
    fields: &Fields<'_>,
    config: &Config,
) -> Option<(String, Check)> {
    let partition = fields.text("log")?;
    let names = crate::command::Names::planned(config);
    if names.partition(partition).is_none() {
        let known: Vec<String> = names.partitions().collect();
        let near = nearest(partition, known.iter().map(String::as_str));
        let problem = Problem::unknown(format!("partition `{partition}`"));
        world.problem(
            problem
                .at(fields.span_of("log"), "expected TOPIC-N")
                .maybe(near),
        );
    }
    if !fields.has("offsets") {
        let problem = Problem::new("`log` requires `offsets`");
        let hint = "offsets = [\"40 trip-9001\"], or [] for an empty log";
        world.problem(problem.at(fields.span, "`offsets` is missing").hint(hint));
    }
    let offsets = fields
        .texts("offsets")
        .into_iter()
        .map(str::to_owned)
        .collect();
    let check = Check::Log {
        partition: partition.to_owned(),
        offsets,
    };
    Some((format!("the log of {partition}"), check))
}

fn no_check(world: &mut World<'_>, fields: &Fields<'_>) -> Expectation {
    if fields
        .node("no")
        .and_then(Node::as_array)
        .is_some_and(<[Node]>::is_empty)
    {
        let note = Problem::new("`no` is empty, so this expectation checks nothing");
        world.diagnostics.note(note.at(fields.span_of("no"), ""));
    }
    let words = fields.texts("no").into_iter();
    Expectation::forbidding(words.filter_map(RecordOutcome::named).collect(), None)
}
