//! The arguments IMAGE and COMMAND. Everything after the image belongs to the container, also what looks like an
//! option of ours.

use clap::Args;

/// What a new container runs.
#[derive(Clone, Debug, Args)]
pub(crate) struct Program {
    /// The image, and the command to run in the container with its arguments. Options must come before the
    /// image.
    // As two arguments, clap would read options between them.
    #[arg(required = true, num_args = 1.., trailing_var_arg = true, value_names = ["IMAGE", "COMMAND"])]
    words: Vec<String>,
}

impl Program {
    pub(crate) fn image(&self) -> &str {
        self.words.first().map_or("", String::as_str)
    }

    /// The command with its arguments; empty for the image's own.
    pub(crate) fn command(&self) -> &[String] {
        self.words.get(1..).unwrap_or_default()
    }
}
