//! Returns a service to its previous spec.

use std::collections::BTreeSet;

use skep_model::{Change, Role, Service, ServiceSpec, TaskError};
use skep_plan::{NoRollback, RollbackOptions, RollbackTarget, Transition};
use skep_store::View;

use super::canary::reject_canary;
use super::resolve::find_unchanged;
use super::{check_ports, resolve_names};
use crate::{Context, ControlError, Finding, FindingCode, Intent};

/// Returns a service to its previous spec. The current one becomes the previous one if it has worked.
#[derive(Clone, Debug)]
pub struct RollBackService {
    pub reference: String,
    /// The version that was read; with none, the current one is rolled back.
    pub version: Option<u64>,
    pub options: RollbackOptions,
}

impl Intent for RollBackService {
    /// Warnings.
    type Outcome = Vec<String>;

    fn changes(&self, view: &View, context: Context<'_>) -> Result<(Vec<Change>, Vec<String>), ControlError> {
        let service = find_unchanged(view, &self.reference, self.version)?;
        // The only rollback that needs no right to deploy is the rejection of a canary.
        if let Some(operator) = context.operator() {
            let denied =
                || ControlError::Denied(operator.lacks("a rollback", Role::Deploy, service.spec.stack()));
            return Ok((vec![reject_canary(service).ok_or_else(denied)?], Vec::new()));
        }
        let name = &service.spec.name;
        let RollbackTarget { spec, still_restricted } =
            skep_plan::rollback_target(view, service, self.options).map_err(|reason| {
                ControlError::Precondition(match reason {
                    NoRollback::NoEarlierRelease => format!("service {name} does not have a previous spec"),
                    reason => {
                        format!("service {name} was not rolled back: {reason} to skep service rollback")
                    }
                })
            })?;
        let spec = resolve_names(view, spec)?;
        if let Some(gone) = skep_plan::missing_reference(view, &spec) {
            let text = format!("service {name} cannot be rolled back, because its previous spec's {gone}");
            return Err(ControlError::Precondition(text));
        }
        check_ports(view, Some(service.id), &spec)?;
        let warnings = rollback_warnings(service, &spec, &still_restricted);
        let message = "manually requested rollback".into();
        let next = if service.is_on_trial() {
            Transition::back_after(
                view,
                service,
                spec,
                (message, TaskError::CanaryRejected.into()),
                context.now,
            )
        } else {
            Transition::back(view, service, spec, message, context.now)
        };
        Ok((next.changes(), warnings))
    }

    fn asks_for(&self, finding: &Finding) -> bool {
        rollback_asks_for(finding.code)
    }
}

/// A rollback names its replicas as a file does. And it keeps the restrictions of proven releases by itself, so it opens only what a
/// failed release has closed, or what its flag asks for.
pub(crate) fn rollback_asks_for(code: FindingCode) -> bool {
    matches!(code, FindingCode::SharedVolume | FindingCode::OpenedRoute)
}

fn rollback_warnings(
    service: &Service,
    target: &ServiceSpec,
    still_restricted: &BTreeSet<String>,
) -> Vec<String> {
    let name = &service.spec.name;
    let mut warnings = Vec::new();
    // No rollback returns to a release that has failed.
    let left = service.releases.earlier.last();
    let has_left_failure = left.is_some_and(|release| release.state == skep_model::ReleaseState::Failed);
    if skep_plan::follows_rollback(service) && !has_left_failure {
        let mut text = format!(
            "the last change of {name} was a rollback, so this one returns to the release that it left ({})",
            target.task.container.image
        );
        if let Some(stack) = service.spec.stack() {
            text += &format!(". To go further back, see: skep stack history {stack}");
        }
        warnings.push(text);
    }
    for place in still_restricted {
        let kept = skep_plan::describe_kept_restriction(place, &target.routes);
        warnings.push(format!("{kept}. To lift it, deploy a version without it"));
    }
    warnings
}
