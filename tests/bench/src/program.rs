//! What every benchmark program does around its measures.

use std::path::Path;
use std::process::ExitCode;

use anyhow::Result;

use crate::interrupt::listen;
use crate::release::measure_in_sandbox;

/// A benchmark program.
#[derive(Debug)]
pub struct Program<'a> {
    pub name: &'a str,
    /// The `skep` to measure, if the command line names one.
    pub binary: Option<&'a Path>,
    /// The last line of a run that misses a bound. None if the measures print their own verdict.
    pub if_missed: Option<&'a str>,
}

impl Program<'_> {
    /// Runs the measures in the sandbox. They return whether all bounds hold. The exit code is 1 if not, and 2 after an error.
    pub fn run(&self, measures: impl FnOnce() -> Result<bool>) -> ExitCode {
        match self.prepare().and_then(|()| measures()) {
            Ok(true) => ExitCode::SUCCESS,
            Ok(false) => {
                if let Some(line) = self.if_missed {
                    eprintln!("{line}");
                }
                ExitCode::FAILURE
            }
            Err(error) => {
                eprintln!("{}: {error:#}", self.name);
                ExitCode::from(2)
            }
        }
    }

    fn prepare(&self) -> Result<()> {
        measure_in_sandbox(self.binary)?;
        listen()
    }
}
