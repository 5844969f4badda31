//! The dashboard's transaction markers pane: the transactions and the title for its `timeline`.

pub(crate) mod timeline;

use ratatui::text::{Line, Span};

use crate::compact::Sort;
use crate::kafka::transaction::{TransactionState, TransactionVersion};
use crate::sim::config::{ClientConfig, Config};
use crate::sim::view::TransactionView;
use crate::tui::scene::Scene;
use crate::tui::style::theme::Theme;

/// The text shown if no producer is transactional.
const NONE: &str = "no transactional producers";

fn transactions(scene: &Scene<'_>) -> Vec<TransactionView> {
    if !scene.config().is_transactional() {
        return Vec::new();
    }
    let mut transactions = scene.session.simulation().transactions();
    // Shorter ids first: `fares-2` comes before `fares-10`.
    transactions.stable_sort_by_key(|view| view.transactional_id.len());
    transactions
}

/// How many transactions are open, and how many are hanging unless that is a secret.
fn counts(scene: &Scene<'_>, transactions: &[TransactionView]) -> (usize, usize) {
    if !scene.config().is_transactional() {
        return (0, 0);
    }
    let open = transactions
        .iter()
        .filter(|view| view.state.prepared().is_some() || view.state == TransactionState::Ongoing);
    let hanging = (!scene.is_secret()).then(|| scene.session.simulation().hanging_transactions());
    (open.count(), hanging.unwrap_or(0))
}

/// Whether every transactional producer uses version 1, which bumps no epoch at a commit.
fn uses_version_1(config: &Config) -> bool {
    let clients = config.producers.iter().map(|producer| &producer.client);
    let mut clients = clients.filter(|client| client.transactional_id().is_some());
    clients.all(|client| match client {
        ClientConfig::Java(java) => {
            config.transactions.version.of_client(java.version) == TransactionVersion::One
        }
        ClientConfig::Rdkafka(_) => true,
    })
}

fn title(theme: &Theme, counts: Option<(usize, usize)>) -> Line<'static> {
    let styles = theme.styles;
    let Some((open, hanging)) = counts else {
        return Line::from(Span::styled("none", styles.text.dim));
    };
    let open = match open {
        0 => Span::styled("none open", styles.text.dim),
        open => Span::styled(format!("{open} open"), styles.text.plain),
    };
    let hanging = (hanging > 0).then(|| {
        let text = format!(", {hanging} hanging");
        Span::styled(text, styles.tone.warn)
    });
    [Some(open), hanging].into_iter().flatten().collect()
}
