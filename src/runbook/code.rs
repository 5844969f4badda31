//! Tells commands from sample output, comments and other code.

use std::sync::LazyLock;

use regex::Regex;

use super::placeholder;
use crate::shell::input::is_incomplete;

/// A quote or loop that is still open after so many lines takes the rest of its block.
const CHECKS_MAX: usize = 100;
const SHELLS: [&str; 8] = [
    "bash",
    "sh",
    "shell",
    "zsh",
    "ksh",
    "shell-script",
    "shellscript",
    "kdrill",
];
const TRANSCRIPTS: [&str; 6] = [
    "console",
    "shell-session",
    "shellsession",
    "sh-session",
    "bash-session",
    "terminal",
];
const UNLABELLED: [&str; 6] = ["", "text", "txt", "plain", "plaintext", "none"];

pub(super) fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("a constant pattern")
}

/// What makes code a command where no language or prompt says so.
static COMMAND: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r#"(?x) ^ (?: [A-Z_][A-Z0-9_]*=\S* \s+ )* (?:
          \S+\.sh \s+ \S
        | ["a-z./~$] [A-Za-z0-9_./~${}"-]* (?: \s+ [^\s:=]+ ){0,3} \s+ --?[a-zA-Z]
        | (?: sudo|ssh|kubectl|oc|docker|docker-compose|podman|helm|systemctl|journalctl|kcat
            | kafkacat|curl|watch|grep|tail|cat|echo|jq|jstack|jcmd|ping|telnet|dig|nslookup
            | openssl|ansible-playbook|terraform|aws|gcloud ) \s+ \S
        | service \s+ \S+ \s+ (?: start|stop|restart|status ) \b
        | export \s+ [A-Za-z0-9_]+=
        | (?: sleep|wait ) \s+ [0-9]
        | broker \s+ (?: start|stop|kill|restart|config|heap ) \s+ \S
        | (?: producer|consumer ) \s+ (?: close|crash|restart|clone ) \s+ \S
        | (?: credentials|certificate ) \s+ renew \b
        | (?: topic \s+ config | set \s+ producer | disk \s+ resize ) \s+ \S
        | deploy \s+ \S+ \s+ \S+=
        | (?: logs|query|escalate|diagnose ) \s+ \S
        )"#,
    )
});
/// What is a command too when it has a line of a block to itself.
static STATEMENT: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r"(?x) ^ (?: \S+\.sh$ | \./\S | cd \s | (?: df|iostat|logs|exit )$ | [A-Z_][A-Z0-9_]*=
        | for \s+ \S+ \s+ in \s | (?: while|until|if ) \s .* ; \s* (?: do|then ) \b )",
    )
});
static ASSIGNMENT: LazyLock<Regex> =
    LazyLock::new(|| pattern(r#"^(export\s+)?[A-Za-z0-9_]+=("[^"]*"|'[^']*'|\S*)\s*(#.*)?$"#));
/// `$ `, `% `, `❯ `, `user@host:~$ ` and `[root@host ~]# `.
static PROMPT: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r"(?x) ^ (?: [$❯] | \[ [\w.-]+@[^\]]+ \] [$\#]
        | [\w.-]+@[\w.-]+ (?: [:\x20] \S* )? \x20? [$\#%] | [\w.:~/-]+\$ ) (?: \s+|$ )",
    )
});
/// No program's name looks like this: `Topic:`, `GROUP`, `[2026-…`, `{"version"`, `orders:0:17`.
static OUTPUT: LazyLock<Regex> = LazyLock::new(|| {
    pattern(r#"^(?:[A-Z][A-Za-z-]*(?:\s|$)|[\w.-]+:|\[?[0-9]|[\[{]"|\.\.\.|…|[-=]{3})"#)
});
static HERE_DOCUMENT: LazyLock<Regex> =
    LazyLock::new(|| pattern(r#"(?:^|[^<])<<-?\s*['"]?([A-Za-z_][A-Za-z0-9_]*)"#));

/// A command or another line of a block, with the index of its first line.
pub(super) enum Part {
    Command(usize, String),
    Other(usize, String),
}

/// How a block marks its commands.
#[derive(Clone, Copy, PartialEq)]
enum Style {
    /// With a prompt; every other line is output.
    Prompted,
    /// Every line is a command, unless it looks like output.
    Script,
    /// A line is a command if it looks like one.
    Unlabelled,
    Foreign,
}

pub(super) fn is_command(code: &str) -> bool {
    COMMAND.is_match(&placeholder::replaced(code, "x"))
}

/// The command that inline code is, if any.
pub(super) fn inline(code: &str) -> Option<&str> {
    let code = code.trim();
    let is_whole = !code.contains(" ...") && !code.contains('…');
    let command = code.strip_prefix("$ ");
    (command.or(is_command(code).then_some(code))).filter(|_| is_whole)
}

/// Whether it only sets a variable.
pub(crate) fn is_assignment(input: &str) -> bool {
    ASSIGNMENT.is_match(input)
}

/// Where a comment after the last line begins, or else the end.
pub(super) fn comment_start(input: &str) -> usize {
    let last = input.rfind('\n').unwrap_or(0);
    let is_unquoted =
        |at: &usize| ['\'', '"'].map(|it| input[..*at].matches(it).count() % 2) == [0, 0];
    let start = input[last..].find(" # ").map(|at| last + at);
    start.filter(is_unquoted).unwrap_or(input.len())
}

/// The words that decide what a command does.
pub(super) fn words(input: &str) -> Vec<String> {
    let all = input[..comment_start(input)].split_whitespace();
    let mut all = all.filter(|it| *it != "\\");
    let mut words = Vec::new();
    while let Some(word) = all.next() {
        let word = word.replace(['"', '\''], "");
        let program = word.rsplit('/').next().unwrap_or_default();
        if word == "--bootstrap-server" {
            all.next();
        } else if program.starts_with("kafka-") {
            words.push(program.trim_end_matches(".sh").to_owned());
        } else if word != "sudo" {
            words.push(word);
        }
    }
    words
}

/// Splits a block in this language, which is in lower case.
pub(super) fn split(language: &str, block: &str) -> Vec<Part> {
    // Wikis export the spaces of a command as no-break spaces.
    let block = block.replace('\u{a0}', " ");
    let lines: Vec<_> = block.lines().collect();
    let has_prompt = lines.iter().any(|it| PROMPT.is_match(it.trim_start()));
    let is_transcript = TRANSCRIPTS.contains(&language);
    let style = match language {
        _ if UNLABELLED.contains(&language) && !has_prompt => Style::Unlabelled,
        _ if !is_transcript && !SHELLS.contains(&language) && !UNLABELLED.contains(&language) => {
            Style::Foreign
        }
        _ if has_prompt => Style::Prompted,
        _ => Style::Script,
    };
    // These are prompts only before a command; `#` otherwise begins a comment.
    let weak: &[&str] = if is_transcript && !has_prompt {
        &["> ", "% ", "# "]
    } else {
        &["> ", "% "]
    };
    let (mut parts, mut index, mut is_in_output) = (Vec::new(), 0, false);
    while let Some(line) = lines.get(index) {
        let text = line.trim_start();
        let after_weak = weak.iter().find_map(|it| text.strip_prefix(it));
        let after_prompt = PROMPT.find(text).map(|it| &text[it.end()..]);
        let prompted = after_prompt.or(after_weak.filter(|it| is_command(it)));
        let is_plain = || is_command(text) || STATEMENT.is_match(text);
        let start = match style {
            Style::Foreign => None,
            _ if prompted.is_some() => prompted,
            // A script may be followed by a transcript.
            Style::Prompted if parts.is_empty() || !is_in_output => is_plain().then_some(text),
            Style::Prompted => None,
            Style::Script if !is_in_output && !OUTPUT.is_match(text) => Some(text),
            Style::Script | Style::Unlabelled => is_plain().then_some(text),
        };
        if let Some(start) = start.filter(|it| !it.is_empty() && !it.starts_with('#')) {
            let indent = &line[..line.len() - text.len()];
            let (input, taken) = complete(start, &lines[index + 1..], indent, prompted.is_some());
            parts.push(Part::Command(index, input));
            index += taken;
            is_in_output = prompted.is_some();
        } else if !text.is_empty() {
            is_in_output |= !text.starts_with('#');
            parts.push(Part::Other(index, (*line).to_owned()));
        }
        index += 1;
    }
    parts
}

/// The command that begins with `start`, and how many of the following lines it takes.
fn complete(start: &str, rest: &[&str], indent: &str, is_prompted: bool) -> (String, usize) {
    let tag = |line: &str| Some(HERE_DOCUMENT.captures(line)?[1].to_owned());
    let (mut input, mut open_tag) = (start.trim_end().to_owned(), tag(start));
    let (mut taken, mut checks) = (0, 0..CHECKS_MAX);
    for line in rest {
        // The parser is not asked about each line of a here-document.
        let is_open = open_tag.is_some()
            || input.ends_with('\\')
            || checks.next().is_none()
            || is_incomplete(&placeholder::replaced(&input, "x"));
        if !is_open {
            break;
        }
        let line = line.strip_prefix(indent).unwrap_or(line);
        let line = line
            .strip_prefix("> ")
            .filter(|_| is_prompted)
            .unwrap_or(line);
        input.extend(["\n", line.trim_end()]);
        taken += 1;
        open_tag = match open_tag {
            Some(open) => (line.trim() != open).then_some(open),
            None => tag(line),
        };
    }
    (input, taken)
}
