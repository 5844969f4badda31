//! Formats routine log lines, the harmless background noise of brokers and clients. A seeded random
//! number supplies the values that are not simulated.

use super::{PORT, Writer, ip};
use crate::logs::routine::CONTROLLER_PERIOD_MS;
use crate::logs::templates as t;
use crate::sim::fact::log_event::{Process, Routine};

impl Writer<'_> {
    pub(super) fn routine(&mut self, routine: Routine, drawn: u32) {
        let few = 1 + drawn % 9;
        let epoch = 2 + drawn % 5_000;
        match routine {
            Routine::ClientGone => {
                if let Process::Broker(me) = self.entry.process {
                    let port = 32_768 + drawn % 28_000;
                    let serial = self.entry.at.as_millis() / 999;
                    let id = format!("{}:{PORT}-10.0.2.{few}:{port}-{}-{serial}", ip(me), few % 3);
                    self.write(t::CLIENT_GONE, &[&id]);
                }
            }
            Routine::RepeatedFetch => {
                self.write(t::REPEATED_FETCH, &[&drawn, &epoch, &(epoch - 1)]);
            }
            Routine::IdlePeer(it) => self.write(t::IDLE_PEER, &[&self.id(it)]),
            Routine::FetchSessionEvicted(it) => {
                self.write(t::SESSION_EVICTED, &[&self.id(it), &drawn, &epoch]);
            }
            Routine::Position(it, offset) => {
                self.write(t::POSITION, &[&self.partition(it), &offset]);
            }
            Routine::HealthCheck => self.write(t::HEALTH_CHECK, &[&few]),
            Routine::FlagsRefreshed => self.write(t::FLAGS_REFRESHED, &[&(10 + drawn % 40)]),
            Routine::SpansDropped => self.write(t::SPANS_DROPPED, &[&few]),
        }
    }

    pub(super) fn performance(&mut self, drawn: u32) {
        // An idle controller has about 200 events of its own a minute, and 30 per broker.
        let events = 200 + 30 * self.config.brokers.len() + drawn as usize % 9;
        let [mean, slowest] = [10 + drawn % 20, 300 + drawn % 900]
            .map(|hundredths| format!("{}.{:02}", hundredths / 100, hundredths % 100));
        self.write(
            t::PERFORMANCE,
            &[&CONTROLLER_PERIOD_MS, &events, &mean, &slowest],
        );
    }
}
