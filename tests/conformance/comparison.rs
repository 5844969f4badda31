//! The result type of the conformance tests: the values of one case as recorded from real Kafka and
//! as simulated, each with its tolerance.

use std::fmt::Display;

/// The compared values of one recorded case.
#[derive(Clone, Debug)]
pub struct Comparison {
    /// `probe/case`, as recorded.
    pub case: String,
    /// The mechanism under test, as `docs/fidelity.md` names it.
    pub mechanism: &'static str,
    pub figures: Vec<Figure>,
    /// Simulation inputs that were fitted to the recording under comparison.
    pub calibration: Option<&'static str>,
}

/// One value, as recorded and as simulated.
#[derive(Clone, Debug)]
pub struct Figure {
    pub name: String,
    /// As recorded.
    pub real: Value,
    /// As simulated.
    pub simulated: Value,
    /// The allowed difference.
    pub tolerance: Tolerance,
}

/// A compared value.
#[derive(Clone, Debug, PartialEq)]
pub enum Value {
    /// A number.
    Number(f64),
    /// Text, which must match exactly.
    Text(String),
}

/// The allowed difference between a recorded and a simulated value, with its reason.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Tolerance {
    /// No difference.
    Exact,
    /// This fraction of the recorded value.
    Share(f64, &'static str),
    /// This amount, in the value's own unit.
    Absolute(f64, &'static str),
    /// The simulated value lies between these bounds, which enclose the recorded one.
    Range(f64, f64, &'static str),
}

impl Comparison {
    /// A comparison with no values yet.
    pub fn new(case: impl Into<String>, mechanism: &'static str) -> Self {
        Self {
            case: case.into(),
            mechanism,
            figures: Vec::new(),
            calibration: None,
        }
    }

    /// Labels the case as calibrated, and says which inputs were fitted.
    pub fn calibrated(mut self, inputs: &'static str) -> Self {
        self.calibration = Some(inputs);
        self
    }

    /// Adds a recorded and a simulated number.
    pub fn number(
        mut self,
        name: impl Into<String>,
        real: f64,
        simulated: f64,
        tolerance: Tolerance,
    ) -> Self {
        self.figures.push(Figure {
            name: name.into(),
            real: Value::Number(real),
            simulated: Value::Number(simulated),
            tolerance,
        });
        self
    }

    /// Adds two texts, which must be the same.
    pub fn text(
        mut self,
        name: impl Into<String>,
        real: impl Into<String>,
        simulated: impl Into<String>,
    ) -> Self {
        self.figures.push(Figure {
            name: name.into(),
            real: Value::Text(real.into()),
            simulated: Value::Text(simulated.into()),
            tolerance: Tolerance::Exact,
        });
        self
    }

    /// Adds two lists that must be equal. If they are not, the first difference is shown.
    pub fn list<T: Display>(self, name: &str, real: &[T], simulated: &[T]) -> Self {
        let text = |items: &[T]| items.iter().map(ToString::to_string).collect::<Vec<_>>();
        let real = text(real);
        let simulated = text(simulated);
        let length = real.len().max(simulated.len());
        let differs = (0..length).find(|&at| real.get(at) != simulated.get(at));
        let Some(at) = differs else {
            let all = format!("{length} equal items");
            return self.text(name, all.clone(), all);
        };
        let shown = |items: &[String]| {
            let item = items.get(at).map_or("nothing", String::as_str);
            format!("{item} (number {at} of {})", items.len())
        };
        self.text(name, shown(&real), shown(&simulated))
    }

    /// The values outside their tolerance.
    pub fn differences(&self) -> impl Iterator<Item = &Figure> {
        self.figures.iter().filter(|figure| !figure.holds())
    }

    /// Whether there is at least one value, and all are within tolerance.
    pub fn holds(&self) -> bool {
        !self.figures.is_empty() && self.differences().next().is_none()
    }
}

impl Figure {
    /// The difference as a fraction of the tolerance: up to 1 passes.
    pub fn strain(&self) -> f64 {
        match (&self.real, &self.simulated, self.tolerance) {
            (Value::Number(real), Value::Number(simulated), tolerance) => {
                let apart = (real - simulated).abs();
                let allowed = match tolerance {
                    Tolerance::Exact => 0.0,
                    Tolerance::Share(share, _) => real.abs() * share,
                    Tolerance::Absolute(most, _) => most,
                    Tolerance::Range(low, ..) if simulated < real => (real - low).max(0.0),
                    Tolerance::Range(_, high, _) => (high - real).max(0.0),
                };
                if apart == 0.0 { 0.0 } else { apart / allowed }
            }
            (real, simulated, _) if real == simulated => 0.0,
            _ => f64::INFINITY,
        }
    }

    /// Whether the difference is within a tolerance that does not also accept zero.
    pub fn holds(&self) -> bool {
        self.strain() <= 1.0 && !self.accepts_zero()
    }

    /// Whether the tolerance is so wide that a simulated zero would match a nonzero recording.
    pub fn accepts_zero(&self) -> bool {
        let zero = Self {
            simulated: Value::Number(0.0),
            ..self.clone()
        };
        zero.real != zero.simulated && zero.strain() <= 1.0
    }

    /// The difference, formatted for display.
    pub fn difference(&self) -> String {
        match (&self.real, &self.simulated) {
            (real, simulated) if real == simulated => "none".to_string(),
            (Value::Number(real), Value::Number(simulated)) if *real != 0.0 => {
                format!("{:+.2}%", (simulated - real) / real.abs() * 100.0)
            }
            (Value::Number(real), Value::Number(simulated)) => format!("{:+}", simulated - real),
            _ => "differs".to_string(),
        }
    }
}

impl Display for Value {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Number(number) if number.fract() == 0.0 => write!(out, "{number}"),
            Self::Number(number) => write!(out, "{number:.4}"),
            Self::Text(text) => out.write_str(text),
        }
    }
}

/// The median of the runs, and their range as a fraction of it.
pub fn median_and_spread(mut runs: Vec<f64>) -> (f64, f64) {
    runs.sort_by(f64::total_cmp);
    let median = runs[runs.len() / 2];
    (median, (runs[runs.len() - 1] - runs[0]) / median.abs())
}

/// The smallest and largest value.
pub fn range(runs: &[f64]) -> (f64, f64) {
    runs.iter()
        .fold((f64::INFINITY, f64::NEG_INFINITY), |(low, high), run| {
            (low.min(*run), high.max(*run))
        })
}

/// The values of a recording's repeated runs.
pub fn runs(real: &serde_json::Value) -> Vec<f64> {
    let runs = real["runs"].as_array().or(real.as_array());
    runs.into_iter()
        .flatten()
        .filter_map(serde_json::Value::as_f64)
        .collect()
}

#[test]
fn a_tolerance_that_accepts_zero_fails_even_for_equal_values() {
    let holds = |simulated, tolerance| {
        Comparison::new("a/b", "")
            .number("", 14.0, simulated, tolerance)
            .holds()
    };
    assert!(!holds(14.0, Tolerance::Absolute(15.0, "")));
    assert!(!holds(14.0, Tolerance::Share(1.0, "")));
    assert!(!holds(14.0, Tolerance::Range(0.0, 20.0, "")));
    let range = Tolerance::Range(12.0, 20.0, "");
    assert_eq!(
        [11.0, 12.0, 20.0, 21.0, f64::NAN].map(|value| holds(value, range)),
        [false, true, true, false, false]
    );
}
