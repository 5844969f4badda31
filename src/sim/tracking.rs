//! The engine's bookkeeping of individual records, keys and consumed offsets, used to detect
//! skipped records and broken key order.

pub mod coverage;
pub mod key_places;
pub mod read_order;
pub mod records;
