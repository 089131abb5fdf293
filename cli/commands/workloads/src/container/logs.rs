//! `skep logs` and `skep container logs`.

use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_rest::{ContainerInspect, Service};
use skep_terminal::output;

use crate::log_flags::LogFlags;
use crate::names;
use crate::names::NamedObject;
use crate::project_names::full_names;
use crate::service_lines::ServiceLines;

/// Fetch the logs of a container. "skep logs" also takes a task, a service or a stack.
#[derive(Debug, Args)]
pub struct Logs {
    #[command(flatten)]
    flags: LogFlags,
    /// Names or ids; in a project's directory also its services [default: the whole project].
    name: Vec<String>,
}

impl Logs {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let [name] = &self.name[..] else { return Err(Failure::Usage("name one container")) };
        let path = format!("/containers/{}", Query::segment(name));
        let container: ContainerInspect = client.get(&format!("{path}/json")).await?;
        self.flags.copy(client, &format!("/containers/{}/logs", container.id)).await
    }

    /// Shows the logs of what has this name: a container, a task, a service or a stack.
    pub async fn run_anywhere(self, client: &Client) -> Result<(), Failure> {
        let mut found = Vec::new();
        let all = full_names(client, &self.name).await?;
        for name in &all {
            match names::find(client, name).await {
                Err(missing) if missing.is_not_found() && all.len() == 1 => {
                    // Only a manager can tell of removed services.
                    let Ok(lines) = ServiceLines::read(client, false, false, self.flags.details()).await
                    else {
                        return Err(missing);
                    };
                    return self.flags.show_removed(client, name, Some(lines), missing).await;
                }
                named => found.push(named?),
            }
        }
        futures::future::try_join_all(found.into_iter().map(|named| self.show(client, named))).await.map(drop)
    }

    async fn show(&self, client: &Client, named: NamedObject) -> Result<(), Failure> {
        match named {
            NamedObject::Container(container) => {
                self.flags.copy(client, &format!("/containers/{}/logs", container.id)).await
            }
            NamedObject::Task(task) => self.flags.copy(client, &format!("/tasks/{}/logs", task.id)).await,
            NamedObject::Service(service) => {
                let lines = ServiceLines::read(client, false, false, self.flags.details()).await?;
                self.flags.show(client, &format!("/services/{}/logs", service.id), lines).await
            }
            NamedObject::Stack(services) => {
                let has_logs = |service: &&Service| {
                    let is_none = service
                        .spec
                        .task_template
                        .log_driver
                        .as_ref()
                        .is_some_and(|driver| driver.name == "none");
                    if is_none {
                        output::warning(&format!(
                            "skep: service {} keeps no logs: its log driver is none",
                            service.spec.name
                        ));
                    }
                    !is_none
                };
                // All at once: with --follow, none of them ends.
                let shown = services.iter().filter(has_logs).map(async |service| {
                    let lines = ServiceLines::read(client, false, false, self.flags.details()).await?;
                    self.flags.show(client, &format!("/services/{}/logs", service.id), lines).await
                });
                futures::future::try_join_all(shown).await.map(drop)
            }
        }
    }
}
