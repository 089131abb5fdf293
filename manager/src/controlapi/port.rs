//! Checks whether published ports are free.

use skep_model::{ServiceId, ServiceSpec};
use skep_store::View;

use super::ControlError;

/// Returns an error if the spec publishes a port that another service already publishes.
pub(super) fn check_ports(
    view: &View,
    own: Option<ServiceId>,
    spec: &ServiceSpec,
) -> Result<(), ControlError> {
    skep_plan::taken_port(view, own, spec).map_or(Ok(()), |text| Err(ControlError::Precondition(text)))
}
