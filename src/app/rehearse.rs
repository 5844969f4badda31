//! `kdrill rehearse`: opens an incident, plays a script against it without the dashboard, and
//! writes the debrief.

pub(crate) mod list;
pub(crate) mod verify;

use std::fmt;
use std::path::{Path, PathBuf};

use clap::Args;

use super::options::monitor::MonitorOptions;
use super::{refuse, unwritten};
use crate::insight::observation::events::message::count;
use crate::os::input::{self, FileKind};
use crate::os::output::Destination;
use crate::os::progress::supervise;
use crate::os::{Exit, open_output, print_error, protect_inputs};
use crate::rehearsal::debrief::Debrief;
use crate::rehearsal::debrief::page::Page;
use crate::rehearsal::log::Kind;
use crate::rehearsal::result_note::ResultNote;
use crate::rehearsal::script::{self, ScriptLine};
use crate::rehearsal::{Mode, Verdict};
use crate::report::summary::summarized;
use crate::scenario::Source;
use crate::session::{Memory, Session, Trials};
use crate::text::strings::escaped;

pub use super::attempts;
pub(crate) use super::placement::ClusterOptions;
pub use super::placement::{begin, open_rehearsal, own_cluster};

/// The incident to rehearse, and the destination of its debrief.
#[derive(Clone, Debug)]
pub struct Request {
    /// The incident's scenario.
    pub source: Source,
    /// The seed for all random streams, and for the values that the incident varies.
    pub seed: Option<u64>,
    /// The script of commands; without one, no action is taken.
    pub script: Option<PathBuf>,
    /// The file for the debrief in Markdown.
    pub debrief: Option<PathBuf>,
    /// The format of the printed debrief.
    pub format: Format,
}

/// The options that [`Request`] cannot hold.
#[derive(Default, Args)]
pub(crate) struct Options {
    /// What you can see and do; operator on a terminal, practice with --script.
    #[arg(long, value_name = "MODE")]
    pub(crate) mode: Option<Mode>,
    #[command(flatten)]
    monitor: MonitorOptions,
    #[command(flatten)]
    pub(crate) cluster: ClusterOptions,
    /// Override a scenario value, such as producer.trips.config.linger.ms=20.
    #[arg(long, value_name = "PATH=VALUE")]
    pub(crate) set: Vec<String>,
    /// Print the whole debrief on a terminal too, and not only its opening.
    #[arg(short, long)]
    pub(crate) verbose: bool,
}

impl Options {
    /// The `--set` overrides, preceded by those equivalent to the monitor options.
    pub(crate) fn overrides(&self) -> Vec<String> {
        [
            self.monitor.overrides(),
            self.set.clone(),
            self.cluster.overrides(),
        ]
        .concat()
    }
}

/// The format of a printed debrief.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Markdown.
    Text,
    /// JSON with sorted keys.
    Json,
}

/// A script line whose command is invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Untypable {
    /// The line number, from 1.
    pub line: usize,
    /// The error message.
    pub text: String,
}

impl fmt::Display for Untypable {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.text)
    }
}

impl std::error::Error for Untypable {}

/// Plays the script and writes the debrief. `replay` is the command that opens a variant again.
pub(crate) fn execute(
    request: &Request,
    options: &Options,
    replay: Option<String>,
    trials: Option<Trials>,
) -> Result<Exit, Exit> {
    let set = options.overrides();
    let scenario = open_rehearsal(&request.source, request.seed, &set).map_err(refuse)?;
    let (lines, note) = match &request.script {
        Some(path) => read_script(path).map_err(refuse)?,
        None => (Vec::new(), None),
    };
    let file = open_debrief(request, scenario.files().iter().chain(&request.script))?;
    let mut session = Session::open(scenario, Memory::ForwardsOnly);
    session.set_mode(options.mode.unwrap_or_default());
    session.set_replay(replay);
    session.set_trials(trials);
    session.expect_failed_inspections();
    if note.is_some() {
        session.expect_saved_attempt();
    }
    let progress = supervise(&session.scenario().name, None);
    if let Err(problem) = play(&mut session, &lines) {
        drop(progress);
        return Err(refuse(format!("error: {problem}")));
    }
    let review = session
        .compared_debrief()
        .map(|it| summarized(it, &session));
    drop(progress);
    // The files that commands read are known only now.
    protect_inputs(request.debrief.as_deref(), [])?;
    for failure in session.attempt().failures.iter().flatten() {
        print_error(&format!("warning: {failure}"));
    }
    if let unplayed @ [first, ..] = &session.attempt().unplayed[..] {
        print_error(&format!(
            "note: the rehearsal ended before {} could run, from line {first}",
            count(unplayed.len() as u64, "script line")
        ));
    }
    for entry in session.command_log().entries() {
        if let Kind::Refused(why) = &entry.kind {
            print_error(&escaped(&format!(
                "warning: `{}` was refused: {why}",
                entry.line
            )));
        }
    }
    let published = review.map(|review| {
        let is_brief = !options.verbose && Destination::stdout().is_terminal();
        let text = match request.format {
            Format::Text => is_brief.then(|| Page::brief(&review)),
            Format::Json => Some(review.json()),
        };
        let markdown = review.markdown();
        print(text.as_ref().unwrap_or(&markdown), &markdown, file)
    });
    let published = published.ok_or_else(|| refuse("error: no incident to rehearse"))?;
    Ok(published.merge(exit_of(session.verdict())))
}

