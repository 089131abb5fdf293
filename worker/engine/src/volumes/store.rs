//! The node's volumes on disk and in the database.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::{fs, io};

use parking_lot::{Mutex, MutexGuard};
use skep_durable::{Database, Tree};
use skep_model::DataId;
use skep_runtime::{Env, Latest};

use super::data_ids::{DataNotes, VolumeReport, read_id, write_id};
use super::files::delete;
use super::locks::VolumeLocks;
use super::origin::{Origin, was_installed};
use super::volume::Volume;
use super::{data_of, mounting};
use crate::error::EngineError;

/// Prefix of directories that are being removed; no volume name starts with it.
pub(super) const GOING: &str = ".going-";
/// Prefix of directories with data that is not a volume yet; no volume name starts with it.
pub(super) const STAGING: &str = ".staging-";

/// The node's volumes. All calls except plain lookups block: on the disk, on a file server, or on another
/// operation on the same volume.
#[derive(Debug)]
pub(crate) struct VolumeStore {
    root: PathBuf,
    pub(super) tree: Tree,
    known: Mutex<BTreeMap<String, Volume>>,
    pub(super) locks: VolumeLocks,
    pub(crate) env: Env,
    /// Locked before `known`.
    pub(super) notes: Mutex<DataNotes>,
    pub(super) notes_tree: Tree,
    pub(super) report: Latest<VolumeReport>,
    /// Whether a volume or directory waits for its first write.
    pub(super) has_unwritten: Latest<bool>,
}

