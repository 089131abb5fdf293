//! The bodies of messages for which openraft's own types would not do: their encoding changes between its versions, and
//! managers of different releases must understand each other.

use openraft::raft::{AppendEntriesRequest, AppendError, AppendResult, VoteRequest};
use serde::{Deserialize, Serialize};

use crate::message::Refusal;
use crate::types::{LogId, TypeConfig, Vote};

/// A follower's answer to entries or a heartbeat.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Appended {
    /// It has stored all entries.
    All,
    /// It has stored the entries up to this one.
    UpTo(Option<LogId>),
    /// It lacks the entry before them.
    Conflict,
    /// It has voted in a later term.
    HigherVote(Vote),
}

impl Appended {
    /// The answer to a request that ends with the entry `last`.
    pub(crate) fn new(result: AppendResult<TypeConfig>, last: Option<LogId>) -> Self {
        match result {
            Ok(stored) if stored == last => Self::All,
            Ok(stored) => Self::UpTo(stored),
            Err(AppendError::Conflict { .. }) => Self::Conflict,
            Err(AppendError::HigherVote(vote)) => Self::HigherVote(vote),
        }
    }

    /// What this answer means for the leader that sent `request`.
    pub(crate) fn into_result(
        self,
        request: &AppendEntriesRequest<TypeConfig>,
    ) -> Result<AppendResult<TypeConfig>, Refusal> {
        match (self, request.prev_log_id) {
            (Self::All, _) => Ok(Ok(last_entry(request))),
            (Self::UpTo(stored), _) => Ok(Ok(stored)),
            (Self::HigherVote(vote), _) => Ok(Err(AppendError::HigherVote(vote))),
            (Self::Conflict, Some(log_id)) => Ok(Err(AppendError::Conflict { log_id, hint: None })),
            (Self::Conflict, None) => Err(Refusal::NotUnderstood("a conflict before the first entry".into())),
        }
    }
}

/// The entry up to which a follower's log is the leader's, once it has accepted the request.
pub(crate) fn last_entry(request: &AppendEntriesRequest<TypeConfig>) -> Option<LogId> {
    request.entries.last().map(|entry| entry.log_id).or(request.prev_log_id)
}

/// A candidate's request for a vote or a pre-vote.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Candidacy {
    vote: Vote,
    last_log_id: Option<LogId>,
    /// Whether the leader of the previous term has asked it to take over. That leader's followers then vote at once.
    is_transfer: bool,
}

impl Candidacy {
    pub(crate) fn new(request: &VoteRequest<TypeConfig>) -> Self {
        let is_transfer = request.leadership_transfer_from.is_some();
        Self { vote: request.vote, last_log_id: request.last_log_id, is_transfer }
    }

    /// The request for a member whose vote is `own`. A term has one leader, so the term says who is handing over.
    pub(crate) fn into_request(self, own: Vote) -> VoteRequest<TypeConfig> {
        let follows_previous_leader =
            own.committed && own.leader_id.term.checked_add(1) == Some(self.vote.leader_id.term);
        let leadership_transfer_from = (self.is_transfer && follows_previous_leader).then_some(own);
        VoteRequest { vote: self.vote, last_log_id: self.last_log_id, leadership_transfer_from }
    }
}

#[cfg(test)]
mod tests {
    use openraft::entry::RaftEntry;
    use openraft::raft::{TransferLeaderRequest, VoteResponse};

    use super::*;
    use crate::types::Entry;

    fn bytes(body: &impl Serialize) -> Vec<u8> {
        postcard::to_allocvec(body).unwrap()
    }

    /// An update of openraft must not change them.
    #[test]
    fn bodies_have_the_bytes_that_released_managers_send() {
        let (vote, last) = (Vote::new_committed(5, 7), Some(LogId::new_term_index(4, 9)));
        assert_eq!(bytes(&Appended::All), [0]);
        assert_eq!(bytes(&Appended::UpTo(last)), [1, 1, 4, 9]);
        assert_eq!(bytes(&Appended::Conflict), [2]);
        assert_eq!(bytes(&Appended::HigherVote(vote)), [3, 5, 1, 7, 1]);
        assert_eq!(
            bytes(&Candidacy { vote, last_log_id: last, is_transfer: true }),
            [5, 1, 7, 1, 1, 4, 9, 1]
        );
        assert_eq!(bytes(&VoteResponse::<TypeConfig>::new(vote, last, false)), [5, 1, 7, 1, 0, 1, 4, 9]);
        assert_eq!(bytes(&TransferLeaderRequest::<TypeConfig>::new(vote, 8, last)), [5, 1, 7, 1, 8, 1, 4, 9]);
        let entries = vec![Entry::new_blank(LogId::new_term_index(5, 10))];
        let append =
            AppendEntriesRequest::<TypeConfig> { vote, prev_log_id: last, entries, leader_commit: None };
        assert_eq!(bytes(&append), [5, 1, 7, 1, 1, 4, 9, 1, 5, 10, 0, 0]);
    }

    #[test]
    fn a_transfer_ends_only_the_lease_of_the_leader_that_hands_over() {
        let ends_lease = |is_transfer, own| {
            let candidacy = Candidacy { vote: Vote::new(6, 2), last_log_id: None, is_transfer };
            candidacy.into_request(own).leadership_transfer_from == Some(own)
        };
        assert!(ends_lease(true, Vote::new_committed(5, 1)));
        assert!(!ends_lease(false, Vote::new_committed(5, 1)));
        assert!(!ends_lease(true, Vote::new_committed(4, 3)));
        assert!(!ends_lease(true, Vote::new_committed(6, 3)));
    }
}
