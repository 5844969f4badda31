//! Fits the remedies for transactions and fencing.

use super::draft::{Draft, Service, ample, services_of, setting};
use super::target::{Kind, Target};
use super::{operations, timeouts};
use crate::compact::SortedSet;
use crate::insight::diagnosis::warning::WarningKind;
use crate::kafka::settings::IsolationLevel;
use crate::scenario::set_value;
use crate::sim::command::{Command, ProducerFault};
use crate::sim::config::{Call, OnFenced, TransactionEnd};
use crate::sim::ids::ProducerIndex;

const TIMEOUT: &str = "transaction.timeout.ms";
/// The default of Kafka Streams.
const SHORT_TIMEOUT_MS: u64 = 10_000;
/// The brokers' default, in milliseconds.
const TRANSACTIONAL_ID_EXPIRATION: u64 = 604_800_000;

pub(super) fn exactly_once(draft: &mut Draft<'_>) {
    let run = draft.run;
    let sources = draft
        .groups
        .iter()
        .flat_map(|&it| run.simulation().sources_of(it));
    draft.services = services_of(run, sources.map(|it| it.producer));
    draft.services.retain(|it| {
        it.config.client.transactional_id().is_none() && super::durability::has_idempotence(it)
    });
    draft.each_service(|it| setting(true, "transactional.id", set_value(it.name)));
    for service in draft.services.clone() {
        for instance in 1..service.instances {
            deploy_id(draft, ProducerIndex(service.first.0 + instance as u16));
        }
    }
    let outputs: Vec<_> = draft
        .services
        .iter()
        .flat_map(|it| it.config.topics())
        .collect();
    let readers = draft
        .config
        .consumers
        .iter()
        .filter(|it| it.topics.iter().any(|it| outputs.contains(it)));
    draft.groups = readers.map(|it| it.group).collect();
    draft.groups.dedup();
    draft.consumers(|it| {
        setting(
            it.settings.fetch.isolation != IsolationLevel::ReadCommitted,
            "isolation",
            "read_committed",
        )
    });
}

/// Gives an instance that has no table of its own its name as its id, from its start.
fn deploy_id(draft: &mut Draft<'_>, producer: ProducerIndex) {
    let config = &draft.config.producers[producer.index()];
    let cloned = draft.config.commands().find_map(|(at, command)| {
        matches!(*command, Command::CloneProducer { clone, .. } if clone == producer).then_some(at)
    });
    let id = format!("transactional.id={}", config.name);
    draft.append(
        "timeline",
        &operations::entry(
            cloned.unwrap_or(config.start),
            &format!("deploy {} {id}", config.name),
        ),
    );
    draft.show_on(
        Target::named(Kind::Producer, &config.name),
        "transactional.id",
        id,
    );
}

/// The first user of an id keeps it.
pub(super) fn unique_transactional_id(draft: &mut Draft<'_>) {
    let config = draft.config;
    let id_of = |it: ProducerIndex| config.producers[it.index()].client.transactional_id();
    let ids: SortedSet<_> = draft
        .services
        .iter()
        .filter_map(|it| id_of(it.first))
        .collect();
    for id in ids {
        for producer in config
            .producer_indices()
            .filter(|&it| id_of(it) == Some(id))
            .skip(1)
        {
            draft.services = services_of(draft.run, [producer].into_iter());
            if draft.services.iter().any(|it| it.first == producer) {
                draft.each_service(|it| {
                    setting(
                        true,
                        "transactional.id",
                        set_value(&format!("{id}-{}", it.name)),
                    )
                });
            } else {
                deploy_id(draft, producer);
            }
        }
    }
    draft.advise();
}

pub(super) fn exit_when_fenced(draft: &mut Draft<'_>) {
    draft.loads(|_, load| {
        setting(
            load.transaction?.on_fenced != OnFenced::Exit,
            "on-fenced",
            "exit",
        )
    });
    for service in draft.services.clone() {
        if let Some(step) = service
            .config
            .script
            .iter()
            .position(|it| it.call == Call::NewProducer)
        {
            draft.put(
                format!("producer.{}.script.{}.do", service.name, step + 1),
                "exit",
            );
            draft.show("do", "exit instead of new_producer".to_owned());
        }
    }
    draft.advise();
}

