//! The file beside a volume's data that says from which snapshots it descends.

use std::path::Path;

use skep_model::{DataId, Lineage};

use super::Volume;
use super::files::{read_json, write_synced};
use super::store::VolumeStore;
use crate::error::EngineError;

const FILE: &str = "lineage.json";

/// `directory` is the one that contains `_data`.
pub(crate) fn write_lineage(directory: &Path, lineage: &Lineage) -> Result<(), EngineError> {
    write_synced(&directory.join(FILE), &lineage.to_text())
}

impl VolumeStore {
    /// Reads a volume's lineage. A new run begins the first time, and if somebody has put back an older directory.
    pub(super) fn load_lineage(&self, volume: &mut Volume) {
        let text: Option<String> = read_json(&self.root().join(&volume.name).join(FILE));
        let mut stored = Lineage::from_text(&text.unwrap_or_default());
        stored.runs.retain(|last| last.data.history == volume.id.history);
        if volume.run.is_none() || stored != volume.lineage {
            volume.run = Some(self.env.random().number().max(1));
        }
        volume.lineage = stored;
    }

    /// Numbers a snapshot that has been taken. In the other order, an image of the disk could have the number without the data.
    pub(crate) fn next_generation(&self, name: &str) -> (DataId, Lineage) {
        self.locks.with(name, || {
            self.identify(name);
            let volume = self.get(name).unwrap_or_default();
            let (id, mut lineage) = (volume.id, volume.lineage.clone());
            let Some(run) = volume.run else { return (id, lineage) };
            lineage.advance(id, run);
            // A volume on a full disk must still be able to move, and to be saved.
            if let Err(error) = write_lineage(&self.root().join(name), &lineage) {
                tracing::warn!(volume = name, %error, "cannot store the generation of a volume");
                return (id, volume.lineage);
            }
            self.lock().insert(name.to_owned(), Volume { lineage: lineage.clone(), ..volume });
            (id, lineage)
        })
    }
}
