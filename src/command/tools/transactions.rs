//! Simulates `kafka-transactions.sh` (`TransactionsCommand`): inspects and aborts transactions.

use crate::kafka::transactions_command::TransactionsAnswer;
use crate::sim::Simulation;
use crate::sim::command::{
    AbortTransaction, Command, HangingScope, Inquiry, TransactionToAbort, TransactionsInquiry,
};
use crate::sim::ids::TopicPartition;
use crate::sim::time::SimTime;

use crate::command::grammar::whole;
use crate::command::names::Names;
use crate::command::parse::Resolver;
use crate::command::problem::Problem;

const ABORT_USAGE: &str =
    "usage: kafka-transactions.sh abort --topic TOPIC --partition N --start-offset OFFSET";
const HANGING_USAGE: &str = "usage: kafka-transactions.sh find-hanging (--broker-id BROKER | --topic TOPIC [--partition N])";

/// Flags of `TransactionsCommand`.
#[derive(Debug, clap::Args)]
pub(crate) struct KafkaTransactions {
    /// Brokers to connect to first; one of them must be reachable
    #[arg(long, value_name = "HOST:PORT")]
    bootstrap_server: Option<String>,
    #[command(subcommand)]
    verb: TransactionsVerb,
}

#[derive(Debug, clap::Subcommand)]
enum TransactionsVerb {
    /// Show every transactional id with its coordinator, producer id and state
    List {
        /// Minimum transaction duration in milliseconds; negative lists all
        #[arg(long, value_name = "MS", default_value_t = -1, allow_negative_numbers = true)]
        duration_filter: i64,
    },
    /// Describe the state of a transactional id
    Describe {
        /// Transactional id
        #[arg(long, value_name = "ID")]
        transactional_id: String,
    },
    /// Show a partition's active producers
    DescribeProducers {
        /// Replica to query; the leader by default
        #[arg(id = "broker", long = "broker-id", value_name = "BROKER")]
        broker: Option<String>,
        /// Topic name
        #[arg(long, value_name = "TOPIC")]
        topic: String,
        /// Partition number
        #[arg(long = "partition", value_name = "N", value_parser = whole::<u32>)]
        number: u32,
    },
    /// Find hanging transactions: open in a partition but unknown to the coordinator
    FindHanging {
        /// Search partitions with a replica on this broker
        #[arg(id = "broker", long = "broker-id", value_name = "BROKER")]
        broker: Option<String>,
        /// Minimum age of the transaction's last record, in minutes
        #[arg(long, value_name = "MINUTES", default_value_t = 15, value_parser = whole::<u32>)]
        max_transaction_timeout: u32,
        /// Search only this topic
        #[arg(long, value_name = "TOPIC")]
        topic: Option<String>,
        /// Search only this partition
        #[arg(long = "partition", value_name = "N", value_parser = whole::<u32>)]
        number: Option<u32>,
    },
    /// Abort a hanging transaction in one partition
    Abort(AbortFlags),
    /// Fence the producer of a transactional id and abort its open transaction
    #[command(name = "forceTerminateTransaction")]
    ForceTerminateTransaction {
        /// Transactional id
        #[arg(
            long = "transactionalId",
            alias = "transactional-id",
            value_name = "ID"
        )]
        transactional_id: String,
    },
}

/// Flags of `TransactionsCommand abort`.
#[derive(Debug, clap::Args)]
struct AbortFlags {
    /// Topic name
    #[arg(long, value_name = "TOPIC")]
    topic: String,
    /// Partition number
    #[arg(long = "partition", value_name = "N", value_parser = whole::<u32>)]
    number: u32,
    /// First offset of the transaction
    #[arg(long, value_name = "OFFSET", value_parser = whole::<u64>)]
    start_offset: Option<u64>,
    /// Producer id (for brokers before 3.0)
    #[arg(long, value_name = "ID", allow_negative_numbers = true)]
    producer_id: Option<i64>,
    /// Producer epoch (for brokers before 3.0)
    #[arg(long, value_name = "EPOCH", allow_negative_numbers = true)]
    producer_epoch: Option<i16>,
    /// Coordinator epoch from `describe-producers` (for brokers before 3.0)
    #[arg(long, value_name = "EPOCH", allow_negative_numbers = true)]
    coordinator_epoch: Option<i32>,
}