impl VolumeStore {
    pub(crate) fn open(env: Env, root: PathBuf, database: &Database) -> Result<Self, EngineError> {
        fs::create_dir_all(&root).map_err(EngineError::file(format!("create {}", root.display())))?;
        let tree = database.tree("volumes")?;
        let mut known = BTreeMap::new();
        for (key, value) in tree.iter()? {
            let name = String::from_utf8_lossy(&key).into_owned();
            match serde_json::from_slice::<Volume>(&value) {
                Ok(volume) => drop(known.insert(name, volume)),
                Err(error) => {
                    tracing::warn!(volume = name, %error, "cannot read a volume's record")
                }
            }
        }
        let notes_tree = database.tree("volume-notes")?;
        let volumes = Self {
            root,
            tree,
            known: Mutex::new(known),
            locks: VolumeLocks::default(),
            env,
            notes: Mutex::new(DataNotes::read(&notes_tree)?),
            notes_tree,
            report: Latest::new(VolumeReport::default()),
            has_unwritten: Latest::new(false),
        };
        volumes.finish_renames();
        volumes.find_directories()?;
        // All at once: otherwise each would count as a change, which is stored and published.
        for volume in volumes.lock().values_mut().filter(|volume| volume.is_reported()) {
            volumes.load_lineage(volume);
        }
        volumes.all().iter().for_each(|volume| volumes.identify(&volume.name));
        volumes.publish();
        Ok(volumes)
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    pub(crate) fn all(&self) -> Vec<Volume> {
        self.lock().values().cloned().collect()
    }

    pub(crate) fn get(&self, name: &str) -> Option<Volume> {
        self.lock().get(name).cloned()
    }

    /// Returns the volume with this name, creating it if needed; true if it was created. With `use_now`, also
    /// mounts the file system that belongs to it.
    pub(crate) fn ensure(&self, wanted: Volume, use_now: bool) -> Result<(Volume, bool), EngineError> {
        let name = wanted.name.clone();
        self.locks.with(&name, || {
            let (mut volume, made) = self.find_or_make(wanted)?;
            let data = data_of(&self.root, &volume.name);
            let is_missing = holds_data(&volume) && !data.exists();
            if is_missing && use_now {
                return Err(EngineError::State(format!(
                    "the data of volume {name} is missing from {}: is its disk mounted? To start with an empty one: skep \
                     volume create {name}",
                    data.display()
                )));
            }
            if use_now {
                self.check_mounted(&name)?;
            }
            if is_missing || self.check_mounted(&name).is_err() {
                self.note_removal(&volume);
                volume = self.make(Volume { id: DataId::UNKNOWN, disk: None, ..volume })?;
            }
            fs::create_dir_all(&data).map_err(EngineError::file(format!("create {}", data.display())))?;
            let mounted = if use_now { mounting::mount(&volume, &data) } else { Ok(()) };
            self.identify(&name);
            mounted?;
            Ok((volume, made))
        })
    }

    fn find_or_make(&self, wanted: Volume) -> Result<(Volume, bool), EngineError> {
        match self.get(&wanted.name) {
            Some(there) if !wanted.options.is_empty() && there.options != wanted.options => {
                // A restore knows only the directory, and not how tasks spell the options.
                if wanted.directory().is_some_and(|directory| there.is_bound_to(directory))
                    && was_installed(&data_of(&self.root, &there.name))
                {
                    let volume = Volume { options: wanted.options, ..there };
                    self.update(volume.clone());
                    return Ok((volume, false));
                }
                Err(EngineError::State(format!(
                    "volume {} exists with other options: choose another name and copy its data there. Removing it deletes that data",
                    wanted.name
                )))
            }
            Some(there) => Ok((there, false)),
            None => {
                // Its disk may have been mounted since the start.
                let id = read_id(&self.root.join(&wanted.name)).unwrap_or_default();
                let directory = self.root.join(&wanted.name);
                let is_new = matches!(directory.try_exists(), Ok(false));
                let made = self.make(Volume { id, ..wanted });
                if made.is_err() && is_new {
                    // The next start would take it for a volume whose record was lost.
                    delete(&directory)?;
                }
                Ok((made?, true))
            }
        }
    }

    /// Removes a volume, unless `users` names a container that uses it; returns false if there is no such
    /// volume. No container can start to use it meanwhile.
    pub(crate) fn remove(&self, name: &str, users: impl Fn() -> Vec<String>) -> Result<bool, EngineError> {
        self.locks.with(name, || self.remove_now(name, users))
    }

    /// The same for a volume that is still anonymous after a last look at its files.
    pub(crate) fn remove_anonymous(
        &self,
        name: &str,
        users: impl Fn() -> Vec<String>,
    ) -> Result<bool, EngineError> {
        self.locks.with(name, || {
            if !users().is_empty() {
                return Ok(false);
            }
            self.look_now(name);
            match self.get(name) {
                Some(volume) if volume.is_anonymous() => self.remove_now(name, users),
                _ => Ok(false),
            }
        })
    }

    fn remove_now(&self, name: &str, users: impl Fn() -> Vec<String>) -> Result<bool, EngineError> {
        let Some(volume) = self.get(name) else { return Ok(false) };
        let containers = users();
        if !containers.is_empty() {
            return Err(EngineError::VolumeInUse { name: name.to_owned(), containers });
        }
        mounting::unmount(&data_of(&self.root, name))?;
        let (dir, going) = (self.root.join(name), self.root.join(format!("{GOING}{name}")));
        // On a full disk there may be no space for another name.
        let moved = fs::rename(&dir, &going);
        delete(if moved.is_ok() { &going } else { &dir })?;
        if !volume.is_anonymous() {
            self.note_removal(&volume);
        }
        self.lock().remove(name);
        if volume.is_reported() {
            self.publish();
        }
        // The entry is removed last: on a full disk, only the deletion makes space for the change.
        // If there is none, the empty directory tells the next start to remove the entry.
        if let Err(error) = self.tree.remove(name.as_bytes())
            && fs::create_dir(&going).is_err()
        {
            tracing::warn!(volume = name, %error, "a removed volume may be listed again after the next start");
        }
        Ok(true)
    }

    /// Unmounts the file system that belongs to a volume, if no container uses the volume.
    pub(crate) fn release(&self, name: &str, users: impl Fn() -> Vec<String>) -> Result<(), EngineError> {
        self.locks.with(name, || match self.get(name) {
            Some(volume) if !volume.options.is_empty() && users().is_empty() => {
                mounting::unmount(&data_of(&self.root, name))
            }
            _ => Ok(()),
        })
    }

    /// Size of a volume's data directory in bytes. A file system that is not mounted does not count.
    pub(crate) fn size_bytes(&self, name: &str) -> u64 {
        skep_files::size_bytes(&data_of(&self.root, name))
    }

    fn make(&self, mut volume: Volume) -> Result<Volume, EngineError> {
        let data = data_of(&self.root, &volume.name);
        fs::create_dir_all(&data).map_err(EngineError::file(format!("create {}", data.display())))?;
        if volume.is_reported() {
            volume.id = self.known_or_new(volume.id);
            volume.is_elsewhere = self.is_elsewhere(&volume);
            volume.is_file =
                !volume.is_elsewhere && volume.directory().is_some_and(|path| Path::new(path).is_file());
            self.load_lineage(&mut volume);
            write_id(&self.root.join(&volume.name), volume.id)?;
            let synced = skep_files::sync_directory(&self.root);
            synced.map_err(EngineError::file(format!("sync {}", self.root.display())))?;
        }
        self.tree.put(volume.name.as_bytes(), &encoded(&volume)?)?;
        self.lock().insert(volume.name.clone(), volume.clone());
        if volume.is_reported() {
            self.publish();
        }
        Ok(volume)
    }

    /// Finishes removals and restores that a crash interrupted, and adds directories that the database does not know.
    fn find_directories(&self) -> Result<(), EngineError> {
        let failed = || EngineError::file(format!("read {}", self.root.display()));
        let (mut known, mut staged) = (self.lock(), Vec::new());
        for entry in fs::read_dir(&self.root).map_err(failed())? {
            let entry = entry.map_err(failed())?;
            let Ok(name) = entry.file_name().into_string() else { continue };
            if let Some(gone) = name.strip_prefix(GOING) {
                let is_gone = matches!(self.root.join(gone).try_exists(), Ok(false));
                if is_gone && known.remove(gone).is_some() && self.tree.remove(gone.as_bytes()).is_err() {
                    // The directory stays, so that the next start tries again.
                    drop(delete(&entry.path().join("_data")));
                    continue;
                }
                if let Err(error) = delete(&entry.path()) {
                    tracing::warn!(%error, "cannot remove the rest of a removed volume; the next start tries again");
                }
            } else if name.starts_with(STAGING) {
                staged.push(entry.path());
            } else if !name.starts_with('.')
                && !known.contains_key(&name)
                && entry.path().join("_data").is_dir()
            {
                tracing::warn!(volume = name, "found a volume without a record; its data is kept");
                let origin = Origin::read(&entry.path()).unwrap_or_default();
                known.insert(name.clone(), Volume { name, ..origin.volume });
            }
        }
        drop(known);
        staged.iter().for_each(|directory| self.finish_staging(directory));
        for Volume { name, .. } in self.lock().values().filter(|volume| !holds_data(volume)) {
            if let Err(error) = fs::create_dir_all(data_of(&self.root, name)) {
                tracing::warn!(volume = name, %error, "cannot create the missing directory of a volume");
            }
        }
        Ok(())
    }

    pub(super) fn lock(&self) -> MutexGuard<'_, BTreeMap<String, Volume>> {
        self.known.lock()
    }
}

