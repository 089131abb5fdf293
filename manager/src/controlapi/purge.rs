//! Deletes the earlier contents of a secret or config, which rollbacks would bring back.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_intent::contents::{ContentKind, digest};
use skep_model::{Change, ContentObject, Kind, Service, ServiceSpec, Transaction, limits};
use skep_store::{Hold, Reference, View};

use super::{ControlApi, ControlError};

impl ControlApi {
    /// Deletes all versions but the current one, and returns their numbers. Rollbacks then get the current content.
    ///
    /// # Errors
    /// If it does not exist, or tasks that should run have an earlier version.
    pub async fn purge_content<I: ContentKind>(&self, reference: &str) -> Result<Vec<u64>, ControlError> {
        self.writer
            .change(|view| {
                let held = I::find(view, reference)?;
                refuse_if_old_version_is_used(view, held)?;
                let mut changes = update_previous_specs(view, held);
                let (versions, purged): (Vec<_>, Vec<_>) =
                    held.versions.iter().cloned().partition(|version| version.number == held.latest());
                if !purged.is_empty() {
                    let mut next = ContentObject { versions, ..ContentObject::clone(held) };
                    if I::KIND == Kind::Secret {
                        next.purged
                            .extend(purged.iter().map(|version| digest(&held.spec.name, &version.content)));
                        next.purged.drain(..next.purged.len().saturating_sub(limits::PURGED_DIGESTS_MAX));
                    }
                    changes.push(Change::Update(I::object(next)));
                }
                Ok((Transaction { changes }, purged.iter().map(|version| version.number).collect()))
            })
            .await
    }
}

fn refuse_if_old_version_is_used<I: ContentKind>(
    view: &View,
    held: &ContentObject<I>,
) -> Result<(), ControlError> {
    // The secrets of routes are not in tasks, so no rotation replaces a task for them.
    let uses_old = |reference: &Reference<'_>| match reference.hold {
        Hold::Running => has_old_version(&ServiceSpec { routes: Vec::new(), ..reference.spec.clone() }, held),
        _ => reference.is_in_use() && has_old_version(reference.spec, held),
    };
    let users = view.references().filter(uses_old);
    let users: BTreeSet<&str> = users.map(|reference| reference.spec.name.as_str()).collect();
    if users.is_empty() {
        return Ok(());
    }
    let kind = I::KIND.word();
    let name = &held.spec.name;
    let users = Vec::from_iter(users).join(", ");
    Err(ControlError::Precondition(format!(
        "an earlier content of {kind} '{name}' is in use by {users}: give them the new one with skep {kind} update \
         --update-from FILE {name}, and wait until their updates have completed. If their pre_start steps fail, \
         add --skip-pre-start"
    )))
}

/// The changes that give the services' previous specs the latest version, so that rollbacks still work.
fn update_previous_specs<I: ContentKind>(view: &View, held: &ContentObject<I>) -> Vec<Change> {
    let mut changes = Vec::new();
    for service in view.services() {
        if let Some(previous) = &service.previous_spec
            && has_old_version(previous, held)
        {
            let mut spec = ServiceSpec::clone(previous);
            for reference in I::references_mut(&mut spec) {
                if reference.id == Some(held.id) {
                    reference.version = held.latest();
                }
            }
            let next = Service { previous_spec: Some(Arc::new(spec)), ..Service::clone(service) };
            changes.push(Change::Update(next.into()));
        }
    }
    changes
}

fn has_old_version<I: ContentKind>(spec: &ServiceSpec, held: &ContentObject<I>) -> bool {
    I::references(spec).any(|reference| reference.id == Some(held.id) && reference.version != held.latest())
}
