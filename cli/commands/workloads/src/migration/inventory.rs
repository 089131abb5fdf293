//! Reads what Docker and Skep have.

use std::collections::BTreeMap;
use std::path::Path;

use serde::Deserialize;
use serde_json::Value;
use skep_client::{Engine, Failure};
use skep_rest::{Service, SwarmVolume, Volume, Volumes};

pub(super) const PROJECT_LABEL: &str = "com.docker.compose.project";

#[derive(Debug, Default)]
pub(super) struct Inventory {
    /// Docker's containers of the project's services.
    pub(super) containers: Vec<Container>,
    /// Its other containers that run.
    pub(super) others: Vec<Container>,
    pub(super) docker_volumes: BTreeMap<String, Volume>,
    /// Those of this node.
    pub(super) skep_volumes: BTreeMap<String, Volume>,
    pub(super) swarm_volumes: Vec<SwarmVolume>,
    /// The services of the stack in Skep.
    pub(super) deployed: Vec<Service>,
    /// The id of this node.
    pub(super) node: String,
}

/// A container of Docker.
#[derive(Debug, Default)]
pub(super) struct Container {
    pub(super) name: String,
    /// The full name that its service has in Skep.
    pub(super) service: String,
    pub(super) slot: u32,
    pub(super) is_running: bool,
    /// The name by which it got its image.
    pub(super) image: String,
    pub(super) image_id: String,
    pub(super) restart_policy: Value,
    pub(super) mounts: Vec<ContainerMount>,
    /// Its default host name, if a directory in its mounts is named after that, as RabbitMQ's is.
    pub(super) hostname_in_data: Option<String>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase", default)]
pub(super) struct ContainerMount {
    /// The volume; empty for other mounts.
    pub(super) name: String,
    pub(super) source: String,
    pub(super) destination: String,
}

impl Inventory {
    pub(super) async fn read(docker: &Engine, skep: &Engine, project: &str) -> Result<Self, Failure> {
        let (theirs, ours): (Value, Value) = futures::try_join!(docker.get("/info"), skep.get("/info"))?;
        if theirs["DockerRootDir"] == ours["DockerRootDir"] {
            return Err(Failure::Invalid(
                "That socket leads to Skep itself: name the one of Docker's daemon".into(),
            ));
        }
        if ["name=userns", "name=rootless"]
            .iter()
            .any(|it| theirs["SecurityOptions"].to_string().contains(it))
        {
            return Err(Failure::Invalid(
                "Docker runs rootless or remaps users, so its files have other owners than in Skep: copy the data with docker cp \
                 and skep cp".into(),
            ));
        }
        let mut inventory = Self {
            docker_volumes: volumes(docker).await?,
            skep_volumes: volumes(skep).await?,
            swarm_volumes: skep.get("/swarm/volumes").await?,
            node: text(&ours["Swarm"]["NodeID"]),
            ..Self::default()
        };
        for listed in docker.list("/containers/json?all=1").await? {
            let label = |key: &str| text(&listed["Labels"][format!("com.docker.compose.{key}")]);
            let mut container = Container {
                name: text(&listed["Names"][0]).trim_start_matches('/').to_owned(),
                service: format!("{project}_{}", label("service")),
                slot: label("container-number").parse().unwrap_or(1),
                is_running: matches!(listed["State"].as_str(), Some("running" | "paused" | "restarting")),
                mounts: Option::deserialize(&listed["Mounts"])
                    .map_err(|error| Failure::operation("Docker's mounts", error))?
                    .unwrap_or_default(),
                ..Container::default()
            };
            // Containers inherit the project's label from images that Compose has built, but not this one.
            if label("project") == project && label("oneoff") == "False" {
                let whole: Value = docker.get(&format!("/containers/{}/json", text(&listed["Id"]))).await?;
                container.name = text(&whole["Name"]).trim_start_matches('/').to_owned();
                container.image = text(&whole["Config"]["Image"]);
                container.image_id = text(&whole["Image"]);
                container.restart_policy = whole["HostConfig"]["RestartPolicy"].clone();
                container.mounts.iter_mut().for_each(|mount| resolve(&mut mount.source));
                container.hostname_in_data = Some(text(&whole["Config"]["Hostname"])).filter(|name| {
                    name.len() == 12
                        && text(&whole["Id"]).starts_with(name)
                        && container.mounts.iter().any(|it| has_directory_named(it.source.as_ref(), name))
                });
                inventory.containers.push(container);
            } else if container.is_running {
                inventory.others.push(container);
            }
        }
        Ok(inventory)
    }
}

/// Looks only at the first entries of the top two levels.
fn has_directory_named(top: &Path, part: &str) -> bool {
    let below = |path: &Path| {
        let entries = path.read_dir().into_iter().flatten().flatten().take(100);
        Vec::from_iter(entries.filter(|it| it.file_type().is_ok_and(|kind| kind.is_dir())))
    };
    let mut all = below(top).into_iter().flat_map(|entry| below(&entry.path()).into_iter().chain([entry]));
    // Docker's own directories have the whole id.
    all.any(|entry| entry.file_name().to_string_lossy().ends_with(part))
}

async fn volumes(engine: &Engine) -> Result<BTreeMap<String, Volume>, Failure> {
    let all = engine.get::<Volumes>("/volumes").await?.volumes.unwrap_or_default();
    Ok(all.into_iter().map(|volume| (volume.name.clone(), volume)).collect())
}

/// Resolves the links in a path that exists. Compose keeps those in a project's directory, and Skep does not.
pub(super) fn resolve(path: &mut String) {
    if let Ok(real) = std::fs::canonicalize(&*path) {
        *path = real.display().to_string();
    }
}

pub(super) fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}
