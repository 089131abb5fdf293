//! `skep rm`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_terminal::each;
use skep_terminal::output;

/// Remove containers.
#[derive(Debug, Args)]
pub struct Rm {
    /// Force the removal of a running container (uses SIGKILL).
    #[arg(short, long)]
    force: bool,
    /// Remove anonymous volumes associated with the container.
    #[arg(short, long)]
    volumes: bool,
    /// Names or ids.
    #[arg(required = true)]
    containers: Vec<String>,
}

impl Rm {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        each(&self.containers, async |name| {
            let path = format!("/containers/{}", Query::segment(name));
            let query = Query::new(path).with_flag("force", self.force).with_flag("v", self.volumes);
            match client.delete::<Nothing>(query.as_str()).await {
                // As in Docker, this is no failure, because the container is gone.
                Err(failure) if failure.is_not_found() && self.force => {
                    output::failure(&failure);
                    Ok(())
                }
                Err(failure) => Err(failure),
                Ok(_) => output::line(name),
            }
        })
        .await
    }
}
