//! Configuration import: resolves placeholders such as `${X:default}` from their defaults and the
//! file's other keys. The environment is never read, so a file means the same everywhere.

use regex::{Captures, Regex};

use crate::compact::SortedMap;
use crate::import::document::Entry;
use crate::import::pattern;
use crate::kafka::config::secrets::suggests_secret;

use super::names::normalized;

/// The most substitutions in one value; this also ends cycles.
const SUBSTITUTIONS_MAX: usize = 32;
/// The maximum size of a value during substitution.
const VALUE_BYTES_MAX: usize = 4_096;

/// `${X}`, `{{ X }}`, `#{X}`, `$(X)`, `$X`, `<X>`, `%X%` and `@X@`.
pub(super) fn placeholder() -> &'static Regex {
    pattern!(
        r"\$\{[^{}]*\}|\{\{.*?\}\}|#\{[^{}]*\}#?|\$\([^()]*\)|(?-u:\B)\$[A-Za-z_][A-Za-z0-9_]*|<[^<>]+>|%[A-Z_]+%|@[a-z._-]+@"
    )
}

/// The file's own keys, which placeholders can refer to.
pub(crate) struct Variables<'a>(SortedMap<String, &'a str>);

impl<'a> Variables<'a> {
    pub(crate) fn of(entries: &'a [Entry]) -> Self {
        // `LINGER_MS=${LINGER_MS:40}` refers to the environment, not to itself.
        let is_own = |it: &&Entry| {
            !it.value.contains('$')
                || !normalized(&it.value.replace(['$', '{', '}'], "."))
                    .contains(&normalized(&it.key))
        };
        Self(
            entries
                .iter()
                .filter(is_own)
                .map(|it| (it.key.clone(), it.value.as_str()))
                .collect(),
        )
    }

    pub(super) fn get(&self, name: &str) -> Option<&'a str> {
        self.0.get(name).copied().filter(|_| !suggests_secret(name))
    }

    /// The value with references and defaults filled in, unless a placeholder has neither.
    pub(crate) fn resolve(&self, value: &str) -> Option<String> {
        let mut value = value.to_owned();
        for _ in 0..SUBSTITUTIONS_MAX {
            let Some(found) = placeholder().find(&value) else {
                return Some(value);
            };
            let range = found.range();
            let filled = self.fill(found.as_str())?;
            value.replace_range(range, &filled);
            if value.len() > VALUE_BYTES_MAX {
                break;
            }
        }
        None
    }

    fn fill(&self, placeholder: &str) -> Option<String> {
        let Some(inner) = placeholder.strip_prefix('$') else {
            let found: Captures<'_> =
                pattern!(r#"[ |{]default[ (]+['"]?([^'" ,)}]*)"#).captures(placeholder)?;
            return Some(found[1].to_owned());
        };
        let inner = inner.trim_matches(['{', '}', '(', ')']);
        let Some((name, default)) = inner.split_once(':') else {
            return self.get(inner).map(str::to_owned);
        };
        // Kafka's config providers put a path or a name where Spring puts a default.
        let is_provider = pattern!(
            r"^(env|file|dir|directory|vault|secrets?|configmaps?|secretsmanager|ssm|securepass)$"
        )
        .is_match(name)
            || default.starts_with(['/', '?']);
        // `${ACKS:-1}` is -1 in Spring; `shell_defaults` has already rewritten the shell form.
        let default = if default == "-1" {
            default
        } else {
            default.strip_prefix(['-', '=']).unwrap_or(default)
        };
        self.get(name)
            .or(Some(default))
            .filter(|_| !is_provider)
            .map(str::to_owned)
    }
}

/// Rewrites a shell's `${X:-default}` so that the dash cannot be read as a sign.
pub(crate) fn shell_defaults(value: &str) -> String {
    pattern!(r"(\$\{[A-Za-z0-9_]+):?-")
        .replace_all(value, "$1:=")
        .into_owned()
}
