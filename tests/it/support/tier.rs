//! Divides a grid of cases between `cargo test` and a module's `slow` tests.

/// One of two parts of a grid, which together contain each case once.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Tier {
    Sample,
    Rest,
}

impl Tier {
    /// This part of `cases`. The sample is the first case and every `stride`th after it.
    pub fn select<T>(self, cases: impl IntoIterator<Item = T>, stride: usize) -> Vec<T> {
        let selected: Vec<_> = (0..)
            .zip(cases)
            .filter(|(index, _)| (index % stride == 0) == (self == Self::Sample))
            .map(|(_, case)| case)
            .collect();
        assert!(!selected.is_empty(), "{self:?} has no case");
        selected
    }
}

#[test]
fn the_sample_and_the_rest_contain_each_case_once() {
    assert_eq!(Tier::Sample.select(1..=7, 3), [1, 4, 7]);
    assert_eq!(Tier::Rest.select(1..=7, 3), [2, 3, 5, 6]);
}
