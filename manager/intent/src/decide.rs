//! Turns an intent into changes and findings.

use std::sync::Arc;

use skep_model::{Change, Object, ObjectKey, Role, Service, ServiceId, Timestamp, Volume};
use skep_store::{Scratch, View};

use crate::services::removal;
use crate::{Caller, ControlError, Finding, rules};

/// What a user wants of the swarm. It holds all that comes from outside, such as the ids of new objects, so deciding it again
/// on the same view gives the same result.
pub trait Intent: Send + Sync {
    /// What the user is told when it is done.
    type Outcome: Send;

    /// The changes that carry it out.
    ///
    /// # Errors
    /// If it is not possible, whoever consents.
    fn changes(
        &self,
        view: &View,
        context: Context<'_>,
    ) -> Result<(Vec<Change>, Self::Outcome), ControlError>;

    /// Whether it asks for exactly what this finding describes.
    fn asks_for(&self, _finding: &Finding) -> bool {
        false
    }

    /// The names of the services in its file. None if it has no file.
    fn declared(&self) -> Option<Vec<&str>> {
        None
    }

    /// Whether the node has seen that the directory of this record is now reached by another path.
    fn has_followed(&self, _record: &Volume) -> bool {
        false
    }

    /// The findings that follow from its purpose, and not from its changes alone.
    fn findings(&self, _decided: &Decision<Self::Outcome>, _now: Timestamp) -> Vec<Finding> {
        Vec::new()
    }
}

/// Who asks, and when.
#[derive(Clone, Copy, Debug)]
pub struct Context<'a> {
    /// None if no request is behind it.
    pub caller: Option<&'a Caller>,
    pub now: Timestamp,
}

impl<'a> Context<'a> {
    /// The caller, if its role is below `deploy`.
    pub(crate) fn operator(self) -> Option<&'a Caller> {
        self.caller.filter(|caller| caller.rights.role < Role::Deploy)
    }
}

/// What an intent would do to a view.
#[derive(Clone, Debug)]
pub struct Decision<T> {
    pub changes: Vec<Change>,
    pub findings: Vec<Finding>,
    pub outcome: T,
    pub before: View,
    /// The state right after the changes, in which no planner has run yet.
    pub after: View,
}

/// Decides an intent. A real run calls this inside its transaction, and a dry run calls it without one.
///
/// # Errors
/// If the intent is not possible. Whether its findings have their consent is for the caller to check.
pub fn decide<I: Intent>(
    view: &View,
    intent: &I,
    context: Context<'_>,
) -> Result<Decision<I::Outcome>, ControlError> {
    let (changes, outcome) = intent.changes(view, context)?;
    let mut scratch = Scratch::new(view.clone());
    scratch.apply(changes.clone());
    let after = scratch.view();
    let (changed, declared) = (changed_services(&changes), intent.declared());
    let findings =
        rules::findings(view, &after, &changed, declared.as_deref(), &|record| intent.has_followed(record));
    let mut decision = Decision { changes, findings, outcome, before: view.clone(), after };
    decision.findings.extend(intent.findings(&decision, context.now));
    let Decision { findings, after, .. } = &mut decision;
    for finding in findings {
        let subject = after.service_named(&finding.subject).or_else(|| view.service_named(&finding.subject));
        finding.is_asked_for |= intent.asks_for(finding)
            || subject.is_some_and(|service| finding.code.is_in_label_of(&service.spec));
    }
    Ok(decision)
}

fn changed_services(changes: &[Change]) -> Vec<ServiceId> {
    let id = |change: &Change| match change {
        Change::Create(Object::Service(service)) | Change::Update(Object::Service(service)) => {
            Some(service.id)
        }
        Change::Remove { key: ObjectKey::Service(id), .. } => Some(*id),
        _ => None,
    };
    changes.iter().filter_map(id).collect()
}

impl<T> Decision<T> {
    /// The findings for which the change is refused unless they are among these consents.
    pub fn without_consent(&self, given: &[String]) -> Vec<Finding> {
        let is_open = |finding: &&Finding| finding.consent().is_some_and(|needed| !given.contains(&needed));
        self.findings.iter().filter(is_open).cloned().collect()
    }

    /// The state once the releases that it begins have succeeded. Replicas and pruning wait for that. `pruned` names the services
    /// that a deployment removes.
    pub fn after_success(&self, pruned: &[String]) -> View {
        let mut scratch = Scratch::new(self.after.clone());
        for service in changed_services(&self.changes).into_iter().filter_map(|id| self.after.service(id)) {
            let spec = Arc::new(service.spec_after_success());
            scratch.apply([Change::Update(Service { spec, ..Service::clone(service) }.into())]);
        }
        scratch.apply(
            pruned.iter().filter_map(|name| self.after.service_named(name)).map(|service| removal(service)),
        );
        scratch.view()
    }
}
