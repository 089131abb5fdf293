//! The operator's stack file.

use std::time::Duration;

use skep_model::{
    BackupPolicy, FailureAction, KEEP_DATA_LABEL, Mount, MountKind, PROJECT_PATHS_LABEL, RestartCondition,
    STACK_LABEL, Schedule, ServiceMode, ServiceSpec, StackSpec, UpdateConfig, UpdateOrder, VolumeMount,
    VolumePolicy,
};

use super::choices::Choices;
use crate::owner::{service, volume};
use crate::releaser::FINITE;

pub(super) const STACK: &str = "app";
pub(super) const JOB: &str = "app_job";
const DATABASE: &str = "app_db";
const RENAMED: &str = "app_store";
/// The first two are shared. Two services whose constraints exclude each other have one of the last name each.
pub(super) const VOLUMES: [&str; 3] = ["rows", "files", "split"];
/// The services that keep data without a named volume, each with its path on the host. Without one, it has an anonymous volume.
pub(super) const PLACES: [(&str, Option<&str>); 4] = [
    ("app_notes", None),
    ("app_site", Some("/project/data")),
    (LOGGER, Some("/var/log/app")),
    (GLOBAL, None),
];
/// The one whose path is outside the project.
pub(super) const LOGGER: &str = "app_logger";
/// The one that runs on every node.
pub(super) const GLOBAL: &str = "app_agent";
const MOUNTS: [&[usize]; 4] = [&[0], &[0, 1], &[1], &[]];
const POLICIES: [&str; 5] = ["none", "copies", "backup", "copies backup", "copies auto"];

/// The name that a service had before it was renamed.
pub(crate) fn first_name(service: &str) -> &str {
    if service == RENAMED { DATABASE } else { service }
}

/// Whether a constraint or a directory of the project keeps a service on one host.
pub(super) fn is_tied(spec: &ServiceSpec) -> bool {
    spec.labels.contains_key(PROJECT_PATHS_LABEL)
        || spec.task.placement.constraints.iter().any(|it| it.starts_with("node.hostname=="))
}

/// What the file says at the moment.
#[derive(Clone, Debug, Default)]
pub(super) struct File {
    release: u64,
    is_renamed: bool,
    constraint: Option<String>,
    /// The volumes of the database and of its sidecar, as positions in `MOUNTS`.
    mounts: [usize; 2],
    has_sidecar: bool,
    has_split: bool,
    /// Whether it has the services of [`PLACES`].
    has_places: bool,
    policies: [&'static str; 3],
}

impl File {
    pub(super) fn random(choices: &Choices) -> Self {
        let mut file = Self { policies: [(); 3].map(|()| choices.one_of(&POLICIES)), ..Self::default() };
        (0..choices.below(4)).for_each(|_| drop(file.edit(choices)));
        file
    }

    /// Changes one thing, and says what.
    pub(super) fn edit(&mut self, choices: &Choices) -> String {
        let names = |mounts: usize| Vec::from_iter(MOUNTS[mounts].iter().map(|it| VOLUMES[*it]));
        match choices.one_of(&[
            "release",
            "rename",
            "constraint",
            "mounts",
            "sidecar",
            "split",
            "policy",
            "policy",
            "places",
        ]) {
            "release" => {
                self.release += 1;
                "a release".into()
            }
            "rename" => {
                self.is_renamed ^= true;
                format!("the name {}", self.database())
            }
            "constraint" => {
                let sign = ["==", "!="].get(choices.index(3));
                self.constraint = sign.map(|sign| format!("node.hostname{sign}host{}", choices.below(4)));
                format!("the constraint {:?}", self.constraint)
            }
            "mounts" => {
                self.mounts[0] = choices.index(3);
                format!("the mounts {:?}", names(self.mounts[0]))
            }
            "sidecar" => {
                (self.has_sidecar, self.mounts[1]) = (true, choices.index(4));
                format!("a sidecar on {:?}", names(self.mounts[1]))
            }
            "split" => {
                self.has_split ^= true;
                format!("split: {}", self.has_split)
            }
            "places" => {
                self.has_places ^= true;
                format!("directories and an anonymous volume: {}", self.has_places)
            }
            _ => {
                let volume = choices.index(3);
                self.policies[volume] = choices.one_of(&POLICIES);
                format!("x-skep of {}: {}", VOLUMES[volume], self.policies[volume])
            }
        }
    }

