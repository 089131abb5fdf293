//! The steps that created an image.

use std::collections::BTreeMap;

use crate::description::config::{ConfigFile, HistoryEntry};
use crate::{Error, Image, ImageStore};

/// One step in the creation of an image.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct HistoryStep {
    /// When, in RFC 3339 format; empty if unknown.
    pub created: String,
    /// The instruction.
    pub created_by: String,
    /// The author's comment.
    pub comment: String,
    /// Size in bytes of the layer that it added, unpacked.
    pub size_bytes: u64,
}

impl ImageStore {
    /// The steps that created an image, the last one first. Layers that the configuration does not mention
    /// count as steps, too.
    ///
    /// # Errors
    /// When the configuration cannot be read.
    pub fn history(&self, image: &Image) -> Result<Vec<HistoryStep>, Error> {
        let file = ConfigFile::parse(&self.raw_config(&image.id)?)?;
        let known: BTreeMap<&str, u64> =
            image.layers.iter().map(String::as_str).zip(image.layer_bytes.iter().copied()).collect();
        let size = |id: &String| known.get(id.strip_prefix("sha256:").unwrap_or(id)).copied();
        // The built-in image's configuration lists no layers.
        let ids = if file.diff_ids().is_empty() { &image.layers } else { file.diff_ids() };
        let mut sizes = ids.iter().map(|id| size(id).unwrap_or_default());
        let mut steps = Vec::new();
        for step in file.history() {
            let size_bytes = if step.empty_layer { 0 } else { sizes.next().unwrap_or_default() };
            steps.push(shown(step, size_bytes));
        }
        let unlisted = HistoryEntry {
            created: file.created.clone(),
            comment: file.comment(),
            ..HistoryEntry::default()
        };
        steps.extend(sizes.map(|size_bytes| shown(&unlisted, size_bytes)));
        steps.reverse();
        Ok(steps)
    }
}

fn shown(step: &HistoryEntry, size_bytes: u64) -> HistoryStep {
    let text = |text: &Option<String>| text.clone().unwrap_or_default();
    HistoryStep {
        created: text(&step.created),
        created_by: text(&step.created_by),
        comment: text(&step.comment),
        size_bytes,
    }
}