impl Resolver<'_> {
    pub(crate) fn kafka_transactions(&self, tool: &KafkaTransactions) -> Result<Command, Problem> {
        let inquiry = match &tool.verb {
            TransactionsVerb::List { duration_filter } => TransactionsInquiry::List {
                longer_than_ms: u64::try_from(*duration_filter).ok(),
            },
            TransactionsVerb::Describe { transactional_id } => {
                TransactionsInquiry::Describe(transactional_id.clone())
            }
            TransactionsVerb::DescribeProducers {
                broker,
                topic,
                number,
            } => TransactionsInquiry::DescribeProducers {
                partition: self.partition_of(topic, *number)?,
                broker: broker.as_deref().map(|id| self.broker(id)).transpose()?,
            },
            TransactionsVerb::FindHanging {
                broker,
                max_transaction_timeout,
                topic,
                number,
            } => TransactionsInquiry::FindHanging {
                scope: self.hanging_scope(broker.as_deref(), topic.as_deref(), *number)?,
                max_transaction_timeout_minutes: *max_transaction_timeout,
            },
            TransactionsVerb::Abort(flags) => return self.abort(flags),
            TransactionsVerb::ForceTerminateTransaction { transactional_id } => {
                return Ok(Command::ForceTerminate(transactional_id.clone()));
            }
        };
        Ok(Command::Inquire(Inquiry::Transactions(inquiry)))
    }

    fn partition_of(&self, topic: &str, number: u32) -> Result<TopicPartition, Problem> {
        let known = self
            .names
            .topic(topic)
            .ok_or_else(|| self.unknown("topic", topic, self.names.topics()))?;
        let partitions = self.names.partitions_of(known);
        if number < partitions {
            let topic = known;
            return Ok(TopicPartition { topic, number });
        }
        let message = format!("unknown partition `{topic}-{number}`");
        let problem = Problem::new(message, self.place.of(&number.to_string()));
        Err(match partitions {
            0 => problem,
            count => problem.hint(format!("{topic} has partitions 0 to {}", count - 1)),
        })
    }

    fn hanging_scope(
        &self,
        broker: Option<&str>,
        topic: Option<&str>,
        number: Option<u32>,
    ) -> Result<HangingScope, Problem> {
        match (broker, topic, number) {
            (None, None, _) => {
                let message = "The `find-hanging` command requires either --topic or --broker-id \
                               to limit the scope of the search";
                Err(self.end(message, HANGING_USAGE))
            }
            (Some(_), None, Some(_)) => {
                let message = "The --partition argument requires --topic to be provided";
                Err(self.end(message, HANGING_USAGE))
            }
            (Some(broker), None, None) => Ok(HangingScope::Broker(self.broker(broker)?)),
            (None, Some(topic), Some(number)) => {
                Ok(HangingScope::Partition(self.partition_of(topic, number)?))
            }
            (Some(_), Some(_), Some(_)) => {
                let message = "--broker-id cannot be combined with --partition";
                Err(self.end(message, HANGING_USAGE))
            }
            (broker, Some(topic), None) => {
                let first = self.partition_of(topic, 0)?;
                let broker = broker.map(|id| self.broker(id)).transpose()?;
                Ok(HangingScope::Topic(first.topic, broker))
            }
        }
    }

    fn abort(&self, flags: &AbortFlags) -> Result<Command, Problem> {
        let missing = |message: &str| self.end(message, ABORT_USAGE);
        let which = match (flags.start_offset, flags.producer_id) {
            (None, None) => {
                let message = "The transaction to abort must be identified either with \
                               --start-offset (for brokers on 3.0 or above) or with --producer-id, \
                               --producer-epoch, and --coordinator-epoch (for older brokers)";
                return Err(missing(message));
            }
            (Some(offset), _) => TransactionToAbort::StartOffset(offset),
            (None, Some(producer_id)) => {
                let epoch = flags.producer_epoch;
                let epoch =
                    epoch.ok_or_else(|| missing("Missing required argument --producer-epoch"))?;
                let coordinator = flags.coordinator_epoch;
                let coordinator = coordinator
                    .ok_or_else(|| missing("Missing required argument --coordinator-epoch"))?;
                // A coordinator epoch of -1, as `describe-producers` can show, is treated as 0.
                let coordinator = u32::try_from(coordinator).unwrap_or(0);
                TransactionToAbort::Producer((producer_id, epoch), coordinator)
            }
        };
        let partition = self.partition_of(&flags.topic, flags.number)?;
        Ok(Command::AbortTransaction(AbortTransaction {
            partition,
            which,
        }))
    }
}

