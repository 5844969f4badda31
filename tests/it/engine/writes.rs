//! Tests requests that a socket has not taken whole, and how traces and logs describe them.

use kdrill::session::{Memory, Session};
use kdrill::sim::time::{SimSpan, SimTime};

use crate::support::sandbox::{Sandbox, fixtures};
use crate::support::{assert_kept, run_to_end, written};

fn played(name: &str) -> String {
    let path = fixtures("played").join(format!("{name}.toml"));
    std::fs::read_to_string(path).expect("a scenario")
}

/// A sandbox with the trace and the logs of a played scenario.
fn traced(name: &str) -> Sandbox {
    let sandbox = Sandbox::empty();
    sandbox.write("played.toml", played(name));
    sandbox.run("run played.toml --trace trace --logs logs", 0);
    sandbox
}

#[test]
fn unfinished_writes_keep_the_ledger_and_do_not_depend_on_the_steps_of_a_run() {
    let files = std::fs::read_dir(fixtures("played/writes")).expect("a folder");
    for file in files {
        let text = std::fs::read_to_string(file.expect("a file").path()).expect("a scenario");
        let whole = run_to_end(written(&text));
        assert_kept(&whole);

        let mut sliced = Session::open(written(&text), Memory::ForwardsOnly);
        let mut target = SimTime::ZERO;
        while !sliced.is_over() {
            target += SimSpan::from_nanos(3_456_789);
            let _ = sliced.advance_to(target.min(sliced.end()), u64::MAX);
        }
        assert_eq!(whole.digest(), sliced.digest(), "{text}");
    }
}

#[test]
fn librdkafka_logs_a_partly_written_request_as_queued_and_names_its_own_timeout() {
    let sandbox = traced("writes/partial-write-rdkafka");

    let log = sandbox.read("logs/producer-app.log");
    let counts = "Timed out 0 in-flight, 0 retry-queued, 1 out-queue, 1 partially-sent requests";
    assert!(log.contains(counts), "{log}");
    assert!(!log.contains("ProduceRequest in flight"), "{log}");

    let trace = sandbox.read("trace");
    assert!(trace.contains("socket.timeout.ms"), "{trace}");
    assert!(!trace.contains("request.timeout.ms"), "{trace}");
}

#[test]
fn requests_that_librdkafka_takes_back_unsent_get_no_leader_error() {
    let trace = traced("calls/quota-rebuild-rdkafka").read("trace");
    assert!(trace.contains("batch-retried"), "{trace}");
    assert!(!trace.contains("NOT_LEADER_OR_FOLLOWER"), "{trace}");
}
