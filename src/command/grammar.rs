//! The clap definition of the command language: every verb and argument, with its help text.
//!
//! Names stay strings here; `parse` resolves them. An argument's id identifies the kind of name
//! that it takes, which tells completion what to offer, and `mentions` what to look for.

pub(super) mod access;

use clap::{Parser, Subcommand};

use crate::sim::time::SimSpan;

use super::tools::Tool;
use super::units;

/// One line.
#[derive(Debug, Parser)]
#[command(
    name = "kdrill",
    no_binary_name = true,
    disable_help_flag = true,
    disable_help_subcommand = true,
    allow_negative_numbers = true,
    color = clap::ColorChoice::Never
)]
pub(super) struct Line {
    #[command(subcommand)]
    pub(super) verb: Verb,
}

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Inject or clear a broker fault
    #[command(subcommand)]
    Broker(BrokerVerb),
    /// Inject a transaction coordinator fault
    #[command(subcommand)]
    Coordinator(CoordinatorVerb),
    /// Inject or clear a network fault between two endpoints: a producer, a consumer group or
    /// member (`GROUP/2`), a broker id, `rack:NAME`, `controller` or `*`
    #[command(subcommand)]
    Link(LinkVerb),
    /// Drop broker responses
    #[command(subcommand)]
    Responses(ResponsesVerb),
    /// Inject or clear a disk fault
    #[command(subcommand)]
    Disk(DiskVerb),
    /// Delay a request
    #[command(subcommand)]
    Request(access::RequestVerb),
    /// Break or restore the bootstrap address or an advertised address
    #[command(subcommand)]
    Address(access::AddressVerb),
    /// Break or restore name resolution
    #[command(subcommand)]
    Dns(access::DnsVerb),
    /// Break or restore the metrics endpoint of a broker or a producer
    #[command(subcommand)]
    Scrape(access::ScrapeVerb),
    /// Expire or renew SASL credentials
    #[command(subcommand)]
    Credentials(access::CredentialsVerb),
    /// Expire or renew a TLS certificate
    #[command(subcommand)]
    Certificate(access::CertificateVerb),
    /// Fail the next batches for a partition with an error code
    Inject {
        /// Kafka error code, such as `NOT_ENOUGH_REPLICAS`
        #[arg(value_name = "ERROR")]
        error: String,
        /// Partition, as TOPIC-N
        #[arg(long, value_name = "TOPIC-N")]
        partition: String,
        /// Number of batches to fail
        #[arg(long, value_name = "N", default_value_t = 1, value_parser = count)]
        count: u32,
    },
    /// Pause, crash, restart or clone a producer
    #[command(subcommand)]
    Producer(ProducerVerb),
    /// Control one consumer or every member of a group
    #[command(subcommand)]
    Consumer(ConsumerVerb),
    /// Configure a topic
    #[command(subcommand)]
    Topic(TopicVerb),
    /// Change a configuration
    #[command(subcommand)]
    Set(SetVerb),
    /// Restart a producer or a consumer group with changed client or application settings
    Deploy(super::deploy::DeployArgs),
    /// Restore the previous revision of a producer or a consumer group
    Rollback(super::deploy::RollbackArgs),
    /// Set a producer's send rate in records per second
    Rate {
        /// Producer name
        #[arg(value_name = "PRODUCER")]
        producer: String,
        /// Records per second, or `max`
        #[arg(value_name = "N", value_parser = units::record_rate, allow_negative_numbers = true)]
        rate: u64,
        /// Return to the previous rate after this long
        #[arg(long = "for", value_name = "DURATION", value_parser = units::duration)]
        duration: Option<SimSpan>,
    },
    /// Trace the records of a key from `send()` to their replicas
    Follow {
        /// Record key; write binary keys as 0x…
        #[arg(value_name = "KEY")]
        key: String,
        /// Record number, from 1; by default, list all and show the longest trace
        #[arg(long, value_name = "N", value_parser = count)]
        record: Option<u32>,
    },
    #[command(flatten)]
    Tool(Tool),
}

