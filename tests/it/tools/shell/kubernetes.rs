//! Tests the simulated `kubectl`: pods, revisions, events, nodes and volumes.

use kdrill::session::{Memory, Session};

use super::Shell;

const POD: &str = "kubectl get pod desk --no-headers | awk '{print $2, $3, $4, $5}'";

#[test]
fn a_release_is_a_new_pod_with_a_revision_and_names_no_simulator_key() {
    let mut shell = Shell::new();
    shell.ok("deploy desk callback-time=1ms; sleep 5; deploy desk linger.ms=7; sleep 5");
    let history = shell.ok("kubectl rollout history deploy/desk");
    let rows: Vec<_> = history.lines().skip(2).collect();
    assert_eq!(rows.len(), 3, "{history}");
    assert!(rows[0].contains("00:00:00   desk:1.0.0"), "{history}");
    assert!(rows[1].contains("00:00:40   desk:1.1.0"), "{history}");
    assert!(rows[2].ends_with("desk:1.1.0   set env KAFKA_LINGER_MS=7"));
    let pod = shell.ok("kubectl describe pod desk; kubectl get events");
    // Events describe a change of settings in the same style as a change of code.
    assert!(pod.contains("Revision 3: Change how records are buffered"));
    for word in ["callback-time", "Error", "Last State", "Exit Code"] {
        let own = pod.lines().filter(|it| !it.contains("pod/kafka"));
        assert_eq!(own.filter(|it| it.contains(word)).count(), 0, "{pod}");
    }
    shell
        .prints("kubectl get pod desk | grep -cE 'Running +0 +[45]s'", "1\n")
        .fails("kubectl logs desk --previous", "not found")
        .shows("kubectl describe deploy desk", "1 desired | 1 available")
        .shows("kubectl rollout history deploy/desk --revision=3", "MS: 7")
        .fails("kubectl rollout history deploy/desk --revision=4", "no rev")
        .ok("kubectl rollout undo deploy/desk --to-revision=1; sleep 5");
    shell
        .shows(
            "kubectl rollout history deploy/desk | tail -1",
            "desk:1.0.0   Roll back to revision 1",
        )
        .ok("producer crash desk; sleep 1; producer restart desk; sleep 1");
    shell.prints(POD, "1/1 Running 1 (1s\n");
}

#[test]
fn a_restart_is_a_new_pod_whose_later_crashes_count() {
    let mut shell = Shell::new();
    let warnings = "kubectl get events --types Warning | grep -cE 'desk|seating' || true";
    for line in [
        "kubectl rollout restart deploy/desk",
        "kubectl delete pod desk seating-1",
    ] {
        shell.ok(&format!("{line}; sleep 2"));
        shell
            .prints(POD, "1/1 Running 0 2s\n")
            .prints(warnings, "0\n");
        assert!(
            !shell
                .ok("kubectl describe pod desk seating-1")
                .contains("Exit Code")
        );
    }
    shell.ok("producer crash desk; sleep 1; producer restart desk; sleep 1");
    shell
        .prints(POD, "1/1 Running 1 (1s\n")
        .prints(warnings, "1\n")
        .shows("kubectl describe pod desk", "137")
        .ok("producer crash desk; sleep 1; kubectl delete pod desk; sleep 3");
    shell
        .prints(POD, "1/1 Running 0 3s\n")
        .prints(warnings, "2\n");
}

#[test]
fn events_list_changes_and_crashes_but_no_fault() {
    let mut shell = Shell::new();
    let before = shell.ok("kubectl get events | cut -c 10-");
    shell.ok("disk slow 2 10MB/s; rate desk 5; consumer rate seating 500; link delay desk 1 1ms");
    shell.prints("kubectl get events | cut -c 10-", &before);
    shell.ok("topic config bookings retention.ms=9000000; deploy seating replicas=3; sleep 2");
    shell.ok("kafka-configs.sh --alter --client x --add-config producer_byte_rate=9999");
    let warnings = "kubectl get events --field-selector type=Warning --sort-by=.lastTimestamp";
    shell
        .shows(warnings, "00:00:15   Warning   Exited   pod/kafka-3")
        .prints(&format!("{warnings} | grep -c Normal || true"), "0\n")
        .shows(
            "kubectl events --for topic/bookings",
            "retention.ms=9000000",
        )
        .shows("kubectl events --for deploy/seating", "Scaled to 3")
        .shows("kubectl get ev | tail -1", "producer_byte_rate=9999")
        .fails("kubectl get events --field-selector a=b", "not supported")
        .fails("kubectl get pods --field-selector a=b", "only events");
}

