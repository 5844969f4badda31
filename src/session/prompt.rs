//! Runs the prompt words that belong to the session rather than to a front end, so that they also
//! work in scripts: `wait`, `query`, `logs`, and the commands of a rehearsal.

use super::Session;
use super::live::TIME_IS_REAL;
use crate::command::prompt::table::{RehearsalCommand, SessionCommand};
use crate::command::prompt::{self, Mode};
use crate::command::{Problem, Reply};
use crate::sim::command::operation::Verb;
use crate::sim::command::operation::meaning::Meaning;

impl Session {
    /// Runs an expanded command if it is a [`SessionCommand`], and returns its output.
    pub(super) fn session_command(&mut self, line: &str) -> Option<Result<Reply, Problem>> {
        let mode = self.rehearsal.as_ref().map(|_| Mode::Rehearsal);
        let command = prompt::parse_session_command(line, &self.names, mode.as_slice())?;
        Some(command.and_then(|command| self.run_command(command, line)))
    }

    fn run_command(&mut self, command: SessionCommand, line: &str) -> Result<Reply, Problem> {
        Ok(match command {
            SessionCommand::Wait(_) if self.is_live() => {
                return Err(Problem::on_line(TIME_IS_REAL, line));
            }
            SessionCommand::Wait(span) => self.wait(span),
            SessionCommand::Query(query) => {
                let output = self.query(&query, line)?;
                self.record_read(line, Meaning::read(Verb::Query));
                output.into()
            }
            SessionCommand::Logs(logs) => self.read_logs(&logs).into(),
            SessionCommand::Escalate(words) => match &borrowed(&words)[..] {
                [] => self.escalations().into(),
                [team, subject @ ..] => Reply::confirmation(self.escalate(team, subject, line)?),
            },
            SessionCommand::Diagnose(words) if words.is_empty() => self.causes_table().into(),
            SessionCommand::Diagnose(words) => {
                Reply::confirmation(self.diagnose(&borrowed(&words), line)?)
            }
        })
    }

    /// Runs `ack`, `hint` or `give-up`, and returns the reply or the reason that nothing happened.
    pub(crate) fn rehearsal_command(
        &mut self,
        command: RehearsalCommand,
    ) -> Result<String, &'static str> {
        match command {
            RehearsalCommand::Acknowledge => match &self.acknowledge_all()[..] {
                [] => Err("no alert is firing"),
                firing => Ok(format!("acknowledged: {}", firing.join(", "))),
            },
            RehearsalCommand::Hint => self.take_hint().ok_or("no hint available"),
            RehearsalCommand::GiveUp if self.maintenance().is_some() => {
                Err("there is no incident; quit to get the verdict")
            }
            RehearsalCommand::GiveUp => {
                if self.awaits_diagnosis() {
                    self.reveal();
                }
                self.give_up();
                Ok("given up".to_owned())
            }
        }
    }
}

fn borrowed(words: &[String]) -> Vec<&str> {
    words.iter().map(String::as_str).collect()
}
