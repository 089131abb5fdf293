//! Decides which services of `skep up` get the newer image when their tag has moved.
//!
//! A database keeps its image until somebody asks for the newer one, because an upgrade may convert its data. Other
//! services follow their tags: pipelines push an image and then run `skep up`.

use std::collections::{BTreeMap, BTreeSet};

use skep_client::{Client, Failure, Query};
use skep_model::{ImageName, ImageReference, Platform, PullPolicy, ServiceSpec, StackSpec};
use skep_rest::{ImageInspect, PlanStep, Service};
use skep_terminal::output;
use skep_terminal::stack_services::of_stack;

use super::Deployment;
use super::pulled_images::PulledImages;
use super::stored_data::{StoredData, share_data};
use crate::pin::Pins;

/// What the user has said about pulling.
#[derive(Debug, Default)]
pub(crate) struct PullRules {
    /// `--pull`.
    pub(crate) flag: Option<PullPolicy>,
    /// The full names of the services that the command names.
    pub(crate) named: Vec<String>,
    /// `pull_policy`, by the full names of the services that have one.
    pub(crate) in_file: BTreeMap<String, PullPolicy>,
}

impl PullRules {
    fn of(&self, service: &ServiceSpec) -> Option<PullPolicy> {
        // No node would pull the newer image.
        if service.task.container.pull == PullPolicy::Never {
            return Some(PullPolicy::Never);
        }
        let flag = self.flag.filter(|flag| *flag != PullPolicy::Always || self.asks_for_newest(service));
        flag.or_else(|| self.in_file.get(&service.name).copied())
    }

    /// Asking for an application's newest image does not ask for that of its database.
    fn asks_for_newest(&self, service: &ServiceSpec) -> bool {
        self.flag == Some(PullPolicy::Always)
            && service.task.container.pull != PullPolicy::Never
            && (self.named.is_empty() || self.named.contains(&service.name))
    }
}

/// A service whose tag stands for another image than the one that it has had.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct MovedTag {
    service: String,
    /// Its key in the file, and those of the services that keep the same image because it does.
    keys: BTreeSet<String>,
    tag: String,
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

impl MovedTag {
    fn sentence(&self) -> String {
        let (tag, keys) = (&self.tag, Vec::from_iter(self.keys.iter().map(String::as_str)).join(" "));
        match self.outcome {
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
        }
    }

    pub(super) fn print(&self) {
        let start = if self.outcome == Outcome::FollowedWithData { "WARNING: service" } else { "Service" };
        output::warning(&format!("{start} {}: {}", self.service, self.sentence()));
    }

    pub(super) fn add_to(&self, steps: &mut [PlanStep]) {
        for step in steps.iter_mut().filter(|step| step.kind == "service" && step.name == self.service) {
            let list =
                if self.outcome == Outcome::FollowedWithData { &mut step.dangers } else { &mut step.notes };
            list.push(self.sentence());
        }
    }
}

/// An image as a spec names it.
#[derive(Debug)]
struct PinnedImage {
    image: String,
    platforms: Vec<Platform>,
}

/// Gives the services that are to keep their images those back. `stack` has the newest digests, which `pins` has found.
///
/// # Errors
/// If the stack cannot be read, or `--pull` cannot be obeyed.
pub(super) async fn decide(
    client: &Client,
    deployment: &Deployment,
    pins: &Pins<'_>,
    stack: &mut StackSpec,
) -> Result<Vec<MovedTag>, Failure> {
    let Some(rules) = &deployment.pull_rules else { return Ok(Vec::new()) };
    let deployed = of_stack(client, &stack.name).await?;
    let mut choice = ImageChoice { client, deployment, rules, data: None };
    let (mut moved, mut kept, mut newest_of_tags) = (Vec::new(), Vec::new(), BTreeMap::new());
    for (written, spec) in deployment.spec.services.iter().zip(&mut stack.services) {
        let (policy, tag) = (rules.of(written), &written.task.container.image);
        if let Some(reason) = pins.failure(tag).filter(|_| rules.asks_for_newest(written)) {
            return Err(Failure::Invalid(format!("cannot pull {tag} for service {}: {reason}", spec.name)));
        }
        let service = deployed.iter().find(|it| it.spec.name == spec.name);
        if matches!(policy, Some(PullPolicy::Missing | PullPolicy::Never)) {
            keep_step_images(written, spec, &service.map(specs_of).unwrap_or_default(), pins);
        }
        if !pins.is_from_registry(tag) {
            continue;
        }
        let newest = spec.task.container.image.clone();
        if policy.is_none() {
            newest_of_tags.insert(tag, newest.clone());
        }
        if let Some(outcome) = choice.choose(tag, spec, service).await? {
            let keys = BTreeSet::from([key_of(&stack.name, &spec.name)]);
            moved.push(MovedTag { service: spec.name.clone(), keys, tag: tag.clone(), outcome });
        }
        if spec.task.container.image != newest {
            kept.push((spec.clone(), tag));
        }
    }
    for written in &deployment.selection.declared {
        let tag = &written.task.container.image;
        let is_left_out = stack.services.iter().all(|spec| spec.name != written.name);
        let (true, Some(newest)) = (is_left_out, newest_of_tags.get(tag)) else { continue };
        // A database that this deployment leaves out still holds back the services that write to its data.
        let service = deployed.iter().find(|it| it.spec.name == written.name);
        let mut spec =
            service.and_then(|it| specs_of(it).into_iter().next()).unwrap_or_else(|| written.clone());
        spec.task.container.image.clone_from(newest);
        choice.choose(tag, &mut spec, service).await?;
        if spec.task.container.image != *newest {
            kept.push((spec, tag));
        }
    }
    for (database, tag) in kept {
        for partner in choice.hold_back_partners(&database, tag, &deployed, stack) {
            note_held_back(&mut moved, &stack.name, &database.name, partner, tag);
        }
    }
    Ok(moved)
}

