//! Decides what is copied, or why a project cannot move.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{ImageReference, MountKind, ServiceSpec, StackSpec, clean_path};
use skep_rest::{Volume, VolumeCreate, VolumeOwner};

use super::inventory::{Container, ContainerMount, Inventory, PROJECT_LABEL};

#[derive(Debug, Default)]
pub(super) struct MovePlan {
    /// The ids of images, by the names that they get.
    pub(super) images: BTreeMap<String, String>,
    /// By their names at the destination.
    pub(super) volumes: BTreeMap<String, VolumeCopy>,
    pub(super) notes: BTreeSet<String>,
    pub(super) obstacles: BTreeSet<String>,
}

#[derive(Debug)]
pub(super) struct VolumeCopy {
    pub(super) to: VolumeCreate,
    /// The directory to copy. None if the volume's options lead to its files.
    pub(super) files: Option<String>,
    /// Whether the destination has this volume already.
    pub(super) replaces: bool,
    /// What the plan calls it.
    pub(super) shown: String,
}

impl MovePlan {
    /// From Docker to Skep. `built` has the names of the images that the file builds.
    pub(super) fn inward(inventory: &Inventory, stack: &StackSpec, built: &[String]) -> Self {
        let mut plan = Self::default();
        if inventory.containers.is_empty() {
            plan.obstacles.insert(format!(
                "Docker has no container of project {}: check its name, or run docker compose create",
                stack.name
            ));
        }
        for (_, mount) in stack.services.iter().flat_map(ServiceSpec::named_volumes) {
            if let Some(from) = inventory.docker_volumes.get(&mount.name) {
                let to = VolumeCreate {
                    name: mount.name.clone(),
                    labels: Some(mount.labels.clone()),
                    ..VolumeCreate::default()
                };
                plan.add_volume(from, to, &inventory.skep_volumes, &mount.name);
                plan.check_volume(inventory, &mount.name, &mount.name);
            }
        }
        for container in &inventory.containers {
            let name = &container.name;
            match stack.services.iter().find(|it| it.name == container.service) {
                Some(spec) => plan.add_container(inventory, container, spec, built),
                None if container.is_running => drop(plan.obstacles.insert(format!(
                    "{name} runs, but its service would not be deployed: add its --profile, or stop it"
                ))),
                None => drop(
                    plan.notes
                        .insert(format!("leave {name} and its data behind: its service is not deployed")),
                ),
            }
        }
        let is_own = |it: &&Volume| {
            it.labels.as_ref().and_then(|labels| labels.get(PROJECT_LABEL)) == Some(&stack.name)
        };
        for Volume { name, .. } in
            inventory.docker_volumes.values().filter(is_own).filter(|it| !plan.volumes.contains_key(&it.name))
        {
            plan.notes
                .insert(format!("leave volume {name} behind: no service of an active --profile mounts it"));
        }
        plan
    }

