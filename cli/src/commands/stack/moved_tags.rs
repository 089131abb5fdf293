//! Decides which services of `skep up` get the newer image when their tag has moved.
//!
//! A database keeps its image until somebody asks for the newer one, because an upgrade may convert its data. Other
//! services follow their tags: pipelines push an image and then run `skep up`.

use std::collections::BTreeMap;
use std::path::Path;

use skep_client::{Client, Failure, Query};
use skep_model::{
    ImageName, ImageReference, KEEP_DATA_LABEL, Mount, MountKind, Platform, PullPolicy, ServiceSpec,
    StackSpec,
};
use skep_rest::{ImageInspect, Info, PlanStep, Service, SwarmVolume};

use super::Deployment;
use super::pulled_images::PulledImages;
use crate::commands::Pins;
use crate::commands::stack_services::of_stack;
use crate::output;

/// What is mounted from below these belongs to the host, such as a socket or the time zone.
const SYSTEM_DIRECTORIES: [&str; 6] = ["/dev", "/etc", "/proc", "/run", "/sys", "/var/run"];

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
    /// Its key in the file.
    key: String,
    tag: String,
    outcome: Outcome,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Outcome {
    Kept,
    Followed,
    /// Nobody has asked for it, and the newer image gets the data.
    FollowedWithData,
    /// The service was removed, and with it the knowledge of the image that has written its data.
    Forgotten,
}

