//! The ids of the volumes' data, and what managers hear of them.

use std::path::{Path, PathBuf};

use parking_lot::MutexGuard;
use skep_model::{BoundVolume, DataId, Lineage, NodeData, NodeVolume, SlotPath};

use super::data_ids::{DataNotes, NOTES_KEY, REMOVED_FOR_NS, REMOVED_MAX, VolumeReport, read_id, write_id};
use super::disks::{inode_of, is_absent, is_on_disk, is_unmounted, other_disk};
use super::store::{VolumeStore, encoded};
use super::{Owner, Volume, data_of};
use crate::error::EngineError;

/// Stores an id in its text form.
pub(crate) mod as_text {
    use serde::{Deserialize, Deserializer, Serializer};
    use skep_model::DataId;

    pub(crate) fn serialize<S: Serializer>(id: &DataId, out: S) -> Result<S::Ok, S::Error> {
        out.collect_str(id)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<DataId, D::Error> {
        Ok(String::deserialize(from)?.parse::<DataId>().unwrap_or_default())
    }
}

impl VolumeStore {
    /// The id if it is known, or else the start of a new history.
    pub(crate) fn known_or_new(&self, id: DataId) -> DataId {
        if id.is_known() { id } else { DataId { history: self.env.random().number().max(1), branch: 0 } }
    }

    /// An id that supersedes this one.
    pub(crate) fn successor(&self, id: DataId) -> DataId {
        DataId { branch: self.env.now().as_nanos().max(id.branch.saturating_add(1)), ..self.known_or_new(id) }
    }

    /// Fails unless the volume has this data, if that is known.
    pub(crate) fn check(&self, wanted: &BoundVolume) -> Result<(), EngineError> {
        let BoundVolume { name, id, .. } = wanted;
        if !id.is_known() {
            return Ok(());
        }
        self.locks.with(name, || self.identify(name));
        Err(EngineError::State(match self.get(name).map(|volume| volume.id) {
            Some(found) if found == *id => return self.check_mounted(name),
            Some(found) => {
                format!("volume {name} on this node has other data than expected: {found}, not {id}")
            }
            None => format!("volume {name} is missing on this node, and nobody has removed its data ({id})"),
        }))
    }

    /// As [`Self::check`], but data that a user has removed is not missed.
    pub(crate) fn check_unless_removed(&self, wanted: &BoundVolume) -> Result<(), EngineError> {
        let checked = self.check(wanted);
        if self.report.read(|report| report.data.removed.contains(&wanted.id)) { Ok(()) } else { checked }
    }

    /// Fails if a volume's files are on a disk that is no longer mounted: the empty mount point is not its data.
    pub(crate) fn check_mounted(&self, name: &str) -> Result<(), EngineError> {
        match self.get(name).and_then(|volume| Some((self.files_of(&volume)?, volume.disk?))) {
            Some((files, disk)) if is_unmounted(&disk, &files) => Err(EngineError::State(format!(
                "the data of volume {name} is missing, because nothing is mounted at {disk}. Mount its disk. To start \
                 with an empty one: skep volume create {name}"
            ))),
            _ => Ok(()),
        }
    }

    /// The directory to which a volume is bound, if it is gone or another one has been put in its place.
    pub(crate) fn replaced_directory(&self, name: &str) -> Option<String> {
        let volume = self.get(name).filter(|volume| volume.inode.is_some())?;
        let directory = volume.directory()?;
        let path = Path::new(directory);
        let is_other =
            if self.is_elsewhere(&volume) { is_absent(path) } else { inode_of(path) != volume.inode };
        is_other.then(|| directory.to_owned())
    }

    /// None for a file system that Skep mounts itself.
    fn files_of(&self, volume: &Volume) -> Option<PathBuf> {
        let plain = || volume.options.is_empty().then(|| data_of(self.root(), &volume.name));
        volume.directory().map(PathBuf::from).or_else(plain)
    }

    /// Updates a volume's record from the disk, and writes its id there if it is missing. The caller has its lock.
    pub(super) fn identify(&self, name: &str) {
        let Some(old) = self.get(name).filter(Volume::is_reported) else { return };
        if self.check_mounted(name).is_err() {
            return self.note_missing(old);
        }
        let (directory, mut id, is_elsewhere) = (self.root().join(name), old.id, self.is_elsewhere(&old));
        let bound = old.directory().map(Path::new).filter(|_| !is_elsewhere);
        // Editors replace a single file whenever they save it.
        let inode = bound.filter(|path| !path.is_file()).and_then(inode_of).or(old.inode);
        // Another directory is other data, so its backups must not push out those of the old one.
        let is_reset = old.inode.is_some() && inode != old.inode;
        if let Some(found) = read_id(&directory).filter(|_| !is_reset) {
            id = found;
        } else if old.options.is_empty() && !data_of(self.root(), name).exists() {
            return self.note_missing(old);
        } else {
            id = self.known_or_new(if is_reset { DataId::UNKNOWN } else { id });
            if let Err(error) = write_id(&directory, id) {
                tracing::warn!(volume = name, %error, "cannot store the id of a volume");
                return;
            }
        }
        if is_reset {
            self.note_removal(&old);
        }
        let disk =
            self.files_of(&old).filter(|_| !is_elsewhere).and_then(|files| other_disk(&files, self.root()));
        let is_file = bound.is_some_and(Path::is_file);
        let mut new = Volume { id, is_elsewhere, is_file, disk, inode, ..old.clone() };
        self.load_lineage(&mut new);
        if new != old {
            self.update(new);
        }
    }

