//! Tests that data outlives its host: moves, backups, copies and failover.

#[cfg(test)]
mod backups;
#[cfg(test)]
mod disaster;
#[cfg(test)]
mod failover;
#[cfg(test)]
mod journal;
#[cfg(test)]
mod moves;
