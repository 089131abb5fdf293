//! Finds what takes most of a disk that is running out of space or of inodes.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use rustix::fs::{AtFlags, CWD, statat};
use skep_files::{Cursor, Walk, WalkEvent};

use crate::containers::model::container::ContainerInfo;
use crate::engine::Engine;

/// How long a caller waits. A measurement that takes longer goes on, for the next one.
const WAIT: Duration = Duration::from_secs(2);
/// A result is used for so many times as long as it took, so that measuring keeps no disk busy.
const REUSE: u32 = 20;

/// The last result, and until when it is used. Locked during a measurement.
pub(crate) type LastMeasurement = Arc<tokio::sync::Mutex<Option<(Option<DiskUser>, Instant)>>>;

/// What takes most of the disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiskUser {
    /// Like `the most is taken by volume db (512 MiB)`.
    pub cause: String,
    /// How to get that room back.
    pub fix: String,
}

/// What a disk has too little of.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scarce {
    Bytes,
    Inodes,
}

impl Engine {
    /// What takes most of the disk with the data directory. None if that is not known in time.
    pub async fn largest_disk_user(&self) -> Option<DiskUser> {
        let measured = async {
            let mut last = Arc::clone(&self.disk_user).lock_owned().await;
            if let Some((found, _)) = last.as_ref().filter(|(_, until)| Instant::now() < *until) {
                return found.clone();
            }
            let (root, containers) = (self.data_root.clone(), self.containers.table.all());
            let measuring = skep_runtime::spawn_blocking(move || {
                let (began, containers) = (Instant::now(), containers.iter().map(|one| &one.info));
                let found = largest(&root, &containers.collect::<Vec<_>>());
                *last = Some((found.clone(), Instant::now() + began.elapsed() * REUSE));
                found
            });
            measuring.await.ok()?
        };
        self.env.timeout(WAIT, measured).await.ok()?
    }
}

fn largest(root: &Path, containers: &[&ContainerInfo]) -> Option<DiskUser> {
    let (disk, device) = (rustix::fs::statvfs(root).ok()?, fs::metadata(root).ok()?.dev());
    let share = |free: u64, all: u64| if all == 0 { 1.0 } else { free as f64 / all as f64 };
    let (scarce, used) = match share(disk.f_favail, disk.f_files) < share(disk.f_bavail, disk.f_blocks) {
        true => (Scarce::Inodes, disk.f_files.saturating_sub(disk.f_ffree)),
        false => (Scarce::Bytes, disk.f_blocks.saturating_sub(disk.f_bfree).saturating_mul(disk.f_frsize)),
    };
    let measured: Vec<_> = places(root).map(|place| (measure(&place, device, scarce), Some(place))).collect();
    let elsewhere = measured.iter().fold(used, |left, (amount, _)| left.saturating_sub(*amount));
    let (amount, place) = measured.into_iter().chain([(elsewhere, None)]).max()?;
    let (what, fix) = match place {
        Some(place) => describe(root, &place, containers),
        None => (
            format!("files outside of {}", root.display()),
            "find them with \"du -x\", also in bind mounts, and remove what is not needed".to_owned(),
        ),
    };
    let amount = match scarce {
        Scarce::Bytes => format!("{} MiB", amount >> 20),
        Scarce::Inodes => format!("{amount} files"),
    };
    Some(DiskUser { cause: format!("the most is taken by {what} ({amount})"), fix })
}

/// Each container, each volume, and whatever else is in the data directory.
fn places(root: &Path) -> impl Iterator<Item = PathBuf> {
    let entries = |path: &Path| fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
    entries(root).flat_map(move |path| match path.ends_with("containers") || path.ends_with("volumes") {
        true => entries(&path).collect(),
        false => vec![path],
    })
}

/// What a file or tree takes of this device. Unlike the lengths of files, that is right for sparse ones too.
fn measure(path: &Path, device: u64, scarce: Scarce) -> u64 {
    let amount = |blocks: u64| if scarce == Scarce::Bytes { blocks.saturating_mul(512) } else { 1 };
    let Some(top) = fs::symlink_metadata(path).ok().filter(|top| top.dev() == device) else { return 0 };
    let mut sum = amount(top.blocks());
    let Ok(mut walk) = Cursor::open(CWD, path).and_then(Walk::new) else { return sum };
    while let Some(step) = walk.step().transpose() {
        let (name, is_directory) = match &step {
            Ok(WalkEvent::File(name)) => (name.as_c_str(), false),
            Ok(WalkEvent::Entered(_)) => (c".", true),
            _ => continue,
        };
        match statat(walk.here(), name, AtFlags::SYMLINK_NOFOLLOW) {
            Ok(found) if found.st_dev == device => sum += amount(found.st_blocks.unsigned_abs()),
            _ if is_directory => walk.skip(),
            _ => {}
        }
    }
    sum
}

/// What is in this place, and how to get rid of it.
fn describe(root: &Path, place: &Path, containers: &[&ContainerInfo]) -> (String, String) {
    let name = place.file_name().unwrap_or_default().to_string_lossy();
    if let Some(container) = containers.iter().find(|container| container.id == name) {
        let own = &container.name;
        let service = container.task.as_ref().and(container.labels.get("com.docker.swarm.service.name"));
        return match service {
            Some(service) => (
                format!("the files and the log of a task of service {service}"),
                format!(
                    "run \"skep stop {service}\" on a manager, or on this node \"skep kill {own}\" and \"skep rm {own}\""
                ),
            ),
            None => {
                (format!("the files and the log of container {own}"), format!("run \"skep rm -f {own}\""))
            }
        };
    }
    if place.parent() == Some(&root.join("volumes")) && !name.starts_with('.') {
        let fix = format!(
            "enlarge the disk, or move the volume to another node. Only if its data is not needed, delete files in {}/_data, \
             or all with \"skep volume rm {name}\"",
            place.display()
        );
        return (format!("volume {name}"), fix);
    }
    match place == root.join("images") {
        true => ("images".into(), "remove those that are not needed with \"skep image prune -a\"".into()),
        false => (place.display().to_string(), "remove something else, or enlarge the disk".into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blocks_and_files_are_counted_on_one_device_only() {
        let home = tempfile::tempdir().unwrap();
        fs::create_dir(home.path().join("inner")).unwrap();
        fs::write(home.path().join("inner/file"), vec![1; 1 << 20]).unwrap();
        fs::File::create(home.path().join("sparse")).unwrap().set_len(1 << 30).unwrap();
        let device = fs::metadata(home.path()).unwrap().dev();
        assert!(measure(home.path(), device, Scarce::Bytes) < 2 << 20);
        assert_eq!(measure(home.path(), device, Scarce::Inodes), 4);
        assert_eq!(measure(home.path(), device + 1, Scarce::Inodes), 0);
    }
}
