//! Tests the control endpoint of `kdrill serve` over loopback, and `kdrill check` of the scenarios
//! that only `serve` runs.

#![expect(
    clippy::disallowed_methods,
    reason = "a served cluster runs in real time"
)]

use std::io::{BufRead, BufReader};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Output, Stdio};
use std::thread;
use std::time::Duration;

use serde_json::Value;
use tempfile::TempDir;

use crate::monitoring::metrics_endpoint::ask;
use crate::serve::real_clients::produce;

const KDRILL: &str = env!("CARGO_BIN_EXE_kdrill");
const TOKEN: &str = "the-token-of-this-test";
/// Broker 1 leads `t`, and is fenced 1 s after a crash. Broker 3 has no replica.
const CLUSTER: &str = "[scenario]\nformat = 1\ntitle = 'Brokers'\nduration = '10m'\n\
    [cluster]\nbrokers = 3\n\
    config = { 'broker.session.timeout.ms' = 1000, 'broker.heartbeat.interval.ms' = 200 }\n\
    [[topic]]\nname = 't'\npartitions = 1\nreplicas = [[1, 2]]\n\
    [[expect]]\nno = ['acknowledged-loss', 'repeat']\n";

fn folder_with(more: &str) -> TempDir {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("cluster.toml");
    std::fs::write(file, CLUSTER.to_owned() + more).expect("it is written");
    folder
}

fn kdrill(folder: &TempDir, words: &str) -> Command {
    let mut command = Command::new(KDRILL);
    command.current_dir(folder).args(words.split_whitespace());
    command.env_remove("KDRILL_CONTROL_TOKEN");
    command
}

fn printed(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}

/// A `kdrill serve` without a command, as a fixture starts it.
struct Served {
    process: Child,
    folder: TempDir,
    bootstrap: String,
    control: SocketAddr,
}

impl Served {
    fn start(more: &str, options: &str) -> Self {
        let folder = folder_with(more);
        let mut process = kdrill(&folder, &format!("serve cluster.toml --headless {options}"))
            .env("KDRILL_CONTROL_TOKEN", TOKEN)
            .stderr(Stdio::piped())
            .spawn()
            .expect("it runs");
        let mut lines = BufReader::new(process.stderr.as_mut().expect("a pipe")).lines();
        let mut after = |prefix| {
            let line = lines.next().expect("a line").expect("text");
            line.strip_prefix(prefix).expect(&line).to_owned()
        };
        let bootstrap = after("serving Kafka at ");
        let control = after("serving control at http://").parse();
        Self {
            control: control.expect("an address"),
            process,
            folder,
            bootstrap,
        }
    }

    /// Returns the status and the body.
    fn send(&self, target: &str, headers: &str, body: &str) -> (u16, String) {
        let length = body.len();
        let request =
            format!("{target} HTTP/1.1\r\n{headers}Content-Length: {length}\r\n\r\n{body}");
        let response = ask(self.control, request.as_bytes());
        let (head, body) = response.split_once("\r\n\r\n").expect("a response");
        (head[9..12].parse().expect("a status"), body.to_owned())
    }

    fn headers(&self) -> String {
        format!(
            "Host: {}\r\nAuthorization: Bearer {TOKEN}\r\n",
            self.control
        )
    }

    fn post(&self, path: &str) -> (u16, String) {
        self.send(&format!("POST {path}"), &self.headers(), "")
    }

    fn command(&self, line: &str) -> (u16, String) {
        self.send("POST /command", &self.headers(), line)
    }

    fn report(&self) -> Value {
        let (status, body) = self.send("GET /report", &self.headers(), "");
        assert_eq!(status, 200, "{body}");
        serde_json::from_str(&body).expect("JSON")
    }

    fn has_started(&self) -> bool {
        !self.report()["real_clients"]["timeline_start_seconds"].is_null()
    }

