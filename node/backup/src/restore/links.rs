//! Restores hard links.
//!
//! The path to the first name of a file may be too long for any call. So until its last name is restored, the file has
//! one more, in a directory at the top.

use std::collections::BTreeMap;
use std::io;

use rustix::fs::{AtFlags, Mode, RenameFlags, linkat, mkdirat, renameat_with};
use skep_files::{Cursor, remove_at};

use crate::format::{Id, Node, random};

pub(super) struct Links<'a> {
    top: &'a Cursor,
    /// The name of that directory, and the directory, once one is needed.
    spare: Option<(String, Cursor)>,
    /// How many names are still to come, by device and inode.
    expected: BTreeMap<(u64, u64), u64>,
}

impl<'a> Links<'a> {
    pub(super) fn new(top: &'a Cursor) -> Self {
        Self { top, spare: None, expected: BTreeMap::new() }
    }

    /// Creates the entry as a link, if its file was restored under another name.
    pub(super) fn link(&mut self, directory: &Cursor, node: &Node) -> io::Result<bool> {
        let key = (node.device_id, node.inode);
        let (Some((_, spare)), Some(expected), 2..) = (&self.spare, self.expected.get_mut(&key), node.links)
        else {
            return Ok(false);
        };
        *expected -= 1;
        if *expected == 0 {
            self.expected.remove(&key);
            // A file may have as many links as the file system allows, so the last one takes the place of the spare.
            if renameat_with(spare, spare_name(node), directory, &node.name, RenameFlags::NOREPLACE).is_ok() {
                return Ok(true);
            }
        }
        linkat(spare, spare_name(node), directory, &node.name, AtFlags::empty())?;
        Ok(true)
    }

    /// Notes an entry that was just created.
    pub(super) fn note(&mut self, directory: &Cursor, node: &Node) -> io::Result<()> {
        if node.links < 2 {
            return Ok(());
        }
        let (_, spare) = match &mut self.spare {
            Some(spare) => spare,
            none => {
                let name = format!(".skep-links-{}", Id(random()));
                mkdirat(self.top, &name, Mode::RWXU)?;
                none.insert((name.clone(), Cursor::open(self.top, &name)?))
            }
        };
        linkat(directory, &node.name, spare, spare_name(node), AtFlags::empty())?;
        self.expected.insert((node.device_id, node.inode), node.links - 1);
        Ok(())
    }

    /// Some spare names are left if files had links outside the backup.
    pub(super) fn finish(self) -> io::Result<()> {
        self.spare.map_or(Ok(()), |(name, _)| remove_at(self.top, &name))
    }
}

fn spare_name(node: &Node) -> String {
    format!("{}-{}", node.device_id, node.inode)
}
