//! The `--focus` and `--exact` options, which choose the clients that are simulated exactly. They
//! are shorthand for `--set scenario.focus=…`, so a restarted or saved run keeps them.

use clap::Args;

use crate::scenario::focus_override;

/// The name that stands for the victims of an incident that `--on` or `--variant` applies.
pub(crate) const VICTIMS: &str = "victims";

#[derive(Clone, Debug, Default, Args)]
pub(crate) struct FocusOptions {
    /// Simulate only these services and their consumers exactly; the others only load the brokers.
    #[arg(long, value_name = "NAME", value_delimiter = ',')]
    pub(crate) focus: Vec<String>,
    /// Simulate every client exactly, whatever the scenario's focus.
    #[arg(long, conflicts_with = "focus")]
    pub(crate) exact: bool,
}

impl FocusOptions {
    pub(crate) const fn is_given(&self) -> bool {
        self.exact || !self.focus.is_empty()
    }

    /// The equivalent values of `--set`.
    pub(crate) fn overrides(&self) -> Vec<String> {
        Vec::from_iter(self.is_given().then(|| focus_override(&self.focus)))
    }
}
