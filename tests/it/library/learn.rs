//! Tests `kdrill learn`: the built-in course, the rules of a challenge, and saved progress.

use std::fs;

use crate::support::sandbox::{Printed, SECRET, Sandbox};

/// 100 records/s of 1 KiB for 8 s, with room for four batches and no network from 1 s to 4 s. A
/// blocked `send()` gives up after 0.5 s.
const OUTAGE: &str = r#"
extends = "base.toml"
scenario = { title = "An outage", duration = "8s" }
timeline = [{ at = "1s", do = "link cut p * --for 3s" }]
expect = [
  { name = "none refused", metric = "ledger.records-refused", equals = 0 },
  { name = "some acknowledged", metric = "ledger.records-acked", above = 200 },
]

[challenge]
format = 1
story = "The network fails."
question = "What happens?"
task = "Refuse nothing."
hints = ["First hint.", "Second hint."]
explanation = "Waiting helps."
solution = [{ do = "what-if max.block.ms=30000" }]
wrong = [{ do = "what-if retries=5" }]
why-wrong = "Retries come later."
allow = ["topic.t.partitions"]
commands = ["broker stop 3"]
choice = [
  { say = "Nothing", expect = { metric = "ledger.records-refused", equals = 0 } },
  { say = "Refusals", expect = { event = "BufferExhaustedException" } },
]
limit = [
  { path = "producer.p.config.buffer.memory", at-most = 65536 },
  { path = "producer.*.config.acks" },
  { path = "topic.t.partitions", at-most = 6 },
]

[[challenge.control]]
name = "key"
meaning = "what the application does"
option = [
  { name = "drop" },
  { name = "spill-slowly", set = ["producer.p.load.1.on-refused=spill", "producer.p.load.1.rate=90"] },
  { name = "spill", set = ["producer.p.load.1.on-refused=spill"] },
]
"#;

const BASE: &str = r#"# What is the BASE-SPOILER?
scenario = { title = "t", description = "BASE-SPOILER", duration = "3s" }
cluster = { brokers = 3 }
topic = [{ name = "t", partitions = 1, replication-factor = 3 }]
expect = [{ name = "BASE-SPOILER", event = "BufferExhaustedException" }]
narration = [{ at = "1s", say = "BASE-SPOILER" }]

[[producer]]
name = "p"
config = { buffer.memory = 65536, max.block.ms = 500 }
load = [{ topic = "t", rate = 100, pacing = "closed", value = { bytes = 1024 } }]
"#;

const FIX: &str = "what-if max.block.ms=30000";

/// A sandbox with two challenges in `course`.
fn course() -> Sandbox {
    let sandbox = Sandbox::of("incidents");
    fs::create_dir(sandbox.path("course")).expect("a folder");
    sandbox.write("course/base.toml", BASE);
    sandbox.write("course/2-outage.toml", OUTAGE);
    sandbox.write("course/10-again.toml", OUTAGE.replace("An outage", "Again"));
    sandbox
}

fn learn(sandbox: &Sandbox, input: &str) -> Printed {
    sandbox.pipe(input, "learn --course course", 0)
}

/// The result of a check after these commands, which all must be accepted.
#[track_caller]
fn attempt(commands: &str) -> Printed {
    let printed = learn(&course(), &format!("2\n{commands}\ncheck\n"));
    assert!(!printed.out.contains("error:"), "{}", printed.out);
    printed
}

#[test]
fn every_built_in_challenge_is_solved_by_its_solution_and_by_nothing_lazier() {
    let printed = course().run("learn --verify", 0);
    let count = printed.out.matches("ok      the solution passes").count();
    assert!(count >= 20, "{}", printed.out);
    printed.has(&format!("{count} of {count} verified."));
}

#[test]
fn an_answer_without_evidence_shows_the_observed_value() {
    attempt("").has("BufferExhaustedException events, first at");
}

