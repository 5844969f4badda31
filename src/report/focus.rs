//! The report section for a run with `--focus`: which services and consumer groups were fully
//! simulated, and which only loaded the brokers.

use serde::Serialize;

use crate::sim::Simulation;
use crate::text::strings::{escaped, listed};

#[derive(Clone, Debug, Serialize)]
pub(crate) struct FocusSummary {
    exact: Clients,
    /// Background clients, which load the brokers but have no metrics or record outcomes.
    not_simulated: Clients,
}

#[derive(Clone, Debug, Serialize)]
struct Clients {
    services: Vec<String>,
    groups: Vec<String>,
}

impl FocusSummary {
    /// `None` if all clients are fully simulated.
    pub(crate) fn of(simulation: &Simulation) -> Option<Self> {
        let clients = |is_exact| {
            let names = simulation.focus().names(is_exact, simulation.config());
            let [services, groups] = names.map(|it| it.into_iter().map(str::to_owned).collect());
            Clients { services, groups }
        };
        simulation.focus().is_partial().then(|| Self {
            exact: clients(true),
            not_simulated: clients(false),
        })
    }

    pub(crate) fn text(&self) -> String {
        let exact = self.exact.services.iter().chain(&self.exact.groups);
        let exact: Vec<_> = exact.map(String::as_str).collect();
        let others = self.not_simulated.services.len() + self.not_simulated.groups.len();
        format!(
            "focus: {}. Other services and groups ({others}) only load the brokers; their client \
             metrics and record outcomes are not simulated",
            escaped(&listed(&exact, "and")),
        )
    }
}
