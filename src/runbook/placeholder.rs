//! Placeholders such as `<topic>` and `{{ topic }}`, and the values of `--var`.

use std::str::FromStr;
use std::sync::LazyLock;

use regex::{Captures, Regex};

use super::code::pattern;

/// A placeholder or a shell variable. `<<` is matched so that it does not begin a placeholder.
static HOLE: LazyLock<Regex> = LazyLock::new(|| {
    pattern(
        r"(?x) <<
        | < (?<angled> [A-Za-z] (?: [A-Za-z0-9_\x20.,:/|-]{0,60} [A-Za-z0-9_] )? ) >
        | \{\{ \x20* (?<braced> [A-Za-z] [A-Za-z0-9_.-]* ) \x20* \}\}
        | \$ (?<variable> [A-Za-z_] [A-Za-z0-9_]* )
        | \$\{ (?<enclosed> [A-Za-z_] [A-Za-z0-9_]* ) (?: :?[-?=] [^}]* )? \}",
    )
});
/// The text before a value that kdrill ignores.
static IGNORED: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(--bootstrap-server|--namespace|--command-config)[ =]\S*$"));
/// The names of such values.
const IGNORED_NAMES: [&str; 4] = ["namespace", "ns", "kafkahome", "bootstrapserver"];
/// Bytes before a placeholder that are searched for its flag.
const LOOK_BACK: usize = 100;

/// `NAME=VALUE`.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Variable {
    pub(super) name: String,
    pub(super) value: String,
}

impl FromStr for Variable {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let (name, value) = (text.split_once('='))
            .filter(|(name, _)| !key(name).is_empty())
            .ok_or("expected NAME=VALUE, such as topic=orders")?;
        Ok(Self {
            name: name.trim_matches(['<', '>', '$', '{', '}', ' ']).to_owned(),
            value: value.to_owned(),
        })
    }
}

/// Names are compared without case and punctuation.
fn key(name: &str) -> String {
    name.replace(|c: char| !c.is_alphanumeric(), "")
        .to_lowercase()
}

fn placeholder<'a>(hole: &Captures<'a>) -> Option<&'a str> {
    let braced = hole.name("braced");
    // These belong to the Go templates of kubectl and docker.
    let braced = braced.filter(|it| !["end", "else"].contains(&it.as_str()));
    Some(hole.name("angled").or(braced)?.as_str())
}

/// The input with its values, and the names of the placeholders that remain. Shell variables
/// without a value are left to the shell adapter.
pub(super) fn fill(
    input: &str,
    variables: &[Variable],
    is_used: &mut [bool],
) -> (String, Vec<String>) {
    let mut missing = Vec::new();
    let comment = super::code::comment_start(input);
    let filled = HOLE.replace_all(input, |hole: &Captures<'_>| {
        let variable = hole.name("variable").or(hole.name("enclosed"));
        let name = placeholder(hole).or(variable.map(|it| it.as_str()));
        let wanted = key(name.unwrap_or_default());
        if let Some(index) = variables.iter().rposition(|it| key(&it.name) == wanted) {
            is_used[index] = true;
            return variables[index].value.clone();
        }
        let start = hole.get(0).map_or(0, |it| it.start());
        if let Some(name) = placeholder(hole).filter(|_| start < comment) {
            let from =
                (start.saturating_sub(LOOK_BACK)..start).find(|it| input.is_char_boundary(*it));
            let before = &input[from.unwrap_or(start)..start];
            if IGNORED.is_match(before) || IGNORED_NAMES.contains(&wanted.as_str()) {
                return wanted;
            }
            if !missing.iter().any(|it| it == name) {
                missing.push(name.to_owned());
            }
        }
        hole[0].to_owned()
    });
    (filled.into_owned(), missing)
}

/// The input with this text for each placeholder.
pub(super) fn replaced(input: &str, text: &str) -> String {
    let each = |hole: &Captures<'_>| placeholder(hole).map_or(&hole[0], |_| text).to_owned();
    HOLE.replace_all(input, each).into_owned()
}
