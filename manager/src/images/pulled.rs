//! Which nodes have which images from registries, so that a service can do without its registry.
//!
//! They are found only by their whole name. The right to use an image is checked for its repository, so neither its id
//! nor its digest under another repository may lead to it.

use std::collections::{BTreeMap, BTreeSet};

use skep_model::{ImageName, NodeId, PulledImage};

/// What the nodes reported.
#[derive(Debug, Default)]
pub(super) struct PulledImages {
    by_node: BTreeMap<NodeId, Vec<PulledImage>>,
    /// The keys are canonical names.
    by_name: BTreeMap<String, BTreeMap<ImageVersion, BTreeSet<NodeId>>>,
}

/// One of the images that have a name. A name has one for each architecture, and more if its tag has moved. The greatest
/// is most likely what the registry has now.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
struct ImageVersion {
    is_from_registry: bool,
    created: String,
    id: String,
}

impl ImageVersion {
    fn of(image: &PulledImage) -> Self {
        Self { is_from_registry: !image.is_copy, created: image.created.clone(), id: image.id.clone() }
    }
}

impl PulledImages {
    /// Replaces what a node has reported before.
    pub(super) fn replace(&mut self, node: NodeId, images: &[PulledImage]) {
        if self.of_node(node) == images {
            return;
        }
        for old in self.by_node.remove(&node).unwrap_or_default() {
            let Some(versions) = self.by_name.get_mut(&old.name) else { continue };
            versions.retain(|_, nodes| {
                nodes.remove(&node);
                !nodes.is_empty()
            });
            if versions.is_empty() {
                self.by_name.remove(&old.name);
            }
        }
        for image in images {
            let versions = self.by_name.entry(image.name.clone()).or_default();
            versions.entry(ImageVersion::of(image)).or_default().insert(node);
            self.by_node.entry(node).or_default().push(image.clone());
        }
    }

    pub(super) fn of_node(&self, node: NodeId) -> &[PulledImage] {
        self.by_node.get(&node).map_or(&[], Vec::as_slice)
    }

    /// The id of the image that a canonical name stands for, and the first `most` nodes that have it. Only nodes that
    /// `counts` accepts are considered.
    pub(super) fn find(
        &self,
        name: &str,
        most: usize,
        counts: impl Fn(NodeId) -> bool,
    ) -> Option<(&str, Vec<NodeId>)> {
        let best_first = self.by_name.get(name)?.iter().rev();
        let (best, _) = best_first.clone().find(|(_, nodes)| nodes.iter().any(|node| counts(*node)))?;
        let nodes = best_first.filter(|(version, _)| version.id == best.id).flat_map(|(_, nodes)| nodes);
        Some((&best.id, nodes.copied().filter(|node| counts(*node)).take(most).collect()))
    }
}

/// The name under which nodes store an image. If it has a digest, the tag does not count.
pub(super) fn canonical(image: &str) -> String {
    let name = ImageName::split(image);
    let repository = format!("{}/{}", name.full_registry(), name.full_path());
    match name.digest {
        Some(digest) => format!("{repository}@{digest}"),
        None => format!("{repository}:{}", name.tag.unwrap_or(ImageName::DEFAULT_TAG)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tag_stands_for_the_newest_image_that_a_node_has_pulled() {
        let mut images = PulledImages::default();
        let reports = [
            (1, "a", "2025", false),
            (2, "b", "2026", false),
            (3, "b", "2026", true),
            (4, "c", "2027", true),
        ];
        for (node, id, created, is_copy) in reports {
            let image = PulledImage { name: "web".into(), id: id.into(), created: created.into(), is_copy };
            images.replace(NodeId::new(node), &[image]);
        }
        assert_eq!(images.find("web", 9, |_| true), Some(("b", vec![NodeId::new(2), NodeId::new(3)])));
        assert_eq!(images.find("web", 9, |node| node == NodeId::new(3)), Some(("b", vec![NodeId::new(3)])));
        (1..=4).for_each(|node| images.replace(NodeId::new(node), &[]));
        assert!(images.by_name.is_empty() && images.by_node.is_empty());
    }
}
