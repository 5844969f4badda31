//! Opens a rehearsal for `kdrill record`, and checks that a saved attempt has its result again.

use std::path::Path;

use super::RecordArgs;
use crate::app::placement::{begin, own_cluster, replay_command};
use crate::compact::Sort;
use crate::os::input::{self, FileKind};
use crate::os::{Exit, print_error};
use crate::recording::journal::Journal;
use crate::rehearsal::Mode;
use crate::rehearsal::result_note::ResultNote;
use crate::rehearsal::script::{self, Moment};
use crate::scenario::select;
use crate::session::Session;
use crate::text::strings::escaped;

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
pub(super) fn begin_rehearsal(args: &RecordArgs, mode: Mode) -> Result<Session, String> {
    let seed = args.seed;
    let set = &args.overrides().set;
    let cluster = &args.cluster;
    let setting = cluster.setting(seed, set);
    let arranged = own_cluster::arrange(&select::one(&args.scenario)?, setting)?;
    let scenario = arranged.open(seed, set)?;
    let mut session = begin(&scenario, Some(mode))?;
    let mut arguments = setting.arguments(&args.scenario.display().to_string(), &arranged);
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

/// Opens the rehearsal with the commands of the script at `path`.
pub(super) fn open(args: &RecordArgs, path: &Path) -> Result<Replay, String> {
    let invalid = |text: String| escaped(&format!("error: {}: {text}", path.display()));
    let text = input::read(path, FileKind::Script).map_err(|it| input::unreadable(path, &it))?;
    let lines = script::parse(&text).map_err(|it| invalid(it.to_string()))?;
    let mut session = begin_rehearsal(args, Mode::Operator)?;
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

#[cfg(test)]
mod tests;
