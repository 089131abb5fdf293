//! Creates, updates and removes secrets and configs.
//!
//! A secret or config holds its contents by version number (`ContentObject`). A service's spec refers to one
//! version; if the user names none, the latest is filled in when the service is written. New content gets the
//! next number, and the services that use the secret or config are updated to it. The rollback of a release
//! therefore finds the content from before. Versions that nothing refers to are dropped when the next one is
//! added.
//!
//! The dispatcher sends a node the versions that its tasks need, before these tasks.

use std::collections::BTreeSet;

use skep_model::{
    Change, ConfigId, Content, ContentKey, ContentObject, ContentSpec, ContentVersion, Invalid, Kind, Meta,
    SecretId, Service, ServiceSpec, Timestamp, Transaction, limits, validate_content_spec,
};
use skep_plan::{PreStartSteps, Transition};
use skep_store::{FindError, Scratch, View};

use super::content_kind::ContentKind;
use super::{ControlApi, ControlError};

/// The effect of replacing the content of a secret or config.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ContentRotated {
    /// The number of the current version.
    pub version: u64,
    /// The names of the services that are updated to it.
    pub services: Vec<String>,
    pub warnings: Vec<String>,
}

impl ControlApi {
    /// Creates a secret or config.
    ///
    /// # Errors
    /// If the spec is invalid, the content is empty or too large, or the name is taken.
    pub async fn create_content<I: ContentKind>(
        &self,
        spec: ContentSpec,
        content: Content,
    ) -> Result<I, ControlError> {
        validate_content_spec(&spec)?;
        check_size::<I>(&content)?;
        let id = <I as ContentKind>::new(self.env.random().id());
        let now = self.env.now();
        self.writer
            .change(|view| {
                if I::named(view, &spec.name).is_some() {
                    return Err(ControlError::NameTaken { kind: I::KIND, name: spec.name.clone() });
                }
                let held = new_content(id, spec.clone(), content.clone(), now);
                Ok((Transaction { changes: vec![Change::Create(I::object(held))] }, ()))
            })
            .await?;
        Ok(id)
    }

    /// Replaces the labels of a secret or config and, if given, its content. Services get the new content
    /// with their next update; Docker's client sends one for each service of a stack. `version` is the one
    /// that was read; with none, the current one is changed.
    ///
    /// # Errors
    /// If it does not exist, something else would change, the content is empty or too large, or somebody else
    /// changed it since.
    pub async fn update_content<I: ContentKind>(
        &self,
        reference: &str,
        version: Option<u64>,
        spec: ContentSpec,
        content: Option<Content>,
    ) -> Result<(), ControlError> {
        validate_content_spec(&spec)?;
        if let Some(content) = &content {
            check_size::<I>(content)?;
        }
        let now = self.env.now();
        self.writer
            .change(|view| {
                let held = find_unchanged::<I>(view, reference, version)?;
                if spec.name != held.spec.name || spec.templated != held.spec.templated {
                    return Err(ControlError::Precondition("only updates to Labels are allowed".into()));
                }
                let next = ContentObject { spec: spec.clone(), ..held.clone() };
                let new = content.as_ref().filter(|new| held.content(held.latest()) != Some(*new));
                let next = match new {
                    Some(content) => with_new_version(view, &next, content.clone(), now),
                    None => next,
                };
                Ok((Transaction { changes: vec![Change::Update(I::object(next))] }, ()))
            })
            .await
    }

    /// Replaces the content of a secret or config and updates all services that use it, including those that
    /// were rolled back to an older version. For a secret that makes no release, so later rollbacks keep it.
    ///
    /// # Errors
    /// If it does not exist, the content is empty or too large, or somebody else changed it since.
    pub async fn rotate_content<I: ContentKind>(
        &self,
        reference: &str,
        version: Option<u64>,
        content: Content,
        steps: PreStartSteps,
    ) -> Result<ContentRotated, ControlError> {
        check_size::<I>(&content)?;
        let now = self.env.now();
        self.writer
            .change(|view| {
                let held = find_unchanged::<I>(view, reference, version)?;
                let new_content = |secret: &skep_model::SecretReference| {
                    let is_rotated = secret.id.map(ContentKind::key) == Some(held.id.key());
                    is_rotated.then_some(&content)
                };
                if I::KIND == Kind::Secret {
                    for service in view.routed_services() {
                        for spec in [&service.spec].into_iter().chain(service.spec_before()) {
                            super::route::check_secrets(spec, new_content)?;
                            super::route::refuse_invalid_certificates(spec, new_content, now)?;
                        }
                    }
                }
                Ok(plan_rotation(view, held, &content, steps, now))
            })
            .await
    }

    /// Removes a secret or config that no service uses.
    ///
    /// # Errors
    /// If it does not exist, or services use it. The error names them.
    pub async fn remove_content<I: ContentKind>(&self, reference: &str) -> Result<(), ControlError> {
        self.writer
            .change(|view| {
                let held = I::find(view, reference)?;
                let users = users(view, held.id);
                if !users.is_empty() {
                    let kind = I::KIND.word();
                    let name = &held.spec.name;
                    let users = users.join(", ");
                    let text = format!("{kind} '{name}' is in use by the following service(s): {users}");
                    return Err(ControlError::Precondition(text));
                }
                let gone = Change::Remove { key: held.id.key(), version: held.meta.version };
                Ok((Transaction { changes: vec![gone] }, ()))
            })
            .await
    }
}

