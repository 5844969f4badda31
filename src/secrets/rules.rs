//! Secret masking: the rules that locate credentials in shell commands, output and files, which may
//! be incomplete or invalid. The work is linear in the length of the text.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::KNOWN_MAX;
use super::extent::{bounded, next_setting, quoted, substitution, unescaped, until_closed};
use super::names::{key_of_variable, names_credential, suggests_credential};
use crate::kafka::config::catalog::Component;
use crate::kafka::config::secrets::is_plausible_key;
use crate::kafka::config::{MASK, shown};
use crate::text::pattern::{compiled, is_in, pattern};

/// Bytes that are searched around a name: for its command, or for a value inside another value.
pub(super) const WINDOW: usize = 400;
/// The longest word that is taken for prose after a name.
const PROSE_BYTES_MAX: usize = 8;
pub(super) const QUOTES: [char; 2] = ['"', '\''];

/// The kind of text, which decides where an unquoted value ends and which keys are settings.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Syntax {
    Command,
    /// A command's terminal output.
    Output,
    /// The content of a file, variable or pipe.
    Data,
    /// Every key is a setting.
    Properties,
}

pub(super) struct Found {
    /// The start of the name or flag that identifies the credential.
    pub(super) label: usize,
    pub(super) value: Range<usize>,
    /// `false` for the value of a setting that is merely not known to be harmless.
    pub(super) is_certain: bool,
    /// Whether it may be an ordinary word, as in `echo "token: expired"`.
    pub(super) may_be_prose: bool,
}

/// Credentials without a name. The first group that matches is the value.
static FORMS: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    const WORD: &str = r#"(?:"([^"\n]*)|'([^'\n]*)|([^\s"']+))"#;
    const LOGIN: &str = r#"(?:"[^"\n:]*:([^"\n]*)|'[^'\n:]*:([^'\n]*)|[^\s:"']*:(\S+))"#;
    const ARGUMENTS: &str = r"(?:[^\n|;]|\\\n)*?";
    [
        r"(?s)(-----BEGIN [A-Z ]*KEY-----.*?(?:-----END[A-Z ]*-----|\z))".to_owned(),
        r"://([^/\s]+)@|hooks\.slack\.com/services/([\w/]+)".to_owned(),
        r"(?:Bearer|bearer) +([\w.~+/=-]{6,})".to_owned(),
        r"(eyJ[\w-]{8,}\.[\w.-]+|gh[pos]_\w{20,}|xox[abp]-[\w-]{10,})".to_owned(),
        format!(r"(?:sshpass|jmxterm|(?:az|cf|docker|oc|podman) login){ARGUMENTS} -p *{WORD}"),
        format!(r"(?:mysql\w*{ARGUMENTS} -p|ldap\w+{ARGUMENTS} -w +){WORD}"),
        format!(r"(?:redis-cli{ARGUMENTS} -a|keytool{ARGUMENTS} -new|vault login) +{WORD}"),
        format!(r"(?:openssl{ARGUMENTS} -k|htpasswd -\w*b\w* \S+ \S+) +{WORD}"),
        format!(r"(?:(?:curl|http) (?:{ARGUMENTS} )?-[a-zA-Z]*[uUa] *|addauth digest +){LOGIN}"),
        format!(r#"--from-literal[ =](?:"[^"=]*=([^"\n]*)|'[^'=]*=([^'\n]*)|[^\s=]*={WORD})"#),
        format!(r"aws configure set \S*(?:secret|token)\S* +{WORD}"),
        format!(r"read -\w*s{ARGUMENTS}<<< *{WORD}"),
        format!(r"--(?:proxy-)?user[ =]{LOGIN}"),
        format!(r#"echo (?:-n )?{WORD}["']? *\|[^\n|]*(?:password-stdin|sudo -S|kinit|chpasswd)"#),
    ]
    .iter()
    // ASCII classes compile far more quickly.
    .map(|it| compiled(&it.replace(r"\w", "[0-9A-Za-z_]")))
    .collect()
});