pub(super) fn encoded(volume: &Volume) -> Result<Vec<u8>, EngineError> {
    let bytes = serde_json::to_vec(volume).map_err(io::Error::other);
    bytes.map_err(EngineError::file(format!("record volume {}", volume.name)))
}

/// Whether an empty directory in place of a missing one would hide a loss, and replace the volume's copies.
fn holds_data(volume: &Volume) -> bool {
    volume.options.is_empty() && !volume.is_anonymous()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn named(name: &str) -> Volume {
        Volume { name: name.into(), labels: [("a".to_owned(), "b".to_owned())].into(), ..Volume::default() }
    }

    #[test]
    fn volumes_are_made_found_again_and_removed() {
        let home = tempfile::tempdir().unwrap();
        let database = Database::open(home.path().join("db")).unwrap();
        let root = home.path().join("volumes");
        let volumes = VolumeStore::open(Env::real(), root.clone(), &database).unwrap();
        assert!(volumes.ensure(named("data"), false).unwrap().1);
        assert!(!volumes.ensure(named("data"), true).unwrap().1, "it is there");
        volumes.ensure(named("own").unnamed(), false).unwrap();
        fs::write(data_of(&root, "data").join("file"), "12345").unwrap();
        assert_eq!((volumes.report.get().names, volumes.size_bytes("data")), (vec!["data".to_owned()], 5));
        let other = Volume { options: [("type".to_owned(), "tmpfs".to_owned())].into(), ..named("data") };
        assert!(volumes.ensure(other, false).unwrap_err().to_string().contains("with other options"));
        drop(volumes);

        // A volume that the database lost, and one whose removal was interrupted.
        fs::create_dir_all(data_of(&root, "lost")).unwrap();
        fs::create_dir_all(root.join(".going-x/_data")).unwrap();
        let volumes = VolumeStore::open(Env::real(), root.clone(), &database).unwrap();
        assert_eq!(volumes.report.get().names, ["data", "lost"]);
        assert!(volumes.get("own").unwrap().is_anonymous() && !root.join(".going-x").exists());
        assert_eq!(volumes.get("data").unwrap().labels["a"], "b");

        let used = volumes.remove("data", || vec!["c1".into(), "c2".into()]).unwrap_err();
        assert_eq!(used.to_string(), "remove data: volume is in use - [c1, c2]");
        assert!(volumes.remove("data", Vec::new).unwrap());
        assert!(!root.join("data").exists() && !volumes.remove("data", Vec::new).unwrap());
        assert_eq!(VolumeStore::open(Env::real(), root, &database).unwrap().report.get().names, ["lost"]);
    }

    #[test]
    fn damaged_directories_do_not_keep_the_others_from_opening() {
        let home = tempfile::tempdir().unwrap();
        let database = Database::open(home.path().join("db")).unwrap();
        let root = home.path().join("volumes");
        VolumeStore::open(Env::real(), root.clone(), &database)
            .unwrap()
            .ensure(named("data"), false)
            .unwrap();
        skep_files::remove(root.join("data")).unwrap();
        for name in ["data", ".going-x"] {
            fs::write(root.join(name), "a file in place of the directory").unwrap();
        }
        assert_eq!(VolumeStore::open(Env::real(), root, &database).unwrap().report.get().names, ["data"]);
    }
}
