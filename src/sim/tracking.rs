//! Optional tracking of single records and keys.

pub mod key_places;
pub mod read_order;
pub mod records;
