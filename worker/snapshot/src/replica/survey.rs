//! Finds the files of a replica that somebody has removed or changed. It reads no content.

use std::collections::BTreeSet;
use std::path::Path;

use rustix::fs::{AtFlags, FileType, Stat, statat};

use crate::tree::{Listing, Navigator, Node};

/// How the trees differ from their listing.
#[derive(Debug, Default)]
pub(super) struct ListingDrift {
    pub(super) lost_nodes: BTreeSet<usize>,
    /// The path of something that is lost; none if all is there.
    pub(super) example: Option<String>,
}

impl ListingDrift {
    pub(super) fn of(trees: &Path, listing: &Listing) -> Self {
        let (mut survey, mut navigator) = (Self::default(), Navigator::new(listing.roots_in(trees)));
        for (index, directory) in listing.directories.iter().enumerate() {
            let cursor = navigator.go(&listing.directories, index).ok();
            let is_lost = |(name, node): &&(_, usize)| {
                let found = cursor.and_then(|cursor| statat(cursor, name, AtFlags::SYMLINK_NOFOLLOW).ok());
                !found.is_some_and(|found| matches(&listing.nodes[*node], &found))
            };
            let lost: Vec<usize> = directory.files.iter().filter(is_lost).map(|(_, node)| *node).collect();
            if survey.example.is_none() {
                survey.example = match lost.first() {
                    Some(node) => Some(listing.show(listing.places()[*node])),
                    None => cursor.is_none().then(|| listing.show_directory(index)),
                };
            }
            survey.lost_nodes.extend(lost);
        }
        survey
    }
}

fn matches(node: &Node, found: &Stat) -> bool {
    // Not every file system can store other times.
    let modified = i32::try_from(node.attributes.modified_s).ok();
    FileType::from_raw_mode(found.st_mode) == node.kind.file_type()
        && node.size().is_none_or(|size| size == found.st_size.unsigned_abs())
        && modified.is_none_or(|modified| i64::from(modified) == found.st_mtime)
}
