//! Sends and receives a listing, entry by entry.

use super::{Link, Message};
use crate::tree::{Attributes, Directory, Listing};
use crate::{Error, Result, Stop};

/// The most memory that a received listing may take: about five million files.
const MEMORY_BYTES_MAX: usize = 2 << 30;
/// What an entry or an extended attribute takes in memory, besides its bytes.
const ENTRY_BYTES: usize = 150;

pub(super) fn send(link: &mut Link<'_>, listing: &Listing) -> Result<()> {
    for Directory { parent, depth, name, attributes, files } in &listing.directories {
        let (name, attributes) = (name.clone(), attributes.clone());
        link.send(&Message::Directory(Directory {
            parent: *parent,
            depth: *depth,
            name,
            attributes,
            files: Vec::new(),
        }))?;
        files.iter().try_for_each(|(name, node)| link.send(&Message::Name(name.clone(), *node)))?;
    }
    listing.nodes.iter().try_for_each(|node| link.send(&Message::Node(node.clone())))?;
    link.send(&Message::End)
}

/// Returns only a listing that has passed [`Listing::check`].
pub(crate) fn receive(link: &mut Link<'_>, stop: &Stop) -> Result<Listing> {
    let (mut listing, mut memory) = (Listing::default(), 0);
    let of_extended = |attributes: &Attributes| attributes.extended.len() * ENTRY_BYTES;
    loop {
        stop.check()?;
        match link.receive()? {
            Message::Directory(directory) if directory.files.is_empty() => {
                memory += of_extended(&directory.attributes);
                listing.directories.push(directory);
            }
            Message::Name(name, node) => {
                listing.directories.last_mut().ok_or_else(Message::out_of_turn)?.files.push((name, node));
            }
            Message::Node(node) => {
                memory += of_extended(&node.attributes);
                listing.nodes.push(node);
            }
            Message::End => break,
            _ => return Err(Message::out_of_turn()),
        }
        memory += link.frame_bytes() + ENTRY_BYTES;
        if memory > MEMORY_BYTES_MAX {
            return Err(Error::protocol("it has too many files; the limit is about five million"));
        }
    }
    listing.check().map_err(Error::protocol)?;
    Ok(listing)
}
