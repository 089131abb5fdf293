//! `skep job suspend` and `skep job resume`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_model::{STOPPED_LABEL, SUSPENDED_LABEL};
use skep_rest::{Job, ServiceUpdated};
use skep_terminal::each;
use skep_terminal::output;
use skep_workload_commands::service;

use super::path::path;

#[derive(Debug, Args)]
pub(crate) struct Jobs {
    /// Names or ids.
    #[arg(required = true, value_name = "JOB")]
    jobs: Vec<String>,
}

impl Jobs {
    pub(crate) async fn suspend(self, client: &Client, is_suspended: bool) -> Result<(), Failure> {
        each(&self.jobs, async |name| {
            change(client, name, is_suspended).await?;
            output::line(name)
        })
        .await
    }
}

async fn change(client: &Client, name: &str, is_suspended: bool) -> Result<(), Failure> {
    let job = service::one(client, name).await?;
    if job.spec.schedule.is_none() {
        return Err(Failure::Invalid(format!("service {name} has no schedule")));
    }
    let mut spec = job.spec.clone();
    let labels = spec.labels.get_or_insert_default();
    if is_suspended {
        labels.insert(SUSPENDED_LABEL.into(), "true".into());
    } else {
        labels.retain(|key, _| key != SUSPENDED_LABEL && key != STOPPED_LABEL);
    }
    let update =
        Query::new(format!("/services/{}/update", job.id)).with("version", job.version.index.to_string());
    let _: ServiceUpdated = client.post(update.as_str(), &spec.as_update_of(&job.spec)).await?;
    if !is_suspended && client.get::<Job>(&path(name)).await?.suspended {
        return Err(Failure::Invalid(format!("job {name} is scaled to 0: run skep service scale {name}=1")));
    }
    Ok(())
}