    fn add_container(
        &mut self,
        inventory: &Inventory,
        container: &Container,
        spec: &ServiceSpec,
        built: &[String],
    ) {
        let name = &container.name;
        let differs =
            |what: &str| format!("{name} differs from the file in {what}: run docker compose up -d first");
        if spec.mode.replicas().is_some_and(|count| u64::from(container.slot) > count) {
            self.obstacles.insert(format!(
                "{name} is beyond the replicas in the file: set deploy.replicas, or remove it"
            ));
        }
        if let Some(hostname) =
            container.hostname_in_data.as_ref().filter(|it| **it != spec.task.container.hostname)
        {
            self.obstacles.insert(format!(
                "{name} names its data after its host name: add hostname: \"{hostname}\" to its service"
            ));
        }
        let image = &spec.task.container.image;
        let canonical = |name: &str| name.parse::<ImageReference>().ok().map(|it| it.canonical());
        if !built.contains(image) && canonical(image) != canonical(&container.image) {
            self.obstacles.insert(differs("its image"));
        } else if image.contains('@') {
            self.notes.insert(format!("pull image {image}"));
        } else if self
            .images
            .insert(image.clone(), container.image_id.clone())
            .is_some_and(|id| id != container.image_id)
        {
            self.obstacles.insert(format!(
                "containers run different versions of {image}: run docker compose up -d first"
            ));
        }
        for ContainerMount { name: volume, source, destination } in &container.mounts {
            let own = spec
                .task
                .container
                .mounts
                .iter()
                .find(|it| clean_path(&it.target) == clean_path(destination));
            let named = own.map_or(Some(""), |it| match &it.kind {
                MountKind::Volume(own) => Some(own.name.as_str()),
                _ => None,
            });
            let is_anonymous = volume.len() == 64 && volume.bytes().all(|byte| byte.is_ascii_hexdigit());
            match (inventory.docker_volumes.get(volume), named, own.map(|it| &it.kind)) {
                (Some(_), Some(named), _) if named == volume => {}
                // `volumes_from` gives an anonymous volume a name.
                (Some(from), Some(named), _) if is_anonymous => {
                    let owner = VolumeOwner {
                        service: spec.name.clone(),
                        slot: container.slot,
                        target: format!("/{}", clean_path(destination)),
                    };
                    self.add_anonymous(inventory, from, named, owner, spec);
                }
                (None, _, Some(MountKind::Bind { source: own, .. }))
                    if clean_path(own) == clean_path(source) =>
                {
                    self.notes.insert(format!("use {source} in place"));
                }
                // Compose binds the files of secrets and configs.
                (None, _, None | Some(MountKind::Tmpfs { .. })) if volume.is_empty() => {}
                _ => drop(self.obstacles.insert(differs(&format!("its mount at {destination}")))),
            }
        }
    }

    fn add_anonymous(
        &mut self,
        inventory: &Inventory,
        from: &Volume,
        named: &str,
        owner: VolumeOwner,
        spec: &ServiceSpec,
    ) {
        let shown = format!("{} of {}.{}", owner.target, owner.service, owner.slot);
        if named.is_empty() && spec.mode.is_job() {
            self.notes.insert(format!("leave {shown} behind: each run of a job starts with a new volume"));
            return;
        }
        // A global service has no slot to which the volume could be given.
        if named.is_empty() && (!spec.is_placed_by_data() || self.volumes.contains_key(&from.name)) {
            self.obstacles.insert(format!(
                "the anonymous volume {shown} would not be kept: mount it as the external volume {}",
                from.name
            ));
        }
        let earlier = inventory
            .swarm_volumes
            .iter()
            .find(|it| (&it.service, it.slot, &it.target) == (&owner.service, owner.slot, &owner.target));
        let name = if named.is_empty() { earlier.map_or(&from.name, |it| &it.name) } else { named };
        self.check_volume(inventory, &from.name, name);
        let to = VolumeCreate {
            name: name.to_owned(),
            owner: named.is_empty().then_some(owner),
            ..VolumeCreate::default()
        };
        self.add_volume(from, to, &inventory.skep_volumes, &shown);
    }

