//! Conformance of the refusals, exit statuses and row order of Kafka's tools, with twelve
//! partitions and a long group name.

use kdrill::session::Session;
use kdrill::sim::time::SimSpan;

use crate::comparison::Comparison;
use crate::golden;
use crate::tools::{lines, readdressed, session_of, with_status};

const MECHANISM: &str = "Kafka tool refusals";
const GROUP: &str = "billing-reconciliation";
const PLAN: &str = r#"'{"version":1,"partitions":[{"topic":"orders","partition":10,"replicas":[2,1]},{"topic":"orders","partition":2,"replicas":[3,2]}]}'"#;
/// kdrill has its own text for a name that the scenario lacks, and for invalid usage.
const STATUS_ONLY: [&str; 2] = ["010-reset-missing-topic", "011-describe-no-group"];

/// The recorded cluster. The group `absent` starts after the last case.
fn cluster() -> Session {
    let member = |number| {
        format!(
            "{{ group = '{GROUP}', topic = 'orders', config = {{ client.id = 'billing-{number}', \
             auto.offset.reset = 'earliest', partition.assignment.strategy = \
             'org.apache.kafka.clients.consumer.RoundRobinAssignor' }} }}"
        )
    };
    let records = (0..24).map(|it| format!("{{ do = 'produce orders partition={}' }}", it % 12));
    session_of(format!(
        "scenario = {{ title = 'refusals', duration = '500s' }}
        cluster.brokers = 3
        topic = [{{ name = 'orders', partitions = 12, replication-factor = 2, leaders = [{}] }}]
        producer = [{{ name = 'filler', script = [{}] }}]
        consumer = [{}, {}, {{ group = 'absent', topic = 'orders', start = '499s' }}]",
        ["1, 2, 3"; 4].join(", "),
        records.collect::<Vec<_>>().join(", "),
        member(1),
        member(2),
    ))
}

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("tool-refusals");

    let mut session = cluster();
    let mut comparisons = Vec::new();

    for (case, recorded) in &golden.cases {
        let leaving = match &case[4..] {
            "describe-one-member" => Some(format!("{GROUP}/2")),
            "describe-no-members" => Some(GROUP.to_owned()),
            _ => None,
        };
        if let Some(who) = leaving {
            session
                .command(&format!("consumer close {who}"))
                .expect("it is running");
        }
        let _ = session.advance_to(session.now() + SimSpan::from_seconds(20), u64::MAX);

        let text = |field: &str| recorded[field].as_str().unwrap_or_default();
        let output = readdressed(text("output"));
        let mut real = lines(&output);
        let said = match session.command(&text("command").replace("/tmp/plan.json", PLAN)) {
            Ok(output) => lines(&output),
            // Of an error, kdrill keeps the message and at most one line of details.
            Err(problem) => {
                let said = lines(&problem.to_string());
                real.retain(|it| !it.is_empty() && !it.starts_with("TOPIC"));
                real.truncate(said.len());
                said
            }
        };

        let comparison = Comparison::new(golden.path(case), MECHANISM);
        let comparison = with_status(comparison, recorded, &mut session);
        comparisons.push(if STATUS_ONLY.contains(&case.as_str()) {
            comparison
        } else {
            comparison.list("what it prints", &real, &said)
        });
    }
    comparisons
}
