//! The flags of `docker build` that scripts pass, and that say what happens around a build.

use std::path::PathBuf;

use clap::Args;
use skep_client::{Client, Failure};

use super::progress::Verbosity;
use super::push::Push;

#[derive(Debug, Default, Args)]
pub(super) struct DockerFlags {
    /// Platform to build for; it must be that of the node.
    #[arg(long, value_name = "OS/ARCHITECTURE")]
    pub(super) platform: Option<String>,
    /// Write the image's ID to this file.
    #[arg(long, value_name = "FILE")]
    iidfile: Option<PathBuf>,
    /// Push the image under each of its names.
    #[arg(long)]
    push: bool,
    /// Type of progress output; all but quiet and none print plain lines.
    #[arg(long, value_name = "TYPE", value_parser = ["auto", "plain", "tty", "quiet", "none"])]
    progress: Option<String>,
    /// Accepted for compatibility: the image is always stored on the node.
    #[arg(long, hide = true)]
    load: bool,
    /// Accepted for compatibility: intermediate containers are always removed.
    #[arg(long, hide = true, alias = "force-rm", num_args = 0..=1, require_equals = true, default_missing_value = "true", overrides_with = "rm")]
    rm: Option<bool>,
}

impl DockerFlags {
    pub(super) fn is_quiet(&self) -> bool {
        matches!(self.progress.as_deref(), Some("quiet" | "none"))
    }

    /// The first given flag that only makes sense for one image.
    pub(super) fn for_one_image(&self) -> Option<&'static str> {
        let given = [
            ("--platform", self.platform.is_some()),
            ("--iidfile", self.iidfile.is_some()),
            ("--push", self.push),
        ];
        given.into_iter().find_map(|(flag, given)| given.then_some(flag))
    }

    /// Does what comes after the build of the image with this id and these names.
    pub(super) async fn finish(
        &self,
        client: &Client,
        id: &str,
        names: &[String],
        shown: Verbosity,
    ) -> Result<(), Failure> {
        if let Some(path) = &self.iidfile {
            std::fs::write(path, id).map_err(|error| Failure::file(path, error))?;
        }
        if self.push && names.is_empty() {
            return Err(Failure::Invalid("--push needs a name for the image: add --tag".into()));
        }
        for name in names.iter().filter(|_| self.push) {
            Push::of(name, shown != Verbosity::All).run(client).await?;
        }
        Ok(())
    }
}
