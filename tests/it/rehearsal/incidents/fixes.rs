//! Tests that every fix which an incident names wins, also in its variants, and that a sound
//! response is not penalized.

use kdrill::app::placement::open_rehearsal;
use kdrill::rehearsal::script::ScriptLine;
use kdrill::rehearsal::{Mode, Verdict};
use kdrill::scenario::{Scenario, Source};
use kdrill::session::{Memory, Session};
use toml::{Table, Value};

use crate::support::plays::{Play, Way, incidents, open};
use crate::support::sandbox::{Sandbox, fixtures};

/// The text of the step whose `require` lists the fixes.
const RESTORE: &str = "Restore service.";
/// The deductions of a script that has only a fix, which are not for that fix.
const OTHER_COSTS: [&str; 4] = ["from page to", "error budget", "skipped: ", "no diagnosis"];
/// Ends each fix in a script that holds several.
const SEPARATOR: &str = "wait 1ms";

fn list(value: Option<&Value>) -> &[Value] {
    value.and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

fn texts(value: &Value) -> Vec<String> {
    let texts = list(Some(value)).iter().filter_map(Value::as_str);
    let mut all: Vec<_> = texts.map(str::to_owned).collect();
    all.extend(value.as_str().map(str::to_owned));
    all
}

fn steps(incident: &str) -> Vec<Value> {
    let document: Table = open(incident, None).text.parse().expect("TOML");
    list(document.get("step")).to_vec()
}

/// The scripts of the fixture, and each alternative of [`RESTORE`] that none of them contains.
fn named_fixes(incident: &str) -> Vec<Vec<String>> {
    let fixture = std::fs::read_to_string(fixtures("incidents").join("fixes.toml"));
    let fixture: Table = fixture.expect("a fixture").parse().expect("TOML");
    let mut fixes: Vec<_> = list(fixture.get(incident)).iter().map(texts).collect();
    let steps = steps(incident);
    let restore = steps.iter().find(|it| it["say"].as_str() == Some(RESTORE));
    let restore = restore.unwrap_or_else(|| panic!("{incident} has no step {RESTORE:?}"));
    for command in texts(&restore["require"]) {
        if !fixes.iter().flatten().any(|it| it.ends_with(&command)) {
            fixes.push(vec![format!("at page+15s {command}")]);
        }
    }
    fixes
}

/// A variant whose `trap` holds the named fixes. A trap gets the victims' names, but unlike a
/// solution has no say in their choice.
fn variant_with_fixes(incident: &str, variant: u64) -> Scenario {
    let end = [format!("at page {SEPARATOR}")];
    let fixes = named_fixes(incident).into_iter();
    let trap: Vec<_> = fixes.flat_map(|it| [&it[..], &end].concat()).collect();
    let trap = Value::from(trap);
    let sandbox = Sandbox::empty();
    let text = format!("extends = '{incident}'\nrehearsal.trap = {trap}\nportable.trap = {trap}\n");
    sandbox.write("incident.toml", text);
    if variant > 0 {
        let shown = sandbox.run(&format!("show incident.toml --variant {variant}"), 0);
        sandbox.write("incident.toml", shown.out);
    }
    open_rehearsal(&Source::Path(sandbox.path("incident.toml")), None, &[]).expect("a rehearsal")
}

fn played(scenario: &Scenario, lines: &[ScriptLine]) -> Session {
    let mut session = Session::open(scenario.clone(), Memory::ForwardsOnly);
    session.set_mode(Mode::Operator);
    session.play(lines).expect("valid commands");
    session
}

/// Plays the named fixes, and describes what is wrong.
fn failures(incident: &str, variant: u64) -> Vec<String> {
    let scenario = variant_with_fixes(incident, variant);
    let trap = &scenario.playbook.trap.lines;
    let mut fixes: Vec<_> = trap.split(|it| it.command == SEPARATOR).collect();
    // A variant omits the commands that do not apply to it.
    fixes.retain(|it| !it.is_empty());
    assert!(!fixes.is_empty(), "{incident} {variant} names no fix");
    let mut failures = Vec::new();
    for fix in fixes {
        let session = played(&scenario, fix);
        let debrief = session.debrief().expect("a rehearsal");
        let commands: Vec<_> = fix.iter().map(|it| &it.command).collect();
        let case = format!("{incident} --variant {variant}, {commands:?}");
        if !matches!(session.verdict(), Verdict::Won { .. }) {
            let unmet = debrief.goals.iter().filter(|it| !it.is_reached);
            let unmet: Vec<_> = unmet.map(|it| &it.name).collect();
            failures.push(format!("{case} misses {unmet:?}"));
        }
        let charged = debrief
            .costs
            .iter()
            .filter(|it| !OTHER_COSTS.iter().any(|cost| it.what.contains(cost)));

        // One script makes good a restart that its debrief warns of, which discards a buffer.
        let charged = charged
            .filter(|it| incident != "failed-checkouts" || !it.what.starts_with("discarded"));
        failures.extend(charged.map(|it| format!("{case} costs {}", it.what)));
    }
    failures
}

#[test]
fn every_named_fix_wins_a_variant_of_one_incident() {
    let failures = failures("frozen-settlement", 1);
    assert!(failures.is_empty(), "{}", failures.join("\n"));
}

#[test]
fn every_playbook_shows_one_step_at_first_and_names_a_fix() {
    for incident in incidents() {
        let is_shown = |it: &&Value| ["after", "forbid"].iter().all(|key| it.get(key).is_none());
        assert_eq!(
            steps(&incident).iter().filter(is_shown).count(),
            1,
            "{incident}"
        );
        assert!(!named_fixes(&incident).is_empty(), "{incident}");
    }
}

/// The deductions of a winning script that start with `kind`.
fn costs(incident: &str, script: &str, kind: &str) -> Vec<&'static str> {
    let debrief = Play::of(incident, Way::Operator, script).debrief();
    assert_eq!(debrief.verdict, "won", "{script}");
    let all = debrief.costs.iter().map(|it| it.what.as_str());
    all.filter(|it| it.starts_with(kind)).collect()
}

