//! Checks whether published ports and routes are free, and whether routes can be served.

use skep_model::{ServiceId, ServiceSpec};
use skep_store::View;

use super::{check_secrets, check_wildcards};
use crate::ControlError;

/// Returns an error if another service has a port or route of the spec, or a route cannot get its certificate or
/// its users.
pub(crate) fn check_ports(
    view: &View,
    service: Option<ServiceId>,
    spec: &ServiceSpec,
) -> Result<(), ControlError> {
    if let Some(conflict) = skep_plan::taken_port(view, service, spec) {
        return Err(ControlError::Precondition(conflict));
    }
    if !spec.routes.is_empty()
        && let Some(cluster) = view.cluster()
    {
        check_wildcards(&cluster.spec, spec)?;
    }
    check_secrets(spec, |secret| view.secret(secret.id?)?.content(secret.version))
}
