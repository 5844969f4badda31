//! Simulates `kafka-reassign-partitions.sh` (`ReassignPartitionsCommand`): executes, verifies,
//! cancels and lists partition reassignments.
//!
//! The plan is inline JSON; the real tool takes a file name.

pub(crate) mod proposal;

use serde_json::Value;

use crate::compact::{Sort, SortedSet};
use crate::kafka::message::REASSIGNMENT_EXISTS;
use crate::sim::Simulation;
use crate::sim::command::{Command, EarlierMoves, Inquiry, Placement, Reassign, Throttles};
use crate::sim::ids::BrokerIndex;
use crate::sim::view::PartitionView;

use super::common::{broker_id, broker_ids, joined, topic_name};
use super::dump_log::LOG_DIR;
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;
use crate::text::number::plural;
use crate::text::strings::append;

pub(crate) const LIST_LINE: &str = "kafka-reassign-partitions.sh --list";
const USAGE: &str = "usage: kafka-reassign-partitions.sh (--execute [--throttle BYTES] | --verify | \
                     --cancel) --reassignment-json-file '{\"version\":1,\"partitions\":[{\"topic\":\
                     \"events\",\"partition\":0,\"replicas\":[1,2]}]}'";
/// Flags of `ReassignPartitionsCommand`.
#[derive(Debug, clap::Args)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the actions of Kafka's tool are flags, and it counts them itself"
)]
pub(crate) struct KafkaReassignPartitions {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    /// Start the reassignment
    #[arg(long)]
    execute: bool,
    /// Show progress, and remove throttles once complete
    #[arg(long)]
    verify: bool,
    /// Cancel the reassignment
    #[arg(long)]
    cancel: bool,
    /// List active reassignments
    #[arg(long)]
    list: bool,
    /// Show the current assignment and propose a new one
    #[arg(long)]
    generate: bool,
    /// Topics to move, as inline JSON instead of a file name
    #[arg(long, value_name = "JSON")]
    topics_to_move_json_file: Option<String>,
    /// Target broker ids, such as 1,2,3
    #[arg(long, value_name = "B,…")]
    broker_list: Option<String>,
    /// Propose replicas without regard to racks
    #[arg(long)]
    disable_rack_aware: bool,
    /// Reassignment plan, as inline JSON instead of a file name
    #[arg(long, value_name = "JSON")]
    reassignment_json_file: Option<String>,
    /// Replication throttle per broker, in bytes per second
    #[arg(long, value_name = "BYTES", value_parser = count_bytes)]
    throttle: Option<u64>,
    /// Execute even if other reassignments are in progress
    #[arg(long)]
    additional: bool,
    /// Keep the replication throttles
    #[arg(long)]
    preserve_throttles: bool,
}

/// Parses bytes per second without a unit, as Kafka's tool does.
fn count_bytes(text: &str) -> Result<u64, &'static str> {
    match text.parse() {
        Ok(bytes) if bytes > 0 => Ok(bytes),
        _ => Err("expected bytes per second, at least 1"),
    }
}

