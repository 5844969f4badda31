//! Tests that a real Prometheus can backfill and scrape kdrill's metrics. Run with `cargo test
//! --test it prometheus -- --ignored`.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Stdio};

use serde_json::{Value, json};

use crate::monitoring::metrics_endpoint::{Listening, eventually, serving};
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

/// A Prometheus in `folder` with one job, which it scrapes every second.
fn scraping(folder: &Path, job: &Value) -> Listening {
    let config = json!({
        "global": { "scrape_interval": "1s", "evaluation_interval": "1s" },
        "rule_files": ["rules.yml"],
        "scrape_configs": [job],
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
    ["kdrill", "strimzi", "jmx"].into_iter().for_each(backfill);
}

fn backfill(profile: &str) {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let runs = format!("full-buffer zombie-librdkafka --until 20s --naming {profile}");
    let text = printed(&format!(
        "{runs} --format openmetrics --metric producer.*.r*"
    ));
    fs::write(folder.path().join("run.om"), &text).expect("it is written");
    fs::create_dir_all(folder.path().join("data/wal")).expect("it is created");
    promtool(
        folder.path(),
        "tsdb create-blocks-from openmetrics run.om data",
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
    let targets = [java.address, rdkafka.address];
    let job = json!({ "job_name": "kdrill", "static_configs": [{ "targets": targets }] });
    let prometheus = scraping(folder.path(), &job);
    for query in [
        "ALERTS{alertstate='firing',producer='trips'}",
        "librdkafka_msg_cnt>0",
        "sum(min_over_time(up[1m]))==2",
        "scrape_samples_scraped>100",
    ] {
        await_result(folder.path(), &prometheus, query);
    }
}

#[test]
#[ignore = "needs Prometheus"]
fn discovered_targets_are_scraped_and_a_dead_broker_is_down() {
    let folder = tempfile::tempdir().unwrap();
    let scenario = "scenario = { title = 't', duration = '120s' }
        cluster = { brokers = 3 }
        topic = [{ name = 't', partitions = 3, replication-factor = 3 }]
        producer = [{ name = 'p', load = [{ topic = 't', rate = 10 }] }]
        timeline = [{ at = '1s', do = 'broker stop 1' }]";
    fs::write(folder.path().join("t.toml"), scenario).unwrap();
    let run = serving(kdrill_run("t.toml --naming strimzi --label env=test").current_dir(&folder));
    let url = format!("http://{}/targets", run.address);
    let targets = json!({ "job_name": "kdrill", "http_sd_configs": [{ "url": url, "refresh_interval": "1s" }] });
    let prometheus = scraping(folder.path(), &targets);
    for query in [
        "up{kubernetes_pod_name='my-cluster-kafka-1',env='test'}==0",
        "count(up==0)==1",
        "sum(kafka_server_replicamanager_underreplicatedpartitions)==3",
        "sum(kafka_controller_kafkacontroller_activecontrollercount)==1",
        "rate(kafka_server_brokertopicmetrics_messagesin_total[1m])>0",
        "kafka_producer_producer_metrics_record_send_total{producer='p'}>0",
        "count(kafka_topic_partition_in_sync_replica==2)==3",
    ] {
        await_result(folder.path(), &prometheus, query);
    }
}

fn await_result(folder: &Path, prometheus: &Listening, query: &str) {
    let words = format!("query instant http://{} {query}", prometheus.address);
    let found = || Some(promtool(folder, &words)).filter(|said| said.contains("=>"));
    eventually(found);
}
