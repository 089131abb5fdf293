//! What the fake node answers to calls for registries, builds and single containers.

use futures::{StreamExt, stream};
use skep_macros::boxed_async;
use skep_model::{NamedNetwork, NetworkSpec};
use skep_rest::{
    AuthConfig, ContainerStats, CpuStats, DistributionInspect, FileChange, HostConfig, LoginAnswer, Network,
    PathStat, TransferLine,
};
use tokio::net::TcpStream;

use super::{FakeHost, missing, read};
use crate::HostCheck;
use crate::host::builds::{BuildHost, ImageBuild};
use crate::host::container_calls::{ContainerCalls, ContainerCommit, Processes};
use crate::host::container_files::{ContainerFiles, DiskUse, FilesUpload};
use crate::host::daemon_calls::DaemonCalls;
use crate::host::error::{HostError, HostErrorKind};
use crate::host::networks::NetworkHost;
use crate::host::registries::{ImagePull, ImagePush, RegistryHost, TransferLines};
use crate::host::traits::{Download, Host, Upload};
use skep_model::{Check, Finding, Protocol};

#[boxed_async]
impl RegistryHost for FakeHost {
    async fn image_pull(&self, pull: ImagePull) -> Result<TransferLines, HostError> {
        let user = pull.login.map(|login| login.username).unwrap_or_default();
        let said = TransferLine::status("", format!("{} {} {user}", pull.image, pull.all_tags));
        Ok(stream::iter([said]).boxed())
    }

    async fn image_push(&self, push: ImagePush) -> Result<TransferLines, HostError> {
        self.image_named(&push.image)?;
        Ok(stream::iter([TransferLine::status("", format!("{} {}", push.image, push.all_tags))]).boxed())
    }

    async fn distribution(
        &self,
        image: &str,
        _login: Option<AuthConfig>,
    ) -> Result<DistributionInspect, HostError> {
        Err(missing(format!("{image} is in no registry")))
    }

    /// Registries have every image whose name has no `-`. The others were built for the stack before it.
    async fn image_origin(&self, image: &str, _login: Option<AuthConfig>) -> crate::ImageOrigin {
        image
            .split_once('-')
            .map_or(crate::ImageOrigin::Public, |(stack, _)| crate::ImageOrigin::Stack(stack.into()))
    }

    async fn registry_login(&self, login: AuthConfig) -> Result<LoginAnswer, HostError> {
        match login.password.as_str() {
            "right" => Ok(LoginAnswer { status: "Login Succeeded".into(), ..LoginAnswer::default() }),
            _ => Err(HostError::new(HostErrorKind::Unauthorized, "wrong password")),
        }
    }
}

#[boxed_async]
impl NetworkHost for FakeHost {
    fn local_networks(&self) -> Vec<Network> {
        let created = "1970-01-01T00:00:00Z".into();
        vec![Network {
            name: "bridge".into(),
            id: "b1".into(),
            driver: "bridge".into(),
            scope: "local".into(),
            created,
            ..Network::default()
        }]
    }

    async fn network_create(
        &self,
        spec: NetworkSpec,
        _: skep_model::LocalAddressing,
    ) -> Result<String, HostError> {
        Ok(format!("id-of-{}", spec.name))
    }

    async fn network_remove(&self, reference: &str) -> Result<(), HostError> {
        Err(missing(format!("network {reference} not found")))
    }

    async fn networks_prune(&self, _wanted: Vec<String>) -> Result<Vec<String>, HostError> {
        Ok(Vec::new())
    }

    async fn network_connect(&self, container: &str, _place: NamedNetwork) -> Result<(), HostError> {
        self.container(container).map(drop)
    }

    async fn network_disconnect(&self, container: &str, _network: &str) -> Result<(), HostError> {
        self.container(container).map(drop)
    }
}

#[boxed_async]
impl BuildHost for FakeHost {
    async fn image_build(&self, build: ImageBuild, context: Upload) -> Result<crate::BuildEvents, HostError> {
        let said = format!("{} {} {}", build.names.join("+"), build.dockerfile, read(context).await?.len());
        Ok(stream::iter([crate::BuildEvent::Warning(said), crate::BuildEvent::Built("sha256:1".into())])
            .boxed())
    }

