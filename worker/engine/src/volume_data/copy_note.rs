//! What a copy carries besides the files.

use std::collections::BTreeMap;

use skep_model::{DataId, HeldCopy, Labels, Lineage, Timestamp, VolumeGroupId};

/// A note has the labels of each volume by its name, and these entries. No volume has such a name.
const IDS: &str = ".ids";
const LINEAGES: &str = ".lineages";
const SNAPSHOT: &str = ".snapshot";
const TAKEN_AT: &str = "taken-at";

/// The id and the lineage of each volume, by its name.
pub type Lineages = BTreeMap<String, (DataId, Lineage)>;

#[derive(Debug, Default)]
pub(super) struct CopyNote {
    /// By the name of the volume.
    pub(super) labels: BTreeMap<String, Labels>,
    pub(super) lineages: Lineages,
    /// [`Timestamp::NEVER`] if it is not known.
    pub(super) taken_at: Timestamp,
}

impl CopyNote {
    pub(super) fn encode(self) -> serde_json::Result<Vec<u8>> {
        let mut note = self.labels;
        let mut add =
            |entry: &str, key: &str, value| note.entry(entry.into()).or_default().insert(key.into(), value);
        for (name, (id, lineage)) in &self.lineages {
            add(IDS, name, id.to_string());
            add(LINEAGES, name, lineage.to_text());
        }
        add(SNAPSHOT, TAKEN_AT, self.taken_at.as_nanos().to_string());
        serde_json::to_vec(&note)
    }

    pub(super) fn decode(bytes: &[u8]) -> Self {
        let mut labels: BTreeMap<String, Labels> = serde_json::from_slice(bytes).unwrap_or_default();
        let [ids, texts, snapshot] =
            [IDS, LINEAGES, SNAPSHOT].map(|entry| labels.remove(entry).unwrap_or_default());
        let mut lineages = Lineages::new();
        for (name, id) in ids {
            let lineage = texts.get(&name).map(|text| Lineage::from_text(text)).unwrap_or_default();
            lineages.insert(name, (id.parse().unwrap_or_default(), lineage));
        }
        let taken_at = snapshot
            .get(TAKEN_AT)
            .and_then(|nanos| nanos.parse().ok())
            .map_or(Timestamp::NEVER, Timestamp::from_nanos);
        Self { labels, lineages, taken_at }
    }

    pub(super) fn as_copy_of(&self, group: VolumeGroupId) -> HeldCopy {
        let generations = self.lineages.values().map(|(id, lineage)| lineage.newest(*id)).collect();
        HeldCopy { group, taken_at: self.taken_at, generations }
    }
}