/// A secret or config with its first version.
pub(super) fn new_content<I>(id: I, spec: ContentSpec, content: Content, now: Timestamp) -> ContentObject<I> {
    let first = ContentVersion { number: 1, created_at: now, content, rotated: false };
    ContentObject { id, meta: Meta::default(), spec, versions: vec![first], purged: Vec::new() }
}

/// The changes by which an operator replaces the content, and updates the services that use it.
fn plan_rotation<I: ContentKind>(
    view: &View,
    held: &ContentObject<I>,
    content: &Content,
    steps: PreStartSteps,
    now: Timestamp,
) -> (Transaction, ContentRotated) {
    let is_new = held.content(held.latest()) != Some(content);
    let mut next = if is_new { with_new_version(view, held, content.clone(), now) } else { held.clone() };
    if let Some(latest) = next.versions.last_mut() {
        latest.rotated = true;
    }
    let mut done = ContentRotated { version: next.latest(), ..ContentRotated::default() };
    done.warnings.extend(stack_file_warning(view, held));
    let mut scratch = Scratch::new(view.clone());
    scratch.apply([Change::Update(I::object(next))]);
    let view = scratch.view();
    let repoint = |spec: &ServiceSpec| with_content_version(spec, held.id, done.version);
    for service in view.services() {
        let wanted = repoint(&service.spec);
        // After a failed rotation, or if the wanted release no longer uses the secret, only an older release
        // has the old content.
        let older_release_uses_it = || {
            let older = view
                .service_releases(service.id)
                .filter(|release| service.may_stand_in(release.spec_version));
            older
                .map(|release| &release.spec)
                .chain(service.spec_before())
                .any(|spec| repoint(spec).is_some())
        };
        let edit = |spec: &mut ServiceSpec| {
            if let Some(new) = repoint(spec) {
                *spec = new;
            }
        };
        let next = if I::KIND == Kind::Secret && (wanted.is_some() || older_release_uses_it()) {
            Transition::rotate(&view, service, &edit, steps, now)
        } else if let Some(spec) = wanted {
            Transition::to(&view, service, spec, now)
        } else {
            continue;
        };
        done.services.push(service.spec.name.clone());
        scratch.apply(next.changes());
    }
    (scratch.into_transaction(), done)
}

/// A warning if the next deployment of its stack will set the content again.
fn stack_file_warning<I: ContentKind>(view: &View, held: &ContentObject<I>) -> Option<String> {
    let stack = &view.stack_named(held.spec.labels.get(skep_model::STACK_LABEL)?)?.spec;
    let declared = if I::KIND == Kind::Secret { &stack.secrets } else { &stack.configs };
    if !declared.iter().any(|content| content.spec.name == held.spec.name) {
        return None;
    }
    Some(format!(
        "{} {} comes from a file of stack {}: change that too, or the next deployment brings the old content back",
        I::KIND.word(),
        held.spec.name,
        stack.name
    ))
}

/// The changes by which a deployment replaces the content of a secret or config. Of the services that use
/// it, only those that `should_update` selects get the new version.
pub(super) fn replace_content<I: ContentKind>(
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
fn with_new_version<I: ContentKind>(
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
pub(super) fn resolve_contents(view: &View, spec: &mut ServiceSpec) -> Result<(), ControlError> {
    resolve::<SecretId>(view, spec)?;
    resolve::<ConfigId>(view, spec)
}

/// Checks the size of a secret's or config's content.
pub(super) fn check_size<I: ContentKind>(content: &Content) -> Result<(), ControlError> {
    let bytes = content.0.len();
    if (limits::CONTENT_BYTES_MIN..=I::BYTES_MAX).contains(&bytes) {
        return Ok(());
    }
    let kind = I::KIND.word();
    let bound = I::BYTES_MAX + 1;
    let reason =
        format!("{kind} data must be larger than 0 and less than {bound} bytes; this is {bytes} bytes");
    Err(Invalid::new("data", reason).into())
}

/// Finds the secret or config, and checks that nobody has changed it since `version` was read.
fn find_unchanged<'a, I: ContentKind>(
    view: &'a View,
    reference: &str,
    version: Option<u64>,
) -> Result<&'a ContentObject<I>, ControlError> {
    let held = I::find(view, reference)?;
    match version {
        Some(version) if !held.meta.is_current(version) => Err(ControlError::OutOfSequence),
        _ => Ok(held),
    }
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

/// The names of the services that use a secret or config, sorted.
fn users<I: ContentKind>(view: &View, id: I) -> Vec<&str> {
    let uses = |spec: &ServiceSpec| I::references(spec).any(|reference| reference.id == Some(id));
    let using = view.references().filter(|reference| reference.is_in_use() && uses(reference.spec));
    using.map(|reference| reference.spec.name.as_str()).collect::<BTreeSet<_>>().into_iter().collect()
}

/// The spec with this version of the content; none if it does not use it or already has
/// that version.
fn with_content_version<I: ContentKind>(spec: &ServiceSpec, id: I, number: u64) -> Option<ServiceSpec> {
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
pub(super) fn referenced_versions(view: &View) -> BTreeSet<ContentKey> {
    view.references().flat_map(|reference| reference.spec.contents()).collect()
}
