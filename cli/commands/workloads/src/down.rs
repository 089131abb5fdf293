//! `skep down`.

use std::path::Path;
use std::time::Duration;

use clap::Args;
use skep_client::{Client, Failure};
use skep_model::ServiceSpec;
use skep_model::units::parse_duration;
use skep_rest::{Service, StackVolumes};
use skep_terminal::Running;
use skep_terminal::output;
use skep_terminal::progress::gone;
use skep_terminal::stack_services::of_stack;

use super::down_volumes;
use super::migration::{self, DOCKER_SOCKET};
use super::stack::{Project, ProjectFlags, invalid_file, remove, remove_services};

/// Remove a stack and wait until its tasks are gone.
#[derive(Debug, Args)]
pub struct Down {
    /// Maximum time to wait for the tasks to end. Services stop before those that they depend on.
    #[arg(long, value_name = "DURATION", value_parser = parse_duration, default_value = "2m")]
    timeout: Duration,
    /// Also delete the stack's named and anonymous volumes, on all nodes. External volumes and backups stay. A terminal asks first.
    #[arg(short, long)]
    volumes: bool,
    /// Delete volumes that have backups without making a last one.
    #[arg(long, requires = "volumes")]
    no_backup: bool,
    /// Also remove services of the stack that are not in the file.
    #[arg(long)]
    remove_orphans: bool,
    /// Hand the project back to Docker Compose on this host, with its current data and images. Shows its plan and asks first.
    #[arg(long, value_name = "unix://PATH", num_args = 0..=1, require_equals = true, default_missing_value = DOCKER_SOCKET, conflicts_with = "volumes")]
    to_docker: Option<String>,
    /// Do not ask.
    #[arg(short, long)]
    yes: bool,
    #[command(flatten)]
    project: ProjectFlags,
    /// Name of the stack, its compose file, or one service of this project [default: the files that `skep up` reads]. With
    /// files, only the services in them are removed.
    #[arg(conflicts_with = "files")]
    stack: Option<String>,
}

impl Down {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(self.execute(client))
    }

    async fn execute(self, client: &Client) -> Result<(), Failure> {
        let is_name = |word: &&str| !word.contains(['/', '.']) || !Path::new(word).exists();
        if let Some(name) = self.stack.as_deref().filter(is_name) {
            if self.project != ProjectFlags::default() {
                return Err(Failure::Usage(
                    "give either the name of a stack, or the flags that choose its files",
                ));
            }
            if self.to_docker.is_some() {
                return Err(Failure::Usage(
                    "--to-docker needs the project's files: run it in their directory, without a name",
                ));
            }
            return Box::pin(self.named(client, name)).await;
        }
        let project = self.project.open(self.stack.as_deref().map(Path::new))?;
        let name = &project.name;
        let outline = project.file.outline(name);
        if let Some(socket) = &self.to_docker {
            return Box::pin(migration::move_back(client, socket, &project, self.timeout, self.yes)).await;
        }
        let mut services: Vec<String> = outline.services.iter().map(|key| format!("{name}_{key}")).collect();
        let (own, mut others): (Vec<Service>, Vec<Service>) =
            of_stack(client, name).await?.into_iter().partition(|known| services.contains(&known.spec.name));
        if self.remove_orphans || project.removes_orphans {
            services.extend(others.drain(..).map(|it| it.spec.name));
        }
        let mut volumes = StackVolumes { names: outline.volumes.values().cloned().collect(), services };
        if self.volumes && outline.profiles.values().any(|own| !own.is_empty()) {
            let active = project.file.loaded(name).map_err(invalid_file)?.spec;
            down_volumes::spare_inactive(&mut volumes, &active, &outline.services)?;
        }
        let removal = async {
            if others.is_empty() {
                return match self.whole(client, name).await {
                    // Its volumes may be left.
                    Err(failure) if failure.is_not_found() && self.volumes => Ok(()),
                    Err(failure) if failure.is_not_found() => {
                        Err(with_former_name(client, &project, failure).await)
                    }
                    done => done,
                };
            }
            remove_services(client, &own, self.timeout).await?;
            let shown = self.stack.as_deref().unwrap_or("the compose file");
            for service in &others {
                output::line(format!("Keeping service {}: it is not in {shown}", service.spec.name))?;
            }
            output::line(format!("To remove the whole stack: skep down {name}"))
        };
        let mut specs = down_volumes::specs_of(&own);
        if self.volumes && !self.no_backup && outline.mentions_backup {
            match project.file.loaded(name) {
                Ok(loaded) => specs.extend(loaded.spec.services),
                Err(problems) if own.is_empty() && !client.is_confined().await => {
                    return Err(down_volumes::unknown_backups(&problems));
                }
                // The deployed services tell.
                Err(_) => {}
            }
        }
        self.with_volumes(client, name, &volumes, &specs, Box::pin(removal)).await
    }

    /// For Compose, the word is a service. A stack of that name comes first.
    async fn named(&self, client: &Client, name: &str) -> Result<(), Failure> {
        let here = self.project.open(None).ok().filter(|here| here.name != name && here.declares(name));
        if self.volumes && here.is_some() {
            return Err(Failure::Invalid(format!(
                "{name} is a service of this project, but skep down --volumes takes a whole stack. To delete a stack of that \
                 name, run this in another directory."
            )));
        }
        let services = of_stack(client, name).await?;
        if let Some(here) = here.filter(|_| services.is_empty()) {
            let mut own = of_stack(client, &here.name).await?;
            own.retain(|service| service.spec.name == format!("{}_{name}", here.name));
            if !own.is_empty() {
                return remove_services(client, &own, self.timeout).await;
            }
        }
        let specs = down_volumes::specs_of(&services);
        let volumes = down_volumes::of_services(name, &specs);
        self.with_volumes(client, name, &volumes, &specs, Box::pin(self.whole(client, name))).await
    }

    async fn whole(&self, client: &Client, name: &str) -> Result<(), Failure> {
        let tasks = remove(client, name).await?;
        gone(client, &tasks, self.timeout).await?;
        output::line(format!("Stack {name} is gone"))
    }

    async fn with_volumes(
        &self,
        client: &Client,
        name: &str,
        volumes: &StackVolumes,
        specs: &[ServiceSpec],
        removal: impl Future<Output = Result<(), Failure>>,
    ) -> Result<(), Failure> {
        if !self.volumes {
            return removal.await;
        }
        let doomed = down_volumes::plan(client, name, volumes).await?;
        if !self.yes {
            down_volumes::ask(client, &doomed)?;
        }
        // A deploy token deletes only what an admin has declared disposable.
        let saves = !self.no_backup && !doomed.is_empty() && !client.is_confined().await;
        if saves {
            Box::pin(down_volumes::save(client, &doomed)).await?;
        }
        removal.await.inspect_err(|_| output::warning("No volume was deleted."))?;
        if saves {
            Box::pin(down_volumes::save_last_writes(client, &doomed, specs)).await?;
        }
        down_volumes::delete(client, name, volumes).await
    }
}

/// A `name` that was added to the file has left the deployed stack behind.
async fn with_former_name(client: &Client, project: &Project, not_found: Failure) -> Failure {
    match &project.former_name() {
        Some(former) if of_stack(client, former).await.is_ok_and(|services| !services.is_empty()) => {
            Failure::Invalid(format!(
                "{not_found}\nThis project was deployed as {former}. To remove that: skep down {former}"
            ))
        }
        _ => not_found,
    }
}
