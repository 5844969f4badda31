//! The sizes of all batches and Produce requests that a simulated producer has sent.

/// Each attempt counts.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct BatchTotals {
    pub(crate) batches: u64,
    pub(crate) bytes: u64,
    pub(crate) uncompressed_bytes: u64,
    pub(crate) request_bytes: u64,
}

impl BatchTotals {
    #[inline]
    pub(crate) fn count(&mut self, bytes: u32, uncompressed_bytes: u32) {
        self.batches += 1;
        self.bytes += u64::from(bytes);
        self.uncompressed_bytes += u64::from(uncompressed_bytes);
    }

    pub(crate) const fn add(&mut self, other: Self) {
        self.batches += other.batches;
        self.bytes += other.bytes;
        self.uncompressed_bytes += other.uncompressed_bytes;
        self.request_bytes += other.request_bytes;
    }
}
