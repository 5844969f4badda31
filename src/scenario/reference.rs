//! Generates the Markdown reference of the scenario file format from its schema.

use crate::command::units::Quantity;
use crate::insight::observation::outcome::RecordOutcome;
use crate::text::strings::{append, listed};

use super::fields::{Field, Kind, Presence, ROOT, TableSpec};

const INTRODUCTION: &str = r#"# Scenario reference

A scenario is a TOML file. This page lists every key; [the guide](../tasks/write-a-scenario.md)
has examples. `kdrill check FILE` validates a scenario, and `kdrill schema` prints a JSON Schema for
editors. A key is optional unless it is marked as required, and a required key may be inherited
through `extends`.

## Value types

| Type | Format |
|---|---|
| duration | A string with a unit (`ns`, `us`, `ms`, `s`, `m`, `h`, `d`): `"5ms"`, `"1.5s"`, `"1m30s"` |
| size | Bytes, or a string with a unit: `1024`, `"16KiB"`, `"64KB"` |
| byte rate | Bytes or bits per second: `"2MiB/s"`, `"100Mbit/s"` |
| record rate | Records per second: `20000`, `0.5`, `"20k"` |
| fraction | From 0 to 1, or a percentage: `0.01`, `"1%"` |
| name | A string of letters, digits, `.`, `_` and `-` |
| path | A file path, relative to the file that contains it |
| timestamp | A date and time in UTC: `"2026-01-01T00:00:00Z"` |
| version | A release number: `"4.3"` |
| command | A [command](commands.md) line: `"broker kill 2"` |
| properties | Kafka properties, with Kafka's names and units: `config.linger.ms = 5` |
"#;

/// A table, under the first dotted path that leads to it.
struct Section {
    path: String,
    spec: &'static TableSpec,
}

impl Section {
    fn title(&self) -> String {
        match self.path.as_str() {
            "" => "Top-level keys".to_owned(),
            _ if self.spec.name.starts_with('[') => format!("`{}`", self.spec.name),
            path => format!("`{path}`"),
        }
    }

    fn anchor(&self) -> String {
        match self.path.as_str() {
            "" => "top-level-keys".to_owned(),
            path => path.replace('.', ""),
        }
    }

    fn link(&self) -> String {
        format!("[{}](#{})", self.title(), self.anchor())
    }
}

/// The Markdown page that lists every key with its type, default and description.
pub fn reference() -> String {
    let mut sections = Vec::new();
    collect("", &Kind::Table(&ROOT), &mut sections);
    let mut text = INTRODUCTION.to_owned();
    for (index, section) in sections.iter().enumerate() {
        let level = if section.path.contains('.') {
            "###"
        } else {
            "##"
        };
        let title = section.title();
        append(
            &mut text,
            format_args!("\n{level} {title}\n\n{}.\n\n", section.spec.help),
        );
        text.push_str(&keys(index, &sections));
    }
    text
}

/// The keys of one section. A key that an earlier section describes identically refers to that
/// section, and the optional tables of the top level are only links.
fn keys(index: usize, sections: &[Section]) -> String {
    let mut text = "| Key | Type and default | Description |\n|---|---|---|\n".to_owned();
    let mut shared: Vec<Vec<String>> = vec![Vec::new(); index];
    let mut links = Vec::new();
    for field in sections[index].spec.fields {
        let own = row(field, sections);
        let is_same = |other: &Field| other.name == field.name && row(other, sections) == own;
        let home = sections[..index]
            .iter()
            .position(|it| it.spec.fields.iter().any(is_same));
        match (home, field.kind, field.presence) {
            (Some(home), ..) => shared[home].push(format!("`{}`", field.name)),
            (None, Kind::Table(spec) | Kind::Tables(spec, _), Presence::Optional) if index == 0 => {
                links.extend(section_of(spec, sections).map(Section::link));
            }
            _ => text.push_str(&own),
        }
    }

    for (names, home) in shared.iter().zip(sections) {
        if !names.is_empty() {
            let names = names.join(", ");
            append(
                &mut text,
                format_args!("| {names} | | See {} |\n", home.link()),
            );
        }
    }
    if !links.is_empty() {
        let links: Vec<_> = links.iter().map(String::as_str).collect();
        let links = listed(&links, "and");
        append(
            &mut text,
            format_args!("\nThe optional tables are {links}.\n"),
        );
    }
    text
}

