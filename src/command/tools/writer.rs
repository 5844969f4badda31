//! Shared code of the producing CLI tools (console producer, perf test, `kcat -P`): builds their
//! client, and predicts their output with a trial run.
//!
//! A tool's producer runs in the simulation like any other. Because a command returns at once, its
//! output comes from a copy of the simulation that runs until the producer exits.

use std::sync::Arc;

use super::topics::create::flaw;
use super::{console_producer, kcat, perf_test};
use crate::command::faults::PERMANENT;
use crate::command::parse::{Parsed, Resolver};
use crate::command::problem::Problem;
use crate::command::reply::Reply;
use crate::command::units::show_duration;
use crate::compact::SortedMap;
use crate::kafka::config::catalog::Component;
use crate::kafka::config::{java, rdkafka};
use crate::kafka::rdkafka_version::RdkafkaVersion;
use crate::kafka::version::KafkaVersion;
use crate::os::interrupt::{self, Status};
use crate::sim::command::Command;
use crate::sim::command::operation::Operation;
use crate::sim::command::tool::{Report, ToolProducer};
use crate::sim::config::{
    Call, ClientConfig, LoadConfig, PRODUCERS_MAX, ScriptRecord, ScriptStep, TOPICS_MAX,
};
use crate::sim::fact::event_batch::EventBatch;
use crate::sim::fact::{Acknowledged, ErrorClass, Exception, Fact, Flow};
use crate::sim::ids::{ProducerIndex, TopicIndex};
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::{Progress, Simulation};
use crate::text::strings::escaped;

/// The maximum number of simulation events in a trial run.
const EVENTS_MAX: u64 = 2_000_000;
const SLICE: SimSpan = SimSpan::from_millis(50);
/// A trial run ends after this long: beyond librdkafka's default `message.timeout.ms`.
const TRIAL_MAX: SimSpan = SimSpan::from_seconds(310);
/// The time limit of a trial run once generated records have been acknowledged.
const WORKING_TRIAL_MAX: SimSpan = SimSpan::from_seconds(60);
/// A tool that runs longer than this goes on in the background.
pub(crate) const FOREGROUND_MAX: SimSpan = SimSpan::from_seconds(1);

pub(super) enum Records {
    Listed(Vec<ScriptRecord>),
    Generated(Box<LoadConfig>),
}

impl Resolver<'_> {
    /// The index that a topic has, or will get.
    pub(super) fn topic_to_write(&self, name: &str) -> Result<TopicIndex, Problem> {
        if let Some(topic) = self.names.topic(name) {
            return Ok(topic);
        }
        let count = self.names.topics().count();
        let range = self.place.of(name);
        match flaw(name) {
            Some(flaw) => Err(Problem::new(
                format!("Topic name is invalid: {flaw}"),
                range,
            )),
            None if count >= TOPICS_MAX => {
                let message = format!("too many topics (limit: {TOPICS_MAX})");
                Err(Problem::unsupported(message, range))
            }
            None => Ok(TopicIndex(count as u16)),
        }
    }

    pub(super) fn produce(
        &self,
        report: Report,
        topic: &str,
        properties: SortedMap<String, String>,
        records: Records,
    ) -> Result<Parsed, Problem> {
        let count = self.names.producers().count();
        if count >= PRODUCERS_MAX {
            let message = format!("too many producers (limit: {PRODUCERS_MAX})");
            return Err(Problem::unsupported(message, 0..self.place.end));
        }
        let given: Vec<_> = properties.into_iter().collect();
        let (name, last) = match report {
            Report::Console => ("console-producer", Call::Close(None)),
            Report::Kcat => ("kcat", Call::Flush),
            Report::Performance { .. } => ("perf-producer", Call::Close(None)),
        };
        let (load, calls) = match records {
            Records::Generated(load) => (Some(*load), Vec::new()),
            Records::Listed(records) => {
                let sends = records.into_iter().map(Call::Produce);
                (None, sends.chain([last, Call::Exit]).collect())
            }
        };
        let step = |call| ScriptStep {
            at: SimTime::ZERO,
            call,
            text: name.to_owned(),
        };
        let tool = ToolProducer {
            index: ProducerIndex(count as u16),
            name,
            topic: (self.topic_to_write(topic)?, topic.to_owned()),
            client: self.tool_client(report, &given)?,
            given,
            load,
            script: calls.into_iter().map(step).collect(),
            report,
        };
        self.operation(vec![Command::Produce(Box::new(tool))], PERMANENT)
    }

    fn tool_client(
        &self,
        report: Report,
        given: &[(String, String)],
    ) -> Result<ClientConfig, Problem> {
        let problem = |message: String| Problem::new(message, 0..self.place.end);
        for (key, _) in given {
            if key == "transactional.id" {
                let message = "transactions of command-line producers are not simulated";
                return Err(Problem::unsupported(message, 0..self.place.end));
            }
            // The Java client would ignore it, but its value may be a secret.
            if report != Report::Kcat && !Component::Producer.accepts(key) {
                return Err(problem(format!("unknown producer property `{key}`")));
            }
        }
        let client = if report == Report::Kcat {
            let valid = rdkafka::validate(RdkafkaVersion::DEFAULT, given);
            valid.map(|(settings, _)| ClientConfig::Rdkafka(Box::new(settings)))
        } else {
            let valid = java::validate(KafkaVersion::DEFAULT, given);
            valid.map(|(settings, _)| ClientConfig::Java(Arc::new(settings)))
        };
        client.map_err(|refusals| {
            let texts = refusals
                .iter()
                .map(|it| format!("{}: {}", it.error.name(), it.text));
            problem(texts.collect::<Vec<_>>().join("; "))
        })
    }
}

