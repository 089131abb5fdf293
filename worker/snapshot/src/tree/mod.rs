//! What mirrors and replicas share: listings of trees, their differences, and the changes to a copy.

mod arrange;
mod attributes;
pub(crate) mod content;
mod flush;
mod listing;
mod navigator;
mod plan;
mod pool;
mod scan;
mod source;
mod stamp;

pub(crate) use arrange::arrange;
pub(crate) use attributes::Attributes;
pub(crate) use flush::Flush;
pub use listing::Roots;
pub(crate) use listing::{Directory, Listing, Node, NodeKind};
pub(crate) use navigator::Navigator;
pub(crate) use plan::{Changes, UpdatePlan};
pub(crate) use pool::Pool;
pub(crate) use scan::scan;
pub(crate) use source::SourceFiles;
pub(crate) use stamp::{Writers, mount_epoch};
