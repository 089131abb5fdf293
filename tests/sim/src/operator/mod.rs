//! The random operator: gives any command at any time, and keeps a ledger of what its services have written.
//!
//! ```text
//! writes.rs     the writes of the API, and why some are not drawn
//! script.rs     draws the commands of a run, and gives them
//! list.rs       the commands of a run as text, to repeat them; choices.rs: the details of one
//! file.rs       the stack file that the operator edits
//! commands.rs   what each command does; data.rs: those about volumes and hosts
//! console.rs    sends intents, and checks their dry runs, refusals and consents
//! ledger.rs     the promises of the manual; places.rs: those about directories and anonymous volumes
//! shop/         a second stack, whose releases may fail, with its own commands and ledger
//! listing.rs    logs where the volumes are
//! overlaps.rs   which commands met
//! shrink.rs     leaves out the commands that a failure does not need
//! ```

mod choices;
mod commands;
mod console;
mod data;
mod file;
mod ledger;
mod list;
mod listing;
mod overlaps;
mod places;
mod script;
mod shop;
mod shrink;
mod writes;

pub(crate) use console::Console;
pub(crate) use file::first_name;
pub(crate) use list::CommandList;
pub(crate) use overlaps::Overlaps;
pub(crate) use script::{Desk, operate};
pub(crate) use shrink::shrink;
