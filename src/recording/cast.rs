//! Writes the asciicast files of `kdrill record`: asciinema's format of a header and then one event
//! per line.
//!
//! Source: <https://docs.asciinema.org/manual/asciicast/v2/> and `/v3/`. No timestamp is written,
//! so that recordings are reproducible.

use std::fmt::Write;

use serde_json::json;

use crate::recording::screenshot::Background;

/// A version of the asciicast format. Event times count from the start in 2, and from the previous
/// event in 3.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub(crate) enum Asciicast {
    /// Supported by all players.
    V2,
    /// Requires asciinema 3.0 or later.
    V3,
}

/// A recording that is being written.
#[derive(Debug)]
pub(super) struct Cast {
    format: Asciicast,
    text: String,
    last_micros: u64,
}

impl Cast {
    /// A recording without events.
    pub(super) fn new(
        format: Asciicast,
        (columns, lines): (u16, u16),
        title: &str,
        background: Option<Background>,
    ) -> Self {
        let env = json!({ "TERM": "xterm-256color" });
        let mut header = match format {
            Asciicast::V2 => json!({
                "version": 2, "width": columns, "height": lines, "title": title, "env": env,
            }),
            Asciicast::V3 => json!({
                "version": 3,
                "term": { "cols": columns, "rows": lines, "type": "xterm-256color" },
                "title": title,
            }),
        };
        if let Some([fg, bg, palette]) = background.map(Background::terminal_theme) {
            let terminal = match format {
                Asciicast::V2 => &mut header,
                Asciicast::V3 => &mut header["term"],
            };
            terminal["theme"] = json!({ "fg": fg, "bg": bg, "palette": palette });
        }
        Self {
            format,
            text: format!("{header}\n"),
            last_micros: 0,
        }
    }

    /// Adds an output event, unless `bytes` is empty.
    pub(super) fn output(&mut self, at_micros: u64, bytes: &str) {
        if !bytes.is_empty() {
            self.event(at_micros, "o", bytes);
        }
    }

    /// Adds a marker, to which players can jump.
    pub(super) fn marker(&mut self, at_micros: u64, label: &str) {
        // asciinema-player does not pause on a marker at 0.
        self.event(at_micros.max(1_000), "m", label);
    }

    /// The contents of the file.
    pub(super) fn finish(self) -> String {
        self.text
    }

    fn event(&mut self, at_micros: u64, kind: &str, data: &str) {
        let at_micros = at_micros.max(self.last_micros);
        let micros = match self.format {
            Asciicast::V2 => at_micros,
            Asciicast::V3 => at_micros.saturating_sub(self.last_micros),
        };
        self.last_micros = at_micros;
        let seconds = micros / 1_000_000;
        let rest = micros % 1_000_000;
        let data = json!(data);
        let _always = writeln!(self.text, "[{seconds}.{rest:06}, \"{kind}\", {data}]");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cast(format: Asciicast) -> String {
        let mut cast = Cast::new(format, (80, 24), "a \"title\"", None);
        cast.output(0, "\x1b[2J");
        cast.output(500_000, "");
        cast.marker(1_500_000, "broker 2 dies");
        cast.output(1_500_000, "x");
        cast.finish()
    }

    #[test]
    fn asciicast_v2_times_are_relative_to_the_start() {
        insta::assert_snapshot!(cast(Asciicast::V2), @r#"
        {"env":{"TERM":"xterm-256color"},"height":24,"title":"a \"title\"","version":2,"width":80}
        [0.000000, "o", "\u001b[2J"]
        [1.500000, "m", "broker 2 dies"]
        [1.500000, "o", "x"]
        "#);
    }

    #[test]
    fn asciicast_v3_times_are_relative_to_the_previous_event() {
        insta::assert_snapshot!(cast(Asciicast::V3), @r#"
        {"term":{"cols":80,"rows":24,"type":"xterm-256color"},"title":"a \"title\"","version":3}
        [0.000000, "o", "\u001b[2J"]
        [1.500000, "m", "broker 2 dies"]
        [0.000000, "o", "x"]
        "#);
    }
}
