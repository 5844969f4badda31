//! Tests that reproduce public Kafka incident reports, listed in `docs/fidelity.md`.

mod blocking;
mod delivery;
mod growing;
mod librdkafka;
mod limits;
mod partitions;
mod transactions;
