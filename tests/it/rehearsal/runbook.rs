//! Tests `kdrill runbook`, which plays a Markdown runbook, and the checklist of `kdrill rehearse
//! --runbook`.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on has failed")]

use clap::FromArgMatches;
use crossterm::event::KeyCode;
use kdrill::app::runbook::ChecklistOptions;
use kdrill::tui::state::settings::Settings;
use kdrill::tui::style::theme::{Charset, Colors};
use serde_json::Value;

use crate::support::sandbox::{SECRET, Sandbox, fixtures};
use crate::support::stage::{ENTER, ESC, MEDIUM, SMALL, Stage};
use crate::support::written;

const VALUES: &str = "--var topic=orders --var broker-id=2";
const LIST: &str = "kafka-topics.sh --list";

fn lines(report: &Value) -> Vec<(u64, &str, &str)> {
    let lines = report["lines"].as_array().unwrap().iter();
    lines
        .map(|it| {
            let [status, command] = ["status", "command"].map(|key| it[key].as_str().unwrap());
            (it["line"].as_u64().unwrap(), status, command)
        })
        .collect()
}

fn statuses(report: &Value) -> Vec<(u64, &str)> {
    lines(report).into_iter().map(|it| (it.0, it.1)).collect()
}

/// Plays Markdown on a healthy cluster with the topic `t`.
#[track_caller]
fn play(markdown: &str, flags: &str, code: i32) -> Value {
    let sandbox = Sandbox::of("runbook");
    sandbox.write("r.md", markdown);
    let line = format!("runbook r.md base.toml --at 1s --pause 0s --format json {flags}");
    sandbox.run(&line, code).json()
}

#[test]
fn a_runbook_resolves_an_incident_from_its_first_page() {
    let line = format!("runbook under-replicated.md down.toml --format json {VALUES}");
    let report = Sandbox::of("runbook").run(&line, 0).json();
    let expected = [
        (13, "worked"),
        (19, "worked"),
        (24, "worked"),
        (31, "worked"),
        (33, "skipped"),
    ];
    assert_eq!(statuses(&report), expected);
    // The first scrape after the stop at 10 s is at 15 s. Three steps of 10 s follow.
    assert_eq!(report["start_seconds"], 15.0);
    assert_eq!(report["lines"][3]["at_seconds"], 45.0);
    assert!(
        report["lines"][1]["output"]
            .as_str()
            .unwrap()
            .contains("Topic: orders")
    );
    assert_eq!(report["incident"]["is_resolved"], true);
}

