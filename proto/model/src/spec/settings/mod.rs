//! The table of a service's settings. Error messages, `stack import`, plans, data formats, grants and redaction all read it.
//!
//! ```text
//! table.rs      one row for each field of a spec
//! row.rs        what a row says, and how to find one
//! expand.rs     the macro that turns rows into code
//! grants.rs     which values need a grant
//! redaction.rs  how sensitive values are hidden
//! queries.rs    what the table says about one spec
//! ```

mod expand;
mod grants;
mod queries;
mod redaction;
mod row;
mod table;

pub use grants::DAILY_BACKUPS_MIN;
pub use redaction::HIDDEN;
pub use row::{Compound, JsonField, SettingRow};
pub use table::{HOST_SETTINGS, SERVICE_SETTINGS};
