//! What a `COPY` or `ADD` says, with all variables expanded, and the layer that it makes.

use std::io::PipeWriter;
use std::path::{Path, PathBuf};

use skep_dockerfile::{Ignore, Pattern};

use crate::entry::{Look, TreeEntry};
use crate::layer::Layer;
use crate::mode::Mode;
use crate::tree::{SelectedFiles, Tree};
use crate::{BuildError, accounts, archive, remote};

/// A `COPY` or `ADD` without variables.
#[derive(Debug)]
pub(crate) struct Transfer {
    pub(crate) sources: Vec<String>,
    /// Names and contents of files that stand in the Dockerfile.
    pub(crate) files: Vec<(String, String)>,
    /// An absolute path without a `/` at its end.
    pub(crate) destination: PathBuf,
    /// Whether the destination must be a directory.
    pub(crate) into: bool,
    pub(crate) owner: Option<String>,
    pub(crate) mode: Option<Mode>,
    pub(crate) exclude: Ignore,
    /// Whether the directories above a source are kept.
    pub(crate) parents: bool,
    /// Whether tar archives of the context are unpacked.
    pub(crate) unpack: bool,
    /// Whether tar archives from web servers are unpacked.
    pub(crate) unpack_remote: bool,
}

/// A source and what it means.
pub(crate) type Found = Vec<(String, Vec<SelectedFiles>)>;

impl Transfer {
    /// Finds the sources in a tree. Those on web servers stay empty.
    pub(crate) fn select(&self, tree: &Tree) -> Result<Found, BuildError> {
        let select = |source: &String| match remote::is_url(source) {
            true => Ok((source.clone(), Vec::new())),
            false => Ok((source.clone(), tree.select(source, &self.exclude)?)),
        };
        self.sources.iter().map(select).collect()
    }

    /// Writes the layer. `target` is the directory with the image's files, if it has any.
    pub(crate) fn write(
        &self,
        found: &Found,
        keep_owners: bool,
        target: Option<PathBuf>,
        archive: PipeWriter,
    ) -> Result<(), BuildError> {
        let owner =
            self.owner.as_deref().map(|owner| accounts::owner(owner, target.as_deref())).transpose()?;
        let layer = Layer::new(archive, target, owner.unwrap_or_default());
        let mut writer = Writer { transfer: self, layer, owner, keep_owners };
        let single = |found: &&SelectedFiles| !found.is_directory();
        let files = found.iter().flat_map(|(_, all)| all).filter(single).count() + self.files.len();
        let into = self.into || writer.has_directory()?;
        if files > 1 && !into && !self.parents {
            let message = format!(
                "{files} files can't all become {0}: end it with / to copy them into a directory",
                self.destination.display()
            );
            return Err(BuildError::Refused(message));
        }
        for (source, selected) in
            found.iter().flat_map(|(source, all)| all.iter().map(move |one| (source, one)))
        {
            writer.put(source, selected, into)?;
        }
        for (name, text) in &self.files {
            let mode = self.mode.as_ref().map_or(0o644, |mode| mode.apply(0o644, false));
            let look = Look::new(mode, owner.unwrap_or_default());
            let place = writer.place(Path::new(name), into)?;
            writer.layer.file(&place, look, text.len() as u64, text.as_bytes())?;
        }
        writer.layer.finish()
    }
}

struct Writer<'a> {
    transfer: &'a Transfer,
    layer: Layer,
    owner: Option<(u32, u32)>,
    keep_owners: bool,
}

impl Writer<'_> {
    /// Whether the image has a directory at the destination.
    fn has_directory(&self) -> Result<bool, BuildError> {
        let root = self.transfer.destination.parent().is_none();
        let there = self.layer.existing(&self.transfer.destination)?;
        Ok(root || there.is_some_and(|(_, metadata)| metadata.is_dir()))
    }

    /// Where a single file goes.
    fn place(&self, name: &Path, into: bool) -> Result<PathBuf, BuildError> {
        let destination = &self.transfer.destination;
        if into {
            return Ok(destination.join(name.file_name().unwrap_or_default()));
        }
        // A link at the destination stays, and the file that it means is replaced.
        let there = self.layer.existing(destination)?;
        Ok(there.map_or_else(|| destination.clone(), |(real, _)| Path::new("/").join(real)))
    }

    fn put(&mut self, source: &str, selected: &SelectedFiles, into: bool) -> Result<(), BuildError> {
        let destination = self.transfer.destination.clone();
        let Some((first, rest)) = selected.entries.split_first() else { return Ok(()) };
        let kept = self.transfer.parents.then(|| destination.join(kept(source, &selected.name)));
        if !first.is_directory() {
            let Transfer { unpack, unpack_remote, .. } = self.transfer;
            if (if remote::is_url(source) { *unpack_remote } else { *unpack })
                && let Some(file) = archive::open(&first.path)?
            {
                return archive::unpack(&first.path, file, &destination, self.owner, &mut self.layer);
            }
            let place = kept.map_or_else(|| self.place(&selected.name, into), Ok)?;
            return self.layer.copy(first, self.look(first), &place, self.keep_owners);
        }
        let top = kept.unwrap_or(destination);
        self.layer.dir(&top, self.look(first), false)?;
        for entry in rest {
            self.layer.copy(entry, self.look(entry), &top.join(&entry.name), self.keep_owners)?;
        }
        Ok(())
    }

    fn look(&self, entry: &TreeEntry) -> Look {
        let own = (entry.look.uid, entry.look.gid);
        let (uid, gid) = self.owner.unwrap_or(if self.keep_owners { own } else { (0, 0) });
        let changed =
            self.transfer.mode.as_ref().map(|mode| mode.apply(entry.look.mode, entry.is_directory()));
        Look { mode: changed.unwrap_or(entry.look.mode), uid, gid, ..entry.look }
    }
}

/// The part of a source's path that `--parents` keeps: what comes after `/./`, or all.
fn kept<'a>(source: &str, name: &'a Path) -> &'a Path {
    let dropped = source.split_once("/./").map(|(before, _)| before);
    let literal = dropped.and_then(|before| Pattern::new(before).ok()?.literal().map(str::to_owned));
    literal.and_then(|before| name.strip_prefix(before).ok()).unwrap_or(name)
}
