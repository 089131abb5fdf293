//! The steps of a move, in each direction.

use std::cmp::Reverse;
use std::time::{Duration, Instant};

use http::Method;
use serde_json::{Value, json};
use skep_client::{Client, Engine, Failure, Filters, Query};
use skep_model::{MountKind, NetworkTarget, PROJECT_NODE_LABEL, ServiceSpec, StackSpec, limits};
use skep_rest::SwarmVolume;
use skep_snapshot::Stop;
use skep_terminal::confirm::confirmed;
use skep_terminal::output;
use skep_terminal::progress::gone;
use skep_terminal::stack_services::of_stack;
use tokio::signal::unix::{SignalKind, signal};

use super::inventory::{Container, Inventory, resolve};
use super::plan::MovePlan;
use super::volumes::Staging;
use super::{DOCKER_SOCKET, images};
use crate::stack::{Deployment, Project, deploy, remove, with_dependencies};

/// It also gives the containers their restart policies back.
const COMPOSE_UP: &str = "docker compose up -d --force-recreate";

/// The two engines of this host.
struct Engines {
    docker: Engine,
    skep: Engine,
}

impl Engines {
    fn new(client: &Client, docker: Engine) -> Result<Self, Failure> {
        if !client.is_local() || !rustix::process::geteuid().is_root() {
            return Err(Failure::Invalid(
                "A move copies the files of volumes: run it as root, on the host with Docker".into(),
            ));
        }
        Ok(Self { docker, skep: Engine::new(client.host(), "--host ")? })
    }

    async fn inventory(&self, client: &Client, project: &str) -> Result<Inventory, Failure> {
        let deployed = of_stack(client, project).await?;
        Ok(Inventory { deployed, ..Box::pin(Inventory::read(&self.docker, &self.skep, project)).await? })
    }

    async fn tell(&self, container: &Container, verb: &str, body: Value) -> Result<(), Failure> {
        let path = format!("/containers/{}/{verb}", container.name);
        self.docker.json::<Value>(Method::POST, &path, &body).await.map(drop)
    }

    /// Stops them for good: after a reboot, Docker would start them on the same ports and directories.
    async fn retire(&self, containers: &[Container]) -> Result<(), Failure> {
        for container in containers {
            output::line(format!("Stopping container {}", container.name))?;
            self.tell(container, "update", json!({"RestartPolicy": {"Name": "no"}})).await?;
            self.tell(container, "stop", Value::Null).await?;
        }
        Ok(())
    }

    async fn revive(&self, containers: &[Container]) -> Result<(), Failure> {
        for container in containers.iter().rev() {
            self.tell(container, "update", json!({"RestartPolicy": container.restart_policy})).await?;
            if container.is_running {
                self.tell(container, "start", Value::Null).await?;
            }
        }
        Ok(())
    }
}

/// Deploys a project with the data and images that it has under Docker Compose.
pub(crate) async fn move_in(
    client: &Client,
    socket: &str,
    mut deployment: Deployment,
    yes: bool,
) -> Result<(), Failure> {
    let engines = Engines::new(client, Engine::new(socket, "--from-docker=")?)?;
    let name = deployment.spec.name.clone();
    let mut inventory = engines.inventory(client, &name).await?;
    if !inventory.deployed.is_empty() {
        return Err(Failure::Invalid(format!(
            "Stack {name} runs under Skep already: use skep up without --from-docker"
        )));
    }
    // Those that need others stop first.
    inventory.containers.sort_by_cached_key(|it| {
        Reverse(with_dependencies(&deployment.spec, std::slice::from_ref(&it.service)).len())
    });
    let plan = plan_inward(client, &inventory, &mut deployment).await;
    let names: Vec<&str> = inventory.containers.iter().map(|it| it.name.as_str()).collect();
    show(&plan, &format!("Moving {name} from Docker Compose to Skep"))?;
    output::line(format!(
        "  stop {}, and turn off their restart policies\n  deploy stack {name}",
        names.join(", ")
    ))?;
    output::line(
        "Docker's volumes and images stay as they are. Files outside volumes and bind mounts are not copied.",
    )?;
    let flag = if socket == DOCKER_SOCKET { String::new() } else { format!("={socket}") };
    let back =
        format!("To go back, with what was written meanwhile: skep down --to-docker{flag} && {COMPOSE_UP}");
    output::line(&back)?;
    if deployment.release.dry_run {
        return Ok(());
    }
    ask(yes)?;
    copy_images(&plan, &engines.docker, &engines.skep).await?;
    let stop = stop_on_signal();
    let staging = Staging::open(&engines.skep, &name).await?;
    let mut may_be_deployed = false;
    let moved = Box::pin(async {
        staging.copy(&plan, true, &stop).await?;
        engines.retire(&inventory.containers).await?;
        staging.install(&plan, &stop).await?;
        until_reported(client, &plan).await?;
        may_be_deployed = true;
        Box::pin(deploy(client, deployment)).await
    })
    .await;
    staging.remove().await;
    if moved.is_err() {
        match !may_be_deployed || of_stack(client, &name).await.is_ok_and(|services| services.is_empty()) {
            true => match engines.revive(&inventory.containers).await {
                Ok(()) => {
                    output::warning("The move has failed. The project runs under Docker Compose, as before.")
                }
                Err(failure) => {
                    output::warning(&format!("{failure}\nTo start the project again: {COMPOSE_UP}"))
                }
            },
            false => output::warning(&back),
        }
    }
    moved
}

