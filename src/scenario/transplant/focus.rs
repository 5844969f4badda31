//! Chooses which clients are simulated exactly (the focus) when an incident is applied to a large
//! scenario: the victim and a few healthy bystanders.

use toml::{Table, Value};

use crate::compact::Sort;
use crate::scenario::vary::Draws;
use crate::sim::config::focus::Service;

use super::{Host, Victims};

/// Healthy services that are exact too, so that the focus does not reveal the victim.
pub(crate) const BYSTANDERS: usize = 3;

/// Writes the focus into a combined scenario, in place of the host's own.
pub(super) fn apply(root: &mut Table, host: &Host, victims: &Victims) {
    let lists = [
        ("scenario", "focus", names(host, victims)),
        ("rehearsal", "services", victims.counted.clone()),
    ];
    for (table, key, list) in lists {
        if let Some(Value::Table(table)) = root.get_mut(table) {
            table.insert(key.to_owned(), list.into());
        }
    }
}

/// The value of `[scenario] focus`, in an order that reveals nothing; empty for an exact run.
/// Trials have no bystanders, which come in once [`Victims::counted`] is known.
fn names(host: &Host, victims: &Victims) -> Vec<String> {
    let focus = &host.loaded.config.focus;
    let (Some(named), Some(victim)) = (&host.focus, focus.service_of(victims.producer)) else {
        return Vec::new();
    };
    let rate = |it: &Service| host.producer_rate(it.first()) * it.producers.len() as f64;
    let mut others: Vec<_> = focus.services().iter().collect();
    others.retain(|it| *it != victim && !victims.counted.contains(&it.name) && rate(it) > 0.0);
    others.stable_sort_by(|a, b| rate(a).total_cmp(&rate(b)));
    // A busy bystander would cost more than the victim, but the victim must not always be the
    // busiest either.
    let lighter = others.partition_point(|it| rate(it) <= rate(victim));
    others.truncate((lighter + BYSTANDERS).max(others.len() / 2));
    let mut draws = Draws::new(victims.producer.0.into(), &victims.partition.to_string());
    let mut names = named.clone();
    names.push(victim.name.clone());
    let bystanders = if victims.counted.is_empty() {
        0
    } else {
        BYSTANDERS
    };
    for _ in 0..bystanders.min(others.len()) {
        let drawn = draws.below(others.len() as u64) as usize;
        names.push(others.swap_remove(drawn).name.clone());
    }
    names.stable_sort();
    names.dedup();
    names
}
