//! Tests the exit statuses that a script sees when a tool fails or refuses.

use super::Shell;

const MISSING: &str = "kafka-topics.sh --describe --topic missing";
const ABSENT: &str = "kafka-consumer-groups.sh --describe --group absent";
const GUARD: &str = "a test of its status guards nothing";

impl Shell {
    /// Everything that an input printed, and whether it failed.
    fn transcript(&mut self, text: &str) -> (String, bool) {
        match self.0.command(text) {
            Ok(output) => (output, false),
            Err(_) => (self.0.partial_output().unwrap_or_default().to_owned(), true),
        }
    }
}

#[test]
fn a_pipeline_goes_on_after_a_failed_stage_and_has_the_status_of_its_last() {
    for (input, end, has_failed) in [
        (format!("{MISSING} | wc -l; echo $?"), "0\n0\n", true),
        (
            format!("set -o pipefail; {MISSING} | cat; echo $?"),
            "\n1\n",
            true,
        ),
        (
            format!("if {MISSING} 2>&1 | grep -q missing; then echo absent; fi"),
            "absent\n",
            false,
        ),
    ] {
        let (output, is_error) = Shell::new().transcript(&input);
        assert!(output.ends_with(end), "{input}:\n{output}");
        assert_eq!(is_error, has_failed, "{input}");
    }
}

#[test]
fn a_refusal_of_the_group_tool_has_the_status_zero_but_still_fails() {
    let (output, has_failed) = Shell::new().transcript(&format!("{ABSENT} | grep -c Error"));
    assert_eq!((&output[..], has_failed), ("1\n", true));

    let (output, has_failed) = Shell::new().transcript(&format!("{ABSENT} && echo went on"));
    assert!(has_failed && output.ends_with("went on\n"), "{output}");

    let (output, _) = Shell::new().transcript("kafka-consumer-groups.sh --describe; echo $?");
    assert!(output.ends_with("\n1\n"), "{output}");
}

#[test]
fn only_a_test_of_the_group_tools_own_status_gets_a_warning() {
    let list = "kafka-consumer-groups.sh --list";
    for (input, warns) in [
        (format!("{list} && echo"), true),
        (format!("if ! {list}; then echo; fi"), true),
        (format!("until ssh kafka-1 {list}; do sleep 1; done"), true),
        (format!("out=$({list}); echo $?"), true),
        (format!("set -e; {list}"), false),
        (format!("{list} | grep -q x || echo"), false),
        (format!("true && {list}"), false),
        (format!("{list}; true; echo $?"), false),
    ] {
        let (output, _) = Shell::new().transcript(&input);
        assert_eq!(output.contains(GUARD), warns, "{input}:\n{output}");
    }
}

#[test]
fn wrappers_and_builtins_have_the_statuses_of_the_real_ones() {
    for (input, status) in [
        ("timeout 2 sleep 60 > /dev/null", "124"),
        ("timeout 9 sleep 1 > /dev/null", "0"),
        (
            "timeout 2 bash -c 'timeout 9 sleep 5; exit 7' > /dev/null",
            "124",
        ),
        (
            "timeout 9 bash -c 'timeout 2 sleep 5; exit 7' > /dev/null",
            "7",
        ),
        ("timeout -s KILL 1 sleep 3 > /dev/null", "137"),
        (
            "timeout 3 bash -c 'while true; do sleep 1; done' > /dev/null",
            "124",
        ),
        ("SECONDS=5; sleep 2 > /dev/null; [ $SECONDS = 7 ]", "0"),
        ("seq 2 > f; sort f > f; [ -s f ]", "1"),
        ("echo a | xargs false", "123"),
        ("printf a | read x", "1"),
        ("x=; [ -n $x ]", "0"),
    ] {
        Shell::new().prints(&format!("{input}; echo $?"), &format!("{status}\n"));
    }

    let mut shell = Shell::new();
    let start = shell.0.now();
    shell.ok("timeout 5 bash -c 'until false; do sleep 2; done'");
    assert_eq!(shell.0.now().since(start).as_millis(), 5_000);
}

