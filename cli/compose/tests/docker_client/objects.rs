//! The created objects, in a common form for both sides.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::{Path, PathBuf};

use skep_compose::{Caller, Dialect, Source, load};
use skep_model::{
    ContainerSpec, ContentSpec, Limits, NetworkSpec, NetworkTarget, ServiceSpec, StackContent, TaskSpec,
};

use crate::server::Asked;

/// All created objects by name.
#[derive(Debug, Default)]
pub(crate) struct Objects {
    services: BTreeMap<String, ServiceSpec>,
    networks: BTreeMap<String, NetworkSpec>,
    secrets: BTreeMap<String, (ContentSpec, Vec<u8>)>,
    configs: BTreeMap<String, (ContentSpec, Vec<u8>)>,
}

/// The objects that Docker's client created.
pub(crate) fn of_client(asked: &Asked) -> Result<Objects, String> {
    let mut objects = Objects::default();
    for (path, body) in asked {
        let text = body.to_string();
        let wrong = |error: &dyn std::fmt::Display| format!("{path}: {error} in {text}");
        match path.as_str() {
            "/services/create" => {
                let sent: skep_rest::ServiceSpec = serde_json::from_str(&text).map_err(|it| wrong(&it))?;
                let spec = ServiceSpec::try_from(sent).map_err(|error| wrong(&error))?;
                objects.services.insert(spec.name.clone(), plain(spec));
            }
            "/networks/create" => {
                let sent: skep_rest::NetworkCreate = serde_json::from_str(&text).map_err(|it| wrong(&it))?;
                let spec = NetworkSpec::try_from(sent).map_err(|error| wrong(&error))?;
                objects.networks.insert(spec.name.clone(), spec);
            }
            "/secrets/create" | "/configs/create" => {
                let sent: skep_rest::ContentSpec = serde_json::from_str(&text).map_err(|it| wrong(&it))?;
                let spec = ContentSpec::try_from(&sent).map_err(|error| wrong(&error))?;
                let all = if path.starts_with("/s") { &mut objects.secrets } else { &mut objects.configs };
                all.insert(spec.name.clone(), (spec, sent.content().map_err(|error| wrong(&error))?.0));
            }
            other => return Err(format!("unexpected: POST {other}")),
        }
    }
    Ok(objects)
}

/// The objects that this crate creates.
pub(crate) fn of_loader(files: &[PathBuf]) -> Result<Objects, String> {
    let texts: Vec<(String, String)> = files
        .iter()
        .map(|file| (file.display().to_string(), std::fs::read_to_string(file).unwrap()))
        .collect();
    let sources: Vec<Source<'_>> = texts.iter().map(|(shown, text)| Source { shown, text }).collect();
    let read = |path: &Path, most: u64| {
        let mut bytes = Vec::new();
        std::fs::File::open(path)?.take(most).read_to_end(&mut bytes)?;
        Ok(bytes)
    };
    let variable =
        |name: &str| if name == "HOSTNAME" { Some("box".into()) } else { std::env::var(name).ok() };
    let base_dir = files[0].parent().unwrap();
    let loaded = load(
        &sources,
        Caller { project: "app", dialect: Dialect::Stack, base_dir, variable: &variable, read: &read },
    );
    let loaded = loaded
        .map_err(|problems| problems.iter().map(|problem| format!("{problem}\n")).collect::<String>())?;
    loaded.warnings.iter().for_each(|warning| println!("{warning}"));
    let held = |all: Vec<StackContent>| {
        all.into_iter().map(|held| (held.spec.name.clone(), (held.spec, held.content.0))).collect()
    };
    Ok(Objects {
        services: loaded.spec.services.into_iter().map(|spec| (spec.name.clone(), plain(spec))).collect(),
        networks: loaded.spec.networks.into_iter().map(|spec| (spec.name.clone(), spec)).collect(),
        secrets: held(loaded.spec.secrets),
        configs: held(loaded.spec.configs),
    })
}

/// Removes what only Skep supports, and sorts lists whose order has no meaning.
fn plain(spec: ServiceSpec) -> ServiceSpec {
    let mut spec = spec.normalized().with_familiar_image();
    spec.depends_on.clear();
    spec.endpoint.ports.sort();
    let task = &mut spec.task;
    task.networks.iter_mut().for_each(|place| place.aliases.sort());
    task.networks.sort_by_key(|place| match &place.target {
        NetworkTarget::Name(name) => name.clone(),
        NetworkTarget::Id(id) => id.to_string(),
    });
    task.resources.limits = Limits { swap_bytes: None, ..task.resources.limits };
    let container = &mut task.container;
    container.mounts.sort_by(|one, other| one.target.cmp(&other.target));
    container.environment.sort();
    container.secrets.iter_mut().for_each(|own| own.id = None);
    container.configs.iter_mut().for_each(|own| own.id = None);
    container.secrets.sort_by(|one, other| one.file.path.cmp(&other.file.path));
    container.configs.sort_by(|one, other| one.file.path.cmp(&other.file.path));
    let none = ContainerSpec::default();
    let container = ContainerSpec {
        privileged: none.privileged,
        devices: none.devices,
        shm_bytes: none.shm_bytes,
        pid_mode: none.pid_mode,
        ipc_mode: none.ipc_mode,
        seccomp: none.seccomp,
        ..container.clone()
    };
    ServiceSpec { task: TaskSpec { container, ..task.clone() }, ..spec }
}

/// Compares object by object, for readable failures.
pub(crate) fn assert_same(files: &str, client: &Objects, ours: &Objects) {
    fn all<T: PartialEq + std::fmt::Debug>(
        files: &str,
        client: &BTreeMap<String, T>,
        ours: &BTreeMap<String, T>,
    ) {
        assert!(client.keys().eq(ours.keys()), "{files}: {:?}\n{:?}", client.keys(), ours.keys());
        for (name, wanted) in client {
            assert!(*wanted == ours[name], "{files}: {name}\nclient: {wanted:#?}\nours: {:#?}", ours[name]);
        }
    }
    all(files, &client.networks, &ours.networks);
    all(files, &client.secrets, &ours.secrets);
    all(files, &client.configs, &ours.configs);
    all(files, &client.services, &ours.services);
    println!(
        "{files}: the same: {}n {}s {}sec {}cfg",
        ours.networks.len(),
        ours.services.len(),
        ours.secrets.len(),
        ours.configs.len()
    );
}
