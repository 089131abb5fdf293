//! Tests that data outlives its host: moves, backups, copies and failover.

#[cfg(test)]
mod backups;
#[cfg(test)]
mod clones;
#[cfg(test)]
mod coverage;
mod disaster;
#[cfg(test)]
mod failover;
mod former_names;
mod generations;
#[cfg(test)]
mod journal;
#[cfg(test)]
mod moves;
#[cfg(test)]
mod names;
#[cfg(test)]
mod owners;
#[cfg(test)]
mod places;
#[cfg(test)]
mod projects;
mod under_load;
