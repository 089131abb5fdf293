//! TCP segmentation offload on the TAP link. The kernel spends most of its time per packet, so both directions of the
//! link carry TCP in packets of up to 64 KiB. Between the nodes they travel as ordinary segments.

mod checksum;
mod header;
mod merge;
mod packet;
mod split;

#[cfg(test)]
mod offload_test;

pub(super) use checksum::checksum;
pub(super) use header::HEADER;
pub(super) use merge::Merger;
pub(super) use split::split;