impl Resolver<'_> {
    pub(crate) fn kafka_reassign_partitions(
        &self,
        tool: &KafkaReassignPartitions,
    ) -> Result<Command, Problem> {
        let actions = [
            tool.execute,
            tool.verify,
            tool.cancel,
            tool.list,
            tool.generate,
        ];
        if actions.iter().filter(|&&is_given| is_given).count() != 1 {
            let message = "Command must include exactly one action: --generate, --execute, \
                           --verify, --cancel, --list";
            return Err(self.end(message, USAGE));
        }
        if tool.generate {
            return self.proposal(tool);
        }
        if tool.list {
            return Ok(Command::Inquire(Inquiry::ListReassignments));
        }
        let Some(json) = &tool.reassignment_json_file else {
            return Err(self.end("--reassignment-json-file is missing", USAGE));
        };
        let plan = self.plan(json)?;
        let throttles = if tool.preserve_throttles {
            Throttles::Preserved
        } else {
            Throttles::Lifted
        };
        Ok(Command::Reassign(if tool.execute {
            Reassign::Execute {
                plan,
                throttle_bytes_per_second: tool.throttle,
                earlier: if tool.additional {
                    EarlierMoves::Continue
                } else {
                    EarlierMoves::Forbidden
                },
            }
        } else if tool.verify {
            Reassign::Verify { plan, throttles }
        } else {
            Reassign::Cancel { plan, throttles }
        }))
    }

    fn plan(&self, json: &str) -> Result<Vec<Placement>, Problem> {
        let wrong = |message: &str| Problem::new(message, self.place.of(json)).hint(USAGE);
        let value: Value = serde_json::from_str(json)
            .map_err(|error| wrong(&format!("invalid reassignment JSON: {error}")))?;
        let partitions = value.get("partitions").and_then(Value::as_array);
        let partitions =
            partitions.ok_or_else(|| wrong("the reassignment JSON has no `partitions` array"))?;
        if partitions.is_empty() {
            return Err(wrong("Partition reassignment list cannot be empty"));
        }
        let mut plan = Vec::new();
        let mut listed = SortedSet::new();
        for partition in partitions {
            let placement = self.placement(partition, json)?;
            if !listed.insert(placement.partition) {
                let name = self.names.partition_name(placement.partition);
                let message =
                    format!("Partition reassignment contains duplicate topic partitions: {name}");
                return Err(wrong(&message));
            }
            plan.push(placement);
        }
        Ok(plan)
    }

    fn placement(&self, value: &Value, json: &str) -> Result<Placement, Problem> {
        let wrong = |message: String| Problem::new(message, self.place.of(json)).hint(USAGE);
        let topic = value.get("topic").and_then(Value::as_str);
        let number = value.get("partition").and_then(Value::as_u64);
        let replicas = value.get("replicas").and_then(Value::as_array);
        let (Some(topic), Some(number), Some(replicas)) = (topic, number, replicas) else {
            let message = "each partition needs `topic`, `partition` and `replicas`";
            return Err(wrong(message.to_owned()));
        };
        let name = format!("{topic}-{number}");
        let partition = self.names.admin_partition(topic, number).ok_or_else(|| {
            let message =
                format!("The proposed assignment contains non-existent partitions: [{name}]");
            wrong(message)
        })?;
        let mut brokers = Vec::new();
        for id in replicas {
            let broker = self.names.broker(&id.to_string());
            let broker = broker.ok_or_else(|| wrong(format!("Error: Unknown broker id {id}")))?;
            if brokers.contains(&broker) {
                let message =
                    format!("Partition replica lists may not contain duplicate entries: {name}");
                return Err(wrong(message));
            }
            brokers.push(broker);
        }
        if brokers.is_empty() {
            return Err(wrong(format!("{name} has no replicas in the plan")));
        }
        Ok(Placement {
            partition,
            replicas: brokers,
        })
    }
}

pub(crate) fn line(reassign: &Reassign, names: &Names) -> String {
    let preserved = |throttles: &Throttles| match throttles {
        Throttles::Lifted => "",
        Throttles::Preserved => " --preserve-throttles",
    };
    let (action, plan, more) = match reassign {
        Reassign::Execute {
            plan,
            throttle_bytes_per_second,
            earlier,
        } => {
            let throttle = throttle_bytes_per_second;
            let throttle =
                throttle.map_or_else(String::new, |bytes| format!(" --throttle {bytes}"));
            let additional = match earlier {
                EarlierMoves::Forbidden => "",
                EarlierMoves::Continue => " --additional",
            };
            ("--execute", plan, format!("{throttle}{additional}"))
        }
        Reassign::Verify { plan, throttles } => ("--verify", plan, preserved(throttles).to_owned()),
        Reassign::Cancel { plan, throttles } => ("--cancel", plan, preserved(throttles).to_owned()),
    };
    let json = plan_json(plan.iter().map(|placement| {
        let ids = placement.replicas.iter().map(|&b| names.broker_name(b));
        format!(
            "{{\"topic\":\"{}\",\"partition\":{},\"replicas\":[{}]}}",
            names.topic_name(placement.partition.topic),
            placement.partition.number,
            joined(ids),
        )
    }));
    format!(
        "kafka-reassign-partitions.sh {action} --reassignment-json-file {}{more}",
        shell_words::quote(&json)
    )
}