/// Opens the debrief file, if the request names one. It must not be one of `inputs`.
pub(crate) fn open_debrief<'a>(
    request: &Request,
    inputs: impl IntoIterator<Item = &'a PathBuf>,
) -> Result<Option<Destination>, Exit> {
    let file = request.debrief.as_deref();
    file.map(|_| open_output(file, inputs)).transpose()
}

/// Prints a review, and writes it to a file where one is named.
pub fn publish_review(review: &Debrief, file: Option<Destination>, format: Format) -> Exit {
    write(&review.markdown(), &review.json(), file, format)
}

/// [`publish_review`] for a terminal, which gets only the opening unless it `is_verbose`.
pub(crate) fn conclude(
    review: &Debrief,
    is_verbose: bool,
    file: Option<Destination>,
    format: Format,
) -> Exit {
    let text = match format {
        Format::Json => return publish_review(review, file, format),
        Format::Text if is_verbose => Page::of(review).plain(),
        Format::Text => Page::brief(review),
    };
    print(&text, &review.markdown(), file)
}

fn write(markdown: &str, json: &str, file: Option<Destination>, format: Format) -> Exit {
    match format {
        Format::Text => print(markdown, markdown, file),
        Format::Json => print(json, markdown, file),
    }
}

fn print(text: &str, markdown: &str, file: Option<Destination>) -> Exit {
    // The debrief is printed even if its file cannot be written.
    let written = file.map_or(Ok(()), |file| file.write(markdown));
    match written.and(Destination::stdout().write(text)) {
        Ok(()) => Exit::Held,
        Err(error) => unwritten(error),
    }
}

/// The lines of a script, and its result if it is a saved attempt.
fn read_script(path: &Path) -> Result<(Vec<ScriptLine>, Option<ResultNote>), String> {
    let shown = escaped(&path.display().to_string());
    let unreadable = |text: String| format!("error: {shown}: {text}");
    let text =
        input::read(path, FileKind::Script).map_err(|error| unreadable(error.to_string()))?;
    let lines = script::parse(&text).map_err(|problem| unreadable(problem.to_string()))?;
    Ok((lines, ResultNote::find(&text)))
}

/// The exit code for a verdict.
pub const fn exit_of(verdict: Verdict) -> Exit {
    match verdict {
        Verdict::Won { .. } => Exit::Held,
        Verdict::Lost { .. } | Verdict::UnderWay => Exit::Failed,
    }
}

/// Plays a script until the rehearsal is won or lost, or the run is over.
pub fn play(session: &mut Session, lines: &[ScriptLine]) -> Result<(), Untypable> {
    session.play(lines).map_err(|problem| Untypable {
        line: problem.line,
        text: problem.text,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_brief_debrief_has_the_unmet_goals_the_score_and_the_cause() {
        let source = Source::Embedded("missing-replica".to_owned());
        let scenario = open_rehearsal(&source, None, &[]).unwrap();
        let mut session = Session::open(scenario, Memory::ForwardsOnly);
        play(&mut session, &[]).unwrap();
        let review = summarized(session.debrief().unwrap(), &session);

        let brief = Page::brief(&review);
        for part in [
            "Lost: ",
            "Score: ",
            "- Goal not met: ",
            "Replicas",
            "Root cause: ",
        ] {
            assert!(brief.contains(part), "{brief}");
        }
        assert!(!brief.contains("Timeline") && review.markdown().contains("## Timeline"));
    }
}
