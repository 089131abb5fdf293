//! Converts what earlier releases have stored beside a replica.

use skep_model::DataId;

use super::promotion::{PromotedTree, Promotion};

/// Reads the record of an unfinished promotion. In version 0.4.0, each volume is the tree of its name, and has no id.
pub(super) fn promotion(bytes: &[u8]) -> serde_json::Result<Promotion> {
    let mut promotion: Promotion = serde_json::from_slice(bytes)?;
    for name in promotion.volumes.keys() {
        let own_tree = PromotedTree { tree: name.clone(), id: DataId::UNKNOWN, lineage: String::new() };
        promotion.parts.entry(name.clone()).or_insert(own_tree);
    }
    Ok(promotion)
}

#[cfg(test)]
mod tests {
    use skep_model::Timestamp;

    use super::*;
    use crate::volume_data::copy_note::CopyNote;

    #[test]
    fn a_promotion_without_parts_takes_the_trees_by_name() {
        let old = br#"{"order":"o1","label":"l","aside_suffix":"-old","volumes":{"db":{"a":"b"}}}"#;
        let read = promotion(old).unwrap();
        assert_eq!((read.parts["db"].tree.as_str(), read.parts["db"].id), ("db", DataId::UNKNOWN));
    }

    #[test]
    fn a_note_with_only_labels_needs_no_conversion() {
        let note = CopyNote::decode(br#"{"db":{"a":"b"}}"#);
        assert_eq!((note.labels["db"]["a"].as_str(), note.taken_at), ("b", Timestamp::NEVER));
        assert!(note.lineages.is_empty());
    }
}
