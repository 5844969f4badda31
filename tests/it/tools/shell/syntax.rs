//! Tests the simulated shell's quoting, variables, lists, loops and redirection. Expected output is
//! what bash prints.

use kdrill::session::Session;

use super::Shell;
use crate::support::{messages, rendered_rejection};

#[test]
fn expansions_and_control_flow_follow_bash() {
    for (text, expected) in [
        ("A='x  y'; echo $A \"$A\" '$A' \\$A", "x y x  y $A $A\n"),
        ("echo ${X:-d} ${X:=e} $X ${X:+f}", "d e e f\n"),
        ("X=1 bash -c 'echo $X'; echo ${X:-gone}", "1\ngone\n"),
        (
            "N=$(echo a b | wc -w); echo $((N * 3 + 1)) `echo c`",
            "7 c\n",
        ),
        ("false && echo a || echo b; true || echo c", "b\n"),
        (
            "for i in 1 {2..3} $(seq 4 5); do printf '%s-' $i; done; echo",
            "1-2-3-4-5-\n",
        ),
        (
            "B=(1 2); for b in \"${B[@]}\"\ndo\n  echo k$b\ndone",
            "k1\nk2\n",
        ),
        (
            "printf 'a 1\\nb 2 3\\n' | while read -r k v; do echo $v$k; done",
            "1a\n2 3b\n",
        ),
        (
            "if [ -z \"$U\" ] && [[ 2 -gt 1 ]]; then echo y; else echo n; fi",
            "y\n",
        ),
        (
            "echo a > f; echo b >> f; tac < f; echo c > /dev/null 2>&1",
            "b\na\n",
        ),
        (
            "V=1\ncat > f <<EOF\n{\"v\": $V, 'w': \"$(echo 2)\"}\nEOF\ncat f",
            "{\"v\": 1, 'w': \"2\"}\n",
        ),
        ("cat <<'EOF' | tee g | tr a b\n$a\nEOF\ncat g", "$b\n$a\n"),
        (
            "kt() { kafka-topics.sh \"$@\"; }\nkt --list --exclude-internal | head -1",
            "bookings\n",
        ),
        ("alias e='echo 1'\ne 2", "1 2\n"),
        ("printf 'a\\nb\\n' | xargs -I{} echo {}x", "ax\nbx\n"),
        ("# a comment\necho a # another\n\necho b |\n  cat", "a\nb\n"),
        ("$ echo a\n", "a\n"),
        ("[ops@kafka-1 ~]$ echo a \\  \r\n  b", "a b\n"),
    ] {
        Shell::new().prints(text, expected);
    }
}

#[test]
fn simulator_commands_keep_shell_characters_literal_and_errors_mark_the_word() {
    let mut shell = Shell::new();
    for key in ["a$b", "a|b", "a#b", "$KEY", "a;b"] {
        let reply = shell.0.command(&format!("follow {key}"));
        let reply = reply.unwrap_or_else(|it| it.message);
        assert!(
            !reply.contains("not set") && !reply.contains("unknown command"),
            "{reply}"
        );
    }
    shell
        .shows("query 2 > bool 1", "1")
        .shows("query count(up{job=~\"a|.*\"}) > 0 | head -3", "\n")
        .shows("link cut * 2", "2");
    shell.ok("set producer desk client.id=a$b");
    assert_eq!(
        shell.journal(),
        ["link cut * 2", "set producer desk client.id=a$b"]
    );
    for (text, marked) in [
        ("broker kill 9", "9"),
        ("kafka-topics.sh  --describe --bogus | grep x", "--bogus"),
        (
            "sudo bin/kafka-topics.sh --bootstrap-server $BS --bogus",
            "--bogus",
        ),
        ("rate 'desk 5", "'desk 5"),
        ("brokr kill 1", "brokr"),
    ] {
        assert_eq!(&text[shell.0.command(text).expect_err(text).range], marked);
    }
}

#[test]
fn a_failure_is_never_an_empty_result() {
    let mut shell = Shell::new();
    shell
        .fails("kafka-topics.sh --bogus | wc -l", "--bogus")
        .fails("echo $(kafka-topics.sh --bogus; true) x", "--bogus")
        .fails(
            "kafka-topics.sh --list | perl -ne print",
            "unknown command `perl`",
        )
        .fails(
            "kafka-topics.sh --list | grep -z x",
            "`-z` is not supported",
        )
        .fails("curl localhost:7071/metrics || true", "not simulated")
        .fails("echo ${X%%a}", "not supported")
        .fails("grep x", "no input")
        .fails("for i in 1 2; do echo $i", "incomplete")
        .fails("echo a; broker stop 9; echo b", "unknown broker");
    let output = shell.0.partial_output().expect("it printed");
    assert!(
        output.starts_with("a\nerror: unknown broker") && output.ends_with("\nb\n"),
        "{output}"
    );
    shell.fails("broker stop 9 && broker stop 1", "unknown broker");
    shell.fails("set -e; broker stop 9; broker stop 1", "unknown broker");
    assert!(shell.journal().is_empty());
    shell.shows("broker stop 9 || echo instead", "instead");
}

#[test]
fn open_inputs_are_incomplete() {
    for text in [
        "a \\",
        "echo 'a",
        "a |",
        "a &&",
        "cat <<EOF\nx",
        "for i in 1; do\n a",
        "X=$(a",
    ] {
        assert!(Session::is_incomplete(text), "{text}");
    }
    for text in [
        "",
        "a \\\n b",
        "cat <<EOF\nx\nEOF",
        "query a > (1",
        "follow it's",
        "a # it's \\",
    ] {
        assert!(!Session::is_incomplete(text), "{text}");
    }
}

#[test]
fn a_declared_host_must_exist() {
    let text = std::fs::read_to_string(super::scenario_file()).expect("it exists");
    let rendered = rendered_rejection(
        &text
            .replace("ash=4", "ash=9")
            .replace("DB_PASSWORD", "DB PASSWORD"),
    );
    let problem = messages(&rendered);
    assert!(
        problem.contains("`hosts`") && problem.contains("`variables`"),
        "{problem}"
    );
    assert!(!rendered.contains("hunter2"), "{rendered}");
}
