//! `skep down --volumes`.

use skep_client::{Client, Failure};
use skep_cluster_commands::backup::{save_scheduled, save_stopped};
use skep_compose::Problem;
use skep_model::{STACK_LABEL, ServiceSpec, StackSpec};
use skep_rest::{Service, StackVolumes, SwarmVolume};
use skep_terminal::stack_services::stack_path;
use skep_terminal::{confirm, output};

pub(super) fn specs_of(services: &[Service]) -> Vec<ServiceSpec> {
    services.iter().filter_map(|service| ServiceSpec::try_from(service.spec.clone()).ok()).collect()
}

/// The volumes of deployed services, except the external ones.
pub(super) fn of_services(stack: &str, specs: &[ServiceSpec]) -> StackVolumes {
    let mut volumes = StackVolumes::default();
    for spec in specs {
        let own =
            spec.named_volumes().filter(|(_, it)| it.labels.get(STACK_LABEL).is_some_and(|own| own == stack));
        volumes.names.extend(own.map(|(_, it)| it.name.clone()));
        volumes.services.push(spec.name.clone());
    }
    volumes
}

/// As Compose does, keeps the data of the services that their profiles leave out. `keys` are those of all services in the file.
pub(super) fn spare_inactive(
    volumes: &mut StackVolumes,
    active: &StackSpec,
    keys: &[String],
) -> Result<(), Failure> {
    let is_declared = |name: &String| keys.iter().any(|key| format!("{}_{key}", active.name) == *name);
    volumes.services.retain(|name| !is_declared(name) || active.services.iter().any(|it| it.name == *name));
    let is_spared = |name: &mut String| {
        active.services.iter().flat_map(ServiceSpec::named_volumes).all(|it| it.1.name != *name)
    };
    volumes
        .names
        .extract_if(.., is_spared)
        .try_for_each(|name| output::line(format!("Keeping volume {name}: no active profile uses it")))
}

/// Those that would be deleted. Fails if that would not be possible after the removal of their services.
pub(super) async fn plan(
    client: &Client,
    stack: &str,
    volumes: &StackVolumes,
) -> Result<Vec<SwarmVolume>, Failure> {
    let mut all: Vec<SwarmVolume> =
        client.post(&format!("{}/volumes/plan", stack_path(stack)), volumes).await?;
    all.retain(|volume| volume.warning.is_empty());
    Ok(all)
}

/// A habit from a laptop must not reach production unnoticed, so the question names the swarm.
pub(super) fn ask(client: &Client, doomed: &[SwarmVolume]) -> Result<(), Failure> {
    if doomed.is_empty() || !confirm::can_ask() {
        return Ok(());
    }
    let list =
        String::from_iter(doomed.iter().map(|volume| format!("\n  {} on {}", volume.name, volume.hostname)));
    let swarm = if client.is_local() { "of this host".to_owned() } else { format!("at {}", client.host()) };
    match confirm::confirmed(&format!("This deletes these volumes of the swarm {swarm}:{list}"))? {
        true => Ok(()),
        false => Err(Failure::Invalid("Nothing was changed.".into())),
    }
}

/// Saves those that have a schedule while their services run: dumps need that, and a failure then changes nothing.
pub(super) async fn save(client: &Client, doomed: &[SwarmVolume]) -> Result<(), Failure> {
    save_scheduled(client, doomed).await.map_err(|failure| unsaved(&failure, "Nothing was removed"))
}

/// Saves what the services have written until they ended. If that was before their first backup, only their specs say that they want one.
pub(super) async fn save_last_writes(
    client: &Client,
    doomed: &[SwarmVolume],
    specs: &[ServiceSpec],
) -> Result<(), Failure> {
    save_stopped(client, doomed, specs).await.map_err(|failure| unsaved(&failure, "No volume was deleted"))
}

/// For a stack that is down, only its file says which volumes are to be saved.
pub(super) fn unknown_backups(problems: &[Problem]) -> Failure {
    let lines = String::from_iter(problems.iter().map(|problem| format!("{problem}\n")));
    unsaved(
        &Failure::Invalid(format!("{lines}So it is not known which volumes the file wants saved.")),
        "Nothing was removed",
    )
}

fn unsaved(failure: &Failure, state: &str) -> Failure {
    Failure::Invalid(format!(
        "{failure}\n{state}. To delete the volumes without a last backup, add --no-backup."
    ))
}

/// Deletes them, and lists them.
pub(super) async fn delete(client: &Client, stack: &str, volumes: &StackVolumes) -> Result<(), Failure> {
    let all: Vec<SwarmVolume> =
        client.post(&format!("{}/volumes/remove", stack_path(stack)), volumes).await?;
    let mut kept = Vec::new();
    for SwarmVolume { name, hostname, warning, .. } in all {
        match warning.is_empty() {
            true => output::line(format!("Deleted volume {name} on {hostname}"))?,
            false => kept.push(format!("Volume {name} on {hostname} was not deleted: {warning}")),
        }
    }
    if kept.is_empty() { Ok(()) } else { Err(Failure::NotConverged(kept.join("\n"))) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::stack::ProjectFlags;

    #[test]
    fn the_data_of_an_inactive_profile_stays() {
        let dir = tempfile::tempdir().unwrap();
        let file = "name: s\nservices: {db: {image: a, volumes: ['rows:/a']}, tool: {image: a, profiles: [x], volumes: ['dumps:/a']}}\n\
                    volumes: {rows: , dumps: }";
        std::fs::write(dir.path().join("compose.yml"), file).unwrap();
        let project = ProjectFlags::default().open(Some(dir.path())).unwrap();
        let words = |text: &str| Vec::from_iter(text.split(' ').map(String::from));
        let mut volumes =
            StackVolumes { names: words("s_dumps s_rows"), services: words("s_db s_tool s_orphan") };
        spare_inactive(&mut volumes, &project.file.spec("s").unwrap(), &words("db tool")).unwrap();
        assert_eq!((volumes.names, volumes.services), (words("s_rows"), words("s_db s_orphan")));
        assert_eq!(project.all_services().unwrap().len(), 2);
    }
}
