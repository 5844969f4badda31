//! Tests the simulated shell with command lines in the forms that public Kafka runbooks use.

use super::Shell;

const TOPICS: &str = "__consumer_offsets\n__transaction_state\nbookings\nrefunds\n";

/// Asserts that `line` prints the same as the bare tool, whose output contains `part`.
#[track_caller]
fn same(line: &str, bare: &str, part: &str) {
    let expected = Shell::new().ok(bare);
    assert!(
        expected.contains(part),
        "`{bare}` lacks `{part}`:\n{expected}"
    );
    Shell::new().prints(line, &expected);
}

#[test]
fn bare_tools_ignore_unset_addresses_and_comments() {
    for (tool, rest, part) in [
        (
            "topics",
            "--describe --under-replicated-partitions",
            "Partition: 2",
        ),
        (
            "get-offsets",
            "--topic bookings --time -2   # earliest",
            "bookings:3:0",
        ),
        (
            "transactions",
            "describe --transactional-id cashier-1",
            "cashier-1",
        ),
        ("transactions", "find-hanging --broker-id 2", "ProducerId"),
    ] {
        let line = format!("kafka-{tool}.sh --bootstrap-server $BS {rest}");
        same(&line, &format!("kafka-{tool}.sh {rest}"), part);
    }
    let line = "kafka-topics.sh --bootstrap-server $BS --describe --under-min-isr-partitions";
    Shell::new().prints(line, "");
}

#[test]
fn a_tool_may_have_a_path() {
    Shell::new()
        .prints(
            "$KAFKA_HOME/bin/kafka-topics.sh --list --bootstrap-server kafka-1:9092",
            TOPICS,
        )
        .shows(
            "./kafka-transactions.sh --bootstrap-server $B list",
            "cashier-1",
        )
        .shows(
            "${KAFKA_BIN}kafka-topics --list --bootstrap-server <host:port>",
            "refunds",
        );
    let line = "bin/kafka-leader-election.sh --bootstrap-server kafka-1:9092 \
                --election-type preferred --all-topic-partitions";
    let reply = Shell::new().0.command(line).unwrap_or_else(|it| it.message);
    assert!(
        reply.contains("bookings-2") && reply.contains("PreferredLeaderNotAvailable"),
        "{reply}"
    );
}

#[test]
fn continued_lines_are_one_command() {
    same(
        "kafka-consumer-groups.sh --bootstrap-server $BS --describe --group seating \\\n --members --verbose",
        "kafka-consumer-groups.sh --describe --group seating --members --verbose",
        "ASSIGNMENT",
    );
}

#[test]
fn json_files_are_read_beside_the_scenario() {
    const TOOL: &str = "bin/kafka-reassign-partitions.sh --bootstrap-server kafka-1:9092";
    let generate = "--topics-to-move-json-file topics.json \\\n --broker-list \"1,2,4\" --generate";
    let verify =
        "--command-config admin.properties \\\n --reassignment-json-file plan.json \\\n --verify";
    let execute = "--additional --execute --reassignment-json-file plan.json --throttle 30000000";
    let throttles = "kafka-configs.sh --bootstrap-server $BS --describe --entity-type brokers \
                     --entity-name 1 \\\n | grep -E \"replication.throttled\"";
    Shell::new()
        .shows(
            &format!("{TOOL} {generate}"),
            "Proposed partition reassignment",
        )
        .prints(&format!("{TOOL} {generate} > proposal.json"), "")
        .shows("cat proposal.json", "Current partition replica assignment")
        .prints(throttles, "")
        // As in Kafka, a throttle cannot be set on a broker that is down.
        .fails(&format!("{TOOL} {execute}"), "broker 3 does not respond")
        .shows("broker start 3", "")
        .pass(20)
        .shows(&format!("{TOOL} {execute}"), "Successfully started")
        .shows(throttles, "leader.replication.throttled.rate=30000000")
        .pass(5)
        .shows(&format!("{TOOL} \\\n {verify}"), "bookings-0 is completed")
        .fails(
            &format!("{TOOL} --execute --reassignment-json-file proposal.json"),
            "not JSON",
        )
        .prints(
            "sed -n '/Proposed/{n;p}' proposal.json > /tmp/move.json",
            "",
        )
        .shows(
            &format!("{TOOL} --execute --reassignment-json-file /tmp/move.json"),
            "bookings-3",
        );
    assert!(
        !super::scenario_file()
            .with_file_name("proposal.json")
            .exists()
    );
}

