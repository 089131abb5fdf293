//! Image commands that also work without the word `image`, as in Docker: `skep pull`, `skep images` and
//! others.

use clap::Subcommand;
use skep_client::{Client, Failure};

use super::{build, history, import, load, ls, pull, push, rm, save, tag};
use crate::{login, logout};

/// Image commands without the word `image`, and the commands for registry logins.
#[derive(Debug, Subcommand)]
#[command(defer = true)]
pub enum Shortcut {
    /// Build an image from a Dockerfile, or the images of a compose file.
    Build(Box<build::Build>),
    /// Download an image from a registry, or the images of a compose file.
    Pull(pull::Pull),
    /// Upload an image to a registry.
    Push(push::Push),
    /// List images.
    Images(ls::Ls),
    /// Load images from a tar archive or standard input.
    Load(load::Load),
    /// Create an image from a tar archive of a root file system.
    Import(import::Import),
    /// Remove images.
    Rmi(rm::Rm),
    /// Save images to a tar archive, or to standard output.
    Save(save::Save),
    /// Show the steps that built an image, newest first.
    History(history::History),
    /// Tag an image with another name.
    Tag(tag::Tag),
    /// Log in to a registry.
    Login(login::Login),
    /// Log out from a registry.
    Logout(logout::Logout),
}

impl Shortcut {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        match self {
            Self::Build(build) => build.run(client).await,
            Self::Pull(pull) => pull.run_anywhere(client).await,
            Self::Push(push) => push.run(client).await,
            Self::Images(ls) => ls.run(client).await,
            Self::Load(load) => load.run(client).await,
            Self::Import(import) => import.run(client).await,
            Self::Rmi(rm) => rm.run(client).await,
            Self::Save(save) => save.run(client).await,
            Self::History(history) => history.run(client).await,
            Self::Tag(tag) => tag.run(client).await,
            Self::Login(login) => login.run(client).await,
            Self::Logout(logout) => logout.run(),
        }
    }
}
