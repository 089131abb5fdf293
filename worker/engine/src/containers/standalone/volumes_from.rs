//! Mounts that a container takes over from others (`--volumes-from`).

use std::path::Path;

use skep_model::{ContainerSpec, Mount, MountKind, VolumeMount, VolumesFrom};

use super::create::StandaloneContainers;
use crate::error::EngineError;
use crate::volumes::stored_mount::StoredMount;

impl StandaloneContainers {
    /// Adds the volumes and host directories of other containers, where the container itself has no mount.
    ///
    /// # Errors
    /// When there is no such container.
    pub(crate) fn with_volumes_from(
        &self,
        mut spec: ContainerSpec,
        others: &[VolumesFrom],
    ) -> Result<ContainerSpec, EngineError> {
        for from in others {
            let other = self.table.find(&from.container)?;
            for mount in &other.info.mounts {
                let taken = spec.mounts.iter().any(|own| Path::new(&own.target) == Path::new(&mount.target));
                let found = taken_over(mount).filter(|_| !taken);
                spec.mounts.extend(found.map(|kind| Mount {
                    target: mount.target.clone(),
                    kind,
                    read_only: from.read_only.unwrap_or(mount.read_only),
                }));
            }
        }
        Ok(spec)
    }
}

/// The mount in a spec; none for one in memory, which no other container can have.
fn taken_over(mount: &StoredMount) -> Option<MountKind> {
    match mount.kind.as_str() {
        "volume" => Some(MountKind::Volume(VolumeMount {
            name: mount.name.clone(),
            subpath: mount.subpath.clone(),
            ..VolumeMount::default()
        })),
        "bind" => {
            let propagation = mount.propagation.parse().unwrap_or_default();
            Some(MountKind::Bind { source: mount.source.clone(), propagation, recursion: Default::default() })
        }
        _ => None,
    }
}
