//! Splits the code blocks of a Markdown runbook into shell commands and everything else: sample
//! output, comments and code in other languages.

use std::sync::LazyLock;

use regex::Regex;

use super::placeholder;
use crate::shell::input::{Extent, stray_end};
use crate::text::pattern::{compiled, pattern};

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

/// Matches code that looks like a command, for use without a language label or prompt.
static COMMAND: LazyLock<Regex> = LazyLock::new(|| {
    compiled(
        r#"(?x) ^ (?: [A-Z_][A-Z0-9_]*=\S* \s+ )* (?:
          \S+\.sh \s+ \S
        | ["a-z./~$] [A-Za-z0-9_./~${}"-]* (?: \s+ [^\s:=]+ ){0,3} \s+ --?[a-zA-Z]
        | (?: sudo|ssh|kubectl|oc|docker|docker-compose|podman|helm|systemctl|journalctl|kcat
            | kafkacat|curl|watch|grep|tail|cat|echo|jq|jstack|jcmd|ping|telnet|dig|nslookup
            | openssl|ansible-playbook|terraform|aws|gcloud ) \s+ \S
        | service \s+ \S+ \s+ (?: start|stop|restart|status ) (?-u:\b)
        | export \s+ [A-Za-z0-9_]+=
        | (?: sleep|wait ) \s+ [0-9]
        | broker \s+ (?: start|stop|kill|restart|config|heap ) \s+ \S
        | (?: producer|consumer ) \s+ (?: close|crash|restart|clone ) \s+ \S
        | (?: credentials|certificate ) \s+ renew (?-u:\b)
        | (?: topic \s+ config | set \s+ producer | disk \s+ resize ) \s+ \S
        | deploy \s+ \S+ \s+ \S+=
        | (?: logs|query|escalate|diagnose|rollback ) \s+ \S
        )"#,
    )
});
/// Matches further commands, but only as a whole line of a code block.
static STATEMENT: LazyLock<Regex> = LazyLock::new(|| {
    compiled(
        r"(?x) ^ (?: \S+\.sh$ | \./\S | cd \s | (?: df|iostat|logs|exit )$ | [A-Z_][A-Z0-9_]*=
        | for \s+ \S+ \s+ in \s | (?: while|until|if ) \s .* ; \s* (?: do|then ) (?-u:\b) )",
    )
});
/// `$ `, `% `, `❯ `, `user@host:~$ ` and `[root@host ~]# `.
static PROMPT: LazyLock<Regex> = LazyLock::new(|| {
    compiled(
        r"(?x) ^ (?: [$❯] | \[ [\w.-]+@[^\]]+ \] [$\#]
        | [\w.-]+@[\w.-]+ (?: [:\x20] \S* )? \x20? [$\#%] | [\w.:~/-]+\$ ) (?: \s+|$ )",
    )
});
/// Matches the start of output: `Topic:`, `GROUP`, `[2026-…`, `{"version"`, `orders:0:17`.
static OUTPUT: LazyLock<Regex> = LazyLock::new(|| {
    compiled(r#"^(?:[A-Z][A-Za-z-]*(?:\s|$)|[\w.-]+:|\[?[0-9]|[\[{]"|\.\.\.|…|[-=]{3})"#)
});
/// The first line of a block or here-document, whatever its command is.
static OPENING: LazyLock<Regex> = LazyLock::new(|| {
    compiled(
        r#"(?x) ^ (?: if|while|until ) \s+ (?: [\[!] | \(\( ) | ^ for \s* \(\(
        | ^ case \s+ \S+ \s+ in (?: \s|$ )
        | ^ function \s+ [\w-]+ \s* (?: \{|$|\(\) ) | ^ [\w-]+ \s* \(\) \s* [({]
        | ; \s* (?: then|do ) \s* (?: \#.* )? $ | \s (?: &&|\|\| ) \s* [({\\]? \s* $
        | \s <<-? \s* ['"]? [A-Z_]+ ['"]? (?: \s* $ | \s+ [|>] )"#,
    )
});
/// The first line of a block if a command follows. Otherwise it is sample output, such as JSON.
static GROUP: LazyLock<Regex> = LazyLock::new(|| compiled(r"^(?:[({]|[\w-]+\s*\(\))\s*$"));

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

/// Whether a line of a block looks like a command, given the line after it.
fn is_statement(line: &str, next: &str) -> bool {
    let is_one = |line| is_command(line) || STATEMENT.is_match(line) || OPENING.is_match(line);
    let next = next.trim();
    is_one(line)
        || matches!(next, "then" | "do")
        || GROUP.is_match(line) && (next == "{" && line.contains(')') || is_one(next))
}

/// The text with ordinary spaces. Wikis export those of a command as no-break spaces.
pub(super) fn plain_spaces(text: &str) -> String {
    let visible = text
        .chars()
        .filter(|c| !matches!(c, '\u{200b}' | '\u{2060}' | '\u{feff}'));
    let plain = |c: char| {
        if c.is_whitespace() && !c.is_ascii() {
            ' '
        } else {
            c
        }
    };
    visible.map(plain).collect()
}

/// The command in an inline code span, if it holds one.
pub(super) fn inline(code: &str) -> Option<&str> {
    let code = code.trim();
    let is_whole = !code.contains(" ...") && !code.contains('…');
    let command = code.strip_prefix("$ ");
    command
        .or(is_command(code).then_some(code))
        .filter(|_| is_whole)
}

/// Whether a line of a paragraph looks like a command, and not like a sentence.
pub(super) fn is_unfenced(line: &str) -> bool {
    let sentence =
        pattern!(r"`|[a-z)][.,:?!]\s*$|\s(?:the|an?|is|are|was|and|or|of|to|that|with)(?:\s|$)");
    inline(line).is_some() && !sentence.is_match(line)
}

/// Whether `input` only sets a variable.
pub(crate) fn is_assignment(input: &str) -> bool {
    let assignment = pattern!(r#"^(export\s+)?[A-Za-z0-9_]+=("[^"]*"|'[^']*'|\S*)\s*(#.*)?$"#);
    assignment.is_match(input)
}

/// The offset of a trailing comment on the last line, or else the length of `input`.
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

/// Splits a code block into commands and other lines. `language` is in lower case.
pub(super) fn split(language: &str, block: &str) -> Vec<Part> {
    let block = plain_spaces(block);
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
    let mut parts = Vec::new();
    let mut index = 0;
    let mut is_in_output = false;
    // The last command of several lines, or else the first command.
    let mut block_start = None;
    while let Some(line) = lines.get(index) {
        let text = line.trim_start();
        let after_weak = weak.iter().find_map(|it| text.strip_prefix(it));
        let after_prompt = PROMPT.find(text).map(|it| &text[it.end()..]);
        let after_weak = after_weak.filter(|it| is_command(it) || OPENING.is_match(it));
        let prompted = after_prompt.or(after_weak);
        let is_plain = || is_statement(text, lines.get(index + 1).unwrap_or(&""));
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
            let is_stray = stray_end(&input).is_some();
            if block_start.is_none() || taken > 0 && !is_stray {
                block_start = Some(parts.len());
            }
            parts.push(Part::Command(index, input));
            if let Some(start) = block_start.filter(|_| is_stray) {
                join(&mut parts, start);
            }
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

/// Joins the commands from `start` on into one input. An unmatched terminator such as `fi` shows
/// that they belong to a shell block, so they must be refused together with it.
fn join(parts: &mut Vec<Part>, start: usize) {
    for part in parts.split_off(start + 1) {
        if let (Part::Command(_, input), Part::Command(_, later)) = (&mut parts[start], part) {
            input.extend(["\n", &later]);
        }
    }
}

/// The command that begins with `start`, and how many of the following lines it takes.
fn complete(start: &str, rest: &[&str], indent: &str, is_prompted: bool) -> (String, usize) {
    let mut extent = Extent::default();
    let mut last = start.trim_end();
    let mut taken = 0;
    let mut input = last.to_owned();
    for line in rest {
        if !extent.continues_after(&placeholder::replaced(last, "x")) {
            break;
        }
        let line = line.strip_prefix(indent).unwrap_or(line);
        let line = line
            .strip_prefix("> ")
            .filter(|_| is_prompted)
            .unwrap_or(line);
        last = line.trim_end();
        input.extend(["\n", last]);
        taken += 1;
    }
    (input, taken)
}
