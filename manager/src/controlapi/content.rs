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

use skep_intent::contents::{
    ContentKind, new_content, refuse_purged, with_content_version, with_new_version,
};
use skep_intent::services::{check_secrets, refuse_invalid_certificates};
use skep_model::{
    Change, Content, ContentObject, ContentSpec, Invalid, Kind, ServiceSpec, Timestamp, Transaction, limits,
    validate_content_spec,
};
use skep_plan::{PreStartSteps, Transition};
use skep_store::{Scratch, View};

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
    /// If it does not exist, something else would change, the content is empty, too large or was purged, or
    /// somebody else changed it since.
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
                if let Some(content) = new {
                    refuse_purged(held, content)?;
                }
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
                            check_secrets(spec, new_content)?;
                            refuse_invalid_certificates(spec, new_content, now)?;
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

/// The names of the services that use a secret or config, sorted.
fn users<I: ContentKind>(view: &View, id: I) -> Vec<&str> {
    let uses = |spec: &ServiceSpec| I::references(spec).any(|reference| reference.id == Some(id));
    let using = view.references().filter(|reference| reference.is_in_use() && uses(reference.spec));
    using.map(|reference| reference.spec.name.as_str()).collect::<BTreeSet<_>>().into_iter().collect()
}