#[test]
fn a_challenge_goes_from_the_prediction_to_the_next_one_without_spoilers() {
    let input = format!("check\n7\n1\nhint\ncheck\n{FIX}\ncheck\nnext\n2\n");
    let printed = learn(&course(), &input);
    let mut rest = printed.out.as_str();
    for text in [
        "Challenge 1 of 2: An outage",
        "predict first",
        "predict first",
        "BufferExhaustedException",
        "Your prediction was wrong",
        "buffer.memory at most 64 KiB",
        "First hint.",
        "Not solved yet.",
        "Solved.",
        "Waiting helps.",
        "Retries come later.",
        "Challenge 2 of 2: Again",
        "Your prediction was right",
    ] {
        let found = rest.split_once(text);
        rest = found.unwrap_or_else(|| panic!("no {text:?} in\n{rest}")).1;
    }
    assert!(!printed.out.contains("SPOILER") && !printed.out.contains("Second hint"));
    assert_eq!(printed.out.matches("Waiting helps").count(), 1);
}

#[test]
fn the_solution_comes_after_the_last_hint() {
    assert!(!attempt("hint\nhint").out.contains(FIX));
    attempt("hint\nhint\nhint").has(FIX);
}

#[test]
fn any_fix_within_the_rules_passes() {
    for commands in [
        "what-if producer.p.config.max.block.ms=20000",
        "goto 0.5s\ndeploy p max.block.ms=20000",
        "goto 0.5s\nset max.block.ms=20000\ngoto start",
        "what-if key=spill-slowly\nwhat-if key=spill",
        &format!("{FIX} acks=-1 topic.t.partitions=2"),
        &format!("what-if rate=5\n{FIX} rate=100"),
        &format!("goto 7s\nbroker stop 2\n{FIX}"),
        &format!("goto 7s\nlink heal p *\nrestart\n{FIX}"),
        "goto 0.5s\nfork\ndeploy p max.block.ms=20000",
    ] {
        attempt(commands).has("Solved.");
    }
}

#[test]
fn a_fix_against_the_rules_fails_and_names_the_rule() {
    const CHANGE: &str = "only allowed changes (NOT MET:";
    const MEMORY: &str = "buffer.memory at most 64 KiB (NOT MET:";
    for (commands, rule) in [
        ("what-if buffer.memory=65537", MEMORY),
        ("what-if producer.config.buffer.memory=1048576", MEMORY),
        (
            "goto 0.2s\ndeploy p buffer.memory=1048576\ngoto 7s\ndeploy p buffer.memory=65536",
            MEMORY,
        ),
        ("what-if acks=1", "acks unchanged (NOT MET: 1)"),
        ("what-if topic.t.partitions=7", "at most 6 (NOT MET: 7)"),
        ("what-if record-size=10", CHANGE),
        ("what-if producer.p.load.1.rate=90", CHANGE),
        ("what-if timeline.1.at=7.9s", CHANGE),
        ("what-if scenario.duration=5s", CHANGE),
        ("what-if cluster.link.rtt=10us", CHANGE),
        ("goto 2s\nlink heal p *\ngoto start", CHANGE),
        ("goto 7s\nrate p 0", CHANGE),
        ("goto 7s\ndeploy p linger.ms=1 rate=1", CHANGE),
        ("goto 7s\nproducer crash p", CHANGE),
    ] {
        let printed = attempt(&format!("{FIX}\n{commands}"));
        printed.has("Not solved yet.").has(rule);
    }
}

#[test]
fn only_the_shown_branch_and_the_remaining_commands_count() {
    attempt("goto 0.5s\nfork\ndeploy p max.block.ms=20000\nflip").has("Not solved yet.");
    attempt(&format!("{FIX}\nrestart")).has("Not solved yet.");
    attempt("what-if key=spill\nwhat-if key=drop").has("Not solved yet.");
}

#[test]
fn what_if_echoes_the_control_named_key_but_hides_a_password() {
    let input =
        format!("2\nwhat-if key=spil\nwhat-if key=spill ssl.key.password={SECRET}\nconfig\n");
    let printed = learn(&course(), &input).has("`key` can be drop, spill-slowly or spill");
    assert!(!printed.out.contains("records/s that the app sends"));
}

#[test]
fn a_limit_on_one_of_several_producers_names_it_and_binds_only_it() {
    let sandbox = course();
    let other = "[[producer]]\nname = 'q'\nload = [{ topic = 't', rate = 1 }]";
    sandbox.write("course/2-outage.toml", format!("{OUTAGE}\n{other}"));
    let input = "2\nwhat-if p max.block.ms=30000\nwhat-if q buffer.memory=100000\ncheck\n";
    learn(&sandbox, input)
        .has("buffer.memory of p at most 64 KiB")
        .has("Solved.");
}

