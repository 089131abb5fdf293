//! What a copy carries besides the files.

use std::collections::BTreeMap;

use skep_model::{DataId, HeldCopy, Labels, Lineage, Timestamp, VolumeGroupId};

/// Version 0.4.0 reads a note as the labels of each volume. No volume has one of these names, so it ignores them.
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
    /// None if the sender knows no generations.
    pub(super) taken_at: Option<Timestamp>,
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
        if let Some(time) = self.taken_at {
            add(SNAPSHOT, TAKEN_AT, time.as_nanos().to_string());
        }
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
        let taken_at = snapshot.get(TAKEN_AT).and_then(|nanos| nanos.parse().ok()).map(Timestamp::from_nanos);
        Self { labels, lineages, taken_at }
    }

    pub(super) fn as_copy_of(&self, group: VolumeGroupId) -> HeldCopy {
        let generations = self.lineages.values().map(|(id, lineage)| lineage.newest(*id)).collect();
        HeldCopy { group, taken_at: self.taken_at.unwrap_or_default(), generations }
    }
}
