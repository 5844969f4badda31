//! Drives an incident rehearsal on the dashboard: runs its commands, announces finished actions,
//! and prepares the debrief.

use std::time::Duration;

use super::{Run, refused};
use crate::command::prompt::table::RehearsalCommand;
use crate::rehearsal::Verdict;
use crate::session::Session;
use crate::sim::time::SimTime;
use crate::tui::state::msg::Msg;
use crate::tui::state::msg::parts::RehearsalMsg;
use crate::tui::state::rehearsal::Rehearsing;

/// A debrief compares the attempt with other runs only if one takes less real time than this.
const COMPARISON_TIME_MAX: Duration = Duration::from_secs(10);

pub(super) fn command(session: &mut Session, command: RehearsalCommand) -> Msg {
    match session.rehearsal_command(command) {
        Ok(hint) if command == RehearsalCommand::Hint => Msg::Hinted(hint),
        Ok(reply) => Msg::Answered(Ok(reply)),
        Err(reason) => refused(reason),
    }
}

/// Announces finished actions and new alerts.
pub(super) fn announce_news(run: &mut Run) {
    let finished: Vec<_> = run.session.completions().collect();
    let news = finished.iter().skip(run.model.rehearsal.announced);
    let news: Vec<_> = news.map(|(at, text)| (*at, text.to_string())).collect();
    run.send(RehearsalMsg::Finished {
        news: news.iter().map(|(_, text)| text.clone()).collect(),
        total: finished.len(),
    });
    run.announce(&news);
}

/// Announces the news. After the verdict, asks for the diagnosis and shows the debrief.
pub(super) fn conclude(run: &mut Run) {
    announce_news(run);
    run.send(RehearsalMsg::AwaitDiagnosis);
    if run.model.rehearsal.stage != Rehearsing::UnderWay
        || run.session.verdict() == Verdict::UnderWay
        || run.session.awaits_diagnosis()
    {
        return;
    }
    let review = run.session.at_verdict().and_then(|then| {
        let is_quick = then.replay_time(then.end().since(SimTime::ZERO)) < COMPARISON_TIME_MAX;
        if is_quick || then.trials().is_some() {
            then.compared_debrief()
        } else {
            then.told_debrief()
        }
    });
    run.session.reveal();
    run.send(RehearsalMsg::Decided(review.map(Box::new)));
}
