//! Grants a stack more than the role deploy allows, and caps what it uses.

use skep_model::{Change, Cluster, Grant, Invalid, Quota, Transaction, limits, validate_stack_name};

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
        // A pattern is valid if a name that matches it is.
        let example = stack.strip_suffix('*').map(|start| format!("{start}x"));
        validate_stack_name(example.as_deref().unwrap_or(stack))?;
        if example.is_some() && add.iter().any(|grant| *grant != Grant::disposable()) {
            return Err(
                Invalid::new("stack", "a pattern can only be marked as disposable: name one stack").into()
            );
        }
        add.iter().try_for_each(Grant::validate)?;
        self.writer
            .change(|view| {
                let known = view.stack_access(stack);
                let mut access = view.access_of(stack);
                if let Some(grant) = remove.iter().find(|grant| access.grants.binary_search(grant).is_err()) {
                    return Err(ControlError::NotFound(format!(
                        "stack {stack} has no grant {grant}: \"skep stack allow {stack}\" lists them"
                    )));
                }
                for new in add.iter().filter(|grant| access.grants.binary_search(grant).is_err()) {
                    check_reservation(view, stack, new).map_err(ControlError::Precondition)?;
                }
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
                let changes = match known {
                    None if !access.grants.is_empty() => vec![Change::Create(access.into())],
                    Some(known) if **known != access => vec![Change::Update(access.into())],
                    _ => Vec::new(),
                };
                Ok((Transaction { changes }, ()))
            })
            .await
    }

    /// Sets the quota of the stacks that `quota` names; one without limits removes it. Running containers stay
    /// as they are.
    ///
    /// # Errors
    /// If it is invalid, or there are too many.
    pub async fn set_quota(&self, quota: &Quota) -> Result<(), ControlError> {
        quota.validate()?;
        self.writer
            .change(|view| {
                let missing = || ControlError::NotFound("the swarm's settings are not available yet".into());
                let known = view.cluster().ok_or_else(missing)?;
                let mut cluster = Cluster::clone(known);
                cluster.quotas.retain(|other| other.stacks != quota.stacks);
                if !quota.is_unlimited() {
                    cluster.quotas.push(quota.clone());
                }
                cluster.quotas.sort_by(|one, other| one.stacks.cmp(&other.stacks));
                if cluster.quotas.len() > limits::QUOTAS_MAX {
                    return Err(Invalid::new(
                        "quotas",
                        format!("a swarm has at most {}", limits::QUOTAS_MAX),
                    )
                    .into());
                }
                if cluster.quotas == known.quotas {
                    return Ok((Transaction::default(), ()));
                }
                Ok((Transaction { changes: vec![Change::Update(cluster.into())] }, ()))
            })
            .await
    }
}