/// Also adjusts the deployment: it builds no image that is copied, and starts services beside their bind mounts.
async fn plan_inward(client: &Client, inventory: &Inventory, deployment: &mut Deployment) -> MovePlan {
    let mut real = deployment.spec.clone();
    for (spec, own) in real.services.iter_mut().zip(&mut deployment.spec.services) {
        for mount in &mut spec.task.container.mounts {
            if let MountKind::Bind { source, .. } = &mut mount.kind {
                resolve(source);
                own.labels.entry(PROJECT_NODE_LABEL.into()).or_insert_with(|| inventory.node.clone());
            }
        }
    }
    let built: Vec<String> = deployment.builds.iter().flat_map(|it| it.names.clone()).collect();
    let mut plan = MovePlan::inward(inventory, &real, &built);
    deployment.builds.retain(|build| !build.names.iter().any(|name| plan.images.contains_key(name)));
    for network in real.services.iter().flat_map(|it| &it.task.networks) {
        if let NetworkTarget::Name(name) = &network.target
            && real.networks.iter().all(|own| own.name != *name)
        {
            match client.get::<Value>(&format!("/networks/{}?scope=swarm", Query::segment(name))).await {
                Ok(_) => plan
                    .notes
                    .insert(format!("join Skep's network {name}, which Docker's containers cannot reach")),
                Err(_) => plan
                    .obstacles
                    .insert(format!("the external network {name} is missing: skep network create {name}")),
            };
        }
    }
    plan
}

