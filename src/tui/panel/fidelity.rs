//! Parses `docs/fidelity.toml`, the list of Kafka mechanisms and how faithfully each is simulated.
//! It feeds the dashboard's fidelity cards and the tables of `docs/fidelity.md`.

use std::sync::LazyLock;

use serde::Deserialize;

/// The tests below ensure that the file parses.
pub(super) static FIDELITY: LazyLock<Fidelity> =
    LazyLock::new(|| toml::from_str(TEXT).unwrap_or_default());

const TEXT: &str = include_str!("../../../docs/fidelity.toml");

#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Fidelity {
    #[serde(rename = "table")]
    pub(super) tables: Vec<Table>,
    #[serde(rename = "card")]
    pub(super) cards: Vec<Card>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Table {
    pub(super) heading: String,
    #[serde(rename = "row")]
    pub(super) rows: Vec<Row>,
}

/// One mechanism. Its texts are Markdown.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Row {
    pub(super) mechanism: String,
    level: Option<Level>,
    pub(super) difference: Option<String>,
    #[serde(default)]
    pub(super) panes: Vec<PaneName>,
}

/// A row cannot state the first two levels: they follow from whether it has a difference.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub(super) enum Level {
    #[serde(skip)]
    Exact,
    #[serde(skip)]
    Approximated,
    #[serde(rename = "absent")]
    Absent,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Card {
    pub(super) pane: PaneName,
    /// How the pane's values are computed, in plain text.
    pub(super) figures: String,
}

/// The kinds of pane content that have a card.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, strum::VariantArray)]
#[serde(rename_all = "lowercase")]
pub(super) enum PaneName {
    Fill,
    Wait,
    Queue,
    Room,
    Load,
    Markers,
    Consumers,
    Cluster,
    Warnings,
    Events,
    Expectations,
    Playbook,
    Ledger,
}

impl Row {
    pub(super) fn level(&self) -> Level {
        match self.difference {
            Some(_) => Level::Approximated,
            None => self.level.unwrap_or(Level::Exact),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use strum::VariantArray;

    use super::*;

    const HEADER: &str = "| Mechanism | How kdrill differs |";

    /// The end of a section: the table of differences, and the lists of the other mechanisms.
    fn markdown(table: &Table) -> String {
        let mut lines = vec![HEADER.to_owned(), "|---|---|".to_owned()];
        for row in &table.rows {
            if let Some(difference) = &row.difference {
                lines.push(format!("| {} | {difference} |", row.mechanism));
            }
        }

        for (level, title) in [(Level::Exact, "Exact"), (Level::Absent, "Absent")] {
            if table.rows.iter().any(|row| row.level() == level) {
                lines.push(format!("\n{title}:\n"));
            }
            let rows = table.rows.iter().filter(|row| row.level() == level);
            lines.extend(rows.map(|row| format!("- {}", row.mechanism)));
        }
        lines.join("\n") + "\n\n"
    }

    #[test]
    fn the_fidelity_page_is_current() {
        let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("docs/fidelity.md");
        let stored = fs::read_to_string(&path).unwrap();
        let fidelity: Fidelity = toml::from_str(TEXT).unwrap();
        let mut tables = fidelity.tables.iter();
        let mut heading = "";
        let mut lines = stored.lines().peekable();
        let mut generated = String::new();
        while let Some(line) = lines.next() {
            if line.starts_with('#') {
                heading = line.trim_start_matches(['#', ' ']);
            }
            if line == HEADER {
                let table = tables.next().expect("a [[table]] for each in the page");
                assert_eq!(table.heading, heading);
                generated.push_str(&markdown(table));
                while lines.next_if(|it| !it.starts_with('#')).is_some() {}
            } else {
                generated.extend([line, "\n"]);
            }
        }
        assert!(tables.next().is_none(), "the page lacks a `{HEADER}`");
        if std::env::var_os("KDRILL_UPDATE").is_some() {
            return fs::write(&path, &generated).unwrap();
        }
        assert!(
            stored == generated,
            "docs/fidelity.md is out of date: run `KDRILL_UPDATE=1 cargo test is_current`"
        );
    }

    #[test]
    fn a_row_is_approximated_if_it_has_a_difference_and_exact_otherwise() {
        let level = |keys| toml::from_str::<Row>(&format!("mechanism = 'm'\n{keys}")).ok();
        let level = |keys| level(keys).map(|row| row.level());
        assert_eq!(level(""), Some(Level::Exact));
        assert_eq!(level("difference = 'd'"), Some(Level::Approximated));
        assert_eq!(level("level = 'exact'\ndifference = 'd'"), None);
        assert_eq!(level("level = 'approximated'"), None);
        for row in FIDELITY.tables.iter().flat_map(|it| &it.rows) {
            assert!(
                row.level.is_none() || row.difference.is_none(),
                "{}",
                row.mechanism
            );
        }
    }

    #[test]
    fn each_pane_has_one_card() {
        let panes: Vec<_> = FIDELITY.cards.iter().map(|it| it.pane).collect();
        assert_eq!(panes, PaneName::VARIANTS);
    }
}