    /// Whether the report has an inconclusive check of this name.
    fn doubts(&self, name: &str) -> bool {
        let report = self.report();
        let mut all = report["expectations"].as_array().expect("a list").iter();
        all.any(|check| check["name"] == name && check["held"].is_null())
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        let _ended = self.process.kill().and_then(|()| self.process.wait());
    }
}

#[test]
fn a_test_seeds_data_kills_the_leader_and_reads_the_report() {
    let served = Served::start("", "--start request");
    produce(&served.bootstrap);
    assert!(!served.has_started());
    assert_eq!(served.post("/start").0, 200);
    assert_eq!(served.post("/start").0, 409);
    assert!(served.doubts("the application is active"));
    produce(&served.bootstrap);
    assert_eq!(served.post("/settle"), (200, "settled\n".to_owned()));

    assert_eq!(served.command("broker kill leader:t-0").0, 200);
    assert_eq!(served.post("/settle").0, 200);
    let (_, described) = served.command("kafka-topics.sh --describe --topic t");
    assert!(
        described.contains("Leader: 2\tReplicas: 1,2\tIsr: 2"),
        "{described}"
    );
    // Both records have the same key and value.
    let report = served.report();
    assert_eq!(report["real_clients"]["records_received"], 2);
    assert_eq!(report["real_clients"]["records_repeated"], 1);
    assert_eq!(report["expectations"][0]["held"], false);

    // The report has not ended the run.
    assert_eq!(served.command("broker start 1").0, 200);
    assert_eq!(served.post("/settle").0, 200);
    let (_, described) = served.command("kafka-topics.sh --describe --topic t");
    assert!(described.contains("Isr: 2,1"), "{described}");
}

#[test]
fn the_timeline_can_wait_for_more_records() {
    let served = Served::start("", "--start request");
    produce(&served.bootstrap);
    assert_eq!(served.post("/start?after=1").0, 200);
    produce(&served.bootstrap);
    assert!(!served.has_started());
    produce(&served.bootstrap);
    assert!(served.has_started());
}

#[test]
fn a_requested_fault_must_reach_the_application() {
    const CHECK: &str = "a fault reaches the application";
    let served = Served::start("", "");
    for (line, status, misses) in [
        ("kafka-topics.sh --create --topic u", 200, false),
        ("broker slow 3 1ms", 200, true),
        ("broker resume 1", 409, true),
        ("broker slow leader:t-0 1ms", 200, false),
    ] {
        produce(&served.bootstrap);
        assert_eq!(served.command(line).0, status, "{line}");
        produce(&served.bootstrap);
        assert_eq!(served.doubts(CHECK), misses, "{line}");
    }
}

#[test]
fn an_outcome_that_the_client_does_not_guarantee_is_inconclusive_after_a_fault_that_risks_it() {
    let expectations = "[[expect]]\nname = 'kept'\nno = ['acknowledged-loss']\n\
        [[expect]]\nname = 'once'\nno = ['duplicate']\n";
    // The client has acks=1 and no idempotence.
    for (fault, doubts) in [
        ("broker slow 1 1ms", [false, false]),
        ("broker kill 2", [false, false]),
        ("link reset real-app 1", [false, true]),
        ("broker kill 1", [true, true]),
    ] {
        let served = Served::start(expectations, "");
        produce(&served.bootstrap);
        assert_eq!(served.post("/settle").0, 200);
        // The follower has the record by then, so this run loses nothing.
        thread::sleep(Duration::from_millis(600));
        assert_eq!(served.command(fault).0, 200, "{fault}");
        assert_eq!(served.post("/settle").0, 200);
        assert_eq!(
            ["kept", "once"].map(|it| served.doubts(it)),
            doubts,
            "{fault}"
        );
    }
}

#[test]
fn a_test_whose_only_fault_command_is_rejected_is_inconclusive() {
    let served = Served::start("", "");
    produce(&served.bootstrap);
    assert_eq!(served.command("broker kill 9").0, 400);
    assert!(served.doubts("a fault reaches the application"));
}

