//! The real Prometheus backfills and scrapes: `cargo test --test it prometheus -- --ignored`.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Stdio};

use crate::serve::{Listening, eventually, serving};
use crate::support::{kdrill_run, printed};

const RULES: &str = "
groups:
  - name: producers
    rules:
      - alert: BufferFull
        expr: kafka_producer_producer_metrics_buffer_available_bytes < 1048576
        for: 2s
";

fn promtool(folder: &Path, words: &str) -> String {
    let mut tool = Command::new("promtool");
    let output = tool.args(words.split(' ')).current_dir(folder).output();
    String::from_utf8(output.expect("promtool is installed").stdout).expect("text")
}

/// A Prometheus in `folder` that scrapes two runs every second.
fn scraping(folder: &Path, a: &Listening, b: &Listening) -> Listening {
    let config = serde_json::json!({
        "global": { "scrape_interval": "1s", "evaluation_interval": "1s" },
        "rule_files": ["rules.yml"],
        "scrape_configs": [
            { "job_name": "kdrill", "static_configs": [{ "targets": [a.address, b.address] }] },
        ],
    });
    fs::write(folder.join("prometheus.yml"), config.to_string()).expect("it is written");
    fs::write(folder.join("rules.yml"), RULES).expect("it is written");
    let free = TcpListener::bind("127.0.0.1:0").and_then(|listener| listener.local_addr());
    let address = free.expect("a free port");
    let process = Command::new("prometheus")
        .args(["--config.file=prometheus.yml", "--storage.tsdb.path=data"])
        .arg(format!("--web.listen-address={address}"))
        .current_dir(folder)
        .stderr(Stdio::null())
        .spawn()
        .expect("prometheus is installed");
    Listening { process, address }
}

#[test]
#[ignore = "needs promtool, which comes with Prometheus"]
fn every_sample_of_both_clients_is_backfilled() {
    let folder = tempfile::tempdir().unwrap();
    let runs = "full-buffer zombie-librdkafka --until 20s";
    let text = printed(&format!(
        "{runs} --format openmetrics --metric producer.*.r*"
    ));
    fs::write(folder.path().join("run.om"), &text).unwrap();
    fs::create_dir_all(folder.path().join("data/wal")).unwrap();
    print!(
        "{}",
        promtool(
            folder.path(),
            "tsdb create-blocks-from openmetrics run.om data"
        )
    );
    let kept = promtool(folder.path(), "tsdb dump data");
    let written = text.lines().filter(|line| !line.starts_with('#'));
    assert!(kept.contains("kafka_producer_") && kept.contains("librdkafka_"));
    assert_eq!(kept.lines().count(), written.count());
}

#[test]
#[ignore = "needs Prometheus"]
fn both_clients_are_scraped_and_an_alert_fires() {
    let folder = tempfile::tempdir().unwrap();
    let java = serving(&mut kdrill_run("full-buffer"));
    let rdkafka = serving(&mut kdrill_run("queue-full --until 190s"));
    let prometheus = scraping(folder.path(), &java, &rdkafka);
    for query in [
        "ALERTS{alertstate='firing',producer='trips'}",
        "librdkafka_msg_cnt>0",
        "sum(min_over_time(up[1m]))==2",
        "scrape_samples_scraped>100",
    ] {
        let words = format!("query instant http://{} {query}", prometheus.address);
        let found = || Some(promtool(folder.path(), &words)).filter(|said| said.contains("=>"));
        print!("{}", eventually(found));
    }
}
