//! A table in the form that requests look things up in.

mod certificate;
mod compiler;
mod counters;
mod lookup;
mod names;
mod password_hashes;
pub(crate) mod path;
mod pool;
mod rate;
mod route;
mod users;

pub(crate) use compiler::{Compiler, versions_by_route};
pub(crate) use counters::RouteCounters;
pub(crate) use lookup::Routing;
pub use path::normal_prefix;
pub(crate) use pool::{Balancer, MILLION, Member, Task, TaskPreference, stable_hash};
pub(crate) use rate::subscriber;
pub use route::check_route;
pub(crate) use route::{ReadyAuth, ReadyRoute, RouteAction};
pub(crate) use users::Admission;
pub use users::check_users;
