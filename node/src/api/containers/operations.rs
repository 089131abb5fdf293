//! The API's calls that rename, pause and look into containers, and make images of them.

use skep_api::{ContainerCalls, ContainerCommit, HostError, HostErrorKind, Processes};
use skep_engine::{LimitsUpdate, PROCESS_TITLES};
use skep_image::Commit;
use skep_macros::boxed_async;
use skep_model::ImageReference;
use skep_rest::{ContainerStats, HostConfig};
use tokio::net::TcpStream;

use super::inspect::refused;
use super::lifecycle::{known, through};
use super::settings::requested;
use super::stats;
use crate::api::images::store::{announce, refused as not_named};
use crate::state::node::Node;

#[boxed_async]
impl ContainerCalls for Node {
    async fn container_rename(&self, reference: &str, name: &str) -> Result<(), HostError> {
        let (containers, reference, name) = (known(self, reference)?, reference.to_owned(), name.to_owned());
        through(self, async move { containers.rename_standalone(&reference, &name).await }).await
    }

    async fn container_pause(&self, reference: &str, paused: bool) -> Result<(), HostError> {
        let (containers, reference) = (known(self, reference)?, reference.to_owned());
        through(self, async move { containers.pause(&reference, paused).await }).await
    }

    async fn container_processes(&self, reference: &str) -> Result<Processes, HostError> {
        let rows = known(self, reference)?.processes(reference).await.map_err(refused)?;
        Ok(Processes { titles: PROCESS_TITLES.map(str::to_owned).to_vec(), rows })
    }

    async fn container_connect(&self, reference: &str, port: u16) -> Result<TcpStream, HostError> {
        known(self, reference)?.connect_inside(reference, port).await.map_err(refused)
    }

    async fn container_update(&self, reference: &str, update: HostConfig) -> Result<(), HostError> {
        let containers = known(self, reference)?;
        let container = containers.find(reference).map_err(refused)?;
        let wanted = requested(&container.info).updated(&update);
        let (resources, shares, restart) =
            wanted.limits().map_err(|error| HostError::new(HostErrorKind::Invalid, error))?;
        let text = serde_json::to_string(&wanted).unwrap_or_default();
        let (update, id) =
            (LimitsUpdate { resources, shares, restart, requested: text }, container.info.id.clone());
        through(self, async move { containers.update_standalone(&id, update).await }).await
    }

    async fn container_stats(&self, reference: &str) -> Result<ContainerStats, HostError> {
        let (container, usage) = known(self, reference)?.usage(reference).await.map_err(refused)?;
        Ok(stats::stats(&container, usage, self.facts.memory_bytes, self.env.now()))
    }

    async fn container_commit(&self, commit: ContainerCommit) -> Result<String, HostError> {
        let containers = known(self, &commit.container)?;
        let name = commit
            .name
            .as_deref()
            .map(str::parse::<ImageReference>)
            .transpose()
            .map_err(|error| not_named(error.into()))?;
        let named = name.as_ref().map(ToString::to_string);
        let settings = Commit {
            changes: commit.changes,
            comment: commit.comment,
            author: commit.author,
            ..Commit::default()
        };
        let made =
            through(
                self,
                async move { containers.commit(&commit.container, settings, name, commit.pause).await },
            );
        let id = made.await?.to_string();
        announce(self, "commit", &id, named.as_deref());
        Ok(id)
    }
}
