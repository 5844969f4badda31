//! Tests that every incident cause leaves evidence that an operator can get from the simulated
//! shell, and that the tools agree with each other.

use kdrill::rehearsal::{Mode, Verdict};
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};

use super::Shell;

const CLUSTER: &str = r#"
scenario = { title = "evidence", duration = "5m", sample = "1s" }
prometheus = { scrape-interval = "5s" }
broker = [{ id = 1, rack = "a" }, { id = 2, rack = "b" }, { id = 3, rack = "c" }]
topic = [
  { name = "t", partitions = 3, replication-factor = 3, config.min.insync.replicas = 2, history = "records" },
  { name = "x", partitions = 1, replication-factor = 3 },
]
acl = [{ principal = "*", operations = ["All"], topic = "*" }, { principal = "*", operations = ["All"], group = "*" }]
consumer = [{ group = "g", topic = "t" }]
[cluster]
disk-size = "100GiB"
disk-used = "60GiB"
heap-size = "1GiB"
config.connections.max.reauth.ms = 5000
[[producer]]
name = "app"
config = { security.protocol = "SASL_SSL", sasl.mechanism = "SCRAM-SHA-512", request.timeout.ms = 3000 }
load = [{ topic = "t", rate = 20, key.cycle = 60, value.bytes = 300 }]
[[producer]]
name = "rare"
config.request.timeout.ms = 3000
load = [{ topic = "x", rate = 0.2, value.bytes = 300 }]
"#;

/// The cluster in operator mode, 25 s after these faults.
fn after(faults: &str) -> Shell {
    let name = "evidence".to_owned();
    let text = CLUSTER.to_owned();
    let loaded = scenario::open(Source::Text { name, text }, &Overrides::default());
    let mut shell = Shell(Session::open(loaded.expect("valid"), Memory::ForwardsOnly));
    shell.pass(6);
    for fault in faults.split_terminator("; ") {
        shell.ok(fault);
    }
    shell.pass(25).0.set_mode(Mode::Operator);
    shell
}

fn incident(name: &str) -> Shell {
    let loaded = scenario::open(Source::Embedded(name.to_owned()), &Overrides::default());
    let mut shell = Shell(Session::open(loaded.expect("valid"), Memory::ForwardsOnly));
    shell.0.set_mode(Mode::Operator);
    shell
}

/// A cause, its fault or incident, a command, and what that prints only with the fault.
/// `VALUE` heads a query's result unless it is empty.
const CAUSES: &str = r#"
acl-removed ~ kafka-acls.sh --remove --force --allow-principal User:* --operation All --topic '*' ~ logs all ~ Denied
advertised-address ~ address refuse 2 ~ ssh kafka-2 grep advertised /etc/kafka/server.properties ~ SASL_SSL://localhost:9092
broker-down ~ broker kill 2 ~ nc -zv broker-2 9092 ~ Connection refused
certificate-expired ~ certificate expire 2 ~ openssl s_client -connect broker-2:9092 </dev/null | openssl x509 -noout -dates ~ notAfter=Jan  1 00:00:06 2026 GMT
consumer-too-slow ~ consumer rate g 1 ~ query sum(kafka_consumergroup_lag) > 200 ~ VALUE
credentials-expired ~ credentials expire app ~ logs app ~ invalid credentials
disk-full ~ disk full 2 ~ ssh kafka-2 find / -size +1G ~ /var/lib/kafka/kafka-logs-2/debug.log
disk-slow ~ disk slow 2 2KB/s ~ query rate(node_disk_io_time_seconds_total[20s]) > 0.9 ~ VALUE
duplicate-transactional-id ~ @fighting-replicas ~ logs all ~ InvalidProducerEpochException
hanging-transaction ~ @stuck-payroll ~ query kafka_cluster_partition_laststableoffsetlag > 200 ~ VALUE
hot-partition ~ @one-lagging-reader ~ query max(kafka_consumergroup_lag) > 1000 + 2 * avg(kafka_consumergroup_lag) ~ VALUE
idempotence-disabled ~ deploy app enable.idempotence=false; responses swallow 1 ~ kcat -C -t t -e -f '%T %k\n' | sort | uniq -d | sed 's/^/twice /' ~ twice
idle-connections-dropped ~ link idle-timeout rare * 2s ~ kubectl exec rare -- nc -z bootstrap 9092 && logs rare ~ due to request timeout
network-partition ~ link cut app 2 ~ kubectl exec app -- ping -c 3 broker-2 ~ 100% packet loss
not-enough-replicas ~ broker stop 2; broker stop 3 ~ logs app ~ NOT_ENOUGH_REPLICAS
open-transaction ~ @frozen-settlement ~ query kafka_cluster_partition_laststableoffsetlag > 100 ~ VALUE
partitioner-mismatch ~ deploy app partitioner.ignore.keys=true ~ kcat -C -t t -e -f '%k %p\n' | sort -u | cut -d' ' -f1 | uniq -d | sed 's/^/split /' ~ split
producer-id-growth ~ deploy app records-per-client=1 ~ query delta(jvm_memory_used_bytes{area="heap"}[20s]) > 2700 ~ VALUE
quota ~ kafka-configs.sh --alter --user app --add-config producer_byte_rate=500 ~ query max_over_time(kafka_server_produce_throttle_time[25s]) > 0 ~ VALUE
rack-outage ~ link cut rack:b * ~ ssh kafka-1 nc -z broker-2 9092 ~ timed out
slow-callback ~ deploy app callback-time=60ms ~ query kafka_producer_producer_metrics_io_wait_ratio < 0.1 ~ VALUE
traffic-surge ~ rate app 100 ~ query sum(rate(kafka_producer_producer_metrics_record_send_total[20s])) > 60 ~ VALUE
"#;