fn plan_json(partitions: impl IntoIterator<Item = String>) -> String {
    format!("{{\"version\":1,\"partitions\":[{}]}}", joined(partitions))
}

/// One partition of a printed plan; `folder` gives the log directory of a broker, if it is known.
fn partition_json(
    view: &PartitionView,
    replicas: &[BrokerIndex],
    folder: impl Fn(BrokerIndex) -> Option<String>,
    simulation: &Simulation,
) -> String {
    let quoted = |&it: &BrokerIndex| format!("\"{}\"", folder(it).as_deref().unwrap_or("any"));
    format!(
        "{{\"topic\":\"{}\",\"partition\":{},\"replicas\":[{}],\"log_dirs\":[{}]}}",
        topic_name(simulation, view.topic),
        view.number,
        broker_ids(simulation, replicas),
        joined(replicas.iter().map(quoted))
    )
}

/// A partition's current assignment, as an entry of a printed plan.
fn current_json(view: &PartitionView, simulation: &Simulation) -> String {
    let folder = |it| {
        simulation
            .is_listed(it)
            .then(|| format!("{LOG_DIR}{}", broker_id(simulation, it)))
    };
    partition_json(view, &view.replicas, folder, simulation)
}

/// The tool's client-side checks. It sees only unfenced brokers.
pub(crate) fn check(reassign: &Reassign, simulation: &Simulation) -> Result<(), String> {
    let Reassign::Execute { plan, earlier, .. } = reassign else {
        return Ok(());
    };
    if *earlier == EarlierMoves::Forbidden && !simulation.moving_partitions().is_empty() {
        return Err(REASSIGNMENT_EXISTS.to_owned());
    }
    let brokers = plan.iter().flat_map(|it| &it.replicas);
    let fenced = brokers.filter(|&&it| !simulation.is_listed(it));
    match fenced.map(|&it| broker_id(simulation, it)).min() {
        Some(id) => Err(format!(
            "Error: Unknown broker id {id}; # kdrill: a plan cannot name a broker that is fenced"
        )),
        None => Ok(()),
    }
}

/// The tool's output or error message.
pub(crate) fn outcome(reassign: &Reassign, simulation: &Simulation) -> Result<String, String> {
    check(reassign, simulation)?;
    if let Some(failure) = simulation.reassign_failure(reassign) {
        return Err(failure.message);
    }
    // The tool lists partitions by topic and number, whatever their order in the plan.
    let sorted = |plan: &[Placement]| {
        let mut plan = plan.to_vec();
        plan.stable_sort_by_key(|it| {
            (
                topic_name(simulation, it.partition.topic),
                it.partition.number,
            )
        });
        plan
    };
    Ok(match reassign {
        Reassign::Execute {
            plan,
            throttle_bytes_per_second,
            ..
        } => executed(&sorted(plan), *throttle_bytes_per_second, simulation),
        Reassign::Verify { plan, throttles } => verified(&sorted(plan), *throttles, simulation),
        Reassign::Cancel { plan, throttles } => cancelled(&sorted(plan), *throttles, simulation),
    })
}

pub(crate) fn list(simulation: &Simulation) -> String {
    let moving = simulation.moving_partitions();
    if moving.is_empty() {
        return "No partition reassignments found.\n".to_owned();
    }
    let mut text = "Current partition reassignments:\n".to_owned();
    for index in moving {
        let view = simulation.partition_state(index);
        let name = simulation.config().partition_name(view.name());
        let replicas = broker_ids(simulation, &view.replicas);
        append(&mut text, format_args!("{name}: replicas: {replicas}."));
        for (word, brokers) in [("adding", &view.adding), ("removing", &view.removing)] {
            if !brokers.is_empty() {
                let ids = broker_ids(simulation, brokers);
                append(&mut text, format_args!(" {word}: {ids}."));
            }
        }
        text.push('\n');
    }
    text
}

