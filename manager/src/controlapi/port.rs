//! Checks whether published ports and routes are free, and whether routes can be served.

use skep_model::{ServiceId, ServiceSpec};
use skep_store::View;

use super::ControlError;
use super::route::check_secrets;

/// Returns an error if another service has a port or route of the spec, or a route's secret is unfit.
pub(super) fn check_ports(
    view: &View,
    own: Option<ServiceId>,
    spec: &ServiceSpec,
) -> Result<(), ControlError> {
    skep_plan::taken_port(view, own, spec).map_or(Ok(()), |text| Err(ControlError::Precondition(text)))?;
    check_secrets(spec, |secret| view.secret(secret.id?)?.content(secret.version))
}
