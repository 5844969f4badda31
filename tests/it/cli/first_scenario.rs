//! The mistakes of a first scenario or command line get a hint that leads to one that works.

use crate::support::sandbox::Sandbox;

/// `s.toml`, with a further line at the end of one table.
fn with_line(table: &str, line: &str) -> Sandbox {
    let tables = [
        "[scenario]\nduration = '3s'",
        "[cluster]\nbrokers = 3",
        "[[topic]]\nname = 'orders'",
        "[[producer]]\nname = 'shop'",
        "[[producer.load]]\ntopic = 'orders'\nrate = 10",
        "[[consumer]]\ngroup = 'billing'\ntopic = 'orders'",
    ];
    let mut lines = Vec::new();
    for text in tables {
        lines.push(text);
        lines.extend(text.starts_with(table).then_some(line));
    }
    lines.extend(
        (table == "[[expect]]")
            .then_some([table, line])
            .into_iter()
            .flatten(),
    );

    let sandbox = Sandbox::empty();
    sandbox.write("s.toml", lines.join("\n"));
    sandbox
}

#[test]
fn a_hint_names_what_works() {
    const P99: &str = "metric = 'producer.shop.kdrill-record-latency-p99-ms'";
    let with_p99 = |bound: &str| format!("{P99}\n{bound}");
    #[rustfmt::skip]
    let cases = [
        ("[[topic]]", "replication.factor = 3", "replication-factor = 3", "replication-factor = 3"),
        ("[[topic]]", "replicas = 3", "replication-factor = 3", "replication-factor = 3"),
        ("[[topic]]", "min.insync.replicas = 1", "config.min.insync.replicas", "config.min.insync.replicas = 1"),
        ("[[producer]]", "linger_ms = 5", "config.linger.ms", "config.linger.ms = 5"),
        ("[[producer]]", "instances = 3", "count = 3", "count = 3"),
        ("[[producer]]", "confg.acks = 1", "`config`", "config.acks = 1"),
        ("[[producer.load]]", "keys = 1000", "key = { uniform = 1000 }", "key = { uniform = 1000 }"),
        ("[[producer.load]]", "key = { zipf = 2.0, count = 9, hot = 1 }", "zipf = 2.0", "key = { zipf = 2.0, count = 1000 }"),
        ("[[producer.load]]", "sync = true", "await = \"each\"", "await = 'each'"),
        ("[[consumer]]", "process-time = '2ms'", "rate = 500", "rate = 500"),
        ("[[consumer]]", "instances = 3", "members = 3", "members = 3"),
        ("[[consumer]]", "topics = ['orders']", "`topic`", ""),
        ("[cluster]", "racks = ['a', 'b']", "[[broker]]", "[[broker]]\nid = 1\nrack = 'a'"),
        ("[cluster]", "version = '3.7'", "kafka = \"3.9\" in [scenario]", ""),
        ("[[expect]]", "lost = 0", "no = [\"acknowledged-loss\"]", "no = ['acknowledged-loss']"),
        ("[[expect]]", "max-lag = 10k", "digits alone: 10000", "max-lag = 10000"),
        ("[[expect]]", "max-lag = '10k'", "write max-lag = 10000", "max-lag = 10000"),
        ("[[expect]]", "max-lag = '10,000'", "write max-lag = 10000", "max-lag = 10000"),
        ("[[expect]]", "min-delivered = '99,9 %'", "write \"99.9%\"", "min-delivered = '99.9%'"),
        ("[[expect]]", "max-p99 = '1,5s'", "write \"1.5s\"", "max-p99 = '1.5s'"),
        ("[[expect]]", "min-throughput = '190/s'", "min-throughput = '190/s'", "min-delivered = '95%'"),
        ("[[producer.load]]", "value = { bytes = 9, format = 'json' }", "compresses-to = 0.3", "value = { bytes = 9, compresses-to = 0.3 }"),
        ("[[consumer]]", "[[timeline]]\nat = '1s'\ndo = 'load shop 500'", "`rate PRODUCER 5000 --for 5s`", "[[timeline]]\nat = '1s'\ndo = 'rate shop 5000 --for 5s'"),
        ("[[consumer]]", "[[timeline]]\nat = '1s'\ndo = 'kubectl rollout restart sts/kafka'", "`broker restart * --roll`", "[[timeline]]\nat = '1s'\ndo = 'broker restart * --roll'"),
        ("[[expect]]", "max-p999 = '1s'", "producer.*.kdrill-record-latency-p999-ms", "metric = 'producer.*.kdrill-record-latency-p999-ms'\nbelow = 500"),
        ("[[expect]]", "max-throttle = '1s'", "producer.*.produce-throttle-time-max", "metric = 'producer.*.produce-throttle-time-max'\nbelow = 500\nreduce = 'max'"),
        ("[[consumer]]", "[network]\nlatency = '9ms'", "between = [\"shop\", \"*\"]", "[[link]]\nbetween = ['shop', '*']\nrtt = '80ms'\nbandwidth = '20Mbit/s'"),
        ("[[consumer]]", "[[link]]\nbetween = ['shop', '*']\nlatency = '9ms'", "rtt = \"80ms\"", ""),
        ("[[consumer]]", "[[quota]]\nclient-id = 'shop'\nproducer_byte_rate = 9999", "such as \"2MiB/s\"", "[[quota]]\nclient-id = 'shop'\nproducer-byte-rate = '2MiB/s'"),
        ("[[producer.load]]", "value.bytes = { min = 1, max = 9 }", "value = { min = 100, max = 2000 }", "value = { min = 100, max = 2000 }"),
        ("[[producer.load]]", "key = 'uuid'", "key = { uniform = 1000 }", ""),
        ("[[expect]]", "lag = 5", "max-lag = 5000", "max-lag = 5000"),
        ("[[expect]]", "max-latency = '1s'", "max-p99 = \"500ms\"", "max-p99 = '500ms'"),
        ("[[expect]]", "no = ['unsent']", "min-delivered = \"100%\"", "min-delivered = '100%'"),
        ("[[expect]]", &with_p99("max = 5"), "below = 5 and reduce", &with_p99("below = 5\nreduce = 'max'")),
        ("[[expect]]", &with_p99("max = 0"), "equals = 0 and reduce", &with_p99("equals = 0\nreduce = 'max'")),
        ("[[expect]]", "max-errors = 0", "no = [\"failed\", \"refused\"]", "no = ['failed', 'refused']"),
        ("[[expect]]", "max-skew = 2", "topic.*.kdrill-max-over-mean", "metric = 'topic.*.kdrill-max-over-mean'\nbelow = 1.5"),
        ("[[expect]]", "min-isr = 2", "broker.*.UnderMinIsrPartitionCount", "metric = 'broker.*.UnderMinIsrPartitionCount'\nbelow = 1"),
        ("[[expect]]", "min-throughput = 9", "min-delivered = \"95%\"", "min-delivered = '95%'"),
        ("[[expect]]", "max-rebalances = 1", "`kdrill metrics`", "max-lag = 5000"),
        ("[[expect]]", &with_p99("below = '0.2s'"), "in ms, so write below = 200", &with_p99("below = 200")),
        ("[[expect]]", "metric = 'producer.shop.p99'\nbelow = 1", "`kdrill-record-latency-p99-ms`", &with_p99("below = 1")),
        ("[[expect]]", "metric = 'bufferpool-wait-ratio'\nbelow = 1", "`producer.shop.bufferpool-wait-ratio`", "max-blocked = '1s'"),
    ];
    for (table, wrong, hint, right) in cases {
        let refused = with_line(table, wrong).run("check s.toml", 2);
        refused.has(hint).has("s.toml: 1 problem");
        with_line(table, right).run("check s.toml", 0);
    }
}

