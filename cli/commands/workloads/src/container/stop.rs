//! `skep stop`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_terminal::output;
use skep_terminal::{each, last_failure};

use crate::project_names::full_names;
use crate::service::state::{Change, services_unless_container};
use crate::service::stop::stop;

/// Stop containers, services or stacks.
#[derive(Debug, Args)]
pub struct Stop {
    /// Seconds to wait before killing the container.
    #[arg(short, long, visible_alias = "timeout", value_name = "SECONDS")]
    time: Option<u64>,
    /// Signal to send to the container, instead of its own stop signal.
    #[arg(short, long, value_name = "SIGNAL")]
    signal: Option<String>,
    /// Names or ids; in a project's directory also its services [default: the whole project].
    containers: Vec<String>,
}

impl Stop {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let time = self.time.map(|seconds| seconds.to_string());
        let mut stopping = Vec::new();
        let outcome = each(&full_names(client, &self.containers).await?, async |name| {
            let path = format!("/containers/{}/stop", Query::segment(name));
            let query =
                Query::new(path).with_some("t", time.as_deref()).with_some("signal", self.signal.as_deref());
            match Box::pin(services_unless_container(client, name, Change::Stop, query.as_str())).await? {
                Some(services) => stopping.push((name.clone(), services)),
                None => output::line(name)?,
            }
            Ok(())
        })
        .await;
        let (names, services): (Vec<_>, Vec<_>) = stopping.into_iter().unzip();
        let stopped = Box::pin(stop(client, services.concat())).await;
        last_failure(outcome, stopped.and_then(|()| names.iter().try_for_each(output::line)))
    }
}
