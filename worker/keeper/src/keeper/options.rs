//! Command line options of the keeper.

use std::path::PathBuf;

use crate::{Error, Result};

/// Options of the keeper.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// Path of its socket; `<socket>.lock` beside it prevents a second keeper.
    pub socket: PathBuf,
    /// File for its process id, if wanted.
    pub pid_file: Option<PathBuf>,
    /// Directories of control groups that only this keeper uses. At its start everything in them is killed and
    /// removed: it was left by a killed keeper.
    pub cgroup_parents: Vec<String>,
}

impl Options {
    /// Reads `--socket PATH [--pid-file PATH] [--cgroup-parent PATH]...`.
    ///
    /// # Errors
    /// If an argument is wrong or missing; names it.
    pub fn from_args(args: &[String]) -> Result<Self> {
        let wrong = |message: String| Error::Protocol(message);
        let mut options = Self { socket: PathBuf::new(), pid_file: None, cgroup_parents: Vec::new() };
        let mut args = args.iter();
        while let Some(name) = args.next() {
            let value = args.next().ok_or_else(|| wrong(format!("argument {name} needs a value")))?;
            match name.as_str() {
                "--socket" => options.socket = value.into(),
                "--pid-file" => options.pid_file = Some(value.into()),
                "--cgroup-parent" => options.cgroup_parents.push(value.clone()),
                _ => return Err(wrong(format!("unknown argument {name}"))),
            }
        }
        if options.socket.as_os_str().is_empty() {
            return Err(wrong("argument --socket is missing".into()));
        }
        Ok(options)
    }

    /// These options as arguments that [`Options::from_args`] reads.
    #[must_use]
    pub fn to_args(&self) -> Vec<std::ffi::OsString> {
        let mut args = vec!["--socket".into(), self.socket.clone().into_os_string()];
        if let Some(path) = &self.pid_file {
            args.extend(["--pid-file".into(), path.clone().into_os_string()]);
        }
        for parent in &self.cgroup_parents {
            args.extend(["--cgroup-parent".into(), parent.into()]);
        }
        args
    }
}