/// The credentials in a text, in no order. They may overlap. `is_public` knows the cluster's names.
pub(super) fn find(text: &str, syntax: Syntax, is_public: &dyn Fn(&str) -> bool) -> Vec<Found> {
    let mut scan = Scan {
        text,
        syntax,
        is_public,
        data_from: match syntax {
            Syntax::Command => text
                .find("<<")
                .and_then(|at| Some(at + text[at..].find('\n')?))
                .unwrap_or(text.len()),
            Syntax::Output | Syntax::Data | Syntax::Properties => 0,
        },
        jaas_from: ["LoginModule", "jaas"].iter().find_map(|it| text.find(it)),
        is_secret_manifest: text.contains("kind: Secret"),
        quote: (0, None),
        covered: 0,
        found: Vec::new(),
    };
    scan.named();
    scan.pairs();
    for form in FORMS.iter().flat_map(|it| it.captures_iter(text)) {
        let mut groups = form.iter().flatten();
        if let (Some(whole), Some(value)) = (groups.next(), groups.next()) {
            scan.push(whole.start(), value.range(), true);
        }
    }
    if syntax == Syntax::Properties {
        scan.stray_lines();
    }
    scan.found
}

struct Scan<'a> {
    text: &'a str,
    syntax: Syntax,
    is_public: &'a dyn Fn(&str) -> bool,
    /// Where data begins: in a command, at its first here-document.
    data_from: usize,
    jaas_from: Option<usize>,
    is_secret_manifest: bool,
    /// A position, and the quote that is open there on its line.
    quote: (usize, Option<char>),
    /// The end of the last value.
    covered: usize,
    found: Vec<Found>,
}

impl<'a> Scan<'a> {
    fn push(&mut self, label: usize, value: Range<usize>, is_certain: bool) {
        if !self.text[value.clone()].trim().is_empty() {
            self.covered = self.covered.max(value.end);
            let may_be_prose = self.may_be_prose(label, value.clone());
            self.found.push(Found {
                label,
                value,
                is_certain,
                may_be_prose,
            });
        }
    }

    /// Whether a short lower-case word follows `name: `, and no variable, flag or file gets it.
    fn may_be_prose(&self, label: usize, value: Range<usize>) -> bool {
        let is_data = self.syntax != Syntax::Output && self.data_from <= label;
        let is_assigning =
            |word: &str| word.contains('=') || word.starts_with('-') && !is_in(word, "-e -n");
        !is_data
            && value.len() <= PROSE_BYTES_MAX
            && self.text[label..value.start].ends_with(": ")
            && self.text[value].bytes().all(|it| it.is_ascii_lowercase())
            && !self.command(label).split_whitespace().any(is_assigning)
    }

