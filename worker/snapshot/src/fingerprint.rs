//! Proves that trees did not change while they were read, so that they need no mirror.

use crate::error::ActionContext;
use crate::hash::{Hash, hash};
use crate::tree::{Listing, Writers, scan};
use crate::{Result, Roots, Stop};

/// Stands for the names, attributes and stamps of a group of trees.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fingerprint(Hash);

impl Fingerprint {
    /// None if a later write might go unnoticed.
    ///
    /// # Errors
    /// If the trees cannot be read, or change meanwhile.
    pub fn take(roots: &Roots, stop: &Stop) -> Result<Option<Self>> {
        let listing = scan(roots, Writers::Still, &Listing::default(), stop)?;
        if listing.nodes.iter().any(|node| !node.settled) {
            return Ok(None);
        }
        // For pages that are mapped and dirty: see tree/stamp.rs.
        for root in roots.values() {
            skep_files::sync_file_system(root).doing(|| format!("sync {}", root.display()))?;
        }
        Self::of(&listing).map(Some)
    }

    /// Whether the trees are as they were.
    ///
    /// # Errors
    /// As for [`Self::take`].
    pub fn matches(self, roots: &Roots, stop: &Stop) -> Result<bool> {
        let listing = scan(roots, Writers::Still, &Listing::default(), stop)?;
        Ok(Self::of(&listing)? == self)
    }

    fn of(listing: &Listing) -> Result<Self> {
        let stamps: Vec<_> = listing.nodes.iter().map(|node| node.stamp).collect();
        let bytes = postcard::to_stdvec(&(&listing.directories, stamps)).map_err(std::io::Error::other);
        Ok(Self(hash(0, &bytes.doing(|| "encode the list of files")?)))
    }
}
