//! Creates the missing directories of bind mounts on this host, as Compose does.
//!
//! A node does not create them by itself: a task would find an empty directory there in place of its data. It fails instead, unless
//! the managers have let it go on without that data.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use skep_client::{Client, Failure};
use skep_compose::HostPath;
use skep_model::{Constraint, DOCKER_SOCKETS, MountKind, NodeProperty, ServiceSpec};
use skep_rest::{Info, Node, StackDeploy, StackPlan};
use skep_terminal::output;
use skep_terminal::stack_services::stack_path;

use super::deployed;

/// The directories that a deployment has created, each after its parent.
#[derive(Debug, Default)]
pub(super) struct Created(Vec<PathBuf>);

impl Created {
    /// An empty directory would be in the way of the link or the copy that a refusal asks for.
    pub(super) fn undo_if_refused(&self, failure: &Failure) {
        if matches!(failure, Failure::NeedsConsent { .. } | Failure::Daemon { status: 400..500, .. }) {
            for directory in self.0.iter().rev() {
                drop(std::fs::remove_dir(directory));
            }
        }
    }

    /// A directory that cannot be made is no reason to stop: the task may be meant for a node that has it.
    fn make(&mut self, path: &Path, quiet: bool) -> Result<(), Failure> {
        // Several services may mount it.
        if !is_missing(path) {
            return Ok(());
        }
        let missing = Vec::from_iter(path.ancestors().take_while(|own| is_missing(own)));
        self.0.extend(missing.into_iter().rev().map(Path::to_owned));
        match std::fs::create_dir_all(path) {
            Ok(()) if quiet => {}
            Ok(()) => output::line(format!("Creating directory {}", path.display()))?,
            Err(error) => {
                output::warning(&format!("WARNING: cannot create the directory {}: {error}", path.display()))
            }
        }
        Ok(())
    }
}

/// Creates those of the paths that are missing, if the daemon runs on this host.
pub(super) async fn create(
    client: &Client,
    stack: &str,
    request: &StackDeploy,
    paths: &[HostPath],
    quiet: bool,
) -> Result<Created, Failure> {
    let mut created = Created::default();
    if !client.is_local() || !paths.iter().any(|wanted| is_missing(&wanted.path)) {
        return Ok(created);
    }
    let deployed = deployed::specs(client, stack).await?;
    let services = planned_specs(client, stack, request, &deployed).await?;
    // Its data may be in the project's volume.
    let is_mounted = |wanted: &HostPath| services.iter().any(|own| mounts(own, &wanted.path));
    let missing: Vec<&HostPath> =
        paths.iter().filter(|wanted| is_mounted(wanted) && is_missing(&wanted.path)).collect();
    let swarm = client.get::<Info>("/info").await?.swarm;
    if swarm.nodes <= 1 {
        missing.iter().try_for_each(|wanted| created.make(&wanted.path, quiet))?;
        return Ok(created);
    }
    let node: Node = client.get(&format!("/nodes/{}", swarm.node_id)).await?;
    let host = &node.description.hostname;
    for HostPath { service, path } in missing {
        let texts = services
            .iter()
            .filter(|own| own.name == *service)
            .flat_map(|own| &own.task.placement.constraints);
        let constraints: Vec<Constraint> = texts.filter_map(|text| text.parse().ok()).collect();
        if constraints.iter().any(|constraint| excludes(constraint, &node)) {
            continue;
        }
        let shown = path.display();
        if let Some(user) = deployed.values().find(|known| mounts(known, path)) {
            output::warning(&format!(
                "WARNING: {shown} is not created on {host}: service {} already mounts it, and may have its data on \
                 another node. If it is to run here, create the directory yourself.",
                user.name
            ));
            continue;
        }
        created.make(path, quiet)?;
        let mut own = services.iter().filter(|own| own.name == *service && own.mode.replicas() == Some(1));
        let becomes_home = deployed.is_empty() && node.spec.availability == "active";
        let starts_here =
            own.any(|own| becomes_home || own.project_node().is_some_and(|id| id.to_string() == node.id));
        if !starts_here
            && !constraints
                .iter()
                .any(|it| it.equal && matches!(it.subject, NodeProperty::Id | NodeProperty::Hostname))
        {
            output::warning(&format!(
                "WARNING: {shown} is created only on {host}. Tasks of {service} fail on nodes that do not have it: \
                 add the constraint node.hostname == {host}, or use a volume."
            ));
        }
    }
    Ok(created)
}

/// The specs that the managers would give the request's services.
async fn planned_specs(
    client: &Client,
    stack: &str,
    request: &StackDeploy,
    deployed: &BTreeMap<String, ServiceSpec>,
) -> Result<Vec<ServiceSpec>, Failure> {
    let plan: StackPlan = client.post(&format!("{}/plan", stack_path(stack)), request).await?;
    let changed = plan.specs.into_values().filter_map(|change| change.after?.try_into().ok());
    let unchanged = plan.result.unchanged.iter().filter_map(|name| deployed.get(name).cloned());
    Ok(changed.chain(unchanged).collect())
}

fn is_missing(path: &Path) -> bool {
    // Mounts of these paths lead to the daemon's socket as long as nothing is there.
    let is_socket = DOCKER_SOCKETS.iter().any(|socket| path == Path::new(socket));
    !is_socket && path.symlink_metadata().is_err_and(|error| error.kind() == std::io::ErrorKind::NotFound)
}

fn mounts(service: &ServiceSpec, path: &Path) -> bool {
    let mut kinds = service.task.container.mounts.iter().map(|mount| &mount.kind);
    kinds.any(|kind| matches!(kind, MountKind::Bind { source, .. } if Path::new(source) == path))
}

/// Whether a constraint on names, roles or labels keeps tasks off the node.
fn excludes(constraint: &Constraint, node: &Node) -> bool {
    let value = match &constraint.subject {
        NodeProperty::Id => Some(&node.id),
        NodeProperty::Hostname => Some(&node.description.hostname),
        NodeProperty::Role => Some(&node.spec.role),
        NodeProperty::NodeLabel(label) => node.spec.labels.get(label),
        NodeProperty::EngineLabel(label) => node.description.engine.labels.get(label),
        NodeProperty::Ip | NodeProperty::Os | NodeProperty::Architecture | NodeProperty::Unknown => {
            return false;
        }
    };
    value.map_or("", String::as_str).eq_ignore_ascii_case(&constraint.value) != constraint.equal
}
