//! The engine's bookkeeping of individual records, keys and consumed offsets, used to detect
//! skipped records and broken key order.

pub(crate) mod coverage;
pub(crate) mod key_places;
pub(crate) mod read_order;
pub(crate) mod records;
