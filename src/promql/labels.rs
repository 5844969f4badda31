//! Prometheus label sets for the `PromQL` engine. Grouping and matching compare 64-bit hashes, and
//! removing a label only hides it, without copying.

use std::cmp::Ordering;
use std::fmt;
use std::sync::Arc;

use crate::compact::{Sort, mix};

pub(super) const NAME: &str = "__name__";
pub(super) const NAME_KEY: u64 = key(NAME);

/// The hash of a label's name.
#[inline]
pub(super) const fn key(name: &str) -> u64 {
    hash(0, name)
}

const fn hash(seed: u64, text: &str) -> u64 {
    let mut state = mix(seed ^ text.len() as u64);
    let mut bytes = text.as_bytes();
    while let Some((word, rest)) = bytes.split_first_chunk() {
        state = mix(state ^ u64::from_le_bytes(*word));
        bytes = rest;
    }
    let mut word = 0;
    while let [byte, rest @ ..] = bytes {
        word = word << 8 | *byte as u64;
        bytes = rest;
    }
    mix(state ^ word)
}

/// What [`Labels::name_id`] returns for a metric of this name.
pub(super) fn name_id(name: &str) -> u64 {
    hash(NAME_KEY, name)
}

pub(super) fn is_label_name(text: &str) -> bool {
    super::pattern!("^[a-zA-Z_][a-zA-Z0-9_]*$").is_match(text)
}

struct Pair {
    key: u64,
    /// The hash of name and value.
    id: u64,
    /// Where the name starts, the value starts and the value ends in the text.
    bounds: [u32; 3],
}

struct Set {
    text: String,
    pairs: Box<[Pair]>,
    /// The position and id of `__name__`.
    name: Option<(usize, u64)>,
}

/// The labels of a series, sorted by name and including `__name__`.
#[derive(Clone)]
pub(crate) struct Labels {
    set: Arc<Set>,
    /// A bit mask of the removed labels among the first 64 pairs.
    hidden: u64,
    /// The sum of the visible pairs' ids.
    id: u64,
}

impl Labels {
    /// The last value of a repeated name wins, and an empty value means no label.
    pub(crate) fn new<'a>(labels: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let mut labels: Vec<_> = labels.into_iter().collect();
        labels.reverse();
        labels.stable_sort_by_key(|(name, _)| *name);
        labels.dedup_by_key(|(name, _)| *name);
        labels.retain(|(_, value)| !value.is_empty());
        let mut text = String::with_capacity(labels.iter().map(|it| it.0.len() + it.1.len()).sum());
        let pair = |(name, value): &(&str, &str)| {
            let start = text.len();
            let key = key(name);
            text.extend([*name, *value]);
            Pair {
                key,
                id: hash(key, value),
                bounds: [start, start + name.len(), text.len()].map(|it| it as u32),
            }
        };
        let pairs: Box<[Pair]> = labels.iter().map(pair).collect();
        let name = pairs.iter().position(|it| it.key == NAME_KEY);
        let name = name.map(|at| (at, pairs[at].id));
        Self {
            id: pairs.iter().fold(0, |sum, it| sum.wrapping_add(it.id)),
            hidden: 0,
            set: Arc::new(Set { text, pairs, name }),
        }
    }

    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        self.find(key(name)).map(|pair| self.text(pair).1)
    }

    pub(crate) fn name(&self) -> Option<&str> {
        self.get(NAME)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.pairs().map(|pair| self.text(pair))
    }

    /// The memory that the set takes, including its hidden labels.
    pub(crate) fn bytes(&self) -> usize {
        // Fixed sizes, so that limits are the same on every platform.
        96 + self.set.text.len() + 32 * self.set.pairs.len()
    }

    /// A hash of all labels.
    pub(super) fn id(&self) -> u64 {
        self.id
    }

    /// A hash of the metric name, or zero.
    pub(super) fn name_id(&self) -> u64 {
        let name = self.set.name.filter(|(at, _)| self.shows(*at));
        name.map_or(0, |(_, id)| id)
    }

    /// A hash of one label's name and value, or zero.
    pub(super) fn label_id(&self, key: u64) -> u64 {
        self.find(key).map_or(0, |pair| pair.id)
    }

    /// The id that [`Self::retain`] would leave.
    #[inline]
    pub(super) fn id_of(&self, keeps: impl Fn(u64) -> bool) -> u64 {
        let kept = self.pairs().filter(|pair| keeps(pair.key));
        kept.fold(0, |sum, pair| sum.wrapping_add(pair.id))
    }

    /// Keeps the labels whose [`key`] is accepted.
    pub(super) fn retain(&mut self, keeps: impl Fn(u64) -> bool) {
        if self.set.pairs.len() > u64::BITS as usize {
            *self = Self::new(self.iter().filter(|(name, _)| keeps(key(name))));
            return;
        }
        for (at, pair) in self.set.pairs.iter().enumerate() {
            if self.shows(at) && !keeps(pair.key) {
                self.hidden |= 1 << at;
                self.id = self.id.wrapping_sub(pair.id);
            }
        }
    }

    pub(super) fn drop_name(&mut self) {
        match self.set.name {
            Some((at @ ..64, id)) if self.shows(at) => {
                self.hidden |= 1 << at;
                self.id = self.id.wrapping_sub(id);
            }
            Some((64.., _)) => self.retain(|key| key != NAME_KEY),
            _ => {}
        }
    }

    /// Sets labels, or removes those with an empty value.
    pub(super) fn with<'a>(&'a self, more: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        Self::new(self.iter().chain(more))
    }

    fn shows(&self, at: usize) -> bool {
        at >= u64::BITS as usize || self.hidden >> at & 1 == 0
    }

    fn pairs(&self) -> impl Iterator<Item = &Pair> {
        let pairs = self.set.pairs.iter().enumerate();
        pairs.filter_map(|(at, pair)| self.shows(at).then_some(pair))
    }

    fn find(&self, key: u64) -> Option<&Pair> {
        let at = self.set.pairs.iter().position(|pair| pair.key == key)?;
        self.shows(at).then(|| &self.set.pairs[at])
    }

    fn text(&self, pair: &Pair) -> (&str, &str) {
        let [start, middle, end] = pair.bounds;
        let start = start as usize;
        let middle = middle as usize;
        let end = end as usize;
        (&self.set.text[start..middle], &self.set.text[middle..end])
    }
}

impl PartialEq for Labels {
    fn eq(&self, other: &Self) -> bool {
        self.id == other.id && self.iter().eq(other.iter())
    }
}

impl Eq for Labels {}

impl Ord for Labels {
    fn cmp(&self, other: &Self) -> Ordering {
        self.iter().cmp(other.iter())
    }
}

impl PartialOrd for Labels {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Labels {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let others = self.iter().filter(|(name, _)| *name != NAME);
        let others: Vec<_> = others.map(|it| format!("{}={:?}", it.0, it.1)).collect();
        match self.name() {
            Some(name) if others.is_empty() => f.write_str(name),
            name => write!(f, "{}{{{}}}", name.unwrap_or(""), others.join(",")),
        }
    }
}

impl fmt::Debug for Labels {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
