//! Tests the safety of input and output: outputs never destroy data, untrusted text is escaped, and
//! oversized input is refused.

use kdrill::tui::state::prompt::Prompt;

use crate::support::sandbox::Sandbox;
use crate::support::stage::{ENTER, MEDIUM, Stage};

#[test]
fn no_output_replaces_an_input() {
    let sandbox = Sandbox::of("release-0.1");
    sandbox.write("broken.toml", "extends = 'base.toml'\nx = 1");
    std::fs::hard_link(sandbox.path("base.toml"), sandbox.path("link")).unwrap();
    for line in [
        "run base.toml -o ./base.toml",
        "run base.toml -o link",
        "run saved.toml -o scenario.toml",
        "run saved.toml --trace scenario.toml",
        "run broken.toml --format json -o base.toml",
        "record saved.toml --asciicast v2 -o scenario.toml",
        "record base.toml --keys demo.keys -o demo.keys",
        "shot base.toml --format txt -o base.toml",
        "shot base.toml --config config.toml --format txt -o config.toml",
        "diff base.toml saved.toml -o saved.toml",
        "keys -f history -o history",
        "rehearse slow-acks --script rehearsal.script --debrief rehearsal.script",
    ] {
        let output = line.rsplit(' ').next().unwrap();
        let before = sandbox.read(output);
        sandbox.run(line, 2).has("would be overwritten");
        assert_eq!(sandbox.read(output), before);
    }
}

#[cfg(unix)]
#[test]
fn standard_output_and_links_are_written_through() {
    let sandbox = Sandbox::of("import");
    let report = sandbox.run("run base.toml -o -", 0).has("digest").out;
    sandbox.write("log", "before\n");
    let log = std::fs::File::options()
        .append(true)
        .open(sandbox.path("log"))
        .unwrap();
    sandbox
        .command("run base.toml -o /dev/stdout")
        .stdout(log)
        .output()
        .unwrap();
    assert_eq!(sandbox.read("log"), format!("before\n{report}"));
    std::os::unix::fs::symlink("new", sandbox.path("link")).unwrap();
    sandbox.run("run base.toml -o link", 0);
    assert_eq!(sandbox.read("new"), report);
}

#[cfg(unix)]
#[test]
fn a_killed_run_leaves_no_file() {
    use std::io::Read;
    let sandbox = Sandbox::of("import");
    let files = || sandbox.path("").read_dir().unwrap().count();
    let before = files();
    let mut child = sandbox
        .command("run base.toml --until 700h -o out --trace -")
        .spawn()
        .unwrap();
    // The trace starts after the report's file is opened.
    child.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
    child.kill().unwrap();
    child.wait().unwrap();
    assert_eq!(files(), before);
}

#[cfg(unix)]
#[test]
fn endless_input_is_refused() {
    let sandbox = Sandbox::of("import");
    for command in [
        "check",
        "lint",
        "new --describe",
        "record base.toml --keys",
        "rehearse slow-acks --script",
        "config check",
    ] {
        sandbox
            .run(&format!("{command} /dev/zero"), 2)
            .has("the limit is");
    }
}

