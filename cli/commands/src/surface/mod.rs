//! Tests that everything that programs rely on still exists, as listed for earlier releases in `surface.txt`:
//! commands and flags, API calls and parameters, JSON fields, configuration keys, table headers and fields,
//! and exit codes.
//!
//! ```text
//! record.rs    the comparison, and how the file is written
//! commands.rs  commands and flags, from clap
//! sources.rs   API calls, tables and exit codes, from the source code
//! fields.rs    JSON fields and configuration keys, from the source code
//! ```

mod commands;
mod daemon_document_test;
mod fields;
mod record;
mod sources;

use record::Surface;
