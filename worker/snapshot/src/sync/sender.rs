//! The sending side of a transfer.

use std::fs::File;
use std::io::{Read, Write};
use std::ops::Range;
use std::sync::atomic::{AtomicU64, Ordering};

use super::{Hello, Link, Message, VERSION, listings};
use crate::error::ActionContext;
use crate::hash::{BLOCK_BYTES, Block, blocks_of, digest};
use crate::tree::{Listing, Node, SourceFiles, Writers, content, scan};
use crate::{Error, Result, Roots, Stop};

/// Chunks that are hashed before their differences are sent. They are still in the page cache then.
const WINDOW_CHUNKS: usize = 256;
/// The sender reads the answer to a ping after it has sent this much more.
const PING_BYTES: u64 = 16 << 20;

/// What is sent.
#[derive(Clone, Copy, Debug)]
pub struct Offer<'a> {
    pub sources: &'a Roots,
    /// Names the point in time of sources that stand still. None if they are being written.
    pub label: Option<&'a str>,
    /// Stored with the copy, whatever it is.
    pub note: &'a [u8],
}

/// How far a transfer is, in bytes of the files that may have changed.
#[derive(Debug, Default)]
pub struct Progress {
    pub done_bytes: AtomicU64,
    pub total_bytes: AtomicU64,
}

/// A transfer that has succeeded.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Sent {
    /// The size of all files of the group.
    pub size_bytes: u64,
    /// What was written to the stream.
    pub sent_bytes: u64,
}

/// Brings the replica at the other end of the stream up to date. On success it is verified and on disk.
///
/// Live sources do not replace a whole copy. The receiver then only learns which of its files are equal to theirs, so
/// that the next transfer does not read them.
///
/// # Errors
/// The failure of either side.
pub fn send(offer: Offer<'_>, stream: impl Read + Write, progress: &Progress, stop: &Stop) -> Result<Sent> {
    Link::run(stream, |link| send_on(link, offer, progress, stop))
}

fn send_on(link: &mut Link<'_>, offer: Offer<'_>, progress: &Progress, stop: &Stop) -> Result<Sent> {
    let label = offer.label.map(str::to_owned);
    let writers = if label.is_some() { Writers::Still } else { Writers::Live };
    link.send(&Message::Hello(Hello { version: VERSION, label, note: offer.note.to_vec() }))?;
    let Message::Ready { seed, compare_only } = link.receive()? else { return Err(Message::out_of_turn()) };
    let listing = scan(offer.sources, writers, &Listing::default(), stop)?;
    listings::send(link, &listing)?;
    let (wanted, present) = receive_wants(link, &listing)?;
    let size_of = |node: &usize| listing.nodes[*node].size().unwrap_or_default();
    progress.done_bytes.store(0, Ordering::Relaxed);
    progress.total_bytes.store(wanted.iter().map(size_of).fold(0, u64::saturating_add), Ordering::Relaxed);
    let files = SourceFiles::new(offer.sources, &listing, writers, &wanted)?;
    let mut sender = Sender { link, files, progress, stop, writers, seed, compare_only, pinged_at: None };
    for (node, present) in wanted.iter().zip(present) {
        sender.file(*node, size_of(node), &present)?;
    }
    sender.await_pong()?;
    link.send(&Message::End)?;
    let Message::End = link.receive()? else { return Err(Message::out_of_turn()) };
    Ok(Sent { size_bytes: listing.size_bytes(), sent_bytes: link.sent_bytes() })
}

/// The files that the receiver wants, and the blocks that it has of each.
fn receive_wants(link: &mut Link<'_>, listing: &Listing) -> Result<(Vec<usize>, Vec<Vec<Block>>)> {
    let (mut wanted, mut present, mut blocks_max) = (Vec::new(), Vec::<Vec<Block>>::new(), 0);
    loop {
        match (link.receive()?, present.last_mut()) {
            (Message::Want(node), _) if wanted.last() < Some(&node) => {
                let size = listing.nodes.get(node).and_then(Node::size);
                blocks_max = size
                    .ok_or_else(|| Error::protocol("a wanted file was not offered"))?
                    .div_ceil(BLOCK_BYTES);
                wanted.push(node);
                present.push(Vec::new());
            }
            (Message::Blocks(more), Some(blocks)) if (blocks.len() + more.len()) as u64 <= blocks_max => {
                blocks.extend(more);
            }
            (Message::End, _) => return Ok((wanted, present)),
            _ => return Err(Message::out_of_turn()),
        }
    }
}

