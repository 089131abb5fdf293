//! Sends entries less often to followers that the majority does not need.
//!
//! A write is committed when the fastest followers have it. While writes follow each other closely, the others
//! get them in batches, which saves the leader messages and them syncs. A follower is needed again as soon as
//! it is among the first to answer, so a fast one that fails delays a write by at most [`REST`].

use std::collections::BTreeMap;
use std::time::Duration;

use parking_lot::Mutex;

/// How long a follower that was not needed waits for its next entries.
pub(crate) const REST: Duration = Duration::from_millis(5);
/// Number of messages without a rest for a follower at which somebody waits.
const AWAITED_MESSAGES: u8 = 8;

/// Decides which followers can wait.
#[derive(Debug, Default)]
pub(crate) struct Spare {
    /// The voters other than this member.
    voters: Mutex<BTreeMap<u64, Voter>>,
}

#[derive(Debug, Default)]
struct Voter {
    /// The term and index of the last entry that it has acknowledged.
    stored: (u64, u64),
    /// For how many more messages it does not rest.
    awaited: u8,
}

impl Spare {
    /// Sets the voters other than this member.
    pub(crate) fn set_voters(&self, others: impl Iterator<Item = u64>) {
        *self.voters.lock() = others.map(|id| (id, Voter::default())).collect();
    }

    /// Notes that a user of this follower waits until it has the newest entries.
    pub(crate) fn awaited(&self, id: u64) {
        self.voters.lock().entry(id).and_modify(|voter| voter.awaited = AWAITED_MESSAGES);
    }

    /// Notes that a follower has stored the entry with this term and index. Returns whether it can rest.
    pub(crate) fn stored(&self, id: u64, entry: (u64, u64)) -> bool {
        let mut voters = self.voters.lock();
        let earlier = voters.iter().filter(|(other, voter)| **other != id && voter.stored >= entry).count();
        let needed = voters.len().div_ceil(2);
        let Some(voter) = voters.get_mut(&id) else { return false };
        *voter = Voter { stored: entry, awaited: voter.awaited.saturating_sub(1) };
        earlier >= needed && voter.awaited == 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_those_rest_that_answer_after_the_majority() {
        for (followers, resting) in [(1, vec![]), (2, vec![2]), (3, vec![3]), (4, vec![3, 4])] {
            let spare = Spare::default();
            spare.set_voters(1..=followers);
            assert!(!spare.stored(9, (1, 7)), "a learner neither counts nor rests");
            assert_eq!((1..=followers).filter(|id| spare.stored(*id, (1, 7))).collect::<Vec<_>>(), resting);
            assert!(!spare.stored(followers, (1, 8)), "now it is the first");
        }
    }

    #[test]
    fn a_follower_at_which_somebody_waits_does_not_rest_for_a_while() {
        let spare = Spare::default();
        spare.set_voters(1..=2);
        spare.stored(1, (1, 100));
        spare.awaited(2);
        assert_eq!((1..100).find(|index| spare.stored(2, (1, *index))), Some(AWAITED_MESSAGES.into()));
    }
}
