//! Implements the API's `Host` interface for this node. Each method hands the work to the module for its
//! subject.

use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use skep_api::{Console, DaemonFacts, Download, Host, HostError, LogOptions, LogStream, SwarmState, Upload};
use skep_macros::boxed_async;
use skep_model::{
    CallPiece, Diagnosis, ExecSpec, Inquiry, NodeCall, NodeId, Protocol, StandaloneSpec, TaskId,
    WaitCondition,
};
use skep_rest::{
    ContainerInspect, ContainerSummary, DeletedImage, Event, ImageInspect, ImageStep, ImageSummary,
    SwarmInit, SwarmJoin, Volume, VolumeCreate,
};

use skep_runtime::Duplex;

use super::containers::{inspect, lifecycle, logs};
use super::images::{archives, store};
use super::{doctor, events, relay, swarm, volumes};
use crate::membership::{init, join, leave, restore};
use crate::state::node::Node;

#[boxed_async]
impl Host for Node {
    fn facts(&self) -> DaemonFacts {
        let settings = self.settings.get();
        DaemonFacts {
            id: self.id.clone(),
            host: self.facts.clone(),
            data_root: self.directories.data_root.display().to_string(),
            labels: settings.labels,
            debug: settings.debug,
            now: self.env.now(),
        }
    }

    fn swarm(&self) -> SwarmState {
        swarm::state(self)
    }

    async fn swarm_init(&self, request: SwarmInit) -> Result<String, HostError> {
        init::init(self, request).await
    }

    async fn swarm_join(&self, request: SwarmJoin) -> Result<(), HostError> {
        join::join(self, request).await
    }

    async fn swarm_restore(&self, backup: Upload, advertise: &str) -> Result<String, HostError> {
        restore::restore(self, backup, advertise).await
    }

    async fn swarm_unlock(&self, key: String) -> Result<(), HostError> {
        crate::membership::unlock::unlock(self, key).await
    }

    async fn swarm_leave(&self, force: bool) -> Result<(), HostError> {
        leave::leave(self, force).await
    }

    async fn doctor(&self, inquiry: Inquiry) -> Result<Diagnosis, HostError> {
        doctor::check(self, inquiry).await
    }

    async fn read_barrier(&self) -> Result<(), HostError> {
        swarm::read_barrier(self).await
    }

    fn port_in_use(&self, protocol: Protocol, port: u16) -> Option<String> {
        match self.engine() {
            Some(engine) => engine.containers.port_in_use(protocol, port),
            None => skep_engine::port_in_use(protocol, port),
        }
    }

    fn containers(&self) -> Vec<ContainerSummary> {
        let now = self.env.now();
        let mut all = self.engine().map(|engine| engine.containers.all()).unwrap_or_default();
        all.sort_by_key(|one| std::cmp::Reverse(one.info.created_ns));
        let removed = self.member(|member| member.removed).unwrap_or_default();
        let shown = |one: &Arc<skep_engine::Container>| {
            let mut summary = inspect::summary(one, now);
            if removed && one.info.task.is_some() {
                summary.status.push_str(" (node removed from the swarm)");
            }
            summary
        };
        all.iter().map(shown).collect()
    }

    fn container(&self, reference: &str) -> Result<ContainerInspect, HostError> {
        let containers = lifecycle::known(self, reference)?;
        let found = containers.find(reference).map_err(inspect::refused)?;
        let log_path = containers.log_path(&found.info.id);
        Ok(inspect::inspect(&found, &log_path))
    }

    async fn container_create(&self, name: Option<&str>, spec: &StandaloneSpec) -> Result<String, HostError> {
        lifecycle::create(self, name, spec).await
    }

    async fn container_start(&self, reference: &str) -> Result<bool, HostError> {
        lifecycle::start(self, reference).await
    }

    async fn container_stop(
        &self,
        reference: &str,
        grace: Option<Duration>,
        signal: Option<&str>,
    ) -> Result<bool, HostError> {
        lifecycle::stop(self, reference, (grace, signal)).await
    }

    async fn container_restart(
        &self,
        reference: &str,
        grace: Option<Duration>,
        signal: Option<&str>,
    ) -> Result<(), HostError> {
        lifecycle::restart(self, reference, (grace, signal)).await
    }