struct Sender<'a, 'stream> {
    link: &'a mut Link<'stream>,
    files: SourceFiles<'a>,
    progress: &'a Progress,
    stop: &'a Stop,
    writers: Writers,
    seed: u64,
    compare_only: bool,
    /// How much had been sent at the ping that is not answered yet.
    pinged_at: Option<u64>,
}

impl Sender<'_, '_> {
    fn file(&mut self, node: usize, size: u64, present: &[Block]) -> Result<()> {
        self.stop.check()?;
        let done = self.progress.done_bytes.load(Ordering::Relaxed);
        let end = match self.files.open(node)? {
            Some(file) => {
                let extents = content::extents(&file, size, BLOCK_BYTES);
                let chunks = content::chunks(&extents.doing(|| format!("read {}", self.files.show(node)))?);
                let mut blocks = Vec::new();
                for window in chunks.chunks(WINDOW_CHUNKS) {
                    blocks.extend(self.window(node, &file, window, present)?);
                    let reached = window.last().map_or(0, |chunk| chunk.end);
                    self.progress.done_bytes.store(done.saturating_add(reached), Ordering::Relaxed);
                }
                self.files.confirm(node, &file)?;
                let mut holes = present.iter().filter(|block| find(&blocks, block.index).is_none());
                holes.try_for_each(|block| self.link.send(&Message::Hole(block.index)))?;
                Some(digest(&blocks))
            }
            None => None,
        };
        self.progress.done_bytes.store(done.saturating_add(size), Ordering::Relaxed);
        self.link.send(&Message::FileEnd(end))
    }

    /// Sends the blocks of these chunks that the receiver lacks. Returns the hashes of all of them.
    fn window(
        &mut self,
        node: usize,
        file: &File,
        chunks: &[Range<u64>],
        present: &[Block],
    ) -> Result<Vec<Block>> {
        let (mut blocks, mut buffer) = (Vec::new(), Vec::new());
        if present.is_empty() && !self.compare_only {
            for chunk in chunks {
                blocks.extend(self.data(node, file, chunk, &mut buffer)?);
            }
            return Ok(blocks);
        }
        let (files, stop, seed) = (&self.files, self.stop, self.seed);
        let hashed = content::in_shares(chunks, self.writers, |chunks| {
            let (mut blocks, mut buffer) = (Vec::new(), Vec::new());
            for chunk in chunks {
                stop.check()?;
                let bytes =
                    content::read(file, chunk, &mut buffer).doing(|| format!("read {}", files.show(node)))?;
                blocks.extend(blocks_of(seed, chunk.start, bytes));
            }
            Ok(blocks)
        })?;
        let end = chunks.last().map_or(0, |chunk| chunk.end);
        for block in hashed.into_iter().flatten() {
            if self.compare_only || find(present, block.index) == Some(&block) {
                blocks.push(block);
            } else {
                // A live file may have changed again, so the hash is that of what is sent.
                let start = block.index * BLOCK_BYTES;
                blocks.extend(self.data(node, file, &(start..end.min(start + BLOCK_BYTES)), &mut buffer)?);
            }
        }
        Ok(blocks)
    }

    fn data(
        &mut self,
        node: usize,
        file: &File,
        range: &Range<u64>,
        buffer: &mut Vec<u8>,
    ) -> Result<Vec<Block>> {
        self.stop.check()?;
        if self.link.sent_bytes() - self.pinged_at.unwrap_or_default() >= PING_BYTES {
            self.await_pong()?;
            self.link.send(&Message::Ping)?;
            self.pinged_at = Some(self.link.sent_bytes());
        }
        let bytes = content::read(file, range, buffer).doing(|| format!("read {}", self.files.show(node)))?;
        self.link.send_with(&Message::Data(range.start), bytes)?;
        Ok(blocks_of(self.seed, range.start, bytes).collect())
    }

    fn await_pong(&mut self) -> Result<()> {
        match self.pinged_at.take().map(|_| self.link.receive()).transpose()? {
            None | Some(Message::Pong) => Ok(()),
            Some(_) => Err(Message::out_of_turn()),
        }
    }
}

fn find(blocks: &[Block], index: u64) -> Option<&Block> {
    blocks.binary_search_by_key(&index, |block| block.index).ok().map(|at| &blocks[at])
}
