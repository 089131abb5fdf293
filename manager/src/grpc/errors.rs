//! Maps the errors of a manager to gRPC statuses. Callers of released versions know these codes.

use skep_wire::Reason;
use tonic::Status;

use crate::ca::CaError;
use crate::consensus::status::unknown_node;
use crate::dispatcher::DispatchError;
use crate::dispatcher::attachments::AttachmentError;

impl From<CaError> for Status {
    fn from(error: CaError) -> Self {
        let message = error.to_string();
        match error {
            CaError::UnknownNode(_) => unknown_node(message),
            CaError::Token | CaError::OtherKey(_) => Self::permission_denied(message),
            CaError::NotReached { .. } | CaError::TooOld { .. } => Self::failed_precondition(message),
            CaError::Identity(_) => Self::invalid_argument(message),
            CaError::NotReady | CaError::Write(_) => Self::unavailable(message),
        }
    }
}

impl From<AttachmentError> for Status {
    fn from(error: AttachmentError) -> Self {
        let message = error.to_string();
        match error {
            AttachmentError::UnknownNode(_) => unknown_node(message),
            AttachmentError::NoNetwork(_) => Self::not_found(message),
            AttachmentError::NotAttachable(_) | AttachmentError::NoAddress(_) => {
                Self::failed_precondition(message)
            }
            AttachmentError::Name(_) => Self::invalid_argument(message),
            AttachmentError::Write(_) => Self::unavailable(message),
        }
    }
}

impl From<DispatchError> for Status {
    fn from(error: DispatchError) -> Self {
        let message = error.to_string();
        match error {
            DispatchError::UnknownNode(_) => unknown_node(message),
            DispatchError::Cloned(_) => Self::permission_denied(message),
            DispatchError::NoSession(_) => Self::not_found(message),
            DispatchError::Busy => Reason::Busy.on(Self::unavailable(message)),
            DispatchError::CannotWrite | DispatchError::Write(_) | DispatchError::Stopped => {
                Self::unavailable(message)
            }
        }
    }
}
