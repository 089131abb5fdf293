//! Grants a stack more than the role deploy allows.

use skep_model::{Change, Grant, Invalid, Transaction, limits, validate_stack_name};

use super::{ControlApi, ControlError};
use crate::access::check_reservation;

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
                let (known, mut access) = (view.stack_access(stack), view.access_of(stack));
                if let Some(grant) = remove.iter().find(|grant| access.grants.binary_search(grant).is_err()) {
                    return Err(ControlError::NotFound(format!(
                        "stack {stack} has no grant {grant}: \"skep stack allow {stack}\" lists them"
                    )));
                }
                let mut new = add.iter().filter(|grant| access.grants.binary_search(grant).is_err());
                new.try_for_each(|grant| check_reservation(view, stack, grant))
                    .map_err(ControlError::Precondition)?;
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