    fn before(&self, at: usize) -> &'a str {
        before(self.text, at)
    }

    /// The current command up to `at`.
    fn command(&self, at: usize) -> &'a str {
        let line = self.before(at);
        // A separator between quotes counts only until they close.
        let mut start = 0;
        let mut quoted_start = None;
        let mut open = None;
        for (index, c) in line.char_indices() {
            match (c, open) {
                ('|' | '&' | ';', None) => start = index + 1,
                ('|' | '&' | ';', Some(_)) => quoted_start = Some(index + 1),
                ('"' | '\'', None) => open = Some(c),
                _ if open == Some(c) => {
                    quoted_start = None;
                    open = None;
                }
                _ => {}
            }
        }
        &line[quoted_start.unwrap_or(start)..]
    }

    /// The text from `at`. Inside another value, only the window.
    fn after(&self, at: usize) -> &'a str {
        let rest = &self.text[at..];
        let end = (0..=WINDOW).rfind(|it| rest.is_char_boundary(*it));
        end.filter(|_| at < self.covered)
            .map_or(rest, |it| &rest[..it])
    }

    /// The quote that is open at `at`, which must not decrease between calls.
    fn open_quote(&mut self, at: usize) -> Option<char> {
        let (from, open) = self.quote;
        self.quote = (
            at.max(from),
            quote_after(open, &self.text[from..at.max(from)]),
        );
        self.quote.1
    }

    /// Finds the values that follow a credential's name.
    fn named(&mut self) {
        let is_name = |c: char| c.is_ascii_alphanumeric() || matches!(c, '.' | '_' | '-');
        let mut at = 0;
        while let Some(skipped) = self.text[at..].find(is_name) {
            let start = at + skipped;
            if self.found.len() > KNOWN_MAX {
                return self.push(start, start..self.text.len(), true);
            }
            let rest = &self.text[start..];
            at = start + rest.find(|c| !is_name(c)).unwrap_or(rest.len());
            let name = &self.text[start..at];
            if let Some((separator, length)) = separator(name, &self.text[at..])
                && name.contains(|c: char| c.is_ascii_alphabetic())
            {
                self.assignment(start..at, separator, at + length);
            }
        }
    }

    fn assignment(&mut self, label: Range<usize>, separator: char, at: usize) {
        let name = &self.text[label.clone()];
        let rest = self.after(at);
        let is_certain = match separator {
            ' ' | ',' if name.starts_with('-') => suggests_credential(name),
            ' ' | ',' => name.contains('.') && names_credential(name) && suggests_credential(name),
            _ => suggests_credential(name) && !self.is_location(label.clone(), separator, rest),
        };
        let is_login = name.starts_with("user_") && self.jaas_from.is_some_and(|it| it < at);
        let is_data = self.is_secret_manifest && is_in(name, "data stringData");
        if is_certain || is_login && separator == '=' || is_data {
            if separator != ':' || !self.block(label.start, at) {
                let value = self.value(label.clone(), separator, at);
                self.push(label.start, value, true);
            }
        } else if let Some(key) = self.setting_key(label.clone(), separator) {
            let word = &rest[..bounded(rest, |c| c.is_whitespace() || c == ',')];
            // The count in `SCRAM-SHA-512=[iterations=8192,password=…]`.
            let is_count = name == "iterations"
                && word
                    .trim_end_matches([']', '\'', '"'])
                    .parse::<u16>()
                    .is_ok();
            if !is_count && shown(&key, word) != word {
                let value = self.value(label.clone(), separator, at);
                self.push(label.start, value, false);
            }
        }
    }

    /// Whether the name is that of a topic, group or host, as in `password-resets:0`.
    fn is_location(&self, label: Range<usize>, separator: char, rest: &str) -> bool {
        let name = &self.text[label.clone()];
        let topic = name.trim_end_matches(|c: char| c.is_ascii_digit());
        let number = &rest[..bounded(rest, |c| !c.is_ascii_alphanumeric())];
        let flag = self
            .before(label.start)
            .trim_end_matches([' ', '=', '"', '\'']);
        let is_numbered = self.text[label.end..].starts_with(':')
            && self.text[label.end + 1..].starts_with(number)
            && number.parse::<u16>().is_ok()
            && (!names_credential(name) || flag.ends_with("--topic"));
        let is_public = (self.is_public)(name) || (self.is_public)(topic.trim_end_matches('-'));
        separator == ':' && is_numbered || is_public && !is_in(name, "password secret token")
    }

    /// The Kafka key that a name sets: as itself, at the end of a scenario's path, or as a variable
    /// of `kubectl set env`.
    fn setting_key(&self, label: Range<usize>, separator: char) -> Option<String> {
        let name = &self.text[label.clone()];
        if self.syntax == Syntax::Command && separator == '=' && !name.starts_with('-') {
            if let Some((_, key)) = name
                .split_once(".config.")
                .filter(|_| is_scenario_path(name))
            {
                return Some(key.to_owned());
            }
            if self.command(label.start).contains(" set env ") {
                let is_simulated = is_in(name, "CLIENT_LIBRARY KAFKA_HEAP_OPTS");
                return (!is_simulated).then(|| key_of_variable(name));
            }
        }
        self.is_setting(label, separator).then(|| name.to_owned())
    }

    /// Whether the name is a key of a Kafka configuration, and not a variable of a shell or filter.
    fn is_setting(&self, label: Range<usize>, separator: char) -> bool {
        const FILTERS: &str = "[ [[ alias awk echo export grep jq local printf query sed";
        const WRAPPERS: &str = "docker env kubectl ssh sudo -e -l";
        const VERBS: &str = "config consumer deploy producer topic -X";
        const FLAGS: [&str; 3] = ["-config", "-property", "-props"];
        let name = &self.text[label.clone()];
        if self.syntax == Syntax::Properties {
            return self.before(label.start).trim().is_empty();
        }
        if separator != '=' || name.starts_with('-') || self.syntax != Syntax::Command {
            return false;
        }
        let command = self.command(label.start);
        match command.split_whitespace().next() {
            Some("set" | "deploy") => return true,
            Some("what-if") => return !is_scenario_path(name),
            _ => {}
        }
        let is_variable = !name.contains(|c: char| c.is_ascii_lowercase());
        if is_variable || command.split_whitespace().any(|it| is_in(it, FILTERS)) {
            return false;
        }
        for word in command.split_whitespace().rev() {
            let flag = word.split('=').next().unwrap_or_default();
            if is_in(word, VERBS) || FLAGS.iter().any(|it| flag.ends_with(it)) {
                return true;
            }
            if is_in(word, WRAPPERS) {
                return false;
            }
        }
        self.before(label.start).trim().is_empty() && name.contains('.')
    }

    /// The value that starts at `at`, without its quotes.
    fn value(&mut self, label: Range<usize>, separator: char, at: usize) -> Range<usize> {
        let end_pattern = pattern!(
            r"[^\\\r](\r?\n)|([ ,][a-z]+(?:\.[a-z]+)+=)|(; | --| -[A-Za-z](?: |$)| [|&>])"
        );
        let name = &self.text[label.clone()];
        let rest = self.after(at);
        let open = self.open_quote(at);
        if self.text[..label.start].ends_with("${") {
            let has_default = rest.starts_with('-') || self.text[..at].ends_with(":=");
            let start = at + usize::from(rest.starts_with('-'));
            return start..if has_default {
                at + bounded(rest, |c| c == '}')
            } else {
                start
            };
        }
        let is_data = self.data_from <= at;
        let is_closed = open.is_some_and(|it| rest.starts_with(it))
            && rest[1..].chars().next().is_none_or(char::is_whitespace);
        if is_closed || rest.starts_with(['\n', '\r']) {
            return at..at;
        }
        // As in `SCRAM-SHA-256=[password=…]`.
        let line = self.before(label.start);
        let is_bracketed = line.rfind("=[") > line.rfind(']');
        let is_literal = is_bracketed && open.is_some_and(|quote| !rest.starts_with(quote));
        if let Some(quoted) = quoted(rest).filter(|_| !is_literal) {
            return at + quoted.start..at + quoted.end;
        }
        if !is_data && open.is_none() && rest.starts_with("$(") {
            return at..at + substitution(rest);
        }
        let next = next_setting(rest, open.is_none() && !is_bracketed);
        let rest = &rest[..next
            .filter(|_| is_bracketed || !is_data)
            .unwrap_or(rest.len())];
        let is_word = separator == '=' && !name.contains('.') && !self.is_setting(label, '=');
        let length = match open {
            Some(quote) => until_closed(rest, quote),
            None if !is_data && (is_word || name.starts_with('-')) => {
                unescaped(rest, |c| c.is_whitespace() || c == ';')
            }
            // Up to the next flag or setting, in case the value lacks its quotes.
            None => end_pattern
                .captures_iter(rest)
                .find_map(|it| it.get(1).or(it.get(2)).or(it.get(3).filter(|_| !is_data)))
                .map_or(rest.len(), |it| it.start()),
        };
        let value = rest[..length].trim_end();
        let inside = value
            .strip_suffix(']')
            .filter(|_| is_bracketed && value != MASK);
        let value = inside.unwrap_or(value);
        let scheme = ["Basic ", "Bearer ", "Token "]
            .iter()
            .find(|it| value.starts_with(**it));
        at + scheme.map_or(0, |it| it.len())..at + value.len()
    }

    /// Finds a YAML value on the more deeply indented lines below its key, if there is one.
    fn block(&mut self, label: usize, at: usize) -> bool {
        let rest = self.after(at);
        if bounded(rest, |c| c == '\n') > WINDOW {
            return false;
        }
        let mut lines = rest.split_inclusive('\n');
        let header = lines.next().unwrap_or_default();
        let indicator = header.split('#').next().unwrap_or_default().trim();
        let is_scalar = indicator.starts_with(['|', '>']) && indicator.len() <= 3;
        if !is_scalar && !indicator.is_empty() {
            return false;
        }
        let depth = self.before(label).trim_end_matches(QUOTES).len();
        let mut start = at + header.len();
        for line in lines {
            let content = line.trim_start();
            let from = start + line.len() - content.len();
            if !content.is_empty() && from - start <= depth {
                break;
            }
            let end = from + content.trim_end().len();
            let content = content.trim_end();
            match content.find(": ").filter(|_| !is_scalar) {
                Some(key) => self.push(from, from + key + 2..end, self.is_secret_manifest),
                None if is_scalar || !content.ends_with(':') => self.push(from, from..end, true),
                None => {}
            }
            start += line.len();
        }
        true
    }

    /// `name: KEY` beside `value: VALUE`, as in Kubernetes' `env`, in YAML, JSON or XML.
    fn pairs(&mut self) {
        let field_pattern = pattern!(r#"(?-u:\b)(name|key|value)["']?[:=][ \t]*"#);
        let fields: Vec<_> = field_pattern
            .find_iter(self.text)
            .map(|it| it.range())
            .collect();
        self.quote = (0, None);
        self.covered = 0;
        for (index, field) in fields.iter().enumerate() {
            // A list item or an object begins or ends between the fields of two pairs.
            let is_apart = |gap: &str| {
                gap.contains(['}', '<']) || gap.lines().skip(1).any(|it| it.trim().starts_with('-'))
            };
            let names_secret = |other: &Range<usize>| {
                let name = self.text[other.end..].trim_start_matches(QUOTES);
                let name = &name[..bounded(name, |c| c.is_whitespace() || ",\"'}".contains(c))];
                let gap = other.end.min(field.end)..other.start.max(field.start);
                !self.text[other.start..].starts_with('v')
                    && suggests_credential(name)
                    && !(self.is_public)(name)
                    && !is_apart(&self.text[gap])
            };
            let neighbours = [index.wrapping_sub(1), index + 1];
            if self.text[field.start..].starts_with('v')
                && neighbours
                    .iter()
                    .filter_map(|it| fields.get(*it))
                    .any(names_secret)
                && !self.block(field.start, field.end)
            {
                let value = self.value(field.clone(), ':', field.end);
                self.push(field.start, value, true);
            }
        }
    }

    /// Lines of a properties file that are not settings, such as the rest of a broken value.
    fn stray_lines(&mut self) {
        let mut start = 0;
        let mut is_continued = false;
        for line in self.text.split_inclusive('\n') {
            let key = line.split_once(['=', ':']).map(|it| it.0.trim());
            let is_comment = line.trim_start().starts_with(['#', '!']);
            if !is_continued && !is_comment && !key.is_some_and(is_plausible_key) {
                self.push(start, start..start + line.trim_end().len(), true);
            }
            start += line.len();
            is_continued = line.trim_end().ends_with('\\');
        }
    }
}

