//! The names by which scenarios and `--pane` choose a dashboard pane, or one view of a pane.

use super::pane::Pane;
use super::view::View;

/// A pane, and the view if its name implies one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NamedPane {
    pub(crate) name: &'static str,
    pub(crate) pane: Pane,
    pub(crate) view: Option<View>,
}

const fn pane(pane: Pane) -> NamedPane {
    NamedPane {
        name: pane.into_str(),
        pane,
        view: None,
    }
}

const fn view(name: &'static str, pane: Pane, view: View) -> NamedPane {
    NamedPane {
        name,
        pane,
        view: Some(view),
    }
}

const ALL: &[NamedPane] = &[
    pane(Pane::Fill),
    view("buffers", Pane::Fill, View::Producers),
    pane(Pane::Wait),
    view("chart", Pane::Wait, View::Chart),
    view("latency", Pane::Wait, View::Latency),
    pane(Pane::Partitions),
    view("keys", Pane::Partitions, View::Keys),
    view("heatmap", Pane::Partitions, View::HeatMap),
    pane(Pane::Markers),
    view("log", Pane::Markers, View::Log),
    view("consumers", Pane::Markers, View::Consumers),
    pane(Pane::Cluster),
    pane(Pane::Warnings),
    pane(Pane::Events),
    view("expectations", Pane::Expectations, View::Standard),
    NamedPane {
        name: "playbook",
        ..pane(Pane::Expectations)
    },
    view("producers", Pane::Expectations, View::Producers),
    pane(Pane::Ledger),
];

impl NamedPane {
    /// All names, in the order of the panes' digits.
    pub(crate) const NAMES: &[&str] = &{
        let mut names = [""; ALL.len()];
        let mut index = 0;
        while index < ALL.len() {
            names[index] = ALL[index].name;
            index += 1;
        }
        names
    };

    pub(crate) fn find(name: &str) -> Option<Self> {
        ALL.iter().copied().find(|it| it.name == name)
    }
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;

    #[test]
    fn a_scenario_names_a_pane_as_the_command_line_does() {
        for &pane in Pane::value_variants() {
            for name in pane.to_possible_value().unwrap().get_name_and_aliases() {
                assert_eq!(NamedPane::find(name).map(|it| it.pane), Some(pane));
            }
        }
    }
}
