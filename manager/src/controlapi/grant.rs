//! Grants a stack more than the role deploy allows.

use skep_model::{
    Change, Grant, GrantKind, Invalid, Protocol, StackAccess, Transaction, limits, validate_stack_name,
};
use skep_store::View;

use super::{ControlApi, ControlError};

impl ControlApi {
    /// Adds and removes grants of a stack, which need not exist yet. Running services stay as they are.
    ///
    /// # Errors
    /// If a grant is invalid, or one that should be removed is not there.
    pub async fn change_grants(
        &self,
        stack: &str,
        add: &[Grant],
        remove: &[Grant],
    ) -> Result<(), ControlError> {
        validate_stack_name(stack)?;
        add.iter().try_for_each(Grant::validate)?;
        self.writer
            .change(|view| {
                let known = view.stack_access(stack);
                let mut access =
                    known.map_or_else(|| StackAccess::new(stack), |known| StackAccess::clone(known));
                if let Some(grant) = remove.iter().find(|grant| access.grants.binary_search(grant).is_err()) {
                    return Err(ControlError::NotFound(format!(
                        "stack {stack} has no grant {grant}: \"skep stack allow {stack}\" lists them"
                    )));
                }
                add.iter().try_for_each(|grant| check_port(view, stack, grant))?;
                access.grants.retain(|grant| !remove.contains(grant));
                access.grants.extend_from_slice(add);
                access.grants.sort();
                access.grants.dedup();
                if access.grants.len() > limits::GRANTS_MAX {
                    return Err(Invalid::new(
                        "grants",
                        format!("a stack has at most {}", limits::GRANTS_MAX),
                    )
                    .into());
                }
                let change = match known {
                    None => (!access.grants.is_empty()).then(|| Change::Create(access.into())),
                    Some(known) => (**known != access).then(|| Change::Update(access.into())),
                };
                Ok((Transaction { changes: change.into_iter().collect() }, ()))
            })
            .await
    }
}

/// A granted port is reserved, which would lock out the deployers of a stack that has it now.
fn check_port(view: &View, stack: &str, grant: &Grant) -> Result<(), ControlError> {
    if grant.kind != GrantKind::Port {
        return Ok(());
    }
    let is_it = |port: &skep_model::PortConfig| {
        grant.value
            == format!("{}{}", port.published, if port.protocol == Protocol::Udp { "/udp" } else { "" })
    };
    let has_grant = |other: &str| view.stack_access(other).is_some_and(|access| access.allows(grant));
    let others =
        view.services().filter(|it| it.spec.stack().is_some_and(|other| other != stack && !has_grant(other)));
    others.into_iter().find(|it| it.spec.endpoint.ports.iter().any(is_it)).map_or(Ok(()), |service| {
        Err(ControlError::Precondition(format!(
            "port {} is already used by service {}",
            grant.value, service.spec.name
        )))
    })
}
