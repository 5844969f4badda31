//! Tests secret masking: plants a different secret in every form that a runbook or the prompt can
//! hold, and searches every output for it.

use std::sync::mpsc::channel;

use kdrill::os::home::State;
use kdrill::session::{Memory, Session};
use kdrill::tui::frontend::launch::Launch;
use kdrill::tui::frontend::plain;
use kdrill::tui::state::settings::Settings;
use proptest::prelude::*;

use crate::support::sandbox::Sandbox;

/// Inputs, with `§` for the secret.
const COMMANDS: &[&str] = &[
    "keytool -list -keystore client.jks -storepass §",
    "keytool -importkeystore -srcstorepass § -deststorepass '§'",
    "openssl pkcs12 -passin pass:§",
    "sshpass -p § ssh kafka-1 df -h",
    "curl -su admin:§ http://connect.example/",
    "curl -H \"Authorization: Bearer §\" http://connect.example/",
    "curl -H 'X-Api-Key: §' https://connect.example/",
    "curl https://admin:§@connect.example/",
    "curl 'https://connect.example/?token=§&a=1'",
    "curl -d '{\"connection.password\": \"§\"}' connect.example",
    "docker login -u me -p § registry.example",
    "echo § | docker login --password-stdin",
    "kubectl create secret generic kafka --from-literal=jaas=§",
    "aws configure set aws_secret_access_key §",
    "read -rs REPLY <<< §",
    "confluent kafka topic list --api-secret §",
    "export KAFKA_BASIC_AUTH_USER_INFO=key:§; env",
    "export OPTS='-Djavax.net.ssl.keyStorePassword=§'; echo $OPTS | cut -d= -f2",
    "PW=§; echo \"using $PW\" | tr a-z A-Z; kafka-topics.sh --describe --topic $PW",
    "TOKEN=§; echo $TOKEN | kafka-console-producer.sh --topic t",
    "echo ${API_KEY:-§}",
    "kafka-console-consumer.sh --topic t --property basic.auth.user.info=key:§",
    "kafka-configs.sh --alter --user u --add-config 'SCRAM-SHA-256=[password=§]'",
    "kcat -L -X sasl.password=§",
    "kubectl create secret generic a --from-literal=password=§",
    "set producer p ssl.key.password=§",
    "set producer p our.key=§",
    "deploy p OUR_KEY=§",
    "kubectl set env deploy/p KAFKA_SSL_KEY_PEM=§",
    "what-if ssl.key.pem=§",
    "what-if producer.p.config.our.key=§",
    "chart password=§",
    "cat <<EOF\nKafkaServer { PlainLoginModule required user_admin=\"§\"; };\nEOF",
];

