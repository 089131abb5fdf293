//! Tests that data outlives its host: moves, backups, copies and failover.

#[cfg(test)]
mod backups;
#[cfg(test)]
mod clones;
#[cfg(test)]
mod disaster;
#[cfg(test)]
mod failover;
#[cfg(test)]
mod journal;
#[cfg(test)]
mod moves;
#[cfg(test)]
mod names;
#[cfg(test)]
mod places;
