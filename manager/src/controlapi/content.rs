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
use skep_plan::{PreStartSteps, Transition, records_proof};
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
        content.as_ref().map_or(Ok(()), check_size::<I>)?;
        let now = self.env.now();
        self.writer
            .change(|view| {
                let held = read::<I>(view, reference, version)?;
                if (&spec.name, spec.templated) != (&held.spec.name, held.spec.templated) {
                    return Err(ControlError::Precondition("only updates to Labels are allowed".into()));
                }
                let next = ContentObject { spec: spec.clone(), ..held.clone() };
                let new = content.as_ref().filter(|new| held.content(held.latest()) != Some(*new));
                let next = match new {
                    Some(content) => rotated(view, &next, content.clone(), now),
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
                let held = read::<I>(view, reference, version)?;
                let new = |secret: &skep_model::SecretReference| {
                    Some(&content).filter(|_| secret.id.map(ContentKind::key) == Some(held.id.key()))
                };
                if I::KIND == Kind::Secret {
                    for service in view.routed_services() {
                        for spec in [&service.spec].into_iter().chain(service.spec_before()) {
                            super::route::check_secrets(spec, new)?;
                            super::route::refuse_invalid_certificates(spec, new, now)?;
                        }
                    }
                }
                Ok(rotation(view, held, &content, steps, now))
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
                    let (kind, name, users) = (I::KIND.word(), &held.spec.name, users.join(", "));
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

/// An operator's change of the content.
fn rotation<I: ContentKind>(
    view: &View,
    held: &ContentObject<I>,
    content: &Content,
    steps: PreStartSteps,
    now: Timestamp,
) -> (Transaction, ContentRotated) {
    let is_new = held.content(held.latest()) != Some(content);
    let mut next = if is_new { rotated(view, held, content.clone(), now) } else { held.clone() };
    next.versions.last_mut().into_iter().for_each(|last| last.rotated = records_proof(view));
    let mut done = ContentRotated { version: next.latest(), ..ContentRotated::default() };
    done.warnings.extend(owning_file(view, held));
    let mut scratch = Scratch::new(view.clone());
    scratch.apply([Change::Update(I::object(next))]);
    let view = scratch.view();
    let repoint = |spec: &ServiceSpec| repointed(spec, held.id, done.version);
    for service in view.services() {
        let wanted = repoint(&service.spec);
        // After a failed rotation, or beside a release that has dropped it, only an older release has the old content.
        let is_served = || {
            let older = view.service_releases(service.id).filter(|it| service.may_stand_in(it.spec_version));
            older.map(|it| &it.spec).chain(service.spec_before()).any(|spec| repoint(spec).is_some())
        };
        let edit = |spec: &mut ServiceSpec| {
            if let Some(new) = repoint(spec) {
                *spec = new;
            }
        };
        let next = match wanted {
            _ if I::KIND == Kind::Secret && (wanted.is_some() || is_served()) => {
                Transition::rotate(&view, service, &edit, steps, now)
            }
            Some(spec) => Transition::to(&view, service, spec, now),
            None => continue,
        };
        done.services.push(service.spec.name.clone());
        scratch.apply(next.changes());
    }
    (scratch.into_transaction(), done)
}

/// A warning if the next deployment of its stack will set the content again.
fn owning_file<I: ContentKind>(view: &View, held: &ContentObject<I>) -> Option<String> {
    let stack = &view.stack_named(held.spec.labels.get(skep_model::STACK_LABEL)?)?.spec;
    let declared = if I::KIND == Kind::Secret { &stack.secrets } else { &stack.configs };
    declared.iter().any(|own| own.spec.name == held.spec.name).then(|| {
        format!("{} {} comes from a file of stack {}: change that too, or the next deployment brings the old content back", I::KIND.word(), held.spec.name, stack.name)
    })
}

/// The changes by which a deployment replaces the content of a secret or config, and updates those of `services` that use it.
pub(super) fn replaced<I: ContentKind>(
    view: &View,
    held: &ContentObject<I>,
    content: Content,
    now: Timestamp,
    services: impl Fn(&Service) -> bool,
) -> Vec<Change> {
    let updates = view.services().filter(|service| service.pruned.is_none() && services(service)).filter_map(
        |service| {
            Some(
                Transition::to(view, service, repointed(&service.spec, held.id, held.latest() + 1)?, now)
                    .changes(),
            )
        },
    );
    [Change::Update(I::object(rotated(view, held, content, now)))]
        .into_iter()
        .chain(updates.flatten())
        .collect()
}

/// Adds a new version of the content, and drops old versions that nothing refers to.
fn rotated<I: ContentKind>(
    view: &View,
    held: &ContentObject<I>,
    content: Content,
    now: Timestamp,
) -> ContentObject<I> {
    let named = named_contents(view);
    let needed = |version: &ContentVersion| {
        [held.latest(), held.last_rotation()].contains(&version.number)
            || named.contains(&held.id.version(version.number))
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
    let (kind, bound) = (I::KIND.word(), I::BYTES_MAX + 1);
    let reason =
        format!("{kind} data must be larger than 0 and less than {bound} bytes; this is {bytes} bytes");
    Err(Invalid::new("data", reason).into())
}

fn read<'a, I: ContentKind>(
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
            let (name, version) = (&held.spec.name, reference.version);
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
    let using = view.references().filter(|it| it.is_in_use() && uses(it.spec));
    using.map(|it| it.spec.name.as_str()).collect::<BTreeSet<_>>().into_iter().collect()
}

/// The spec with this version of the content; none if it does not use it or already has
/// that version.
fn repointed<I: ContentKind>(spec: &ServiceSpec, id: I, number: u64) -> Option<ServiceSpec> {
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
pub(super) fn named_contents(view: &View) -> BTreeSet<ContentKey> {
    view.references().flat_map(|it| it.spec.contents()).collect()
}
