//! The `escalate` command of a rehearsal: asks another team to fix something, which takes time. In
//! an incident variant, the request must name the affected host, client or principal.

use crate::command::CommandProblem;
use crate::rehearsal::log::{Entry, Kind, Request};
use crate::rehearsal::operator::{self, ESCALATION, TEAMS};
use crate::rehearsal::subject::{Directory, Subject};
use crate::session::Session;
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::{Meaning, Target};
use crate::text::strings::{append, escaped};

impl Session {
    pub(in crate::session) fn escalations(&self) -> String {
        let usage = if self.playbook().variant > 0 {
            "TEAM SUBJECT, where the subject is one broker, rack, client or principal"
        } else {
            "TEAM"
        };
        let mut text = format!(
            "usage: escalate {usage}. A team takes time, and asking one that has nothing to fix \
             costs points.\n"
        );
        for team in TEAMS {
            let escalation = self.escalation_to(team);
            let status = match escalation.and_then(|it| it.completion.as_ref()) {
                Some((at, reply)) if *at <= self.now() => escaped(reply),
                Some(_) => "investigating".to_owned(),
                None => "not asked".to_owned(),
            };
            append(&mut text, format_args!("{team:12} {status}\n"));
        }
        text
    }

    /// The latest request to a team.
    fn escalation_to(&self, team: &str) -> Option<&Entry> {
        let mut past = self.command_log().until(self.now()).iter();
        past.rfind(|it| it.team() == Some(team))
    }

    /// Escalates to `team`. `words` are the arguments after the team's name.
    pub(in crate::session) fn escalate(
        &mut self,
        team: &str,
        words: &[&str],
        typed: &str,
    ) -> Result<String, CommandProblem> {
        let team = operator::team(team, typed)?;
        let mut line = format!("escalate {team}");
        self.check_called(&line)?;
        let subject = self.subject(team, words, typed).inspect_err(|problem| {
            let why = self.secrets().mask_error(&problem.message, typed);
            self.remember(&crate::secrets::masked(typed), Kind::Refused(why));
        })?;
        let about = subject.as_ref().map(|it| format!(" {}", it.name));
        let about = about.unwrap_or_default();
        line.push_str(&about);
        let past = self.command_log().until(self.now()).iter();
        let asked = past.filter(|it| it.team() == Some(team));
        let answered = asked.filter(|it| it.request != Some(Request::Misdirected));
        let escalations = self.spec.scenario.playbook.escalations.iter();
        let mut own = escalations.filter(|it| it.team == team);
        let is_repeated = answered.clone().any(|it| it.line == line);
        if is_repeated || answered.count() >= own.clone().count().max(1) {
            return Ok(format!("the {team} team has already been asked"));
        }
        let found = own.find(|it| it.covers(subject.as_ref()));
        let delay = found.map_or(ESCALATION, |it| it.delay);
        let reply = match (found, &subject) {
            (Some(found), _) => found.reply.clone(),
            (None, Some(subject)) => format!("We found nothing wrong with {}.", subject.name),
            (None, None) => "We found nothing wrong on our side.".to_owned(),
        };
        let operations = found.iter().flat_map(|it| &it.operations);
        let mut meaning = Meaning::change(Verb::Escalate).target(Target::Team(team));
        meaning.is_disruptive = found.is_none();
        self.submit(Entry {
            meanings: vec![meaning],
            request: subject.map(|_| found.map_or(Request::Misdirected, |_| Request::Correct)),
            scheduled: operations.map(|it| self.after(delay, it.clone())).collect(),
            completion: Some((self.now() + delay, format!("{team} team: {reply}"))),
            ..Entry::new(self.now(), &line, Kind::Change)
        })?;
        let about = escaped(&about);
        Ok(format!(
            "the {team} team is investigating{about} and will reply"
        ))
    }

    /// The subject of a request, or the team's reason for refusing it. `None` outside a variant.
    fn subject(
        &self,
        team: &str,
        words: &[&str],
        typed: &str,
    ) -> Result<Option<Subject>, CommandProblem> {
        if self.playbook().variant == 0 {
            return Ok(None);
        }
        if self
            .escalation_to(team)
            .is_some_and(|it| it.is_in_progress(self.now()))
        {
            let text = format!("the {team} team is still investigating; wait for its reply");
            return Err(CommandProblem::on_line(&text, typed));
        }
        let directory = Directory {
            names: &self.names,
            config: self.simulation.config(),
            environment: self.simulation.environment(),
            aliases: &self.spec.scenario.shell.hosts,
        };
        let question = || {
            let text = format!("the {team} team asks: which host, client or principal?");
            CommandProblem::on_line(&text, typed).hint(format!("usage: escalate {team} SUBJECT"))
        };
        let subject = directory.subject(words, typed)?;
        subject.ok_or_else(question).map(Some)
    }
}
