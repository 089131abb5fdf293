//! Receives the content of files into a work directory.

use std::collections::BTreeMap;
use std::fs::File;
use std::path::PathBuf;

use super::Replica;
use super::hashes::Hashes;
use super::journal::{Journal, write_verified};
use crate::error::ActionContext;
use crate::hash::{BLOCK_BYTES, Block, Hash, blocks_of, digest};
use crate::room::{Reserve, SpaceNeeded};
use crate::sync::{Link, Message};
use crate::tree::{Flush, Listing, Pool, UpdatePlan};
use crate::{Error, Result, Stop};

/// Blocks in one message.
const BLOCKS_AT_ONCE: usize = 8192;
/// The room on the disk is checked again after this much data.
const CHECK_BYTES: u64 = 8 << 20;
/// Stands for a block whose content is not known.
const UNKNOWN: Hash = [0; 16];

pub(super) struct Incoming<'a> {
    replica: &'a Replica,
    listing: &'a mut Listing,
    plan: &'a mut UpdatePlan,
    work: PathBuf,
    pool: Pool,
    journal: Journal,
    flush: Flush,
    unchecked_bytes: u64,
    read_back: Vec<u8>,
}

impl<'a> Incoming<'a> {
    pub(super) fn new(
        replica: &'a Replica,
        generation: u64,
        listing: &'a mut Listing,
        plan: &'a mut UpdatePlan,
    ) -> Result<Self> {
        let work = replica.work_path(generation);
        let pool = Pool::open(&work.join("pool"))?;
        let journal =
            Journal::create(&work.join("journal")).doing(|| format!("write to {}", work.display()))?;
        let flush = Flush::default();
        Ok(Self {
            replica,
            listing,
            plan,
            work,
            pool,
            journal,
            flush,
            unchecked_bytes: 0,
            read_back: Vec::new(),
        })
    }

    /// Asks for the stale files, and returns the hashes of all nodes when the work directory is on disk.
    pub(super) fn receive(mut self, link: &mut Link<'_>, stop: &Stop) -> Result<Vec<Hashes>> {
        let (replica, stale) = (self.replica, std::mem::take(&mut self.plan.stale));
        for node in &stale {
            link.send(&Message::Want(*node))?;
            let present = self.present(*node)?;
            present
                .chunks(BLOCKS_AT_ONCE)
                .try_for_each(|blocks| link.send(&Message::Blocks(blocks.to_vec())))?;
        }
        link.send(&Message::End)?;
        let of_base =
            |base: &Option<usize>| base.map(|base| replica.state.hashes[base].clone()).unwrap_or_default();
        let mut hashes: Vec<Hashes> = self.plan.bases.iter().map(of_base).collect();
        for node in stale {
            let blocks = self.file(link, node, stop)?;
            hashes[node] = replica.hashes.store(blocks, &mut self.flush)?;
        }
        let Message::End = link.receive()? else { return Err(Message::out_of_turn()) };
        self.pool.fill(&replica.trees_path(), &replica.state.listing, self.listing, self.plan)?;
        self.check_room()?;
        let Self { listing, plan, work, journal, mut flush, .. } = self;
        flush.add(journal.finish().doing(|| format!("write to {}", work.display()))?);
        if plan.changes.nodes.iter().any(|node| listing.nodes[*node].size().is_none()) {
            flush.add_everything();
        }
        for directory in [&work.join("pool"), &work, replica.hashes.directory(), &replica.directory] {
            flush.add_path(directory)?;
        }
        flush.finish(&work)?;
        Ok(hashes)
    }

    /// The blocks that the replica has of a file, once that has its new size.
    fn present(&self, node: usize) -> Result<Vec<Block>> {
        let Some(base) = self.plan.bases[node] else { return Ok(Vec::new()) };
        let state = &self.replica.state;
        let mut blocks = self.replica.hashes.load(&state.hashes[base])?;
        let sizes =
            [&state.listing.nodes[base], &self.listing.nodes[node]].map(|one| one.size().unwrap_or_default());
        if sizes[0] != sizes[1] {
            let common = sizes[0].min(sizes[1]);
            blocks.retain(|block| block.index * BLOCK_BYTES < common);
            // This block gets another length.
            if let Some(last) = blocks.last_mut().filter(|last| last.index == common / BLOCK_BYTES) {
                last.hash = UNKNOWN;
            }
        }
        Ok(blocks)
    }

    /// Receives one file, and returns its blocks.
    fn file(&mut self, link: &mut Link<'_>, node: usize, stop: &Stop) -> Result<Vec<Block>> {
        let mut blocks: BTreeMap<u64, Hash> =
            self.present(node)?.iter().map(|one| (one.index, one.hash)).collect();
        let new = self.plan.bases[node].is_none().then(|| self.pool.create(node));
        let new = new.transpose().doing(|| self.writing(node))?;
        let expected = loop {
            stop.check()?;
            match link.receive()? {
                Message::Data(offset) => {
                    self.data(node, new.as_ref(), offset, link.bytes())?;
                    let received = blocks_of(self.replica.state.seed, offset, link.bytes());
                    blocks.extend(received.map(|block| (block.index, block.hash)));
                }
                Message::Hole(index) if new.is_none() && blocks.remove(&index).is_some() => {
                    self.plan.changes.nodes.insert(node);
                    self.journal.hole(node, index * BLOCK_BYTES).doing(|| self.writing(node))?;
                }
                Message::Ping => link.send(&Message::Pong)?,
                Message::FileEnd(expected) => break expected,
                _ => return Err(Message::out_of_turn()),
            }
        };
        new.into_iter().for_each(|file| self.flush.add(file));
        let blocks: Vec<Block> = blocks.into_iter().map(|(index, hash)| Block { index, hash }).collect();
        match expected {
            None => self.listing.nodes[node].settled = false,
            Some(expected) if expected == digest(&blocks) => {}
            Some(_) => {
                let path = self.listing.show(self.listing.places()[node]);
                return Err(Error::protocol(format!(
                    "what has arrived of {path} does not have the sender's hash"
                )));
            }
        }
        Ok(blocks)
    }

    fn data(&mut self, node: usize, new: Option<&File>, offset: u64, bytes: &[u8]) -> Result<()> {
        let (size, end) =
            (self.listing.nodes[node].size().unwrap_or_default(), offset.saturating_add(bytes.len() as u64));
        if !offset.is_multiple_of(BLOCK_BYTES)
            || end > size
            || (end < size && !end.is_multiple_of(BLOCK_BYTES))
        {
            return Err(Error::protocol("data does not fit the blocks of its file"));
        }
        self.plan.changes.nodes.insert(node);
        let written = match new {
            Some(file) => write_verified(file, offset, bytes, &mut self.read_back),
            None => self.journal.data(node, offset, bytes),
        };
        written.doing(|| self.writing(node))?;
        self.unchecked_bytes += bytes.len() as u64;
        if self.unchecked_bytes >= CHECK_BYTES {
            self.unchecked_bytes = 0;
            self.check_room()?;
        }
        Ok(())
    }

    /// The journal must not be committed unless there is room to apply it.
    fn check_room(&self) -> Result<()> {
        SpaceNeeded { bytes: self.journal.data_bytes, inodes: 0 }
            .check(&self.replica.directory, Reserve::Large)
    }

    fn writing(&self, node: usize) -> String {
        format!("write the copy of {}", self.listing.show(self.listing.places()[node]))
    }
}
