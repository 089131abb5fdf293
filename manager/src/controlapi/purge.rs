//! Deletes the earlier contents of a secret or config, which rollbacks would bring back.

use std::collections::BTreeSet;
use std::sync::Arc;

use sha2::{Digest, Sha256};
use skep_model::{
    Change, Content, ContentObject, Kind, Service, ServiceSpec, StackContent, Transaction, limits,
};
use skep_plan::stores_releases;
use skep_store::{Hold, Reference, View};

use super::content_kind::ContentKind;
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
                let (id, latest) = (held.id, held.latest());
                let has_old = |spec: &ServiceSpec| I::references(spec).any(|it| it.id == Some(id) && it.version != latest);
                // The secrets of routes are not in tasks, so no rotation replaces a task for them.
                let uses_old = |it: &Reference<'_>| match it.hold {
                    Hold::Running => has_old(&ServiceSpec { routes: Vec::new(), ..it.spec.clone() }),
                    _ => it.is_in_use() && has_old(it.spec),
                };
                let users = view.references().filter(uses_old);
                let users: BTreeSet<&str> = users.map(|it| it.spec.name.as_str()).collect();
                if !users.is_empty() {
                    let (kind, name, users) = (I::KIND.word(), &held.spec.name, Vec::from_iter(users).join(", "));
                    return Err(ControlError::Precondition(format!(
                        "an earlier content of {kind} '{name}' is in use by {users}: give them the new one with skep {kind} update \
                         --update-from FILE {name}, and wait until their updates have completed. If their pre_start steps fail, \
                         add --skip-pre-start"
                    )));
                }
                let mut changes = Vec::new();
                for service in view.services() {
                    let Some(mut spec) = service.previous_spec.as_deref().filter(|spec| has_old(spec)).cloned() else { continue };
                    I::references_mut(&mut spec).filter(|it| it.id == Some(id)).for_each(|it| it.version = latest);
                    changes.push(Change::Update(Service { previous_spec: Some(Arc::new(spec)), ..Service::clone(service) }.into()));
                }
                let (versions, purged): (Vec<_>, Vec<_>) = held.versions.iter().cloned().partition(|it| it.number == latest);
                if !purged.is_empty() {
                    let mut next = ContentObject { versions, ..ContentObject::clone(held) };
                    if I::KIND == Kind::Secret && stores_releases(view) {
                        next.purged.extend(purged.iter().map(|version| digest(&held.spec.name, &version.content)));
                        next.purged.drain(..next.purged.len().saturating_sub(limits::PURGED_DIGESTS_MAX));
                    }
                    changes.push(Change::Update(I::object(next)));
                }
                Ok((Transaction { changes }, purged.iter().map(|version| version.number).collect()))
            })
            .await
    }
}

/// Refuses a deployment whose files still have a secret that was purged, as after a leak.
pub(super) fn refuse_purged(view: &View, secrets: &[StackContent]) -> Result<(), ControlError> {
    for StackContent { spec, content } in secrets {
        let name = &spec.name;
        let Some(held) = view.secret_named(name) else { continue };
        if held.content(held.latest()) != Some(content) && held.purged.contains(&digest(name, content)) {
            return Err(ControlError::Precondition(format!(
                "the file of secret {name} has a content that was purged: put the current content in it, or declare the \
                 secret as external. To use the purged one again, run skep secret update --update-from FILE {name}"
            )));
        }
    }
    Ok(())
}

fn digest(name: &str, content: &Content) -> Content {
    Content(Sha256::new().chain_update(name).chain_update([0]).chain_update(&content.0).finalize().to_vec())
}
