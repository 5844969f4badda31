//! Plays a script against an incident without the dashboard, and writes the debrief.

use std::path::Path;

use super::{Format, RehearseArgs, publish};
use crate::app::placement::setting::Arranged;
use crate::app::refuse;
use crate::insight::observation::events::message::count;
use crate::os::input::{self, FileKind};
use crate::os::output::Destination;
use crate::os::progress::supervise;
use crate::os::{Exit, print_error, protect_inputs};
use crate::rehearsal::Verdict;
use crate::rehearsal::debrief::page::Page;
use crate::rehearsal::log::Kind;
use crate::rehearsal::result_note::ResultNote;
use crate::rehearsal::script::{self, ScriptLine};
use crate::session::{Memory, Session};
use crate::text::strings::escaped;

/// Plays the script and writes the debrief. `replay` is the command that opens a variant again.
pub(super) fn run(
    args: &RehearseArgs,
    seed: Option<u64>,
    replay: Option<String>,
    arranged: Arranged,
) -> Result<Exit, Exit> {
    let set = args.overrides();
    let scenario = arranged.open(seed, &set).map_err(refuse)?;
    let (lines, note) = match &args.script {
        Some(path) => read_script(path).map_err(refuse)?,
        None => (Vec::new(), None),
    };
    let file = args.open_debrief(scenario.files().iter().chain(&args.script))?;
    let mut session = Session::open(scenario, Memory::ForwardsOnly);
    session.set_mode(args.mode.unwrap_or_default());
    session.keep_forks();
    session.set_replay(replay);
    session.set_trials(arranged.trials);
    session.expect_failed_inspections();
    if note.is_some() {
        session.expect_saved_attempt();
    }
    let progress = supervise(&session.scenario().name, None);
    if let Err(problem) = session.play(&lines) {
        drop(progress);
        return Err(refuse(format!("error: {problem}")));
    }
    let debrief = session.compared_debrief();
    drop(progress);
    // The files that commands read are known only now.
    protect_inputs(args.debrief.as_deref(), [])?;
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
    let published = debrief.map(|debrief| {
        let is_brief = !args.verbose && Destination::stdout().is_terminal();
        let text = match args.format {
            Format::Text => is_brief.then(|| Page::brief(&debrief)),
            Format::Json => Some(debrief.json()),
        };
        let markdown = debrief.markdown();
        publish(text.as_ref().unwrap_or(&markdown), &markdown, file)
    });
    let published = published.ok_or_else(|| refuse("error: no incident to rehearse"))?;
    Ok(published.merge(exit_of(session.verdict())))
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
const fn exit_of(verdict: Verdict) -> Exit {
    match verdict {
        Verdict::Won { .. } => Exit::Held,
        Verdict::Lost { .. } | Verdict::UnderWay => Exit::Failed,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::placement::open_rehearsal;
    use crate::scenario::Source;

    #[test]
    fn the_brief_debrief_has_the_unmet_goals_the_score_and_the_cause() {
        let source = Source::Embedded("missing-replica".to_owned());
        let scenario = open_rehearsal(&source, None, &[]).unwrap();
        let mut session = Session::open(scenario, Memory::ForwardsOnly);
        session.play(&[]).unwrap();
        let debrief = session.told_debrief().unwrap();

        let brief = Page::brief(&debrief);
        for part in [
            "Lost: ",
            "Score: ",
            "- Goal not met: ",
            "Replicas",
            "Root cause: ",
        ] {
            assert!(brief.contains(part), "{brief}");
        }
        assert!(!brief.contains("Timeline") && debrief.markdown().contains("## Timeline"));
    }
}