    /// Makes it one whose services can run on any host, and that reads both shared volumes.
    pub(super) fn finish(&mut self) {
        (self.release, self.constraint, self.mounts[0], self.has_split) = (self.release + 1, None, 1, false);
    }

    pub(super) fn database(&self) -> &'static str {
        if self.is_renamed { RENAMED } else { DATABASE }
    }

    pub(super) fn spec(&self) -> StackSpec {
        let mut database = self.service(self.database(), MOUNTS[self.mounts[0]]);
        database.task.placement.constraints.extend(self.constraint.clone());
        let mut job = self.service(JOB, &MOUNTS[self.mounts[0]][..1]);
        job.mode = ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 };
        job.schedule = Some(Box::new(Schedule { cron: "@yearly".into(), ..Schedule::default() }));
        (job.task.container.command, job.task.restart.condition) =
            (vec![FINITE.into()], RestartCondition::None);
        (job.update, job.rollback) = (None, None);
        let mut services = vec![database, job];
        services.extend(self.has_sidecar.then(|| self.service("app_sidecar", MOUNTS[self.mounts[1]])));
        for (name, others) in
            [("app_front", [0, 1]), ("app_back", [2, 3])].into_iter().filter(|_| self.has_split)
        {
            let mut spec = self.service(name, &[2]);
            spec.task.placement.constraints.extend(others.map(|host| format!("node.hostname!=host{host}")));
            services.push(spec);
        }
        let places = PLACES.into_iter().filter(|_| self.has_places);
        services.extend(places.map(|(name, path)| self.with_place(name, path)));
        StackSpec { name: STACK.into(), services, ..StackSpec::default() }
    }

    /// A service as `skep up` labels it.
    fn with_place(&self, name: &str, path: Option<&str>) -> ServiceSpec {
        let mut spec = self.service(name, &[]);
        let kind = path.map_or_else(|| MountKind::Volume(VolumeMount::default()), MountKind::bind);
        spec.task.container.mounts.push(Mount { target: "/data".into(), kind, read_only: false });
        spec.labels.insert(KEEP_DATA_LABEL.into(), "true".into());
        if name == GLOBAL {
            spec.mode = ServiceMode::Global;
        }
        if path.is_some() && name != LOGGER {
            spec.labels.insert(PROJECT_PATHS_LABEL.into(), "/data".into());
        } else if let Some(update) = &mut spec.update {
            update.order = UpdateOrder::StartFirst;
        }
        spec
    }

    pub(super) fn service(&self, name: &str, volumes: &[usize]) -> ServiceSpec {
        let mut spec = service(name, ServiceMode::Replicated { replicas: 1 });
        spec.labels.insert(STACK_LABEL.into(), STACK.into());
        spec.task.container.image = format!("app:{}", self.release);
        // Managers have no agents here.
        spec.task.placement.constraints.push("node.role==worker".into());
        spec.update =
            Some(UpdateConfig { failure_action: FailureAction::Continue, ..UpdateConfig::default() });
        spec.rollback = spec.update;
        for (name, words) in volumes.iter().map(|it| (VOLUMES[*it], self.policies[*it])) {
            spec.task.container.mounts.push(Mount { target: format!("/{name}"), ..volume(name, None) });
            let backup = BackupPolicy { cron: "@every 11s".into(), ..BackupPolicy::default() };
            spec.volume_policies.extend((words != "none").then(|| VolumePolicy {
                volume: name.into(),
                backup: words.contains("backup").then(|| backup.into()),
                copies: words.contains("copies").into(),
                every: words.contains("copies").then_some(Duration::from_secs(7)),
                auto_failover: words.contains("auto"),
                ..VolumePolicy::default()
            }));
        }
        spec
    }
}
