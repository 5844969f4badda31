//! Saves an operator's rehearsal attempt as a script, and loads such a script for `kdrill record`
//! to replay.

use std::path::{Path, PathBuf};

use super::journal::Journal;
use super::request::Request;
use crate::app::placement::{ClusterOptions, begin, open_rehearsal, own_cluster, replay_command};
use crate::compact::Sort;
use crate::os::input::{self, FileKind};
use crate::os::output::Destination;
use crate::os::{Exit, home, print_error};
use crate::rehearsal::Mode;
use crate::rehearsal::debrief::Debrief;
use crate::rehearsal::result_note::ResultNote;
use crate::rehearsal::script::{self, Moment};
use crate::scenario::select;
use crate::session::Session;
use crate::text::strings::escaped;

/// The attempt that `--script` names.
#[derive(Clone, Debug)]
pub(crate) struct Attempt {
    pub(crate) script: PathBuf,
}

/// Saves an operator-mode attempt in the state directory, and returns a message with the command
/// that records it.
/// `incident` has the arguments that select the incident, such as `slow-acks --variant 3`.
pub(crate) fn save(session: &Session, review: &Debrief, incident: &str) -> Option<String> {
    let folder = home::state_folder().filter(|_| session.mode() == Mode::Operator)?;
    let file = folder.join("last-attempt.txt");
    let path = file.display().to_string();
    let command = escaped(&format!(
        "kdrill record {incident} --script {} -o attempt.cast",
        shell_words::quote(&path)
    ));
    let text = format!("# {command}\n{}", session.attempt_script(review));
    // A folder that cannot be created fails the write.
    let _created = std::fs::create_dir_all(&folder);
    Some(
        match Destination::file(&file).and_then(|it| it.write(&text)) {
            Ok(()) => format!("To record this rehearsal for a review: {command}"),
            Err(error) => format!("warning: {error}"),
        },
    )
}

/// Fails, with a message, unless the recording has the result that the saved attempt notes.
pub(super) fn compare(noted: &ResultNote, recorded: Option<&ResultNote>) -> Exit {
    let shown = match recorded {
        Some(result) if noted.is_met_by(result) => return Exit::Held,
        Some(result) => result.to_string(),
        None => "no verdict".to_owned(),
    };
    print_error(&format!(
        "error: the recording differs from the saved rehearsal\n  \
         saved:    {}\n  \
         recorded: {shown}\n\n\
         check that the incident's arguments and kdrill's version are the same,\n\
         and that no command needs a masked value or a runbook's file",
        escaped(&noted.to_string())
    ));
    Exit::Failed
}

/// The incident as `kdrill rehearse` begins it.
pub(super) fn begin_rehearsal(
    request: &Request,
    cluster: &ClusterOptions,
    mode: Mode,
) -> Result<Session, String> {
    let seed = request.overrides.seed;
    let set = &request.overrides.set;
    let setting = cluster.setting(seed, set);
    let arranged = own_cluster::arrange(&select::one(&request.scenario)?, setting)?;
    let scenario = open_rehearsal(&arranged.source, seed, set)?;
    let mut session = begin(&scenario, Some(mode))?;
    let mut arguments = setting.arguments(&request.scenario.display().to_string(), &arranged);
    if cluster.variant == Some(0) {
        arguments += " --variant 0";
    }
    session.set_replay(Some(replay_command(&arguments)));
    session.set_trials(arranged.trials);
    Ok(session)
}

/// A run that is ready to be recorded.
pub(super) struct Replay {
    /// For an attempt, at the time at which the operator is first paged.
    pub(super) session: Session,
    /// The script's lines in order of time.
    pub(super) journal: Journal,
    /// The result of a saved attempt; other scripts have none.
    pub(super) note: Option<ResultNote>,
}

impl Attempt {
    pub(super) fn open(
        &self,
        request: &Request,
        cluster: &ClusterOptions,
    ) -> Result<Replay, String> {
        let path: &Path = &self.script;
        let invalid = |text: String| escaped(&format!("error: {}: {text}", path.display()));
        let text =
            input::read(path, FileKind::Script).map_err(|it| input::unreadable(path, &it))?;
        let lines = script::parse(&text).map_err(|it| invalid(it.to_string()))?;
        let mut session = begin_rehearsal(request, cluster, Mode::Operator)?;
        let page = session.now();
        let mut timed = Vec::new();
        for line in lines {
            let at = match line.when {
                Moment::At(at) if at < page => {
                    return Err(invalid(format!(
                        "line {}: the first page comes later, at {page}",
                        line.number
                    )));
                }
                Moment::At(at) => at,
                Moment::AfterPage(span) => page + span,
            };
            timed.push((at, line.command));
        }
        timed.stable_sort_by_key(|it| it.0);
        let note = ResultNote::find(&text);
        if note.is_some() {
            session.expect_saved_attempt();
        }
        for (at, command) in &timed {
            session.expect_line(*at, command);
        }
        Ok(Replay {
            session,
            journal: timed.into(),
            note,
        })
    }
}

#[cfg(test)]
mod tests;