#[derive(Debug, Subcommand)]
pub(super) enum BrokerVerb {
    /// Kill the broker without a controlled shutdown
    Kill {
        #[command(flatten)]
        target: Target,
        /// Number of unflushed records to lose from the end of each log
        #[arg(long, value_name = "N", default_value_t = 0, value_parser = whole::<u64>)]
        lose_tail: u64,
        #[command(flatten)]
        lasting: Lasting,
    },
    /// Stop the broker with a controlled shutdown
    Stop(Fault<Target>),
    /// Start a stopped broker
    Start(Target),
    /// Stop the broker with a controlled shutdown and start it again
    Restart {
        #[command(flatten)]
        target: Target,
        /// Restart one broker at a time, whenever all replicas are in sync
        #[arg(long)]
        roll: bool,
    },
    /// Freeze the broker; its connections stay open
    Pause(Fault<Target>),
    /// Resume the paused process
    Resume(Target),
    /// Add processing time to every request; 0s clears it
    Slow {
        #[command(flatten)]
        target: Target,
        /// Extra time per request
        #[arg(value_name = "DURATION", value_parser = units::duration)]
        by: SimSpan,
        #[command(flatten)]
        lasting: Lasting,
    },
    /// Fence the broker until its next heartbeat
    Fence(Target),
    /// Change a dynamic configuration, as `kafka-configs.sh` does
    Config {
        /// Broker id, or `*` for the cluster-wide default
        #[arg(value_name = "BROKER")]
        broker: String,
        /// message.max.bytes=2000000
        #[arg(value_name = "KEY=VALUE")]
        broker_setting: String,
    },
    /// Change the maximum heap, in a scenario that sets `heap-size`
    Heap {
        #[command(flatten)]
        target: Target,
        /// New size
        #[arg(value_name = "SIZE", value_parser = size)]
        size: u64,
        /// Then restart the brokers one at a time, whenever all replicas are in sync
        #[arg(long)]
        roll: bool,
    },
}

#[derive(Debug, Subcommand)]
pub(super) enum CoordinatorVerb {
    /// Kill the broker that coordinates a transactional id
    Kill {
        /// Transactional id
        #[arg(value_name = "TRANSACTIONAL_ID")]
        transactional_id: String,
        /// Number of unflushed records to lose from the end of each log
        #[arg(long, value_name = "N", default_value_t = 0, value_parser = whole::<u64>)]
        lose_tail: u64,
        #[command(flatten)]
        lasting: Lasting,
    },
}

#[derive(Debug, Subcommand)]
pub(super) enum LinkVerb {
    /// Drop all traffic (a network partition); connections stay open
    Cut(Fault<Ends>),
    /// Clear all faults on the link
    Heal(Ends),
    /// Reset open connections and refuse new ones
    Refuse(Fault<Ends>),
    /// Reset client connections once, at both ends
    Reset(Ends),
    /// Add latency in each direction
    Delay {
        #[command(flatten)]
        ends: Ends,
        /// Extra one-way latency
        #[arg(value_name = "DURATION", value_parser = units::duration)]
        by: SimSpan,
        #[command(flatten)]
        lasting: Lasting,
    },
    /// Limit bandwidth; `none` removes the limit
    Limit {
        #[command(flatten)]
        ends: Ends,
        /// Bytes or bits per second
        #[arg(value_name = "RATE", value_parser = limit)]
        rate: Limit,
        #[command(flatten)]
        lasting: Lasting,
    },
    /// Add packet loss, which delays messages by TCP retransmission
    Loss {
        #[command(flatten)]
        ends: Ends,
        /// Fraction of messages affected: 1% or 0.01
        #[arg(value_name = "SHARE", value_parser = units::share)]
        share: u32,
        #[command(flatten)]
        lasting: Lasting,
    },
    /// Silently drop client connections that are idle for longer, as a load balancer or NAT does
    IdleTimeout {
        #[command(flatten)]
        ends: Ends,
        /// Idle time; `none` removes the middlebox
        #[arg(value_name = "DURATION", value_parser = timeout)]
        timeout: Timeout,
        #[command(flatten)]
        lasting: Lasting,
    },
}

/// The brokers that a fault is for.
#[derive(Debug, clap::Args)]
pub(super) struct Target {
    /// Broker id, a role such as `leader:TOPIC-N`, `rack:NAME` or `*`
    #[arg(value_name = "BROKER")]
    pub(super) brokers: String,
}

#[derive(Clone, Copy, Debug, clap::Args)]
pub(super) struct Lasting {
    /// Revert the fault after this long
    #[arg(long = "for", value_name = "DURATION", value_parser = units::duration)]
    pub(super) duration: Option<SimSpan>,
}

/// A fault whose only arguments are its target and `--for`.
#[derive(Debug, clap::Args)]
pub(super) struct Fault<T: clap::Args> {
    #[command(flatten)]
    pub(super) target: T,
    #[command(flatten)]
    pub(super) lasting: Lasting,
}

#[derive(Debug, clap::Args)]
pub(super) struct Producer {
    /// Producer name
    #[arg(value_name = "PRODUCER")]
    pub(super) producer: String,
}

#[derive(Debug, clap::Args)]
pub(super) struct Consumer {
    /// A group, or one of its members: GROUP/2
    #[arg(value_name = "CONSUMER")]
    pub(super) consumer: String,
}

/// The two ends of a link.
#[derive(Debug, clap::Args)]
pub(super) struct Ends {
    /// First endpoint
    #[arg(value_name = "A")]
    pub(super) a: String,
    /// Second endpoint
    #[arg(value_name = "B")]
    pub(super) b: String,
}

