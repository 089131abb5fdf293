//! One of our nft tables: what the kernel has in it.

use super::frame::Frame;
use super::ruleset;
use super::services::ServicePlan;
use super::tunnel::TunnelEnd;
use crate::Result;
use crate::kernel::family::Family;
use crate::kernel::netlink::NetlinkSocket;
use crate::kernel::nft::{Batch, Table, elements, table_there};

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
        let mut found = Self::empty(family, end);
        if table_there(socket, table)? {
            let mut there = |set| elements(socket, table, set).unwrap_or_default();
            found.plan = ServicePlan::left(family, &mut there);
            found.frame = Frame::read(family, end, &mut there);
        }
        let mut batch = Batch::new(table);
        found.frame.rules(&mut batch);
        if let Err(error) = batch.commit(socket) {
            tracing::warn!(%error, "the nft table of a previous version cannot be used; creating it again");
            found = Self::empty(family, end);
            let mut batch = Batch::new(table);
            batch.table();
            batch.delete_table();
            found.frame.rules(&mut batch);
            batch.commit(socket)?;
        }
        Ok(found)
    }

    fn empty(family: Family, end: Option<TunnelEnd>) -> Self {
        Self { family, frame: Frame { end, ..Frame::default() }, plan: ServicePlan::default() }
    }

    /// The table's name in the kernel.
    pub(super) fn name(&self) -> Table {
        ruleset::table(self.family)
    }
}
