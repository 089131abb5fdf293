//! `skep cp`.

use clap::Args;
use skep_client::{Client, Failure};
use skep_model::units::decimal_size;
use skep_terminal::output;

use super::copy::Copy;
use super::holder::RemoteKind;
use super::side::CopyLocation;
use crate::project_names::service_here;

/// Copy files between a container and this machine.
#[derive(Debug, Args)]
pub struct Cp {
    #[command(flatten)]
    flags: CopyFlags,
    /// What to copy: CONTAINER:PATH, a local path, or '-' for a tar archive on standard input.
    source: String,
    /// Where to: CONTAINER:PATH, a local path, or '-' for a tar archive on standard output.
    destination: String,
}

// The options of `skep cp` and `skep service cp`.
#[derive(Debug, Args)]
pub struct CopyFlags {
    /// Archive mode (copy all uid/gid information).
    #[arg(short, long)]
    archive: bool,
    /// Always follow a symbolic link in the source path.
    #[arg(short = 'L', long)]
    follow_link: bool,
    /// Suppress progress output.
    #[arg(short, long)]
    quiet: bool,
}

impl Cp {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let (mut sides, mut kind) = ([self.source, self.destination], RemoteKind::Container);
        for side in &mut sides {
            if let CopyLocation::Container { name, path } = CopyLocation::of(side)
                && let Some(service) = Box::pin(service_here(client, &name)).await
            {
                (*side, kind) = (format!("{}:{path}", service.full), RemoteKind::Task);
            }
        }
        self.flags.run(client, kind, &sides[0], &sides[1]).await
    }
}

impl CopyFlags {
    /// Copies between this machine and the container or task that one of the arguments names.
    pub(crate) async fn run(
        &self,
        client: &Client,
        holder: RemoteKind,
        source: &str,
        destination: &str,
    ) -> Result<(), Failure> {
        let (noun, command, placeholder) = holder.words();
        let copy = Copy { client, holder, owners: self.archive, follows: self.follow_link };
        let bytes = match (CopyLocation::of(source), CopyLocation::of(destination)) {
            (CopyLocation::Container { name, path }, CopyLocation::Stream) => {
                return copy.stream_out(&name, &path).await;
            }
            (CopyLocation::Stream, CopyLocation::Container { name, path }) => {
                return copy.stream_in(&name, &path).await;
            }
            (CopyLocation::Container { name, path }, CopyLocation::Local(local)) => {
                copy.local_out(&name, &path, &local).await?
            }
            (CopyLocation::Local(local), CopyLocation::Container { name, path }) => {
                copy.local_in(&local, &name, &path).await?
            }
            (CopyLocation::Container { .. }, CopyLocation::Container { .. }) => {
                let text = format!(
                    "copying between {noun}s is not supported: copy to this machine first, or use a pipe: \
                     {command} A:PATH - | {command} - B:PATH"
                );
                return Err(Failure::Invalid(text));
            }
            _ => {
                let text = format!("must specify at least one {noun} source: write {placeholder}:PATH");
                return Err(Failure::Invalid(text));
            }
        };
        if !self.quiet {
            output::warning(&format!("Successfully copied {} to {destination}", decimal_size(bytes)));
        }
        Ok(())
    }
}
