//! `skep down --volumes`.

use skep_client::{Client, Failure};
use skep_model::{STACK_LABEL, ServiceSpec, StackSpec};
use skep_rest::{Service, StackVolumes, SwarmVolume};
use skep_terminal::output;
use skep_terminal::stack_services::stack_path;

/// The volumes of deployed services, except the external ones.
pub(super) fn of_services(stack: &str, services: &[Service]) -> StackVolumes {
    let mut volumes = StackVolumes::default();
    for spec in services.iter().filter_map(|it| ServiceSpec::try_from(it.spec.clone()).ok()) {
        let own =
            spec.named_volumes().filter(|(_, it)| it.labels.get(STACK_LABEL).is_some_and(|own| own == stack));
        volumes.names.extend(own.map(|(_, it)| it.name.clone()));
        volumes.services.push(spec.name);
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

/// Fails if they could not be deleted after the removal of their services.
pub(super) async fn check(client: &Client, stack: &str, volumes: &StackVolumes) -> Result<(), Failure> {
    client.post::<Vec<SwarmVolume>>(&format!("{}/volumes/plan", stack_path(stack)), volumes).await.map(drop)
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
