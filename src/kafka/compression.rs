//! Compression model: the size of a record batch after a client or broker compresses it.
//!
//! `codec` calls the real libraries with each client's framing, `sample` serializes the records to
//! compress, `curve` interpolates sizes measured on a sample, `estimate` has the Java client's
//! estimate of an open batch, and `speed` the time that compression takes.
//!
//! Invariants: the same sample and codec give the same sizes on every platform; a run looks sizes
//! up in a curve and never calls a library.

mod codec;
mod curve;
mod estimate;
mod sample;
mod speed;

pub use codec::{Codec, Writer, compressed_bytes};
pub use curve::Curve;
pub(crate) use estimate::Estimate;
pub use estimate::RatioEstimate;
pub use sample::{SampleRecord, write_records};
pub use speed::compression_time_ns;
pub(crate) use speed::decompression_time_ns;
