//! Why a build failed.

use std::io;
use std::path::{Path, PathBuf};

use skep_dockerfile::{ExpandError, Position, Problem};
use skep_model::OverBudget;

/// Why a build failed.
#[derive(Debug, thiserror::Error)]
pub enum BuildError {
    /// A file can't be read: it is written wrongly.
    #[error("{}", list(file, problems))]
    Text {
        /// `Dockerfile` or `.dockerignore`.
        file: &'static str,
        /// What is wrong, in the order of the file.
        problems: Vec<Problem>,
    },
    /// An instruction failed.
    #[error("Dockerfile:{}:{}: {text}: {source}", at.line, at.column)]
    Step {
        /// Where it stands.
        at: Position,
        /// The instruction as written.
        text: String,
        /// Why it failed.
        source: Box<BuildError>,
    },
    /// A command ended with this code.
    #[error("the command failed with exit code {0}")]
    Exit(i32),
    /// The same, after the kernel has killed one of its processes.
    #[error(
        "the command ran out of memory, and failed with exit code {0}: let it run fewer jobs at once, or build on a larger host"
    )]
    OutOfMemory(i32),
    /// The request or an instruction asks for something that can't be done. The text says what to do.
    #[error("{0}")]
    Refused(String),
    /// Variables, port ranges and inherited settings add up to too much.
    #[error("the build {0}")]
    OverBudget(#[from] OverBudget),
    /// A file of this machine can't be used.
    #[error("can't {action} {}: {source}", path.display())]
    File {
        /// What was tried: `read`, `write` and so on.
        action: &'static str,
        /// The file.
        path: PathBuf,
        /// What the system says.
        source: io::Error,
    },
    /// The build host failed. Its own message counts.
    #[error(transparent)]
    BuildHost(Box<dyn std::error::Error + Send + Sync>),
}

impl BuildError {
    /// Something that the build host could not do. Takes a text or an error.
    pub fn build_host(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        Self::BuildHost(error.into())
    }

    /// The exit code of the command that made the build fail.
    pub fn exit_code(&self) -> Option<i32> {
        match self {
            Self::Exit(code) | Self::OutOfMemory(code) => Some(*code),
            Self::Step { source, .. } => source.exit_code(),
            _ => None,
        }
    }

    /// Makes an error of what the system said about a file.
    pub(crate) fn file(action: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::File { action, path, source }
    }

    /// Whether the reader of a pipe was gone.
    pub(crate) fn is_broken_pipe(&self) -> bool {
        matches!(self, Self::File { source, .. } if source.kind() == io::ErrorKind::BrokenPipe)
    }

    /// Says where an instruction stands, unless that is known.
    pub(crate) fn at(self, at: Position, text: &str) -> Self {
        match self {
            Self::Step { .. } | Self::Text { .. } => self,
            source => Self::Step { at, text: text.to_owned(), source: Box::new(source) },
        }
    }
}

impl From<ExpandError> for BuildError {
    fn from(error: ExpandError) -> Self {
        Self::Refused(error.message)
    }
}

fn list(file: &str, problems: &[Problem]) -> String {
    let line = |problem: &Problem| format!("{file}:{}:{}: {}", problem.line, problem.column, problem.message);
    problems.iter().map(line).collect::<Vec<_>>().join("\n")
}
