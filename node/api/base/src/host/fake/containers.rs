//! What the fake node answers about containers.

use std::time::Duration;

use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{StreamExt, stream};
use skep_logstore::{ContainerLog, LogStore};
use skep_macros::boxed_async;
use skep_model::{CallPiece, ExecSpec, ServiceId, StandaloneSpec, TaskId, WaitCondition};
use skep_rest::{
    ContainerInspect, ContainerStats, ContainerSummary, CpuStats, FileChange, HostConfig, PathStat,
};
use skep_runtime::Duplex;
use tokio::net::TcpStream;
use tokio_stream::wrappers::BroadcastStream;

use super::node::{FakeHost, missing, read};
use crate::host::containers::{Console, ContainerHost, ExecHost, LifecycleHost, Processes};
use crate::host::error::{HostError, HostErrorKind};
use crate::host::files::{ContainerCommit, DiskUse, FileHost, FilesUpload};
use crate::host::logs::{LogOptions, LogOrigin, LogStream};
use crate::host::streams::{Download, Upload};

#[boxed_async]
impl ContainerHost for FakeHost {
    fn containers(&self) -> Vec<ContainerSummary> {
        self.node().containers.clone()
    }

    fn container(&self, reference: &str) -> Result<ContainerInspect, HostError> {
        let node = self.node();
        let fits = |container: &&ContainerSummary| {
            container.id.starts_with(reference) || container.names.iter().any(|name| &name[1..] == reference)
        };
        let found = node.containers.iter().find(fits);
        let found = found.ok_or_else(|| missing(format!("No such container: {reference}")))?;
        Ok(ContainerInspect {
            id: found.id.clone(),
            name: found.names.first().cloned().unwrap_or_default(),
            config: serde_json::json!({ "Tty": false, "Image": found.image }),
            state: skep_rest::ContainerState { running: found.state == "running", ..Default::default() },
            ..ContainerInspect::default()
        })
    }

    fn task_container(&self, task: TaskId) -> Option<String> {
        self.node().tasks.get(&task).cloned()
    }

    fn kept_logs(&self) -> Option<std::sync::Arc<LogStore>> {
        self.node().kept_logs.clone()
    }

    fn service_logs(&self, service: ServiceId) -> Result<Vec<ContainerLog>, HostError> {
        Ok(self.node().task_logs.iter().filter(|log| log.service == service).cloned().collect())
    }

    async fn container_logs(&self, reference: &str, options: LogOptions) -> Result<LogStream, HostError> {
        // Subscribe before reading the stored lines. Otherwise a line written in between would be missed.
        let mut later = BroadcastStream::new(self.lines.subscribe());
        let mut lines = self.node().logs.get(reference).cloned().unwrap_or_default();
        lines.retain(|line| {
            line.at_ns >= options.since_ns && (options.until_ns == 0 || line.at_ns <= options.until_ns)
        });
        let tail = options.tail.and_then(|tail| usize::try_from(tail).ok()).unwrap_or(lines.len());
        let kept = lines.split_off(lines.len().saturating_sub(tail));
        let past = stream::iter(kept.into_iter().map(Ok));
        if !options.follow {
            return Ok(past.boxed());
        }
        let own = reference.to_owned();
        let later = stream::poll_fn(move |context| later.poll_next_unpin(context)).filter_map(move |line| {
            let line = line.ok().filter(|(container, _)| *container == own).map(|(_, line)| Ok(line));
            std::future::ready(line)
        });
        Ok(past.chain(later).boxed())
    }

    async fn container_processes(&self, reference: &str) -> Result<Processes, HostError> {
        self.container(reference)?;
        Ok(Processes { titles: vec!["PID".into()], rows: vec![vec!["7".into()]] })
    }