/// The current line up to `at`, within the window.
pub(super) fn before(text: &str, at: usize) -> &str {
    let from = (at.saturating_sub(WINDOW)..at).find(|it| text.is_char_boundary(*it));
    let mut lines = text[from.unwrap_or(at)..at].rsplit('\n');
    lines.next().unwrap_or_default()
}

/// The quote that is open after a text, given the one that is open before it.
fn quote_after(mut open: Option<char>, text: &str) -> Option<char> {
    let mut is_escaped = false;
    for c in text.chars() {
        open = match open {
            _ if is_escaped => open,
            None if QUOTES.contains(&c) => Some(c),
            Some(quote) if quote == c || c == '\n' => None,
            _ => open,
        };
        is_escaped = c == '\\' && !is_escaped;
    }
    open
}

pub(super) fn is_single_quoted(text: &str, at: usize) -> bool {
    quote_after(None, before(text, at)) == Some('\'')
}

/// The separator between a name and its value, with its length: `=`, `:`, a space after a flag or
/// key, or the comma in `put("key", "value")`. The `>` of an XML element counts as `=`.
fn separator(name: &str, rest: &str) -> Option<(char, usize)> {
    let unquoted = rest.trim_start_matches(['\\', '"', '\'', ']']);
    let next = unquoted.trim_start_matches([' ', '\t']);
    let (separator, value) = match next.chars().next()? {
        '=' => ('=', next.trim_start_matches('=').trim_start_matches('>')),
        ':' => (':', next[1..].trim_start_matches('=')),
        '>' if rest.starts_with('>') && !next[1..].starts_with(char::is_whitespace) => {
            let element = &next[1..=bounded(&next[1..], |c| c == '<' || c == '\n')];
            next[1 + element.len()..]
                .starts_with("</")
                .then_some(('=', &next[1..]))?
        }
        ',' if rest.starts_with(QUOTES) => (',', &next[1..]),
        // A YAML list of arguments.
        '\n' | '\r' if name.starts_with('-') => (' ', next.trim_start().strip_prefix("- ")?),
        '-' | '|' | '\n' => return None,
        _ if rest.starts_with([' ', '\t']) && name.contains(['-', '.']) => {
            (' ', next.strip_prefix("\\\n").unwrap_or(next))
        }
        _ => return None,
    };
    // In a command, `PASSWORD= next` has no value.
    let is_empty = separator == '=' && rest.starts_with("= ") && !name.contains('.');
    let value = if is_empty {
        value
    } else {
        value.trim_start_matches([' ', '\t'])
    };
    Some((separator, rest.len() - value.len()))
}

/// Whether a key of `what-if` is a path of `--set`, and not a setting of a client.
pub(crate) fn is_scenario_path(key: &str) -> bool {
    const TABLES: &str = "broker cluster consumer link producer quota scenario timeline topic";
    let table = key.split_once('.').map(|it| it.0);
    table.is_some_and(|it| is_in(it, TABLES)) && Component::Librdkafka.find(key).is_none()
}