#[test]
fn pipes_filter_with_regular_expressions() {
    let mut shell = Shell::new();
    let described = shell.ok("kafka-topics.sh --describe");
    let counted = shell.ok(
        "kafka-topics.sh --bootstrap-server kafka-1:9092 --describe \\\n \
         | grep -oP 'Leader: \\K[0-9]+' | sort | uniq -c | sort -rn",
    );
    let led = |id| (described.matches(&format!("\tLeader: {id}")).count(), id);
    let mut expected = [1, 2, 4].map(led);
    expected.sort_by(|a, b| b.cmp(a));
    let expected = expected.iter().filter(|it| it.0 > 0);
    let expected: Vec<_> = expected
        .map(|(count, id)| format!("{count:7} {id}"))
        .collect();
    assert_eq!(counted.lines().collect::<Vec<_>>(), expected);
    shell
        .prints(
            "kafka-topics.sh --describe | grep \"^Topic\" | wc -l",
            "4\n",
        )
        .prints(
            "kafka-topics.sh --list | grep 'book\\|fund'",
            "bookings\nrefunds\n",
        )
        .prints("kafka-topics.sh --list|grep -cE 'book|fund'", "2\n");
    let lagging = shell.ok(
        "kubectl exec -n travel kafka-1 -- kafka-consumer-groups.sh \\\n --bootstrap-server kafka-1:9092 \\\n \
         --all-groups \\\n --describe | awk '$6 > 100 {print $1, $2, $3, $6}'",
    );
    // `audit` has missed 28 s of 20 records/s on four partitions: about 140 each.
    assert!(
        lagging.contains("audit bookings") && !lagging.contains("seating"),
        "{lagging}"
    );
}

#[test]
fn variables_are_remembered_and_unset_ones_are_named() {
    Shell::new()
        .fails(
            "kafka-topics.sh --describe --topic $TOPIC",
            "TOPIC is not set",
        )
        .fails(
            "kafka-topics.sh --describe --topic <topic>",
            "`<topic>` is a placeholder",
        )
        .prints("export BS=kafka-1:9092,kafka-2:9092", "")
        .prints(
            "echo $BS ${BS}",
            "kafka-1:9092,kafka-2:9092 kafka-1:9092,kafka-2:9092\n",
        )
        .shows(
            "TOPIC=refunds; kafka-topics.sh --describe --topic $TOPIC",
            "Topic: refunds",
        );
}