#[test]
fn a_quota_for_no_client_gets_a_note() {
    const NOTE: &str = "no producer has this client.id";
    for (id, is_noted) in [("shop", true), ("producer-1", false), ("<default>", false)] {
        let quota = format!("[[quota]]\nclient-id = '{id}'\nproducer-byte-rate = '1MiB/s'");
        let printed = with_line("[[consumer]]", &quota).run("check s.toml", 0);
        assert_eq!(printed.out.contains(NOTE), is_noted, "{}", printed.out);
    }
}

#[test]
fn a_number_is_shown_unless_its_name_suggests_a_secret() {
    for (line, is_shown) in [
        ("instances = 4321", true),
        ("pause = '4321ms'", true),
        ("config.lingr.ms = 4321", true),
        ("pin = 4321", false),
        ("config.vault.password = 4321", false),
        ("tenant = 4321432143214321", false),
    ] {
        let printed = with_line("[[consumer]]", line).run(
            "check s.toml",
            if line.starts_with("config.") { 0 } else { 2 },
        );
        assert_eq!(printed.out.contains("4321"), is_shown, "{}", printed.out);
    }
}

#[test]
fn a_file_is_its_own_title_and_one_mistake_is_one_error() {
    let sandbox = with_line("[[topic]]", "replication-factor = 3");
    assert_eq!(sandbox.run("s.toml --format json", 0).json()["title"], "s");

    let refused = sandbox.run("s.toml --headless --set brokers=101", 2);
    assert_eq!(refused.err.matches("error:").count(), 1, "{}", refused.err);
    with_line("[cluster]", "config.broker.rack = ['a', 'b', 'c']")
        .run("check s.toml", 0)
        .has("all brokers are in the same rack");
}

