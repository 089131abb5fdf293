//! Tests of the store through its public interface: loading, names, removal, crashes. They need root to
//! unpack layers.

#![expect(clippy::disallowed_methods, reason = "never simulated")]

#[cfg(test)]
mod archives;
#[cfg(test)]
mod budget;
#[cfg(test)]
mod load;
#[cfg(test)]
mod registry;
#[cfg(test)]
mod save;
#[cfg(test)]
mod store;
