//! Returns a stack to an earlier revision.

use std::sync::Arc;

use skep_model::{Change, Invalid, RevisionCause, Service, StackRevision, Timestamp, limits};
use skep_plan::{
    NewRevision, RollbackOptions, RolledBack, current_revision, default_target, roll_back_except,
    service_changes,
};
use skep_store::{Scratch, View};

use crate::project::has_data;
use crate::services::rollback_asks_for;
use crate::{Context, ControlError, Finding, Intent};

/// What a user says about a deployment or rollback, apart from its content.
#[derive(Clone, Debug, Default)]
pub struct RevisionRequest {
    /// For the history.
    pub message: String,
    /// The revision that was planned on. The request is refused if the stack has another one.
    pub if_revision: Option<u64>,
    /// Only for deployments.
    pub ticket: Option<super::Ticket>,
    /// Only for rollbacks.
    pub options: RollbackOptions,
    /// The services that a rollback leaves as they are, with or without the stack's name.
    pub except: Vec<String>,
}

/// The result of a rollback.
#[derive(Clone, Debug)]
pub struct StackRolledBack {
    /// The new revision; the current one if nothing had to change.
    pub revision: u64,
    /// The earlier revision that the stack returns to.
    pub restores: u64,
    pub warnings: Vec<String>,
}

impl RevisionRequest {
    pub(super) fn check(&self, view: &View, stack: &str) -> Result<(), ControlError> {
        if self.message.len() > limits::REVISION_MESSAGE_BYTES_MAX {
            let reason = format!("a message has at most {} bytes", limits::REVISION_MESSAGE_BYTES_MAX);
            return Err(Invalid::new("message", reason).into());
        }
        let Some(planned) = self.if_revision else { return Ok(()) };
        let current = current_revision(view, stack);
        if planned != current {
            return Err(ControlError::Precondition(format!(
                "stack {stack} has changed since the plan: it is at revision {current}, not {planned}. Nothing was changed; plan again"
            )));
        }
        Ok(())
    }
}

/// Makes an earlier revision of a stack the new one.
#[derive(Clone, Debug)]
pub struct RollBackStack {
    pub name: String,
    /// With none, it is the last one that worked.
    pub revision: Option<u64>,
    pub request: RevisionRequest,
}

impl Intent for RollBackStack {
    type Outcome = StackRolledBack;

    fn changes(
        &self,
        view: &View,
        context: Context<'_>,
    ) -> Result<(Vec<Change>, StackRolledBack), ControlError> {
        let Self { name, revision, request } = self;
        request.check(view, name)?;
        let revision = match revision {
            Some(revision) => *revision,
            None => default_revision(view, name, request.options, context.now)?,
        };
        let target = find_revision(view, name, revision)?;
        let new = NewRevision {
            cause: RevisionCause::Rollback,
            message: request.message.clone(),
            at: context.now,
            ..NewRevision::default()
        };
        let except = request
            .except
            .iter()
            .map(|service| full_name(view, name, service))
            .collect::<Result<Vec<_>, _>>()?;
        let RolledBack { changes, revision, mut warnings } =
            roll_back_except(view, target, new, request.options, &except).map_err(|obstacle| {
                ControlError::Precondition(format!(
                    "stack {name} cannot be rolled back to revision {}: {obstacle}",
                    target.revision
                ))
            })?;
        warnings.extend(older_images_on_data(view, name, &changes));
        Ok((changes, StackRolledBack { revision, restores: target.revision, warnings }))
    }

    fn asks_for(&self, finding: &Finding) -> bool {
        rollback_asks_for(finding.code)
    }
}

fn full_name(view: &View, stack: &str, service: &str) -> Result<String, ControlError> {
    let is_of_stack =
        |name: &String| view.service_named(name).is_some_and(|found| found.spec.stack() == Some(stack));
    let found = [format!("{stack}_{service}"), service.to_owned()].into_iter().find(is_of_stack);
    found.ok_or_else(|| ControlError::NotFound(format!("stack {stack} has no service {service}")))
}

/// A newer version may have converted its data, and a rollback does not undo that.
fn older_images_on_data(view: &View, stack: &str, changes: &[Change]) -> Vec<String> {
    let mut after = Scratch::new(view.clone());
    after.apply(changes.to_vec());
    let after = after.view();
    let goes_back = |service: &&Arc<Service>| {
        after
            .service(service.id)
            .is_some_and(|next| next.spec.task.container.image != service.spec.task.container.image)
    };
    let services = view.stack_services(stack).into_iter().filter(goes_back);
    let names = services.filter(|service| has_data(view, &service.spec)).map(|service| &service.spec.name);
    let warning = |name| {
        format!(
            "service {name} goes back to an earlier image, but keeps the data that the later one has written. To leave it as it \
             is, add --except {name}"
        )
    };
    names.map(warning).collect()
}

/// Finds a revision of a stack.
///
/// # Errors
/// If there is none with this number. The error lists those that there are.
pub fn find_revision<'v>(
    view: &'v View,
    name: &str,
    revision: u64,
) -> Result<&'v Arc<StackRevision>, ControlError> {
    view.stack_revision(name, revision).ok_or_else(|| {
        let kept: Vec<String> =
            view.stack_revisions(name).map(|record| record.revision.to_string()).collect();
        ControlError::NotFound(if !view.has_stack(name) {
            format!("nothing found in stack: {name}")
        } else if kept.is_empty() {
            format!("stack {name} has no history yet: it begins when all managers run this version")
        } else {
            format!("stack {name} has no revision {revision}; its history has: {}", kept.join(", "))
        })
    })
}

/// The revision that a rollback returns to if the user names none.
fn default_revision(
    view: &View,
    name: &str,
    options: RollbackOptions,
    now: Timestamp,
) -> Result<u64, ControlError> {
    // The last change of a service may not be in the history yet.
    let mut recorded = Scratch::new(view.clone());
    recorded.apply(service_changes(view, name, now));
    let view = recorded.view();
    let current = find_revision(&view, name, current_revision(&view, name))?;
    let mut target = default_target(&view, name, options);
    if target.is_none() && !current.cause.sets_whole_stack() {
        // If only a rotation is left to undo, the refusal then names the flag for that.
        target = default_target(&view, name, RollbackOptions { restore_secrets: true, ..options });
    }
    target.map(|record| record.revision).ok_or_else(|| {
        ControlError::Precondition(format!(
            "stack {name} has no earlier revision that worked, apart from those that a rollback has left: choose one \
             by its number from skep stack history {name}"
        ))
    })
}
