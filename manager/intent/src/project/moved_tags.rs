//! Decides which services get the newer image when their tag has moved.
//!
//! A database keeps its image until somebody asks for the newer one, because an upgrade may convert its data. Other
//! services follow their tags: pipelines push an image and then run `skep up`.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{ImageReference, PullPolicy, ReleaseState, Service, ServiceSpec};
use skep_plan::serving_release;
use skep_store::View;

use super::request::{PinnedImage, ProjectState, ServiceTags};
use super::stored_data::{self, share_data};
use crate::{ControlError, Finding, FindingCode};

/// Gives the services that are to keep their images those back. They come with the newest digests.
pub(super) fn choose_images(
    state: &ProjectState<'_>,
    services: &mut [ServiceSpec],
) -> Result<Vec<Finding>, ControlError> {
    let (mut moved, mut kept, mut newest_of_tags) = (Vec::new(), Vec::new(), BTreeMap::new());
    for spec in services.iter_mut() {
        let Some(tags) = state.project.tags.get(&spec.name) else { continue };
        if matches!(tags.policy, Some(PullPolicy::Missing | PullPolicy::Never)) {
            keep_step_images(tags, spec, &earlier_specs(state, &spec.name));
        }
        if tags.image.is_empty() {
            continue;
        }
        let newest = spec.task.container.image.clone();
        if tags.policy.is_none() {
            newest_of_tags.insert(&tags.image, newest.clone());
        }
        if let Some(outcome) = choose(state, tags, spec)? {
            let partners = BTreeSet::new();
            moved.push(MovedTag { service: spec.name.clone(), partners, tag: &tags.image, outcome });
        }
        if spec.task.container.image != newest {
            kept.push((spec.clone(), &tags.image));
        }
    }
    // A database that this deployment leaves out still holds back the services that write to its data.
    for written in
        state.project.declared.iter().filter(|own| services.iter().all(|spec| spec.name != own.name))
    {
        let Some(tags) = state.project.tags.get(&written.name) else { continue };
        let Some(newest) = newest_of_tags.get(&tags.image) else { continue };
        let mut spec = earlier_specs(state, &written.name).first().copied().unwrap_or(written).clone();
        spec.task.container.image.clone_from(newest);
        choose(state, tags, &mut spec)?;
        if spec.task.container.image != *newest {
            kept.push((spec, &tags.image));
        }
    }
    for (database, tag) in kept {
        for partner in hold_back_partners(state, &database, tag, services) {
            note_held_back(&mut moved, &database.name, partner, tag);
        }
    }
    Ok(moved.iter().map(|tag| tag.finding(&state.stack)).collect())
}

/// Gives `spec`, which has the newest image of its tag, the image that it is to run. Returns what there is to say.
fn choose(
    state: &ProjectState<'_>,
    tags: &ServiceTags,
    spec: &mut ServiceSpec,
) -> Result<Option<Outcome>, ControlError> {
    let (view, project, tag) = (state.view, state.project, &tags.image);
    let newest = spec.task.container.image.clone();
    let never_pulls = spec.task.container.pull == PullPolicy::Never;
    let deployed = deployed_service(state, &spec.name);
    let deployed_image = deployed_image(state, &spec.name, tag);
    if deployed_image.as_ref().is_some_and(|own| own.image == newest) && !never_pulls {
        return Ok(None);
    }
    let recorded_image = stored_data::image_of(view, spec, tag)
        .map(|image| PinnedImage { image, platforms: spec.task.placement.platforms.clone() });
    let is_failed_first =
        deployed.is_some_and(|service| has_failed(service) && proven_spec(view, service).is_none());
    let mut dependencies = project.declared.iter().flat_map(|other| &other.depends_on);
    let facts = TagFacts {
        policy: tags.policy,
        has_data: stored_data::has_data(view, spec),
        is_needed: dependencies.any(|dependency| dependency.service == spec.name),
        has_never_worked: is_failed_first && recorded_image.is_none(),
        was_pulled: !never_pulls && was_pulled(tags, &newest),
    };
    let is_forgotten = deployed.is_none() && recorded_image.is_none() && stored_data::is_recorded(view, spec);
    let mut current = deployed_image.or(recorded_image);
    // Whoever says `never` brings the images to the node by hand. Without a record, only the node knows an older image.
    if facts.keeps_image()
        && (never_pulls || current.is_none())
        && !stored_data::is_elsewhere(view, spec, project.nodes.node)
    {
        current = project.nodes.images.get(tag).cloned().or(current);
    }
    if current.is_none() && project.refuses_new_images {
        return Err(ControlError::Precondition(format!(
            "service {} has not run {tag} yet, and this node does not have it: leave out --pull never",
            spec.name
        )));
    }
    // Of an image without a digest, nobody knows whether it is older.
    let has_moved = current.as_ref().is_some_and(|own| own.image != newest && own.image.contains('@'));
    if let Some(current) = current.filter(|own| facts.keeps_image() && own.image != newest) {
        spec.task.container.image = current.image;
        spec.task.placement.platforms = current.platforms;
    }
    Ok(if never_pulls { None } else { facts.outcome(has_moved, is_forgotten) })
}

