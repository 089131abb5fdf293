//! Decides which services get the newer image when their tag has moved.
//!
//! One tag is one version in a project. If one of its services has data, they all keep their image until somebody asks for the newer
//! one, because an upgrade may convert that data. Other tags are followed: pipelines push an image and then run `skep up`.

use std::collections::BTreeMap;

use skep_model::{ImageReference, PullPolicy, ReleaseState, Service, ServiceSpec};
use skep_plan::serving_release;
use skep_store::View;

use super::request::{PinnedImage, ProjectState, ServiceTags};
use super::stored_data;
use crate::{ControlError, Finding, FindingCode};

/// A service of the file whose tag a registry has resolved.
struct Tagged<'a> {
    name: &'a str,
    tags: &'a ServiceTags,
    /// Whether the user has asked for the newest image.
    wants_newest: bool,
    /// Whether it keeps its image unless somebody asks: because its policy says so, or for its data.
    holds: bool,
    /// The image of this tag that it has, or has had.
    current: Option<PinnedImage>,
    /// Whether it has data, and was removed before the image that has written that was recorded.
    is_forgotten: bool,
}

/// The deployed services that a deployment leaves out, with the images that it gives to others of their tags.
pub(crate) type Followers = BTreeMap<String, PinnedImage>;

/// Gives the services that are to keep their images those back. They come with the newest digests.
pub(super) fn choose_images(
    state: &ProjectState<'_>,
    services: &mut [ServiceSpec],
    findings: &mut Vec<Finding>,
) -> Result<Followers, ControlError> {
    let mut newest_of_tags = BTreeMap::new();
    for spec in services.iter_mut() {
        let Some(tags) = state.project.tags.get(&spec.name) else { continue };
        if matches!(tags.policy, Some(PullPolicy::Missing | PullPolicy::Never)) {
            keep_step_images(tags, spec, &earlier_specs(state, &spec.name));
        }
        if !tags.image.is_empty() {
            newest_of_tags.insert(tags.image.as_str(), spec.task.container.image.clone());
        }
    }
    let mut followers = Followers::new();
    for (tag, newest) in newest_of_tags {
        // Those that this deployment leaves out count too.
        let declared = state.project.declared.iter().filter_map(|written| {
            let tags = state.project.tags.get(&written.name).filter(|tags| tags.image == tag)?;
            let spec = services.iter().find(|spec| spec.name == written.name);
            let spec =
                spec.or_else(|| earlier_specs(state, &written.name).first().copied()).unwrap_or(written);
            Some(Tagged::of(state, &written.name, spec, tags, &newest))
        });
        let all = Vec::from_iter(declared);
        findings.extend(choose(state, tag, &newest, &all, services)?);
        for (name, image) in left_behind(state, &newest, &all, services) {
            let text = format!("It gets the newer image of {tag} too, so that the project runs one version.");
            findings.push(Finding::new(FindingCode::MovedTag, &name, text));
            followers.insert(name, image);
        }
    }
    Ok(followers)
}

/// The services that would stay on an older image while this deployment starts the newest.
fn left_behind(
    state: &ProjectState<'_>,
    newest: &str,
    all: &[Tagged<'_>],
    services: &[ServiceSpec],
) -> Followers {
    let in_request = |name: &str| services.iter().find(|spec| spec.name == name);
    let deployed_image = |name: &str| state.deployed.get(name).map(|spec| spec.task.container.image.as_str());
    let mut upgraded = all.iter().filter_map(|own| in_request(own.name)).filter(|spec| {
        spec.task.container.image == newest
            && spec.mode.replicas() != Some(0)
            && deployed_image(&spec.name) != Some(newest)
    });
    let Some(first) = upgraded.next() else { return Followers::new() };
    let image = PinnedImage { image: newest.to_owned(), platforms: first.task.placement.platforms.clone() };
    let follows = |own: &&Tagged<'_>| {
        in_request(own.name).is_none()
            && !matches!(own.tags.policy, Some(PullPolicy::Missing | PullPolicy::Never))
            && deployed_image(own.name)
                .is_some_and(|image| image != newest && ImageReference::is_pin_of(image, &own.tags.image))
    };
    all.iter().filter(follows).map(|own| (own.name.to_owned(), image.clone())).collect()
}

