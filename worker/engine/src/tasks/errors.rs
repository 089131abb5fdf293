//! Turns the engine's errors into the reason why a task fails, and decides whether to try again.

use skep_executor::ControllerError;
use skep_keeper::FailureKind;
use skep_keeper::protocol::LEASE_MISSING;
use skep_model::TaskError;
use skep_registry::Error as RegistryError;
use skep_transfer::TransferError;

use crate::error::EngineError;

/// An error that may not come again at the next attempt.
pub(crate) fn temporary(error: impl Into<EngineError>) -> ControllerError {
    ControllerError::Temporary(reason(&error.into()))
}

/// What is refused because of the task itself would be refused again, so the task is rejected.
pub(super) fn rejected(error: EngineError) -> ControllerError {
    let is_final = match &error {
        EngineError::Keeper(skep_keeper::Error::Refused(failure)) => !matches!(
            failure.kind,
            FailureKind::System | FailureKind::AlreadyExists | FailureKind::WrongState
        ),
        // A port that is taken may be free on another node.
        EngineError::Port(_) => true,
        EngineError::Invalid(_) | EngineError::Device(_) | EngineError::Spec(_) | EngineError::State(_) => {
            true
        }
        _ => false,
    };
    if is_final { ControllerError::Rejected(reason(&error)) } else { temporary(error) }
}

/// The same for an error of a task's volumes.
pub(super) fn volume_rejected(error: EngineError) -> ControllerError {
    match rejected(error) {
        ControllerError::Rejected(TaskError::Node { detail }) => {
            ControllerError::Rejected(TaskError::Mount { detail })
        }
        other => other,
    }
}

/// `ended` is the container's exit code, if it has ended meanwhile.
pub(super) fn start_error(error: EngineError, ended: Option<Option<i32>>) -> ControllerError {
    let exit_code = match (&error, ended) {
        (EngineError::Keeper(skep_keeper::Error::Refused(failure)), _)
            if failure.message == LEASE_MISSING =>
        {
            return ControllerError::Temporary(TaskError::WaitingForLease);
        }
        (EngineError::Keeper(skep_keeper::Error::Refused(failure)), _) => Some(failure.kind.exit_code()),
        (_, Some(exit_code)) => exit_code,
        (_, None) => return temporary(error),
    };
    ControllerError::Failed { exit_code, reason: reason(&error) }
}

pub(super) fn reason(error: &EngineError) -> TaskError {
    let detail = error.to_string();
    match error {
        EngineError::Keeper(skep_keeper::Error::Refused(failure)) => match failure.kind {
            FailureKind::CommandNotFound | FailureKind::NotExecutable => TaskError::Command { detail },
            FailureKind::MountSource => TaskError::BindSourceMissing { detail },
            FailureKind::Mount => TaskError::Mount { detail },
            FailureKind::RootFs => TaskError::Image { detail },
            FailureKind::Limit => TaskError::ResourceLimit { detail },
            _ => TaskError::Node { detail },
        },
        // A login on the user's machine does not reach a service by itself.
        EngineError::Pull { source, .. }
            if matches!(
                **source,
                TransferError::Registry(RegistryError::Unauthorized { .. } | RegistryError::Denied { .. })
            ) =>
        {
            let advice = "To give the service your login, run skep up again, or: skep service update --with-registry-auth SERVICE";
            TaskError::Image { detail: format!("{detail}. {advice}") }
        }
        EngineError::Image(_) | EngineError::Pull { .. } | EngineError::Fetch { .. } => {
            TaskError::Image { detail }
        }
        EngineError::Copy(_) | EngineError::NoVolume(_) | EngineError::VolumeInUse { .. } => {
            TaskError::Mount { detail }
        }
        EngineError::Start { .. } => TaskError::Command { detail },
        EngineError::Device(_) => TaskError::Device { detail },
        EngineError::Port(_) => TaskError::PortInUse { detail },
        EngineError::NoRoom(_) => TaskError::DiskFull { detail },
        _ => TaskError::Node { detail },
    }
}
