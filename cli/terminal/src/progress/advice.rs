//! Says how to fix a failing service: in its compose file, if `skep up` has deployed it.

use skep_model::{KEEP_DATA_LABEL, STACK_LABEL, TaskErrorKind};
use skep_rest::Service;

/// Completes "To fix it: ".
pub(super) fn fix(service: &Service, error: Option<TaskErrorKind>) -> String {
    let container = &service.spec.task_template.container_spec;
    let has_files = container.secrets.iter().flatten().next().is_some()
        || container.configs.iter().flatten().next().is_some();
    let files = if has_files { ", and the content of its secrets and configs" } else { "" };
    // Its spec has worked before, but it mounts these as they are now.
    let has_worked = service
        .release_status
        .as_ref()
        .is_some_and(|release| ["restart", "rollback"].contains(&release.cause.as_str()));
    let mounted =
        container.project_files.iter().flatten().filter(|file| has_worked && file.node_id.is_some());
    let originals: Vec<&str> = mounted.map(|file| file.source.as_str()).collect();
    match (path_in_file(service), error.and_then(compose_key)) {
        _ if is_rotation(service) => {
            "check the new content of the secret, and run skep secret update again".into()
        }
        // A broken config file shows as a crash, or as a server that does not answer.
        (_, None | Some("healthcheck")) if !originals.is_empty() => {
            format!(
                "check {} for edits since the last deployment, which no rollback undoes, and run skep up",
                originals.join(", ")
            )
        }
        (Some(path), Some(key)) => format!("check {path}.{key} in the compose file, and run skep up again"),
        (Some(path), None) => format!(
            "check image, command and environment of {path} in the compose file{files}, and run skep up again"
        ),
        _ if error == Some(TaskErrorKind::BindSourceMissing) => {
            "create the path on the node of that task, or add a constraint for a node that has it".to_owned()
        }
        _ => format!("skep service update --image IMAGE {} (or another flag)", service.spec.name),
    }
}

/// The command that ends a failed release. Those that wait for a migration have to go back with it, and a service
/// that is new in its stack has no release of its own to return to.
pub(super) fn way_back(service: &Service) -> String {
    let runs_once = service.release_status.as_ref().is_some_and(|release| release.runs_once);
    let is_new = service.previous_spec.is_none() && service.proven_spec.is_none();
    // The services that it needs may have left its former networks.
    let has_other_networks = service
        .proven_spec
        .as_ref()
        .is_some_and(|proven| proven.task_template.networks != service.spec.task_template.networks);
    match service.spec.labels.as_ref().and_then(|labels| labels.get(STACK_LABEL)) {
        Some(stack) if is_new || has_other_networks || runs_once || is_rotation(service) => {
            format!("skep stack rollback {stack}")
        }
        _ => format!("skep service rollback {}", service.spec.name),
    }
}

/// Whether its newest release only gives it another content of a secret.
pub(super) fn is_rotation(service: &Service) -> bool {
    service.release_status.as_ref().is_some_and(|release| release.cause == "rotation")
}

/// The key that an error points to.
fn compose_key(error: TaskErrorKind) -> Option<&'static str> {
    Some(match error {
        TaskErrorKind::Unhealthy => "healthcheck",
        TaskErrorKind::BindSourceMissing | TaskErrorKind::Mount => "volumes",
        TaskErrorKind::Command => "command",
        TaskErrorKind::HookFailed => "post_start",
        TaskErrorKind::OutOfMemory => "mem_limit",
        TaskErrorKind::Image => "image",
        TaskErrorKind::PortInUse => "ports",
        TaskErrorKind::Device => "devices",
        _ => return None,
    })
}

fn path_in_file(service: &Service) -> Option<String> {
    let labels = service.spec.labels.as_ref().filter(|labels| labels.contains_key(KEEP_DATA_LABEL))?;
    let key = service.spec.name.strip_prefix(labels.get(STACK_LABEL)?)?.strip_prefix('_')?;
    Some(format!("services.{key}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn after_up_the_key_is_named() {
        let mut service = Service::default();
        service.spec.name = "shop_web".into();
        assert!(fix(&service, Some(TaskErrorKind::Unhealthy)).starts_with("skep service update"));
        service.spec.labels =
            Some([(STACK_LABEL.into(), "shop".into()), (KEEP_DATA_LABEL.into(), "true".into())].into());
        for (error, named) in [
            (TaskErrorKind::Unhealthy, "services.web.healthcheck"),
            (TaskErrorKind::BindSourceMissing, "services.web.volumes"),
            (TaskErrorKind::NonZeroExit, "environment of services.web"),
        ] {
            assert!(fix(&service, Some(error)).contains(named), "{error:?}");
        }
    }
}