#[test]
fn a_restart_is_free_only_after_the_credentials_are_renewed() {
    let early = "at page+5s credentials renew User:checkout\nat page+4s producer restart checkout";
    assert!(!Play::of("failed-checkouts", Way::Operator, early).is_won());
    let again = format!("{early}\nat page+65s kubectl rollout restart deploy/checkout");
    assert_eq!(
        costs("failed-checkouts", &again, "needless"),
        ["needless disruption: `producer restart checkout`"]
    );
}

#[test]
fn an_alternative_command_that_shows_the_same_evidence_completes_a_playbook_step() {
    let script = "at page+5s kafka-topics.sh --describe\nat page+6s logs reports";
    let fix = "at page+15s escalate platform";
    let skipped = |look| {
        costs(
            "slow-reports",
            &format!("{script}\n{look}\n{fix}"),
            "skipped",
        )
    };
    assert_eq!(skipped("at page+7s kubectl get pods").len(), 1);
    assert_eq!(skipped("at page+7s kubectl get events"), [""; 0]);
}

#[test]
fn a_rollback_restores_idempotence_where_it_is_not_the_default() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "ours.toml",
        "scenario = { title = 't', duration = '1m' }\ncluster.brokers = 3\n\
         topic = [{ name = 't', partitions = 3, replication-factor = 3 }]\n\
         [[producer]]\nname = 'p'\ncount = 2\nclient = 'librdkafka'\n\
         load = [{ topic = 't', rate = 20 }]\n",
    );
    sandbox.write("undo.txt", "at page+5s kubectl rollout undo deploy/p");
    let line = "rehearse double-orders --on ours.toml --seed 1 --mode operator --script undo.txt";
    sandbox.run(line, 0);
}

#[test]
fn a_failed_inspection_is_a_finding_and_a_failed_change_is_an_error() {
    let sandbox = Sandbox::empty();
    sandbox.write(
        "down.toml",
        "scenario = { title = 't', duration = '30s' }\ncluster.brokers = 1\n\
         producer = [{ name = 'p', load = [{ topic = 't', rate = 1 }] }]\n\
         topic = [{ name = 't', partitions = 1, replication-factor = 1 }]\n\
         timeline = [{ at = '1s', do = 'broker stop 1' }]\n\
         rehearsal = { briefing = 'Down.', cause = 'Stopped.', begins = '2s' }\n\
         victory = [{ metric = 'broker.1.kdrill-up', equals = 1, for = '3s' }]\n",
    );
    let rehearse = |command: &str, code| {
        sandbox.write("s.txt", format!("at 3s {command}\nat 4s broker start 1"));
        sandbox.run("rehearse down.toml --script s.txt", code)
    };
    for inspection in [
        "kafka-topics.sh --describe --topic nope",
        "kubectl logs deploy/nope | grep ERROR",
        "ssh nope df -h",
        "query rate(",
    ] {
        let printed = rehearse(inspection, 0).has("In the script, line 1 failed: ");
        assert!(printed.err.contains("warning: line 1 failed: "));
    }
    for change in [
        "kubectl rollout restrat deploy/nope | cat",
        "ssh nope systemctl restart kafka",
        "kafka-topics.sh --alter --topic nope --partitions 2",
        "borker start 1",
    ] {
        rehearse(change, 2).has("error: line 1: ");
    }
}

mod slow {
    use super::*;

    /// Checks every second incident as written and in five variants.
    fn check_half(skip: usize) {
        let mut all = Vec::new();
        for incident in incidents().iter().skip(skip).step_by(2) {
            all.extend((0..=5).flat_map(|variant| failures(incident, variant)));
        }
        assert!(all.is_empty(), "{}", all.join("\n"));
    }

    #[test]
    #[ignore = "78 variants"]
    fn every_named_fix_wins_in_the_first_half_of_the_incidents() {
        check_half(0);
    }

    #[test]
    #[ignore = "72 variants"]
    fn every_named_fix_wins_in_the_second_half_of_the_incidents() {
        check_half(1);
    }

    #[test]
    #[ignore = "three plays with their comparisons"]
    fn a_debrief_waives_a_step_and_uses_operator_terms_and_commands() {
        let sandbox = Sandbox::empty();
        let rehearse = |incident: &str, script: &str| {
            sandbox.write("s.txt", script);
            sandbox.run(
                &format!("rehearse {incident} --mode operator --script s.txt"),
                0,
            )
        };
        let own_id = "at page+5s deploy replica-2 transactional.id=mine";
        let printed = rehearse("fighting-replicas", own_id).has("skipped: Check what the brokers");
        assert!(!printed.out.contains("Restore service"), "{}", printed.out);
        let debrief = rehearse("fighting-replicas --format json", own_id).json();
        assert_eq!(debrief["steps"][3]["is_waived"], true, "{debrief:#}");
        let printed = rehearse("slow-receipts", "at page+5s rollback till")
            .has("▼ a release of till spends 30 ms in each delivery callback");
        assert!(!printed.out.contains("callback-time"), "{}", printed.out);
        rehearse("late-cache", "at page+5s deploy backfill rate=10")
            .has("at page+15s kubectl scale deploy/backfill --replicas=0");
    }
}
