//! The history of `kdrill rehearse`: the last `ATTEMPTS_MAX` results, kept in the user's state
//! directory to compare a new attempt with.
//!
//! The file is written atomically. An unreadable or invalid file never stops a rehearsal.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::os::Content;
use crate::os::home;
use crate::os::output::{Destination, WriteError};
use crate::rehearsal::debrief::Debrief;
use crate::text::strings::{append, escaped};

/// The maximum number of stored attempts; the oldest are dropped first.
pub(crate) const ATTEMPTS_MAX: usize = 500;

/// The result of one rehearsal.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Attempt {
    /// The scenario's name.
    pub scenario: String,
    /// The run's seed.
    pub seed: u64,
    /// `won` or `lost`.
    pub verdict: String,
    /// The score in points.
    pub score: u32,
    /// Seconds from the first page to the first inspection.
    pub(crate) detect_after: Option<f64>,
    /// Seconds from the first page to the mitigation.
    pub(crate) mitigate_after: Option<f64>,
    /// The name of the twist, if it was a game.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub twist: Option<String>,
}

impl Attempt {
    /// The stored summary of a debrief.
    pub fn of(debrief: &Debrief, twist: Option<&str>) -> Self {
        let page = debrief.times.page;
        let after = |time: Option<f64>| Some(time? - page?);
        Self {
            scenario: debrief.scenario.clone(),
            seed: debrief.seed,
            verdict: debrief.verdict.to_owned(),
            score: debrief.score,
            detect_after: after(debrief.times.detect),
            mitigate_after: after(debrief.times.mitigate),
            twist: twist.map(str::to_owned),
        }
    }

    pub(crate) fn is_won(&self) -> bool {
        self.verdict == "won"
    }
}

/// The history file, in `$XDG_STATE_HOME/kdrill` or by default `~/.local/state/kdrill`.
pub fn file() -> Option<PathBuf> {
    Some(home::state_folder()?.join("rehearsals.json"))
}

/// An item of the file, with whatever a newer version has written.
#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum Stored {
    Known {
        #[serde(flatten)]
        attempt: Attempt,
        #[serde(flatten)]
        newer_fields: Map<String, Value>,
    },
    Unknown(Map<String, Value>),
}

/// Earlier attempts, oldest first; empty if the file cannot be read.
pub fn read(file: &Path) -> Vec<Attempt> {
    let items = parse(file).unwrap_or_default().into_iter();
    let known = items.filter_map(|item| match item {
        Stored::Known { attempt, .. } => Some(attempt),
        Stored::Unknown(_) => None,
    });
    known.collect()
}

/// The user's earlier attempts, oldest first.
pub(crate) fn earlier() -> Vec<Attempt> {
    file().map_or_else(Vec::new, |file| read(&file))
}

/// A file in a newer format is an error of the kind `Unsupported`.
fn parse(file: &Path) -> io::Result<Vec<Stored>> {
    let value = match home::read_state(file)?.trim() {
        "" => return Ok(Vec::new()),
        text => serde_json::from_str(text)?,
    };
    match value {
        Value::Object(fields) if !fields.is_empty() => Err(io::Error::new(
            ErrorKind::Unsupported,
            "it is from a newer kdrill, so this rehearsal is not added",
        )),
        list => Ok(serde_json::from_value(list)?),
    }
}

/// Adds an attempt. A damaged file is set aside, with a warning. A file in a newer format is an
/// error, and stays as it is.
pub fn remember(
    file: &Path,
    attempt: &Attempt,
    warn: &mut dyn FnMut(&str),
) -> Result<(), WriteError> {
    let failed = |cause| WriteError {
        destination: file.display().to_string(),
        cause,
    };
    let _lock = home::lock(file).map_err(failed)?;
    let mut attempts = match parse(file) {
        Ok(attempts) => attempts,
        Err(cause) if cause.kind() == ErrorKind::Unsupported => return Err(failed(cause)),
        Err(cause) => {
            warn(&home::set_aside(file, &cause).map_err(failed)?);
            Vec::new()
        }
    };
    attempts.push(Stored::Known {
        attempt: attempt.clone(),
        newer_fields: Map::new(),
    });
    let surplus = attempts.len().saturating_sub(ATTEMPTS_MAX);
    attempts.drain(..surplus);

    let mut text = serde_json::to_string_pretty(&attempts).unwrap_or_default();
    text.push('\n');
    Destination::file(file, Content::Json)?.write(&text)
}