#[test]
fn progress_is_kept_for_each_course() {
    let sandbox = course();
    learn(&sandbox, &format!("2\n{FIX}\ncheck\n"));
    sandbox
        .run("learn --list --course ./course/", 0)
        .has("1 solved outage An outage 2 next again Again 1 of 2 solved.");
    sandbox.run("learn --list", 0).has(" 0 of ");
    learn(&sandbox, &format!("2\n{FIX}\ncheck\n")).has("Challenge 2 of 2");
    learn(&sandbox, "").has("solved the whole course");
    for name in ["1", "outage", "2-outage.toml"] {
        let line = format!("learn {name} --course course");
        sandbox.run(&line, 0).has("Challenge 1 of 2");
    }
    sandbox
        .run("learn outag --course course", 2)
        .has("did you mean `outage`?");
    sandbox.run("learn 3 --course course", 2);
    sandbox.run("learn --course missing", 2);
}

#[test]
fn a_damaged_progress_file_is_set_aside_and_a_newer_one_is_left_alone() {
    let sandbox = course();
    let solve = format!("2\n{FIX}\ncheck\n");
    fs::create_dir(sandbox.path("kdrill")).expect("a folder");
    let newer = r#"{"format": 2, "other": []}"#;
    sandbox.write("kdrill/learn.json", newer);
    learn(&sandbox, &solve).has("not saved: learn.json is from a newer kdrill");
    assert_eq!(sandbox.read("kdrill/learn.json"), newer);

    sandbox.write("kdrill/learn.json", "{\"format\": 1, ");
    learn(&sandbox, &solve).has("learn.json is damaged");
    assert_eq!(
        sandbox.read("kdrill/learn.json.damaged-1"),
        "{\"format\": 1, "
    );
    sandbox.run("learn --list --course course", 0).has("1 of 2");
}

#[test]
fn verify_finds_each_kind_of_unsound_challenge() {
    let sandbox = course();
    sandbox.run("learn --course course --verify outage", 0);
    let goals = OUTAGE.split_once("expect = [").unwrap().1;
    let goals = goals.split_once(']').unwrap().0;
    for (old, new, failure) in [
        ("ms=30000", "ms=600", "the solution passes"),
        (
            "what-if max.block.ms=30000",
            "what-if rate=x",
            "the solution passes",
        ),
        ("retries=5", "key=spill", "the wrong answer fails"),
        ("at = \"1s\"", "at = \"8s\"", "doing nothing fails"),
        (goals, "{ event = 'link-changed' }", "sending nothing fails"),
        ("equals = 0 } }", "above = 0 } }", "one choice is right"),
        ("rate=90", "rat=90", "every option loads"),
    ] {
        sandbox.write("course/2-outage.toml", OUTAGE.replace(old, new));
        sandbox
            .run("learn --course course --verify 1", 1)
            .has(&format!("FAILED {failure}"));
    }
}

#[test]
fn an_invalid_challenge_is_rejected_with_its_source_location() {
    let sandbox = course();
    for (old, new, message) in [
        ("hints =", "hnts =", "did you mean `hints`?"),
        ("format = 1", "format = 2", "2-outage.toml:11"),
        (
            "config.acks",
            "config.ack",
            "no producer or topic has this setting",
        ),
        ("{ name = \"drop\" },", "", "the first option has no `set`"),
        ("broker stop 3", "broker stop 9", "2-outage.toml:21"),
        ("\nexpect = [", "\nalert = [", "an exercise needs goals"),
    ] {
        sandbox.write("course/2-outage.toml", OUTAGE.replace(old, new));
        sandbox
            .run("learn --course course", 2)
            .has(message)
            .has("^");
    }
    // The other challenge is still listed.
    sandbox.run("learn --list --course course", 2).has("Again");
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "every challenge"]
    fn every_built_in_answer_is_justified_by_a_sentence() {
        let sandbox = course();
        for number in 1..=24 {
            let printed = sandbox.pipe("1\n", &format!("learn {number}"), 0);
            assert!(!printed.out.contains("Observed:"), "{}", printed.out);
            printed.has(if number == 7 {
                "on four partitions"
            } else {
                "Your prediction was"
            });
        }
    }
}
