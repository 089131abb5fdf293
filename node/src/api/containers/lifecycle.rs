//! The API's calls that create, start, change, stop and remove containers.

use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use skep_api::{HostError, HostErrorKind, LifecycleHost};
use skep_engine::LimitsUpdate;
use skep_macros::boxed_async;
use skep_model::{StandaloneSpec, WaitCondition};
use skep_rest::HostConfig;

use super::settings::requested;
use crate::api::engine::{EngineAccess, refused};

/// Changes the containers of this node.
#[derive(Debug)]
pub(crate) struct NodeLifecycle {
    pub(crate) engine: EngineAccess,
}

#[boxed_async]
impl LifecycleHost for NodeLifecycle {
    async fn container_create(&self, name: Option<&str>, spec: &StandaloneSpec) -> Result<String, HostError> {
        let (containers, name, spec) =
            (Arc::clone(&self.engine.started().await?.containers), name.map(str::to_owned), spec.clone());
        self.engine.detached(async move { containers.standalone.create(name.as_deref(), &spec).await }).await
    }

    async fn container_start(&self, reference: &str) -> Result<bool, HostError> {
        let (containers, attachments, reference) = (
            Arc::clone(&self.engine.started().await?.containers),
            self.engine.attachments(),
            reference.to_owned(),
        );
        self.engine
            .detached(async move { containers.standalone.start(&reference, &*attachments).await })
            .await
    }

    async fn container_stop(
        &self,
        reference: &str,
        grace: Option<Duration>,
        signal: Option<&str>,
    ) -> Result<bool, HostError> {
        let (containers, reference) = (self.engine.containers(reference)?, reference.to_owned());
        let signal = signal.map(str::to_owned);
        self.engine
            .detached(async move { containers.standalone.stop(&reference, grace, signal.as_deref()).await })
            .await
    }

    async fn container_restart(
        &self,
        reference: &str,
        grace: Option<Duration>,
        signal: Option<&str>,
    ) -> Result<(), HostError> {
        let (containers, attachments, reference) =
            (self.engine.containers(reference)?, self.engine.attachments(), reference.to_owned());
        let signal = signal.map(str::to_owned);
        let restarted = async move {
            containers.standalone.restart(&reference, (grace, signal.as_deref()), &*attachments).await
        };
        self.engine.detached(restarted).await
    }

    async fn container_kill(&self, reference: &str, signal: &str) -> Result<(), HostError> {
        self.engine.containers(reference)?.standalone.kill(reference, signal).await.map_err(refused)
    }

    fn container_wait(
        &self,
        reference: &str,
        condition: WaitCondition,
    ) -> Result<BoxFuture<'static, i32>, HostError> {
        Ok(self.engine.containers(reference)?.standalone.wait(reference, condition).map_err(refused)?.boxed())
    }

    async fn container_pause(&self, reference: &str, paused: bool) -> Result<(), HostError> {
        let (containers, reference) = (self.engine.containers(reference)?, reference.to_owned());
        self.engine.detached(async move { containers.processes.pause(&reference, paused).await }).await
    }

    async fn container_rename(&self, reference: &str, name: &str) -> Result<(), HostError> {
        let (containers, reference, name) =
            (self.engine.containers(reference)?, reference.to_owned(), name.to_owned());
        self.engine.detached(async move { containers.standalone.rename(&reference, &name).await }).await
    }

    async fn container_update(&self, reference: &str, update: HostConfig) -> Result<(), HostError> {
        let containers = self.engine.containers(reference)?;
        let container = containers.store.find(reference).map_err(refused)?;
        let wanted = requested(&container.info).updated(&update);
        let (resources, shares, restart) =
            wanted.limits().map_err(|error| HostError::new(HostErrorKind::Invalid, error))?;
        let text = serde_json::to_string(&wanted).unwrap_or_default();
        let (update, id) =
            (LimitsUpdate { resources, shares, restart, requested: text }, container.info.id.clone());
        self.engine.detached(async move { containers.standalone.update(&id, update).await }).await
    }

    async fn container_remove(&self, reference: &str, force: bool, volumes: bool) -> Result<(), HostError> {
        let (containers, reference) = (self.engine.containers(reference)?, reference.to_owned());
        self.engine
            .detached(async move { containers.standalone.remove(&reference, force, volumes).await })
            .await
    }

    async fn containers_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
        let Some(engine) = self.engine.running() else { return Ok((Vec::new(), 0)) };
        engine
            .containers
            .standalone
            .prune(|container| wanted.contains(&container.info.id))
            .await
            .map_err(refused)
    }
}