#[test]
fn every_cause_has_evidence() {
    let rows = CAUSES.trim().lines();
    let rows: Vec<Vec<_>> = rows.map(|it| it.split(" ~ ").collect()).collect();
    let listed = incident("slow-acks").ok("diagnose");
    let listed = listed.lines().skip(1).filter_map(|it| it.split(' ').next());
    assert!(listed.eq(rows.iter().map(|it| it[0])));
    let healthy = after("");
    let mut wrong = Vec::new();
    for row in rows {
        let (mut without, mut with) = match row[1].strip_prefix('@') {
            Some(name) => {
                let mut shell = incident(name);
                let before = shell.pass(6).clone();
                assert!(shell.0.skip_to_page());
                (before, shell)
            }
            None => (healthy.clone(), after(row[1])),
        };
        let without = without.0.command(row[2]);
        let with = with.0.command(row[2]);
        let shows = |it: &Result<String, _>| it.as_ref().ok().map(|it| it.contains(row[3]));
        if (shows(&without), shows(&with)) != (Some(false), Some(true)) {
            wrong.push(format!(
                "{}: {:.300}",
                row[0],
                format!("{with:?} {without:?}")
            ));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn the_file_that_fills_a_disk_survives_a_resize() {
    // 100 GiB less 60 GiB of data, and the run's few records, which `-h` rounds up.
    after("disk full 2")
        .shows("ssh kafka-2", "broker 2")
        .shows("df -h /var/log", "100%   /var/lib/kafka")
        .shows(
            "query node_filesystem_avail_bytes == 0",
            "mountpoint=/var/lib/kafka",
        )
        .shows(
            "du -sh /var/lib/kafka/kafka-logs-2/*",
            "40G\t/var/lib/kafka/kafka-logs-2/debug.log",
        )
        .shows("ls -lh /tmp/kafka-logs-2", "40G  debug.log")
        .shows("disk resize 2 200G", "30s")
        .pass(31)
        .shows("df -h", "100G    51%")
        .prints("truncate -s 0 /tmp/kafka-logs-2/debug.log", "")
        .shows("df -h", "200G   61G");
}

#[test]
fn the_log_directory_is_on_the_volume() {
    let mut shell = after("");
    shell.ok("ssh kafka-1");
    let mount = shell.ok("df -h | tail -1 | awk '{print $NF}'");
    let folder = shell.ok(&format!("ls {mount}"));
    let setting = format!("log.dirs={}/{}", mount.trim(), folder.trim());
    shell.shows("kafka-configs.sh --describe --broker 1 --all", &setting);
}

#[test]
fn a_new_heap_rolls_the_pods_while_all_replicas_are_in_sync() {
    const SET: &str = "kubectl set env statefulset/kafka KAFKA_HEAP_OPTS=-Xmx2g";
    const STOPPED: &str = "kubectl get events | awk '/Killing/ {print $5}'";
    // The change takes 30 s, a restart 20 s and a few more, and the next stop waits 45 s.
    after("")
        .shows(SET, "one at a time")
        .pass(40)
        .prints(STOPPED, "pod/kafka-3\n")
        .pass(30)
        .shows("kubectl rollout status sts/kafka", "2 to go")
        .pass(150)
        .prints(STOPPED, "pod/kafka-3\npod/kafka-2\npod/kafka-1\n")
        .prints(
            "kubectl get pods | awk '/kafka-1/ {print $3, $4}'",
            "Running 0\n",
        );
    let mut shell = after("broker kill 1");
    shell.ok(SET);
    shell.pass(100).prints(STOPPED, "").ok("broker start 1");
    shell.pass(80).prints(STOPPED, "pod/kafka-3\n");
}

#[test]
fn a_roll_does_not_keep_a_larger_heap_from_winning() {
    let mut shell = incident("falling-brokers");
    assert!(shell.0.skip_to_page());
    shell.ok("rollback gateway");
    shell.ok("kubectl set env statefulset/kafka KAFKA_HEAP_OPTS=-Xmx8g");
    shell.pass(35).ok("broker start 3");
    assert!(matches!(shell.pass(90).0.verdict(), Verdict::Won { .. }));
}

#[test]
fn removing_the_file_resolves_the_incident() {
    let mut shell = incident("missing-replica");
    assert!(shell.0.skip_to_page());
    shell.fails("disk heal 2", "practice");
    shell.ok("ssh kafka-2 'sudo rm /tmp/kafka-logs-2/debug.log && sudo systemctl start kafka'");
    assert!(matches!(shell.pass(120).0.verdict(), Verdict::Won { .. }));
}

#[test]
fn a_scram_password_renews_the_credential() {
    let set =
        "kafka-configs.sh --alter --user app --add-config 'SCRAM-SHA-512=[password=hunter22]'";
    let mut shell = after("credentials expire app");
    shell.fails(&set.replace("512", "256"), "no client logs in");
    assert!(!shell.ok(set).contains("hunter22"));
    let sending = "query rate(kafka_producer_producer_metrics_record_send_total[15s]) > 10";
    shell
        .shows(sending, "empty")
        .pass(50)
        .shows(sending, "VALUE");
}

#[test]
fn tools_share_one_clock_and_one_set_of_addresses() {
    // 2026-01-01T00:00:00Z is 1,767,225,600 s after the epoch.
    let mut shell = after("dns fail 3 --client app");
    for tool in [
        "kafka-transactions.sh describe-producers --topic t --partition 0",
        "kafka-dump-log.sh --files t-0",
        "kafka-metadata-quorum.sh describe --replication",
    ] {
        shell.shows(tool, "17672256");
    }
    shell
        .shows(
            "kafka-configs.sh --describe --broker 3 --all",
            "REPLICATION://broker-3:9091",
        )
        .prints("dig +short broker-3", "10.0.0.3\n")
        .shows("kubectl exec app -- nslookup broker-3", "NXDOMAIN");
}

#[test]
fn a_hosts_firewall_shows_the_idle_timeout_of_its_links() {
    let key = "net.netfilter.nf_conntrack_tcp_timeout_established";
    after("link idle-timeout rare * 40s")
        .prints("kubectl exec rare -- sysctl -a", &format!("{key} = 40\n"))
        .prints(&format!("kubectl exec app -- sysctl -n {key}"), "432000\n")
        .fails(&format!("sysctl -w {key}=600"), "escalate network");
}

#[test]
fn an_unsupported_command_fails_with_a_suggested_alternative() {
    after("")
        .fails("tcpdump -n", "`tcpdump` is not simulated; use `ping`")
        .fails("sysctl vm.swappiness", "only reading `net.netfilter")
        .fails("lvextend -r -L +200G /dev/sdb", "disk resize")
        .fails("frob", "unknown command `frob`: it is not simulated")
        .fails("disk frob", "expected resize")
        .fails(
            "sed -i s/a/b/ /etc/kafka/server.properties",
            "escalate platform",
        )
        .fails(
            "rate(kafka_producer_record_error_total[1m])",
            "`kafka_producer_producer_metrics_record_error_total`",
        )
        .fails("query jvm_gc_collection_seconds_sum", "not simulated")
        .shows("sum by (job) (up)", "kafka-broker")
        .shows(
            "query kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent",
            "[1m]) / 1e9`",
        )
        .prints("false", "")
        .shows("disk resize 2 700Gi", "30s")
        .prints("echo $?", "0\n");
}
