//! Reads image archives, as written by `docker save` and OCI tools.

mod archived;
mod docker;
mod images;
mod oci;
mod spool;

pub(crate) use archived::{Archived, ArchivedLayer};
pub(crate) use images::images;
pub(crate) use spool::Spool;
