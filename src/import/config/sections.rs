//! Configuration import: splits a file that configures several Kafka clients into one section for
//! each channel, container, dict or log block.

use crate::compact::{Sort, SortedMap};
use crate::import::document::{Entry, Syntax};
use crate::import::pattern;
use crate::kafka::config::catalog::Component;
use crate::text::strings::abridged;

use super::Selection;
use super::layout::{Binding, Layout, is_foreign};
use super::names::{self, Names, normalized, squashed};
use super::role::configures;

/// The most clients in one file.
const SECTIONS_MAX: usize = 100;

/// One client's entries, in ascending precedence. There is at least one.
pub(super) struct Section<'a> {
    pub(super) name: String,
    pub(super) layout: Layout,
    pub(super) bindings: Vec<Binding<'a>>,
}

/// The clients of the selected kind, in file order.
pub(super) fn find<'a>(
    entries: &'a [Entry],
    syntax: Syntax,
    selection: &Selection,
) -> Result<Vec<Section<'a>>, String> {
    let role = selection.role;
    let names = Names::of(selection.role);
    let mut groups: SortedMap<&str, Vec<&Entry>> = SortedMap::new();
    for entry in entries {
        groups.entry(&entry.group).or_default().push(entry);
    }
    let mut groups = Vec::from_iter(groups);
    groups.retain(|(group, _)| syntax != Syntax::Python || !is_foreign(&normalized(group), role));
    groups.stable_sort_by_key(|(group, entries)| (group.is_empty(), entries[0].line));
    let mut sections = Vec::new();
    for (group, entries) in groups {
        let chosen = selection.format.as_ref().and_then(|it| it.parse().ok());
        let layout = chosen.unwrap_or_else(|| Layout::detect(&entries, syntax, role, &names));
        let bindings = layout.bind(&entries, role, &names);
        if !configures(role, &entries, &bindings) {
            continue;
        }
        for own in section_names(&bindings, selection) {
            if sections.len() == SECTIONS_MAX {
                return Err(format!("a file configures at most {SECTIONS_MAX} clients"));
            }
            let is_streams = layout == Layout::Spring && own == "streams";
            let applies = |it: &&Binding<'_>| {
                it.section == own
                    || (is_parent(&it.section, own)
                        && (it.is_shared || (layout == Layout::Spring && !is_streams)))
            };
            let mut bindings: Vec<_> = bindings.iter().filter(applies).cloned().collect();
            bindings.stable_sort_by_key(|it| it.rank);
            let name = match (group, own) {
                ("", "") => "default".to_owned(),
                (name, "") | ("", name) => name.to_owned(),
                _ => format!("{group}-{own}"),
            };
            sections.push(Section {
                name,
                layout: if is_streams { Layout::Streams } else { layout },
                bindings,
            });
        }
    }
    Ok(sections)
}

impl Section<'_> {
    /// Whether it has a key that only a producer has, or one under a prefix that names a producer.
    fn is_producer(&self) -> bool {
        let rdkafka = pattern!(
            r"^(queue\.buffering|message\.(send|timeout)|batch|compression)\.|acks$|^partitioner$"
        );
        self.bindings.iter().any(|it| {
            (Component::Producer.accepts(it.key) && !Component::Consumer.accepts(it.key))
                || rdkafka.is_match(it.key)
                || squashed(&it.entry.key).contains("producer")
                || squashed(&it.entry.group).contains("producer")
        })
    }
}

/// The sections that are clients, those with producer settings first. An application's own block
/// of connection settings is no client if a producer is configured beside it.
pub(super) fn clients<'a, 'b>(
    sections: &'a [Section<'b>],
    role: Component,
) -> Vec<&'a Section<'b>> {
    let (producers, mut others): (Vec<_>, Vec<_>) = sections.iter().partition(|it| {
        role != Component::Producer || it.layout != Layout::Prefixed || it.is_producer()
    });
    others.retain(|other| {
        let group = &other.bindings[0].entry.group;
        other.bindings.iter().any(|it| it.key == names::TOPIC)
            || producers
                .iter()
                .all(|it| it.bindings[0].entry.group != *group)
    });
    [producers, others].concat()
}

pub(super) fn named<'a, 'b>(
    sections: &'a [Section<'b>],
    wanted: &str,
) -> Result<&'a Section<'b>, String> {
    let find = |name: &str| sections.iter().find(|it| it.name == name);
    // Stored scenarios name librdkafka's topic object, which is part of its producer's section.
    // They may also name the first word of `MessageCompressionType`.
    let part = wanted
        .strip_suffix("topic")
        .or(wanted.strip_suffix("-message"));
    let owner = || match part?.trim_end_matches('-') {
        _ if sections.len() == 1 => sections.first(),
        name => find(name),
    };
    find(wanted).or_else(owner).ok_or_else(|| {
        let names: Vec<_> = sections.iter().map(|it| &it.name).collect();
        format!(
            "unknown section `{wanted}`; the file has {}",
            abridged(&names)
        )
    })
}

fn is_parent(parent: &str, child: &str) -> bool {
    child
        .strip_prefix(parent)
        .is_some_and(|rest| rest.starts_with('-') || (parent.is_empty() && !rest.is_empty()))
}

/// Every section except those that only hold what others inherit, unless `default` is selected.
fn section_names<'a>(bindings: &'a [Binding<'_>], selection: &Selection) -> Vec<&'a str> {
    let mut all: Vec<&str> = Vec::new();
    for binding in bindings {
        if all.len() <= 2 * SECTIONS_MAX && !all.contains(&binding.section.as_str()) {
            all.push(&binding.section);
        }
    }
    let is_client = |name: &&str| {
        !all.iter().any(|child| is_parent(name, child))
            || (name.is_empty() && selection.section.as_deref() == Some("default"))
            || bindings
                .iter()
                .any(|it| it.section == *name && !it.is_shared)
    };
    all.iter().copied().filter(is_client).collect()
}
