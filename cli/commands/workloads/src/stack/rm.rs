//! `skep stack rm`.

use std::time::Duration;

use clap::Args;
use skep_client::{Client, Failure, Filters, Query};
use skep_model::units::parse_duration;
use skep_rest::{Service, StackRemoved};
use skep_terminal::each;
use skep_terminal::output;
use skep_terminal::progress::gone;

/// Remove one or more stacks.
#[derive(Debug, Args)]
pub struct Rm {
    /// Exit immediately instead of waiting for the tasks to end.
    #[arg(short, long, num_args = 0..=1, require_equals = true, default_value = "true", default_missing_value = "true")]
    detach: bool,
    /// Maximum time to wait for the tasks to end.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "2m")]
    timeout: Duration,
    /// Names of the stacks.
    #[arg(required = true)]
    stacks: Vec<String>,
}

impl Rm {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.stacks, async |name| {
            let filters = remove(client, name).await?;
            if self.detach { Ok(()) } else { gone(client, &filters, self.timeout).await }
        })
        .await
    }
}

/// Removes a stack without waiting for its tasks to end. Returns filters that find these tasks.
pub(crate) async fn remove(client: &Client, name: &str) -> Result<Filters, Failure> {
    let path = format!("/stacks/{}", Query::segment(name));
    let removed: StackRemoved = client.delete(&path).await?;
    removed.services.iter().try_for_each(|service| output::line(format!("Removing service {service}")))?;
    removed.secrets.iter().try_for_each(|secret| output::line(format!("Removing secret {secret}")))?;
    removed.configs.iter().try_for_each(|config| output::line(format!("Removing config {config}")))?;
    removed.networks.iter().try_for_each(|network| output::line(format!("Removing network {network}")))?;
    removed.warnings.iter().for_each(|warning| output::warning(&format!("WARNING: {warning}")));
    Ok(Filters::default().with_stack(name))
}

/// Removes some services of a stack, all or none, and waits until their tasks have ended.
pub(crate) async fn remove_services(
    client: &Client,
    services: &[Service],
    timeout: Duration,
) -> Result<(), Failure> {
    let Some(removal) = crate::service::together::path_of(services, "") else { return Ok(()) };
    crate::service::remove(client, removal.as_str()).await?;
    let mut tasks = Filters::default();
    for service in services {
        output::line(format!("Removing service {}", service.spec.name))?;
        tasks.add("service", &service.id);
    }
    gone(client, &tasks, timeout).await
}
