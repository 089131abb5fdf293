//! How followers learn that entries are committed.
//!
//! After each commit, openraft sends every follower a message without entries. That doubles the messages, and the
//! next entries have to wait for the answer. So the leader holds such a message back for a moment: the next
//! entries say the same. A follower that has forwarded a write does not wait for it, because the leader's answer
//! to the write says that it is committed.

use std::sync::Weak;
use std::time::Duration;

use futures::{Stream, StreamExt, stream};
use openraft::async_runtime::watch::WatchReceiver;
use openraft::raft::AppendEntriesRequest;
use openraft::type_config::TypeConfigExt;
use tokio::sync::mpsc::Receiver;

use crate::node::Inner;
use crate::types::{LogId, TypeConfig, Vote};

/// How long a message without entries waits for one that replaces it.
const HELD: Duration = Duration::from_millis(2);

type Append = AppendEntriesRequest<TypeConfig>;

/// The messages for one follower, without the empty ones that the next message replaces. A heartbeat is a
/// stream of one message, and so is not delayed.
pub(crate) fn thinned(
    messages: impl Stream<Item = Append> + Send + Unpin,
) -> impl Stream<Item = Append> + Send {
    stream::unfold(messages.fuse(), |mut messages| async move {
        let mut message = messages.next().await?;
        while message.entries.is_empty()
            && let Ok(Some(next)) = TypeConfig::timeout(HELD, messages.next()).await
        {
            message = next;
        }
        Some((message, messages))
    })
}

/// Tells this member's Raft of committed entries, each given by term and index. Ends with the node.
pub(crate) async fn follow(node: Weak<Inner>, mut notices: Receiver<(u64, u64)>) {
    let mut all = Vec::new();
    while notices.recv_many(&mut all, usize::MAX).await > 0 {
        let (Some(inner), Some(committed)) = (node.upgrade(), all.drain(..).max()) else { return };
        let vote = inner.raft().server_metrics().borrow_watched().vote;
        let message = inner.log().last_id().and_then(|last| held_message(vote, last, committed));
        if let Some(message) = message.filter(|_| vote.leader_id.voted_for != *inner.raft().node_id())
            && let Err(error) = inner.raft().append_entries(message).await
        {
            tracing::debug!(%error, "a commit was not noted");
        }
    }
}

/// The message that the leader is about to send. None unless this member follows the leader of the committed
/// entry and has its last entry from it: only then is its log known to be a part of that leader's.
fn held_message(vote: Vote, last: LogId, (term, index): (u64, u64)) -> Option<Append> {
    let follows = vote.committed && vote.leader_id.term == term && last.committed_leader_id().term == term;
    let committed = LogId::new(*last.committed_leader_id(), index);
    follows.then(|| Append {
        vote,
        prev_log_id: Some(last),
        entries: Vec::new(),
        leader_commit: Some(committed),
    })
}

#[cfg(test)]
mod tests {
    use openraft::entry::RaftEntry;

    use super::*;
    use crate::types::Entry;

    fn id(term: u64, index: u64) -> LogId {
        LogId::new_term_index(term, index)
    }

    #[tokio::test]
    async fn an_empty_message_is_sent_only_if_no_other_follows() {
        let message = |(commit, entry): (u64, Option<u64>)| Append {
            vote: Vote::new_committed(1, 1),
            prev_log_id: None,
            entries: entry.map(|index| Entry::new_blank(id(1, index))).into_iter().collect(),
            leader_commit: Some(id(1, commit)),
        };
        let all = [(0, Some(1)), (1, None), (1, Some(2)), (1, Some(3)), (2, None), (3, None)].map(message);
        let sent = thinned(stream::iter(all).chain(stream::pending())).take(4);
        let sent: Vec<_> =
            sent.map(|one| (one.leader_commit.unwrap().index(), one.entries.len())).collect().await;
        assert_eq!(sent, [(0, 1), (1, 1), (1, 1), (3, 0)]);
    }

    #[test]
    fn a_commit_counts_only_for_the_log_of_its_leader() {
        let commit = |vote, last| held_message(vote, last, (5, 9)).and_then(|message| message.leader_commit);
        assert_eq!(commit(Vote::new_committed(5, 1), id(5, 10)), Some(id(5, 9)));
        assert_eq!(commit(Vote::new_committed(5, 1), id(4, 10)), None, "entry 9 may be another one");
        assert_eq!(commit(Vote::new_committed(6, 1), id(5, 10)), None);
        assert_eq!(commit(Vote::new(5, 1), id(5, 10)), None, "another candidate may have won");
    }
}
