//! Tests service control, logs and disks through the simulated shell's host, Kubernetes and Docker
//! tools.

use kdrill::rehearsal::Mode;
use kdrill::scenario::{self, Overrides, Source};
use kdrill::session::{Memory, Session};

use super::Shell;

#[test]
fn services_need_a_host() {
    let mut shell = Shell::new();
    shell
        .fails("service kafka stop", "ssh kafka-1")
        .fails("ssh kafka-9", "no host")
        .shows("ssh kafka-2", "broker 2")
        .shows(
            "sudo systemctl status kafka --no-pager",
            "active (running) since Thu 2026-01-01 00:00:00",
        )
        .shows("systemctl restart kafka", "2")
        .pass(10)
        .shows(
            "systemctl status kafka.service",
            "active (running) since Thu 2026-01-01 00:00:4",
        )
        .shows(
            "journalctl -u kafka --since \"5 minutes ago\"",
            "Beginning controlled shutdown",
        )
        .shows("service kafka stop", "2")
        .pass(5)
        .prints("systemctl is-active kafka || echo $?", "inactive\n3\n")
        .shows("exit", "left kafka-2")
        .fails("iostat", "current host")
        .shows("ssh kafka-3 systemctl status kafka", "Loaded: loaded")
        .shows(
            "ssh kafka-3 systemctl status kafka",
            "failed (Result: signal) since Thu 2026-01-01 00:00:15 UTC; 40s ago",
        )
        .shows(
            "ssh kafka-3 bin/kafka-server-start.sh -daemon config/server.properties",
            "3",
        )
        .pass(5)
        .prints("ssh kafka-3 systemctl is-active kafka", "active\n")
        .shows("ssh ash 'kill -9 $(pgrep -f kafka.Kafka)'", "4")
        .prints("ssh ash systemctl is-active kafka", "failed\n");
}

#[test]
fn a_deleted_pod_stops_in_order_and_starts_again() {
    let row =
        |pod: &str| format!("kubectl get pods -n travel | awk '/{pod}/ {{print $2, $3, $4}}'");
    Shell::new()
        .prints(&row("kafka-3"), "0/1 Error 0\n")
        .prints(&row("audit-1"), "0/1 Completed 0\n")
        .fails("kubectl logs kafka-2 --previous", "not found")
        .prints(
            "kubectl delete pod kafka-2 -n travel",
            "pod \"kafka-2\" deleted\n",
        )
        .prints(&row("kafka-2"), "1/1 Terminating 0\n")
        .pass(10)
        .prints(&row("kafka-2"), "1/1 Running 0\n")
        .shows("kubectl events --for pod/kafka-2", "Stopped container")
        .shows(
            "kubectl logs kafka-2 --previous",
            "Beginning controlled shutdown",
        )
        .prints(
            "kubectl logs pod/kafka-2 | grep -c 'controlled shutdown'",
            "0\n",
        )
        .shows("kubectl logs kafka-2 | head -1", "to STARTING")
        .shows("kubectl logs -p kafka-2 | tail -1", "shut down completed")
        .prints("kubectl get pods -l app=kafka -o name | wc -l", "4\n")
        .fails("kubectl delete pod zookeeper-1", "no host")
        .fails("kubectl get ingress", "not simulated");
}

#[test]
fn docker_and_kubectl_commands_are_journaled_as_simulator_commands() {
    for (text, expected) in [
        (
            "docker compose stop seating",
            &["consumer close seating"][..],
        ),
        (
            "docker compose start audit seating",
            &["consumer restart audit"],
        ),
        ("docker restart travel-desk-1", &["producer restart desk"]),
        ("docker kill kafka-1", &["broker kill 1"]),
        ("docker compose up -d kafka", &["broker start 3"]),
        (
            "kubectl scale deploy/desk --replicas=0",
            &["producer crash desk"],
        ),
        (
            "kubectl scale deployment audit --replicas 1",
            &["consumer restart audit"],
        ),
        (
            "kubectl rollout restart deployment/cashier",
            &["producer restart cashier"],
        ),
        (
            "kubectl delete pod desk-7d9f8-x2k4q",
            &["producer restart desk"],
        ),
    ] {
        let mut shell = Shell::new();
        shell.ok(text);
        assert_eq!(shell.journal(), expected, "{text}");
    }
    // Restarted containers, or new pods that are at most 20 s old.
    for (text, state) in [
        ("docker compose restart", "1 "),
        ("kubectl delete pods --all", "0 +(20|1?[0-9])s"),
    ] {
        let mut shell = Shell::new();
        shell.ok(text);
        let restarted = format!("kubectl get pods | grep -cE '1/1 +Running +{state}'");
        shell.pass(20).prints(&restarted, "8\n");
    }
    Shell::new()
        .shows("docker ps -a", "Exited (137) 25s ago")
        .prints(
            "docker ps --format '{{.Names}}' | grep kafka",
            "kafka-1\nkafka-2\n",
        )
        .shows(
            "kubectl set env deployment/desk KAFKA_CLIENT_ID=till",
            "env updated",
        )
        .pass(2)
        .shows("broker kill 1", "1")
        .pass(2)
        .shows("docker logs desk", "clientId=till");
}

#[test]
fn pauses_and_cut_links_do_not_show_in_kubectl_docker_or_systemctl() {
    let mut healthy = Shell::new();
    let mut faulty = Shell::new();
    faulty.ok("broker pause 1; link cut 2 *; producer pause desk; consumer pause seating");
    for text in [
        "kubectl get pods",
        "kubectl describe pods",
        "kubectl get events",
        "kubectl get nodes",
        "docker ps -a",
        "ssh kafka-1 systemctl status kafka -n 0",
    ] {
        faulty.pass(5).prints(text, &healthy.pass(5).ok(text));
    }
    faulty.ok("ssh kafka-1 systemctl restart kafka");
    assert!(
        faulty
            .journal()
            .ends_with(&["broker kill 1", "broker start 1"])
    );
}

