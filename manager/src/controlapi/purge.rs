//! Deletes the earlier contents of a secret or config, which rollbacks would bring back.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{Change, ContentObject, Service, ServiceSpec, Transaction};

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
                let users = view.references().filter(|it| it.is_in_use() && has_old(it.spec));
                let users: BTreeSet<&str> = users.map(|it| it.spec.name.as_str()).collect();
                if !users.is_empty() {
                    let (kind, name, users) = (I::KIND.word(), &held.spec.name, Vec::from_iter(users).join(", "));
                    return Err(ControlError::Precondition(format!(
                        "an earlier content of {kind} '{name}' is in use by {users}: give them the new one with skep {kind} update \
                         --update-from FILE {name}, and wait until their updates have completed"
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
                    changes.push(Change::Update(I::object(ContentObject { versions, ..ContentObject::clone(held) })));
                }
                Ok((Transaction { changes }, purged.iter().map(|version| version.number).collect()))
            })
            .await
    }
}