#[test]
fn a_runbook_whose_fix_lacks_a_value_is_undecided() {
    let sandbox = Sandbox::of("runbook");
    sandbox
        .run("runbook under-replicated.md down.toml", 3)
        .has("31 needs a value ssh kafka-<broker id> sudo systemctl start kafka")
        .has("add --var broker-id=VALUE")
        .has("not resolved as played")
        .has("Goals not met: every replica is in sync");
    sandbox
        .run("runbook under-replicated.md down.toml --format junit", 3)
        .has(r#"tests="7""#)
        .has(r#"failures="0""#)
        .has(r#"file="under-replicated.md" line="31""#);
}

#[test]
fn a_disruption_after_the_fix_counts() {
    let sandbox = Sandbox::of("runbook");
    sandbox.write(
        "r.md",
        "```sh\nbroker start 2\nsleep 60\nbroker stop 3\n```\n",
    );
    sandbox
        .run("runbook r.md down.toml", 1)
        .has("but broken again afterwards")
        .has("Needless disruptions: line 4.");
}

#[test]
fn failed_outdated_and_unsupported_lines_are_told_apart() {
    let markdown = "```sh\nkafka-topics.sh --describe --topic absent\n\
        kafka-run-class.sh kafka.tools.GetOffsetShell --topic t\nterraform apply\n```\n";
    let report = play(markdown, "", 1);
    assert_eq!(
        statuses(&report),
        [(2, "failed"), (3, "outdated"), (4, "unsupported")]
    );
    let tolerable = format!("```sh\n{LIST}\nterraform plan\n```\n");
    play(&tolerable, "", 0);
    play(&tolerable, "--strict", 1);
    play("```sh\nterraform apply\n```\n", "", 3);
}

/// Plays each command as a block of its own, and asserts that all have this status.
#[track_caller]
fn assert_status(commands: &[&str], status: &str, code: i32) {
    let blocks = commands
        .iter()
        .map(|it| ["```sh\n", it, "\n```\n"].concat());
    let report = play(&blocks.collect::<String>(), "", code);
    let mut lines = lines(&report);
    assert_eq!(lines.len(), commands.len());
    lines.retain(|it| it.1 != status);
    assert_eq!(lines, []);
}

#[test]
fn words_in_a_name_or_in_output_do_not_decide_a_status() {
    let commands = [
        "kafka-topics.sh --describe --topic unsupported-orders",
        "kafka-consumer-groups.sh --describe --group 'not simulated'",
        "kcat -C -t unsupported",
        "kubectl exec kafka-9 -- kafka-topics.sh --list",
        "ssh ops@broker-4.example.com true",
        "docker restart kafka9",
        "echo a | grep '[a'",
        "echo a | head -n",
        "echo ) a",
        "jq -n 'error(\"unknown command\")'",
        "kafka-topic.sh --list",
        "bin/kafka-consumer-group.sh --list",
    ];
    assert_status(&commands, "failed", 1);
}

#[test]
fn a_record_that_looks_like_a_kdrill_note_still_goes_through_a_pipe() {
    let markdown = "```sh\necho '# kdrill: unsupported' | kcat -P -t new\nsleep 5\n\
        kcat -C -t new -e | tr a-z A-Z\n```\n";
    let report = play(markdown, "", 0);
    let output = report["lines"][2]["output"].as_str().unwrap();
    // The tool's own remark bypasses the pipe, and so comes first.
    assert!(output.starts_with("% Reached end of topic new"), "{output}");
    assert!(output.ends_with("\n# KDRILL: UNSUPPORTED\n"), "{output}");
}

#[test]
fn every_layer_reports_what_it_does_not_support() {
    let commands = [
        "frobnicate",
        "brokr kill 1",
        "kafka-delete-records.sh",
        "kafka-topics.sh --describe --topic __consumer_offsets",
        "kafka-console-consumer.sh --topic t --property colour=red",
        "kafka-acls.sh --add --allow-principal User:a --allow-host h --topic t",
        "query up @ 1",
        "case a in a) true;; esac",
        "echo ${A%b}",
        "kubectl drain node",
        "echo a | sort --parallel=2",
        "echo a | sed 's/a/\\U&/'",
        "echo a | awk '{ gsub(/a/, \"\\\\U\") }'",
        "./bin/kafka-rebalance.sh leaders",
        "kafka-lag --all",
        "./restart.sh",
        "/opt/ops/drain.sh $BROKER",
        "wait",
        "kafka-configs.sh --describe --topic __consumer_offsets",
        "kafka-get-offsets.sh --topic __transaction_state",
        "kafka-leader-election.sh --election-type preferred --topic __consumer_offsets --partition 0",
        "kafka-configs.sh --alter --topic t --add-config cleanup.policy=delete",
        "kafka-dump-log.sh --files t-0/00000000000000000000.index",
        "ssh kafka-1 rm -rf /var/lib/kafka/data/t-0",
        "ssh kafka-1 cat /var/lib/kafka/data/meta.properties",
        "cat 'outdated: plan.json'",
        "cat /etc/kafka/jaas.conf || echo none",
        "if [ -f /etc/kafka/jaas.conf ]; then true; fi",
        "kafka-console-producer.sh --topic t",
        "kcat -P -t t",
        "ssh kafka-1 systemctl restart nginx",
        "ssh kafka-1 ps -eo pid",
        "kubectl rollout restart deployment ledger",
        "seq 1000000",
        "query our_metric",
        "jq -n '\"a\" * 2'",
        "jq -n '\"a\" | test(\"(a)\\\\g<1>\")'",
    ];
    assert_status(&commands, "unsupported", 3);
    let outdated = [
        "kafka-topics.sh --alter --topic t --config a=b",
        "zookeeper-shell.sh",
    ];
    assert_status(&outdated, "outdated", 1);
}

#[test]
fn commands_are_found_however_they_are_written() {
    for (line, markdown) in [
        (2, "```\nCMD\nt\n```"),
        (3, "~~~ Shell title=x\n# it's a comment\nCMD\n~~~"),
        (2, "```bash\nCMD\nTopic: t\nmore output\n```"),
        (2, "```\n[root@kafka-1 ~]# CMD\nt\n```"),
        (2, "```text\nops@kafka-1:~$ CMD\n```"),
        (2, "```console\n# CMD\n```"),
        (2, "```\n> CMD\n```"),
        (3, "Text\n\n    CMD"),
        (4, "1. a\n   - b\n     ```sh\n     CMD\n     ```"),
        (2, "> ```sh\n> CMD\n> ```"),
        (
            2,
            "If they do not run,\ntry `CMD` on `orders`, or `kafka-topics.sh`.",
        ),
        (3, "Use `CMD`:\n```sh\nCMD\n```"),
        (3, "| a |\n|---|\n| `CMD` |"),
        (
            4,
            "<details>\n<summary>More</summary>\n```sh\nCMD\n```\n</details>",
        ),
        (2, "<pre><code>\nCMD\n</code></pre>"),
        (4, "!!! note\n\n    ```sh\n    CMD\n    ```"),
        (4, "\u{feff}---\r\nrun: '`df -h`'\r\n---\r\n`CMD`\r\n"),
        (5, "```yaml\ndf -h\n```\n<!-- `df -h` -->\n`CMD`"),
    ] {
        let report = play(&markdown.replace("CMD", LIST), "", 0);
        assert_eq!(lines(&report), [(line, "worked", LIST)], "{markdown}");
    }
}

#[test]
fn commands_that_a_runbook_forbids_or_marks_as_skip_are_skipped() {
    for markdown in [
        "Never run `CMD`.",
        "**Do not** use this:\n```sh\nCMD\n```",
        "~~`CMD`~~",
        "`CMD` <!-- kdrill: skip -->",
        "```sh\nCMD # kdrill: skip\n```",
        "<!-- kdrill: skip -->\n```sh\nCMD\n```",
        "<!-- kdrill: skip -->\n# Roll back\n## Then\n`CMD`\n# Next",
    ] {
        let markdown = format!("{markdown}\n\n`{LIST}`").replace("CMD", "broker stop 1");
        let report = play(&markdown, "", 0);
        let found: Vec<_> = statuses(&report).into_iter().map(|it| it.1).collect();
        assert_eq!(found, ["skipped", "worked"], "{markdown}");
    }
}

#[test]
fn the_body_of_a_condition_is_not_played_on_its_own() {
    let markdown = format!("```sh\nif false; then\n  broker stop 1\nfi\n{LIST}\n```");
    assert_eq!(
        statuses(&play(&markdown, "", 0)),
        [(2, "worked"), (5, "worked")]
    );
}

#[test]
fn files_come_from_here_documents_blocks_and_the_folder() {
    let json = r#"{"version":1,"topics":[{"topic":"t"}]}"#;
    let generate = "kafka-reassign-partitions.sh --generate --broker-list 1,2,3 \
        --topics-to-move-json-file";
    let sandbox = Sandbox::of("runbook");
    std::fs::create_dir(sandbox.path("ops")).unwrap();
    sandbox.write("ops/c.json", json);
    sandbox.write(
        "ops/r.md",
        format!(
            "Save as `a.json`:\n```json\n{json}\n```\n```sh\ncat > b.json <<EOF\n{json}\nEOF\n\
             {generate} a.json\n{generate} b.json\n{generate} c.json\n```"
        ),
    );
    let report = sandbox
        .run("runbook ops/r.md base.toml --format json", 0)
        .json();
    assert_eq!(
        statuses(&report),
        [3, 6, 9, 10, 11].map(|it| (it, "worked"))
    );
    assert!(!sandbox.path("b.json").exists() && !sandbox.path("ops/b.json").exists());
}

#[test]
fn values_fill_placeholders_and_override_variables() {
    let markdown = "```sh\nTOPIC=example\nkafka-topics.sh --describe --topic ${TOPIC}\n\
        kafka-topics.sh --bootstrap-server <host>:<port> --describe --topic {{ topic }}\n```";
    let report = play(markdown, "--var topic=t", 0);
    assert!(
        lines(&report)[1..]
            .iter()
            .all(|it| it.2.ends_with("--topic t"))
    );
    play("`kafka-topics.sh --describe --topic <topic>`", "", 3);
}

#[test]
fn a_section_is_played_with_its_subsections() {
    let markdown = format!("# Lag\n## Look\n`{LIST}`\n# Disk\n`{LIST}`");
    assert_eq!(
        statuses(&play(&markdown, "--section lag", 0)),
        [(3, "worked")]
    );
}

#[test]
fn secrets_and_control_characters_are_not_printed() {
    let sandbox = Sandbox::of("runbook");
    let markdown = format!(
        "# \u{1b}[2J\n```sh\nexport KAFKA_PASSWORD={SECRET}\n\
         curl -u ops:{SECRET} host\nkcat -L -X sasl.password={SECRET}\n{LIST} --\u{1b}[2J\n```"
    );
    sandbox.write("r.md", markdown);
    for format in ["text", "json", "junit"] {
        let printed = sandbox.run(&format!("runbook r.md base.toml -v --format {format}"), 1);
        assert!(!printed.out.contains('\u{1b}'));
    }
}

#[test]
fn bad_input_is_refused() {
    let sandbox = Sandbox::of("runbook");
    sandbox.write("r.md", "# Lag\nCall the team.");
    sandbox
        .run("runbook r.md base.toml", 2)
        .has("has no commands");
    sandbox
        .run("runbook absent.md base.toml", 2)
        .has("cannot be read");
    sandbox
        .run("runbook r.md base.toml --section Lga", 2)
        .has("no heading contains");
    sandbox.run(
        "runbook under-replicated.md down.toml -o under-replicated.md",
        2,
    );
    sandbox
        .run("rehearse down.toml --runbook r.md", 2)
        .has("kdrill runbook");
}

fn stage(size: (u16, u16)) -> Stage {
    let path = fixtures("runbook/under-replicated.md");
    let words = ["kdrill", "rehearse", "--runbook", path.to_str().unwrap()];
    let matches = kdrill::cli::command().get_matches_from(words);
    let options = ChecklistOptions::from_arg_matches(matches.subcommand().unwrap().1).unwrap();
    let settings = Settings::new(Colors::True, Charset::Unicode);
    let checklist = options.open(true, None).unwrap().unwrap();
    let scenario = written(include_str!("../../fixtures/runbook/down.toml"));
    let mut stage = Stage::of(scenario, size, settings);
    stage.run.open_checklist(&checklist);
    stage.at(20.0)
}

#[test]
fn a_key_copies_a_command_and_running_it_ticks_it() {
    for size in [SMALL, MEDIUM] {
        let stage = stage(size).type_in("r").shows("0 of 4 run").type_in("n");
        assert_eq!(stage.run.model.prompt.line.text(), "export BS=kafka-1:9092");
        let stage = stage
            .press(&[ENTER])
            .shows("1 of 4 run")
            .shows("[✓] 1. Set up");
        let stage = stage
            .press(&[ENTER, ENTER])
            .shows("Topic: orders")
            .press(&[ESC]);
        // A command that fails is not ticked.
        let stage = stage
            .shows("2 of 4 run")
            .type_in("n")
            .shows("replace the placeholder");
        stage.press(&[ENTER, ESC]).shows("2 of 4 run");
    }
}

#[test]
fn a_command_that_cannot_run_is_marked_and_passed_over() {
    let run = |stage: Stage| stage.type_in(":runbook run").press(&[ENTER]);
    let mut stage = stage(MEDIUM).type_in("r");
    for _ in 0..2 {
        stage = run(stage).press(&[ESC]);
    }
    let stage = run(stage)
        .shows("not run: replace the placeholder")
        .shows("(line 24)");
    let stage = run(stage.press(&[ESC])).shows("(line 31)").press(&[ESC]);
    run(stage.shows("24   [✗]")).shows("no further command");
}

#[test]
fn a_step_is_ticked_by_a_key_or_by_typing_its_command() {
    let stage = stage(MEDIUM).type_in("rx").shows("1 of 4 run");
    let stage = stage.type_in("x").shows("0 of 4 run");
    let stage = stage
        .type_in(":bin/kafka-get-offsets --topic orders")
        .press(&[ENTER, ESC]);
    let stage = stage
        .shows("[✓] 3. Check")
        .press(&[KeyCode::Up, KeyCode::Up]);
    let stage = stage.type_in("x").shows("[✓] Tell the channel");
    let stage = stage.type_in(":runbook run 33").press(&[ENTER]);
    stage.shows("not run: the text warns against it");
}

#[test]
fn an_unsupported_command_is_unsupported_without_its_values() {
    let commands = [
        ("traceroute <broker-address>", "unsupported"),
        (
            "confluent kafka topic describe <topic> --cluster {{ cluster }}",
            "unsupported",
        ),
        ("ssh <broker> sudo tcpdump -i eth0", "unsupported"),
        ("kubectl top pod <pod>", "unsupported"),
        ("kubectl get <kind>", "needs-value"),
        ("kafka-topics.sh --describe --topic <topic>", "needs-value"),
        ("kubectl delete pod <pod>", "needs-value"),
    ];
    let block = commands.map(|it| it.0).join("\n");
    let report = play(&format!("```sh\n{block}\nkubectl get pods\n```\n"), "", 3);
    for (line, (command, status)) in lines(&report).into_iter().zip(commands) {
        assert_eq!(line.1, status, "{command}");
    }
    let pods = report["lines"][commands.len()]["output"].as_str().unwrap();
    assert!(
        pods.contains("Running") && !pods.contains("Terminating"),
        "{pods}"
    );
}

#[test]
fn a_missing_host_names_the_setting_that_supplies_it() {
    let message = |command: &str| {
        let report = play(&format!("```sh\n{command}\n```\n"), "", 3);
        report["lines"][0]["message"].as_str().unwrap().to_owned()
    };
    assert!(message("systemctl status kafka").contains("`--set shell.host=kafka-1`"));
    assert!(message("kubectl rollout restart deployment ledger").contains("`[shell] hosts`"));
    play(
        "```sh\nsystemctl status kafka\n```\n",
        "--set shell.host=kafka-1",
        0,
    );
}

#[test]
fn an_unset_variable_needs_a_value() {
    let commands = [
        "kafka-consumer-groups.sh --describe --group $GROUP",
        "kafka-topics.sh --describe --topic \"${TOPIC}\"",
        "echo ${TOPIC:?}",
        "kubectl delete pod $POD",
        "kubectl exec $POD -- kafka-topics.sh --list",
        "ssh $HOST systemctl status kafka",
        "[ $LAG -gt 0 ]",
    ];
    assert_status(&commands, "needs-value", 3);
}

#[test]
fn a_command_on_an_unknown_host_gets_a_note() {
    let hosts = [
        "kafka-2",
        "p",
        "sts/kafka",
        "toolbox",
        "kafka-client-0",
        "kafka-0",
    ];
    let block = hosts.map(|host| format!("kubectl exec {host} -- {LIST}\n"));
    let report = play(&format!("```sh\n{}```", block.concat()), "", 0);
    let lines = report["lines"].as_array().unwrap().iter();
    let noted: Vec<_> = lines.map(|line| line["message"].is_string()).collect();
    assert_eq!(noted, [false, false, false, true, true, true]);
}

#[test]
fn results_that_depend_on_an_unsupported_line_are_undecided_not_failed() {
    let sandbox = Sandbox::of("runbook");
    let block = "./create.sh refunds\n./start-broker.sh\n\
        kafka-topics.sh --describe --topic refunds\nkubectl exec kafka-2 -- true\n\
        kafka-topics.sh --list\n";
    sandbox.write("r.md", format!("```sh\n{block}```"));
    let report = sandbox
        .run("runbook r.md down.toml --format json", 3)
        .json();
    for (index, prerequisite) in [(2, 2), (3, 3)] {
        let line = &report["lines"][index];
        assert!(
            line["status"] == "unsupported" && line["depends_on"] == prerequisite,
            "{line}"
        );
    }
    assert!(report["incident"]["undecided"].is_string());
    let junit = sandbox.run("runbook r.md down.toml --format junit", 3);
    assert!(
        !junit
            .has("an unplayed line might resolve it")
            .out
            .contains("<failure")
    );
    let unrelated = "```sh\n./create.sh refunds\nkafka-topics.sh --describe --topic absent\n```";
    assert_eq!(statuses(&play(unrelated, "", 1))[1], (3, "failed"));
}
