//! Maps the errors of Raft to gRPC statuses, and back. Callers of released versions know these codes.

use std::error::Error;
use std::io;

use skep_model::limits;
use skep_raft::{ProposeError, ReadError};
use skep_wire::Reason;
use tonic::{Code, Status};

/// The caller is not part of the swarm (any more).
pub(crate) fn unknown_node(message: impl Into<String>) -> Status {
    Reason::UnknownNode.on(Status::permission_denied(message))
}

/// Only the leader serves this call.
pub(crate) fn not_leading() -> Status {
    Status::unavailable("this manager does not lead the swarm")
}

/// The status for a command that was not replicated. Only the first two codes mean that nothing was changed.
pub(crate) fn of_propose(error: &ProposeError) -> Status {
    let message = error.to_string();
    match error {
        ProposeError::NotLeader { .. } => Status::failed_precondition(message),
        ProposeError::TooLarge { .. } => Status::resource_exhausted(message),
        ProposeError::Unknown | ProposeError::Stopped | ProposeError::Storage(_) => {
            Status::deadline_exceeded(message)
        }
    }
}

/// What the leader's status means for a command of this many bytes.
pub(crate) fn propose_error(status: &Status, bytes: usize) -> ProposeError {
    match status.code() {
        Code::FailedPrecondition | Code::PermissionDenied => ProposeError::NotLeader { leader: None },
        // All managers have the same limit.
        Code::ResourceExhausted => ProposeError::TooLarge { bytes, max: limits::TRANSACTION_BYTES_MAX },
        _ if was_not_sent(status) => ProposeError::NotLeader { leader: None },
        // The change may have been made although the answer was lost.
        _ => ProposeError::Unknown,
    }
}

/// The status for a leader that cannot confirm that it still leads.
pub(crate) fn of_read(error: &ReadError) -> Status {
    Status::failed_precondition(error.to_string())
}

/// Whether the request cannot have arrived because there was no connection.
fn was_not_sent(status: &Status) -> bool {
    let mut cause = status.source();
    while let Some(error) = cause {
        if let Some(error) = error.downcast_ref::<io::Error>() {
            return matches!(
                error.kind(),
                io::ErrorKind::ConnectionRefused
                    | io::ErrorKind::HostUnreachable
                    | io::ErrorKind::NetworkUnreachable
                    | io::ErrorKind::AddrNotAvailable
            );
        }
        cause = error.source();
    }
    false
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_command_that_the_leader_finds_too_large_keeps_its_size() {
        let refused = ProposeError::TooLarge { bytes: 5 << 20, max: limits::TRANSACTION_BYTES_MAX };
        assert_eq!(propose_error(&of_propose(&refused), 5 << 20), refused);
        assert_eq!(propose_error(&of_propose(&ProposeError::Unknown), 1), ProposeError::Unknown);
        let elsewhere = ProposeError::NotLeader { leader: Some((2, "b:1".to_owned())) };
        assert_eq!(propose_error(&of_propose(&elsewhere), 1), ProposeError::NotLeader { leader: None });
    }
}
