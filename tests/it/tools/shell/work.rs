//! Tests the simulated shell's work limit: all commands of one input share one allowance.

use super::Shell;

const EXHAUSTED: &str = "too much time or memory";

/// A run with a line of 2¹⁹ letters in `line`, and 2¹⁶ short lines in `lines`.
fn shell() -> Shell {
    let mut shell = Shell::new();
    shell.ok("X=a; for i in {1..19}; do X=$X$X; done; printf %s $X > line");
    shell.ok("Y=$'a\\n'; for i in {1..16}; do Y=$Y$Y; done; printf %s \"$Y\" > lines");
    shell
}

#[test]
fn all_commands_of_one_input_share_one_work_budget() {
    // Copying `X` so often uses over half of the allowance, and takes little time.
    let copying = "for i in {1..600}; do : ${X:+}; done";
    let mut shell = shell();
    for command in [
        "awk 'BEGIN { for (i = 0; i < 50000; i++); }'",
        "jq -n '[range(10000)] | length'",
        "sed s/a/b/ lines",
        "grep -cw a lines",
        "sort lines",
        ": {1..9999} {1..9999} {1..9999}",
    ] {
        let repeated = format!("for i in {{1..20}}; do {command} > /dev/null; done");
        shell.fails(&format!("{copying}; {repeated}; broker stop 1"), EXHAUSTED);
        // The next input has its own.
        shell.ok(&format!("{copying}; {command}"));
    }
    assert!(shell.journal().is_empty());
}

#[test]
fn queries_use_the_work_budget_and_omit_the_trend_when_it_runs_low() {
    let copying = "for i in {1..800}; do : ${X:+}; done";
    let costly = "'max_over_time(vector(7)[4s:1ms])'";
    let queries = format!("for i in {{1..20}}; do query {costly}; done");
    let mut shell = shell();
    shell.fails(&format!("{copying}; {queries}; broker stop 1"), EXHAUSTED);
    assert!(shell.journal().is_empty());
    // With a sixth of the allowance left, there is enough for a value but not for a chart.
    shell.shows(&format!("{copying}; query {costly}"), "TREND\n7\n");
    shell.fails(&format!("{copying}; query --chart {costly}"), EXHAUSTED);
    // The scrapes are at 0, 15 and 30 s, so a trend has three steps.
    let table = shell.ok(&format!("query {costly}"));
    let row = table.lines().nth(1).unwrap();
    assert_eq!(row[1..].trim().chars().count(), 3, "{table}");
}

#[test]
fn expensive_regex_searches_and_jq_functions_exhaust_the_work_budget() {
    let mut shell = shell();
    for command in [
        "grep -oE 'a*b|a' line",
        "sed -E 's/a*b|a/c/g' line",
        "awk '{ gsub(/a*b|a/, \"c\") }' line",
        "grep -P '(?!a*$)a' line",
        "grep -E '[ab]*a[ab]{200}c' line",
        "jq -R 'gsub(\"a\"; \"bbbbbbbb\") | length' line",
        "jq -R 'try [scan(\"a*b|a\")] catch 0' line",
        "jq -n '[range(20000)] | contains(.)'",
        "jq -n '[range(1000)] as $a | range(1e5) | select($a != $a)'",
        "jq -n '[[range(9000)], (range(9000) | [])] | transpose'",
    ] {
        shell.fails(command, EXHAUSTED);
    }
}

#[test]
fn typical_pipelines_stay_within_the_work_budget() {
    let each = "echo \"{\\\"n\\\": $i}\" | jq .n | grep -w $i | sed s/^/0/ | awk '{print $1 + 1}'";
    let plan = "jq -nc '[range(2400) | {topic: \"t\", partition: ., replicas: [1, 2, 3]}]' > p";
    Shell::new()
        .prints(
            &format!("for i in {{1..100}}; do {each}; done | tail -1"),
            "101\n",
        )
        .prints(
            &format!("{plan}; grep -o '\"topic\":\"[^\"]*\"' p | wc -l"),
            "2400\n",
        )
        // Each partition has four commas, and one more follows all but the last.
        .prints("sed 's/,/\\n/g' p | wc -l", "12000\n")
        .prints(
            "jq 'map(select(.topic | test(\"^t\"))) | sort_by(.partition) | length' p",
            "2400\n",
        );
}
