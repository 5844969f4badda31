//! Continues a runbook's run past its last line, and completes its report.

use super::report::{Incident, Played, Report, Status};
use super::run::{JUDGING, SETTLING};
use super::waiting::{self, Waiting};
use super::{Stage, harm, unproven};
use crate::os::Exit;
use crate::os::interrupt::{self, Interrupted};
use crate::rehearsal::handover::Handover;
use crate::rehearsal::{Rehearsal, Verdict};
use crate::runbook::Runbook;
use crate::session::Session;
use crate::session::until::Stride;
use crate::sim::time::{SimSpan, SimTime};

/// After the last command, a resolved incident has this long to meet its goals again.
const RECOVERY: SimSpan = SimSpan::from_seconds(120);

/// `report` has the lines that `session` has played, and how it began.
pub(super) fn complete(
    mut report: Report,
    runbook: &Runbook,
    mut session: Session,
    stage: &Stage,
) -> Result<Report, Exit> {
    let scenario = &stage.scenario;
    let is_incident = !scenario.playbook.victory.is_empty();
    if is_incident {
        await_lasting_verdict(&mut session)?;
    } else {
        let mut waits = waiting::AFTER_MAINTENANCE.iter();
        waits.try_for_each(|it| session.wait_until(it))?;
    }

    let races = unproven::racing_groups(&session);
    for wait in [&waiting::NEW_PARTITIONS, &waiting::BACKLOGS] {
        let latest = session.now() + wait.limit;
        session.advance_until(JUDGING, latest, Stride::Every(SETTLING), &wait.until)?;
    }

    let handover = session
        .survey()
        .map(|it| session.handover(&it))
        .unwrap_or_default();
    interrupt::check()?;
    report.incident = is_incident.then(|| judge(&session, &report.lines, &handover));
    review(&mut session, &mut report.lines, &handover);
    let doubts = unproven::findings(&session, &report.lines, &handover, &races);
    let mode = format!("{:?}", session.mode()).to_lowercase();
    let (effects, mut findings) = harm::effects(session, stage, &report.lines, &handover)?;
    findings.extend(doubts);

    let mut report = Report {
        format: 1,
        runbook: runbook.path.display().to_string(),
        scenario: scenario.name.clone(),
        title: scenario.title.clone(),
        seed: scenario.config.seed,
        mode,
        handover,
        effects,
        ..report
    };
    report.decide(findings);
    Ok(report)
}

/// Waits for the verdict. Commands after a victory must leave its goals met.
fn await_verdict(session: &mut Session) -> Result<(), Interrupted> {
    session.wait_until(&waiting::OWN_ACTIONS)?;
    let has_recovered = session.rehearsal().and_then(Rehearsal::recovery).is_some();
    if has_recovered || session.verdict() != Verdict::UnderWay {
        session.pass(SETTLING)?;
        session.wait_for(session.now() + RECOVERY, |it| {
            it.rehearsal()
                .is_some_and(|it| it.unmet_goals().next().is_none())
        })?;
    }
    session.wait_for(SimTime::NEVER, |it| it.verdict() != Verdict::UnderWay)?;
    if session.end() <= session.now() {
        session.finish();
    }
    Ok(())
}

/// A restart hides a broker's fault only until that broker gets its leaders back.
fn await_lasting_verdict(session: &mut Session) -> Result<(), Interrupted> {
    await_verdict(session)?;

    let survey = session.survey();
    let has_fault = survey.is_some_and(|it| it.handover(&[]).has_open_fault());
    if session.is_won() && has_fault && !(waiting::PREFERRED_LEADERS.until)(session) {
        session.wait_until(&waiting::PREFERRED_LEADERS)?;
        await_verdict(session)?;
    }
    Ok(())
}

/// Masks each line, and gives it its row of the handover.
fn review(session: &mut Session, lines: &mut [Played], handover: &Handover) {
    let secrets = session.secrets().clone();
    for line in lines {
        // A later command may have shown that an earlier value is a credential.
        let texts = [&mut line.command, &mut line.output].into_iter();
        for text in texts
            .chain(&mut line.message)
            .chain(&mut line.discarded)
            .chain(&mut line.section)
            .chain(&mut line.flags)
        {
            *text = secrets.mask(text);
        }
        let mistake = handover
            .rows()
            .iter()
            .find(|row| row.standing.points() > 0 && line.has_any(&row.entries));
        line.mistake = mistake.map(|it| it.standing);
        let entries = &session.command_log().entries()[line.actions.clone()];
        line.is_needless_disruption = line.mistake.is_some()
            && entries
                .iter()
                .flat_map(|it| &it.meanings)
                .any(|it| it.is_disruptive);
    }
}

fn judge(session: &Session, lines: &[Played], handover: &Handover) -> Incident {
    let loss = handover.loss();
    let deadline = session
        .rehearsal()
        .map_or(session.end(), Rehearsal::deadline);
    let unmet = session
        .rehearsal()
        .into_iter()
        .flat_map(Rehearsal::unmet_goals);
    let unmet_goals: Vec<_> = unmet.map(str::to_owned).collect();
    let recovery = session.rehearsal().and_then(Rehearsal::recovery);
    let (since, text) = match recovery.map(|it| it.since) {
        _ if loss.is_some() => (
            None,
            format!("not resolved: {}", loss.as_deref().unwrap_or_default()),
        ),
        Some(since) if unmet_goals.is_empty() => (
            Some(since),
            format!("resolved at {since}; the deadline was {deadline}"),
        ),

        Some(since) => (
            None,
            format!("resolved at {since}, but broken again afterwards"),
        ),
        _ if unmet_goals.is_empty() => (
            None,
            format!("resolved only after the deadline of {deadline}"),
        ),
        _ => (
            None,
            format!("not resolved as played, by the deadline of {deadline}"),
        ),
    };
    let unplayed = lines.iter().find(|it| it.may_hide_change());
    let undecided = unplayed
        .filter(|_| since.is_none() && loss.is_none())
        .map(|line| match line.status {
            Status::Unsupported => format!("line {} is unsupported", line.line),
            _ => format!("line {} needs a value", line.line),
        })
        .map(|it| it + ", and might resolve it");
    Incident {
        undecided,
        is_resolved: since.is_some(),
        text,
        resolved_seconds: since.map(SimTime::as_seconds),
        deadline_seconds: deadline.as_seconds(),
        unmet_goals,
    }
}
