//! Runs one line of the command grammar in a session: parses it, computes its reply and logs it.

use std::sync::Arc;

use super::Session;
use crate::command::tools::{ToolOutput, output};
use crate::command::{self, Problem, Reply, completed};
use crate::insight::observation::events::action;
use crate::os::interrupt;
use crate::rehearsal::log::{Entry, Kind};
use crate::secrets;
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::command::operation::meaning::Meaning;

impl Session {
    /// Runs one plain line of the command grammar.
    pub(crate) fn execute(&mut self, line: &str) -> Result<Reply, Problem> {
        // Finish this instant first, so that a replay applies the command in the same order.
        let _reached = self.advance_to(self.now(), u64::MAX);

        if let Some(expanded) = command::expand_set(line, &self.names)? {
            return self.execute(&expanded).map_err(|mut problem| {
                problem.range = 0..line.len();
                problem
            });
        }
        if let Some(reply) = self.session_command(line) {
            return reply;
        }

        self.follow_real_names();
        let invocation = command::parse_invocation(line, &self.names, &self.simulation)?;
        let bootstrap = invocation.bootstrap;
        let (operation, output) = match invocation.parsed {
            command::Parsed::Operation(operation, output) => (operation, output),
            command::Parsed::Query(query) => {
                self.record_read(line, query.meaning(self.simulation.config()));
                return output::run(&*query, bootstrap, line, &self.simulation)
                    .map_err(Problem::rejected);
            }
        };

        // The operation has no secrets or roles, so its rendering is safe to store and to replay.
        let line = if secrets::spans(line).is_empty() && !invocation.has_roles {
            line.to_owned()
        } else {
            command::render_operation(&operation, &self.names)
        };
        self.check_real(&operation, &line)?;
        self.prepare_for(&operation)
            .map_err(|error| Problem::unsupported(error.to_string(), 0..line.len()))?;
        self.run_operation(operation, output, bootstrap, &line)
            .map_err(Problem::rejected)
    }

    fn run_operation(
        &mut self,
        operation: Operation,
        output: Option<ToolOutput>,
        bootstrap: command::Bootstrap,
        line: &str,
    ) -> Result<Reply, Problem> {
        let reply = output::of_operation(&operation, output, bootstrap, line, &self.simulation);
        let reply = match (reply, operation.command().or(operation.burst())) {
            (Some(reply), _) if !self.undoes_pending_deploy(&operation) => reply,
            (_, Some(command)) => self.reply(command, line),
            (_, None) => Ok(Reply::confirmation(line.to_owned())),
        };
        interrupt::check().map_err(|it| Problem::new(it.to_string(), 0..line.len()))?;

        let meanings = operation.meanings(self.simulation.config());
        let is_read = !meanings.iter().any(Meaning::is_change);
        let kind = match &reply {
            Ok(_) if is_read => Kind::Read,
            Ok(_) => Kind::Change,
            Err(_) if output::fails_midway(&operation, &self.simulation) => Kind::Change,
            Err(problem) => Kind::Refused(problem.message.clone()),
        };

        let operation = Arc::new(operation);
        let entry = Entry {
            operation: (!matches!(kind, Kind::Refused(_))).then(|| Arc::clone(&operation)),
            // A read that fails still tells the operator something.
            meanings: if reply.is_ok() || is_read {
                meanings
            } else {
                Vec::new()
            },
            ..Entry::new(self.now(), line, kind)
        };
        if entry.kind != Kind::Change {
            self.record(entry);
            return reply;
        }

        let delayed = self.act(entry, &operation)?;
        if delayed.is_none()
            && let Some(tool) = operation.tool_producer()
        {
            self.await_tool(tool.index);
        }
        delayed.map_or(reply, |it| Ok(Reply::confirmation(it)))
    }

    /// The reply to a command that has no tool output of its own.
    fn reply(&self, command: &Command, line: &str) -> Result<Reply, Problem> {
        let simulation = &self.simulation;
        if matches!(command, Command::SetRate { .. } | Command::SetClient { .. }) {
            let earlier = self.journal()[..self.given]
                .iter()
                .filter_map(|it| it.operation.command());
            simulation
                .config()
                .check_buffer_limit(earlier.chain([command]))
                .map_err(|why| Problem::new(why, 0..line.len()))?;
        }

        match command {
            Command::Inquire(inquiry) => Ok(output::answer(inquiry, simulation).into()),
            Command::Follow { key, record } => {
                let trace = self.insight.follow(simulation, key, *record);
                trace
                    .map(Reply::from)
                    .map_err(|text| Problem::on_line(text, line))
            }
            // These print nothing on success.
            &Command::AddPartitions { topic, partitions } => simulation
                .check_growth(topic, partitions)
                .map(|()| Reply::default())
                .map_err(|text| output::refusal(&text, line)),
            Command::PlacePartitions { topic, replicas } => simulation
                .check_placement(*topic, replicas)
                .map(|()| Reply::default())
                .map_err(|text| output::refusal(&text, line)),
            _ => {
                let sentence = completed(command, simulation.config())
                    .or_else(|| action::words(command, simulation.config()))
                    .unwrap_or_else(|| line.to_owned());
                Ok(Reply::confirmation(sentence))
            }
        }
    }
}
