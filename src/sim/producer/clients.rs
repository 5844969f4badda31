//! Creates and replaces a producer's client, and reports its thread time and authentications.

use std::sync::Arc;

use super::dialect::{Dialect, Library, with_client};
use super::java::client::Client;
use super::java::idempotence::ProducerIdState;
use super::java::sleep::Sleep;
use super::rdkafka::Rdkafka;
use super::thread_time::ThreadTime;
use super::{NextClient, Producer};
use crate::sim::config::ClientConfig;
use crate::sim::config::host::ClientIndex;
use crate::sim::fact::Fact;
use crate::sim::fact::latency::LatencyLimit;
use crate::sim::fact::log_event::{Failure, LogEvent, Process};
use crate::sim::fact::symptom::Logins;
use crate::sim::runtime::context::Context;
use crate::sim::time::{SimSpan, SimTime};
use crate::sim::view::ProcessState;

impl Producer {
    pub(crate) fn clients_created(&self) -> u64 {
        self.clients_created
    }

    pub(crate) fn has_lost_producer_id_request(&self) -> bool {
        let client = self.client.as_ref().and_then(Library::java);
        client.is_some_and(|it| it.idempotence.state == ProducerIdState::Lost && !it.is_closing())
    }

    /// Whether the current client will never send a record again.
    pub(crate) fn is_client_unusable(&self) -> bool {
        match &self.client {
            Some(Library::Java(it)) => matches!(
                it.idempotence.state,
                ProducerIdState::Lost | ProducerIdState::Failed
            ),
            Some(Library::Rdkafka(it)) => it.fatal.is_some(),
            None => false,
        }
    }

    /// The current client's authentication counters.
    pub(crate) fn logins(&self) -> Logins {
        let of = |client: &Library| with_client!(client, client => client.connections().logins);
        self.client.as_ref().map(of).unwrap_or_default()
    }

    /// The shares of recent time spent in callbacks, and in compression per thread that compresses.
    pub(crate) fn thread_shares(&self, now: SimTime) -> (f64, f64) {
        let (Some(client), Some(application)) = (&self.client, &self.application) else {
            return (0.0, 0.0);
        };
        let threads = match client {
            Library::Java(_) => application.threads.len(),
            Library::Rdkafka(client) => client.threads_with_partitions(),
        };
        let time = with_client!(client, client => client.thread_time());
        (
            time.callbacks.share(now),
            time.compression.count(now) / threads.max(1) as f64,
        )
    }

    pub(crate) fn has_failed_to_construct(&self) -> bool {
        matches!(self.next_client, NextClient::Unconstructible)
    }

    pub(crate) fn has_exited_on_failure(&self) -> bool {
        self.next_client == NextClient::NoneAfterFailedSend
    }

    fn thread_time(&self, ctx: &Context<'_>) -> ThreadTime {
        let round_trip = ctx.network.round_trip(self.me);
        let loads = &ctx.config.producers[self.me.index()].loads;
        let times = loads.iter().map(|it| (it.topic, it.callback_time));
        ThreadTime {
            callback_times: times.filter(|(_, time)| *time > SimSpan::ZERO).collect(),
            created: ctx.now,
            limit: LatencyLimit::new(&self.settings, round_trip, self.process_start),
            ..ThreadTime::default()
        }
    }

    pub(super) fn start_client(&mut self, ctx: &mut Context<'_>) {
        if self.settings.java().is_some()
            && let Err(exception) = ctx.construct_java_client(ClientIndex::Producer(self.me))
        {
            let event = LogEvent::Application(Failure::Exit, Arc::clone(&exception));
            ctx.log(Process::Producer(self.me), None, event);
            ctx.fact(
                self.rank,
                Fact::ClientFailed {
                    producer: self.me,
                    exception,
                },
            );
            // The caller has already abandoned the records of any earlier client.
            self.next_client = NextClient::Unconstructible;
            return self.exit(ctx, ProcessState::Exited, 0);
        }
        let time = self.thread_time(ctx);
        let earlier = self.client.take();
        if let Some(earlier) = &earlier {
            let counts = with_client!(earlier, client => client.counts());
            self.earlier.client.add(counts);
        }
        let (client, client_id) = match &self.settings {
            ClientConfig::Java(settings) => {
                let settings = Arc::clone(settings);
                let mut client = Client::new(ctx.config, self.me, settings, self.incarnation, time);
                if let Some(earlier) = earlier.as_ref().and_then(Library::java) {
                    client.follow(earlier);
                }
                client.sleep = Sleep::none(ctx.now);
                client.log_start(ctx);
                let client_id = client.client_id.clone();
                (Library::Java(Box::new(client)), client_id)
            }
            ClientConfig::Rdkafka(settings) => {
                let incarnation = (self.incarnation, ctx.now);
                let mut client = Rdkafka::new(ctx.config, self.me, settings, incarnation, time);
                if let Some(earlier) = earlier.as_ref().and_then(Library::rdkafka) {
                    client.follow(earlier);
                }
                let client_id = client.client_id.clone();
                (Library::Rdkafka(Box::new(client)), client_id)
            }
        };
        // Only the first client runs the script, so the number never returns to 0.
        self.incarnation = self.incarnation.checked_add(1).unwrap_or(1);
        self.clients_created += 1;
        if let Some(application) = &mut self.application {
            application.limit = with_client!(&client, client => client.thread_time().limit);
            application.compress_with(with_client!(&client, client => client.send_codec()));
        }
        ctx.fact(
            self.rank,
            Fact::ClientStarted {
                producer: self.me,
                client_id,
            },
        );
        self.client = Some(client);
        self.next_client = NextClient::None;
    }

    /// Abandons the client's pending records and starts a new client.
    pub(super) fn replace_client(&mut self, ctx: &mut Context<'_>) {
        self.abandon(ctx);
        self.start_client(ctx);
        if let Some(application) = &mut self.application {
            application.forget_calls(ctx);
        }
        self.rehash_keys();
    }

    /// The loads' key tables follow the current client's partitioner.
    pub(super) fn rehash_keys(&mut self) {
        let hash = self.settings.key_hash();
        if let (Some(application), Some(client)) = (&mut self.application, &self.client) {
            with_client!(client, client => application.hash_keys_by(hash, &**client));
        }
    }
}