/// A message that compares this attempt with the previous one at the same incident.
pub(crate) fn compared(this: &Attempt, earlier: &[Attempt]) -> String {
    let same = |other: &&Attempt| other.scenario == this.scenario;
    let times = earlier.iter().filter(same).count();
    let Some(last) = earlier.iter().rev().find(same) else {
        let name = escaped(&this.scenario);
        return format!("This was the first rehearsal of `{name}`.");
    };
    let mut text = format!(
        "Last attempt ({times} before this): {}, {} points; now: {}, {} points.",
        escaped(&last.verdict),
        last.score,
        this.verdict,
        this.score
    );
    let mut times = |what: &str, before: Option<f64>, now: Option<f64>| {
        if let (Some(before), Some(now)) = (before, now) {
            append(
                &mut text,
                format_args!(" Page to {what}: {before:.1} s, now {now:.1} s."),
            );
        }
    };
    times("first inspection", last.detect_after, this.detect_after);
    times("mitigation", last.mitigate_after, this.mitigate_after);
    text
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn attempt(score: u32) -> Attempt {
        Attempt {
            scenario: "slow-acks".to_owned(),
            seed: 7,
            verdict: if score == 0 { "lost" } else { "won" }.to_owned(),
            score,
            detect_after: Some(5.0),
            mitigate_after: (score > 0).then_some(20.0),
            twist: (score > 50).then(|| "team-away".to_owned()),
        }
    }

    #[test]
    fn an_attempt_is_read_back_and_compared_with_the_last_one() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("kdrill").join("rehearsals.json");
        assert!(read(&file).is_empty());
        remember(&file, &attempt(0), &mut |_| {}).unwrap();
        remember(&file, &attempt(90), &mut |_| {}).unwrap();
        let earlier = read(&file);
        assert_eq!(earlier, [attempt(0), attempt(90)]);
        let words = compared(&attempt(95), &earlier);
        assert!(words.starts_with("Last attempt (2 before this): won, 90 points; now: won, 95"));
        assert!(compared(&attempt(95), &[]).contains("the first rehearsal"));
    }

    #[test]
    fn damaged_files_are_set_aside_and_an_empty_list_is_not_damaged() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("rehearsals.json");
        for text in ["not a list", "[{", "[]\n"] {
            fs::write(&file, text).unwrap();
            remember(&file, &attempt(90), &mut |_| {}).unwrap();
            assert_eq!(read(&file), [attempt(90)]);
        }
        let aside =
            |number| fs::read_to_string(file.with_extension(format!("json.damaged-{number}"))).ok();
        assert_eq!(
            [1, 2, 3].map(aside),
            [Some("not a list".into()), Some("[{".into()), None]
        );
    }

    #[test]
    fn attempts_written_by_a_newer_version_are_preserved() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("rehearsals.json");
        let mut extended = serde_json::json!(attempt(0));
        extended["variant"] = 4.into();
        let renamed = serde_json::json!({ "incident": "slow-acks", "points": [1, 2] });
        fs::write(&file, format!("[{extended}, {renamed}]")).unwrap();
        remember(&file, &attempt(90), &mut |_| {}).unwrap();
        let written: Value = serde_json::from_slice(&fs::read(&file).unwrap()).unwrap();
        assert_eq!(written, serde_json::json!([extended, renamed, attempt(90)]));
        assert_eq!(read(&file), [attempt(0), attempt(90)]);

        let newer = format!(r#"{{"format": 2, "attempts": [{extended}]}}"#);
        fs::write(&file, &newer).unwrap();
        let error = remember(&file, &attempt(90), &mut |_| {}).unwrap_err();
        assert!(error.to_string().contains("newer kdrill"), "{error}");
        assert_eq!(fs::read_to_string(&file).unwrap(), newer);
    }

    #[test]
    fn concurrent_writers_lose_no_attempt() {
        let folder = tempfile::tempdir().unwrap();
        let file = &folder.path().join("rehearsals.json");
        std::thread::scope(|scope| {
            for score in 0..8 {
                scope.spawn(move || remember(file, &attempt(score), &mut |_| {}).unwrap());
            }
        });
        assert_eq!(read(file).len(), 8);
    }
}
