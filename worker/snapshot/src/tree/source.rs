//! Opens the regular files of a source after it was listed.

use std::fs::File;
use std::io;
use std::os::fd::AsRawFd;

use rustix::fs::{FileType, Mode, OFlags, fstat, open, openat, syncfs};

use super::flush::SINGLY_MAX;
use super::listing::Place;
use super::navigator::is_gone;
use super::{Listing, Navigator, Roots, Writers};
use crate::error::ActionContext;
use crate::{Error, Result};

#[derive(Debug)]
pub(crate) struct SourceFiles<'a> {
    listing: &'a Listing,
    places: Vec<Place<'a>>,
    navigator: Navigator,
    writers: Writers,
    /// Whether a settled file is synced when it is opened; stamp.rs says why.
    syncs_each: bool,
}

impl<'a> SourceFiles<'a> {
    /// `wanted` are the nodes that will be read.
    pub(crate) fn new(
        roots: &Roots,
        listing: &'a Listing,
        writers: Writers,
        wanted: &[usize],
    ) -> Result<Self> {
        let mut syncs_each = writers == Writers::Live;
        if syncs_each && wanted.iter().filter(|node| listing.nodes[**node].settled).count() > SINGLY_MAX {
            for root in roots.values() {
                File::open(root)
                    .and_then(|root| Ok(syncfs(root)?))
                    .doing(|| format!("sync {}", root.display()))?;
            }
            syncs_each = false;
        }
        let navigator = Navigator::new(roots.clone());
        Ok(Self { listing, places: listing.places(), navigator, writers, syncs_each })
    }

    /// None if a live writer has removed or replaced it.
    pub(crate) fn open(&mut self, node: usize) -> Result<Option<File>> {
        match self.open_listed(node) {
            Err(error) if is_gone(&error) && self.writers == Writers::Live => Ok(None),
            Err(error) if is_gone(&error) => Err(Error::Changed(self.show(node))),
            opened => opened.map(Some).doing(|| format!("read {}", self.show(node))),
        }
    }

    fn open_listed(&mut self, node: usize) -> io::Result<File> {
        let (place, node) = (self.places[node], &self.listing.nodes[node]);
        let directory = self.navigator.go(&self.listing.directories, place.directory)?;
        // The name may belong to a device by now, and opening one has effects. `O_PATH` does not open it.
        let found =
            openat(directory, place.name, OFlags::PATH | OFlags::NOFOLLOW | OFlags::CLOEXEC, Mode::empty())?;
        let stat = fstat(&found)?;
        if FileType::from_raw_mode(stat.st_mode) != FileType::RegularFile || !node.stamp.is_of_file(&stat) {
            return Err(rustix::io::Errno::NOENT.into());
        }
        let flags = OFlags::RDONLY | OFlags::NOATIME | OFlags::CLOEXEC;
        let file = File::from(open(format!("/proc/self/fd/{}", found.as_raw_fd()), flags, Mode::empty())?);
        if self.syncs_each && node.settled {
            file.sync_data()?;
        }
        Ok(file)
    }

    /// Checks after reading a file that a source which should stand still did.
    pub(crate) fn confirm(&self, node: usize, file: &File) -> Result<()> {
        let stat = fstat(file).doing(|| format!("read {}", self.show(node)))?;
        match self.writers == Writers::Live || self.listing.nodes[node].stamp.is_of_version(&stat) {
            true => Ok(()),
            false => Err(Error::Changed(self.show(node))),
        }
    }

    pub(crate) fn show(&self, node: usize) -> String {
        self.listing.show(self.places[node])
    }
}
