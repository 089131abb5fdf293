//! `skep service scale`.

use std::time::Duration;

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_model::units::parse_duration;
use skep_rest::{ServiceSpec, ServiceUpdated};
use skep_terminal::output;
use skep_terminal::progress::{Goal, converge};
use skep_terminal::{confirm, each};

use super::one;

/// Scale one or more replicated services.
#[derive(Debug, Args)]
pub struct Scale {
    /// Exit immediately instead of waiting until the service is running as requested.
    #[arg(short, long, num_args = 0..=1, require_equals = true, default_value = "false", default_missing_value = "true")]
    detach: bool,
    /// Maximum time to wait for each service.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "5m")]
    timeout: Duration,
    /// Service and number of tasks.
    #[arg(required = true, value_name = "SERVICE=REPLICAS")]
    wanted: Vec<String>,
}

impl Scale {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        // All are scaled before any is waited for, because the tasks of one may need those of another.
        let mut goals = Vec::new();
        let scaled = each(&self.wanted, async |word| {
            let (name, replicas) = read(word)?;
            goals.push(scale(client, name, replicas, self.timeout).await?);
            output::line(format!("{name} scaled to {replicas}"))
        });
        let scaled = scaled.await;
        let waited =
            each(&goals, async |goal| if self.detach { Ok(()) } else { converge(client, goal).await }).await;
        if let (Err(_), Err(second)) = (&scaled, &waited) {
            output::failure(second);
        }
        scaled.and(waited)
    }
}

async fn scale(client: &Client, name: &str, replicas: u64, timeout: Duration) -> Result<Goal, Failure> {
    let service = one(client, name).await?;
    let goal = Goal::service(client, &service.id, timeout, false).await?;
    let mut spec = service.spec.clone();
    set_replicas(&mut spec, replicas)?;
    // An update without a change would retry a release that has failed.
    if spec.mode == service.spec.mode && service.proven_spec.is_some() {
        return Ok(goal.operating());
    }
    let path = Query::new(format!("/services/{}/update", service.id));
    let path = path.with("version", service.version.index.to_string());
    let updated: ServiceUpdated = client.post(path.as_str(), &spec).await?;
    confirm::warn(&updated.warnings);
    Ok(goal.operating())
}

/// Sets the number of tasks of a service, or of completions of a job.
pub fn set_replicas(spec: &mut ServiceSpec, replicas: u64) -> Result<(), Failure> {
    let mode = spec.mode.get_or_insert_default();
    if let Some(replicated) = &mut mode.replicated {
        replicated.replicas = Some(replicas);
    } else if let Some(job) = &mut mode.replicated_job {
        job.total_completions = Some(replicas);
    } else {
        let text = "scale can only be used with replicated or replicated-job mode";
        return Err(Failure::Invalid(format!("{}: {text}", spec.name)));
    }
    Ok(())
}

fn read(word: &str) -> Result<(&str, u64), Failure> {
    let wrong = || Failure::Invalid(format!("invalid argument '{word}': use SERVICE=REPLICAS, e.g. web=3"));
    let (name, replicas) = word.split_once('=').ok_or_else(wrong)?;
    Ok((name, replicas.parse().map_err(|_| wrong())?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_specifier_is_name_and_number() {
        assert_eq!(read("web=3").unwrap(), ("web", 3));
        for bad in ["web", "web=", "web=-1", "web=many"] {
            assert!(read(bad).unwrap_err().to_string().contains(bad), "{bad}");
        }
    }
}
