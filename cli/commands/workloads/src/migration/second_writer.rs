//! Keeps `skep up` from starting a project on directories that it still writes to under Docker Compose.

use std::path::Path;
use std::time::Duration;

use skep_client::{Client, Engine, Failure};
use skep_model::{MountKind, ServiceSpec, StackSpec};
use skep_terminal::output;
use skep_terminal::stack_services::of_stack;

use super::DOCKER_SOCKET;
use super::inventory::{PROJECT_LABEL, resolve, text};

/// A Docker that hangs must not hold up deployments.
const ANSWER_WAIT: Duration = Duration::from_secs(5);

pub(crate) async fn refuse_second_writer(client: &Client, stack: &StackSpec) -> Result<(), Failure> {
    let mounts = stack.services.iter().flat_map(|it| &it.task.container.mounts).filter(|it| !it.read_only);
    let mut written = Vec::from_iter(mounts.filter_map(|mount| match &mount.kind {
        MountKind::Bind { source, .. } if Path::new(source).is_dir() => Some(source.clone()),
        _ => None,
    }));
    let has_data = !written.is_empty() || stack.services.iter().any(ServiceSpec::has_named_volumes);
    if !has_data || !client.is_local() || !of_stack(client, &stack.name).await?.is_empty() {
        return Ok(());
    }
    written.iter_mut().for_each(resolve);
    let host =
        std::env::var("DOCKER_HOST").ok().filter(|it| it.starts_with("unix:///") && it != client.host());
    let docker = Engine::new(host.as_deref().unwrap_or(DOCKER_SOCKET), "DOCKER_HOST=")?;
    // Most hosts have no Docker.
    let Ok(Ok(running)) = tokio::time::timeout(ANSWER_WAIT, docker.list("/containers/json")).await else {
        return Ok(());
    };
    // That socket may be Skep's own, whose tasks have Compose's labels too.
    let containers = running.iter().filter(|it| it["Labels"][skep_model::TASK_ID_LABEL].is_null());
    let own = Vec::from_iter(containers.filter(|it| it["Labels"][PROJECT_LABEL] == stack.name));
    for container in &own {
        for mount in container["Mounts"].as_array().into_iter().flatten().filter(|it| it["RW"] == true) {
            let mut source = text(&mount["Source"]);
            resolve(&mut source);
            if written.contains(&source) {
                return Err(Failure::Invalid(format!(
                    "Project {} runs under Docker Compose, and writes to {source}. A second copy could damage that data.\nTake it \
                     over with \"skep up --from-docker\", or run \"docker compose stop\" first.",
                    stack.name
                )));
            }
        }
    }
    if !own.is_empty() {
        output::warning(&format!(
            "WARNING: project {} also runs under Docker Compose, and Skep does not have its volumes. To take them over: skep down, \
             then skep up --from-docker",
            stack.name
        ));
    }
    Ok(())
}
