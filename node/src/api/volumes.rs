//! The API's calls for volumes.

use std::collections::BTreeSet;

use skep_api::{HostError, HostErrorKind};
use skep_engine::Engine;
use skep_model::{SlotPath, Timestamp};
use skep_rest::{Volume, VolumeCreate, VolumeOwner, rfc3339};

use super::containers::inspect::refused;
use super::containers::lifecycle::{engine, through};
use crate::member::running::Member;
use crate::state::node::Node;

/// All volumes, each with whether a container uses it. The engine is started for them if it has to be.
pub(crate) async fn all(node: &Node) -> Vec<(Volume, bool)> {
    if !node.has_files("volumes") {
        return Vec::new();
    }
    let Ok(engine) = engine(node).await else { return Vec::new() };
    let with_use = |volume: skep_engine::Volume| {
        let used = !engine.volumes.users(&volume.name).is_empty();
        (shown(&engine, volume), used)
    };
    engine.volumes.all().into_iter().map(with_use).collect()
}

/// The volumes of this node that services need, running or not.
pub(crate) async fn needed(node: &Node) -> Result<BTreeSet<String>, HostError> {
    let Some(contacts) = node.member(Member::contacts) else { return Ok(BTreeSet::new()) };
    let needed = skep_manager::needed(&contacts).await.map_err(|error| {
        HostError::new(
            HostErrorKind::Unavailable,
            format!("no manager can say which volumes services need, so none is removed: {error}"),
        )
    })?;
    Ok(needed.volumes.into_iter().collect())
}

/// Creates a volume.
pub(crate) async fn create(node: &Node, request: VolumeCreate) -> Result<Volume, HostError> {
    let engine = engine(node).await?;
    let VolumeCreate { name, labels, driver_opts, owner, .. } = request;
    through(node, async move {
        let (labels, options) = (labels.unwrap_or_default(), driver_opts.unwrap_or_default());
        let volume = engine.volumes.create(&name, labels, options).await?;
        if let Some(VolumeOwner { service, slot, target }) = owner {
            engine.volumes.give_to(&name, SlotPath { service, slot, target }).await?;
        }
        Ok(shown(&engine, volume))
    })
    .await
}

/// Removes a volume.
pub(crate) async fn remove(node: &Node, name: &str, force: bool) -> Result<(), HostError> {
    let (engine, name) = (engine(node).await?, name.to_owned());
    through(node, async move { engine.volumes.remove(&name, force).await }).await
}

pub(crate) async fn rename(node: &Node, name: &str, new: &str) -> Result<(), HostError> {
    let (engine, name, new) = (engine(node).await?, name.to_owned(), new.to_owned());
    through(node, async move { engine.volumes.rename(&name, &new).await }).await
}

/// Removes those of these volumes that no container uses.
pub(crate) async fn prune(node: &Node, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
    let Some(engine) = node.engine() else { return Ok((Vec::new(), 0)) };
    engine.volumes.prune(|volume| wanted.contains(&volume.name)).await.map_err(refused)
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