/// Lists tables depth first, so that nested tables follow their parent.
fn collect(path: &str, kind: &Kind, sections: &mut Vec<Section>) {
    match *kind {
        Kind::Table(spec) | Kind::Tables(spec, _) if section_of(spec, sections).is_none() => {
            sections.push(Section {
                path: path.to_owned(),
                spec,
            });
            for field in spec.fields {
                let path = format!("{path}.{}", field.name);
                collect(path.trim_start_matches('.'), &field.kind, sections);
            }
        }
        Kind::Either(kinds) => kinds.iter().for_each(|kind| collect(path, kind, sections)),
        Kind::List(kind) | Kind::Numbered(kind) => collect(path, kind, sections),
        _ => {}
    }
}

fn section_of<'a>(spec: &TableSpec, sections: &'a [Section]) -> Option<&'a Section> {
    sections.iter().find(|it| std::ptr::eq(it.spec, spec))
}

fn row(field: &Field, sections: &[Section]) -> String {
    let default = match field.presence {
        Presence::Required => "; required".to_owned(),
        Presence::Unless(other) => format!("; required without `{other}`"),
        Presence::Optional => String::new(),
        Presence::Default(value) => {
            let is_bare = matches!(field.kind, Kind::Flag)
                || value.parse::<u64>().is_ok()
                || value.starts_with("{ ");
            let quote = if is_bare { "" } else { "\"" };
            format!("; default `{quote}{value}{quote}`")
        }
    };
    let kind = type_name(&field.kind, sections);
    let help = field.help.replace('|', "\\|");
    format!("| `{}` | {kind}{default} | {help} |\n", field.name)
}

fn type_name(kind: &Kind, sections: &[Section]) -> String {
    let names = alternatives(kind, sections);
    listed(&names.iter().map(String::as_str).collect::<Vec<_>>(), "or")
}

fn alternatives(kind: &Kind, sections: &[Section]) -> Vec<String> {
    let anchor = |spec| {
        section_of(spec, sections)
            .map(Section::anchor)
            .unwrap_or_default()
    };
    let name = match *kind {
        Kind::Outcome => {
            const KEYWORDS: Kind = Kind::Word(<RecordOutcome as strum::VariantNames>::VARIANTS);
            return alternatives(&KEYWORDS, sections);
        }
        Kind::Word(words) => return words.iter().map(|word| format!("`\"{word}\"`")).collect(),
        Kind::Either(kinds) => {
            return kinds
                .iter()
                .flat_map(|kind| alternatives(kind, sections))
                .collect();
        }
        Kind::Text | Kind::Payload | Kind::Call => "string",
        Kind::Name => "name",
        Kind::Flag => "boolean",
        Kind::Whole(min, max) if min == max => &format!("`{min}`"),
        Kind::Whole(min, max) if max >= i128::from(i32::MAX) => &format!("integer ≥ {min}"),
        Kind::Whole(min, max) => &format!("integer {min}–{max}"),
        Kind::Number(min, max) if max < 1e12 => &format!("number {min}–{max}"),
        Kind::Number(min, _) if min >= 0.0 => &format!("number ≥ {min}"),
        Kind::Number(..) => "number",
        Kind::Bytes(max) => &format!("size up to {}", crate::text::number::bytes(max.into())),
        Kind::Quantity(Quantity::Duration) => "duration",
        Kind::Quantity(Quantity::Size) => "size",
        Kind::Quantity(Quantity::ByteRate) => "byte rate",
        Kind::Quantity(Quantity::RecordRate) => "record rate",
        Kind::Quantity(Quantity::Share) => "fraction",
        Kind::Instant => "timestamp",
        Kind::Version => "version",
        Kind::Path => "path",
        Kind::Command => "command",
        Kind::Kafka => "properties",
        Kind::List(item) => &format!("array ({})", type_name(item, sections)),
        Kind::Numbered(item) => &format!("table ({})", type_name(item, sections)),
        Kind::Table(spec) => &format!("[table](#{})", anchor(spec)),
        Kind::Tables(spec, _) => &format!("[array of tables](#{})", anchor(spec)),
    };
    vec![name.to_owned()]
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_key_of_several_tables_is_described_once() {
        let page = super::reference();
        assert_eq!(page.matches("| `config-file` | path |").count(), 1);
        assert!(page.contains("`config-section` | | See [`[cluster]`](#cluster) |"));
    }

    #[test]
    fn every_link_leads_to_exactly_one_heading() {
        let page = super::reference();
        let headings = page.lines().filter(|line| line.starts_with('#'));
        let anchors: Vec<_> = headings
            .map(|line| line.replace(['#', '`', '[', ']', '.'], ""))
            .map(|title| title.trim().to_lowercase().replace(' ', "-"))
            .collect();
        assert!(page.contains("](#producerloadkeysalt)"));
        for link in page.split("](#").skip(1) {
            let (target, _) = link.split_once(')').unwrap();
            assert_eq!(
                anchors.iter().filter(|it| *it == target).count(),
                1,
                "{target}"
            );
        }
    }
}