#[test]
fn logs_are_those_of_the_logs_command() {
    let mut shell = Shell::new();
    let log = shell.ok("logs 2");
    let controller = shell.ok("logs controller");
    let last = shell.ok("logs 2 --tail 3");
    shell
        .prints("docker logs kafka-2", &log)
        .prints("kubectl logs kafka-2 --tail=3", &last)
        .prints("kubectl logs desk", &Shell::new().ok("logs desk"))
        .shows(
            "kubectl logs kafka-1 -n travel | grep -i \"error\\|exception\\|warn\" | tail -20",
            "WARN",
        )
        .shows("ssh kafka-2", "broker 2")
        .prints("journalctl -u kafka --since '5 minutes ago'", &log)
        .prints(
            "journalctl -u kafka --since '2026-01-01 00:00:39'",
            "-- no lines --\n",
        )
        .prints("journalctl -u kafka -n 3", &last)
        .prints("tail -3 $KAFKA_HOME/logs/server.log", &last)
        .prints("cat /var/log/kafka/controller.log", &controller)
        .fails("tail /var/log/syslog", "not simulated")
        .prints("tail -f -n 3 /var/log/kafka/server.log", &last);
    let mut twin = shell.clone();
    twin.ok("broker start 3");
    twin.prints("tail -f -n 3 /var/log/kafka/server.log", &last);
    let followed = twin.pass(10).0.renew_watch().expect("it is due");
    assert_eq!(followed, last + &twin.ok("logs 2")[log.len()..]);
}

#[test]
fn df_and_iostat_show_the_disk() {
    let mut shell = Shell::new();
    let busy = "iostat -xz 1 3 | awk '/^sd/ {print ($4 < 1), ($4 == 100)}' | tail -1";
    shell.ok("ssh kafka-2; disk resize 2 1GiB");
    shell
        .shows("df -h", "1.0G")
        .shows("df -h", " 1% ")
        .shows(busy, "1 0\n");
    shell.shows(
        "du -sh /var/lib/kafka/data/* | sort -rh",
        "/var/lib/kafka/data/bookings-0",
    );
    shell.ok("disk slow 2 100B/s");
    shell.pass(6).shows(busy, "0 1\n").ok("disk full 2");
    shell
        .pass(2)
        .shows("df -h", "100%")
        .shows("systemctl status kafka", "status=1/FAILURE");
}

#[test]
fn commands_that_block_let_time_pass() {
    let up = "kubectl get pods -l app=kafka | grep -c '1/1 *Running'";
    for mode in [Mode::Practice, Mode::Operator] {
        let mut shell = Shell::new();
        shell.0.set_mode(mode);
        shell.ok("sleep 2");
        shell.prints("date +%T", "00:00:42\n");
        shell.ok("ssh kafka-2 'sudo systemctl stop kafka && sudo systemctl start kafka'");
        shell.prints("ssh kafka-2 systemctl is-active kafka", "activating\n");
        shell.ok("kubectl rollout restart sts/kafka && kubectl rollout status sts/kafka");
        shell.prints(up, "4\n");
        let starts = "logs all | grep 'SHUTDOWN to STARTING' | grep -oP 'id=\\K\\d' | tail -4";
        shell.prints(starts, "4\n3\n2\n1\n");
    }
}

#[test]
fn in_operator_mode_restarting_a_paused_broker_blocks_and_then_succeeds() {
    let mut shell = Shell::new();
    shell.ok("broker pause 1");
    shell.0.set_mode(Mode::Operator);
    let asked = shell.0.now();
    shell.ok("ssh kafka-1; systemctl stop kafka; systemctl start kafka");
    assert!(asked < shell.0.now());
    shell
        .pass(40)
        .prints("systemctl is-active kafka", "active\n");
}

#[test]
fn rollout_status_waits_for_an_operators_deploy() {
    let source = Source::Embedded("slow-acks".to_owned());
    let loaded = scenario::open(source, &Overrides::default()).expect("in the library");
    let mut shell = Shell(Session::open(loaded, Memory::ForwardsOnly));
    shell.0.set_mode(Mode::Operator);
    assert!(shell.0.skip_to_page());
    let name = shell
        .0
        .names()
        .producers()
        .next()
        .expect("a producer")
        .to_owned();
    let asked = shell.0.now();
    shell.ok(&format!(
        "kubectl set env deploy/{name} LINGER_MS=7 && kubectl rollout status deploy/{name}"
    ));
    assert_eq!(shell.0.now().since(asked).as_millis(), 30_000);
}

#[test]
fn a_repeated_resize_keeps_the_file_that_filled_the_disk() {
    let text = "scenario = { title = 'disk', duration = '1m' }\n\
                cluster = { brokers = 3, disk-size = '100GiB', disk-used = '60GiB' }\n\
                topic = [{ name = 't' }]\nproducer = [{ name = 'idle' }]";
    let name = "disk".to_owned();
    let text = text.to_owned();
    let loaded = scenario::open(Source::Text { name, text }, &Overrides::default());
    let mut shell = Shell(Session::open(loaded.expect("valid"), Memory::ForwardsOnly));
    for line in ["disk full 2", "disk resize 2 200G", "disk resize 2 200G"] {
        shell.ok(line);
        shell.pass(1);
    }
    // The file took the 40 GiB that were free.
    shell.shows("ssh kafka-2 df -h", "200G   100G");
}