    async fn builds_prune(&self) -> Result<(Vec<String>, u64), HostError> {
        Ok((vec!["layers".into()], 7))
    }
}

#[boxed_async]
impl DaemonCalls for FakeHost {
    async fn check_host(&self, check: HostCheck) -> Vec<Finding> {
        let ports = match check {
            HostCheck::Basics => Vec::new(),
            HostCheck::NodePorts(ports) | HostCheck::PublishedPorts(ports) => ports,
            HostCheck::Answer { address, .. } => vec![(Protocol::Tcp, address.port())],
        };
        let closed = ports.into_iter().filter(|(_, port)| self.node().closed_ports.contains(port));
        closed
            .map(|(protocol, port)| Finding::fault(Check::Ports, format!("{port}/{protocol} is closed")))
            .collect()
    }

    async fn daemon_restart(&self) -> Result<String, HostError> {
        Ok("9.9.9".into())
    }

    async fn daemon_drain(&self) -> Result<usize, HostError> {
        Ok(self.containers().len())
    }
}

#[boxed_async]
impl ContainerCalls for FakeHost {
    async fn container_rename(&self, reference: &str, _name: &str) -> Result<(), HostError> {
        self.container(reference).map(drop)
    }

    async fn container_pause(&self, reference: &str, _paused: bool) -> Result<(), HostError> {
        self.container(reference).map(drop)
    }

    async fn container_processes(&self, reference: &str) -> Result<Processes, HostError> {
        self.container(reference)?;
        Ok(Processes { titles: vec!["PID".into()], rows: vec![vec!["7".into()]] })
    }

    async fn container_connect(&self, reference: &str, port: u16) -> Result<TcpStream, HostError> {
        self.container(reference)?;
        let connected = TcpStream::connect((std::net::Ipv4Addr::LOCALHOST, port)).await;
        connected.map_err(|error| HostError::new(HostErrorKind::Conflict, error))
    }

    async fn container_update(&self, reference: &str, update: HostConfig) -> Result<(), HostError> {
        self.container(reference)?;
        update.limits().map(drop).map_err(|error| HostError::new(HostErrorKind::Invalid, error))
    }

    async fn container_stats(&self, reference: &str) -> Result<ContainerStats, HostError> {
        let id = self.container(reference)?.id;
        let cpu_stats = CpuStats { online_cpus: 2, ..CpuStats::default() };
        Ok(ContainerStats { id, cpu_stats, read: "now".into(), ..ContainerStats::default() })
    }

    async fn container_commit(&self, commit: ContainerCommit) -> Result<String, HostError> {
        self.container(&commit.container)?;
        Ok(format!("sha256:{}-{}", commit.name.unwrap_or_default(), commit.changes.join("+")))
    }
}

#[boxed_async]
impl ContainerFiles for FakeHost {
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

    async fn container_changes(&self, reference: &str) -> Result<Vec<FileChange>, HostError> {
        self.container(reference)?;
        Ok(vec![FileChange { path: "/new".into(), kind: FileChange::ADDED }])
    }

    async fn container_export(&self, reference: &str) -> Result<Download, HostError> {
        self.container(reference)?;
        Ok(stream::iter([Ok(bytes::Bytes::from("archive"))]).boxed())
    }

    async fn disk_use(&self, _containers: bool, _volumes: bool) -> Result<DiskUse, HostError> {
        let node = self.node();
        let containers = node.containers.iter().map(|container| (container.id.clone(), 5)).collect();
        let volumes = node.volumes.iter().map(|(volume, used)| (volume.name.clone(), (7, u64::from(*used))));
        Ok(DiskUse { containers, volumes: volumes.collect(), layers_bytes: 9 })
    }

    async fn container_unpack(&self, upload: FilesUpload, archive: Upload) -> Result<(), HostError> {
        self.container(&upload.container)?;
        match read(archive).await?.as_slice() {
            b"archive" => Ok(()),
            _ => Err(HostError::new(HostErrorKind::Forbidden, format!("{} is read-only", upload.path))),
        }
    }
}