#[test]
fn a_wait_that_times_out_has_a_reason() {
    let served = Served::start("", "");
    assert_eq!(served.command("link delay 1 2 1ms --for 5m").0, 200);
    let (status, reason) = served.post("/settle?timeout=50ms");
    assert_eq!(status, 504);
    assert!(reason.contains("the end of a --for is due"), "{reason}");
}

/// Slow replication makes the two terminations overlap. Each bumps its id's epoch from 0 to 1.
#[test]
fn each_termination_responds_when_its_own_id_has_a_new_epoch() {
    let producer = |id| {
        format!(
            "[[producer]]\nname = '{id}'\nconfig = {{ 'transactional.id' = '{id}' }}\n\
             script = [{{ at = '0s', do = 'init_transactions' }}]\n"
        )
    };
    let served = Served::start(&["a", "b"].map(producer).concat(), "");
    let epoch = |id| {
        let line = format!("kafka-transactions.sh describe --transactional-id {id}");
        let (_, table) = served.command(&line);
        let column = table.lines().nth(1)?.split('\t').nth(3)?;
        column.trim().parse::<i16>().ok()
    };
    let is_ready = |_| {
        thread::sleep(Duration::from_millis(50));
        ["a", "b"].map(epoch) == [Some(0); 2]
    };
    assert!((0..600).any(is_ready));
    let delays = "link delay 1 2 300ms; link delay 1 3 300ms; link delay 2 3 300ms";
    assert_eq!(served.command(delays).0, 200);
    let terminate = |id| {
        let line =
            format!("kafka-transactions.sh forceTerminateTransaction --transactionalId {id}");
        assert_eq!((served.command(&line).0, epoch(id)), (200, Some(1)), "{id}");
    };
    thread::scope(|scope| {
        scope.spawn(|| terminate("a"));
        terminate("b");
    });
}

#[test]
fn errors_have_a_status_and_a_message() {
    let served = Served::start("", "");
    for (response, status, message) in [
        (served.command("broker kil 1"), 400, "did you mean `kill`?"),
        (served.command("broker kill leader:u-0"), 400, "`u-0`"),
        (served.command("broker start 1"), 409, "refused"),
        (served.command("sleep 5"), 400, "time is real"),
        (served.command(""), 400, "body"),
        (served.command(&"x".repeat(70_000)), 413, "too large"),
        (served.post("/settle?timeout=soon"), 400, "`timeout`"),
        (served.post("/settle?timeout=1h"), 400, "at most 10m"),
        (served.post("/start?afer=1"), 400, "`after`"),
        (served.post("/report"), 405, "GET /report"),
        (served.post("/"), 404, "POST /command"),
    ] {
        assert!(
            response.0 == status && response.1.contains(message),
            "{response:?}"
        );
    }
}

#[test]
fn a_request_needs_the_token_and_must_not_come_from_a_browser() {
    let served = Served::start("", "");
    assert!(served.control.ip().is_loopback());
    // More silent clients than the server keeps connections.
    let connect = |_| TcpStream::connect(served.control).unwrap();
    let _silent: Vec<_> = (0..40).map(connect).collect();
    let valid = served.headers();
    let address = served.control.to_string();
    for (headers, status) in [
        (format!("Host: {address}\r\n"), 401),
        (valid.replace(TOKEN, &TOKEN[..8]), 401),
        (valid.replace(TOKEN, &TOKEN.to_uppercase()), 401),
        (valid.clone() + "origin: null\r\n", 403),
        (valid.clone() + "Sec-Fetch-Site: none\r\n", 403),
        (valid.replace("127.0.0.1", "kdrill.invalid"), 403),
        (valid.replace("Host", "Guest"), 403),
    ] {
        let response = served.send("POST /command", &headers, "broker kill 1");
        assert_eq!(response.0, status, "{headers}");
    }
    // None of those has killed it.
    let headers = valid.replace("127.0.0.1", "localhost");
    assert_eq!(
        served.send("POST /command", &headers, "broker kill 1").0,
        200
    );
}

