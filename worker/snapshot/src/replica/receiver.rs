//! The receiving side of a transfer.

use std::io::{Read, Write};
use std::path::Path;

use super::incoming::Incoming;
use super::store::ReplicaState;
use super::survey::ListingDrift;
use super::{CompleteCopy, Replica};
use crate::error::OTHER_TREES;
use crate::room::Reserve;
use crate::sync::{Hello, Link, Message, VERSION, listings};
use crate::tree::{Listing, UpdatePlan};
use crate::{Error, Result, Stop};

impl Replica {
    /// Takes one transfer into the replica in a directory. The sender must offer exactly the given trees.
    /// `prepare` gets the sender's note before the replica is opened, and may take it away.
    ///
    /// # Errors
    /// The failure of either side. The replica then holds what it held before or, if it was complete, the new copy.
    pub fn receive(
        directory: &Path,
        trees: &[String],
        stream: impl Read + Write,
        stop: &Stop,
        prepare: impl FnOnce(&[u8]) -> Result<()>,
    ) -> Result<()> {
        Link::run(stream, |link| {
            let Message::Hello(hello) = link.receive()? else { return Err(Message::out_of_turn()) };
            if hello.version != VERSION {
                return Err(Error::protocol(format!(
                    "its protocol has version {}, not {VERSION}: upgrade both nodes",
                    hello.version
                )));
            }
            prepare(&hello.note)?;
            let received = Self::open(directory)?.receive_on(link, hello, trees, stop);
            if received.is_err() {
                // This frees what the transfer has taken. If it fails, the next one tries again.
                let _ = Self::open(directory);
            }
            received
        })
    }

    fn receive_on(mut self, link: &mut Link<'_>, hello: Hello, trees: &[String], stop: &Stop) -> Result<()> {
        let Hello { label, note, .. } = hello;
        let compare_only = label.is_none() && matches!(self.whole(), Ok(Some(_)));
        link.send(&Message::Ready { seed: self.state.seed, compare_only })?;
        link.flush()?;
        let mut survey = ListingDrift::of(&self.trees_path(), &self.state.listing);
        let without_hashes =
            self.state.hashes.iter().enumerate().filter(|(_, hashes)| !self.hashes.has(hashes));
        survey.lost_nodes.extend(without_hashes.map(|(node, _)| node));

        let mut listing = listings::receive(link, stop)?;
        check_trees(&listing, trees)?;
        let mut plan = UpdatePlan::new(&self.state.listing, &survey.lost_nodes, &mut listing);
        if compare_only {
            self.adopt_stamps(link, &listing, &plan, stop)?;
            return link.send(&Message::End);
        }
        if survey.example.is_some() {
            plan.changes.directories = (0..listing.directories.len()).collect();
        }
        plan.need(&self.state.listing, &listing).check(&self.directory, Reserve::Large)?;
        let generation = self.state.generation + 1;
        let hashes = Incoming::new(&self, generation, &mut listing, &mut plan)?.receive(link, stop)?;
        let whole = label.map(|label| CompleteCopy { label, note });
        self.state =
            ReplicaState { generation, seed: self.state.seed, whole, listing, hashes, changes: plan.changes };
        self.commit(&self.state)?;
        self.settle()?;
        link.send(&Message::End)
    }

    /// Gives each file that equals the sender's the stamp of that one.
    fn adopt_stamps(
        &mut self,
        link: &mut Link<'_>,
        offered: &Listing,
        plan: &UpdatePlan,
        stop: &Stop,
    ) -> Result<()> {
        let pairs = plan.stale.iter().filter_map(|node| Some((*node, plan.bases[*node]?)));
        let may_be_equal = |(node, base): &(usize, usize)| {
            offered.nodes[*node].settled && offered.nodes[*node].kind == self.state.listing.nodes[*base].kind
        };
        let pairs: Vec<_> = pairs.filter(may_be_equal).collect();
        pairs.iter().try_for_each(|(node, _)| link.send(&Message::Want(*node)))?;
        link.send(&Message::End)?;
        for (node, base) in pairs {
            stop.check()?;
            let Message::FileEnd(digest) = link.receive()? else { return Err(Message::out_of_turn()) };
            if digest == Some(self.state.hashes[base].digest()) {
                let own = &mut self.state.listing.nodes[base];
                (own.stamp, own.settled) = (offered.nodes[node].stamp, true);
            }
        }
        let Message::End = link.receive()? else { return Err(Message::out_of_turn()) };
        self.commit(&self.state)
    }
}

fn check_trees(listing: &Listing, wanted: &[String]) -> Result<()> {
    let offered: Vec<&str> = listing.trees().collect();
    let is_wanted = |name: &&str| wanted.iter().any(|one| one == name);
    match offered.iter().all(is_wanted) && wanted.iter().all(|one| offered.contains(&one.as_str())) {
        true => Ok(()),
        false => Err(Error::protocol(format!("{OTHER_TREES} {}", wanted.join(", ")))),
    }
}
