//! What the fake node answers about volumes.

use std::collections::BTreeSet;
use std::path::PathBuf;

use skep_macros::boxed_async;
use skep_rest::{Volume, VolumeCreate};

use super::node::FakeHost;
use crate::host::error::{HostError, HostErrorKind};
use crate::host::volumes::VolumeHost;

#[boxed_async]
impl VolumeHost for FakeHost {
    async fn volumes(&self) -> Vec<(Volume, bool)> {
        self.node().volumes.clone()
    }

    async fn directories_reached_by(&self, _paths: Vec<PathBuf>) -> Vec<(PathBuf, String)> {
        Vec::new()
    }

    async fn volume_create(&self, request: VolumeCreate) -> Result<Volume, HostError> {
        let VolumeCreate { name, labels, driver_opts: options, .. } = request;
        let volume = Volume { name, labels, options, driver: "local".into(), ..Volume::default() };
        self.node().volumes.push((volume.clone(), false));
        Ok(volume)
    }

    async fn volume_remove(&self, name: &str, force: bool) -> Result<(), HostError> {
        let mut node = self.node();
        let found = node.volumes.iter().position(|(volume, _)| volume.name == name);
        match found.map(|at| node.volumes.remove(at)) {
            Some(removed) if removed.1 => {
                node.volumes.push(removed);
                let text = format!("remove {name}: volume is in use - [c1]");
                Err(HostError::new(HostErrorKind::Conflict, text))
            }
            None if !force => {
                Err(HostError::new(HostErrorKind::NotFound, format!("get {name}: no such volume")))
            }
            _ => Ok(()),
        }
    }

    async fn volume_rename(&self, name: &str, new: &str) -> Result<(), HostError> {
        self.node().volumes.iter_mut().filter(|it| it.0.name == name).for_each(|it| it.0.name = new.into());
        Ok(())
    }

    async fn volumes_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
        self.node().volumes.retain(|(volume, _)| !wanted.contains(&volume.name));
        Ok((wanted, 5))
    }

    async fn volumes_needed(&self) -> Result<BTreeSet<String>, HostError> {
        Ok(BTreeSet::new())
    }

    async fn volume_has_service(&self, _name: &str) -> Result<bool, HostError> {
        Ok(false)
    }
}