#[test]
fn every_guessed_value_can_be_set_by_its_printed_name() {
    let sandbox = Sandbox::empty();
    sandbox.run("new -o s.toml", 0);
    let report = sandbox.run("s.toml --brief --until 1s", 3).out;
    let (_, guesses) = report.split_once("Guessed").expect("guesses");
    let (guesses, _) = guesses.split_once("To confirm").expect("an end");
    let words = guesses.split([',', ' ', '\n']);
    let sets: Vec<_> = words.filter(|it| it.contains('=')).collect();
    assert!(sets.contains(&"link.rtt=1ms") && sets.contains(&"kafka=4.3"));

    for set in sets.into_iter().chain(["duration=90s", "seed=3"]) {
        sandbox.run(&format!("show s.toml --set {set}"), 0);
    }
    sandbox
        .run("show s.toml --set link.rtt=30ms --set duration=77s", 0)
        .has("30ms")
        .has("77s");
}

#[test]
fn a_command_names_the_one_that_was_meant() {
    let sandbox = with_line("[[topic]]", "");
    sandbox.write("app.properties", "acks=all\nlinger.ms=5\n");
    sandbox.run("lint s.toml", 2).has("`kdrill check s.toml`");
    sandbox
        .run("check app.properties", 2)
        .has("`kdrill lint app.properties`");
    sandbox.run("check hot-key", 0).has("hot-key: ok");
    sandbox
        .run("keys --partitions 12 --grow 16", 0)
        .has("no keys were read");
}

#[test]
fn short_help_fits_about_one_screen_and_its_examples_parse() {
    let sandbox = Sandbox::empty();
    let root = kdrill::cli::command();
    for command in root.get_subcommands() {
        let name = command.get_name();
        let short = sandbox.run(&format!("{name} -h"), 0).out;
        assert!(short.lines().count() <= 30, "{short}");

        let (_, examples) = short.split_once("Examples:\n").expect(name);
        for line in examples.lines() {
            let line = line.split(['>', '|']).next().unwrap_or_default();
            let words = shell_words::split(line).expect("balanced quotes");
            assert!(root.clone().try_get_matches_from(words).is_ok(), "{line}");
        }

        let long = sandbox.run(&format!("{name} --help"), 0).out;
        assert!(long.contains(examples), "{name}");
        assert_eq!(long.contains("--twist <"), name == "rehearse", "{name}");
    }
    assert!(
        root.try_get_matches_from(["kdrill", "run", "slow-acks", "--twist", "any"])
            .is_ok()
    );
}

