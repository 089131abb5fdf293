//! Tests through the crate's interface, with the real restic and a real S3 server. They need root and `tests/prepare`.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

#[cfg(test)]
mod bucket;
#[cfg(test)]
mod damage;
#[cfg(test)]
mod directory;
#[cfg(test)]
mod faults;
#[cfg(test)]
mod fixture;
#[cfg(test)]
mod removal;
#[cfg(test)]
mod restic;
#[cfg(test)]
mod round_trip;
#[cfg(test)]
mod samples;
#[cfg(test)]
mod unreliable;