#[test]
fn settings_and_library_are_in_the_usual_places_without_secrets() {
    let mut shell = Shell::new();
    shell.ok("kubectl set env deploy/desk KAFKA_LINGER_MS=7 SSL_KEY_PASSWORD=hunter2; sleep 2");
    for text in [
        "kubectl set env deploy/desk --list",
        "kubectl exec desk -- env",
        "kubectl describe pod desk",
        "kubectl describe deployment desk",
        "kubectl get deployment desk -o yaml",
        "kubectl get pods -o json",
    ] {
        let output = shell.ok(text);
        let has = |part| output.contains(part);
        assert!(has("KAFKA_LINGER_MS") && has("kafka-clients-"), "{output}");
        assert!(!has("hunter2"), "{output}");
    }
    let yaml = "      - env:\n        - name: CLIENT_LIBRARY\n          value: kafka-clients-";
    shell
        .shows("kubectl get deploy desk -o yaml", yaml)
        .prints("kubectl get sts kafka -o json | jq .spec.replicas", "4\n")
        .ok("kubectl set env deploy/desk KAFKA_LINGER_MS-; sleep 2");
    assert!(!shell.ok("kubectl exec desk -- env").contains("LINGER"));
}

#[test]
fn a_scaled_down_pod_is_gone_and_a_dead_container_runs_nothing() {
    let mut shell = Shell::new();
    shell.ok("kubectl scale deploy/desk --replicas=0; sleep 3");
    assert!(!shell.ok("kubectl get pods").contains("desk"));
    shell
        .shows("kubectl get deploy desk", "0/0")
        .fails("kubectl describe pod desk", "not found")
        .fails("kubectl exec kafka-3 -- df -h", "not running")
        .fails("docker exec kafka-3 df -h", "not running")
        .shows("ssh kafka-3 df -h", "/dev/sdb")
        .ok("kubectl scale deploy/desk --replicas=1; sleep 2");
    shell.prints(POD, "1/1 Running 0 2s\n");
}

#[test]
fn nodes_and_volumes_agree_with_the_other_tools() {
    let mut shell = Shell::new();
    let ip = shell.ok("dig +short kafka-2");
    let patch = r#"{"spec":{"resources":{"requests":{"storage":"700Gi"}}}}"#;
    shell
        .prints("kubectl get pods -o wide | awk '/kafka-2/ {print $6}'", &ip)
        .prints("kubectl get nodes | awk '/node-2/ {print $3}'", &ip)
        .fails("kubectl top pods", "use `query")
        .fails("kubectl patch pvc data-kafka-2 -p '{}'", "disk resize")
        .shows(
            &format!("kubectl patch pvc data-kafka-2 -p '{patch}'"),
            "patched",
        )
        .shows("kubectl get pvc data-kafka-2", "700Gi")
        .shows("ssh kafka-2 df -h", "700G")
        .fails("kubectl set env sts/kafka A=b", "broker heap");
}

#[test]
fn heap_options_resize_every_brokers_heap() {
    let source = kdrill::scenario::Source::Embedded("falling-brokers".to_owned());
    let loaded = kdrill::scenario::open(source, &kdrill::scenario::Overrides::default());
    let memory = kdrill::session::Memory::ForwardsOnly;
    let mut shell = Shell(kdrill::session::Session::open(loaded.unwrap(), memory));
    shell.ok("kubectl set env statefulset/kafka KAFKA_HEAP_OPTS='-Xms1g -Xmx6g'");
    for pod in ["kafka-1", "kafka-3"] {
        shell.shows(&format!("kubectl exec {pod} -- env"), "OPTS=-Xmx6g\n");
    }
}

#[test]
fn only_a_real_clone_belongs_to_the_deployment_of_its_original() {
    let scenario = crate::support::written(
        "scenario = { title = 'Clones', duration = '60s' }
        cluster = { brokers = 3 }
        topic = [{ name = 't', partitions = 1 }]
        producer = [{ name = 'git-clone', load = [{ topic = 't', rate = 1 }] }]",
    );
    let mut shell = Shell(Session::open(scenario, Memory::Snapshots));
    shell.ok("sleep 1; producer clone git-clone; sleep 1");
    for pod in ["git-clone", "git-clone-clone"] {
        shell.shows(&format!("kubectl describe pod {pod}"), "app=git-clone");
    }
}
