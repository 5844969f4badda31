//! Tests that ordinary playbooks win, as scripts and as runbooks, and what a command costs.

use kdrill::app::placement::begin;
use kdrill::rehearsal::script::ScriptLine;
use kdrill::scenario::Scenario;
use kdrill::session::{Memory, Session};
use serde_json::Value;

use super::grading::game;
use crate::support::plays::incidents;
use crate::support::sandbox::Sandbox;
use crate::support::tier::Tier;

const WATCH: &str = "watch kafka-topics.sh --describe --under-replicated-partitions";

fn solution(scenario: &Scenario) -> &[ScriptLine] {
    &scenario.playbook.solution.lines
}

/// A block for each step.
fn markdown(steps: &[&str]) -> String {
    let blocks: Vec<_> = steps
        .iter()
        .map(|it| format!("```sh\n{it}\n```\n"))
        .collect();
    blocks.join("\n")
}

/// The solution without its times. It watches the cluster while a team works.
fn assert_solution_wins_as_a_runbook(incident: &str, variant: u64) {
    let scenario = game(incident, variant);
    let mut steps = Vec::new();
    for line in solution(&scenario) {
        steps.push(line.command.as_str());
        steps.extend(line.command.starts_with("escalate").then_some(WATCH));
    }
    let sandbox = Sandbox::empty();
    sandbox.write("game.toml", &*scenario.text);
    for text in [markdown(&steps), markdown(&[&steps.join("\n")])] {
        sandbox.write("r.md", text);
        let output = sandbox
            .command("runbook r.md game.toml")
            .output()
            .expect("kdrill runs");
        let report = String::from_utf8_lossy(&output.stdout);
        assert!(
            report.contains("Incident: resolved at") && !report.contains("broken again"),
            "{incident}\n{report}"
        );
    }
}

/// The debrief of a script in operator mode.
fn scripted(sandbox: &Sandbox, arguments: &str, script: &str) -> Value {
    sandbox.write("s.txt", script);
    sandbox
        .run(
            &format!("rehearse {arguments} --mode operator --script s.txt --format json"),
            0,
        )
        .json()
}

/// The setting is changed shortly before the win, and restored after it.
fn assert_undone_setting_is_free(incident: &str) {
    let scenario = game(incident, 0);
    let mut session = begin(&scenario, None).expect("a page");
    session.play(solution(&scenario)).expect("valid commands");
    let won = session.now().as_seconds() as u64;
    let alter = "kafka-configs.sh --alter --broker-defaults";
    let mut lines: Vec<_> = solution(&scenario)
        .iter()
        .map(ToString::to_string)
        .collect();
    lines.push(format!(
        "at {}s {alter} --add-config log.cleaner.threads=2",
        won - 2
    ));
    lines.push(format!(
        "at {}s {alter} --delete-config log.cleaner.threads",
        won + 70
    ));
    let debrief = scripted(&Sandbox::empty(), incident, &lines.join("\n"));
    let reference = session.debrief().expect("a rehearsal").score;
    assert!(
        debrief["score"].as_u64() >= Some(reference.into()),
        "{incident}: {}",
        debrief["costs"]
    );
}

/// The incident's own cluster is compared with one of nine brokers.
fn assert_cost_ignores_cluster_size(incident: &str) {
    let sandbox = Sandbox::empty();
    let own = game(incident, 0);
    sandbox.write("game.toml", &*own.text);
    let nine = sandbox.open("game.toml", &["cluster.brokers=9"]);
    assert_eq!(nine.config.brokers.len(), 9, "{incident}");
    for scenario in [own, nine] {
        let ids: Vec<_> = scenario
            .config
            .brokers
            .iter()
            .map(|it| it.id.to_string())
            .collect();
        let each = format!(
            "for id in {}; do broker config $id num.io.threads=9; done",
            ids.join(" ")
        );
        // A fault need not page on the larger cluster, so the commands are given in practice mode.
        let mut started = Session::open(scenario, Memory::ForwardsOnly);
        started.command("wait 2s").expect("a command");
        for command in [&each, "kubectl delete pod -l app=kafka"] {
            let mut session = started.clone();
            session.command(command).expect(command);
            let debrief: Value =
                serde_json::from_str(&session.compared_debrief().expect("a rehearsal").json())
                    .expect("JSON");
            let rows = debrief["handover"]
                .as_array()
                .expect("rows")
                .iter()
                .filter(|it| it["command"] == command);
            let points: Vec<_> = rows.map(|it| &it["points"]).collect();
            assert_eq!(points, [15], "{incident}, {} brokers: {command}", ids.len());
        }
    }
}