impl MovedTag {
    fn sentence(&self) -> String {
        let Self { key, tag, .. } = self;
        match self.outcome {
            Outcome::Kept => {
                format!(
                    "It keeps its image, although {tag} has a newer one. To take that: skep up --pull always {key}"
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
    let mut moved = Vec::new();
    for (written, spec) in deployment.spec.services.iter().zip(&mut stack.services) {
        let (policy, tag) = (rules.of(written), &written.task.container.image);
        if let Some(reason) = pins.failure(tag).filter(|_| rules.asks_for_newest(written)) {
            return Err(Failure::Invalid(format!("cannot pull {tag} for service {}: {reason}", spec.name)));
        }
        let service = deployed.iter().find(|it| it.spec.name == spec.name);
        if matches!(policy, Some(PullPolicy::Missing | PullPolicy::Never)) {
            keep_step_images(written, spec, &service.map(specs_of).unwrap_or_default(), pins);
        }
        if pins.is_from_registry(tag)
            && let Some(outcome) = choice.choose(tag, spec, service).await?
        {
            let key = spec.name.strip_prefix(&format!("{}_", stack.name)).unwrap_or(&spec.name).to_owned();
            moved.push(MovedTag { service: spec.name.clone(), key, tag: tag.clone(), outcome });
        }
    }
    Ok(moved)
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
        let mut current = earlier.iter().find_map(|before| image_with_tag(before, tag));
        if current.as_ref().is_some_and(|it| it.image == newest) && !never_pulls {
            return Ok(None);
        }
        let data = match &mut self.data {
            Some(known) => known,
            empty => empty.insert(StoredData::read(self.client).await?),
        };
        let (policy, has_data) = (self.rules.of(spec), data.belongs_to(spec));
        // The image of a first release that has failed is nothing to keep.
        let is_database = has_data
            && is_needed(&self.deployment.selection.declared, &spec.name)
            && !deployed.is_some_and(|it| has_failed(it) && it.proven_spec.is_none());
        let was_pulled = PulledImages::of(self.client, &self.deployment.spec.name).has(&spec.name, &newest);
        let keeps = keeps_image(policy, is_database) && (never_pulls || !was_pulled);
        // Whoever says `never` brings the images to the node by hand. After `skep down`, only the node knows an older image.
        if keeps && (never_pulls || current.is_none()) && !data.is_elsewhere(spec) {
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
        if let Some(current) = current.filter(|it| keeps && it.image != newest) {
            spec.task.container.image = current.image;
            spec.task.placement.platforms = current.platforms;
        }
        Ok(if never_pulls {
            None
        } else if keeps && deployed.is_none() && data.is_recorded(spec) {
            Some(Outcome::Forgotten)
        } else if !has_moved {
            None
        } else if keeps {
            Some(Outcome::Kept)
        } else if has_data && policy.is_none() && !was_pulled {
            Some(Outcome::FollowedWithData)
        } else {
            Some(Outcome::Followed)
        })
    }
}

fn keeps_image(policy: Option<PullPolicy>, is_database: bool) -> bool {
    match policy {
        Some(PullPolicy::Always) => false,
        Some(PullPolicy::Missing | PullPolicy::Never) => true,
        None => is_database,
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

/// The data that the swarm knows of, also of services that have been removed.
#[derive(Debug, Default)]
struct StoredData {
    volumes: Vec<SwarmVolume>,
    /// The node that this client talks to.
    node: String,
}

impl StoredData {
    async fn read(client: &Client) -> Result<Self, Failure> {
        let volumes = match client.get("/swarm/volumes").await {
            // An older daemon has no such call.
            Err(failure) if failure.is_not_found() => Vec::new(),
            volumes => volumes?,
        };
        Ok(Self { volumes, node: client.get::<Info>("/info").await?.swarm.node_id })
    }

    fn belongs_to(&self, spec: &ServiceSpec) -> bool {
        let is_cache = spec.labels.get(KEEP_DATA_LABEL).is_some_and(|value| value == "false");
        // The swarm records anonymous volumes and the project's directories as soon as they are written.
        let may_hold_data = |mount: &Mount| match &mount.kind {
            _ if mount.read_only => false,
            MountKind::Volume(volume) => !volume.name.is_empty(),
            MountKind::Bind { source, .. } => {
                let is_of_host = SYSTEM_DIRECTORIES.iter().any(|it| Path::new(source).starts_with(it));
                !is_cache && !is_of_host && !spec.task.container.has_copy_of(mount)
            }
            MountKind::Tmpfs { .. } => false,
        };
        spec.task.container.mounts.iter().any(may_hold_data)
            || self.volumes.iter().any(|volume| volume.service == spec.name && !volume.target.is_empty())
    }

    fn is_recorded(&self, spec: &ServiceSpec) -> bool {
        self.volumes.iter().any(|volume| volume.service == spec.name)
    }

    /// Whether another node has the service's data. This node's image may then be older than the one that has written it.
    fn is_elsewhere(&self, spec: &ServiceSpec) -> bool {
        self.volumes.iter().any(|volume| volume.service == spec.name && volume.node_id != self.node)
    }
}

#[cfg(test)]
mod tests {
    use skep_model::VolumeMount;

    use super::*;

    fn mounting(kind: MountKind, read_only: bool) -> ServiceSpec {
        let mut spec = ServiceSpec { name: "shop_db".into(), ..ServiceSpec::default() };
        spec.task.container.mounts.push(Mount { target: "/rows".into(), kind, read_only });
        spec
    }

    #[test]
    fn only_a_database_keeps_its_image_unasked() {
        assert!(keeps_image(None, true) && !keeps_image(None, false));
        assert!(keeps_image(Some(PullPolicy::Missing), false));
        assert!(!keeps_image(Some(PullPolicy::Always), true));
    }

    #[test]
    fn the_flag_wins_over_the_file_unless_no_node_may_pull() {
        let mut spec = mounting(MountKind::bind("/srv"), false);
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

    #[test]
    fn data_is_what_a_task_may_write_outside_the_hosts_own_directories() {
        let volume =
            |name: &str| MountKind::Volume(VolumeMount { name: name.into(), ..VolumeMount::default() });
        let mut data = StoredData::default();
        for (kind, read_only, has_data) in [
            (volume("rows"), false, true),
            (volume("rows"), true, false),
            (volume(""), false, false),
            (MountKind::bind("/srv/pg"), false, true),
            (MountKind::bind("/var/run/docker.sock"), false, false),
        ] {
            let spec = mounting(kind, read_only);
            assert_eq!(data.belongs_to(&spec), has_data, "{:?}", spec.task.container.mounts);
        }
        data.volumes.push(SwarmVolume {
            service: "shop_db".into(),
            target: "/rows".into(),
            ..SwarmVolume::default()
        });
        assert!(data.belongs_to(&mounting(volume(""), false)));
    }
}
