//! Tracking of single records, keys and consumed offsets.

pub mod coverage;
pub mod key_places;
pub mod read_order;
pub mod records;