fn assert_properties(tier: Tier) {
    for incident in tier.select(incidents(), 10) {
        assert_solution_wins_as_a_runbook(&incident, 0);
        assert_undone_setting_is_free(&incident);
        assert_cost_ignores_cluster_size(&incident);
    }
}

#[test]
fn sampled_solutions_win_as_runbooks_and_commands_have_one_cost() {
    assert_properties(Tier::Sample);
}

#[test]
fn a_restart_waits_for_the_fix_before_it_and_a_rollout_of_a_faulty_pod_is_free() {
    for (incident, fix, restart) in [
        (
            "failed-checkouts",
            "credentials renew checkout",
            "deploy/checkout",
        ),
        (
            "double-orders",
            "deploy shop enable.idempotence=true",
            "deploy/shop",
        ),
        ("frozen-settlement", "true", "deploy/fares"),
    ] {
        // While the fix is in progress, and after it.
        for second in [20, 47] {
            let script =
                format!("at page+15s {fix}\nat page+{second}s kubectl rollout restart {restart}");
            let debrief = scripted(&Sandbox::empty(), incident, &script);
            let rows = debrief["handover"].as_array().expect("rows");
            assert!(
                rows.iter().all(|it| it["points"] == 0),
                "{incident}: {rows:?}"
            );
        }
    }
}

#[test]
fn rolling_back_the_fix_loses_at_any_time() {
    let sandbox = Sandbox::empty();
    // During the deploy, shortly before the win, and after it.
    for second in [7, 50, 150] {
        sandbox.write(
            "s.txt",
            format!(
                "at page+5s deploy shop enable.idempotence=true\nat page+{second}s rollback shop"
            ),
        );
        sandbox
            .run("rehearse double-orders --mode operator --script s.txt", 1)
            .has("Lost");
    }
}

#[test]
fn a_runbook_waits_for_the_isr_only_if_it_says_so() {
    let sandbox = Sandbox::empty();
    let fix = "disk resize 2 750GB\nsystemctl restart kafka";
    let stop = "broker restart 1\nkafka-topics.sh --describe --under-min-isr-partitions";
    for (steps, is_safe) in [(&[fix, stop][..], false), (&[fix, WATCH, stop], true)] {
        sandbox.write("r.md", markdown(steps));
        let report = sandbox
            .run(
                "runbook r.md missing-replica --format json",
                (!is_safe).into(),
            )
            .json();
        let last = report["lines"]
            .as_array()
            .and_then(|it| it.last())
            .expect("a line");
        assert_eq!(last["output"] == "", is_safe, "{last}");
        let handover = report["handover"].to_string();
        assert_eq!(handover.contains("while broker 2 was down"), !is_safe);
        assert_eq!(report["assumed_host"], "kafka-2");
    }
}

#[test]
fn a_first_run_lists_the_unplayed_lines_and_their_options() {
    let sandbox = Sandbox::empty();
    let lines = "systemctl restart zookeeper\nkafka-topics.sh --describe --topic ours\nlogs $POD";
    sandbox.write("r.md", markdown(&[lines]));
    sandbox
        .run("runbook r.md missing-replica", 1)
        .has("Incident: not resolved as played, by the deadline of 900.000s. Goals")
        .has("Not played: line 4 (needs a value); line 2 (outdated).")
        .has("To play lines 3, 4, add --on YOUR-SCENARIO.toml --var POD=VALUE");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "22 incidents"]
    fn the_other_solutions_win_as_runbooks_and_commands_have_one_cost() {
        assert_properties(Tier::Rest);
    }

    #[test]
    #[ignore = "25 games"]
    fn the_solutions_of_games_win_as_runbooks() {
        for incident in incidents() {
            assert_solution_wins_as_a_runbook(&incident, 7);
        }
    }

    #[test]
    #[ignore = "the trials of several twists"]
    fn a_game_that_an_idle_disconnect_decided_keeps_its_twist_and_victim() {
        // As 0.5.0 prints it.
        Sandbox::empty()
            .run("show fighting-replicas --variant 37 --twist any", 0)
            .has("name = \"rotated-passwords\"")
            .has("transactional.id as helpdesk-2");
    }

    #[test]
    #[ignore = "a game of over ten minutes"]
    fn an_idle_disconnect_does_not_page() {
        let mut session = begin(&game("falling-brokers", 5310), None).expect("a page");
        // A connection is closed after 600 s, and the broker fails a minute later.
        let pods = session.command("kubectl get pods").expect("a command");
        assert!(pods.contains("Error"), "{pods}");
    }
}