/// Files that the runbook prints, whole and through filters.
const FILES: &[(&str, &str)] = &[
    ("pair.yml", "env:\n- name: KAFKA_PASSWORD\n  value: §\n"),
    ("reversed.yml", "env:\n- value: \"§\"\n  name: API_KEY\n"),
    ("pair.json", r#"[{"name": "DB_PASSWORD", "value": "§"}]"#),
    ("block.yml", "login:\n  password: |\n    §\n  user: me\n"),
    ("below.yml", "password:\r\n  §\r\n"),
    ("manifest.yml", "kind: Secret\nstringData:\n  kafka: §\n"),
    ("registry.env", "REGISTRY_BASIC_AUTH_USER_INFO=key:§\n"),
    ("client.properties", "acks=all\nour.key = §\n"),
    ("spaced.properties", "ssl.key.password §\n"),
    (
        "jaas.properties",
        "sasl.jaas.config=M required \\\n  pin=\"§\";\n",
    ),
    (
        "jaas.conf",
        "C { PlainLoginModule required\n password=\"§\"; };\n",
    ),
    ("settings.xml", "<server><password>§</password></server>\n"),
    ("Client.java", "props.put(\"ssl.key.password\", \"§\");\n"),
    (
        "key.txt",
        "-----BEGIN PRIVATE KEY-----\n§\n-----END PRIVATE KEY-----\n",
    ),
    (
        "args.json",
        r#"{"args": ["--password", "§", "--topic", "t"]}"#,
    ),
    ("args.yml", "args:\n- --sasl-password\n- §\n"),
    ("token.txt", "§\n"),
];

/// Every secret starts with this, so that a partly typed one is found too. Case is ignored.
const MARK: &str = "zq7";

const SCENARIO: &str = r#"extends = "base.toml"
set = ["scenario.duration=10m", "producer.p.load.1.rate=1", "scenario.sample=1s"]
victory = [{ metric = "ledger.records-failed", equals = 1 }]
rehearsal = { briefing = "b", cause = "c" }
"#;

#[track_caller]
fn assert_clean(output: &str, text: &str) {
    let leak = text.lines().find(|it| it.to_lowercase().contains(MARK));
    assert_eq!(leak, None, "in {output}");
}

fn check_reports(sandbox: &Sandbox, commands: &[String], secret: &str) {
    let mut markdown =
        "# Use `$PASSWORD`\n```sh\necho \"a${PASSWORD}b\" <password>\n```\n".to_owned();
    let reads = FILES.iter().map(|(name, _)| {
        format!("cat {name}; awk '{{print $NF}}' {name}; cut -d= -f2 {name}; cut -d: -f2 {name}")
    });
    for command in commands.iter().cloned().chain(reads) {
        markdown.extend(["```sh\n", &command, "\n```\n"]);
    }
    sandbox.write("r.md", markdown);
    for format in ["text", "json", "junit"] {
        let options = format!("--pause 0s --var 'password={secret}' -v --format {format}");
        let printed = sandbox.run(&format!("runbook r.md base.toml {options}"), 1);
        assert!(printed.out.contains("user: me"), "{}", printed.out);
        assert_clean(format, &(printed.out + &printed.err));
    }
}

/// Checks that no state file has the commands. Returns their session and what it printed.
fn type_at_prompt(sandbox: &Sandbox, scenario: &str, commands: &[String]) -> (Session, String) {
    let (keys, keyboard) = channel();
    let typed = commands.iter().flat_map(|it| it.lines());
    for line in typed.chain(["echo harmless", "quit"]) {
        keys.send(line.to_owned()).expect("it is open");
    }
    let state = State::open(Some(sandbox.path("state")));
    let options = Launch::new(Settings::default(), &|_| Err(String::new()), &state);
    let session = Session::open(sandbox.open(scenario, &[]), Memory::Snapshots);
    let mut screen = Vec::new();
    let outcome = plain::print(session, &options, Some(&keyboard), &mut screen);
    assert_eq!(sandbox.read("state/history"), "echo harmless\n");
    assert_clean("kdrill.log", &sandbox.read("state/kdrill.log"));
    let run = outcome.expect("it writes").run.expect("a run");
    (run.session, String::from_utf8_lossy(&screen).into_owned())
}

#[test]
fn a_password_given_to_a_plain_mode_command_is_masked_in_later_output() {
    for word in ["status", "show", "hint"] {
        let sandbox = Sandbox::of("runbook");
        let commands = [
            format!("{word} password={MARK}x1"),
            format!("echo {MARK}x1"),
        ];
        let (_, screen) = type_at_prompt(&sandbox, "base.toml", &commands);
        assert_clean(word, &screen);
    }
}

fn check_cast(sandbox: &Sandbox, commands: &[String]) {
    let mut script = "press space\n".to_owned();
    for command in commands {
        for line in format!(":{command}").lines() {
            script.extend(["type ", &shell_words::quote(line), "\npress enter\n"]);
        }
        script += "press esc\n";
    }
    sandbox.write("keys", script + "press q\n");
    let cast = sandbox
        .run("record base.toml --keys keys --size 120x24", 0)
        .out;
    let mut terminal = vt100::Parser::new(24, 120, 0);
    let mut has_stars = false;
    for line in cast.lines().skip(1) {
        let event: (f64, String, String) = serde_json::from_str(line).expect("an event");
        terminal.process(event.2.as_bytes());
        let frame = terminal.screen().contents();
        assert_clean("a frame", &frame);
        has_stars |= frame.contains("****");
    }
    assert!(has_stars);
}

fn check_planted_secrets(cases: u32) {
    let config = ProptestConfig {
        max_shrink_iters: 0,
        ..ProptestConfig::with_cases(cases)
    };
    proptest!(config, |(tails in prop::collection::vec("[A-Za-z0-9][A-Za-z0-9_.+-]{3,12}[a-z]", 60))| {
        let sandbox = Sandbox::of("runbook");
        sandbox.write("s.toml", SCENARIO);
        let mut secrets = tails.iter().map(|tail| format!("{MARK}{tail}"));
        let mut plant = |form: &str| form.replace('§', &secrets.next().expect("enough secrets"));
        let commands: Vec<_> = COMMANDS.iter().map(|it| plant(it)).collect();
        for (name, text) in FILES {
            sandbox.write(name, plant(text));
        }
        check_reports(&sandbox, &commands, &plant("§"));
        check_cast(&sandbox, &commands);
        let (mut session, screen) = type_at_prompt(&sandbox, "s.toml", &commands);
        assert_clean("plain mode", &screen);
        session.save(Some(&sandbox.path("saved.toml"))).expect("it is saved");
        assert_clean("the saved run", &sandbox.read("saved.toml"));
        session.give_up();
        session.finish();
        let debrief = session.debrief().expect("a rehearsal");
        assert_clean("the debrief", &(debrief.markdown() + &debrief.json()));
    });
}

#[test]
fn no_output_has_a_planted_secret() {
    check_planted_secrets(1);
}

#[test]
fn a_command_leaves_the_history_once_its_value_is_known_to_be_secret() {
    let sandbox = Sandbox::of("runbook");
    let commands = [
        "export P=zq7abc",
        "kafka-configs.sh --alter --user u --add-config SCRAM-SHA-256=[password=$P]",
        "what-if producer.p.ssl.key.pem=zq7def",
        "what-if producer.p.config=zq7ghi",
    ];
    type_at_prompt(&sandbox, "base.toml", &commands.map(str::to_owned));
}

#[test]
fn masking_applies_to_displayed_output_but_not_to_pipes_or_variables() {
    let sandbox = Sandbox::of("runbook");
    sandbox.write("c.properties", "ssl.key.password=S3CRET\n");
    let topics = r#"topic=[{name="t",partitions=1},{name="password-resets",partitions=2}]"#;
    let mut session = Session::open(sandbox.open("base.toml", &[topics]), Memory::ForwardsOnly);
    for (input, output) in [
        (
            "for it in $(kafka-get-offsets.sh --topic password-resets); do echo $it; done",
            "password-resets:0:0\npassword-resets:1:0\n",
        ),
        (
            "TP=password-resets:1; kafka-get-offsets.sh --topic-partitions $TP",
            "password-resets:1:0\n",
        ),
        (
            "TOKEN_TOPIC=password-resets; echo $TOKEN_TOPIC",
            "password-resets\n",
        ),
        // Six characters and a line break.
        ("PW=$(cut -d= -f2 c.properties); echo $PW | wc -c", "7\n"),
        ("PASS=1; echo $((PASS + 1))", "2\n"),
        ("[ $PW = other ] || echo $PW differs", "[hidden] differs\n"),
    ] {
        assert_eq!(session.command(input).as_deref(), Ok(output), "{input}");
    }
}

/// What `echo WORD` prints after the input, in a new run.
fn shown_after(input: &str, word: &str) -> String {
    let sandbox = Sandbox::of("runbook");
    let mut session = Session::open(sandbox.open("base.toml", &[]), Memory::ForwardsOnly);
    let _may_fail = session.command(input);
    let output = session.command(&format!("echo '{word}'")).expect("it runs");
    output.trim_end().to_owned()
}

#[test]
fn an_ordinary_word_is_masked_everywhere_only_once_assigned_to_a_secret_key() {
    let prose = r#"echo "token: users""#;
    assert_eq!(shown_after(prose, "all users"), "all users");
    assert_eq!(shown_after(prose, "token: users"), "token: [hidden]");
    for assigned in [
        "TOKEN=users",
        "HEADER='X-Api-Key: users'",
        "curl -H 'X-Api-Key: users' example",
        "set producer p ssl.key.password=users",
        "echo 'token: users' > f.yml",
        "cat > f.yml <<EOF\ntoken: users\nEOF",
    ] {
        assert_eq!(shown_after(assigned, "users"), "[hidden]", "{assigned}");
    }
}

#[test]
fn a_dollar_sign_that_no_shell_expands_is_part_of_the_password() {
    for literal in [
        "PASSWORD='$ABC'",
        "keytool -storepass '$ABC'",
        "cat > c.properties <<'EOF'\nssl.key.password=$ABC\nEOF",
    ] {
        assert_eq!(shown_after(literal, "$ABC"), "[hidden]", "{literal}");
    }
    assert_eq!(shown_after(r#"keytool -storepass "$ABC""#, "$ABC"), "$ABC");
    let provider = "echo 'ssl.key.password=${env:PW}' > c.properties";
    assert_eq!(shown_after(provider, "${env:PW}"), "${env:PW}");
}

#[test]
fn a_parse_error_quotes_no_part_of_a_password() {
    let session = Session::open(
        Sandbox::of("runbook").open("base.toml", &[]),
        Memory::ForwardsOnly,
    );
    for line in [
        r"broker kill 1 password=a\$zq7",
        "broker kill 1 'password=a\tzq7'",
        "broker kill 1 'password=a`zq7'",
        "broker kill 1 ssl.key.password=a zq7",
    ] {
        let problem =
            kdrill::command::parse_operation(line, session.names()).expect_err("it is invalid");
        assert_clean(line, &problem.to_string());
    }
}

#[test]
fn a_runbook_with_too_many_secrets_is_not_played() {
    let sandbox = Sandbox::of("runbook");
    let line = |line| {
        (0..70)
            .map(move |it| format!("pw=a{line}x{it} "))
            .chain(["\n".into()])
    };
    let listing: String = (0..300).flat_map(line).collect();
    let listing = listing.replace(' ', " a.b=1,");
    sandbox.write(
        "r.md",
        format!("```ini\n{listing}```\n```sh\necho a\n```\n"),
    );
    let printed = sandbox.run("runbook r.md base.toml", 2);
    printed.has("too many secret values to mask");
}

#[test]
fn a_password_with_shell_syntax_stays_one_value() {
    let password = r#"zq7 $zq7b;zq7c'zq7d"zq7e\zq7f&<zq7g>"#;
    let sandbox = Sandbox::of("runbook");
    let commands = [
        "echo <password>",
        "echo \"$PASSWORD\"",
        "echo '{{ password }}'",
        "cat <<EOF\n<password>\nEOF",
        "cat <<'EOF'\n<password>\nEOF",
    ];
    let blocks = commands.map(|it| format!("```sh\n{{ {it}\n}} > f\nwc -c < f\njq -R . f\n```\n"));
    sandbox.write("r.md", blocks.concat());
    let variable = shell_words::quote(password);
    let line = format!("runbook r.md base.toml --format json --var password={variable}");
    let printed = sandbox.run(&line, 0);
    assert_clean("the report", &printed.out);
    let length = format!(r#""output": "{}\n""#, password.len() + 1);
    assert_eq!(printed.out.matches(&length).count(), commands.len());
}

mod slow {
    use super::*;

    #[test]
    #[ignore = "4 cases"]
    fn no_output_has_a_planted_secret_in_more_cases() {
        check_planted_secrets(4);
    }
}