/// The database's message names its partners, since they take the newer image together.
fn note_held_back(moved: &mut Vec<MovedTag>, stack: &str, database: &str, partner: String, tag: &str) {
    moved.retain(|it| it.service != partner || matches!(it.outcome, Outcome::Kept | Outcome::Forgotten));
    let keys = BTreeSet::from([key_of(stack, database), key_of(stack, &partner)]);
    match moved.iter_mut().find(|it| it.service == database || it.service == partner) {
        Some(message) => message.keys.extend(keys),
        None => moved.push(MovedTag { service: partner, keys, tag: tag.to_owned(), outcome: Outcome::Kept }),
    }
}

fn key_of(stack: &str, service: &str) -> String {
    service.strip_prefix(&format!("{stack}_")).unwrap_or(service).to_owned()
}

/// What the choice between a service's image and the newest one depends on.
struct ImageChoice<'a> {
    client: &'a Client,
    deployment: &'a Deployment,
    rules: &'a PullRules,
    /// None until some service needs it. Most deployments move no tag.
    data: Option<StoredData>,
}

impl ImageChoice<'_> {
    /// Gives the image that a database keeps to the services of the same tag that write to its data, and returns their names. Such a
    /// worker or migration would convert the data just as well. One that has run another version is not taken back.
    fn hold_back_partners(
        &self,
        database: &ServiceSpec,
        tag: &str,
        deployed: &[Service],
        stack: &mut StackSpec,
    ) -> Vec<String> {
        let (image, pulled) = (&database.task.container.image, PulledImages::of(self.client, &stack.name));
        let mut partners = Vec::new();
        for (written, spec) in self.deployment.spec.services.iter().zip(&mut stack.services) {
            // The paths of a database that is neither deployed nor being deployed are known only as the file has them.
            let is_partner = written.task.container.image == tag
                && written.name != database.name
                && (share_data(spec, database) || share_data(written, database));
            if !is_partner
                || self.rules.of(written).is_some()
                || pulled.has(&spec.name, &spec.task.container.image)
            {
                continue;
            }
            let earlier =
                deployed.iter().find(|it| it.spec.name == spec.name).map(specs_of).unwrap_or_default();
            if earlier
                .iter()
                .find_map(|before| image_with_tag(before, tag))
                .is_none_or(|own| own.image == *image)
            {
                spec.task.container.image.clone_from(image);
                spec.task.placement.platforms.clone_from(&database.task.placement.platforms);
                partners.push(spec.name.clone());
            }
        }
        partners
    }

    /// Gives `spec`, which has the newest image of this tag, the image that it is to run. Returns what there is to say.
    async fn choose(
        &mut self,
        tag: &str,
        spec: &mut ServiceSpec,
        deployed: Option<&Service>,
    ) -> Result<Option<Outcome>, Failure> {
        let newest = spec.task.container.image.clone();
        let never_pulls = spec.task.container.pull == PullPolicy::Never;
        let earlier = deployed.map(specs_of).unwrap_or_default();
        let deployed_image = earlier.iter().find_map(|before| image_with_tag(before, tag));
        if deployed_image.as_ref().is_some_and(|it| it.image == newest) && !never_pulls {
            return Ok(None);
        }
        let data = match &mut self.data {
            Some(known) => known,
            empty => empty.insert(StoredData::read(self.client).await?),
        };
        let recorded_image = data
            .image_of(spec, tag)
            .map(|image| PinnedImage { image, platforms: spec.task.placement.platforms.clone() });
        let is_failed_first = deployed.is_some_and(|it| has_failed(it) && it.proven_spec.is_none());
        let facts = TagFacts {
            policy: self.rules.of(spec),
            has_data: data.belongs_to(spec),
            is_needed: is_needed(&self.deployment.selection.declared, &spec.name),
            has_never_worked: is_failed_first && recorded_image.is_none(),
            was_pulled: !never_pulls
                && PulledImages::of(self.client, &self.deployment.spec.name).has(&spec.name, &newest),
        };
        let is_forgotten = deployed.is_none() && recorded_image.is_none() && data.is_recorded(spec);
        let mut current = deployed_image.or(recorded_image);
        // Whoever says `never` brings the images to the node by hand. Without a record, only the node knows an older image.
        if facts.keeps_image() && (never_pulls || current.is_none()) && !data.is_elsewhere(spec) {
            current = image_on_node(self.client, tag).await.or(current);
        }
        if current.is_none() && self.rules.flag == Some(PullPolicy::Never) {
            return Err(Failure::Invalid(format!(
                "service {} has not run {tag} yet, and this node does not have it: leave out --pull never",
                spec.name
            )));
        }
        // Of an image without a digest, nobody knows whether it is older.
        let has_moved = current.as_ref().is_some_and(|it| it.image != newest && it.image.contains('@'));
        if let Some(current) = current.filter(|it| facts.keeps_image() && it.image != newest) {
            spec.task.container.image = current.image;
            spec.task.placement.platforms = current.platforms;
        }
        Ok(if never_pulls { None } else { facts.outcome(has_moved, is_forgotten) })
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

fn is_needed(services: &[ServiceSpec], name: &str) -> bool {
    services.iter().flat_map(|other| &other.depends_on).any(|dependency| dependency.service == name)
}

fn has_failed(service: &Service) -> bool {
    service.release_status.as_ref().is_some_and(|release| release.state == "failed")
}

/// The specs whose images the service may be running, the likeliest first. The image of a failed release is none to keep.
fn specs_of(service: &Service) -> Vec<ServiceSpec> {
    let mut specs = vec![&service.spec];
    specs.extend(service.proven_spec.as_deref());
    if has_failed(service) {
        specs.reverse();
    }
    specs.into_iter().filter_map(|spec| ServiceSpec::try_from(spec.clone()).ok()).collect()
}

fn image_with_tag(spec: &ServiceSpec, tag: &str) -> Option<PinnedImage> {
    let image = &spec.task.container.image;
    (image == tag || ImageReference::is_pin_of(image, tag))
        .then(|| PinnedImage { image: image.clone(), platforms: spec.task.placement.platforms.clone() })
}

fn keep_step_images(written: &ServiceSpec, spec: &mut ServiceSpec, earlier: &[ServiceSpec], pins: &Pins<'_>) {
    for (written, step) in written.pre_start.iter().zip(&mut spec.pre_start) {
        let mut known = earlier.iter().flat_map(|before| &before.pre_start);
        if pins.is_from_registry(&written.image)
            && let Some(known) = known.find(|known| ImageReference::is_pin_of(&known.image, &written.image))
        {
            step.image.clone_from(&known.image);
        }
    }
}

/// What the node has pulled under this tag. Only an admin may ask.
async fn image_on_node(client: &Client, tag: &str) -> Option<PinnedImage> {
    let name: ImageReference = tag.parse().ok()?;
    let found: ImageInspect = client.get(&format!("/images/{}/json", Query::segment(tag))).await.ok()?;
    let mut digests = found.repo_digests.iter().map(|it| ImageName::split(it));
    let digest = digests.find(|it| it.repository == name.repository())?.digest?;
    let platform = Platform { os: found.os.clone(), architecture: found.architecture.clone() };
    Some(PinnedImage { image: format!("{name}@{digest}"), platforms: vec![platform] })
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

    #[test]
    fn the_flag_wins_over_the_file_unless_no_node_may_pull() {
        let mut spec = ServiceSpec { name: "shop_db".into(), ..ServiceSpec::default() };
        let in_file = BTreeMap::from([(spec.name.clone(), PullPolicy::Missing)]);
        let mut rules = PullRules { in_file, ..PullRules::default() };
        assert_eq!(rules.of(&spec), Some(PullPolicy::Missing));
        rules.flag = Some(PullPolicy::Always);
        assert_eq!(rules.of(&spec), Some(PullPolicy::Always));
        rules.named.push("shop_web".into());
        assert_eq!(rules.of(&spec), Some(PullPolicy::Missing), "it is only a dependency");
        spec.task.container.pull = PullPolicy::Never;
        assert_eq!(rules.of(&spec), Some(PullPolicy::Never));
    }
}