    async fn container_stats(&self, reference: &str) -> Result<ContainerStats, HostError> {
        let id = self.container(reference)?.id;
        let cpu_stats = CpuStats { online_cpus: 2, ..CpuStats::default() };
        Ok(ContainerStats { id, cpu_stats, read: "now".into(), ..ContainerStats::default() })
    }
}

#[boxed_async]
impl LifecycleHost for FakeHost {
    async fn container_create(&self, name: Option<&str>, spec: &StandaloneSpec) -> Result<String, HostError> {
        let name = format!("/{}", name.unwrap_or("made"));
        let mut node = self.node();
        if node.containers.iter().any(|container| container.names.contains(&name)) {
            return Err(HostError::new(HostErrorKind::Conflict, format!("{name} is in use")));
        }
        let id = format!("id-of{}", name.replace('/', "-"));
        let made = ContainerSummary {
            id: id.clone(),
            names: vec![name],
            image: spec.container.image.clone(),
            state: "created".into(),
            ..ContainerSummary::default()
        };
        node.containers.push(made);
        Ok(id)
    }

    async fn container_start(&self, reference: &str) -> Result<bool, HostError> {
        self.turn(reference, "running")
    }

    async fn container_stop(
        &self,
        reference: &str,
        _grace: Option<Duration>,
        _signal: Option<&str>,
    ) -> Result<bool, HostError> {
        self.turn(reference, "exited")
    }

    async fn container_restart(
        &self,
        reference: &str,
        _grace: Option<Duration>,
        _signal: Option<&str>,
    ) -> Result<(), HostError> {
        self.turn(reference, "running").map(drop)
    }

    async fn container_kill(&self, reference: &str, _signal: &str) -> Result<(), HostError> {
        self.turn(reference, "exited").map(drop)
    }

    fn container_wait(
        &self,
        reference: &str,
        _condition: WaitCondition,
    ) -> Result<BoxFuture<'static, i32>, HostError> {
        self.container(reference)?;
        Ok(Box::pin(std::future::ready(7)))
    }

    async fn container_pause(&self, reference: &str, _paused: bool) -> Result<(), HostError> {
        self.container(reference).map(drop)
    }

    async fn container_rename(&self, reference: &str, _name: &str) -> Result<(), HostError> {
        self.container(reference).map(drop)
    }

    async fn container_update(&self, reference: &str, update: HostConfig) -> Result<(), HostError> {
        self.container(reference)?;
        update.limits().map(drop).map_err(|error| HostError::new(HostErrorKind::Invalid, error))
    }

    async fn container_remove(&self, reference: &str, force: bool, volumes: bool) -> Result<(), HostError> {
        let id = self.container(reference)?.id;
        let mut node = self.node();
        if volumes {
            // In this fake, all unused volumes belong to the container.
            node.volumes.retain(|(_, used)| *used);
        }
        if !force && node.containers.iter().any(|one| one.id == id && one.state == "running") {
            return Err(HostError::new(HostErrorKind::Conflict, "container is running"));
        }
        node.containers.retain(|container| container.id != id);
        Ok(())
    }

    async fn containers_prune(&self, wanted: Vec<String>) -> Result<(Vec<String>, u64), HostError> {
        let goes =
            |container: &ContainerSummary| container.state != "running" && wanted.contains(&container.id);
        let mut node = self.node();
        let gone = node.containers.iter().filter(|one| goes(one)).map(|one| one.id.clone()).collect();
        node.containers.retain(|container| !goes(container));
        Ok((gone, 7))
    }
}

#[boxed_async]
impl ExecHost for FakeHost {
    async fn container_exec(&self, _reference: &str, spec: ExecSpec) -> Result<Duplex<CallPiece>, HostError> {
        let (own, mut there) = Duplex::new(8);
        // The fake command writes back its input in upper case, and ends with exit code 3.
        let echo = async move {
            let command = spec.command.command.join(" ").into_bytes();
            let _ = there.outgoing.send(CallPiece::Output { stderr: false, bytes: command }).await;
            while spec.stdin
                && let Some(CallPiece::Input(bytes)) = there.incoming.recv().await
            {
                let bytes = bytes.to_ascii_uppercase();
                let _ = there.outgoing.send(CallPiece::Output { stderr: true, bytes }).await;
            }
            let _ = there.outgoing.send(CallPiece::Exit(3)).await;
        };
        tokio::spawn(echo);
        Ok(own)
    }

