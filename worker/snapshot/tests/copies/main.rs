//! Mirrors and replicas of real trees. The tests need root, and `mkfs.ext4` and `mkfs.xfs` for loop devices.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

#[cfg(test)]
mod disk;
#[cfg(test)]
mod fingerprint;
#[cfg(test)]
mod mirror;
#[cfg(test)]
mod mutations;
#[cfg(test)]
mod replica;
#[cfg(test)]
mod world;
