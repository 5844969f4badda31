//! Tests the `--serve-metrics` Prometheus endpoint over loopback, with well-behaved and faulty
//! scrapers.

#![expect(clippy::disallowed_methods, reason = "scrapes happen in real time")]

use std::collections::BTreeSet;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{SocketAddr, TcpStream};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use kdrill::report::serve::Exporter;
use kdrill::session::{Memory, Session};

use crate::support::{complaint, embedded, kdrill_run, printed, run_to, seconds};

const PATIENCE: Duration = Duration::from_secs(60);

/// A listening process, which is killed when the test ends.
pub struct Listening {
    pub process: Child,
    pub address: SocketAddr,
}

impl Drop for Listening {
    fn drop(&mut self) {
        let _ended = self.process.kill().and_then(|()| self.process.wait());
    }
}

/// Starts a run that serves its metrics, and reads the address that it prints.
pub fn serving(run: &mut Command) -> Listening {
    run.args(["--headless", "--serve-metrics", "127.0.0.1:0"]);
    let mut process = run.stderr(Stdio::piped()).spawn().expect("it runs");
    let mut said = String::new();
    let stderr = process.stderr.as_mut().expect("a pipe");
    BufReader::new(stderr).read_line(&mut said).expect("a line");
    let address = said.split('/').nth(2).and_then(|text| text.parse().ok());
    Listening {
        process,
        address: address.expect(&said),
    }
}

/// Polls `look` until it returns a value.
pub fn eventually<T>(mut look: impl FnMut() -> Option<T>) -> T {
    let began = Instant::now();
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(began.elapsed() < PATIENCE, "it never came");
        std::thread::sleep(Duration::from_millis(100));
    }
}

pub fn ask(address: SocketAddr, request: &[u8]) -> String {
    let mut stream = TcpStream::connect(address).expect("it listens");
    stream.set_read_timeout(Some(PATIENCE)).expect("a socket");
    stream.write_all(request).expect("it reads");
    io::read_to_string(stream).expect("it answers")
}

pub fn get(address: SocketAddr, path: &str) -> String {
    let request = format!("GET {path} HTTP/1.1\r\nHost: kdrill\r\n\r\n");
    ask(address, request.as_bytes())
}

fn scrape(address: SocketAddr) -> String {
    get(address, "/metrics")
}

fn figure(address: SocketAddr, name: &str) -> Option<f64> {
    let page = scrape(address);
    let line = page.lines().find(|line| line.starts_with(name))?;
    line.rsplit(' ').next()?.parse().ok()
}

/// An exporter with a scenario's metrics at 1 s.
fn exporter_of(scenario: &str) -> Exporter {
    let exporter = Exporter::bind(([127, 0, 0, 1], 0).into()).expect("a free port");
    exporter.publish(&run_to(embedded(scenario), seconds(1.0)));
    exporter
}

#[test]
fn a_paused_run_serves_client_metrics_by_default() {
    let exporter = exporter_of("full-buffer");
    let name = "kafka_producer_producer_metrics_buffer_total_bytes";
    assert_eq!(figure(exporter.address(), name), Some(33_554_432.0));
}

#[test]
fn other_paths_and_methods_are_refused() {
    let exporter = exporter_of("full-buffer");
    assert!(get(exporter.address(), "/").starts_with("HTTP/1.1 404"));
    let response = ask(exporter.address(), b"PUT /metrics HTTP/1.1\r\n\r\n");
    assert!(response.starts_with("HTTP/1.1 405") && response.contains("Allow: GET, HEAD"));
}

#[test]
fn librdkafkas_statistics_are_served_each_once() {
    let page = scrape(exporter_of("queue-full").address());
    let series: Vec<_> = page
        .lines()
        .filter_map(|line| Some(line.split_once('}')?.0))
        .collect();
    assert!(page.contains("librdkafka_partition_msgs_inflight{"));
    assert_eq!(series.iter().collect::<BTreeSet<_>>().len(), series.len());
}

#[test]
fn publishing_a_new_run_replaces_the_old_metrics_before_its_first_sample() {
    let exporter = exporter_of("full-buffer");
    exporter.publish(&Session::open(embedded("slow-consumer"), Memory::Snapshots));
    let page = scrape(exporter.address());
    assert!(page.contains("slow-consumer") && !page.contains("full-buffer"));
}

#[test]
fn a_hundred_idle_connections_do_not_block_a_scrape() {
    let exporter = exporter_of("zombie");
    let connect = |_| TcpStream::connect(exporter.address()).unwrap();
    let _silent: Vec<_> = (0..100).map(connect).collect();
    assert!(scrape(exporter.address()).starts_with("HTTP/1.1 200"));
}

#[test]
fn a_malformed_request_gets_400_and_the_next_scrape_succeeds() {
    let exporter = exporter_of("zombie");
    assert!(ask(exporter.address(), b"\x16\x03\xff\0").starts_with("HTTP/1.1 400"));
    assert!(scrape(exporter.address()).starts_with("HTTP/1.1 200"));
}

#[test]
fn a_taken_port_is_an_error_that_says_what_to_do() {
    let exporter = exporter_of("zombie");
    let said = complaint(&format!("zombie --serve-metrics {}", exporter.address()));
    assert!(said.contains("use another port"), "{said}");
}

#[test]
fn a_served_run_goes_on_and_is_never_ahead_of_real_time() {
    let began = Instant::now();
    let run = serving(&mut kdrill_run("full-buffer"));
    let clock = || figure(run.address, "kdrill_simulated_seconds");
    let reached = eventually(|| clock().filter(|seconds| 0.3 < *seconds));
    assert!(reached <= began.elapsed().as_secs_f64());
}

#[test]
fn serving_changes_neither_digest_nor_report() {
    let served = printed("zombie --format json --serve-metrics 0 --speed 100");
    assert_eq!(served, printed("zombie --format json"));
}

#[cfg(unix)]
#[test]
fn a_signal_ends_the_run_and_leaves_no_half_file() {
    for signal in ["INT", "TERM"] {
        let folder = tempfile::tempdir().unwrap();
        let mut run = serving(kdrill_run("full-buffer --trace a -o b").current_dir(&folder));
        let _silent = TcpStream::connect(run.address).unwrap();
        let kill = format!("kill -{signal} {}", run.process.id());
        Command::new("sh").args(["-c", &kill]).status().unwrap();
        assert_eq!(run.process.wait().unwrap().code(), Some(130));
        assert_eq!(folder.path().read_dir().unwrap().count(), 0);
    }
}

#[test]
fn a_producer_that_is_cloned_at_the_prompt_is_scraped() {
    let mut session = run_to(embedded("hot-key"), seconds(1.0));
    session.command("producer clone tenants").unwrap();
    let _reached = session.advance_to(seconds(2.0), u64::MAX);
    let exporter = Exporter::bind(([127, 0, 0, 1], 0).into()).unwrap();
    exporter.publish(&session);
    assert!(scrape(exporter.address()).contains("tenants-clone"));
}

#[test]
fn transaction_metrics_are_served_by_default() {
    let exporter = exporter_of("zombie");
    let value = |name| figure(exporter.address(), name);
    assert_eq!(value("kdrill_txn_producer_id"), Some(4001.0));
    assert_eq!(
        value("kafka_cluster_partition_laststableoffsetlag"),
        Some(0.0)
    );
}