#[test]
fn a_property_of_the_other_client_is_named_as_such() {
    let sandbox = with_line("[[producer]]", "client = 'librdkafka'");
    let refused = sandbox.run("s.toml --brief --set buffer.memory=1000000", 2);
    assert!(!refused.err.contains("kdrill serve"), "{}", refused.err);
    refused.has("client = \"java\"");
}

#[test]
fn every_example_of_an_unknown_command_works() {
    let timeline = |line: &str| format!("[[timeline]]\nat = '1s'\ndo = '{line}'");
    for guess in [
        "upgrade",
        "burst",
        "latency",
        "isolate 1",
        "partitions",
        "group x",
        "release",
        "consumer scale billing 6",
        "producer set shop",
        "producer rate shop 5",
        "zzzz",
    ] {
        let refused = with_line("[[consumer]]", &timeline(guess)).run("check s.toml", 2);
        let (_, rest) = refused.out.split_once("such as `").expect(&refused.out);
        let (example, _) = rest.split_once('`').expect("a command");
        let example = example
            .replace("PRODUCER", "shop")
            .replace("TOPIC", "orders")
            .replace("GROUP", "billing");
        with_line("[[consumer]]", &timeline(&example)).run("check s.toml", 0);
    }
}

#[test]
fn an_override_replaces_a_numbered_table_and_finds_a_limit_by_its_name() {
    let sandbox = with_line("[[expect]]", "max-p99 = '10s'");
    sandbox.run("s.toml -q", 0);
    for set in ["'expect.1={max-p99=\"1ms\"}'", "max-p99=1ms"] {
        sandbox
            .run(&format!("s.toml -q --set {set}"), 1)
            .has("1 of 1 expectation");
    }
    sandbox
        .run("s.toml -q --set max-lag=10", 2)
        .has("a limit belongs in an [[expect]] table");
    sandbox
        .run("s.toml -q --set 'topic.orders={partitions=2}'", 2)
        .has("write topic.orders.KEY=VALUE");
}

#[test]
fn a_search_leads_to_the_cause_that_its_words_describe() {
    let sandbox = Sandbox::empty();
    #[rustfmt::skip]
    let cases = [
        ("read_committed consumer is stuck", "transaction"),
        ("our read committed reader hangs", "transaction"),
        ("Records wait in the producer buffer until they expire. The sender cannot keep up.", "sends faster than"),
        ("A new transactional id for each Flink checkpoint leads to OOM of the broker.", "fill the heap"),
        ("The producer is slow: 500 messages take 3 minutes, even with LingerMs = 0.", "waits for"),
        ("The producer is slow: 500 messages take 3 minutes with linger.ms=0.5", "linger.ms"),
    ];
    for (text, cause) in cases {
        let printed = sandbox
            .command(&format!("explain '{text}'"))
            .output()
            .expect("it runs");
        let out = String::from_utf8_lossy(&printed.stdout);
        let first = out.lines().find(|it| it.starts_with("1. "));
        assert!(first.is_some_and(|it| it.contains(cause)), "{text}\n{out}");
    }

    let trace = "java.lang.ClassCastException: class java.lang.Integer cannot be cast to class \
        java.lang.String\n\tat org.apache.kafka.common.serialization.StringSerializer.serialize(A.java:1)";
    sandbox.pipe(trace, "explain -", 0).has("Stored? No");
    sandbox
        .run("list consistent_random CRC32", 0)
        .has("two-clients");
}

#[test]
fn a_brief_diff_is_the_opening_of_the_whole_one() {
    let sandbox = with_line("", "");
    let line = "diff s.toml --b linger.ms=200";
    let brief = sandbox
        .run(&format!("{line} --brief"), 1)
        .has("Changes from A to B");
    let whole = sandbox.run(line, 1);
    assert!(whole.out.starts_with(&brief.out) && brief.out.len() < whole.out.len());
}

#[test]
fn a_misspelled_property_in_an_override_gets_the_right_one() {
    let sandbox = with_line("", "");
    sandbox
        .run("s.toml --set buffer.memry=1", 2)
        .has("did you mean `buffer.memory`?");
}