/// Gives each of the services with this tag the image that it is to run.
fn choose(
    state: &ProjectState<'_>,
    tag: &str,
    newest: &str,
    all: &[Tagged<'_>],
    services: &mut [ServiceSpec],
) -> Result<Vec<Finding>, ControlError> {
    let holder = all
        .iter()
        .filter(|own| own.holds)
        .filter_map(|own| own.current.as_ref())
        .find(|own| own.image != newest);
    let held = if all.iter().any(|own| own.wants_newest) { None } else { holder };
    let (mut findings, mut kept) = (Vec::new(), Vec::new());
    for own in all {
        let Some(spec) = services.iter_mut().find(|spec| spec.name == own.name) else {
            // It has to take the newer image together with the others.
            kept.extend((held.is_some() && own.holds && own.current.is_some()).then_some(own.name));
            continue;
        };
        if own.current.is_none() && state.project.refuses_new_images {
            return Err(ControlError::Precondition(format!(
                "service {} has not run {tag} yet, and this node does not have it: leave out --pull never",
                spec.name
            )));
        }
        let is_pinned = !own.wants_newest && own.tags.policy.is_some();
        // One that has run another version is not taken back.
        let image = if is_pinned || held.is_some() { own.current.as_ref().or(held) } else { None };
        // Of an image without a digest, nobody knows whether it is older.
        let is_older = |image: &PinnedImage| image.image != newest && image.image.contains('@');
        let mut note = |text: String| findings.push(Finding::new(FindingCode::MovedTag, own.name, text));
        match image.filter(|image| image.image != newest) {
            _ if spec.task.container.pull == PullPolicy::Never => {}
            _ if own.is_forgotten => note(format!(
                "It starts on its earlier data. If {tag} has moved since the service last ran, it may get the newer image."
            )),
            Some(image) => kept.extend(is_older(image).then_some(own.name)),
            None if own.current.as_ref().is_some_and(is_older) => {
                note(format!("It gets the newer image of {tag}."))
            }
            None => {}
        }
        if let Some(PinnedImage { image, platforms }) = image.filter(|image| image.image != newest).cloned() {
            (spec.task.container.image, spec.task.placement.platforms) = (image, platforms);
        }
    }
    kept.sort_unstable();
    if let Some(first) = kept.iter().find(|name| services.iter().any(|spec| spec.name == **name)) {
        let prefix = format!("{}_", state.stack);
        let keys =
            Vec::from_iter(kept.iter().map(|name| name.strip_prefix(&prefix).unwrap_or(name))).join(" ");
        let text = format!(
            "It keeps its image, although {tag} has a newer one. To take that: skep up --pull always {keys}"
        );
        findings.push(Finding::new(FindingCode::MovedTag, first, text));
    }
    Ok(findings)
}

impl<'a> Tagged<'a> {
    fn of(
        state: &ProjectState<'_>,
        name: &'a str,
        spec: &ServiceSpec,
        tags: &'a ServiceTags,
        newest: &str,
    ) -> Self {
        let (view, tag) = (state.view, &tags.image);
        let never_pulls = spec.task.container.pull == PullPolicy::Never;
        let deployed = deployed_service(state, name);
        let recorded = stored_data::image_of(state, spec, tag)
            .map(|image| PinnedImage { image, platforms: spec.task.placement.platforms.clone() });
        // The image of a first release that has failed is nothing to keep.
        let has_never_worked = recorded.is_none()
            && deployed.is_some_and(|service| has_failed(service) && proven_spec(view, service).is_none());
        let wants_newest =
            tags.policy == Some(PullPolicy::Always) || (!never_pulls && was_pulled(tags, newest));
        let holds = !wants_newest
            && (tags.policy.is_some() || (stored_data::has_data(view, spec) && !has_never_worked));
        let is_forgotten =
            holds && deployed.is_none() && recorded.is_none() && stored_data::is_recorded(view, spec);
        let mut current = deployed_image(state, name, tag).or(recorded);
        // Whoever says `never` brings the images to the node by hand. Without a record, only the node knows an older image.
        if holds
            && (never_pulls || current.is_none())
            && !stored_data::is_elsewhere(view, spec, state.project.nodes.node)
        {
            current = state.project.nodes.images.get(tag).cloned().or(current);
        }
        Self { name, tags, wants_newest, holds, current, is_forgotten }
    }
}

fn keep_step_images(tags: &ServiceTags, spec: &mut ServiceSpec, earlier: &[&ServiceSpec]) {
    for (tag, step) in tags.steps.iter().zip(&mut spec.pre_start).filter(|(tag, _)| !tag.is_empty()) {
        let mut known = earlier.iter().flat_map(|before| &before.pre_start);
        if let Some(known) = known.find(|known| ImageReference::is_pin_of(&known.image, tag)) {
            step.image.clone_from(&known.image);
        }
    }
}

fn was_pulled(tags: &ServiceTags, image: &str) -> bool {
    image.split_once('@').is_some_and(|(_, digest)| digest == tags.pulled)
}

fn deployed_image(state: &ProjectState<'_>, service: &str, tag: &str) -> Option<PinnedImage> {
    earlier_specs(state, service).into_iter().find_map(|spec| {
        let image = &spec.task.container.image;
        (image == tag || ImageReference::is_pin_of(image, tag))
            .then(|| PinnedImage { image: image.clone(), platforms: spec.task.placement.platforms.clone() })
    })
}

/// The specs whose images the service may be running, the likeliest first. The image of a failed release is none to keep.
fn earlier_specs<'v>(state: &ProjectState<'v>, name: &str) -> Vec<&'v ServiceSpec> {
    let Some(service) = deployed_service(state, name) else { return Vec::new() };
    let mut specs = vec![&*service.spec];
    specs.extend(proven_spec(state.view, service));
    if has_failed(service) {
        specs.reverse();
    }
    specs
}

fn deployed_service<'v>(state: &ProjectState<'v>, name: &str) -> Option<&'v Service> {
    let service = state.view.service_named(name)?;
    (service.spec.stack() == Some(&state.stack)).then_some(service)
}

fn proven_spec<'v>(view: &'v View, service: &Service) -> Option<&'v ServiceSpec> {
    serving_release(view, service).map(|release| &*release.spec)
}

fn has_failed(service: &Service) -> bool {
    service.releases.wanted.state == ReleaseState::Failed
}
