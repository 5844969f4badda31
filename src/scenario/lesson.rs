//! A scenario's `[lesson]`: the measure that it is about, the changes that its end card suggests,
//! and the lesson that follows.

use crate::command::prompt::table::Change;
use crate::insight::verdict::expect::judge::gauge::GaugeSpec;

/// The least share by which `lowers` and `raises` change a value.
const CHANGE_MIN: f64 = 0.1;
/// The largest share by which `keeps` changes a value.
const DRIFT_MAX: f64 = 0.05;

/// Empty for a scenario without `[lesson]`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Lesson {
    /// The lesson's measure, and then those of single suggestions.
    pub(crate) measures: Vec<GaugeSpec>,
    pub(crate) suggestions: Vec<Suggestion>,
    /// The name of the library scenario that has the state before this lesson's change.
    pub(crate) before: Option<String>,
    /// The name of a library scenario.
    pub(crate) next: Option<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Suggestion {
    pub(crate) say: String,
    /// Paths of `--set` and their values.
    pub(crate) changes: Vec<Change>,
    pub(crate) promise: Promise,
    /// Whether its effect is an improvement.
    pub(crate) helps: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Promise {
    /// An index into [`Lesson::measures`].
    pub(crate) measure: usize,
    pub(crate) effect: Effect,
}

/// What a suggestion does to its measure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::EnumString, strum::VariantNames)]
#[strum(serialize_all = "lowercase")]
pub(crate) enum Effect {
    Removes,
    Lowers,
    Raises,
    Keeps,
}

impl Effect {
    /// A measure without a value shows no effect.
    pub(crate) fn is_shown_by(self, values: [Option<f64>; 2]) -> bool {
        let [Some(before), Some(after)] = values else {
            return false;
        };
        let least = CHANGE_MIN * before.abs();
        match self {
            Self::Removes => before > 0.0 && after <= 0.0,
            Self::Lowers => after < before && before - after >= least,
            Self::Raises => after > before && after - before >= least,
            Self::Keeps => (after - before).abs() <= DRIFT_MAX * before.abs(),
        }
    }

    /// Completes "expected it to".
    pub(crate) const fn verb(self) -> &'static str {
        match self {
            Self::Removes => "fall to 0",
            Self::Lowers => "fall",
            Self::Raises => "rise",
            Self::Keeps => "stay the same",
        }
    }
}

impl Suggestion {
    /// The `--set` arguments that apply the suggestion.
    pub(crate) fn overrides(&self) -> Vec<String> {
        overrides(&self.changes)
    }
}

/// The `--set` arguments for paths and their values.
pub(crate) fn overrides(changes: &[Change]) -> Vec<String> {
    changes
        .iter()
        .map(|(path, value)| format!("{path}={value}"))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_effect_holds_only_with_both_values_and_within_its_threshold() {
        let shows = |effect: Effect, before, after| effect.is_shown_by([Some(before), Some(after)]);
        assert!(shows(Effect::Lowers, 100.0, 90.0) && !shows(Effect::Lowers, 100.0, 91.0));
        assert!(shows(Effect::Raises, 0.0, 1.0) && !shows(Effect::Raises, 0.0, 0.0));
        assert!(shows(Effect::Keeps, 100.0, 105.0) && !shows(Effect::Keeps, 100.0, 94.0));
        assert!(shows(Effect::Removes, 3.0, 0.0) && !shows(Effect::Removes, 0.0, 0.0));
        assert!(!Effect::Removes.is_shown_by([Some(3.0), None]));
    }
}
