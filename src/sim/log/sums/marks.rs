//! Compact storage for the marks of a log's sparse offset index, at about three bytes each.
//!
//! A large cluster holds millions of marks. They are stored as varint differences, which are
//! decoded backwards from the last mark or from one of the few that are also kept whole.

/// Every so many marks, one is kept whole.
const ANCHOR_SPACING: usize = 64;

/// An offset, and the bytes before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Mark {
    pub(super) offset: u64,
    pub(super) bytes: u64,
}

/// At least one mark.
#[derive(Clone, Debug)]
pub(super) struct Marks {
    last: Mark,
    len: usize,
    differences: Vec<u8>,
    /// Marks, each with the end of its differences.
    anchors: Vec<(Mark, usize)>,
}

impl Marks {
    pub(super) const fn new(first: Mark) -> Self {
        Self {
            last: first,
            len: 1,
            differences: Vec::new(),
            anchors: Vec::new(),
        }
    }

    pub(super) const fn len(&self) -> usize {
        self.len
    }

    pub(super) const fn last(&self) -> Mark {
        self.last
    }

    pub(super) fn prefetch_tail(&self) {
        crate::sim::cache::prefetch_at(&self.differences, self.differences.len());
    }

    pub(super) fn push(&mut self, mark: Mark) {
        let differences = &mut self.differences;
        if differences.capacity() - differences.len() < 20 {
            differences.reserve_exact((differences.len() / 4).max(64));
        }
        let records = mark.offset.wrapping_sub(self.last.offset);
        for mut value in [records, mark.bytes.wrapping_sub(self.last.bytes)] {
            // The high bit ends a number that is read backwards.
            differences.push(value as u8 | 0x80);
            while value >= 0x80 {
                value >>= 7;
                differences.push(value as u8 & 0x7f);
            }
        }
        self.last = mark;
        self.len += 1;
        if self.len.is_multiple_of(ANCHOR_SPACING) {
            self.anchors.push((mark, differences.len()));
        }
    }

    /// The last mark for which `is_low` holds, or else the first, and the one after it. It must
    /// hold up to some mark and for none after.
    pub(super) fn around(&self, is_low: impl Fn(Mark) -> bool) -> (Mark, Option<Mark>) {
        let start = if self.anchors.last().is_none_or(|it| is_low(it.0)) {
            (self.last, self.differences.len())
        } else {
            self.anchors[self.anchors.partition_point(|it| is_low(it.0))]
        };
        let mut pair = (start.0, None);
        for mark in self.backwards(start).skip(1) {
            if is_low(pair.0) {
                break;
            }
            pair = (mark, Some(pair.0));
        }
        pair
    }

    pub(super) fn to_vec(&self) -> Vec<Mark> {
        let end = (self.last, self.differences.len());
        let mut all: Vec<_> = self.backwards(end).collect();
        all.reverse();
        all
    }

    /// Replaces all marks but the first.
    pub(super) fn rewrite(&mut self, change: impl FnOnce(&mut Vec<Mark>)) {
        let mut all = self.to_vec();
        *self = Self::new(all[0]);
        change(&mut all);
        for &mark in all.iter().skip(1) {
            self.push(mark);
        }
    }

    pub(super) fn heap_bytes(&self) -> usize {
        self.differences.len() + size_of_val(self.anchors.as_slice())
    }

    fn backwards(&self, (mark, end): (Mark, usize)) -> impl Iterator<Item = Mark> {
        let mut bytes = self.differences[..end].iter().rev();
        let mut number = move || {
            let mut value = 0;
            loop {
                let byte = bytes.next()?;
                value = value << 7 | u64::from(byte & 0x7f);
                if byte & 0x80 != 0 {
                    return Some(value);
                }
            }
        };
        std::iter::successors(Some(mark), move |later| {
            let bytes = later.bytes.wrapping_sub(number()?);
            let offset = later.offset.wrapping_sub(number()?);
            Some(Mark { offset, bytes })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn packed_marks_agree_with_a_plain_list(
            steps in prop::collection::vec((0_u64..300, 0_u64..1 << 40), 0..300),
            wanted in 0_u64..50_000,
        ) {
            let mut plain = vec![Mark { offset: 100, bytes: 0 }];
            let mut marks = Marks::new(plain[0]);
            for (records, bytes) in steps {
                let last = marks.last();
                plain.push(Mark { offset: last.offset + records, bytes: last.bytes + bytes });
                marks.push(plain[plain.len() - 1]);
            }
            let after = plain.partition_point(|it| it.offset <= wanted).max(1);
            let expected = (plain[after - 1], plain.get(after).copied());
            prop_assert_eq!(marks.around(|it| it.offset <= wanted), expected);
            prop_assert_eq!(marks.to_vec(), plain);
        }
    }
}
