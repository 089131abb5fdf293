//! `skep stop`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::{ErrorCode, Service};
use skep_terminal::each;
use skep_terminal::output;
use skep_terminal::stack_services::in_stop_order;

use crate::project_names::full_names;
use crate::service::state::{Change, change};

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
        let mut names = full_names(client, &self.containers).await?;
        if names.len() > 1 {
            match client.get("/services").await {
                Ok(services) => sort_dependants_first(&mut names, services),
                // Containers can also be stopped on a worker, or outside a swarm.
                Err(Failure::Daemon { code: ErrorCode::NotManager | ErrorCode::Locked, .. }) => {}
                Err(
                    failure @ (Failure::NotRunning { .. }
                    | Failure::Denied { .. }
                    | Failure::Unreachable { .. }),
                ) => return Err(failure),
                Err(failure) => output::warning(&format!(
                    "WARNING: stopping in the given order, because the services' dependencies cannot be read: {failure}"
                )),
            }
        }
        each(&names, async |name| {
            let path = format!("/containers/{}/stop", Query::segment(name));
            let query =
                Query::new(path).with_some("t", time.as_deref()).with_some("signal", self.signal.as_deref());
            Box::pin(change(client, name, Change::Stop, query.as_str())).await
        })
        .await
    }
}

fn sort_dependants_first(names: &mut [String], services: Vec<Service>) {
    let groups = in_stop_order(services);
    let turn =
        |is_meant: &dyn Fn(&Service) -> bool| groups.iter().position(|group| group.iter().any(is_meant));
    names.sort_by_cached_key(|name| {
        turn(&|service| service.spec.name == *name)
            .or_else(|| turn(&|service| service.id.starts_with(name.as_str())))
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_database_stops_last_by_name_or_by_id() {
        let mut services = ["db", "web"].map(|name| {
            let mut service = Service { id: format!("0{name}1234"), ..Service::default() };
            service.spec.name = name.into();
            service
        });
        services[1].spec.depends_on =
            Some(vec![skep_rest::Dependency { service: "db".into(), ..Default::default() }]);
        for [db, web] in [["db", "web"], ["0db1", "web"], ["0db1", "0web1"]] {
            let mut names = [db, web].map(String::from);
            sort_dependants_first(&mut names, services.to_vec());
            assert_eq!(names, [web, db]);
        }
    }
}
