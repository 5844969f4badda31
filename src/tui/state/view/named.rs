//! The names by which scenarios and `--pane` choose a dashboard pane, or one view of a pane.

use super::View;
use crate::tui::state::pane::Pane;
use crate::tui::state::setting::meant;

/// The pane that a name stands for, and the view if the name implies one.
pub(crate) fn resolve(name: &str) -> Option<(Pane, Option<View>)> {
    let (pane, view) = match name {
        "buffers" => (Pane::Fill, View::Producers),
        "chart" => (Pane::Wait, View::Chart),
        "latency" => (Pane::Wait, View::Latency),
        "keys" => (Pane::Partitions, View::Keys),
        "heatmap" => (Pane::Partitions, View::HeatMap),
        "log" => (Pane::Markers, View::Log),
        "consumers" => (Pane::Markers, View::Consumers),
        "logs" => (Pane::Events, View::Logs),
        "producers" => (Pane::Expectations, View::Producers),
        "expectations" => (Pane::Expectations, View::Standard),
        _ => return Some((meant(name)?, None)),
    };
    Some((pane, Some(view)))
}

#[cfg(test)]
mod tests {
    use clap::ValueEnum;

    use super::*;
    use crate::scenario::view::{PANES, PRESETS, pane_digit};
    use crate::tui::state::preset::Preset;
    use crate::tui::state::settings::word;

    #[test]
    fn scenarios_can_name_every_pane_and_preset() {
        for name in PANES {
            let digit = resolve(name).map(|(pane, _)| pane.index() + 1);
            assert_eq!(digit, pane_digit(name), "{name}");
        }
        assert!(
            Pane::ALL
                .iter()
                .all(|it| PANES.contains(&word(it).as_str()))
        );
        let presets: Vec<_> = Preset::value_variants().iter().map(word).collect();
        assert_eq!(presets, PRESETS);
    }
}
