//! Finds the tasks that still have a mounted directory from before it was deleted and made anew, as build tools do with their output.

use std::time::{Duration, UNIX_EPOCH};

use skep_client::{Client, Failure, Filters, Query};
use skep_model::{ProjectFile, StackSpec};
use skep_rest::{SwarmVolume, Task, from_rfc3339};
use skep_terminal::output;
use skep_terminal::stack_services::of_stack;

/// The services to recreate. Their specs do not show it if the new directory has the same content.
pub(crate) async fn with_replaced_directories(
    client: &Client,
    stack: &StackSpec,
) -> Result<Vec<String>, Failure> {
    let mut files = stack.services.iter().flat_map(|spec| &spec.task.container.project_files);
    if files.all(|file| directory_created(file).is_none()) {
        return Ok(Vec::new());
    }
    let filters = Filters::default().with_stack(&stack.name).with("desired-state", "running");
    let query = Query::new("/tasks").with_some("filters", filters.json().as_deref());
    let tasks: Vec<Task> = client.get::<Option<_>>(query.as_str()).await?.unwrap_or_default();
    let mut names = Vec::new();
    for service in of_stack(client, &stack.name).await? {
        let Some(spec) =
            stack.services.iter().find(|spec| spec.name == service.spec.name && !spec.mode.is_job())
        else {
            continue;
        };
        let container = &spec.task.container;
        let is_replaced = |file: &&ProjectFile| {
            tasks.iter().any(|task| task.service_id == service.id && has_former_directory(task, file))
        };
        let Some(ProjectFile { source, .. }) = container.project_files.iter().find(is_replaced) else {
            continue;
        };
        let name = service.spec.name;
        // The spec does not show an image's VOLUME.
        let volumes: Vec<SwarmVolume> = client.get("/swarm/volumes").await?;
        let has_written_volume =
            volumes.iter().any(|volume| volume.service == name && volume.in_use && !volume.target.is_empty());
        if container.only_reads_mounts() && !has_written_volume {
            output::warning(&format!("Service {name} needs new tasks, because {source} has been replaced"));
            names.push(name);
        } else {
            output::warning(&format!(
                "WARNING: service {name}: {source} has been replaced, and only new tasks see that. If it reads there after its start: skep restart {name}"
            ));
        }
    }
    Ok(names)
}

fn has_former_directory(task: &Task, file: &ProjectFile) -> bool {
    let mut mounted = task.spec.container_spec.project_files.iter().flatten();
    let runs_since = Duration::from_nanos(from_rfc3339(&task.status.timestamp).as_nanos());
    task.status.state == "running"
        && task.node_id.parse().ok() == file.node
        && mounted.any(|own| own.source == file.source && own.digest == file.digest)
        && directory_created(file).is_some_and(|created| created > runs_since)
}

/// When the original was made, if it is a directory on this node. A file that was replaced keeps its content for the task.
fn directory_created(file: &ProjectFile) -> Option<Duration> {
    file.node?;
    let original = std::fs::metadata(&file.source).ok().filter(|original| original.is_dir())?;
    original.created().ok()?.duration_since(UNIX_EPOCH).ok()
}
