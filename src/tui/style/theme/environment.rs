//! Detects the terminal's colour depth and character set from environment variables.

use super::{Charset, Colors};

/// The environment variables that describe the terminal's capabilities.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Environment {
    /// `NO_COLOR`: any non-empty value means no colour.
    pub(crate) no_color: Option<String>,
    /// `COLORTERM`: `truecolor` or `24bit`.
    pub(crate) colorterm: Option<String>,
    /// `TERM`.
    pub term: Option<String>,
    /// The first of `LC_ALL`, `LC_CTYPE` and `LANG` that is set and not empty.
    pub(crate) locale: Option<String>,
}

impl Environment {
    /// Reads this process's environment.
    pub(crate) fn of_process() -> Self {
        let get = |name: &str| std::env::var(name).ok();
        let set = |name: &&&str| std::env::var(name).is_ok_and(|value| !value.is_empty());
        Self {
            no_color: get("NO_COLOR"),
            // GNU screen passes the variable on, but garbles 24-bit colours.
            colorterm: get("COLORTERM").filter(|_| !set(&&"STY")),
            term: get("TERM"),
            locale: ["LC_ALL", "LC_CTYPE", "LANG"]
                .iter()
                .find(set)
                .and_then(|name| get(name)),
        }
    }

    /// Whether `COLORFGBG`, which some terminals set, ends in light grey or white.
    pub(crate) fn has_light_background() -> bool {
        let colours = std::env::var("COLORFGBG").unwrap_or_default();
        matches!(colours.rsplit(';').next(), Some("7" | "15"))
    }

    /// Whether `TERM` is `dumb`: the terminal cannot move its cursor.
    pub(crate) fn is_dumb(&self) -> bool {
        self.term.as_deref() == Some("dumb")
    }

    /// How many colours may be used.
    pub(crate) fn colors(&self) -> Colors {
        let term = self.term.as_deref().unwrap_or("");
        let colorterm = self.colorterm.as_deref().unwrap_or("");
        let forbidden = self
            .no_color
            .as_deref()
            .is_some_and(|value| !value.is_empty());
        let monochrome = self.is_dumb() || term.starts_with("vt1") || term.starts_with("vt2");
        if forbidden || monochrome {
            Colors::None
        } else if matches!(colorterm, "truecolor" | "24bit") || term.ends_with("-direct") {
            Colors::True
        } else if term.contains("256") {
            Colors::Indexed
        } else {
            Colors::Sixteen
        }
    }

    /// The character set: Unicode if the locale names UTF-8, and otherwise ASCII.
    pub(crate) fn charset(&self) -> Charset {
        let locale = self.locale.as_deref().unwrap_or("").to_ascii_lowercase();
        if locale.contains("utf-8") || locale.contains("utf8") {
            Charset::Unicode
        } else {
            Charset::Ascii
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn environment(no_color: &str, colorterm: &str, term: &str, locale: &str) -> Environment {
        let some = |text: &str| Some(text.to_owned());
        Environment {
            no_color: some(no_color),
            colorterm: some(colorterm),
            term: some(term),
            locale: some(locale),
        }
    }

    #[test]
    fn an_empty_no_color_changes_nothing_and_any_other_forbids_colour() {
        assert_eq!(
            environment("", "", "xterm-256color", "C").colors(),
            Colors::Indexed
        );
        assert_eq!(
            environment("0", "truecolor", "xterm", "C").colors(),
            Colors::None
        );
    }

    #[test]
    fn colours_follow_the_terminal() {
        assert_eq!(
            environment("", "truecolor", "xterm", "").colors(),
            Colors::True
        );
        assert_eq!(environment("", "", "xterm", "").colors(), Colors::Sixteen);
        assert_eq!(environment("", "", "dumb", "").colors(), Colors::None);
    }

    #[test]
    fn glyphs_follow_the_locale() {
        assert_eq!(
            environment("", "", "xterm", "en_GB.UTF-8").charset(),
            Charset::Unicode
        );
        assert_eq!(environment("", "", "xterm", "C").charset(), Charset::Ascii);
        assert_eq!(Environment::default().charset(), Charset::Ascii);
    }
}
