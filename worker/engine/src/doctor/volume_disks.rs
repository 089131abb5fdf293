//! Watches the disks that hold volumes, apart from that of the data directory.

use std::collections::BTreeMap;

use skep_model::{Check, Finding, limits};

use crate::engine::Engine;
use crate::host::disk_space::DiskSpace;
use crate::volumes::data_of;

impl Engine {
    /// File servers are left out, because they may hang.
    pub(super) async fn check_volume_disks(&self) -> Vec<Finding> {
        let mut disks = BTreeMap::new();
        for volume in self.volumes.all() {
            if let Some(disk) = &volume.disk {
                let files = volume
                    .directory()
                    .map_or_else(|| data_of(&self.data_root.join("volumes"), &volume.name), Into::into);
                disks.entry(disk.clone()).or_insert((files, volume.name));
            }
        }
        if disks.is_empty() {
            return Vec::new();
        }
        let check = move || {
            disks
                .iter()
                .filter_map(|(disk, (files, volume))| judge(disk, volume, DiskSpace::of(files).ok()?))
                .collect()
        };
        self.env.spawn_blocking("free space", check).await.unwrap_or_default()
    }
}

/// Only the share counts: such a disk may be small on purpose.
fn judge(disk: &str, volume: &str, room: DiskSpace) -> Option<Finding> {
    let is_short =
        |free: u64, all: u64| free.saturating_mul(100) < all.saturating_mul(limits::DISK_FREE_PERCENT_MIN);
    let left = if is_short(room.bytes_free, room.bytes) {
        format!("{} of {} MiB", room.bytes_free >> 20, room.bytes >> 20)
    } else if is_short(room.inodes_free, room.inodes) {
        format!("{} of {} inodes", room.inodes_free, room.inodes)
    } else {
        return None;
    };
    let failed = format!("the disk at {disk} has {left} left");
    let finding = if room.is_full() {
        Finding::fault(Check::DiskSpace, failed)
    } else {
        Finding::warning(Check::DiskSpace, failed)
    };
    let cause = format!("volume {volume} or other files fill it");
    Some(finding.about(disk).cause(cause).fix("remove files that are not needed, or enlarge the disk"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_that_fills_up_is_a_warning_and_then_a_fault() {
        let is_fault = |mib: u64, inodes_free| {
            let room = DiskSpace { bytes_free: mib << 20, bytes: 1 << 30, inodes_free, inodes: 10_000 };
            judge("/mnt/db", "rows", room).map(|finding| finding.is_fault())
        };
        assert_eq!(
            [is_fault(100, 9000), is_fault(40, 9000), is_fault(0, 9000)],
            [None, Some(false), Some(true)]
        );
        assert_eq!(is_fault(100, 400), Some(false));
    }
}