    /// Data that is missing is neither behind its copies, nor can it stand in for them.
    fn note_missing(&self, volume: Volume) {
        if volume.run.is_some() {
            self.update(Volume { run: None, ..volume });
        }
    }

    pub(super) fn is_elsewhere(&self, volume: &Volume) -> bool {
        volume
            .directory()
            .map_or(!volume.options.is_empty(), |path| !is_on_disk(Path::new(path), self.root()))
    }

    /// Replaces a record; on a full disk only in memory. The caller has the volume's lock.
    pub(super) fn update(&self, volume: Volume) {
        let put = |bytes: Vec<u8>| self.tree.put(volume.name.as_bytes(), &bytes).map_err(EngineError::from);
        if let Err(error) = encoded(&volume).and_then(put) {
            tracing::warn!(volume = volume.name, %error, "cannot record a change of a volume");
        }
        self.lock().insert(volume.name.clone(), volume);
        self.publish();
    }

    /// Notes that a user removes this data. That is reported once no volume has it.
    pub(super) fn note_removal(&self, volume: &Volume) {
        if !volume.id.is_known() {
            return;
        }
        let id = volume.id.to_string();
        self.change_notes(|notes| {
            if !volume.lineage.runs.is_empty() {
                notes.removed_lineages.insert(id.clone(), volume.lineage.to_text());
            }
            notes.removed.retain(|(other, _)| *other != id);
            notes.removed.push((id, self.env.now().as_nanos()));
            if notes.removed.len() > REMOVED_MAX {
                let (oldest, _) = notes.removed.remove(0);
                notes.removed_lineages.remove(&oldest);
            }
        });
    }

    pub(super) fn change_notes(&self, change: impl FnOnce(&mut DataNotes)) {
        let mut notes = self.notes();
        let before = DataNotes::clone(&notes);
        change(&mut notes);
        if *notes != before
            && let Ok(bytes) = serde_json::to_vec(&*notes)
            && let Err(error) = self.notes_tree.put(NOTES_KEY, &bytes)
        {
            tracing::warn!(%error, "cannot record removed volumes and watched directories");
        }
    }

    pub(super) fn notes(&self) -> MutexGuard<'_, DataNotes> {
        self.notes.lock()
    }

    /// Renews the report, and wakes the watcher if it has work.
    pub(super) fn publish(&self) {
        let (notes, known) = (self.notes(), self.lock());
        let volumes: Vec<NodeVolume> =
            known.values().filter(|volume| volume.is_reported()).map(reported).collect();
        let oldest = self.env.now().as_nanos().saturating_sub(REMOVED_FOR_NS);
        let recent = notes.removed.iter().filter(|(_, at)| *at >= oldest);
        let ids = recent.filter_map(|(id, _)| id.parse::<DataId>().ok());
        let removed: Vec<DataId> = ids.filter(|id| volumes.iter().all(|volume| volume.id != *id)).collect();
        let lineages = removed.iter().filter_map(|id| notes.removed_lineages.get(&id.to_string()));
        let removed_runs = lineages.flat_map(|text| Lineage::from_text(text).runs).collect();
        let named = known.values().filter(|volume| !volume.is_anonymous());
        let names = named.map(|volume| volume.name.clone()).collect();
        self.report.set(VolumeReport {
            names,
            data: NodeData { volumes, removed, removed_runs, copies: Vec::new() },
        });
        self.has_unwritten
            .set(!notes.directories.is_empty() || known.values().any(|volume| volume.unwritten.is_some()));
    }
}

fn reported(volume: &Volume) -> NodeVolume {
    NodeVolume {
        name: volume.name.clone(),
        id: volume.id,
        lineage: volume
            .run
            .map(|run| volume.lineage.clone().with_open_run(volume.id, run))
            .unwrap_or_default(),
        is_file: volume.is_file,
        directory: volume.directory().unwrap_or_default().to_owned(),
        dispensable: volume.is_elsewhere || volume.unwritten.is_some(),
        owner: volume.owner.clone().map(|Owner { service, slot, target }| SlotPath { service, slot, target }),
    }
}
