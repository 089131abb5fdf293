//! The measures, one file for each. Each round measures Skep, then its peers.

mod checks;
mod cpu;
mod edit;
mod fresh;
mod hundred;
mod list;
mod pull;
mod rebuild;
mod run;
mod scale;
mod stream;
mod task;
mod unchanged;

pub(crate) use checks::checks;
pub(crate) use cpu::cpu;
pub(crate) use edit::edit;
pub(crate) use fresh::fresh;
pub(crate) use hundred::hundred;
pub(crate) use list::list;
pub(crate) use pull::pull;
pub(crate) use rebuild::rebuild;
pub(crate) use run::run;
pub(crate) use scale::scale;
pub(crate) use stream::stream;
pub(crate) use task::task;
pub(crate) use unchanged::unchanged;
