//! The smaller fixes within a fix: each of its settings alone, or all but those of one remedy or
//! one subject.

use super::Fix;
use crate::compact::push_new;
use crate::scenario::document::Document;

/// The kinds of tables of which a fix may change more than it needs to.
const SUBJECT_KINDS: [&str; 3] = ["producer", "topic", "link"];

impl Fix {
    /// This fix with the changes whose path `is_kept`.
    pub(super) fn only(&self, is_kept: impl Fn(&str) -> bool) -> Self {
        let mut fix = self.clone();
        fix.changes.retain(|(path, _)| is_kept(path));
        fix.shown.retain(|it| is_kept(&it.path));
        fix.capacities.retain(|it| is_kept(&it.path));
        fix
    }

    /// One fix for each setting of a single remedy that has several.
    pub(crate) fn parts(&self) -> Vec<Self> {
        let mut suffixes = Vec::new();
        for shown in self.shown.iter().filter(|it| it.is_setting()) {
            push_new(&mut suffixes, format!(".config.{}", shown.key));
        }
        if suffixes.len() < 2 || self.remedies.len() > 1 {
            return Vec::new();
        }

        let parts = suffixes
            .iter()
            .map(|suffix| self.only(|path| path.ends_with(suffix)));
        parts.filter(|it| !it.changes.is_empty()).collect()
    }

    /// The number of fixes that it was joined from; 0 for a single one.
    pub(crate) const fn joined_count(&self) -> usize {
        self.joined.len()
    }

    /// This fix without one of those; `None` if that is all that is left, or is more than changes.
    pub(crate) fn without_joined(&self, index: usize) -> Option<Self> {
        let mut others = self.joined.clone();
        let (remedies, paths) = others.remove(index);
        let is_shared = |path: &str| {
            others
                .iter()
                .any(|(_, own)| own.iter().any(|it| it == path))
        };
        let mut fix = self.only(|path| is_shared(path) || paths.iter().all(|it| it != path));

        fix.remedies
            .retain(|it| !remedies.contains(it) || others.iter().any(|(own, _)| own.contains(it)));
        fix.joined = others;
        (!paths.is_empty() && !fix.joined.is_empty() && self.suggestion.is_none()).then_some(fix)
    }

    /// The tables that it changes beside others of their kind, such as `producer.web`.
    pub(crate) fn subjects(&self, document: &Document) -> Vec<String> {
        let mut subjects = Vec::new();
        for kind in SUBJECT_KINDS {
            let mut tables = Vec::new();
            for (path, _) in &self.changes {
                if let Some((_, rest)) = path.split_once('.').filter(|it| it.0 == kind)
                    && let Some((name, _)) = document.split_name(kind, rest)
                {
                    push_new(&mut tables, format!("{kind}.{name}"));
                }
            }
            if tables.len() > 1 {
                subjects.extend(tables);
            }
        }
        subjects
    }

    /// This fix without the changes to one of its [`Fix::subjects`].
    pub(crate) fn without_subject(&self, table: &str) -> Self {
        let prefix = format!("{table}.");
        self.only(|path| !path.starts_with(&prefix))
    }

    /// Whether both make the same changes, in any order.
    pub(crate) fn has_changes_of(&self, other: &Self) -> bool {
        self.omitted == other.omitted
            && self.changes.len() == other.changes.len()
            && self.changes.iter().all(|it| other.changes.contains(it))
    }
}
