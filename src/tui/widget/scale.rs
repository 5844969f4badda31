//! Round values for the top of a scale.

/// The smallest power of two that is at least `bytes`, and at least 2.
pub(crate) fn bytes_top(bytes: f64) -> f64 {
    let top = (bytes.ceil() as u64).max(2).checked_next_power_of_two();
    top.map_or(bytes, |top| top as f64)
}

/// The smallest round number that is at least `value`.
pub(crate) fn nice_top(value: f64) -> f64 {
    if !value.is_finite() || value <= 0.0 {
        return 1.0;
    }
    let mut scale = 1.0;
    while scale < value {
        scale *= 10.0;
    }
    while scale >= value * 10.0 {
        scale /= 10.0;
    }
    let steps = [0.1, 0.12, 0.15, 0.2, 0.25, 0.3, 0.4, 0.5, 0.6, 0.8, 1.0];
    steps
        .iter()
        .map(|step| step * scale)
        .find(|top| *top >= value * 0.999_999)
        .unwrap_or(scale)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_top_of_an_axis_is_round_and_never_too_low() {
        assert!((nice_top(0.41) - 0.5).abs() < 1e-9);
        assert!((nice_top(1.0) - 1.0).abs() < 1e-9);
        assert!((nice_top(1.07) - 1.2).abs() < 1e-9);
        for value in [1e-6, 0.003, 0.7, 12.0, 33_554_432.0] {
            let top = nice_top(value);
            assert!(top >= value * 0.999 && top <= value * 2.1, "{value} {top}");
        }
        assert!((nice_top(f64::NAN) - 1.0).abs() < 1e-9);
    }
}
