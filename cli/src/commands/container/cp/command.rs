//! `skep cp`.

use clap::Args;

use super::copy::Copy;
use super::side::Side;
use crate::client::Client;
use crate::failure::Failure;
use crate::output::{self, decimal_size};

/// Copy files between a container and this machine.
#[derive(Debug, Args)]
pub(crate) struct Cp {
    /// Archive mode (copy all uid/gid information).
    #[arg(short, long)]
    archive: bool,
    /// Always follow a symbolic link in the source path.
    #[arg(short = 'L', long)]
    follow_link: bool,
    /// Suppress progress output.
    #[arg(short, long)]
    quiet: bool,
    /// What to copy: CONTAINER:PATH, a local path, or '-' for a tar archive on standard input.
    source: String,
    /// Where to: CONTAINER:PATH, a local path, or '-' for a tar archive on standard output.
    destination: String,
}

impl Cp {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let copy = Copy { client, owners: self.archive, follows: self.follow_link };
        let bytes = match (Side::of(&self.source), Side::of(&self.destination)) {
            (Side::Container { name, path }, Side::Stream) => {
                return copy.stream_out(&name, &path).await;
            }
            (Side::Stream, Side::Container { name, path }) => {
                return copy.stream_in(&name, &path).await;
            }
            (Side::Container { name, path }, Side::Local(local)) => {
                copy.local_out(&name, &path, &local).await?
            }
            (Side::Local(local), Side::Container { name, path }) => {
                copy.local_in(&local, &name, &path).await?
            }
            (Side::Container { .. }, Side::Container { .. }) => {
                let text = "copying between containers is not supported: copy to this machine first, or use a pipe: \
                            skep cp A:PATH - | skep cp - B:PATH";
                return Err(Failure::Invalid(text.into()));
            }
            _ => {
                let text = "must specify at least one container source: write CONTAINER:PATH";
                return Err(Failure::Invalid(text.into()));
            }
        };
        if !self.quiet {
            output::warning(&format!("Successfully copied {} to {}", decimal_size(bytes), self.destination));
        }
        Ok(())
    }
}
