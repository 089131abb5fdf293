//! Lists a group of trees.
//!
//! Listings are sorted, and a scan must go on when a writer moves the current directory. `skep_files::Walk` would end
//! there.

use std::collections::HashMap;
use std::ffi::{CStr, CString};
use std::io;

use rustix::fs::{AtFlags, CWD, FileType, Stat, fstat, readlinkat, statat};
use rustix::io::Errno;
use skep_files::{Cursor, sorted_names};

use super::listing::Place;
use super::navigator::is_gone;
use super::stamp::Stamper;
use super::{Attributes, Directory, Listing, Navigator, Node, NodeKind, Roots, Writers};
use crate::error::ActionContext;
use crate::{Error, Result, Stop};

struct Scan<'a> {
    listing: Listing,
    /// The settled nodes of an earlier listing, whose attributes need not be read again.
    known: HashMap<(u64, u64), &'a Node>,
    /// The nodes with several names.
    linked: HashMap<(u64, u64), usize>,
    writers: Writers,
    stop: &'a Stop,
}

/// While writers are live, what vanishes meanwhile is left out.
pub(crate) fn scan(roots: &Roots, writers: Writers, earlier: &Listing, stop: &Stop) -> Result<Listing> {
    let known =
        earlier.nodes.iter().filter(|node| node.settled).map(|node| (node.stamp.file(), node)).collect();
    let mut scan = Scan { listing: Listing::default(), known, linked: HashMap::new(), writers, stop };
    let mut navigator = Navigator::new(roots.clone());
    for (name, path) in roots {
        let what = || format!("read {}", path.display());
        let stamper =
            Cursor::open(CWD, path).and_then(|root| Stamper::new(root, name, writers)).doing(what)?;
        scan.tree(CString::new(name.as_str()).doing(what)?, &mut navigator, &stamper)?;
    }
    Ok(scan.listing)
}

impl Scan<'_> {
    fn tree(&mut self, name: CString, navigator: &mut Navigator, stamper: &Stamper) -> Result<()> {
        let mut waiting = vec![(None, name)];
        while let Some((parent, name)) = waiting.pop() {
            self.stop.check()?;
            let directories = &mut self.listing.directories;
            let (index, depth) =
                (directories.len(), parent.map_or(0, |parent: usize| directories[parent].depth + 1));
            directories.push(Directory {
                parent,
                depth,
                name,
                attributes: Attributes::default(),
                files: Vec::new(),
            });
            let cursor = match navigator.go(directories, index) {
                Err(error) if is_gone(&error) && parent.is_some() => {
                    self.vanished(Place { directory: index, name: c"" })?;
                    self.listing.directories.pop();
                    continue;
                }
                entered => entered.doing(|| format!("open {}", self.listing.show_directory(index)))?,
            };
            let below = self.directory(cursor, index, stamper)?;
            waiting.extend(below.into_iter().rev().map(|name| (Some(index), name)));
        }
        Ok(())
    }

    /// Fills in a directory, and returns its subdirectories.
    fn directory(&mut self, cursor: &Cursor, index: usize, stamper: &Stamper) -> Result<Vec<CString>> {
        let read =
            || Ok::<_, io::Error>((Attributes::read(cursor, c".", &fstat(cursor)?)?, sorted_names(cursor)?));
        let (attributes, names) = match read() {
            Err(error) if is_gone(&error) => {
                return self.vanished(Place { directory: index, name: c"" }).map(|()| Vec::new());
            }
            read => read.doing(|| format!("read {}", self.listing.show_directory(index)))?,
        };
        let (mut files, mut below) = (Vec::new(), Vec::new());
        for name in names {
            self.stop.check()?;
            let place = Place { directory: index, name: &name };
            match self.node(cursor, &name, stamper) {
                Ok(Some(node)) => files.push((name, node)),
                Ok(None) => below.push(name),
                Err(error) if is_gone(&error) => self.vanished(place)?,
                Err(error) => return Err(error).doing(|| format!("read {}", self.listing.show(place))),
            }
        }
        let directory = &mut self.listing.directories[index];
        (directory.attributes, directory.files) = (attributes, files);
        Ok(below)
    }

    /// The node with this name; none for a directory.
    fn node(&mut self, cursor: &Cursor, name: &CStr, stamper: &Stamper) -> io::Result<Option<usize>> {
        let stat = statat(cursor, name, AtFlags::SYMLINK_NOFOLLOW)?;
        let Some(kind) = kind_of(cursor, name, &stat)? else { return Ok(None) };
        let (stamp, index) = (stamper.stamp(&stat), self.listing.nodes.len());
        if let Some(first) = self.linked.get(&stamp.file()) {
            return Ok(Some(*first));
        }
        let attributes = match self.known.get(&stamp.file()) {
            Some(known) if known.stamp == stamp => known.attributes.clone(),
            _ => Attributes::read(cursor, name, &stat)?,
        };
        if stat.st_nlink > 1 {
            self.linked.insert(stamp.file(), index);
        }
        let allocated_bytes = stat.st_blocks.unsigned_abs().saturating_mul(512);
        let settled = stamper.is_settled(&stamp);
        self.listing.nodes.push(Node { kind, attributes, allocated_bytes, stamp, settled });
        Ok(Some(index))
    }

    fn vanished(&self, place: Place<'_>) -> Result<()> {
        match self.writers {
            Writers::Live => Ok(()),
            Writers::Still => Err(Error::Changed(self.listing.show(place))),
        }
    }
}

fn kind_of(cursor: &Cursor, name: &CStr, stat: &Stat) -> io::Result<Option<NodeKind>> {
    Ok(Some(match FileType::from_raw_mode(stat.st_mode) {
        FileType::Directory => return Ok(None),
        FileType::RegularFile => NodeKind::File { size: stat.st_size.unsigned_abs() },
        FileType::Symlink => match readlinkat(cursor, name, Vec::new()) {
            // It is no longer a link.
            Err(Errno::INVAL) => return Err(Errno::NOENT.into()),
            target => NodeKind::Symlink(target?),
        },
        FileType::Fifo => NodeKind::Fifo,
        FileType::Socket => NodeKind::Socket,
        FileType::CharacterDevice => NodeKind::CharacterDevice(stat.st_rdev),
        FileType::BlockDevice => NodeKind::BlockDevice(stat.st_rdev),
        FileType::Unknown => return Err(Errno::NOTSUP.into()),
    }))
}
