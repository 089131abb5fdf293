//! How closely a leader and its followers are in contact.

use std::collections::BTreeMap;
use std::time::Duration;

use openraft::Instant;
use openraft::async_runtime::watch::WatchReceiver;

use crate::leadership::Leader;
use crate::node::RaftNode;

impl RaftNode {
    /// Time since this leader sent the last message that a majority has answered. It refuses commands when this
    /// reaches its lease ([`Timings::election_max_ms`](crate::Timings::election_max_ms)). Zero on other members,
    /// and on the only voter.
    #[must_use]
    pub fn unconfirmed_for(&self) -> Duration {
        let metrics = self.inner.raft().metrics();
        let metrics = metrics.borrow_watched();
        let has_others = metrics.membership_config.membership().voter_ids().nth(1).is_some();
        let confirmed = metrics.last_quorum_acked.filter(|_| has_others);
        confirmed.map_or(Duration::ZERO, |at| at.into_inner().elapsed())
    }

    /// For each follower of this leader, the time since the last message that it has answered; none if it has answered
    /// nothing in this term.
    #[must_use]
    pub fn follower_silences(&self) -> BTreeMap<u64, Option<Duration>> {
        let metrics = self.inner.raft().metrics();
        let metrics = metrics.borrow_watched();
        let followers = metrics.heartbeat.iter().flatten().filter(|(id, _)| **id != self.id());
        followers.map(|(id, at)| (*id, at.map(|at| at.into_inner().elapsed()))).collect()
    }

    /// Whether its log waits for room on the disk.
    #[must_use]
    pub fn is_out_of_room(&self) -> bool {
        self.inner.disk.trouble().is_some()
    }

    /// The index of the last entry that its log has synced.
    #[must_use]
    pub fn last_synced(&self) -> Option<u64> {
        self.inner.log().durable()
    }

    /// The leader that this member follows. None if it leads, knows no leader, or has stopped.
    #[must_use]
    pub fn followed(&self) -> Option<Leader> {
        self.leadership().leader.filter(|leader| leader.id != self.id())
    }

    /// Tells this leader that a user waits at a follower, which then gets new entries without delay.
    pub fn awaited_at(&self, follower: u64) {
        self.inner.spare.awaited(follower);
    }

    /// Waits until this member has accepted the next entries or heartbeat from its leader.
    pub async fn leader_heard(&self) {
        self.inner.message_receiver.heard.notified().await;
    }
}
