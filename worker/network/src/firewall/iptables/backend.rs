//! Reads and writes a filter table with the programs of iptables.

use std::fmt;

use super::{Filter, TABLE};
use crate::firewall::program::Program;
use crate::kernel::family::Family;
use crate::kernel::nft::BaseChain;
use crate::{NetworkError, Result};

/// The file that iptables-legacy locks for each change. The kernel does not announce those changes.
pub(crate) const LOCK_DIRECTORY: &str = "/run";
pub(crate) const LOCK_NAME: &str = "xtables.lock";

/// One of the four variants of iptables. A host may have rules in all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Backend {
    pub(crate) family: Family,
    /// iptables-legacy, which has tables of its own in the kernel; otherwise iptables-nft.
    legacy: bool,
}

impl Backend {
    /// Those with a filter table in the calling thread's network namespace. The others must not be run: that would
    /// load kernel modules and create tables.
    pub(crate) fn in_use(chains: &[BaseChain]) -> impl Iterator<Item = Self> {
        let all =
            Family::ALL.into_iter().flat_map(|family| [false, true].map(|legacy| Self { family, legacy }));
        all.filter(|backend| backend.has_legacy_table() || chains.iter().any(|chain| backend.has(chain)))
    }

    /// Whether this nft chain is in its table.
    pub(crate) fn has(self, chain: &BaseChain) -> bool {
        !self.legacy && chain.family == self.prefix() && chain.table == TABLE
    }

    /// Takes no lock, so it never makes another program's change fail.
    pub(crate) fn read(self) -> Result<Filter> {
        let text = self.program("save")?.run(&["-t", TABLE], "")?;
        let reason = "the table has rules that were made with nft".into();
        Filter::parse(&text).ok_or(NetworkError::Program { program: format!("{self}-save"), reason })
    }

    /// Makes the changes in one transaction, and leaves all other rules alone.
    pub(crate) fn write(self, changes: &str) -> Result<()> {
        let script = format!("*{TABLE}\n{changes}COMMIT\n");
        self.program("restore")?.run(&["--noflush", "--wait=5"], &script).map(drop)
    }

    fn has_legacy_table(self) -> bool {
        let names =
            || std::fs::read_to_string(format!("/proc/thread-self/net/{}_tables_names", self.prefix()));
        self.legacy && names().is_ok_and(|names| names.lines().any(|name| name == TABLE))
    }

    fn program(self, verb: &str) -> Result<Program> {
        Program::find(&format!("{self}-{verb}")).or_else(|missing| {
            // Some systems have only one variant, under the plain name.
            let plain = Program::find(&format!("{}tables-{verb}", self.prefix()))?;
            let is_nft = plain.run(&["--version"], "")?.contains("nf_tables");
            if is_nft == self.legacy { Err(missing) } else { Ok(plain) }
        })
    }

    fn prefix(self) -> &'static str {
        if self.family == Family::V4 { "ip" } else { "ip6" }
    }
}

/// The name of its program.
impl fmt::Display for Backend {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}tables-{}", self.prefix(), if self.legacy { "legacy" } else { "nft" })
    }
}
