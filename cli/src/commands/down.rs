//! `skep down`.

use std::path::Path;
use std::time::Duration;

use clap::Args;
use skep_rest::Service;

use super::stack::{Project, ProjectFlags, remove};
use crate::client::{Client, Filters, Nothing};
use crate::commands::duration;
use crate::commands::names::of_stack;
use crate::failure::Failure;
use crate::output;
use crate::progress::gone;

/// Remove a stack and wait until its tasks are gone.
#[derive(Debug, Args)]
pub(crate) struct Down {
    /// Maximum time to wait for the tasks to end.
    #[arg(long, value_name = "DURATION", value_parser = duration, default_value = "2m")]
    timeout: Duration,
    #[command(flatten)]
    project: ProjectFlags,
    /// Name of the stack, or its compose file [default: the files that `skep up` reads]. With files, only the
    /// services in them are removed.
    #[arg(conflicts_with = "files")]
    stack: Option<String>,
}

impl Down {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let is_name = |word: &&str| !word.contains(['/', '.']) || !Path::new(word).exists();
        if let Some(name) = self.stack.as_deref().filter(is_name) {
            if self.project != ProjectFlags::default() {
                return Err(Failure::Usage(
                    "give either the name of a stack, or the flags that choose its files",
                ));
            }
            return self.whole(client, name).await;
        }
        let project = self.project.open(self.stack.as_deref().map(Path::new))?;
        project.check_removal(client).await?;
        let Project { file, name, removes_orphans, .. } = project;
        let named: Vec<String> =
            file.outline(&name).services.iter().map(|key| format!("{name}_{key}")).collect();
        let (own, others): (Vec<Service>, Vec<Service>) =
            of_stack(client, &name).await?.into_iter().partition(|known| named.contains(&known.spec.name));
        if others.is_empty() || removes_orphans {
            return self.whole(client, &name).await;
        }
        self.only(client, &own).await?;
        let shown = self.stack.as_deref().unwrap_or("the compose file");
        for service in others {
            output::line(format!("Keeping service {}: it is not in {shown}", service.spec.name))?;
        }
        output::line(format!("To remove the whole stack: skep down {name}"))
    }

    async fn whole(&self, client: &Client, name: &str) -> Result<(), Failure> {
        let tasks = remove(client, name).await?;
        gone(client, &tasks, self.timeout).await?;
        output::line(format!("Stack {name} is gone"))
    }

    async fn only(&self, client: &Client, services: &[Service]) -> Result<(), Failure> {
        let mut tasks = Filters::default();
        for service in services {
            output::line(format!("Removing service {}", service.spec.name))?;
            let _: Nothing = client.delete(&format!("/services/{}", service.id)).await?;
            tasks.add("service", &service.id);
        }
        if services.is_empty() { Ok(()) } else { gone(client, &tasks, self.timeout).await }
    }
}
