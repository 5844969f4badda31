//! Picks a library incident by seed and difficulty level, for `kdrill rehearse` without a name.

pub(crate) mod record;

use crate::compact::{Sort, mix};
use crate::scenario::{Level, library};

/// The name of a library incident, drawn by `seed` among those of `level` (1 is the easiest).
/// It is `last` only if there is no other.
pub(crate) fn pick(seed: u64, level: Option<u8>, last: Option<&str>) -> Option<String> {
    let mut names = names(level);
    if 1 < names.len() {
        names.retain(|name| Some(name.as_str()) != last);
    }
    let count = names.len() as u64;
    // The same seed also varies the incident, so this draw is hashed to be independent of that.
    let index = mix(seed).checked_rem(count)? as usize;
    names.get(index).cloned()
}

/// `items` in an order that `seed` draws.
pub(crate) fn shuffle<T>(seed: u64, items: Vec<T>) -> Vec<T> {
    let draws = (0..).map(|index| mix(mix(seed).wrapping_add(index)));
    let mut drawn: Vec<_> = draws.zip(items).collect();
    drawn.stable_sort_by_key(|it| it.0);
    drawn.into_iter().map(|(_, item)| item).collect()
}

/// The name and level of each incident of `level`.
pub(crate) fn all(level: Option<u8>) -> impl Iterator<Item = (String, Option<u8>)> {
    let incidents = library::incidents().iter();
    let incidents = incidents.map(|entry| (entry.name.clone(), entry.level.map(number)));
    incidents.filter(move |it| level.is_none() || it.1 == level)
}

pub(crate) fn names(level: Option<u8>) -> Vec<String> {
    all(level).map(|(name, _)| name).collect()
}

const fn number(level: Level) -> u8 {
    match level {
        Level::Beginner => 1,
        Level::Intermediate => 2,
        Level::Advanced => 3,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::{Overrides, Source, open};

    #[test]
    fn picks_vary_by_seed_and_do_not_repeat_the_last_incident() {
        let drawn: std::collections::BTreeSet<_> =
            (0..40).filter_map(|seed| pick(seed, None, None)).collect();
        assert!(3 <= drawn.len() && drawn.len() <= library::incidents().len());
        let last = pick(7, None, None).unwrap();
        assert_ne!(pick(7, None, Some(&last)), Some(last));
    }

    #[test]
    fn every_incident_is_drawn_at_its_own_level_and_without_one() {
        for (name, level) in all(None) {
            for level in [None, level] {
                let mut drawn = (0..500).filter_map(|seed| pick(seed, level, None));
                assert!(drawn.any(|it| it == name), "{name} {level:?}");
            }
        }
    }

    #[test]
    fn a_picked_incident_has_the_requested_level() {
        for seed in 0..10 {
            let drawn = pick(seed, Some(1), None).unwrap();
            let scenario = open(Source::Embedded(drawn.clone()), &Overrides::default());
            assert_eq!(scenario.unwrap().level, Some(Level::Beginner), "{drawn}");
        }
    }
}
