//! Hints for the `query` command: suggests Prometheus series names, and flags misleading results.

use crate::compact::Sort;
use crate::insight::observation::exposition::{Family, Profile};
use crate::insight::observation::metrics::registry::{Attribute, Origin};
use crate::text::strings::{listed, nearest};

/// The prefixes of exporters that real clusters have.
const EXPORTERS: &str = "container jvm kafka kube kubelet node process zookeeper";
const SUGGESTIONS_MAX: usize = 3;

/// The error message for a series that is not in `known`, with similar names.
pub(super) fn unknown(name: &str, known: &[&str]) -> String {
    let lower = name.to_lowercase();
    let words: Vec<_> = lower.split('_').filter(|it| !it.is_empty()).collect();
    let shared = |other: &str| {
        let other = other.to_lowercase();
        words.iter().filter(|it| other.contains(**it)).count()
    };
    let most = known.iter().map(|it| shared(it)).max().unwrap_or(0);
    let mut similar = known.to_vec();
    similar.retain(|it| shared(it) == most && most * 2 >= words.len().max(1));
    similar.stable_sort_by_key(|it| it.len());
    similar.truncate(SUGGESTIONS_MAX);
    let is_typo = |it: &&str| strsim::damerau_levenshtein(it, name) <= 2;
    let typo = nearest(name, known.iter().copied()).filter(is_typo);
    let similar = typo.map_or(similar, |it| vec![it]);
    let quoted: Vec<_> = similar.iter().map(|it| format!("`{it}`")).collect();
    let names = listed(&quoted.iter().map(String::as_str).collect::<Vec<_>>(), "or");
    if typo.is_some() || most == words.len() && most > 0 {
        return format!("unknown series `{name}`; did you mean {names}?");
    }
    let rest = if similar.is_empty() {
        String::new()
    } else {
        format!("; try {names}")
    };
    if EXPORTERS.split(' ').any(|it| words.first() == Some(&it)) {
        return format!("the series `{name}` is not simulated{rest}");
    }
    format!("unknown series `{name}`{rest}")
}

/// A note for a total whose name suggests a rate or a share.
pub(super) fn total_note(name: &str, profile: Profile) -> Option<String> {
    let families = profile.catalog().iter().filter(|it| it.name == name);
    let definitions: Vec<_> = families.map(Family::definition).collect();
    let [definition] = definitions[..] else {
        return None;
    };
    let is_total = matches!(definition.origin, Origin::Bean(_, Attribute::Count));
    let scale = match definition.unit {
        crate::kafka::metric_name::MetricUnit::Nanoseconds => " / 1e9",
        _ => "",
    };
    (is_total && !name.ends_with("_total")).then(|| {
        format!("note: this is a total since the process started; use `rate({name}[1m]){scale}`\n")
    })
}
