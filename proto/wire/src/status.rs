//! What a gRPC status says about an error beyond its code.

use tonic::Status;
use tonic::metadata::MetadataValue;

use crate::WireError;

/// The metadata key of the reason.
const KEY: &str = "skep-reason";
/// The metadata key of the leader's address.
const LEADER_KEY: &str = "skep-leader";

/// Why a call was refused, for errors that share a status code with others and to which the caller reacts. It
/// is sent beside the code.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reason {
    /// The swarm does not know the calling node (any more).
    UnknownNode,
    /// Too many nodes wait for a session with the leader.
    Busy,
}

impl Reason {
    /// Adds the reason to a status.
    #[must_use]
    pub fn on(self, mut status: Status) -> Status {
        status.metadata_mut().insert(KEY, MetadataValue::from_static(self.word()));
        status
    }

    /// The reason that a status gives; none if it gives none or one that this version does not know.
    pub fn of(status: &Status) -> Option<Self> {
        let said = status.metadata().get(KEY)?;
        [Self::UnknownNode, Self::Busy].into_iter().find(|reason| said == reason.word())
    }

    fn word(self) -> &'static str {
        match self {
            Self::UnknownNode => "unknown-node",
            Self::Busy => "busy",
        }
    }
}

/// Adds the address of the leader, so that the caller need not search for it.
#[must_use]
pub fn with_leader(mut status: Status, address: &str) -> Status {
    if let Ok(address) = MetadataValue::try_from(address) {
        status.metadata_mut().insert(LEADER_KEY, address);
    }
    status
}

/// The address of the leader, if a manager that does not lead has given it.
pub fn leader_of(status: &Status) -> Option<String> {
    Some(status.metadata().get(LEADER_KEY)?.to_str().ok()?.to_owned())
}

/// The status for a request that cannot be read.
impl From<WireError> for Status {
    fn from(error: WireError) -> Self {
        Self::invalid_argument(error.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reason_is_read_from_the_headers_that_carry_it() {
        let status = Reason::UnknownNode.on(Status::permission_denied("who?"));
        let mut headers = tonic::codegen::http::HeaderMap::new();
        status.add_header(&mut headers).unwrap();
        let read = Status::from_header_map(&headers).unwrap();
        assert_eq!((read.code(), read.message()), (tonic::Code::PermissionDenied, "who?"));
        assert_eq!(Reason::of(&read), Some(Reason::UnknownNode));
        assert_eq!(Reason::of(&Reason::Busy.on(Status::unavailable(""))), Some(Reason::Busy));
        assert_eq!(Reason::of(&Status::permission_denied("no")), None);
    }
}
