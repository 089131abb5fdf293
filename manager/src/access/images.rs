//! Which images a stack may run, and under which names it may build.
//!
//! Nodes keep the images of all stacks in one store, and start what they have without asking a registry. So an image counts
//! as allowed only if the stack has built it, has run it before, or could pull it with the caller's own login.

use skep_model::{Grant, GrantKind, ImageName, ServiceSpec, StackAccess};
use skep_store::View;

use super::Call;
use super::guard::{check_specs, holds_names, is_within_grants};

/// One spelling for all names of an image.
pub(super) fn key(image: &str) -> String {
    let name = ImageName::split(image);
    let version = name.digest.or(name.tag).unwrap_or(ImageName::DEFAULT_TAG);
    format!("{}/{} {version}", name.full_registry(), name.full_path())
}

fn images(spec: &ServiceSpec) -> impl Iterator<Item = &str> {
    spec.pulled_images().chain(spec.task.container.project_files.iter().map(|file| file.image.as_str()))
}

/// The images of the spec that the stack neither has been granted nor has had. A grant alone is not enough for a name with
/// a digest, because that may be the id of any image.
pub fn needs_proof<'s>(view: &View, stack: &str, spec: &'s ServiceSpec) -> Vec<&'s str> {
    let is_in = |spec: &ServiceSpec, image: &str| {
        // A build gives one image several names.
        let digest = ImageName::split(image).digest;
        let is_alias = |own: &str| {
            digest.is_some()
                && ImageName::split(own).digest == digest
                && is_own_image_name(view, stack, image)
        };
        spec.stack() == Some(stack) && images(spec).any(|own| key(own) == key(image) || is_alias(own))
    };
    let has_had = |image: &str| {
        let service = view.service_named(&spec.name).into_iter();
        let recorded = view.stack_revisions(stack).filter_map(|record| record.service(&spec.name));
        let recorded = recorded.filter_map(|it| Some(&*view.release(it.id, it.spec_version)?.spec));
        service
            .flat_map(|it| [Some(&*it.spec), it.previous_spec.as_deref()])
            .flatten()
            .chain(recorded)
            .chain(view.stack_services(stack).into_iter().map(|other| &*other.spec))
            .any(|spec| is_in(spec, image))
    };
    let is_granted = |image: &str| {
        ImageName::split(image).digest.is_none()
            && view.stack_access(stack).is_some_and(|it| it.allows(&Grant::new(GrantKind::Image, image)))
    };
    images(spec).filter(|image| !has_had(image) && !is_granted(image)).collect()
}

pub(super) fn needed(view: &View, stack: &str, spec: &ServiceSpec, call: &Call) -> Vec<Grant> {
    let unproven = needs_proof(view, stack, spec).into_iter().filter(|image| !call.has_proven(stack, image));
    unproven.map(|image| Grant::new(GrantKind::Image, image)).collect()
}

/// Whether a build may keep the images that the stack's services run. A user or token may have made those, with other contents than
/// their source says, so they must not be given more than the stack's grants.
pub fn may_reuse_images(view: &View, stack: &str) -> bool {
    let has_deployers = view.stack_access(stack).is_some_and(|access| access.delegated);
    !has_deployers || is_within_grants(view, stack)
}

/// Whether the name was granted, or begins with the stack's as those do that Compose makes up, and not with a longer one.
/// A stack that came later takes away no name that is in use.
pub fn is_own_image_name(view: &View, stack: &str, image: &str) -> bool {
    let name = Grant::new(GrantKind::Image, image);
    let rest = name.value.strip_prefix(&stack.to_ascii_lowercase()).unwrap_or_default();
    let is_used = || {
        let services = view.stack_services(stack);
        services.iter().flat_map(|it| images(&it.spec)).any(|own| Grant::new(GrantKind::Image, own) == name)
    };
    let is_free = || longer_stack(view, stack, &name.value).is_none() || is_used();
    (rest.starts_with(['-', '_']) && !rest.contains('/') && is_free())
        || view.stack_access(stack).is_some_and(|access| access.allows(&name))
}

/// The stack with a longer name than this one, with which the image's name begins.
fn longer_stack<'n>(view: &View, stack: &str, image: &'n str) -> Option<&'n str> {
    let ends = image.match_indices(['-', '_']).map(|(at, _)| at).filter(|at| *at > stack.len());
    ends.filter_map(|at| image.get(..at)).find(|other| holds_names(view, other))
}

/// Whether a build for the stack may give its image this name. Tasks that name an image without a digest get the newest.
///
/// # Errors
/// If it is not the stack's, or something runs under it that the stack could not deploy.
pub fn check_image_name(view: &View, stack: &str, image: &str) -> Result<(), String> {
    let name = Grant::new(GrantKind::Image, image);
    if !is_own_image_name(view, stack, image) {
        if let Some(other) = longer_stack(view, stack, &name.value) {
            return Err(format!(
                "permission denied: image names that begin with {other}- or {other}_ belong to stack {other}: rename {}",
                name.value
            ));
        }
        return Err(format!(
            "permission denied: the images of stack {stack} must have names that begin with {}-. Rename {}, or ask an admin \
             for all stacks to run: skep stack allow {stack} {name}",
            stack.to_ascii_lowercase(),
            name.value
        ));
    }
    let specs = view.references().filter(|it| it.service.is_some()).map(|it| it.spec);
    for spec in specs.filter(|spec| images(spec).any(|own| key(own) == key(image))) {
        if spec.stack() != Some(stack) {
            return Err(format!(
                "permission denied: a service outside stack {stack} uses image {image}: choose another name"
            ));
        }
        check_specs(view, stack, [spec])?;
    }
    let is_reserved = |other: &&std::sync::Arc<StackAccess>| other.stack != stack && other.allows(&name);
    match view
        .all_stack_access()
        .find(is_reserved)
        .filter(|_| view.stack_access(stack).is_none_or(|own| !own.allows(&name)))
    {
        Some(_) => Err(format!(
            "permission denied: the image name {} is granted to another stack: choose another",
            name.value
        )),
        None => Ok(()),
    }
}
