//! The dashboard's transaction markers pane: the transactions and the title for its `timeline`.

pub(crate) mod timeline;

use ratatui::text::{Line, Span};

use crate::compact::Sort;
use crate::kafka::transaction::{TransactionState, TransactionVersion};
use crate::sim::config::ClientConfig;
use crate::sim::view::TransactionView;
use crate::tui::scene::Scene;

fn transactions(scene: &Scene<'_>) -> Vec<TransactionView> {
    let mut transactions = scene.session.simulation().transactions();
    // Shorter ids first: `fares-2` comes before `fares-10`.
    transactions.stable_sort_by_key(|view| view.transactional_id.len());
    transactions
}

/// A remark if every transactional producer uses version 1, which bumps no epoch at a commit.
fn version(scene: &Scene<'_>) -> Option<Span<'static>> {
    let config = scene.config();
    let clients = config.producers.iter().map(|producer| &producer.client);
    let clients = clients.filter(|client| client.transactional_id().is_some());
    let mut java = clients.filter_map(ClientConfig::java);
    let is_one =
        java.all(|it| config.transactions.version.of_client(it.version) == TransactionVersion::One);
    let mut brokers = config.brokers.iter();
    let is_verified =
        scene.is_secret() || brokers.all(|it| it.settings.transactions.partition_verification);
    let writes = if is_verified {
        ""
    } else {
        ", writes not verified"
    };
    is_one.then(|| {
        scene
            .theme()
            .dim(format!("transaction version 1{writes}   "))
    })
}

/// How many transactions are open, and how many are hanging unless that is a secret.
fn title(scene: &Scene<'_>, transactions: &[TransactionView]) -> Line<'static> {
    let theme = scene.theme();
    let open = transactions
        .iter()
        .filter(|view| view.state.prepared().is_some() || view.state == TransactionState::Ongoing);
    let mut title = Line::from(match open.count() {
        0 => theme.dim("none open"),
        open => theme.plain(format!("{open} open")),
    });
    let hanging = scene.session.simulation().hanging_transactions();
    if hanging > 0 && !scene.is_secret() {
        title.push_span(Span::styled(
            format!(", {hanging} hanging"),
            theme.styles.tone.warn,
        ));
    }
    title
}
