//! Conformance of `kafka-acls.sh`: replays the recorded commands in order, and compares their
//! output with the real tool's.

use kdrill::session::{Memory, Session};
use kdrill::sim::time::SimSpan;

use crate::comparison::Comparison;
use crate::golden;
use crate::incident::{self, ONE_BROKER, text};
use crate::tools::with_status;

const MECHANISM: &str = "kafka-acls.sh output";
/// Without the first property, a scenario that has no ACLs gets some that allow everything.
const AUTHORIZER: &str = "config.allow.everyone.if.no.acl.found = true\n\
    config.authorizer.class.name = 'org.apache.kafka.metadata.authorizer.StandardAuthorizer'";
const PRODUCER: &str = "[[producer]]\nname = 'idle'\nstart = '9s'\nscript = [{ do = 'flush' }]";

pub fn compare() -> Vec<Comparison> {
    let golden = golden::of("security");
    let mut sessions = [AUTHORIZER, ""].map(|authorizer| {
        let scenario = incident::open(10.0, &format!("{ONE_BROKER}{authorizer}\n{PRODUCER}"));
        Session::open(scenario, Memory::ForwardsOnly)
    });
    let mut comparisons = Vec::new();
    for (name, case) in golden.cases.iter().filter(|it| it.0.starts_with("tool-")) {
        let session = &mut sessions[usize::from(name.contains("no-authorizer"))];
        let _ = session.advance_to(session.now() + SimSpan::from_millis(100), u64::MAX);
        let simulated = match session.command(text(&case["command"])) {
            Ok(output) => lines(&output),
            Err(problem) => refusal(&problem.message),
        };
        let read = if case["exit"] == 0 { lines } else { refusal };
        let comparison = with_status(Comparison::new(golden.path(name), MECHANISM), case, session);
        comparisons.push(comparison.list("output", &read(text(&case["output"])), &simulated));
    }
    comparisons
}

/// The lines, each ACL after its resource. They are sorted, because the tool prints in hash order.
fn lines(output: &str) -> Vec<String> {
    let mut lines = Vec::new();
    let mut heading = "";
    for line in output.lines().map(str::trim).filter(|it| !it.is_empty()) {
        if line.starts_with('(') {
            lines.push(format!("{heading} {line}"));
        } else {
            heading = line;
            lines.push(line.to_owned());
        }
    }
    lines.sort();
    lines
}

/// The first line of an error, with its list of operations sorted.
fn refusal(output: &str) -> Vec<String> {
    let line = output.lines().next().unwrap_or_default().trim();
    let (start, list) = line.split_once(" operations [").unwrap_or((line, ""));
    let mut operations: Vec<_> = list.trim_end_matches(']').split(", ").collect();
    operations.sort_unstable();
    vec![
        format!("fails: {start} {}", operations.join(", "))
            .trim_end()
            .to_owned(),
    ]
}