#[test]
fn nothing_runs_on_the_output_of_a_stage_that_is_not_simulated() {
    let mut shell = Shell::new();
    shell.fails("cat absent.json | sort > made.json", "absent.json");
    shell.fails("cat made.json", "made.json");
}

#[test]
fn another_host_or_user_has_neither_exported_variables_nor_functions() {
    let mut shell = Shell::new();
    shell.ok("export T=here; f() { echo ran; }; export -f f");
    let show = "'echo ${T-none}'";
    for (wrapper, value) in [
        ("ssh kafka-1", "none"),
        ("sudo bash -c", "none"),
        ("sudo -E bash -c", "here"),
        ("sudo T=given bash -c", "given"),
        ("su - kafka -c", "none"),
        ("kubectl exec kafka-1 -- bash -c", "none"),
        ("docker exec -e T kafka-1 bash -c", "here"),
    ] {
        shell.prints(&format!("{wrapper} {show}"), &format!("{value}\n"));
    }
    shell.prints("timeout 9 bash -c f", "ran\n");
    for wrapper in ["ssh kafka-1", "sudo", "timeout 9", "nohup"] {
        shell.fails(&format!("{wrapper} f"), "command not found");
    }
}

#[test]
fn ssh_reads_the_remaining_lines_of_a_loop() {
    let over = |ssh| format!("seq 2 | while read -r n; do {ssh} kafka-$n hostname; done");
    Shell::new()
        .prints(&over("ssh"), "kafka-1\n")
        .prints(&over("ssh -n"), "kafka-1\nkafka-2\n");
}

#[test]
fn what_would_differ_from_bash_is_refused() {
    for (input, reason) in [
        ("{ sleep 9; echo late; } &", "in parallel"),
        ("seq 2 | xargs -P 2 -n 1 sleep", "in parallel"),
        ("timeout 5 kubectl logs -f kafka-1", "cannot end"),
        ("f() { for it; do echo $it; done; }", "needs a list"),
        ("set -o noclobber", "is not supported"),
        (
            "for f in *.json; do echo $f; done",
            "patterns for file names",
        ),
        ("exec > log", "without a command"),
        ("printf -v x %s 1", "is not supported"),
        ("echo {a..c}", "brace expansion"),
        ("[[ $RANDOM -eq 0 ]]", "is not simulated"),
    ] {
        Shell::new().fails(input, reason);
    }
}

#[test]
fn a_tool_fails_after_its_timeout_if_all_its_addresses_name_unreachable_brokers() {
    let topics = "kafka-topics.sh --list --bootstrap-server";
    for (input, failed_after) in [
        (format!("{topics} kafka-3:9092"), Some(60)),
        (format!("ssh kafka-3 {topics} localhost:9092"), Some(60)),
        (
            "kafka-broker-api-versions.sh --bootstrap-server=kafka-3:9092".to_owned(),
            Some(1),
        ),
        ("kcat -L -b kafka-3".to_owned(), Some(5)),
        (
            format!("link cut 2 *; {topics} kafka-2:9092,kafka-3:9092"),
            Some(60),
        ),
        (format!("link cut desk 2; {topics} kafka-2:9092"), None),
        (format!("{topics} kafka-3:9092,kafka-1:9092"), None),
        (format!("{topics} kafka-3:9092,elsewhere:9092"), None),
        (format!("{topics} localhost:9092"), None),
        (format!("{topics} $UNSET"), None),
        // The tool keeps trying while the broker starts.
        (format!("broker start 3; {topics} kafka-3:9092"), None),
    ] {
        let mut shell = Shell::new();
        let start = shell.0.now();
        let failure = shell.0.command(&input).err();
        let seconds = shell.0.now().since(start).as_millis() / 1_000;
        assert_eq!(failure.map(|_| seconds), failed_after, "{input}");
    }
}
