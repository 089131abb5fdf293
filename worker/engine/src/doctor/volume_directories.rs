//! Finds directories with data that no longer take what their containers write.

use nix::sys::statvfs::{FsFlags, statvfs};
use skep_model::{Check, Finding};

use crate::Phase;
use crate::engine::Engine;
use crate::volumes::data_of;

impl Engine {
    /// File servers are left out, because they may hang.
    pub(super) async fn check_volume_directories(&self) -> Vec<Finding> {
        let mut volumes = self.volumes.all();
        volumes.retain(|volume| volume.inode.is_some() || volume.disk.is_some());
        volumes.retain(|volume| self.has_running_writer(&volume.name));
        if volumes.is_empty() {
            return Vec::new();
        }
        let (data, root) = (self.volume_data(), self.data_root.join("volumes"));
        let check = move || {
            let mut found = Vec::new();
            for volume in volumes {
                let files = volume.directory().map_or_else(|| data_of(&root, &volume.name), Into::into);
                if let Some(directory) = data.directory_replaced_in_use(&volume.name) {
                    found.push(replaced(&volume.name, &directory));
                } else if let Some(disk) = &volume.disk
                    && statvfs(&files).is_ok_and(|disk| disk.flags().contains(FsFlags::ST_RDONLY))
                {
                    found.push(read_only(&volume.name, disk));
                }
            }
            found
        };
        self.env.spawn_blocking("directories of volumes", check).await.unwrap_or_default()
    }

    fn has_running_writer(&self, volume: &str) -> bool {
        let containers = self.containers.table.all();
        let running = containers.iter().filter(|container| container.state.get().phase == Phase::Running);
        let mut mounts = running.flat_map(|container| &container.info.mounts);
        mounts.any(|mount| !mount.read_only && mount.volume().as_deref() == Some(volume))
    }
}

fn replaced(volume: &str, directory: &str) -> Finding {
    Finding::fault(Check::DiskSpace, format!("{directory} was deleted or replaced while a container uses it"))
        .about(volume)
        .cause("the container still has the old directory, so what it writes is gone at its next start")
        .fix(format!(
            "move the old directory back, or if it has a backup, run \"skep volume restore {volume}\". To go on with what is there \
             now, restart the service"
        ))
}

/// Only a warning, because the container may never write there.
fn read_only(volume: &str, disk: &str) -> Finding {
    Finding::warning(Check::DiskSpace, format!("volume {volume} cannot be written: the disk at {disk} is read-only"))
        .about(volume)
        .cause("it was mounted that way, or the kernel has found errors on it")
        .fix("see the kernel's log (dmesg) and repair the disk; if it is meant to be read-only, mount the volume with :ro")
}
