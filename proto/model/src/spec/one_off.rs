//! One-off commands (`skep service run`).

use crate::{ExecSpec, PreStartStep, ServiceId, ServiceSpec};

/// A command that runs in a new container of a service. What it does not set is the service's.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OneOff {
    pub process: ExecSpec,
    pub entrypoint: Vec<String>,
    /// Whether it starts without waiting for a client to attach.
    pub detached: bool,
}

impl ServiceSpec {
    /// The spec of the task that runs the command: that of a step, which waits for no other service.
    #[must_use]
    pub fn spec_for_one_off(&self, service: ServiceId, one_off: &OneOff) -> Self {
        let given = one_off.process.command.clone();
        let inherits = given.command.is_empty() && one_off.entrypoint.is_empty();
        let step = PreStartStep {
            command: if inherits { self.task.container.command.clone() } else { given.command },
            entrypoint: one_off.entrypoint.clone(),
            user: given.user,
            working_directory: given.working_directory,
            environment: given.environment,
            ..PreStartStep::default()
        };
        let mut spec = self.spec_for_step(service, &step);
        spec.name = format!("{}-run", self.name);
        spec.depends_on.clear();
        spec.task.container.tty = one_off.process.tty;
        spec.task.container.open_stdin = one_off.process.stdin;
        spec
    }
}

impl ServiceId {
    /// The id that the tasks of this service's one-off commands have in place of a service's. As in
    /// [`Self::steps`], it differs in the version bits of the UUID, so no service has it.
    #[must_use]
    pub fn one_offs(self) -> Self {
        Self::new(self.value() ^ (0x8 << 76))
    }
}