    async fn container_kill(&self, reference: &str, signal: &str) -> Result<(), HostError> {
        lifecycle::kill(self, reference, signal).await
    }

    fn container_wait(
        &self,
        reference: &str,
        condition: WaitCondition,
    ) -> Result<BoxFuture<'static, i32>, HostError> {
        lifecycle::wait(self, reference, condition)
    }

    async fn container_console(
        &self,
        reference: &str,
        types: bool,
        after_log: bool,
    ) -> Result<Console, HostError> {
        lifecycle::console(self, reference, types, after_log).await
    }

    async fn container_resize(&self, reference: &str, rows: u16, columns: u16) -> Result<(), HostError> {
        lifecycle::resize(self, reference, (rows, columns)).await
    }

    async fn container_remove(&self, reference: &str, force: bool, volumes: bool) -> Result<(), HostError> {
        lifecycle::remove(self, reference, (force, volumes)).await
    }

    async fn containers_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
        lifecycle::prune(self, wanted).await
    }

    async fn volumes(&self) -> Vec<(Volume, bool)> {
        volumes::all(self).await
    }

    async fn volume_create(&self, request: VolumeCreate) -> Result<Volume, HostError> {
        volumes::create(self, request).await
    }

    async fn volume_rename(&self, name: &str, new: &str) -> Result<(), HostError> {
        volumes::rename(self, name, new).await
    }

    async fn volume_remove(&self, name: &str, force: bool) -> Result<(), HostError> {
        volumes::remove(self, name, force).await
    }

    async fn volumes_needed(&self) -> Result<std::collections::BTreeSet<String>, HostError> {
        volumes::needed(self).await
    }

    async fn volumes_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
        volumes::prune(self, wanted).await
    }

    fn task_container(&self, task: TaskId) -> Option<String> {
        let task = task.to_string();
        let mut all = self.engine()?.containers.all().into_iter();
        all.find(|one| one.info.task.as_ref() == Some(&task)).map(|one| one.info.id.clone())
    }

    async fn container_logs(&self, reference: &str, options: LogOptions) -> Result<LogStream, HostError> {
        let containers = lifecycle::known(self, reference)?;
        logs::read(&containers, reference, options).await
    }

    async fn container_exec(&self, reference: &str, spec: ExecSpec) -> Result<Duplex<CallPiece>, HostError> {
        let containers = lifecycle::known(self, reference)?;
        containers.exec(reference, &spec).await.map_err(inspect::refused)
    }

    async fn node_call(&self, node: NodeId, what: NodeCall) -> Result<Duplex<CallPiece>, HostError> {
        relay::ask(self, node, what).await
    }

    async fn images(&self) -> Result<Vec<ImageSummary>, HostError> {
        store::list(self).await
    }

    async fn image(&self, reference: &str) -> Result<ImageInspect, HostError> {
        store::inspect(self, reference).await
    }

    async fn image_tag(&self, source: &str, target: &str) -> Result<(), HostError> {
        store::tag(self, source, target).await
    }

    async fn image_remove(&self, reference: &str, force: bool) -> Result<Vec<DeletedImage>, HostError> {
        store::remove(self, reference, force).await
    }

    async fn images_prune(&self, wanted: Vec<String>) -> Result<(Vec<DeletedImage>, u64), HostError> {
        store::prune(self, wanted).await
    }

    async fn image_history(&self, reference: &str) -> Result<Vec<ImageStep>, HostError> {
        store::history(self, reference).await
    }

    async fn image_save(&self, references: Vec<String>) -> Result<Download, HostError> {
        archives::save(self, references).await
    }

    async fn image_load(&self, archive: Upload) -> Result<Vec<String>, HostError> {
        archives::load(self, archive).await
    }

    async fn image_import(
        &self,
        archive: Upload,
        name: Option<&str>,
        changes: &[String],
    ) -> Result<String, HostError> {
        archives::import(self, archive, name, changes).await
    }

    async fn files_import(&self, archive: Upload, stack: &str) -> Result<String, HostError> {
        archives::import_files(self, archive, stack).await
    }

    fn events(&self) -> BoxStream<'static, Event> {
        events::stream(self.setup.engine.events.subscribe()).boxed()
    }
}
