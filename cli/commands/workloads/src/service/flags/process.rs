//! Service flags for the container's process that `service create` and `service update` share.

use std::time::Duration;

use clap::Args;
use skep_client::Failure;
use skep_model::ServiceSpec;
use skep_model::units::parse_duration;

use super::kernel::KernelFlags;

/// Settings of the container's process.
#[derive(Debug, Args)]
pub(crate) struct Process {
    /// Replace the image's ENTRYPOINT. The text is split into words as in a shell.
    #[arg(long, value_name = "COMMAND")]
    entrypoint: Option<String>,
    /// Working directory inside the container.
    #[arg(short, long, value_name = "PATH")]
    workdir: Option<String>,
    /// Username or UID (format: NAME|UID[:GROUP|GID]).
    #[arg(short, long, value_name = "USER")]
    user: Option<String>,
    /// Container hostname.
    #[arg(long, value_name = "NAME")]
    hostname: Option<String>,
    /// Allocate a pseudo-TTY.
    #[arg(short, long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    tty: Option<bool>,
    /// Use an init inside each container that forwards signals and reaps processes.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    init: Option<bool>,
    /// Mount the container's root as read only.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    read_only: Option<bool>,
    /// Isolation: 'default' is the only value.
    #[arg(long, value_parser = ["default"])]
    isolation: Option<String>,
    /// Signal to stop the container.
    #[arg(long, value_name = "SIGNAL")]
    stop_signal: Option<String>,
    /// Time to wait before force killing a container.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration)]
    stop_grace_period: Option<Duration>,
    #[command(flatten)]
    kernel: KernelFlags,
    /// Docker's flag for Windows containers.
    #[arg(long, hide = true)]
    credential_spec: Option<String>,
}

impl Process {
    pub(crate) fn apply(&self, spec: &mut ServiceSpec) -> Result<(), Failure> {
        if self.credential_spec.is_some() {
            let text = "--credential-spec is for Windows containers, which Skep does not run: leave it out";
            return Err(Failure::Invalid(text.into()));
        }
        let container = &mut spec.task.container;
        if let Some(line) = &self.entrypoint {
            container.entrypoint = skep_compose::split_command(line)
                .map_err(|reason| Failure::Invalid(format!("--entrypoint: {reason}")))?;
        }
        set(&mut container.working_directory, self.workdir.as_ref());
        set(&mut container.user, self.user.as_ref());
        set(&mut container.hostname, self.hostname.as_ref());
        set(
            &mut container.stop_signal,
            self.stop_signal.as_ref().map(|name| name.to_ascii_uppercase()).as_ref(),
        );
        set(&mut container.tty, self.tty.as_ref());
        set(&mut container.read_only, self.read_only.as_ref());
        container.init = self.init.or(container.init);
        container.stop_grace = self.stop_grace_period.or(container.stop_grace);
        self.kernel.apply(container);
        Ok(())
    }
}

/// Replaces a value if a new one is given.
pub(super) fn set<T: Clone>(place: &mut T, value: Option<&T>) {
    if let Some(value) = value {
        place.clone_from(value);
    }
}