#[test]
fn wrappers_and_aliases_run_the_tool() {
    const COMPOSE: &str = "docker compose exec kafka";
    let line = format!("{COMPOSE} kafka-consumer-groups --bootstrap-server kafka-1:9092 --list");
    same(&line, "kafka-consumer-groups.sh --list", "audit");
    same(
        "kafka topics --describe",
        "kafka-topics.sh --describe",
        "Topic: refunds",
    );
    same(
        "lag $GROUP",
        "kafka-consumer-groups.sh --describe --group seating",
        "LAG",
    );
    same(
        "kubectl exec travel-broker-1 -- bin/kafka-dump-log.sh --deep-iteration --print-data-log \\\n \
         --files /var/lib/kafka/data/kafka-log1/refunds-0/00000000000000000000.log",
        "kafka-dump-log.sh --deep-iteration --print-data-log \
         --files /tmp/kafka-logs-1/refunds-0/00000000000000000000.log",
        "Dumping /var/lib/kafka/kafka-logs-1/refunds-0/",
    );
    for wrapper in [
        "sudo -u kafka",
        "ssh -t me@kafka-2.example.com",
        "docker exec -it -e A=1 broker",
        "docker-compose -f ops.yml exec -T kafka",
        "kubectl -n $NS exec -it $POD -c kafka --",
        "timeout 30 env KAFKA_OPTS=-Xmx1G",
    ] {
        Shell::new().prints(&format!("{wrapper} kafka-topics.sh --list"), TOPICS);
    }
    Shell::new()
        .prints("ssh ash \"bash -c 'kafka-topics --bootstrap-server $BS --list | tail -1'\"", "refunds\n")
        .prints(
            &format!("{COMPOSE} kafka-topics --bootstrap-server kafka-1:9092 --alter --partitions 7 --topic bookings"),
            "",
        )
        .pass(1)
        .shows("kafka-topics.sh --describe --topic bookings", "PartitionCount: 7");
}

#[test]
fn watch_renews_every_five_simulated_seconds() {
    const BARE: &str = "kafka-consumer-groups.sh --group seating --describe";
    let mut shell = Shell::new();
    let mut twin = Shell::new();
    shell.prints(
        "watch -n 5 'kubectl exec -n travel kafka-1 -- kafka-consumer-groups.sh \\\n \
         --bootstrap-server kafka-1:9092 \\\n --group seating \\\n --describe'",
        &twin.ok(BARE),
    );
    assert_eq!(shell.pass(4).0.renew_watch(), None);
    assert_eq!(shell.pass(1).0.renew_watch(), Some(twin.pass(5).ok(BARE)));
    assert_eq!(shell.prints("true", "").pass(5).0.renew_watch(), None);
    shell.prints("while true; do date +%T; sleep 3; done", "00:00:50\n");
    assert_eq!(shell.pass(3).0.renew_watch().as_deref(), Some("00:00:53\n"));
    shell.shows("watch broker stop 1", "not repeated");
    assert_eq!(shell.pass(5).0.renew_watch(), None);
    for line in ["watch sleep 5", "watch wait 5s"] {
        shell.fails(line, "a watched command cannot wait");
    }
}

#[test]
fn only_tools_that_start_at_a_broker_time_out_without_one() {
    const TIMEOUT: &str = "errors.TimeoutException";
    let mut shell = Shell::new();
    shell.ok("broker kill '*'");
    shell
        .pass(1)
        .fails("kafka-topics.sh --list", TIMEOUT)
        .fails("kafka-features.sh describe", TIMEOUT)
        .fails(
            "kafka-acls.sh --list --principal User:a--bootstrap-controller",
            TIMEOUT,
        )
        .shows("kafka-topics.sh --help", "--describe");
    for flag in ["--bootstrap-controller c:1", "--bootstrap-controller=c:1"] {
        let line = format!("kafka-features.sh {flag} describe");
        shell.shows(&line, "metadata.version");
    }
}

#[test]
fn flags_of_runbooks_reach_the_tools() {
    const CONFIGS: &str = "bin/kafka-configs.sh --bootstrap-server $BS";
    same(
        "kafka-topics.sh --bootstrap-server kafka-1:9092 --describe --under-replicated",
        "kafka-topics.sh --describe --under-replicated-partitions",
        "Partition: 2",
    );
    Shell::new()
        .prints(&format!("{CONFIGS} --describe --entity-type users"), "")
        .shows(&format!("{CONFIGS} --describe --entity-type clients"), "producer_byte_rate=7340032")
        .shows(
            &format!("{CONFIGS} --alter --add-config 'producer_byte_rate=4096,consumer_byte_rate=8192,request_percentage=150' --entity-type clients --entity-name desk"),
            "Completed",
        )
        .shows(&format!("{CONFIGS} --describe --entity-type clients"), "consumer_byte_rate=8192")
        .shows(
            &format!("{CONFIGS} --describe --entity-type topics \\\n --entity-name bookings --all"),
            "segment.bytes=",
        )
        .shows(
            &format!("{CONFIGS} --alter --entity-type topics --entity-name bookings --add-config retention.ms=$((3600 * 1000))"),
            "Completed",
        )
        .shows("kafka-topics.sh --describe --topic bookings", "retention.ms=3600000")
        .shows("kafka-topics.sh --help", "--describe")
        .shows("broker restart 2", "2");
}

