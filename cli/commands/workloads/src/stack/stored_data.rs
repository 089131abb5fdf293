//! Tells which services have data that a newer image could convert, and which image has last worked with it.

use std::path::{Path, PathBuf};

use skep_client::{Client, Failure};
use skep_model::{ImageReference, MountKind, ServiceSpec};
use skep_rest::{Info, SwarmVolume};

/// The data that the swarm knows of, also of services that have been removed.
#[derive(Debug, Default)]
pub(super) struct StoredData {
    volumes: Vec<SwarmVolume>,
    /// The node that this client talks to.
    node: String,
}

impl StoredData {
    pub(super) async fn read(client: &Client) -> Result<Self, Failure> {
        let volumes = client.get("/swarm/volumes").await?;
        Ok(Self { volumes, node: client.get::<Info>("/info").await?.swarm.node_id })
    }

    pub(super) fn belongs_to(&self, spec: &ServiceSpec) -> bool {
        // The swarm records anonymous volumes and all other paths as soon as they are written.
        let is_unnamed = |volume: &SwarmVolume| {
            let is_global_path = volume.slot == 0 && volume.in_use && !volume.path_in_file.is_empty();
            !volume.target.is_empty() || volume.host_path || is_global_path
        };
        written_places(spec).next().is_some()
            || self.volumes.iter().any(|volume| volume.service == spec.name && is_unnamed(volume))
    }

    /// The image with this tag that has last worked with the service's data.
    pub(super) fn image_of(&self, spec: &ServiceSpec, tag: &str) -> Option<String> {
        // Services that have shared a volume and an image leave one record.
        let is_mounted = |volume: &SwarmVolume| {
            written_places(spec)
                .any(|place| place.starts_with(&volume.name) || place == Path::new(&volume.directory))
        };
        let with_tag = self.volumes.iter().filter(|volume| ImageReference::is_pin_of(&volume.image, tag));
        let record = with_tag
            .clone()
            .find(|it| it.service == spec.name)
            .or_else(|| with_tag.clone().find(|it| is_mounted(it)))?;
        Some(record.image.clone())
    }

    pub(super) fn is_recorded(&self, spec: &ServiceSpec) -> bool {
        self.volumes.iter().any(|volume| volume.service == spec.name)
    }

    /// Whether another node has the service's data. This node's image may then be older than the one that has written it.
    pub(super) fn is_elsewhere(&self, spec: &ServiceSpec) -> bool {
        self.volumes.iter().any(|volume| volume.service == spec.name && volume.node_id != self.node)
    }
}

/// Whether both may write to one place, or one of them inside a place of the other.
pub(super) fn share_data(one: &ServiceSpec, other: &ServiceSpec) -> bool {
    written_places(one)
        .any(|own| written_places(other).any(|theirs| own.starts_with(&theirs) || theirs.starts_with(&own)))
}

/// Where the service may keep data: paths of the host, and `VOLUME/SUBPATH` for named volumes. A global service's paths count too,
/// although they need not hold its tasks to their nodes.
fn written_places(spec: &ServiceSpec) -> impl Iterator<Item = PathBuf> {
    spec.data_writing_mounts().filter_map(|mount| match &mount.kind {
        MountKind::Volume(volume) => Some(Path::new(&volume.name).join(&volume.subpath)),
        _ => mount.bind_source().map(PathBuf::from),
    })
}

#[cfg(test)]
mod tests {
    use skep_model::{KEEP_DATA_LABEL, Mount, ServiceMode, VolumeMount};

    use super::*;

    fn mounting(kind: MountKind, read_only: bool) -> ServiceSpec {
        let mut spec = ServiceSpec { name: "shop_db".into(), ..ServiceSpec::default() };
        spec.labels.insert(KEEP_DATA_LABEL.into(), "true".into());
        spec.task.container.mounts.push(Mount { target: "/rows".into(), kind, read_only });
        spec
    }

    #[test]
    fn data_is_what_a_task_may_write_outside_the_hosts_own_directories() {
        let volume =
            |name: &str| MountKind::Volume(VolumeMount { name: name.into(), ..VolumeMount::default() });
        let mut data = StoredData::default();
        for (kind, read_only, has_data) in [
            (volume("rows"), false, true),
            (volume("rows"), true, false),
            (volume(""), false, false),
            (MountKind::bind("/srv/pg"), false, true),
            (MountKind::bind("/var/run/docker.sock"), false, false),
        ] {
            let spec = mounting(kind, read_only);
            assert_eq!(data.belongs_to(&spec), has_data, "{:?}", spec.task.container.mounts);
        }
        data.volumes.push(SwarmVolume {
            service: "shop_db".into(),
            target: "/rows".into(),
            ..SwarmVolume::default()
        });
        assert!(data.belongs_to(&mounting(volume(""), false)));
    }

    #[test]
    fn the_paths_of_a_global_service_and_of_a_project_in_etc_count_too() {
        let mut spec = mounting(MountKind::bind("/etc/shop/rows"), false);
        spec.mode = ServiceMode::Global;
        spec.labels.clear();
        spec.note_relative_path("/etc/shop/rows", "./rows");
        assert!(StoredData::default().belongs_to(&spec));
        spec.labels.insert(KEEP_DATA_LABEL.into(), "false".into());
        assert!(!StoredData::default().belongs_to(&spec));
    }

    #[test]
    fn a_directory_inside_another_is_shared() {
        let at = |path: &str| mounting(MountKind::bind(path), false);
        assert!(share_data(&at("/srv/cloud"), &at("/srv/cloud/data")));
        assert!(!share_data(&at("/srv/cloud"), &at("/srv/cloud2")));
    }
}
