//! The rows of panes that each dashboard preset shows, which the configuration file can replace.

use crate::command::screen::pane::Pane;
use crate::command::screen::preset::Preset;
use crate::compact::{Sort, SortedMap};

/// The panes of each preset, as rows from the top. One without rows shows all panes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Layouts(SortedMap<Preset, Vec<Vec<Pane>>>);

impl Default for Layouts {
    fn default() -> Self {
        use Pane::{
            Cluster, Events, Expectations, Fill, Ledger, Markers, Partitions, Wait, Warnings,
        };
        Self(SortedMap::from_iter([
            (
                Preset::Producer,
                vec![vec![Fill, Wait], vec![Ledger], vec![Warnings, Events]],
            ),
            (
                Preset::Partitions,
                vec![vec![Partitions], vec![Markers, Warnings, Cluster]],
            ),
            (
                Preset::Transactions,
                vec![vec![Markers], vec![Events], vec![Partitions, Warnings]],
            ),
            (
                Preset::Cluster,
                vec![vec![Cluster], vec![Partitions, Events]],
            ),
            (
                Preset::Rehearsal,
                vec![vec![Expectations, Cluster], vec![Partitions, Events]],
            ),
        ]))
    }
}

impl Layouts {
    /// The rows of a preset: at least one, and none of them empty.
    pub fn rows(&self, preset: Preset) -> Option<&[Vec<Pane>]> {
        self.0.get(&preset).map(Vec::as_slice)
    }

    /// A preset's panes, in Tab order.
    pub fn panes(&self, preset: Preset) -> Vec<Pane> {
        self.rows(preset)
            .map_or_else(|| Pane::ALL.to_vec(), <[_]>::concat)
    }

    /// Replaces a preset's rows. Fails if there are none, one is empty or a pane is repeated.
    pub fn set(&mut self, preset: Preset, rows: Vec<Vec<Pane>>) -> Result<(), &'static str> {
        if rows.is_empty() || rows.iter().any(Vec::is_empty) {
            return Err("a preset needs a pane in every row");
        }
        let mut panes = rows.concat();
        panes.stable_sort();
        if panes.windows(2).any(|pair| pair[0] == pair[1]) {
            return Err("a pane can appear only once in a preset");
        }
        self.0.insert(preset, rows);
        Ok(())
    }
}
