//! Tells after a failed deployment which originals the release before it no longer sees.

use skep_client::Client;
use skep_model::{ServiceSpec, StackSpec};
use skep_terminal::output;
use skep_terminal::stack_services::of_stack;

/// An edit may be what has failed, so it goes back with its release. But it may also be a renewed certificate.
pub(crate) async fn warn_of_older_copies(client: &Client, failed: &StackSpec) {
    if failed.services.iter().all(|spec| spec.task.container.project_files.is_empty()) {
        return;
    }
    // The failure is reported, whatever becomes of this hint.
    for service in of_stack(client, &failed.name).await.unwrap_or_default() {
        let serving = service.proven_spec.map_or(service.spec, |proven| *proven);
        let Ok(serving) = ServiceSpec::try_from(serving) else { continue };
        let Some(wanted) = failed.services.iter().find(|spec| spec.name == serving.name) else { continue };
        for old in serving.task.container.project_files.iter().filter(|file| file.node.is_some()) {
            if wanted
                .task
                .container
                .project_files
                .iter()
                .any(|new| new.source == old.source && new.digest != old.digest)
            {
                output::warning(&format!(
                    "WARNING: service {}: new tasks of its earlier release get {} as it was then, until \"skep up\" succeeds.",
                    serving.name, old.source
                ));
            }
        }
    }
}
