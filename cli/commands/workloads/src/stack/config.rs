//! `skep stack config`.

use std::path::PathBuf;

use clap::Args;
use skep_client::Failure;
use skep_terminal::output;

use super::{ComposeFile, ProjectFlags};

/// Print stack files as one file, after merging them and filling in variables. Without -c, print what `skep up` would
/// deploy.
#[derive(Debug, Args)]
pub struct Config {
    /// Stack file to read as `skep stack deploy` does, or - for standard input. Can be repeated.
    #[arg(short, long, value_name = "FILE", conflicts_with_all = ["ProjectFlags", "file"])]
    compose_file: Vec<PathBuf>,
    /// Do not replace variables with their values.
    #[arg(long)]
    skip_interpolation: bool,
    #[command(flatten)]
    project: ProjectFlags,
    /// Compose file, or a directory that contains one, as for `skep up`.
    #[arg(conflicts_with = "files")]
    file: Option<PathBuf>,
}

impl Config {
    pub(crate) fn run(&self) -> Result<(), Failure> {
        let (file, name) = if self.compose_file.is_empty() {
            let project = self.project.open(self.file.as_deref())?;
            (project.file, project.name)
        } else {
            let file = ComposeFile::read_all(&self.compose_file)?;
            let name = file.plain_name().unwrap_or_else(|| "stack".to_owned());
            (file, name)
        };
        output::raw(file.config(&name, self.skip_interpolation)?.as_bytes())
    }
}