fn executed(plan: &[Placement], throttle: Option<u64>, simulation: &Simulation) -> String {
    let config = simulation.config();
    let views = views(plan, simulation);
    let current = plan_json(views.iter().map(|it| current_json(it, simulation)));
    let mut text = format!(
        "Current partition replica assignment\n\n{current}\n\n\
         Save this to use as the --reassignment-json-file option during rollback\n"
    );
    if let Some(bytes) = throttle {
        append(
            &mut text,
            format_args!(
                "Warning: You must run --verify periodically, until the reassignment completes, \
                 to ensure the throttle is removed.\n\
                 The inter-broker throttle limit was set to {bytes} B/s\n"
            ),
        );
    }
    let names: Vec<_> = views
        .iter()
        .map(|v| config.partition_name(v.name()))
        .collect();
    let s = plural(names.len(), "", "s");
    append(
        &mut text,
        format_args!(
            "Successfully started partition reassignment{s} for {}\n",
            names.join(",")
        ),
    );
    text
}

fn verified(plan: &[Placement], throttles: Throttles, simulation: &Simulation) -> String {
    let config = simulation.config();
    let moving = simulation.moving_partitions();
    let mut text = "Status of partition reassignment:\n".to_owned();
    let mut lines = Vec::new();
    for placement in plan {
        let name = config.partition_name(placement.partition);
        let index = simulation.find_partition(placement.partition);
        let view = simulation.described_partition(placement.partition);
        let replicas = view.map(|it| it.replicas).unwrap_or_default();
        let moves = index.is_some_and(|index| moving.contains(&index));
        lines.push(if moves {
            format!("Reassignment of partition {name} is still in progress.")
        } else if replicas == placement.replicas {
            format!("Reassignment of partition {name} is completed.")
        } else {
            format!(
                "There is no active reassignment of partition {name}, but replica set is {} rather \
                 than {}.",
                broker_ids(simulation, &replicas),
                broker_ids(simulation, &placement.replicas)
            )
        });
    }
    append(&mut text, format_args!("{}\n\n", lines.join("\n")));
    if moving.is_empty() && throttles == Throttles::Lifted {
        text.push_str(&cleared(plan, simulation));
    }
    text
}

fn cancelled(plan: &[Placement], throttles: Throttles, simulation: &Simulation) -> String {
    let config = simulation.config();
    let moving = simulation.moving_partitions();
    let found = plan.iter().filter(|placement| {
        let index = simulation.find_partition(placement.partition);
        index.is_some_and(|index| moving.contains(&index))
    });
    let names: Vec<_> = found.map(|p| config.partition_name(p.partition)).collect();
    let mut text = if names.is_empty() {
        "None of the specified partition reassignments are active.\n".to_owned()
    } else {
        let s = plural(names.len(), "", "s");
        format!(
            "Successfully cancelled partition reassignment{s} for: {}\n",
            names.join(",")
        )
    };
    text.push_str("None of the specified partition moves are active.");
    if throttles == Throttles::Lifted {
        text.push_str(&cleared(plan, simulation));
    }
    text
}

/// The lines that report which throttles the tool removes.
fn cleared(plan: &[Placement], simulation: &Simulation) -> String {
    let brokers = simulation.brokers_to_clear(plan).into_iter();
    let brokers: SortedSet<_> = brokers.map(|it| broker_id(simulation, it)).collect();
    let topics = plan
        .iter()
        .map(|it| topic_name(simulation, it.partition.topic));
    let topics: SortedSet<_> = topics.collect();
    format!(
        "Clearing broker-level throttles on broker{} {}\n\
         Clearing topic-level throttles on topic{} {}\n",
        plural(brokers.len(), "", "s"),
        joined(&brokers),
        plural(topics.len(), "", "s"),
        joined(&topics)
    )
}

fn views(plan: &[Placement], simulation: &Simulation) -> Vec<PartitionView> {
    let described = |it: &Placement| simulation.described_partition(it.partition);
    plan.iter().filter_map(described).collect()
}