    async fn container_console(&self, reference: &str, types: bool, _: bool) -> Result<Console, HostError> {
        let id = self.container(reference)?.id;
        // The fake container writes back its input, or else writes what is added to its log.
        let (input, typed) = tokio::sync::mpsc::channel::<Vec<u8>>(4);
        let echo = |mut typed: tokio::sync::mpsc::Receiver<Vec<u8>>| async move {
            typed.recv().await.map(|bytes| (Ok((LogOrigin::Stdout, Bytes::from(bytes))), typed))
        };
        if !types {
            let later = LogOptions { tail: Some(0), follow: true, ..LogOptions::default() };
            let lines = self.container_logs(&id, later).await?;
            return Ok(Console {
                output: lines.map(|line| line.map(|line| (line.origin, line.text))).boxed(),
                input,
                since_ns: 0,
            });
        }
        Ok(Console { output: stream::unfold(typed, echo).boxed(), input, since_ns: 0 })
    }

    async fn container_resize(&self, reference: &str, _rows: u16, _columns: u16) -> Result<(), HostError> {
        self.container(reference).map(drop)
    }

    async fn container_connect(&self, reference: &str, port: u16) -> Result<TcpStream, HostError> {
        self.container(reference)?;
        let connected = TcpStream::connect((std::net::Ipv4Addr::LOCALHOST, port)).await;
        connected.map_err(|error| HostError::new(HostErrorKind::Conflict, error))
    }
}

#[boxed_async]
impl FileHost for FakeHost {
    async fn container_path(&self, reference: &str, path: &str) -> Result<PathStat, HostError> {
        self.container(reference)?;
        Ok(PathStat { name: path.trim_start_matches('/').to_owned(), ..PathStat::default() })
    }

    async fn container_archive(
        &self,
        reference: &str,
        path: &str,
    ) -> Result<(PathStat, Download), HostError> {
        let stat = self.container_path(reference, path).await?;
        Ok((stat, stream::iter([Ok(bytes::Bytes::from("archive"))]).boxed()))
    }

    async fn container_unpack(&self, upload: FilesUpload, archive: Upload) -> Result<(), HostError> {
        self.container(&upload.container)?;
        match read(archive).await?.as_slice() {
            b"archive" => Ok(()),
            _ => Err(HostError::new(HostErrorKind::Forbidden, format!("{} is read-only", upload.path))),
        }
    }

    async fn container_changes(&self, reference: &str) -> Result<Vec<FileChange>, HostError> {
        self.container(reference)?;
        Ok(vec![FileChange { path: "/new".into(), kind: FileChange::ADDED }])
    }

    async fn container_export(&self, reference: &str) -> Result<Download, HostError> {
        self.container(reference)?;
        Ok(stream::iter([Ok(bytes::Bytes::from("archive"))]).boxed())
    }

    async fn container_commit(&self, commit: ContainerCommit) -> Result<String, HostError> {
        self.container(&commit.container)?;
        Ok(format!("sha256:{}-{}", commit.name.unwrap_or_default(), commit.changes.join("+")))
    }

    async fn disk_use(&self, _containers: bool, _volumes: bool) -> Result<DiskUse, HostError> {
        let node = self.node();
        let containers = node.containers.iter().map(|container| (container.id.clone(), 5)).collect();
        let volumes = node.volumes.iter().map(|(volume, used)| (volume.name.clone(), (7, u64::from(*used))));
        Ok(DiskUse { containers, volumes: volumes.collect(), layers_bytes: 9 })
    }
}