#[test]
fn oversized_input_is_rejected_with_the_limit_it_exceeds() {
    let sandbox = Sandbox::of("import");
    let huge = "run base.toml --set producer.p.config.buffer.memory=9223372036854775807 --set producer.p.load.1.value.bytes=16000";
    sandbox.run(huge, 0);
    sandbox
        .run(&format!("{huge} --set producer.p.load.1.rate=max"), 2)
        .has("the limit is 2000000");
    sandbox
        .run(
            &format!(r#"{huge} --set 'timeline=[{{at="1s",do="rate p max"}}]'"#),
            2,
        )
        .has("the limit is 2000000");
    sandbox.run(&format!(r#"run base.toml --set 'producer.p.load.1.key={{uniform=1000000,format="{:04000}{{n}}"}}'"#, 0), 2).has("limit of 256 MiB");
    sandbox
        .pipe("app.key=1\n".repeat(100_000), "lint -", 2)
        .has("at most 10000 keys");
    sandbox
        .pipe("x = = \n".repeat(30_000), "check -", 2)
        .has("more problems");
    let doubling: Vec<_> = (0..40)
        .map(|n| format!("k{0}: &a{0} [*a{n}, *a{n}]", n + 1))
        .collect();
    sandbox
        .pipe(
            format!("---\nk: &a0 x\n{}", doubling.join("\n")),
            "lint -",
            2,
        )
        .has("expands to more than");
}

#[test]
fn user_text_is_escaped_in_every_output_format() {
    let sandbox = Sandbox::of("import");
    sandbox.write("=1+1.toml", r#"extends = "base.toml"
scenario.title = "<b>[a](b) \U0001F469\u200D\U0001F4BB"
producer = [{ name = "p", config.client.id = "a\u001b", load = [{ topic = "t", rate = 9, key = ["a\uFFFF"] }] }]
expect = [{ name = "a\uFFFF", no = ["duplicate"] }]
victory = [{ name = "<i>", metric = "ledger.records-failed", equals = 1 }]"#);
    sandbox
        .run("keys --format csv -- =1+1 -5", 0)
        .has(" '=1+1,")
        .has(" -5,");
    sandbox.run("run =1+1.toml --format csv", 0).has(" '=1+1,");
    sandbox
        .run("rehearse =1+1.toml", 1)
        .has("&lt;b&gt;[a\\](b) 👩\u{200d}💻")
        .has("&lt;i&gt;");
    for line in [
        "run =1+1.toml --format junit",
        "run =1+1.toml --format openmetrics",
        "shot =1+1.toml --at 2s --size 200x60 --format svg",
    ] {
        assert!(
            !sandbox.run(line, 0).out.contains(['\u{ffff}', '\u{1b}']),
            "{line}"
        );
    }
}

#[test]
fn a_paste_joins_continued_lines_and_keeps_the_others() {
    for end in ["\n", "\r", "\r\n"] {
        let mut prompt = Prompt::default();
        prompt.paste(&["broker \\", "kill 1", ""].join(end));
        assert_eq!(
            (prompt.line.take(), &prompt.trouble),
            ("broker kill 1".to_owned(), &None)
        );
        prompt.paste(&["a", "b"].join(end));
        assert_eq!(prompt.accept().as_deref(), Some("a\nb"));
    }
    Stage::new("full-buffer", MEDIUM)
        .type_in(":kafka-topics.sh \\")
        .press(&[ENTER])
        .type_in("--describe")
        .press(&[ENTER])
        .shows("PartitionCount");
}

#[test]
fn diff_runs_until_the_given_time_even_from_a_pipe() {
    let sandbox = Sandbox::of("import");
    let report = sandbox
        .pipe(
            sandbox.read("base.toml"),
            "diff - --b producer.p.load.1.rate=5 --until 20s --format json",
            1,
        )
        .json();
    assert_eq!(report["a"]["simulated_seconds"], 20.0, "{report}");
}

#[test]
fn metadata_of_a_wide_topic_arrives_promptly() {
    // 10,000 partitions of 42 bytes are 420 kB, or 3.4 ms at 1 Gbit/s. Allowing 100 ms for the
    // start leaves 0.9 s at 100 records/s.
    let sandbox = Sandbox::of("import");
    sandbox.write(
        "wide.toml",
        "extends = 'base.toml'\n[scenario]\nduration = '1s'\n\
        [[topic]]\nname = 't'\npartitions = 10000\n\
        [[expect]]\nmetric = 'ledger.records-sent'\nabove = 90",
    );
    sandbox.run("run wide.toml", 0);
}

#[test]
fn an_output_never_replaces_a_file_that_a_command_has_read() {
    let sandbox = crate::support::sandbox::Sandbox::of("runbook");
    sandbox.write("plan.txt", "{}");
    sandbox.write("r.md", "```sh\ncat plan.txt\n```");
    sandbox.write("script", "at 1s cat plan.txt");
    sandbox.write("keys", "type ':cat plan.txt'\npress enter");
    sandbox.write(
        "s.toml",
        "extends = 'base.toml'\nvictory = [{ metric = 'ledger.records-failed', equals = 1 }]\n\
         rehearsal = { briefing = 'b', cause = 'c' }",
    );
    for (line, code) in [
        ("runbook r.md base.toml -o ./plan.txt", 2),
        ("rehearse s.toml --script script --debrief plan.txt", 2),
        ("record base.toml --keys keys -o plan.txt", 4),
    ] {
        sandbox.run(line, code).has("input");
        assert_eq!(sandbox.read("plan.txt"), "{}");
    }
}
