//! Log files of containers: the CRI line format, a writer that rotates files by size, and a reader across all
//! files.

mod files;
mod line;
mod reader;
mod splitter;
mod writer;

pub use line::{LogLine, Stream};
pub use reader::{LogOptions, LogReader, Position};
pub use splitter::Splitter;
pub(crate) use writer::LogWriter;
