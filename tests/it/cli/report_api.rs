//! A Rust program gets the same report as `kdrill run`.

use kdrill::report::{self, Format};
use kdrill::session::{Memory, Session};

use crate::support::sandbox::Sandbox;

/// A broker crash that fails records, so the report has a diagnosis and replays.
const OUTAGE: &str = r#"
scenario = { title = "Outage", duration = "12s" }
cluster = { brokers = 1 }
topic = [{ name = "orders", partitions = 2, replication-factor = 1 }]
timeline = [{ at = "2s", do = "broker kill 1 --for 5s" }]

[[producer]]
name = "app"
config = { request.timeout.ms = 1000, delivery.timeout.ms = 2000 }
load = [{ topic = "orders", rate = 50 }]
"#;

#[test]
fn a_rendered_session_equals_the_output_of_the_command_in_every_format() {
    let sandbox = Sandbox::empty();
    sandbox.write("outage.toml", OUTAGE);
    let mut session = Session::open(sandbox.open("outage.toml", &[]), Memory::ForwardsOnly);
    let _ended = session.advance_to(session.end(), u64::MAX);
    session.finish();
    let file = sandbox.path("outage.toml");
    let file = shell_words::quote(file.to_str().unwrap());
    for (name, format) in [
        ("text", Format::Text),
        ("json", Format::Json),
        ("junit", Format::Junit),
        ("csv", Format::Csv),
        ("openmetrics", Format::Openmetrics),
    ] {
        let printed = sandbox.run(&format!("run {file} --headless --format {name}"), 0);
        let rendered = report::render_session(&session, format);
        assert_eq!(rendered, printed.out, "{name}");
        if format == Format::Json {
            assert!(printed.json()["replays"]["count"].as_u64() > Some(0));
        }
    }
}