pub(super) fn commit_sooner(draft: &mut Draft<'_>) {
    // With a fault, this helps only transactions that are long by design.
    let has_fault = !draft.causes.is_empty();
    draft.loads(|_, load| {
        let is_long = match load.transaction?.ends {
            TransactionEnd::Every(it) => SHORT_TIMEOUT_MS < it.as_millis(),
            TransactionEnd::Records(_) => false,
        };
        setting(is_long || !has_fault, "transaction", r#"{every="1s"}"#)
    });
    if !has_fault {
        draft.advise();
    }
}

pub(super) fn larger_transactions(draft: &mut Draft<'_>) {
    let rate = draft
        .services
        .iter()
        .map(|it| it.demand.records)
        .fold(0.0, f64::max);
    draft.loads(|_, load| {
        let seconds = match load.transaction?.ends {
            TransactionEnd::Records(records) => f64::from(records) / rate,
            TransactionEnd::Every(span) => span.as_seconds(),
        };
        setting(seconds < 0.5, "transaction", r#"{every="1s"}"#)
    });
}

/// It cannot help a producer that has crashed.
pub(super) fn longer_transactions(draft: &mut Draft<'_>) {
    let is_crash = |it: &Command| matches!(it, Command::Producer(_, ProducerFault::Crash));
    if draft.causes.iter().flat_map(|it| it.steps()).any(is_crash) {
        return;
    }

    let outage = timeouts::outage_ms(draft);
    let cap = draft.config.brokers[0].settings.transactions.max_timeout_ms;
    draft.each_service(|service| {
        let timeout = service.config.client.transaction_timeout_ms()?;
        let longer = (timeout + timeout.max(outage)).max(safe_timeout_ms(service));
        setting(timeout < cap, TIMEOUT, longer.min(cap))
    });
}

/// Over twice the length of a service's transactions.
fn safe_timeout_ms(service: &Service<'_>) -> u64 {
    let lengths = service
        .config
        .loads
        .iter()
        .filter_map(|it| match it.transaction?.ends {
            TransactionEnd::Every(span) => Some(ample(2e3 * span.as_seconds())),
            TransactionEnd::Records(_) => None,
        });
    lengths.fold(SHORT_TIMEOUT_MS, u64::max)
}

/// For a service that starts after the crash of another, and writes to its topics under another id.
pub(super) fn reuse_transactional_id(draft: &mut Draft<'_>) {
    let config = draft.config;
    for fault in draft.causes {
        let [Command::Producer(dead, ProducerFault::Crash)] = *fault.steps() else {
            continue;
        };
        let Some(dead) = config
            .producers
            .get(dead.index())
            .filter(|_| fault.end.is_none())
        else {
            continue;
        };
        let id = dead.client.transactional_id();
        let is_successor = |&it: &ProducerIndex| {
            let next = &config.producers[it.index()];
            fault.at <= next.start
                && next
                    .client
                    .transactional_id()
                    .is_some_and(|it| Some(it) != id)
                && next.topics().eq(dead.topics())
        };
        draft.services = services_of(
            draft.run,
            config.producer_indices().find(is_successor).into_iter(),
        );
        draft.each_service(|it| setting(it.instances == 1, "transactional.id", set_value(id?)));
    }
}

pub(super) fn smaller_state_log(draft: &mut Draft<'_>) {
    let brokers = draft.config.brokers.len();
    draft.brokers("transaction.state.log.replication.factor", brokers);
    let settings = &draft.config.brokers[0].settings.transactions;
    if brokers < settings.state_log_min_isr as usize {
        draft.brokers("transaction.state.log.min.isr", brokers);
    }
}

/// For a producer that has stopped. The timeout stays above the length of its transactions.
pub(super) fn shorter_transactions(draft: &mut Draft<'_>) {
    let is_about_transaction = [
        WarningKind::ReadersWaitForTransaction,
        WarningKind::TransactionTimedOut,
    ]
    .into_iter()
    .any(|it| draft.part.cause.has_condition(it));
    let stopped =
        draft
            .causes
            .iter()
            .flat_map(|it| it.steps())
            .filter_map(|command| match *command {
                Command::Producer(producer, _) if is_about_transaction => Some(producer),
                _ => None,
            });

    draft.services = services_of(draft.run, stopped);
    draft.each_service(|service| {
        let timeout = safe_timeout_ms(service);
        setting(
            timeout < service.config.client.transaction_timeout_ms()?,
            TIMEOUT,
            timeout,
        )
    });
}

pub(super) fn keep_transactional_ids(draft: &mut Draft<'_>) {
    draft.brokers(
        "transactional.id.expiration.ms",
        TRANSACTIONAL_ID_EXPIRATION,
    );
}

pub(super) fn verify_transactions(draft: &mut Draft<'_>) {
    if !draft.config.kafka.at_least(3, 6) {
        draft.set("scenario", "kafka", "3.6");
    } else if !draft.config.brokers[0]
        .settings
        .transactions
        .partition_verification
    {
        draft.brokers("transaction.partition.verification.enable", true);
    }
}

pub(super) fn allow_transaction_timeout(draft: &mut Draft<'_>) {
    let timeouts = draft
        .services
        .iter()
        .filter_map(|it| it.config.client.transaction_timeout_ms());
    if let Some(longest) = timeouts.max() {
        draft.brokers("transaction.max.timeout.ms", longest);
    }
}