/// Waits until the scheduler knows where the data is.
async fn until_reported(client: &Client, plan: &MovePlan) -> Result<(), Failure> {
    let end = Instant::now() + limits::VOLUME_REPORT_WAIT;
    loop {
        let known: Vec<SwarmVolume> = client.get("/swarm/volumes").await?;
        let mut wanted = plan.volumes.values().map(|it| &it.to);
        let missing = wanted.find(|to| {
            !known.iter().any(|it| it.name == to.name && (to.owner.is_none() || !it.target.is_empty()))
        });
        let Some(missing) = missing else { return Ok(()) };
        if Instant::now() > end {
            return Err(Failure::TimedOut(format!(
                "The swarm has not recorded volume {}: are all managers up to date?",
                missing.name
            )));
        }
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}

/// Removes a stack, and gives Docker its data and images. After a failure it can be repeated.
pub(crate) async fn move_back(
    client: &Client,
    socket: &str,
    project: &Project,
    timeout: Duration,
    yes: bool,
) -> Result<(), Failure> {
    let engines = Engines::new(client, Engine::new(socket, "--to-docker=")?)?;
    let name = &project.name;
    let inventory = engines.inventory(client, name).await?;
    let deployed = inventory.deployed.iter().map(|it| ServiceSpec::try_from(it.spec.clone()));
    let services: Vec<_> = deployed
        .collect::<Result<_, _>>()
        .map_err(|error| Failure::operation("cannot read the stack", error))?;
    let stack = match services.is_empty() {
        true => project.file.spec(name)?,
        false => StackSpec { name: name.clone(), services, ..StackSpec::default() },
    };
    let keys = project.file.outline(name).volumes;
    let mut plan = MovePlan::outward(&inventory, &stack, &keys);
    if inventory.deployed.is_empty() && plan.volumes.is_empty() {
        plan.obstacles.insert(format!("Skep has neither services nor volumes of {name}"));
    }
    for spec in &stack.services {
        let image = &spec.task.container.image;
        let Some(tag) = spec.labels.get("com.docker.stack.image").filter(|tag| !tag.contains('@')) else {
            continue;
        };
        match images::id_of(&engines.skep, image).await {
            Some(id) if images::id_of(&engines.docker, tag).await.as_ref() == Some(&id) => {}
            Some(id) => drop(plan.images.insert(tag.clone(), id)),
            None => {
                plan.notes.insert(format!("leave image {tag} to Compose: this node does not have it"));
            }
        }
    }
    show(&plan, &format!("Moving {name} from Skep to Docker Compose"))?;
    output::line(format!("  remove stack {name}\nSkep's volumes and images stay as they are."))?;
    if inventory.deployed.is_empty() {
        output::warning(&format!(
            "WARNING: {name} is not deployed. If it ran under Docker last, Docker has the newer data: only run {COMPOSE_UP}"
        ));
    }
    ask(yes)?;
    copy_images(&plan, &engines.skep, &engines.docker).await?;
    let stop = stop_on_signal();
    let staging = Staging::open(&engines.docker, name).await?;
    let moved = Box::pin(async {
        staging.copy(&plan, true, &stop).await?;
        if !inventory.deployed.is_empty() {
            remove(client, name).await?;
        }
        gone(client, &Filters::default().with_stack(name), timeout).await?;
        // An anonymous volume may have been written for the first time meanwhile.
        let last = MovePlan::outward(&engines.inventory(client, name).await?, &stack, &keys);
        refuse(&last)?;
        staging.install(&last, &stop).await
    })
    .await;
    staging.remove().await;
    moved.inspect_err(|_| {
        output::warning("Skep still has all data: repeat this command, or stay with skep up.")
    })?;
    output::line(format!("Docker has the data. Now run: {COMPOSE_UP}"))
}

fn refuse(plan: &MovePlan) -> Result<(), Failure> {
    let lines: String = plan.obstacles.iter().map(|it| format!("\n  {it}")).collect();
    if lines.is_empty() {
        Ok(())
    } else {
        Err(Failure::Invalid(format!("The project cannot be moved:{lines}")))
    }
}

fn show(plan: &MovePlan, title: &str) -> Result<(), Failure> {
    refuse(plan)?;
    output::line(format!("{title} will:"))?;
    plan.images.keys().try_for_each(|name| output::line(format!("  copy image {name}")))?;
    for copy in plan.volumes.values() {
        let aside =
            if copy.replaces { ", and keep the data that it replaces under another name" } else { "" };
        output::line(match copy.files.as_ref().map(|files| skep_files::size_bytes(files.as_ref())) {
            Some(bytes) => {
                format!("  copy volume {} ({}){aside}", copy.shown, skep_model::units::decimal_size(bytes))
            }
            None => format!("  use volume {} in place, with the same options", copy.shown),
        })?;
    }
    plan.notes.iter().try_for_each(|note| output::line(format!("  {note}")))
}

fn ask(yes: bool) -> Result<(), Failure> {
    if !yes && !confirmed("The project is down while the last changes are copied and it starts again.")? {
        return Err(Failure::Invalid(
            "Nothing was moved. To go ahead without the question, add --yes.".into(),
        ));
    }
    Ok(())
}

/// From now on, Ctrl-C or a closed terminal cancels the copying instead of ending the program halfway.
fn stop_on_signal() -> Stop {
    let stop = Stop::default();
    for mut signals in
        [SignalKind::interrupt(), SignalKind::terminate(), SignalKind::hangup()].into_iter().flat_map(signal)
    {
        let own = stop.clone();
        tokio::spawn(async move { signals.recv().await.map(|()| own.cancel()) });
    }
    stop
}

async fn copy_images(plan: &MovePlan, from: &Engine, to: &Engine) -> Result<(), Failure> {
    for (name, id) in &plan.images {
        output::line(format!("Copying image {name}"))?;
        images::copy(from, to, id, name).await?;
    }
    Ok(())
}
