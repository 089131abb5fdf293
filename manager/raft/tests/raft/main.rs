//! Tests through the crate's interface. They are one program, so that openraft's generic code is compiled once.

#[cfg(test)]
mod cluster;
#[cfg(test)]
mod damage;
#[cfg(test)]
mod disks;
#[cfg(test)]
mod lab;
#[cfg(test)]
mod large_state;
#[cfg(test)]
mod rekey;
