//! `skep rename`.

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};

/// Rename a container.
#[derive(Debug, Args)]
pub struct Rename {
    /// Its name or id.
    container: String,
    /// The new name.
    name: String,
}

impl Rename {
    pub async fn run(self, client: &Client) -> Result<(), Failure> {
        let path = format!("/containers/{}/rename", Query::segment(&self.container));
        let query = Query::new(path).with("name", &self.name);
        client.post::<Nothing>(query.as_str(), &Nothing::Null).await?;
        Ok(())
    }
}
