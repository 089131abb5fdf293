//! One of our nft tables: what the kernel has in it.

use super::frame::Frame;
use super::ruleset::{self, SOURCES, upgraded_source};
use super::services::{Difference, ServicePlan};
use super::tunnel::TunnelEnd;
use crate::Result;
use crate::kernel::family::Family;
use crate::kernel::netlink::NetlinkSocket;
use crate::kernel::nft::{Batch, Contents, Table, elements, table_there};

/// The nft table of one family, as it certainly is in the kernel.
#[derive(Debug)]
pub(super) struct OwnTable {
    pub(super) family: Family,
    pub(super) frame: Frame,
    /// The targets of virtual addresses and published ports.
    pub(super) plan: ServicePlan,
}

impl OwnTable {
    /// Takes over the existing table or creates it, with the rules for this end of the tunnel.
    pub(super) fn open(socket: &mut NetlinkSocket, family: Family, end: Option<TunnelEnd>) -> Result<Self> {
        let table = ruleset::table(family);
        // A saved copy may have ports that were closed since.
        if table_there(socket, table)? && !Contents::read(socket, table, &[])?.is_copy() {
            match Self::take_over(socket, family, end) {
                Ok(found) => return Ok(found),
                Err(error) => {
                    tracing::warn!(%error, "the nft table of a previous version cannot be used; creating it again")
                }
            }
        }
        let new = Self::empty(family, end);
        let mut batch = Batch::new(table);
        if table_there(socket, table)? {
            batch.delete_table();
        }
        new.frame.rules(&mut batch);
        batch.commit(socket)?;
        Ok(new)
    }

    /// Gives the table this version's rules, in one transaction. Its services and containers stay.
    fn take_over(socket: &mut NetlinkSocket, family: Family, end: Option<TunnelEnd>) -> Result<Self> {
        let table = ruleset::table(family);
        let mut there = |set| elements(socket, table, set).unwrap_or_default();
        let plan = ServicePlan::left(family, &mut there);
        let frame = Frame::read(family, end, &mut there);
        let mut batch = Batch::new(table);
        frame.rules(&mut batch);
        Difference::new(&ServicePlan::default(), &plan, None).prepare(&mut batch);
        for source in there(&SOURCES) {
            if let Some(upgraded) = upgraded_source(&source) {
                batch.remove(&SOURCES, &[source]);
                batch.add(&SOURCES, &[upgraded]);
            }
        }
        batch.commit(socket)?;
        Ok(Self { family, frame, plan })
    }

    fn empty(family: Family, end: Option<TunnelEnd>) -> Self {
        Self { family, frame: Frame { end, ..Frame::default() }, plan: ServicePlan::default() }
    }

    /// The table's name in the kernel.
    pub(super) fn name(&self) -> Table {
        ruleset::table(self.family)
    }
}