#[test]
fn commands_read_and_write_no_files() {
    let served = Served::start("", "");
    let plan = served.folder.path().join("plan.json");
    let text = r#"{"partitions":[{"topic":"t","partition":0,"replicas":[2,3]}]}"#;
    std::fs::write(&plan, text).unwrap();
    for line in [
        "cat plan.json",
        &format!("cat {}", plan.display()),
        "grep . < plan.json",
        "source plan.json",
        "kafka-reassign-partitions.sh --execute --reassignment-json-file plan.json",
    ] {
        let (status, body) = served.command(line);
        assert!(
            status == 400 && body.contains("no such file"),
            "{line}: {body}"
        );
    }
    assert_eq!(served.command("save copy.toml").0, 400);
    assert_eq!(
        served.command("echo x > plan.json; echo y > new.txt").0,
        200
    );
    assert_eq!(std::fs::read_to_string(plan).unwrap(), text);
    assert_eq!(std::fs::read_dir(&served.folder).unwrap().count(), 2);
}

#[cfg(unix)]
#[test]
fn a_child_process_gets_a_fresh_control_token_that_kdrill_does_not_print() {
    let folder = folder_with("");
    let run = || {
        let output = kdrill(&folder, "serve cluster.toml -- sh -c")
            .arg("echo $KDRILL_CONTROL_URL $KDRILL_CONTROL_TOKEN > given")
            .output();
        let given = std::fs::read_to_string(folder.path().join("given")).unwrap();
        let (url, token) = given.trim().split_once(' ').unwrap();
        assert!(url.starts_with("http://127.0.0.1:") && token.len() == 32);
        assert!(!printed(&output.unwrap()).contains(token));
        token.to_owned()
    };
    assert_ne!(run(), run());
}

#[test]
fn a_start_on_request_needs_an_endpoint_with_a_good_token() {
    let folder = folder_with("");
    let mut serve = kdrill(&folder, "serve cluster.toml --start request");
    let without = serve.output().unwrap();
    let short = serve
        .env("KDRILL_CONTROL_TOKEN", "hunter2")
        .output()
        .unwrap();
    for (output, message) in [
        (without, "needs the control endpoint"),
        (short, "at least 16"),
    ] {
        let text = printed(&output);
        assert_eq!(output.status.code(), Some(2));
        assert!(
            text.contains(message) && !text.contains("hunter2"),
            "{text}"
        );
    }
}

#[test]
fn check_accepts_a_scenario_for_serve_and_run_points_there() {
    let step = |line| format!("[[timeline]]\nat = '1s'\ndo = '{line}'\n");
    let unknown = step("broker kill leader:orders-0 --for 8s");
    let simulated = "[[producer]]\nname = 'app'\nload = [{ topic = 't', rate = 1 }]\n";
    let acked = "[[expect]]\nmetric = 'ledger.real-app.records-acked'\nabove = 9\n";
    for more in [
        String::new(),
        unknown.clone() + &step("link reset real-app *"),
        simulated.to_owned() + acked,
        "[[producer]]\nname = 'app'\n".to_owned() + &unknown,
    ] {
        let folder = folder_with(&more);
        let checked = kdrill(&folder, "check cluster.toml").output().unwrap();
        assert!(checked.status.success(), "{}", printed(&checked));
        assert!(printed(&checked).contains("only `kdrill serve` runs it"));
        let run = kdrill(&folder, "run cluster.toml --headless")
            .output()
            .unwrap();
        assert_eq!(run.status.code(), Some(2));
        assert!(
            printed(&run).contains("use `kdrill serve`"),
            "{}",
            printed(&run)
        );
    }
    // A simulated producer creates no topic, so the name is a mistake.
    for (more, message) in [
        (simulated.to_owned() + &unknown, "unknown partition"),
        (step("broker kil 1"), "cluster.toml: 1 problem\n"),
    ] {
        let folder = folder_with(&more);
        let checked = kdrill(&folder, "check cluster.toml").output().unwrap();
        assert!(!checked.status.success());
        assert!(printed(&checked).contains(message), "{}", printed(&checked));
    }
}
