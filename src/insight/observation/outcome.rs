//! The harmful outcomes of a record, and their names in `no` lists, ledger metrics, comparisons and
//! the fault suite. Each name of an outcome is accepted wherever a user writes one.

use strum::VariantArray;

use crate::insight::observation::measure::Measure;
use crate::text::strings::{listed, nearest};

/// Converts to its keyword, which is its usual name in a `no` list.
#[derive(
    Clone,
    Copy,
    Debug,
    PartialEq,
    Eq,
    PartialOrd,
    Ord,
    strum::IntoStaticStr,
    strum::VariantNames,
    VariantArray,
)]
#[strum(serialize_all = "kebab-case")]
pub(crate) enum RecordOutcome {
    AcknowledgedLoss,
    /// A client's own retry was stored twice.
    Duplicate,
    Reorder,
    SplitKey,
    OutOfOrderRead,
    FailedPresent,
    Unwritten,
    OpenTransaction,
    Aborted,
    /// The application sent a stored record again.
    Repeat,
    Failed,
    Refused,
    Abandoned,
    /// A consumer group passed over it without reading it.
    Skipped,
}

/// One row of the vocabulary.
pub(crate) struct Terms {
    /// Follows a count: "3 acknowledged but lost".
    pub(crate) description: &'static str,
    /// The name of its count after `ledger.` in a metric path.
    pub(crate) ledger: Option<&'static str>,
    pub(in crate::insight) measure: Option<Measure>,
}

impl RecordOutcome {
    #[rustfmt::skip]
    pub(crate) fn terms(self) -> Terms {
        use Measure as M;
        let row = |description, ledger, measure| Terms { description, ledger, measure };
        match self {
            Self::AcknowledgedLoss =>
                row("acknowledged but lost", Some("records-lost-acknowledged"), Some(M::Lost)),
            Self::Duplicate => row("duplicated", Some("records-duplicated"), Some(M::Duplicated)),
            Self::Reorder => row("reordered", Some("records-reordered"), Some(M::Reordered)),
            Self::SplitKey => row("split keys", None, Some(M::SplitKeys)),
            Self::OutOfOrderRead => row("read out of order", None, Some(M::OutOfOrder)),
            Self::FailedPresent => row("failed but written", Some("records-failed-present"), None),
            Self::Unwritten => row("sent but never written", None, None),
            Self::OpenTransaction => row("left in an open transaction", None, None),
            Self::Aborted => row("aborted", None, Some(M::Aborted)),
            Self::Repeat => row("stored again with the same key and value", None, None),
            Self::Failed => row("failed", Some("records-failed"), Some(M::Failed)),
            Self::Refused => row("refused and dropped", Some("records-refused"), Some(M::Dropped)),
            Self::Abandoned => row("abandoned", Some("records-abandoned"), Some(M::Abandoned)),
            Self::Skipped => row("skipped by consumers", None, Some(M::OffsetsSkipped)),
        }
    }

    /// Whether a record can get it merely by waiting too long, in a producer or to be read.
    pub(crate) const fn follows_from_waiting(self) -> bool {
        use RecordOutcome as O;
        matches!(
            self,
            O::Failed
                | O::FailedPresent
                | O::Refused
                | O::Unwritten
                | O::Abandoned
                | O::Aborted
                | O::Skipped
        )
    }

    pub(crate) fn keyword(self) -> &'static str {
        self.into()
    }

    /// The `kind` of a finding in the fault suite's JSON report.
    pub(crate) fn suite_kind(self) -> &'static str {
        match self {
            Self::Reorder => Measure::Reordered.label(),
            _ => self.keyword(),
        }
    }

    /// Its keyword, ledger metric, and label and JSON key in a comparison. Some may be equal.
    pub(crate) fn spellings(self) -> impl Iterator<Item = &'static str> {
        let terms = self.terms();
        let all = [
            Some(self.keyword()),
            terms.ledger,
            terms.measure.map(Measure::label),
            terms.measure.map(Measure::key),
        ];
        all.into_iter().flatten()
    }

    /// The outcome with this spelling, in any case and with `-`, `_` or a space between words.
    pub(crate) fn named(name: &str) -> Option<Self> {
        let name = normalized(name);
        let mut all = Self::VARIANTS.iter().copied();
        all.find(|outcome| outcome.spellings().any(|it| normalized(it) == name))
    }

    /// The outcome that an unknown name probably means.
    pub(crate) fn suggested(name: &str) -> Option<Self> {
        // The prefix that many names share would make all of them similar.
        let name = normalized(name);
        let name = name.trim_start_matches("records-");
        let all = || Self::VARIANTS.iter().copied();
        let near = nearest(name, all().flat_map(Self::spellings));
        // Short words such as `acked` and `failed` differ in few letters.
        let near = near.filter(|it| strsim::osa_distance(it, name) <= 1 + name.len() / 8);
        let related = match name {
            "failed-absent" | "abandoned-absent" | "missing" => Some(Self::Unwritten),
            "reordering" | "out-of-order" => Some(Self::Reorder),
            "data-loss" => Some(Self::AcknowledgedLoss),
            _ => all().find(|it| normalized(it.terms().description) == name),
        };
        related
            .or_else(|| Self::named(name))
            .or_else(|| Self::named(near?))
            .or_else(|| name.split('-').find_map(Self::named))
    }

    /// The outcomes that raise a metric or a count of events with this name.
    pub(crate) fn counted_by(name: &str) -> Vec<Self> {
        match name {
            "record-error-total" | "record-error-rate" => vec![Self::Failed, Self::Refused],
            "kdrill-records-failed" | "batch-failed" | "unassigned-failed" => vec![Self::Failed],
            "buffer-exhausted-total"
            | "buffer-exhausted-rate"
            | "kdrill-refusals"
            | "record-refused" => vec![Self::Refused],
            "kdrill-aborts" => vec![Self::Aborted],
            // The ledger also counts the parts of an outcome, such as `records-failed-absent`.
            _ => {
                let is_part = |it: &Self| it.terms().ledger.is_some_and(|it| name.starts_with(it));
                Vec::from_iter(Self::VARIANTS.iter().copied().find(is_part))
            }
        }
    }

    /// The generated name of a `no` list: `no duplicate or reorder`.
    pub(crate) fn describe(items: &[Self]) -> String {
        let names: Vec<&str> = items.iter().map(Into::into).collect();
        format!("no {}", listed(&names, "or"))
    }
}

fn normalized(name: &str) -> String {
    name.to_ascii_lowercase().replace(['_', ' '], "-")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_name_suggests_its_own_outcome_or_none() {
        for (name, keyword) in [
            ("records-lost", Some("acknowledged-loss")),
            ("duplicates", Some("duplicate")),
            ("failed but written", Some("failed-present")),
            ("records-failed-absent", Some("unwritten")),
            ("acked", None),
        ] {
            assert_eq!(
                RecordOutcome::suggested(name).map(RecordOutcome::keyword),
                keyword,
                "{name}"
            );
        }
    }

    #[test]
    fn every_spelling_names_only_its_own_outcome() {
        for &outcome in RecordOutcome::VARIANTS {
            for name in outcome.spellings().chain([outcome.suite_kind()]) {
                assert_eq!(RecordOutcome::named(name), Some(outcome), "{name}");
            }
        }
    }
}
