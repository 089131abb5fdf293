//! Adds versions to secrets and configs, and resolves the references to them.

use std::collections::BTreeSet;

use skep_model::{
    Change, ConfigId, Content, ContentKey, ContentObject, ContentSpec, ContentVersion, Meta, SecretId,
    Service, ServiceSpec, Timestamp,
};
use skep_plan::Transition;
use skep_store::{FindError, View};

use super::ContentKind;
use crate::ControlError;

/// A secret or config with its first version.
pub fn new_content<I>(id: I, spec: ContentSpec, content: Content, now: Timestamp) -> ContentObject<I> {
    let first = ContentVersion { number: 1, created_at: now, content, rotated: false };
    ContentObject { id, meta: Meta::default(), spec, versions: vec![first], purged: Vec::new() }
}

/// The changes by which a deployment replaces the content of a secret or config. Of the services that use
/// it, only those that `should_update` selects get the new version.
pub(crate) fn replace_content<I: ContentKind>(
    view: &View,
    held: &ContentObject<I>,
    content: Content,
    now: Timestamp,
    should_update: impl Fn(&Service) -> bool,
) -> Vec<Change> {
    let mut changes = vec![Change::Update(I::object(with_new_version(view, held, content, now)))];
    for service in view.services() {
        if service.pruned.is_none()
            && should_update(service)
            && let Some(spec) = with_content_version(&service.spec, held.id, held.latest() + 1)
        {
            changes.extend(Transition::to(view, service, spec, now).changes());
        }
    }
    changes
}

/// Adds a new version of the content, and drops old versions that nothing refers to.
pub fn with_new_version<I: ContentKind>(
    view: &View,
    held: &ContentObject<I>,
    content: Content,
    now: Timestamp,
) -> ContentObject<I> {
    let referenced = referenced_versions(view);
    let needed = |version: &ContentVersion| {
        [held.latest(), held.last_rotation()].contains(&version.number)
            || referenced.contains(&held.id.version(version.number))
    };
    let mut versions: Vec<_> = held.versions.iter().filter(|version| needed(version)).cloned().collect();
    versions.push(ContentVersion { number: held.latest() + 1, created_at: now, content, rotated: false });
    ContentObject { versions, ..held.clone() }
}

/// Resolves the secrets and configs in a spec: sets their ids, and the current version where none is given.
///
/// # Errors
/// If a secret or config, or the requested version of it, does not exist.
pub(crate) fn resolve_contents(view: &View, spec: &mut ServiceSpec) -> Result<(), ControlError> {
    resolve::<SecretId>(view, spec)?;
    resolve::<ConfigId>(view, spec)
}

fn resolve<I: ContentKind>(view: &View, spec: &mut ServiceSpec) -> Result<(), ControlError> {
    let kind = I::KIND.word();
    for reference in I::references_mut(spec) {
        let found = match reference.id {
            Some(id) => I::get(view, id),
            None => match I::find(view, &reference.name) {
                Err(ambiguous @ FindError::Ambiguous { .. }) => return Err(ambiguous.into()),
                found => found.ok(),
            },
        };
        let Some(held) = found else {
            let name = &reference.name;
            let text = format!("{kind} not found: {name}; create it with: skep {kind} create {name} FILE");
            return Err(ControlError::Precondition(text));
        };
        if reference.version == 0 {
            reference.version = held.latest();
        }
        if held.content(reference.version).is_none() {
            let name = &held.spec.name;
            let version = reference.version;
            let text = format!(
                "{kind} '{name}' no longer has version {version}; the current one is {}",
                held.latest()
            );
            return Err(ControlError::Precondition(text));
        }
        reference.id = Some(held.id);
        reference.name.clone_from(&held.spec.name);
    }
    Ok(())
}

/// The spec with this version of the content; none if it does not use it or already has
/// that version.
pub fn with_content_version<I: ContentKind>(spec: &ServiceSpec, id: I, number: u64) -> Option<ServiceSpec> {
    let mut spec = spec.clone();
    let mut changed = false;
    for reference in I::references_mut(&mut spec) {
        if reference.id == Some(id) && reference.version != number {
            reference.version = number;
            changed = true;
        }
    }
    changed.then_some(spec)
}

/// All content versions that services, their previous specs or tasks refer to.
pub(crate) fn referenced_versions(view: &View) -> BTreeSet<ContentKey> {
    view.references().flat_map(|reference| reference.spec.contents()).collect()
}
