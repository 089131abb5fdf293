//! The API's calls for volumes.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use skep_api::{HostError, HostErrorKind, VolumeHost};
use skep_engine::Engine;
use skep_macros::boxed_async;
use skep_model::{SlotPath, Timestamp};
use skep_node_base::member::running::Member;
use skep_node_base::state::local::LocalState;
use skep_rest::{Volume, VolumeCreate, VolumeOwner, rfc3339};

use super::engine::{EngineAccess, refused};

/// The volumes of this node.
#[derive(Debug)]
pub(crate) struct NodeVolumes {
    pub(crate) engine: EngineAccess,
    pub(crate) state: Arc<LocalState>,
}

#[boxed_async]
impl VolumeHost for NodeVolumes {
    /// All volumes, each with whether a container uses it. The engine is started for them if it has to be.
    async fn volumes(&self) -> Vec<(Volume, bool)> {
        if !self.engine.has_files("volumes") {
            return Vec::new();
        }
        let Ok(engine) = self.engine.started().await else { return Vec::new() };
        let with_use = |volume: skep_engine::Volume| {
            let used = !engine.volumes.users(&volume.name).is_empty();
            (shown(&engine, volume), used)
        };
        engine.volumes.all().into_iter().map(with_use).collect()
    }

    async fn directories_reached_by(&self, paths: Vec<PathBuf>) -> Vec<(PathBuf, String)> {
        let Some(engine) = self.engine.running() else { return Vec::new() };
        skep_runtime::spawn_blocking(move || engine.volumes.directories_reached_by(&paths))
            .await
            .unwrap_or_default()
    }

    async fn volume_create(&self, request: VolumeCreate) -> Result<Volume, HostError> {
        let engine = self.engine.started().await?;
        let VolumeCreate { name, labels, driver_opts, owner, .. } = request;
        self.engine
            .detached(async move {
                let (labels, options) = (labels.unwrap_or_default(), driver_opts.unwrap_or_default());
                let volume = engine.volumes.create(&name, labels, options).await?;
                if let Some(VolumeOwner { service, slot, target }) = owner {
                    engine.volumes.give_to(&name, SlotPath { service, slot, target }).await?;
                }
                Ok(shown(&engine, volume))
            })
            .await
    }

    async fn volume_remove(&self, name: &str, force: bool) -> Result<(), HostError> {
        let (engine, name) = (self.engine.started().await?, name.to_owned());
        self.engine.detached(async move { engine.volumes.remove(&name, force).await }).await
    }

    async fn volume_rename(&self, name: &str, new: &str) -> Result<(), HostError> {
        let (engine, name, new) = (self.engine.started().await?, name.to_owned(), new.to_owned());
        self.engine.detached(async move { engine.volumes.rename(&name, &new).await }).await
    }

    async fn volumes_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
        let Some(engine) = self.engine.running() else { return Ok((Vec::new(), 0)) };
        engine.volumes.prune(|volume| wanted.contains(&volume.name)).await.map_err(refused)
    }

    async fn volumes_needed(&self) -> Result<BTreeSet<String>, HostError> {
        Ok(needed(self.state.member(Member::contacts)).await?.volumes.into_iter().collect())
    }

    async fn volume_has_service(&self, name: &str) -> Result<bool, HostError> {
        Ok(needed(self.state.member(Member::contacts)).await?.data_volumes.iter().any(|own| own == name))
    }
}

/// Asks the managers, if the node is in a swarm.
async fn needed(contacts: Option<skep_manager::Contacts>) -> Result<skep_manager::Needed, HostError> {
    let Some(contacts) = contacts else { return Ok(skep_manager::Needed::default()) };
    skep_manager::needed(&contacts).await.map_err(|error| {
        HostError::new(
            HostErrorKind::Unavailable,
            format!("no manager can say which volumes services need, so none is removed: {error}"),
        )
    })
}

fn shown(engine: &Engine, volume: skep_engine::Volume) -> Volume {
    let some = |labels: skep_model::Labels| (!labels.is_empty()).then_some(labels);
    Volume {
        mountpoint: engine.volumes.path(&volume.name).display().to_string(),
        name: volume.name,
        driver: "local".into(),
        created_at: rfc3339(Timestamp::from_nanos(volume.created_ns)),
        labels: some(volume.labels),
        scope: "local".into(),
        options: some(volume.options),
        usage_data: None,
    }
}