#[test]
fn offsets_are_reset_only_with_execute_and_only_for_the_empty_group() {
    let lag = "lag audit | awk '/bookings/ {sum += $6} END {print (sum > 0)}'";
    let mut shell = Shell::new();
    shell.shows(
        "kafka-consumer-groups.sh --bootstrap-server $BS --group audit \\\n \
         --reset-offsets --topic bookings --to-datetime 2026-01-01T00:00:10.000 --dry-run",
        "NEW-OFFSET",
    );
    assert!(shell.prints(lag, "1\n").journal().is_empty());
    shell
        .shows(
            "docker compose exec kafka kafka-consumer-groups --bootstrap-server kafka-1:9092 \
             --all-groups --all-topics --reset-offsets --to-latest --execute",
            "group 'seating' is inactive",
        )
        .prints(lag, "0\n");
}

#[test]
fn the_other_tools_work_in_pipes() {
    let end = "kafka-get-offsets.sh --topic bookings | awk -F: '{sum += $3} END {print sum}'";
    let mut shell = Shell::new();
    shell
        .prints(
            "kafka-broker-api-versions.sh --bootstrap-server $BS | grep \"id:\" | grep -oP 'id: \\K\\d'",
            "1\n2\n4\n",
        )
        .shows(
            "kafka-log-dirs.sh \\\n --bootstrap-server kafka-1:9092 \\\n --broker-list 2 --describe 2>&1 \\\n | grep -i \"error\\|offline\"",
            "\"logDirs\"",
        )
        .prints("kafka-log-dirs.sh --describe --broker-list 2 | grep '^{' | jq '.brokers[].broker'", "2\n")
        .shows(
            "kafka-console-consumer.sh --bootstrap-server $BS --topic refunds \\\n \
             --partition 0 --offset 3 --max-messages 1 \\\n --isolation-level read_uncommitted",
            "Processed a total of 1 messages",
        )
        .shows("kcat -C -b kafka-1 -t bookings -p 0 -o -5 -e | wc -l | sed s/^/=/", "=5\n")
        .shows("kcat -L -b $BS", "topic \"bookings\" with 4 partitions")
        .fails(
            "kubectl exec -n travel kafka-1 -- kafka-run-class.sh kafka.tools.GetOffsetShell \\\n \
             --broker-list kafka-1:9092 \\\n --topic bookings \\\n --time -1",
            "kafka-get-offsets.sh",
        );
    shell.ok("producer crash desk");
    let count = |shell: &mut Shell| {
        shell
            .pass(5)
            .ok(end)
            .trim()
            .parse::<u64>()
            .expect("a number")
    };
    let before = count(&mut shell);
    shell.ok(
        "echo \"probe\" | kubectl exec -n travel client -- \\\n kafka-console-producer.sh --topic bookings \\\n \
         --bootstrap-server kafka-1:9092 \\\n --producer-property acks=1",
    );
    assert_eq!(count(&mut shell), before + 1);
    shell.shows(
        "bin/kafka-producer-perf-test.sh --topic bookings --record-size 200 --num-records 5000 \\\n \
         --throughput -1 --producer-props acks=1 bootstrap.servers=kafka-1:9092",
        "5000 records sent",
    );
    assert_eq!(count(&mut shell), before + 5_001);
}
