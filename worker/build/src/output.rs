//! What a build tells while it runs.

use std::fmt::{self, Debug, Display, Formatter};

use skep_macros::boxed_async;

/// Receives the progress of a build, from several stages at once.
#[boxed_async]
pub trait Output: Send + Sync {
    /// Takes note of something. The step waits meanwhile, so a slow reader slows the build.
    async fn report(&self, progress: Progress<'_>);
}

/// Something that happened in a build. `id` is that of the [`BuildStep`].
#[derive(Debug, Clone, Copy)]
pub enum Progress<'a> {
    /// A step began.
    Started(&'a BuildStep),
    /// The result of an earlier build is used. [`Progress::Finished`] follows.
    Cached {
        /// The step.
        id: usize,
    },
    /// A command wrote a line, or the build host says how a pull goes.
    Line {
        /// The step.
        id: usize,
        /// Where it was written to.
        channel: Channel,
        /// The line, without its end.
        text: &'a str,
    },
    /// A step ended well. A step that failed is in the error of the build.
    Finished {
        /// The step.
        id: usize,
    },
    /// Something works, but is probably not meant so. It is in [`crate::Built`] as well.
    Warning(&'a str),
}

/// Where a command writes to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Channel {
    /// The standard output.
    Stdout,
    /// The standard error.
    Stderr,
}

/// One instruction of a stage. Its text form is such as `[build 2/5] RUN make`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BuildStep {
    /// A number that no other step of the build has.
    pub id: usize,
    /// The stage's name, or `stage-0` and so on. Empty if the file has only one stage, without a name.
    pub stage: String,
    /// The place in the stage, from 1. `FROM` is the first.
    pub number: usize,
    /// How many steps the stage has.
    pub total: usize,
    /// The instruction as written.
    pub text: String,
}

impl Display for BuildStep {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        let Self { stage, number, total, text, .. } = self;
        let space = if stage.is_empty() { "" } else { " " };
        write!(formatter, "[{stage}{space}{number}/{total}] {text}")
    }
}

/// The output of one step, for the build host to write to.
#[derive(Clone, Copy)]
pub struct StepOutput<'a> {
    output: &'a dyn Output,
    id: usize,
}

impl<'a> StepOutput<'a> {
    /// Writes for the step with this id.
    pub fn new(output: &'a dyn Output, id: usize) -> Self {
        Self { output, id }
    }

    /// Passes a line on, without its end. Waits until the reader has room for it.
    pub async fn line(&self, channel: Channel, text: &str) {
        self.output.report(Progress::Line { id: self.id, channel, text }).await;
    }
}

impl Debug for StepOutput<'_> {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("StepOutput").field("id", &self.id).finish_non_exhaustive()
    }
}
