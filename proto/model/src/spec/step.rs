//! Steps that run before the tasks of a new version (`pre_start` of stack files).

use std::time::Duration;

use crate::{
    EndpointSpec, HealthCheck, HealthTest, MountKind, Reservations, RestartCondition, RestartPolicy,
    ServiceId, ServiceMode, ServiceSpec,
};

/// A command that runs to its end in a container of its own, for example a migration. What it does not set is the
/// service's.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "testing", derive(proptest_derive::Arbitrary))]
pub struct PreStartStep {
    /// Replaces the service's command; the image's if empty.
    pub command: Vec<String>,
    pub entrypoint: Vec<String>,
    pub image: String,
    pub user: String,
    pub working_directory: String,
    /// `NAME=value`, in addition to the service's variables.
    pub environment: Vec<String>,
    pub privileged: bool,
    /// A step that takes longer is stopped and has failed; the default if none.
    pub timeout: Option<Duration>,
}

impl ServiceSpec {
    /// The images that may come from a registry: those of its steps, and its own.
    pub fn pulled_images(&self) -> impl Iterator<Item = &str> {
        let steps = self.pre_start.iter().map(|step| step.image.as_str()).filter(|image| !image.is_empty());
        steps.chain([self.task.container.image.as_str()])
    }

    /// The spec of the task that runs one of the steps of this service. It has the volumes of the first slot, and gets no
    /// traffic.
    #[must_use]
    pub fn spec_for_step(&self, service: ServiceId, step: &PreStartStep) -> Self {
        let mut task = self.task.clone();
        let container = &mut task.container;
        container.command.clone_from(&step.command);
        if !step.entrypoint.is_empty() {
            container.entrypoint.clone_from(&step.entrypoint);
        }
        for (inherited, given) in [
            (&mut container.image, &step.image),
            (&mut container.user, &step.user),
            (&mut container.working_directory, &step.working_directory),
        ] {
            if !given.is_empty() {
                inherited.clone_from(given);
            }
        }
        container.environment.extend_from_slice(&step.environment);
        container.privileged |= step.privileged;
        container.health = Some(HealthCheck { test: HealthTest::Disabled, ..HealthCheck::default() });
        container.post_start.clear();
        container.pre_stop.clear();
        let named = container.mounts.iter_mut().filter_map(|mount| match &mut mount.kind {
            MountKind::Volume(volume) if !volume.name.is_empty() => Some(&mut volume.name),
            _ => None,
        });
        for (name, volume) in named.zip(self.slot_volumes(service, 1)) {
            *name = volume.name;
        }
        for network in &mut task.networks {
            network.aliases.clear();
        }
        task.restart = RestartPolicy { condition: RestartCondition::None, ..RestartPolicy::default() };
        // It runs beside the old tasks, which may have reserved all that there is.
        task.resources.reservations = Reservations::default();
        task.placement.max_replicas_per_node = 0;
        Self {
            name: format!("{}-pre_start", self.name),
            labels: self.labels.clone(),
            task,
            mode: ServiceMode::ReplicatedJob { max_concurrent: 1, total_completions: 1 },
            endpoint: EndpointSpec::default(),
            depends_on: self.depends_on.clone(),
            // It writes the same volumes, so it needs the same lease.
            volume_policies: self.volume_policies.clone(),
            ..Self::default()
        }
    }
}

impl ServiceId {
    /// The id that the tasks of this service's steps have in place of a service's. No service has it, because it is not
    /// a random UUID. For such an id, this returns the service's.
    #[must_use]
    pub fn steps(self) -> Self {
        Self::new(self.value() ^ (0xc << 76))
    }
}
