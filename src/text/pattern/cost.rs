//! Upper estimates of the work that a user's regular expression takes, for the work limit of a
//! prompt command, because the regex engines do not report it. A unit is about a nanosecond of a
//! release build.

use fancy_regex::{Assertion, Expr};

/// The cost of compiling any pattern, and of folding the case of a wide class.
const COMPILING: usize = 50_000;
const FOLDING: usize = 4_000_000;
/// The cost of compiling up to the size at which the `regex` crate gives up.
const LARGEST: usize = 65_000_000;

/// The cost of compiling a pattern with the `regex` crate, which has some syntax of its own.
pub(crate) fn compiling(pattern: &str) -> usize {
    match Expr::parse_tree(pattern) {
        Ok(tree) => Shape::of(&tree.expr).compiling,
        Err(_) => LARGEST + FOLDING * pattern.matches(['\\', '[']).count(),
    }
}

/// The properties of a pattern that determine its cost. Counted repetitions, such as `a{3}`, count
/// as written out.
#[derive(Default)]
pub(crate) struct Shape {
    /// The number of characters and classes.
    pub(crate) length: usize,
    /// The number of choices, each of which can double the states of a DFA, in quarters.
    choices: usize,
    /// The cost of compiling it.
    pub(crate) compiling: usize,
    /// The number of repetitions without an upper bound.
    pub(crate) loops: usize,
    /// The characters that those repetitions can match, as alternatives that each end with `|`.
    looped: String,
    /// Whether it needs the backtracking engine.
    pub(crate) backtracks: bool,
    /// The most loops that contain each other through a look-around, which rereads text.
    pub(crate) degree: u32,
}

impl Shape {
    pub(crate) fn of(expr: &Expr) -> Self {
        let mut shape = Self::default();
        shape.degree = shape.add(expr, 1, false);
        shape.compiling = shape.compiling.saturating_add(COMPILING);
        shape
    }

    /// The cost of reading a byte. With many choices, the DFA gives way to a slower engine.
    pub(crate) fn per_byte(&self) -> usize {
        let choices = self.choices / 4;
        (choices.saturating_mul(choices.min(64)) / 4).saturating_add(4)
    }

    /// A pattern for the longest texts that one loop can pass.
    pub(crate) fn runs(&self) -> String {
        format!("(?:{})+", self.looped.strip_suffix('|').unwrap_or_default())
    }

    /// Adds `copies` of an expression, and returns its degree.
    fn add(&mut self, expr: &Expr, copies: usize, is_looped: bool) -> u32 {
        let (quarters, compiling) = match expr {
            Expr::Repeat { child, lo, hi, .. } if *hi == usize::MAX => {
                self.loops = self.loops.saturating_add(copies);
                let degree = self.add(child, copies.saturating_mul(*lo.max(&1)), true);
                let rereads = child.has_descendant_or_self(|it| matches!(it, Expr::LookAround(..)));
                return (degree + u32::from(rereads)).max(1);
            }
            Expr::Repeat { child, hi, .. } => {
                return self.add(child, copies.saturating_mul(*hi.max(&1)), is_looped);
            }
            Expr::Literal { .. } => (if copies > 1 { 4 } else { 1 }, 1_000),
            Expr::Any { .. } => (4, 10_000),
            // Folding the case of a wide class visits each of its characters.
            Expr::Delegate { inner, casei: true } if is_wide(inner) => (4, FOLDING),
            Expr::Delegate { inner, .. } if is_wide(inner) => (4, 200_000),
            Expr::Delegate { .. } => (4, 20_000),
            _ => return self.add_children(expr, copies, is_looped),
        };
        for (sum, each) in [
            (&mut self.length, 1),
            (&mut self.choices, quarters),
            (&mut self.compiling, compiling),
        ] {
            *sum = sum.saturating_add(copies.saturating_mul(each));
        }
        if is_looped {
            expr.to_str(&mut self.looped, 0);
            self.looped.push('|');
        }
        0
    }

    fn add_children(&mut self, expr: &Expr, copies: usize, is_looped: bool) -> u32 {
        let mut degree = 0;
        // Repeating what matches no character takes time too.
        self.length = self
            .length
            .saturating_add(copies.saturating_sub(1).saturating_mul(10));
        match expr {
            Expr::Empty
            | Expr::Concat(_)
            | Expr::Alt(_)
            | Expr::Group(_)
            | Expr::Assertion(Assertion::StartText | Assertion::EndText) => {}
            Expr::Assertion(_) | Expr::LookAround(..) | Expr::AtomicGroup(_) | Expr::KeepOut => {
                self.backtracks = true;
            }
            // A back reference, for one, can pass any text.
            _ => {
                self.backtracks = true;
                degree = 1;
                self.loops = self.loops.saturating_add(1);
                self.looped.push_str("(?s:.)|");
            }
        }
        let children = expr.children_iter();
        children.fold(degree, |most, it| most.max(self.add(it, copies, is_looped)))
    }
}

/// Whether a class may have thousands of characters, unlike `[0-9]` and `\s`.
fn is_wide(class: &str) -> bool {
    let mut escapes = class.split('\\').skip(1);
    let has_complement = class.rfind("[^").is_some_and(|it| it > 0) || class.contains("[:^");
    has_complement
        || !class.is_ascii()
        || escapes.any(|it| it.starts_with(['w', 'W', 'S', 'D', 'p', 'P', 'x', 'u']))
}
