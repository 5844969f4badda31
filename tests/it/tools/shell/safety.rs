//! Tests the simulated shell's sandbox: reads stay inside the allowed folders, secrets stay hidden,
//! and all work is bounded.

use std::fs;

use super::Shell;

#[test]
fn only_visible_files_in_allowed_folders_are_read_and_none_is_written() {
    let root = tempfile::tempdir().expect("a folder");
    let inside = root.path().join("runbook");
    let outside = root.path().join("outside.txt");
    fs::create_dir(&inside).expect("a folder");
    for path in [
        &outside,
        &inside.join("a.txt"),
        &inside.join(".env"),
        &inside.join("a.pem"),
    ] {
        fs::write(path, "text\n").expect("a file");
    }
    let mut shell = Shell::new();
    shell
        .fails("cat a.txt", "no such file")
        .0
        .allow_folder(&inside);
    shell
        .prints("cat ./a.txt", "text\n")
        .fails("cat ../outside.txt", "no such file")
        .fails(&format!("cat < '{}'", outside.display()), "no such file")
        .fails("cat .env", "no such file")
        .fails("cat a.pem", "never read")
        .fails("rm a.txt", "only files written")
        .prints(
            "echo more >> a.txt; sed -i s/text/new/ a.txt; cat a.txt",
            "new\nmore\n",
        );
    #[cfg(unix)]
    {
        std::os::unix::fs::symlink(&outside, inside.join("link.txt")).expect("a link");
        shell.fails("cat link.txt", "no such file");
    }
    assert_eq!(
        fs::read_to_string(inside.join("a.txt")).expect("a file"),
        "text\n"
    );
}

#[test]
fn filters_cannot_reach_the_host() {
    let mut shell = Shell::new();
    for text in [
        "jq -n env",
        "jq -n '$ENV'",
        "jq -n input",
        "jq -n now",
        "awk 'BEGIN {system(\"true\")}'",
        "awk 'BEGIN {print ENVIRON[\"HOME\"]}'",
        "awk 'BEGIN {print 1 > \"f\"}'",
        "awk 'BEGIN {\"true\" | getline}'",
        "echo a | sed 'w f'",
    ] {
        shell.fails(text, "supported");
    }
    shell
        .fails("jq -n 'import \"a\" as a; 1'", "syntax")
        .fails("echo $HOME", "HOME is not set");
}

#[test]
fn secrets_are_never_printed_or_journaled() {
    let mut shell = Shell::new();
    for text in [
        "echo $DB_PASSWORD; export",
        "export API_KEY=hunter2 URL=https://me:hunter2@host; echo $API_KEY $URL | tr a-z a-z",
        "OPTS='-Djavax.net.ssl.keyStorePassword=hunter2'; echo ${TOKEN:-hunter2} $OPTS",
        "cut -d= -f2 admin.properties",
        "cat > c.conf <<EOF\nsasl.jaas.config=M required \\\n  pin=\"hunter2\";\nEOF\ncat c.conf",
        "echo '{\"password\": \"hunter2\"}' | jq .password",
        "PW=hunter2; kafka-topics.sh --describe --topic $PW",
        "sudo set producer desk ssl.key.password=hunter2",
        "kubectl set env deploy/desk SSL_KEY_PASSWORD=hunter2",
        "docker exec --password=hunter2 kafka true",
    ] {
        let result = shell.0.command(text);
        let seen = format!(
            "{result:?} {:?} {:?}",
            shell.0.partial_output(),
            shell.journal()
        );
        assert!(!seen.contains("hunter2"), "{text}: {seen}");
    }
    shell.shows("cat admin.properties", "request.timeout.ms=20000");
}

#[test]
fn runaway_commands_are_stopped() {
    let nested = format!("echo {}a{}", "$(echo ".repeat(40), ")".repeat(40));
    let doubled = format!("jq -n '1{}'", " | [., .]".repeat(24));
    for (text, part) in [
        ("while true; do :; done", "stopped after"),
        ("f() { f; }; f", "nested too deeply"),
        ("X=aaaaaaaa; for i in {1..40}; do X=$X$X; done", "too large"),
        ("echo {1..99999999}", "too many"),
        ("echo 99999999999>f", "file descriptor"),
        (
            "echo ${a[${a[${a[${a[${a[${a[1]}]}]}]}]}]}",
            "not supported",
        ),
        (&nested, "nested too deeply"),
        (
            "echo aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa | grep -P '^(a*)*\\1(?=b)'",
            "too much",
        ),
        ("awk 'BEGIN {s = \"a\"; while (1) s = s s}'", "too much"),
        ("jq -n 'def f: f; f'", "not supported"),
        ("jq -n '\"a\" * 1e12'", "not supported"),
        (&doubled, "too much"),
    ] {
        Shell::new().fails(text, part);
    }
}

#[test]
fn control_characters_are_escaped() {
    Shell::new().prints("echo 'a\u{1b}[2J'", "a\\u{1b}[2J\n");
}
