//! What the loader needs from its caller: texts, variables and files.

use std::io;
use std::path::{Component, Path, PathBuf};

use skep_model::{Budget, decode};

use crate::interpolate::{Variables, metered};

/// One of the files that make up a stack.
#[derive(Clone, Copy, Debug)]
pub struct Source<'a> {
    /// The file's name in messages.
    pub shown: &'a str,
    /// The file's content.
    pub text: &'a str,
}

/// Which of Docker's two readers of these files to follow where they differ. docs/compose.md lists the differences.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Dialect {
    /// `docker stack deploy`.
    Stack,
    /// `docker compose`.
    Compose,
}

/// What the loader needs from its caller while it reads files.
#[derive(Clone, Copy)]
pub struct Caller<'a> {
    /// The name of the stack.
    pub project: &'a str,
    /// How the files are read.
    pub dialect: Dialect,
    /// The absolute directory that relative paths start from.
    pub base_dir: &'a Path,
    /// Looks up an environment variable.
    pub variable: Variables<'a>,
    /// Reads the start of a file, up to the given number of bytes.
    pub read: &'a dyn Fn(&Path, u64) -> io::Result<Vec<u8>>,
}

impl std::fmt::Debug for Caller<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.debug_struct("Caller").field("project", &self.project).finish_non_exhaustive()
    }
}

impl Caller<'_> {
    /// Does work with a caller whose variables and files draw on a budget each time they are read. Once it is
    /// exceeded, there are none.
    pub(crate) fn metered<T>(self, budget: &Budget, work: impl FnOnce(Caller<'_>) -> T) -> T {
        let read = |path: &Path, bytes_max: u64| {
            budget.check().map_err(io::Error::other)?;
            let bytes = (self.read)(path, bytes_max)?;
            budget.spend(1, bytes.len()).map_err(io::Error::other)?;
            Ok(bytes)
        };
        work(Caller { variable: &metered(self.variable, budget), read: &read, ..self })
    }

    /// Reads a text file of at most this size. The error's message names the file.
    pub(crate) fn text(&self, path: &str, bytes_max: u64) -> io::Result<String> {
        let bytes = (self.read)(Path::new(path), bytes_max + 1)
            .map_err(|error| io::Error::new(error.kind(), format!("cannot read {path}: {error}")))?;
        if bytes.len() as u64 > bytes_max {
            return Err(io::Error::other(format!("{path} has more than {} KiB", bytes_max / 1024)));
        }
        decode(bytes).map_err(|fault| io::Error::other(format!("{path}, {fault}")))
    }

    /// The full name in the swarm of something that belongs to the stack.
    pub(crate) fn full_name(&self, name: &str) -> String {
        format!("{}_{name}", self.project)
    }

    /// Makes a path absolute. `~` means the caller's home directory. As in Docker, only a path that starts from
    /// the file's directory is cleaned: others keep their last slash.
    pub(crate) fn absolute(&self, path: &str) -> String {
        if path.starts_with('/') {
            return path.to_owned();
        }
        let home = path.strip_prefix('~').filter(|rest| rest.is_empty() || rest.starts_with('/'));
        if let (Some(rest), Some(home)) = (home, (self.variable)("HOME")) {
            return format!("{home}{rest}");
        }
        let mut clean = PathBuf::new();
        for component in self.base_dir.join(path).components() {
            match component {
                Component::CurDir => {}
                Component::ParentDir => {
                    clean.pop();
                }
                other => clean.push(other),
            }
        }
        clean.to_string_lossy().into_owned()
    }
}