    /// From Skep to Docker, without the images. `keys` has the names of the project's own volumes by their keys.
    pub(super) fn outward(inventory: &Inventory, stack: &StackSpec, keys: &BTreeMap<String, String>) -> Self {
        let mut plan = Self::default();
        for running in inventory.containers.iter().filter(|it| it.is_running) {
            plan.obstacles
                .insert(format!("{} runs in Docker, and may have newer data: stop it first", running.name));
        }
        for spec in &stack.services {
            let named = spec.named_volumes().map(|(mount, volume)| (&volume.name, 1, &mount.target, true));
            let anonymous =
                inventory.swarm_volumes.iter().filter(|it| it.service == spec.name && !it.target.is_empty());
            for (name, slot, target, is_named) in
                named.chain(anonymous.map(|it| (&it.name, it.slot, &it.target, false)))
            {
                let shown = if is_named { name.clone() } else { format!("{target} of {}.{slot}", spec.name) };
                let key = keys.iter().find(|(_, own)| *own == name).map(|(key, _)| key);
                let containers =
                    inventory.containers.iter().filter(|it| it.service == spec.name && it.slot == slot);
                let mounted = containers
                    .flat_map(|it| &it.mounts)
                    .find(|it| clean_path(&it.destination) == clean_path(target));
                let is_known = is_named && (key.is_some() || inventory.docker_volumes.contains_key(name));
                let Some(theirs) = is_known
                    .then_some(name)
                    .or(mounted.map(|it| &it.name))
                    .filter(|it| !it.is_empty() && !name.contains("{{"))
                else {
                    plan.obstacles
                        .insert(format!("Docker has no volume for {shown}: run docker compose create first"));
                    continue;
                };
                plan.check_volume(inventory, theirs, name);
                let labels = key.map(|key| {
                    [
                        (PROJECT_LABEL.into(), stack.name.clone()),
                        ("com.docker.compose.volume".into(), key.clone()),
                    ]
                    .into()
                });
                if let Some(from) = inventory.skep_volumes.get(name) {
                    plan.add_volume(
                        from,
                        VolumeCreate { name: theirs.clone(), labels, ..VolumeCreate::default() },
                        &inventory.docker_volumes,
                        &shown,
                    );
                }
            }
            for directory in inventory
                .swarm_volumes
                .iter()
                .filter(|it| it.service == spec.name && !it.directory.is_empty())
            {
                plan.check_volume(inventory, &directory.name, &directory.name);
            }
        }
        plan
    }

    /// Checks a volume by its names in Docker and in Skep. Nobody else may use it, and no other node may have it.
    fn check_volume(&mut self, inventory: &Inventory, theirs: &str, ours: &str) {
        for other in inventory.others.iter().filter(|it| it.mounts.iter().any(|mount| mount.name == theirs)) {
            self.obstacles
                .insert(format!("container {} also uses volume {theirs}: stop it first", other.name));
        }
        let is_shared = inventory
            .skep_volumes
            .get(ours)
            .or(inventory.docker_volumes.get(theirs))
            .is_some_and(has_options);
        for known in inventory
            .swarm_volumes
            .iter()
            .filter(|it| it.name == ours && !(is_shared && it.directory.is_empty()))
        {
            if known.node_id != inventory.node {
                self.obstacles.insert(format!(
                    "volume {ours} is on {}: bring it here first, with skep volume move",
                    known.hostname
                ));
            } else if known.in_use
                && !is_shared
                && !inventory.deployed.iter().any(|it| it.spec.name == known.service)
            {
                self.obstacles
                    .insert(format!("service {} also uses volume {ours}: remove it first", known.service));
            }
        }
    }

    fn add_volume(&mut self, from: &Volume, to: VolumeCreate, there: &BTreeMap<String, Volume>, shown: &str) {
        let old = there.get(&to.name);
        let options = |volume: &Volume| volume.options.clone().unwrap_or_default();
        if let Some(foreign) = old.into_iter().chain([from]).find(|it| it.driver != "local") {
            self.obstacles.insert(format!(
                "volume {shown} has the driver {}, which Skep does not have",
                foreign.driver
            ));
        } else if old
            .is_some_and(|old| (has_options(old) || has_options(from)) && options(old) != options(from))
        {
            self.obstacles.insert(format!(
                "volume {shown} has other options in Docker than in Skep: remove one of the two"
            ));
        }
        let files = (!has_options(from)).then(|| from.mountpoint.clone());
        let to = VolumeCreate { driver_opts: from.options.clone().filter(|_| files.is_none()), ..to };
        self.volumes.insert(
            to.name.clone(),
            VolumeCopy { to, files, replaces: old.is_some(), shown: shown.to_owned() },
        );
    }
}

/// Whether it mounts something, instead of being a directory of its engine.
fn has_options(volume: &Volume) -> bool {
    volume.options.iter().flatten().any(|(key, _)| key != "size")
}
