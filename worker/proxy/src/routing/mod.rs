//! A table in the form that requests look things up in.

mod certificate;
mod compiler;
mod lookup;
mod names;
pub(crate) mod path;
mod pool;
mod route;
mod tally;
mod users;

pub(crate) use compiler::{Compiler, versions_by_route};
pub(crate) use lookup::Routing;
pub use path::normal_prefix;
pub(crate) use pool::{Balancer, MILLION, Member, Task, Wish, stable_hash};
pub use route::check_route;
pub(crate) use route::{Deed, ReadyRoute};
pub(crate) use tally::Tally;
pub(crate) use users::Admission;
pub use users::check_users;