pub(crate) fn line(inquiry: &TransactionsInquiry, names: &Names) -> String {
    let asked = match inquiry {
        TransactionsInquiry::List {
            longer_than_ms: None,
        } => "list".to_owned(),
        TransactionsInquiry::List {
            longer_than_ms: Some(filter),
        } => format!("list --duration-filter {filter}"),
        TransactionsInquiry::Describe(id) => {
            format!("describe --transactional-id={}", shell_words::quote(id))
        }
        TransactionsInquiry::DescribeProducers { partition, broker } => {
            let broker = broker.map_or_else(String::new, |broker| {
                format!(" --broker-id {}", names.broker_name(broker))
            });
            format!("describe-producers{broker}{}", flags(*partition, names))
        }
        TransactionsInquiry::FindHanging {
            scope,
            max_transaction_timeout_minutes,
        } => format!(
            "find-hanging{} --max-transaction-timeout {max_transaction_timeout_minutes}",
            scope_flags(*scope, names)
        ),
    };
    format!("kafka-transactions.sh {asked}")
}

fn scope_flags(scope: HangingScope, names: &Names) -> String {
    let of_broker = |broker| format!(" --broker-id {}", names.broker_name(broker));
    match scope {
        HangingScope::Broker(broker) => of_broker(broker),
        HangingScope::Topic(topic, broker) => {
            let broker = broker.map_or_else(String::new, of_broker);
            format!("{broker} --topic {}", names.topic_name(topic))
        }
        HangingScope::Partition(partition) => flags(partition, names),
    }
}

fn flags(partition: TopicPartition, names: &Names) -> String {
    let topic = names.topic_name(partition.topic);
    format!(" --topic {topic} --partition {}", partition.number)
}

pub(crate) fn abort_line(abort: &AbortTransaction, names: &Names) -> String {
    let which = match abort.which {
        TransactionToAbort::StartOffset(offset) => format!("--start-offset {offset}"),
        TransactionToAbort::Producer((producer_id, epoch), coordinator) => format!(
            "--producer-id {producer_id} --producer-epoch {epoch} --coordinator-epoch {coordinator}"
        ),
    };
    let partition = flags(abort.partition, names);
    format!("kafka-transactions.sh abort{partition} {which}")
}

pub(crate) fn terminate_line(transactional_id: &str) -> String {
    let id = shell_words::quote(transactional_id);
    // `=` keeps an id that starts with `-` from being read as a flag.
    format!("kafka-transactions.sh forceTerminateTransaction --transactionalId={id}")
}

/// The output of `forceTerminateTransaction` if it ran now; empty on success.
pub(crate) fn terminated(id: &str, simulation: &Simulation) -> Result<String, String> {
    let checked = simulation.check_termination(id);
    checked.map_or_else(|why| Err(why.into_owned()), |()| Ok(String::new()))
}

pub(crate) fn answer(
    inquiry: &TransactionsInquiry,
    simulation: &Simulation,
) -> Result<String, String> {
    let mut answer = simulation.transactions_answer(inquiry)?;
    let times: Vec<&mut u64> = match &mut answer {
        TransactionsAnswer::Listed(_) => Vec::new(),
        TransactionsAnswer::Described(it) => it.started_ms.iter_mut().map(|it| &mut it.0).collect(),
        TransactionsAnswer::Producers(all) => {
            all.iter_mut().map(|it| &mut it.last_timestamp_ms).collect()
        }
        TransactionsAnswer::Hanging(all) => {
            let producers = all.iter_mut().map(|it| &mut it.producer);
            producers.map(|it| &mut it.last_timestamp_ms).collect()
        }
    };
    for time in times {
        *time = simulation.epoch_ms(SimTime::from_millis(*time)) as u64;
    }
    Ok(answer.table())
}

/// The output of `abort` if it ran now; empty on success.
pub(crate) fn outcome(abort: &AbortTransaction, simulation: &Simulation) -> Result<String, String> {
    let checked = simulation.check_abort(abort);
    checked.map_or_else(|why| Err(why.into_owned()), |()| Ok(String::new()))
}