/// Records that ended in the same error.
pub(super) struct Failure {
    pub(super) records: u64,
    /// Their positions in the script; empty for generated records.
    pub(super) calls: Vec<usize>,
    pub(super) exception: Arc<Exception>,
}

/// The predicted outcome of a tool's producer, assuming that no further command is typed.
pub(super) struct Trial {
    name: String,
    pub(super) started: SimTime,
    pub(super) ended: SimTime,
    pub(super) has_exited: bool,
    pub(super) acknowledged: Vec<Acknowledged>,
    pub(super) failures: Vec<Failure>,
}

pub(super) fn output(
    operation: &Operation,
    tool: &ToolProducer,
    simulation: &Simulation,
) -> Result<Reply, String> {
    let trial = Trial::run(operation, tool, simulation)?;
    let mut reply = match tool.report {
        Report::Console => console_producer::report(tool, &trial).into(),
        Report::Kcat => Reply {
            status: u8::from(!trial.failures.is_empty()),
            ..kcat::report(&trial).into()
        },
        Report::Performance { interval, .. } => perf_test::report(tool, &trial, interval),
    };
    if matches!(tool.report, Report::Performance { prints_metrics, .. } if prints_metrics) {
        reply.stderr += "# kdrill: --print-metrics is not simulated\n";
    }
    let took = trial.ended.since(trial.started);
    let took_text = show_duration(SimSpan::from_millis(took.as_millis()));
    let note = if !trial.has_exited {
        let name = &trial.name;
        format!("# kdrill: still running after {took_text}; `producer crash {name}` stops it\n")
    } else if took > FOREGROUND_MAX {
        format!(
            "# kdrill: runs for {took_text} in the background; later commands can change this\n"
        )
    } else {
        String::new()
    };
    reply.stderr += &note;
    Ok(reply)
}

impl Trial {
    fn run(
        operation: &Operation,
        tool: &ToolProducer,
        simulation: &Simulation,
    ) -> Result<Self, String> {
        let mut ahead = simulation.clone();
        let mut output = EventBatch::default();
        let started = ahead.now();
        ahead.enqueue(started, operation.clone());
        ahead.config().check_buffer_limit([])?;
        let mut trial = Self {
            name: ahead.config().producers[tool.index.index()].name.clone(),
            started,
            ended: started,
            has_exited: false,
            acknowledged: Vec::new(),
            failures: Vec::new(),
        };
        let limit = ahead.events_handled() + EVENTS_MAX;
        while !trial.has_exited && ahead.events_handled() < limit {
            let advance = ahead.advance_to(ahead.now() + SLICE, EVENTS_MAX);
            ahead.drain(&mut output);
            trial.ended = ahead.now();
            trial.observe(&output, tool.index, &ahead);
            let is_working = tool.load.is_some() && !trial.acknowledged.is_empty();
            let most = if is_working {
                WORKING_TRIAL_MAX
            } else {
                TRIAL_MAX
            };
            let status = Status {
                activity: "running the tool",
                from: started,
                now: ahead.now(),
                until: started + most,
            };
            interrupt::checkpoint(status).map_err(|it| it.to_string())?;
            if advance.progress == Progress::Ended || ahead.now().since(started) >= most {
                break;
            }
        }
        Ok(trial)
    }

    fn observe(&mut self, output: &EventBatch, me: ProducerIndex, ahead: &Simulation) {
        let mut failed_batches = Vec::new();
        for flow in &output.flows {
            match *flow {
                Flow::Acknowledged(batch) if batch.producer == me => self.acknowledged.push(batch),
                Flow::Failed {
                    producer,
                    partition,
                    first_ordinal,
                    ..
                } if producer == me => failed_batches.push((partition, first_ordinal)),
                _ => {}
            }
        }
        let mut failed_batches = failed_batches.into_iter();
        for stamped in &output.facts {
            let (records, exception, batch) = match &stamped.fact {
                Fact::ApplicationExited { producer, .. } if *producer == me => {
                    self.has_exited = true;
                    self.ended = stamped.at;
                    continue;
                }
                Fact::CallReturned {
                    producer,
                    call,
                    exception: Some(_),
                } if *producer == me => {
                    // This event follows the `RecordRefused` of the same record.
                    let refused = self.failures.last_mut().filter(|it| it.calls.is_empty());
                    if let Some(refused) = refused {
                        refused.calls.push(*call as usize);
                    }
                    continue;
                }
                Fact::BatchFailed {
                    producer,
                    records,
                    exception,
                    ..
                } if *producer == me => (*records, exception, failed_batches.next()),
                Fact::UnassignedFailed {
                    producer,
                    records,
                    exception,
                    ..
                } if *producer == me => (*records, exception, None),
                Fact::RecordRefused {
                    producer,
                    exception,
                    ..
                }
                | Fact::ClientFailed {
                    producer,
                    exception,
                } if *producer == me => (1, exception, None),
                _ => continue,
            };
            let calls = batch.into_iter().flat_map(|(partition, first)| {
                let ordinals = first..first + u64::from(records);
                ordinals.filter_map(move |it| ahead.script_call_of(me, partition, it))
            });
            self.failures.push(Failure {
                records: records.into(),
                calls: calls.collect(),
                exception: Arc::clone(exception),
            });
        }
    }
}

/// The first line of a Java exception's stack trace, or librdkafka's text for an error code.
pub(super) fn described(exception: &Exception) -> String {
    match exception.class {
        ErrorClass::Java(class) => {
            format!(
                "{}.{}: {}",
                class.package(),
                exception.name(),
                escaped(&exception.text)
            )
        }
        ErrorClass::Rdkafka(error) => error.text().to_owned(),
    }
}