/// Gives the image that a database keeps to the services of the same tag that write to its data, and returns their names. Such a
/// worker or migration would convert the data just as well. One that has run another version is not taken back.
fn hold_back_partners(
    state: &ProjectState<'_>,
    database: &ServiceSpec,
    tag: &str,
    services: &mut [ServiceSpec],
) -> Vec<String> {
    let (image, mut partners) = (&database.task.container.image, Vec::new());
    for spec in services.iter_mut().filter(|spec| spec.name != database.name) {
        let Some(tags) = state.project.tags.get(&spec.name).filter(|tags| tags.image == tag) else {
            continue;
        };
        // The paths of a database that is neither deployed nor being deployed are known only as the file has them.
        let written = state.project.declared.iter().find(|written| written.name == spec.name);
        let is_partner =
            share_data(spec, database) || written.is_some_and(|written| share_data(written, database));
        if !is_partner || tags.policy.is_some() || was_pulled(tags, &spec.task.container.image) {
            continue;
        }
        if deployed_image(state, &spec.name, tag).is_none_or(|own| own.image == *image) {
            spec.task.container.image.clone_from(image);
            spec.task.placement.platforms.clone_from(&database.task.placement.platforms);
            partners.push(spec.name.clone());
        }
    }
    partners
}

/// The database's message names its partners, since they take the newer image together.
fn note_held_back<'t>(moved: &mut Vec<MovedTag<'t>>, database: &str, partner: String, tag: &'t str) {
    moved.retain(|own| own.service != partner || matches!(own.outcome, Outcome::Kept | Outcome::Forgotten));
    let partners = BTreeSet::from([database.to_owned(), partner.clone()]);
    match moved.iter_mut().find(|own| own.service == database || own.service == partner) {
        Some(message) => message.partners.extend(partners),
        None => moved.push(MovedTag { service: partner, partners, tag, outcome: Outcome::Kept }),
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

/// A service whose tag stands for another image than the one that it has had.
struct MovedTag<'t> {
    service: String,
    /// The services that keep the same image together with it.
    partners: BTreeSet<String>,
    tag: &'t str,
    outcome: Outcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Kept,
    Followed,
    /// Nobody has asked for it, and the newer image gets the data.
    FollowedWithData,
    /// The service was removed before the image that has written its data was recorded.
    Forgotten,
}

impl MovedTag<'_> {
    fn finding(&self, stack: &str) -> Finding {
        let (tag, prefix) = (self.tag, format!("{stack}_"));
        let names = self.partners.iter().chain([&self.service]);
        let keys = BTreeSet::from_iter(names.map(|name| name.strip_prefix(&prefix).unwrap_or(name)));
        let keys = Vec::from_iter(keys).join(" ");
        let text = match self.outcome {
            Outcome::Kept => {
                format!(
                    "It keeps its image, although {tag} has a newer one. To take that: skep up --pull always {keys}"
                )
            }
            Outcome::Forgotten => format!(
                "It starts on its earlier data. If {tag} has moved since the service last ran, it may get the newer image."
            ),
            Outcome::Followed => format!("It gets the newer image of {tag}."),
            Outcome::FollowedWithData => format!(
                "It gets the newer image of {tag}, which may convert its data. To prevent that, set pull_policy: missing"
            ),
        };
        let code = if self.outcome == Outcome::FollowedWithData {
            FindingCode::NewerImage
        } else {
            FindingCode::MovedTag
        };
        Finding::new(code, &self.service, text)
    }
}

/// What decides whether a service follows its tag.
#[derive(Clone, Copy, Debug, Default)]
struct TagFacts {
    policy: Option<PullPolicy>,
    has_data: bool,
    /// Whether other services depend on it.
    is_needed: bool,
    /// The image of a first release that has failed is nothing to keep.
    has_never_worked: bool,
    /// Whether `skep pull` has asked for the newest image.
    was_pulled: bool,
}

impl TagFacts {
    fn keeps_image(self) -> bool {
        let is_database = self.has_data && self.is_needed && !self.has_never_worked;
        match self.policy {
            _ if self.was_pulled => false,
            Some(PullPolicy::Always) => false,
            Some(PullPolicy::Missing | PullPolicy::Never) => true,
            None => is_database,
        }
    }

    /// What there is to say.
    fn outcome(self, has_moved: bool, is_forgotten: bool) -> Option<Outcome> {
        if self.keeps_image() && is_forgotten {
            Some(Outcome::Forgotten)
        } else if !has_moved {
            None
        } else if self.keeps_image() {
            Some(Outcome::Kept)
        } else if self.has_data && self.policy.is_none() && !self.was_pulled {
            Some(Outcome::FollowedWithData)
        } else {
            Some(Outcome::Followed)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_database_keeps_its_image_unasked() {
        let database = TagFacts { has_data: true, is_needed: true, ..TagFacts::default() };
        assert_eq!(database.outcome(true, false), Some(Outcome::Kept));
        assert_eq!(
            TagFacts { is_needed: false, ..database }.outcome(true, false),
            Some(Outcome::FollowedWithData)
        );
        assert_eq!(TagFacts { has_data: false, ..database }.outcome(true, false), Some(Outcome::Followed));
        assert!(TagFacts { policy: Some(PullPolicy::Missing), ..TagFacts::default() }.keeps_image());
        assert!(!TagFacts { policy: Some(PullPolicy::Always), ..database }.keeps_image());
        assert!(!TagFacts { was_pulled: true, ..database }.keeps_image());
        assert!(!TagFacts { has_never_worked: true, ..database }.keeps_image());
    }
}
