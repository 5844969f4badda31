//! The trend of a fluid queue, whose true behaviour follows from its load and its capacity.

use super::*;

const RATES: [f64; 3] = [20.0, 300.0, 20_000.0];

fn calm(seconds: f64) -> Calm {
    Calm {
        unchanged: SimSpan::from_seconds(seconds as u64),
        undisturbed: SimSpan::from_seconds(86_400),
    }
}

/// `flows` gives the load and the capacity at each time, as multiples of `rate`.
fn queue(rate: f64, seconds: u32, flows: impl Fn(f64) -> [f64; 2]) -> Curve {
    let mut curve = Curve::new(SimSpan::from_millis(100), 512);
    let mut level = 0.0_f64;
    let mut total = 0.0;
    for sample in 0..10 * seconds {
        let [load, capacity] = flows(f64::from(sample) / 10.0).map(|it| it * rate / 10.0);
        level = (level + load - capacity).max(0.0);
        total += load;
        curve.push(level.round() as f32, total as u64);
    }
    curve
}

#[test]
fn a_deficit_rises_at_its_own_rate_or_is_too_short_to_tell() {
    for rate in RATES {
        for (seconds, from) in [(30, 0.0), (600, 0.0), (600, 560.0), (3_600, 3_400.0)] {
            let curve = queue(rate, seconds, |at| [1.0, if at < from { 2.0 } else { 0.9 }]);
            let Trend::Rising(rise) = curve.trend(calm(f64::from(seconds) - from)) else {
                panic!("{rate}/s for {seconds} s");
            };
            // A quarter of at least four buckets is off by at most one.
            assert!(
                (f64::from(rise.growth) / (0.1 * rate) - 1.0).abs() <= 0.25,
                "{rise:?}"
            );
        }

        // Half of the run gains 0.1 × 4 = 0.4 s of traffic.
        assert_eq!(
            queue(rate, 8, |_| [1.0, 0.9]).trend(calm(8.0)),
            Trend::Creeping
        );
    }
}

#[test]
fn periodic_bursts_rise_only_without_capacity_wherever_the_run_ends() {
    // The mean load is (2.5 × 10 + 0.25 × 20) / 30 = 1.
    let load = |at: f64| if at % 30.0 < 10.0 { 2.5 } else { 0.25 };
    for rate in RATES {
        for seconds in 150..=240 {
            let unchanged = f64::from(seconds % 10);
            let trend =
                |capacity| queue(rate, seconds, |at| [load(at), capacity]).trend(calm(unchanged));
            assert_eq!(trend(1.25), Trend::Steady, "{rate}/s for {seconds} s");
            assert!(
                matches!(trend(0.9), Trend::Rising(_)),
                "{rate}/s for {seconds} s"
            );
        }
    }
}

#[test]
fn a_repaired_deficit_drains_and_then_is_steady() {
    // 0.5 × 90 = 45 s of traffic drain in 45 s.
    let flows = |at| [1.0, if at < 90.0 { 0.5 } else { 2.0 }];
    for rate in RATES {
        let trend = queue(rate, 100, flows).trend(calm(10.0));
        assert!(matches!(trend, Trend::Draining(30.0..40.0)), "{trend:?}");
        assert_eq!(queue(rate, 140, flows).trend(calm(50.0)), Trend::Steady);
    }
}

#[test]
fn a_curve_keeps_its_extremes_in_bounded_memory() {
    let curve = queue(100.0, 86_400, |at| [1.0, if at < 10.0 { 0.0 } else { 2.0 }]);
    assert!(curve.buckets().len() <= 512);
    assert_eq!(curve.whole().max as u32, 1_000);
}
