//! The `escalate` command of a rehearsal: asks another team to fix something, which takes time. In
//! an incident variant, the request must name the affected host, client or principal.

use crate::command::{self, Problem};
use crate::rehearsal::handover::{Impact, Property, Survey};
use crate::rehearsal::log::{Entry, Kind, Request};
use crate::rehearsal::operator::{self, ESCALATION, TEAMS};
use crate::rehearsal::playbook::Escalation;
use crate::rehearsal::subject::{Directory, EXAMPLES, Subject};
use crate::session::Session;
use crate::sim::command::operation::meaning::{Meaning, Target};
use crate::sim::command::operation::{Operation, Verb};
use crate::sim::time::SimSpan;
use crate::text::strings::{abridged, append, escaped};

const REPAIRED: &str = "There was a fault, but it has been repaired.";
/// How long after its repair a team looks at the result.
const REPAIR_CHECK: SimSpan = SimSpan::from_seconds(15);

/// What a team says and does.
struct Response {
    delay: SimSpan,
    reply: String,
    operations: Vec<Operation>,
    /// Whether the team had reason to be asked.
    is_concerned: bool,
}

impl Response {
    const fn words(reply: String) -> Self {
        Self {
            delay: ESCALATION,
            reply,
            operations: Vec::new(),
            is_concerned: true,
        }
    }
}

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
            let status = match escalation.and_then(|it| self.command_log().completion(it)) {
                Some((at, reply)) if at <= self.now() => escaped(&reply),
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
    ) -> Result<String, Problem> {
        let team = operator::team(team, typed)?;
        let mut line = format!("escalate {team}");
        self.check_called(&line)?;
        let named = self.directory().subjects(words).into_iter().next();
        // Only a variant requires a subject.
        let subject = named.clone().filter(|_| self.playbook().variant > 0);
        if named.is_none() && self.playbook().variant > 0 {
            let question = format!("the {team} team asks: which host, client or principal?");
            self.remember(
                &crate::secrets::masked(typed),
                Kind::Refused(question.clone()),
            );
            return Err(Problem::on_line(question, typed).hint(EXAMPLES));
        }
        let about = subject.as_ref().map(|it| format!(" {}", it.name));
        let about = about.unwrap_or_default();
        line.push_str(&about);
        let survey = self.survey();
        let written = self
            .playbook()
            .escalations
            .iter()
            .find(|it| it.team == team && it.covers(subject.as_ref()));
        let response = match written {
            Some(it) => written_response(it, survey.as_ref()),
            None => self.derived_response(team, named.as_ref(), survey.as_ref()),
        };
        let reply = format!("{team} team: {}", response.reply);
        let mut asked = self.command_log().until(self.now()).iter().filter(|it| {
            it.team() == Some(team)
                && (it.request != Some(Request::Misdirected) || it.is_in_progress(self.now()))
        });
        if asked.any(|it| {
            (it.line == line && (written.is_some() || it.is_in_progress(self.now())))
                || it
                    .completion
                    .as_ref()
                    .is_some_and(|(_, earlier)| *earlier == reply)
        }) {
            return Ok(format!("the {team} team has already been asked"));
        }
        let mut meaning = Meaning::change(Verb::Escalate).target(Target::Team(team));
        meaning.is_disruptive = !response.is_concerned;
        let entry = Entry {
            impact: survey
                .map(|it| self.team_impact(team, named.as_ref(), &response, &it))
                .unwrap_or_default(),
            meanings: vec![meaning],
            request: subject.map(|_| {
                if response.is_concerned {
                    Request::Correct
                } else {
                    Request::Misdirected
                }
            }),
            scheduled: response
                .operations
                .iter()
                .map(|it| self.after(response.delay, it.clone()))
                .collect(),
            completion: Some((self.now() + response.delay, reply)),
            ..Entry::new(self.now(), &line, Kind::Change)
        };

        self.submit(entry)?;
        let about = escaped(&about);
        Ok(format!(
            "the {team} team is investigating{about} and will reply"
        ))
    }

    /// A team takes over the faults that it repairs, and those that it owns.
    fn team_impact(
        &self,
        team: &str,
        subject: Option<&Subject>,
        response: &Response,
        survey: &Survey<'_>,
    ) -> Impact {
        let mut impact = survey.impact(response.operations.iter().flat_map(|it| &it.commands));
        let mut faults = survey.faults();
        faults.retain(|fault| {
            impact.changes().any(|it| it.property == *fault) || self.owns(team, subject, fault)
        });
        impact.reported = faults;
        impact
    }

    /// Whether a property is the team's, and applies to the subject if there is one.
    fn owns(&self, team: &str, subject: Option<&Subject>, property: &Property) -> bool {
        property.owner() == team
            && subject.is_none_or(|it| it.includes_any(&property.hosts(&self.simulation)))
    }

    /// The response of a team for which the incident has no `[[escalation]]`.
    fn derived_response(
        &self,
        team: &str,
        subject: Option<&Subject>,
        survey: Option<&Survey<'_>>,
    ) -> Response {
        let found = survey.and_then(|it| self.findings(team, subject, it));
        let response = found.unwrap_or_else(|| Response {
            is_concerned: false,
            ..Response::words(match subject {
                Some(it) => format!("We found nothing wrong with {}.", it.name),
                None => "We found nothing wrong on our side.".to_owned(),
            })
        });
        let Some(survey) = survey else {
            return response;
        };

        // A team does not undo what the operator has done, but it sees it.
        let is_owned = |it: &Property| self.owns(team, subject, it);
        let own = survey.operators_faults().into_iter().filter(is_owned);
        let own: Vec<_> = own.map(|it| survey.describe(&it)).collect();
        let seen = format!("We have left what your commands did: {}.", abridged(&own));
        let reply = match (own.is_empty(), survey.faults().iter().any(is_owned)) {
            (true, _) => response.reply,
            (false, true) => format!("{} {seen}", response.reply),
            (false, false) => seen,
        };
        Response { reply, ..response }
    }

    /// An owner repairs its open faults if it can, and otherwise confirms its part in the incident.
    fn findings(
        &self,
        team: &str,
        subject: Option<&Subject>,
        survey: &Survey<'_>,
    ) -> Option<Response> {
        let [faults, involved] = [survey.faults(), survey.involved()].map(|mut all| {
            all.retain(|it| self.owns(team, subject, it));
            all
        });
        if !faults.is_empty() {
            let repairs = faults
                .iter()
                .filter_map(|it| command::parse_operation(&survey.repair(it)?, &self.names).ok());
            let operations: Vec<_> = repairs.collect();
            let found: Vec<_> = faults.iter().map(|it| survey.describe(it)).collect();
            let result = match self.repaired_by(&operations, &faults) {
                _ if operations.is_empty() => "We cannot repair that from here",
                0 => "We tried to repair that, but it has not worked so far",
                repaired if repaired < faults.len() => "We could repair only a part of that",
                _ => "We have repaired that",
            };
            return Some(Response {
                operations,
                ..Response::words(format!("Confirmed: {}. {result}.", abridged(&found)))
            });
        }
        if involved.iter().any(|it| survey.is_repaired(it)) {
            return Some(Response::words(REPAIRED.to_owned()));
        }
        let mut affected = survey.affected_hosts();
        // A topic stands for its clients, but has an owner of its own.
        let topic = subject
            .and_then(|it| self.names.topic(&it.name))
            .map(Property::Partitions);
        affected.retain(|&host| {
            topic
                .iter()
                .chain([&Property::Process(host)])
                .any(|it| it.owner() == team)
        });
        let paged = self.rehearsal()?.paged_hosts_of(team);
        let is_affected = !involved.is_empty()
            || subject.map_or(!paged.is_empty(), |it| {
                it.includes_any(&[affected, paged.clone()].concat())
            });
        let name = subject.map_or("our side", |it| &it.name);
        is_affected.then(|| {
            Response::words(format!(
                "We can see that {name} is involved, but have no repair to offer."
            ))
        })
    }

    /// How many of these faults are gone in a copy of the run, shortly after a team's operations.
    fn repaired_by(&self, operations: &[Operation], faults: &[Property]) -> usize {
        if operations.is_empty() {
            return 0;
        }

        let mut copy = self.clone();
        copy.reduce_to_trial();
        let scheduled = operations
            .iter()
            .map(|it| self.after(ESCALATION, it.clone()));
        let entry = Entry {
            scheduled: scheduled.collect(),
            ..Entry::new(self.now(), "", Kind::Change)
        };
        // The caller meets the same end of the run, or the same interruption.
        let _submitted = copy.submit(entry);
        let _reached = copy.run_to("asking the team", self.now() + ESCALATION + REPAIR_CHECK);

        let survey = copy.survey();
        let is_restored =
            |fault: &&Property| survey.as_ref().is_some_and(|it| it.is_restored(fault));
        faults.iter().filter(is_restored).count()
    }

    fn directory(&self) -> Directory<'_> {
        Directory {
            names: &self.names,
            config: self.simulation.config(),
            aliases: &self.spec.scenario.shell.hosts,
        }
    }
}

/// The response of an `[[escalation]]`, unless its repair has been made already.
fn written_response(escalation: &Escalation, survey: Option<&Survey<'_>>) -> Response {
    if survey.is_some_and(|it| it.has_repaired(&escalation.operations)) {
        return Response::words(REPAIRED.to_owned());
    }
    Response {
        delay: escalation.delay,
        operations: escalation.operations.clone(),
        ..Response::words(escalation.reply.clone())
    }
}
