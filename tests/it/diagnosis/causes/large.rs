//! Tests the report of a run that is large enough to be replayed on a coarse copy.

use crate::support::sandbox::Sandbox;

const SCENARIO: &str = "
scenario.duration = '10m'
cluster.brokers = 6
topic = [{ name = 'orders', partitions = 24, replication-factor = 3 }]
producer = [{ name = 'shop', count = 8, load = [{ topic = 'orders', rate = 500, key.uniform = 5000 }] }]
timeline = [{ at = '1m', do = 'link cut shop 3' }, { at = '6m', do = 'broker stop 3' }]";

mod slow {
    use super::*;

    #[test]
    #[ignore = "runs of over 12 million events"]
    fn a_large_run_gets_rough_figures_and_a_fix_that_works_exactly() {
        let sandbox = Sandbox::empty();
        sandbox.write("run.toml", SCENARIO);
        let run = |options: &str| {
            let line = format!("run run.toml --format json {options}");
            sandbox.run(&line, 0).json()
        };
        let report = run("");
        assert_eq!(report["replays"]["coarse"], true);
        let rows = report["timeline"].as_array().expect("a list");
        let mut verdicts = rows.iter().filter_map(|it| it["verdict"].as_str());
        assert_eq!(verdicts.next(), Some("the cause"));
        assert!(verdicts.any(|it| it.starts_with("saved about ")));

        let fix = &report["problems"][0]["fix"];
        assert_eq!(fix["verdict"], "helps");
        assert_eq!(fix["set"][0], "timeline.2.at=120s");
        let fixed = run("--set timeline.2.at=120s --replay-budget 0");
        assert!(report["totals"]["records_failed"].as_u64() > Some(50_000));
        assert_eq!(fixed["totals"]["records_failed"], 0);
    }

    #[test]
    #[ignore = "runs of millions of events with their replays"]
    fn a_second_cause_is_not_hidden_and_missed_records_outrank_lag() {
        let sandbox = Sandbox::of("large");
        let report = |name: &str| sandbox.run(&format!("{name}.toml --format json"), 0).json();
        let verdicts = |name| -> Vec<_> {
            let report = report(name);
            let rows = report["timeline"].as_array().expect("a list").iter();
            let labels = rows.filter_map(|it| it["verdict"].as_str());
            labels.map(str::to_owned).collect()
        };
        assert_eq!(
            verdicts("delay-and-disk")[..2],
            ["adds to the harm", "a cause"]
        );
        // The quota is too low without the burst too.
        assert_eq!(verdicts("burst-over-quota")[0], "a cause");
        let result = report("starved-readers")["answer"]["result"].to_string();
        assert!(
            result.contains("Without a response, the run would have missed"),
            "{result}"
        );
    }
}