#[derive(Debug, Subcommand)]
pub(super) enum ResponsesVerb {
    /// Drop the next responses to producers, and all later ones on the same connection
    Swallow {
        /// Broker id
        #[arg(value_name = "BROKER")]
        broker: String,
        /// Number of responses to drop
        #[arg(long, value_name = "N", default_value_t = 1, value_parser = count)]
        count: u32,
    },
}

#[derive(Debug, Subcommand)]
pub(super) enum DiskVerb {
    /// Limit disk write throughput; `none` removes the limit
    Slow {
        #[command(flatten)]
        target: Target,
        /// Bytes per second
        #[arg(value_name = "RATE", value_parser = limit)]
        rate: Limit,
        #[command(flatten)]
        lasting: Lasting,
    },
    /// Fill the log directory, which halts the broker
    Full(Fault<Target>),
    /// Clear all faults on the disk and free its space; a halted broker must still be started
    Heal(Target),
    /// Change the size of the disk
    Resize {
        #[command(flatten)]
        target: Target,
        /// New size
        #[arg(value_name = "SIZE", value_parser = size)]
        size: u64,
    },
}

#[derive(Debug, Subcommand)]
pub(super) enum ProducerVerb {
    /// Freeze the producer, as in a long GC pause
    Pause(Fault<Producer>),
    /// Resume the paused process
    Resume(Producer),
    /// Crash the producer, losing its buffered records
    Crash(Fault<Producer>),
    /// Crash the producer and restart it with a new client
    Restart(Producer),
    /// Start another instance with the same load and configuration, including `transactional.id`
    Clone(Producer),
}

#[derive(Debug, Subcommand)]
pub(super) enum ConsumerVerb {
    /// Freeze the consumer: no polls or heartbeats
    Pause(Fault<Consumer>),
    /// Resume the paused process
    Resume(Consumer),
    /// Crash the consumer without leaving its group
    Crash(Fault<Consumer>),
    /// Kill the consumer if it is running, and restart it as a new member
    Restart(Consumer),
    /// Close the consumer: commit offsets and leave the group
    Close(Fault<Consumer>),
    /// Set each group member's processing rate in records per second
    Rate {
        /// Consumer group id
        #[arg(value_name = "GROUP")]
        group: String,
        /// Records per second, above 0
        #[arg(value_name = "N", value_parser = units::record_rate, allow_negative_numbers = true)]
        rate: u64,
    },
}

#[derive(Debug, Subcommand)]
pub(super) enum TopicVerb {
    /// Change a configuration, as `kafka-configs.sh` does
    Config {
        /// Topic name
        #[arg(value_name = "TOPIC")]
        topic: String,
        /// min.insync.replicas=2
        #[arg(value_name = "KEY=VALUE")]
        topic_setting: String,
    },
}

#[derive(Debug, Subcommand)]
pub(super) enum SetVerb {
    /// Set a producer property, restarting the client if the change requires it
    Producer {
        /// Producer name
        #[arg(value_name = "PRODUCER")]
        producer: String,
        /// linger.ms=20
        #[arg(value_name = "KEY=VALUE")]
        setting: String,
    },
}

/// Parses a count of at least 1.
fn count(text: &str) -> Result<u32, &'static str> {
    match text.parse() {
        Ok(count) if count > 0 => Ok(count),
        _ => Err("expected a positive integer"),
    }
}

pub(super) fn whole<T: std::str::FromStr>(text: &str) -> Result<T, &'static str> {
    text.parse().map_err(|_| "expected a non-negative integer")
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Limit(pub(super) Option<u64>);

fn limit(text: &str) -> Result<Limit, units::QuantityError> {
    if text == "none" {
        Ok(Limit(None))
    } else {
        units::byte_rate(text).map(Some).map(Limit)
    }
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Timeout(pub(super) Option<SimSpan>);

fn timeout(text: &str) -> Result<Timeout, units::QuantityError> {
    let span = if text == "none" {
        SimSpan::ZERO
    } else {
        units::duration(text)?
    };
    Ok(Timeout(Some(span).filter(|&span| span > SimSpan::ZERO)))
}

/// Parses a size. Also accepts `700G`, which is binary, as in `df -h` and `-Xmx`.
fn size(text: &str) -> Result<u64, String> {
    let number = text.strip_suffix(['K', 'M', 'G', 'T', 'k', 'm', 'g', 't']);
    let is_short = number.is_some_and(|it| it.ends_with(|c: char| c.is_ascii_digit()));
    let binary = is_short.then(|| text.to_uppercase() + "i");
    match units::size(binary.as_deref().unwrap_or(text)) {
        Ok(0) => Err("expected a size greater than 0".to_owned()),
        size => size.map_err(|error| error.to_string()),
    }
}
