//! Log files of containers: the CRI line format, a writer that rotates files by size, and a reader across all
//! files.

mod files;
mod line;
mod reader;
mod splitter;
mod writer;

pub use files::{numbered, serial};
pub use line::{HEADER_BYTES, LogLine, Stream, write_line};
pub use reader::{LogOptions, LogReader, Position};
pub use splitter::{PART_MAX, Splitter};
pub(crate) use writer::LogWriter;
