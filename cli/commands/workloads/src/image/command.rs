//! The commands of `skep image`.

use clap::Subcommand;
use skep_client::Client;
use skep_terminal::Running;

use super::{build, history, import, inspect, load, ls, prune, pull, push, rm, save, tag};

#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Command {
    /// Build an image from a Dockerfile, or the images of a compose file.
    Build(Box<build::Build>),
    /// Show the steps that built an image, newest first.
    History(history::History),
    /// Create an image from a tar archive of a root file system.
    Import(import::Import),
    /// Display detailed information on one or more images.
    Inspect(inspect::Inspect),
    /// Load images from a tar archive or standard input.
    Load(load::Load),
    /// List images.
    #[command(alias = "list")]
    Ls(ls::Ls),
    /// Download an image from a registry.
    Pull(pull::Pull),
    /// Upload an image to a registry.
    Push(push::Push),
    /// Remove unused images.
    Prune(prune::Prune),
    /// Remove one or more images.
    #[command(alias = "remove")]
    Rm(rm::Rm),
    /// Save one or more images to a tar archive, or to standard output.
    Save(save::Save),
    /// Tag an image with another name.
    Tag(tag::Tag),
}

impl Command {
    pub fn run(self, client: &Client) -> Running<'_> {
        Box::pin(async move {
            match self {
                Self::Build(build) => build.run(client).await,
                Self::History(history) => history.run(client).await,
                Self::Import(import) => import.run(client).await,
                Self::Inspect(inspect) => inspect.run(client).await,
                Self::Load(load) => load.run(client).await,
                Self::Ls(ls) => ls.run(client).await,
                Self::Pull(pull) => pull.run(client).await,
                Self::Push(push) => push.run(client).await,
                Self::Prune(prune) => prune.run(client).await,
                Self::Rm(rm) => rm.run(client).await,
                Self::Save(save) => save.run(client).await,
                Self::Tag(tag) => tag.run(client).await,
            }
        })
    }
}
