//! Keeps a stack with its data when it was deployed by a version that read less than Compose does.
//!
//! Such a version read one compose file and its `.env`, and took the name from `name:` or the directory. Override
//! files and Compose's variables can give the same project another name or other volumes, which would be empty.

use std::collections::BTreeSet;
use std::path::Path;

use skep_client::{Client, Failure};
use skep_model::{Mount, MountKind, ServiceSpec, StackSpec};
use skep_rest::{SwarmVolume, Volumes};
use skep_terminal::stack_services::of_stack;

use super::Project;

impl Project {
    /// Refuses a deployment that would leave the data of the former reading behind.
    pub(crate) async fn check_data(&self, client: &Client, spec: &StackSpec) -> Result<(), Failure> {
        self.warn_of_new_name(client, spec).await?;
        let former = self.former.loaded(&self.name).map(|loaded| loaded.spec).unwrap_or_default();
        let moved = moved(&former, spec);
        if self.former_name.is_none() && moved.is_empty() {
            return Ok(());
        }
        let (volumes, deployed) = (volume_names(client).await?, of_stack(client, &self.name).await?);
        let has_volumes =
            |stack: &str| own_volumes(spec).any(|key| volumes.contains(&format!("{stack}_{key}")));
        if let Some(former) =
            self.former_name.as_deref().filter(|_| deployed.is_empty() && !has_volumes(&self.name))
            && (has_volumes(former) || !of_stack(client, former).await?.is_empty())
        {
            let name = &self.name;
            return Err(Failure::Invalid(format!(
                "This project is now named {name}, but it was deployed as {former}. Under the new \
                 name it would start with empty volumes, so nothing was changed.\nTo keep the stack and its data: add \
                 --name {former}, or set COMPOSE_PROJECT_NAME={former} in .env.\nTo start a second stack: add --name {name}"
            )));
        }
        let is_path = |source: &str| source.starts_with('/');
        for MovedMount { service, target, from, to } in moved {
            let is_used = volumes.contains(from) || deployed.iter().any(|known| known.spec.name == service);
            // A path on another host is never created, so a task fails if it is missing.
            let exists =
                if is_path(to) { !client.is_local() || Path::new(to).exists() } else { volumes.contains(to) };
            if is_used && !exists {
                let create = if is_path(to) { "mkdir -p" } else { "skep volume create" };
                return Err(Failure::Invalid(format!(
                    "Service {service} has its data for {target} in {from}, but an override file or a variable now \
                     makes that {to}, which would be empty. Nothing was changed.\nTo keep the data: make the files \
                     name {from} (skep stack config shows what they say).\nTo start empty: {create} {to}"
                )));
            }
        }
        Ok(())
    }

    /// A `name` that is added to the file makes another stack, as in Compose. That may be intended, so it is not refused.
    async fn warn_of_new_name(&self, client: &Client, spec: &StackSpec) -> Result<(), Failure> {
        let name = &self.name;
        let Some(former) = super::file::name_of(&self.file.base) else { return Ok(()) };
        let is_renamed =
            former != *name && self.former_name.is_none() && self.file.declared_name().as_ref() == Some(name);
        if !is_renamed || own_volumes(spec).next().is_none() || !of_stack(client, name).await?.is_empty() {
            return Ok(());
        }
        let volumes = volume_names(client).await.unwrap_or_default();
        for key in own_volumes(spec) {
            if volumes.contains(&format!("{former}_{key}")) && !volumes.contains(&format!("{name}_{key}")) {
                skep_terminal::output::warning(&format!(
                    "WARNING: {name} is a new stack, so its volume {key} starts empty. If this project was named {former}, its data is \
                     in {former}_{key}: see skep volume rename --help"
                ));
            }
        }
        Ok(())
    }

    /// Refuses to remove a stack that is not there, if the project is deployed under its former name.
    pub(crate) async fn check_removal(&self, client: &Client) -> Result<(), Failure> {
        let Some(former) = &self.former_name else { return Ok(()) };
        if of_stack(client, former).await?.is_empty() || !of_stack(client, &self.name).await?.is_empty() {
            return Ok(());
        }
        Err(Failure::Invalid(format!(
            "This project is now named {}, and no such stack is deployed. To remove the stack {former}, as \
             it was named before: skep down {former}",
            self.name
        )))
    }
}

/// A mount whose volume or path differs between the two readings.
struct MovedMount<'a> {
    service: &'a str,
    target: &'a str,
    from: &'a str,
    to: &'a str,
}

fn moved<'a>(former: &'a StackSpec, spec: &'a StackSpec) -> Vec<MovedMount<'a>> {
    let mut found = Vec::new();
    for service in &spec.services {
        let before = former.services.iter().filter(|other| other.name == service.name);
        for (target, from) in before.flat_map(sources) {
            let now =
                sources(service).filter(|(own, to)| *own == target && *to != from && !to.contains("{{"));
            found.extend(now.map(|(_, to)| MovedMount { service: &service.name, target, from, to }));
        }
    }
    found
}

/// The targets of a service's mounts, each with the name of its volume or its absolute path.
fn sources(service: &ServiceSpec) -> impl Iterator<Item = (&str, &str)> {
    service.task.container.mounts.iter().filter_map(|Mount { target, kind, .. }| match kind {
        MountKind::Bind { source, .. } => Some((target.as_str(), source.as_str())),
        MountKind::Volume(volume) if !volume.name.is_empty() => Some((target.as_str(), volume.name.as_str())),
        MountKind::Volume(_) | MountKind::Tmpfs { .. } => None,
    })
}

/// The keys of the volumes that are named after the stack.
fn own_volumes(spec: &StackSpec) -> impl Iterator<Item = &str> {
    spec.services
        .iter()
        .flat_map(sources)
        .filter_map(|(_, name)| name.strip_prefix(&spec.name)?.strip_prefix('_'))
}

/// The volumes of all nodes. Those of this node are asked for as well, because nodes report theirs with a delay.
async fn volume_names(client: &Client) -> Result<BTreeSet<String>, Failure> {
    let own = match client.is_confined().await {
        true => Vec::new(),
        false => client.get::<Volumes>("/volumes").await?.volumes.unwrap_or_default(),
    };
    let reported: Vec<SwarmVolume> = client.get("/swarm/volumes").await?;
    Ok(own
        .into_iter()
        .map(|volume| volume.name)
        .chain(reported.into_iter().map(|volume| volume.name))
        .collect())
}
