//! How far a log has been shown, so that it can be resumed with no line lost or repeated.
//!
//! The lines of each node come in the order of their times. Many may have the same time, so those are counted.

use std::collections::BTreeMap;

use jiff::Timestamp;

/// How far one node's lines may lag behind another's before the log says that the node is silent, with time to spare.
const LAG_NS: i128 = 60_000_000_000;

/// A time in nanoseconds, and the number of lines with it.
type Place = (i128, u64);

pub(super) struct LogPosition {
    began_ns: i128,
    /// Whether the log began with the last lines only. Earlier ones must not come later either.
    has_tail: bool,
    /// Whether a line has said that others are missing. They may still come.
    has_gap: bool,
    shown: BTreeMap<String, Place>,
    /// How far the current answer has come.
    read: BTreeMap<String, Place>,
    /// What was shown before it, for the nodes that have not yet come past that.
    repeated: BTreeMap<String, Place>,
}

impl LogPosition {
    pub(super) fn new(began: Timestamp, has_tail: bool) -> Self {
        let (has_gap, shown, read, repeated) = Default::default();
        Self { began_ns: began.as_nanosecond(), has_tail, has_gap, shown, read, repeated }
    }

    /// Counts a line. Returns false if it was shown before the log was resumed.
    pub(super) fn is_new(&mut self, node: &str, at: Timestamp) -> bool {
        let (at_ns, last) = (at.as_nanosecond(), self.read.entry(node.to_owned()).or_default());
        *last = (at_ns, if last.0 == at_ns { last.1 + 1 } else { 1 });
        let is_before_tail = self.has_tail && at_ns < self.began_ns;
        if self
            .repeated
            .get(node)
            .is_some_and(|shown| *last <= *shown || (is_before_tail && at_ns == shown.0))
        {
            return false;
        }
        self.repeated.remove(node);
        self.shown.insert(node.to_owned(), *last);
        true
    }

    pub(super) fn note_gap(&mut self) {
        self.has_gap = true;
    }

    /// Begins another answer. Returns the time from which to ask for it; none to repeat the first request.
    pub(super) fn resume(&mut self) -> Option<String> {
        (self.read, self.repeated) = (BTreeMap::new(), self.shown.clone());
        let times = || self.shown.values().map(|place| place.0);
        let since_ns = match times().max() {
            Some(newest) if !self.has_gap && newest - LAG_NS > self.began_ns => newest - LAG_NS,
            newest if self.has_tail => newest.unwrap_or(self.began_ns).min(self.began_ns),
            _ => times().min()?.min(self.began_ns),
        };
        Some(format!("{}.{:09}", since_ns / 1_000_000_000, since_ns % 1_000_000_000))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn new_lines(position: &mut LogPosition, lines: &[(&str, i64)]) -> Vec<bool> {
        lines.iter().map(|(node, at)| position.is_new(node, Timestamp::from_second(*at).unwrap())).collect()
    }

    #[test]
    fn lines_with_the_same_time_are_counted_for_each_node() {
        let mut position = LogPosition::new(Timestamp::from_second(100).unwrap(), false);
        assert_eq!(position.resume(), None);
        assert_eq!(new_lines(&mut position, &[("a", 7), ("b", 5), ("a", 7)]), [true; 3]);
        assert_eq!(position.resume().unwrap(), "5.000000000");
        let again = [("b", 5), ("b", 6), ("a", 6), ("a", 7), ("a", 7), ("a", 7), ("c", 5)];
        assert_eq!(new_lines(&mut position, &again), [false, true, false, false, false, true, true]);
        new_lines(&mut position, &[("a", 1000)]);
        assert_eq!(position.resume().unwrap(), "940.000000000");
        position.note_gap();
        assert_eq!(position.resume().unwrap(), "5.000000000");
    }

    #[test]
    fn what_a_tail_has_left_out_stays_out() {
        let mut position = LogPosition::new(Timestamp::from_second(100).unwrap(), true);
        assert_eq!(position.resume().unwrap(), "100.000000000");
        new_lines(&mut position, &[("a", 7)]);
        assert_eq!(position.resume().unwrap(), "7.000000000");
        assert_eq!(new_lines(&mut position, &[("a", 7), ("a", 7), ("a", 101)]), [false, false, true]);
    }
}
