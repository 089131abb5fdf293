//! Runs one command of a build in a container, and keeps what it changed.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_build::{BuildError, Channel, LayerId, MountSource, Network, RunMount, RunRequest, StepOutput};
use skep_image::Image;
use skep_keeper::config::{Bind, Mount as KeeperMount};
use skep_keeper::log::{Splitter, Stream};
use skep_macros::boxed_async;
use skep_model::{
    AttachmentRequest, ContainerSpec, LogDriver, Mount, MountKind, NamedNetwork, StandaloneNetwork,
    StandaloneSpec, WaitCondition,
};

use super::machine::BuildMachine;
use super::targets;
use crate::containers::exec::console::Console;
use crate::containers::model::container::{ContainerInfo, HiddenVariables};
use crate::containers::model::standalone::StandaloneRecord;
use crate::containers::secrets::ContentFile;
use crate::containers::standalone::{AssignedAddresses, Attachments};
use crate::engine::Engine;
use crate::error::AttachError;
use crate::error::EngineError;

/// The name that such containers show as their image.
const IMAGE: &str = "skep-build";
/// What the engine puts into every container, and directories that are always mounted.
const OWN_TARGETS: [&str; 7] =
    [".dockerenv", "etc/hosts", "etc/hostname", "etc/resolv.conf", "proc", "sys", "dev"];
/// The highest score, so that the kernel ends a build before a service when memory runs out.
const OOM_SCORE: i32 = 1000;
/// A container usually has 1024. It matters only while the CPUs are busy.
const CPU_SHARES: u64 = 102;

/// A container that is removed with its files when this is dropped.
struct StepContainer {
    engine: Arc<Engine>,
    id: String,
}

impl Drop for StepContainer {
    fn drop(&mut self) {
        let (engine, id) = (Arc::clone(&self.engine), self.id.clone());
        let remove = async move {
            if let Err(error) = engine.containers.standalone.remove(&id, true, true).await {
                tracing::warn!(container = id, %error, "cannot remove the container of a build");
            }
        };
        self.engine.env.spawn("build", remove).detach();
    }
}

/// Commands of builds are on no network of the swarm.
struct NoNetworks;

#[boxed_async]
impl Attachments for NoNetworks {
    async fn attach(&self, _request: AttachmentRequest) -> Result<AssignedAddresses, AttachError> {
        Err(AttachError::Refused("a build has no networks of the swarm".into()))
    }
}

impl BuildMachine {
    pub(super) async fn run_command(
        &self,
        layers: &[LayerId],
        command: RunRequest,
        output: &StepOutput<'_>,
    ) -> Result<Option<LayerId>, BuildError> {
        let targets: Vec<PathBuf> = command.mounts.iter().map(|mount| relative(&mount.target)).collect();
        let (image, dirs) = (Image::default(), self.dirs(layers).await?);
        let hidden = HiddenVariables(command.secrets.iter().map(variable).collect());
        let quota = self.quota.as_ref().map(Into::into);
        let complete = |info| ContainerInfo { of_build: true, hidden, quota, ..info };
        let created = self
            .engine
            .containers
            .standalone
            .create_from_image(None, &spec(&command, self.network.clone()), (&image, dirs.clone()), complete)
            .await;
        let id = created.map_err(BuildError::build_host)?;
        let container = StepContainer { engine: Arc::clone(&self.engine), id: id.clone() };
        self.add_files(&id, &command.mounts).await.map_err(BuildError::build_host)?;
        let console =
            self.engine.containers.consoles.console(&id, false).await.map_err(BuildError::build_host)?;
        match self.engine.containers.standalone.start(&id, &NoNetworks).await {
            Ok(_) => {}
            Err(EngineError::Start { reason, exit_code }) => {
                output.line(Channel::Stderr, &reason).await;
                return Err(BuildError::Exit(exit_code));
            }
            Err(error) => return Err(BuildError::build_host(error)),
        }
        let code = self.follow(&id, console, output).await.map_err(BuildError::build_host)?;
        if code != 0 {
            let was_killed =
                self.engine.containers.store.find(&id).is_ok_and(|own| own.state.get().oom_killed);
            return Err(if was_killed { BuildError::OutOfMemory(code) } else { BuildError::Exit(code) });
        }
        let written = self.engine.containers.directories.of(&id).path("upper");
        let layer = self.keep(move |layers| {
            for target in targets.iter().map(PathBuf::as_path).chain(OWN_TARGETS.iter().map(Path::new)) {
                targets::remove(&dirs, &written, target);
            }
            match fs::read_dir(&written).map(|mut entries| entries.next()) {
                Ok(None) => Ok(None),
                _ => layers.take(&written).map(Some),
            }
        });
        let layer = layer.await?;
        drop(container);
        Ok(layer.map(LayerId))
    }

    /// Passes the output on until the command ends, and returns its exit code.
    async fn follow(
        &self,
        id: &str,
        mut console: Console,
        output: &StepOutput<'_>,
    ) -> Result<i32, EngineError> {
        let (mut out, mut errors) = (Splitter::default(), Splitter::default());
        let mut ended = false;
        while !ended {
            let mut lines = Vec::new();
            let mut add =
                |channel, line: &[u8]| lines.push((channel, String::from_utf8_lossy(line).into_owned()));
            match console.output.recv().await.transpose()? {
                Some((Stream::Stdout, bytes)) => out.push(&bytes, |line, _| add(Channel::Stdout, line)),
                Some((Stream::Stderr, bytes)) => errors.push(&bytes, |line, _| add(Channel::Stderr, line)),
                None => {
                    out.finish(|line| add(Channel::Stdout, line));
                    errors.finish(|line| add(Channel::Stderr, line));
                    ended = true;
                }
            }
            for (channel, line) in lines {
                output.line(channel, line.trim_end_matches('\r')).await;
            }
        }
        Ok(self.engine.containers.standalone.wait(id, WaitCondition::NotRunning)?.await)
    }

    /// Mounts secrets from memory, and scripts from the container's directory.
    async fn add_files(&self, id: &str, mounts: &[RunMount]) -> Result<(), EngineError> {
        let (engine, name, mounts) = (Arc::clone(&self.engine), id.to_owned(), mounts.to_vec());
        let binds = skep_runtime::spawn_blocking(move || write_files(&engine, &name, &mounts));
        let binds = binds.await??;
        if binds.is_empty() {
            return Ok(());
        }
        let container = self.engine.containers.store.find(id)?;
        let Some(mut standalone) = container.info.standalone.clone() else { return Ok(()) };
        let StandaloneRecord { config, .. } = &mut *standalone;
        config.mounts.extend(binds.into_iter().map(KeeperMount::Bind));
        self.engine
            .containers
            .store
            .rewrite_record(ContainerInfo { standalone: Some(standalone), ..container.info.clone() })
            .await
    }
}

/// Writes a command's secrets and scripts, and returns their mounts. Blocks.
fn write_files(engine: &Engine, id: &str, mounts: &[RunMount]) -> Result<Vec<Bind>, EngineError> {
    let (mut secrets, mut binds) = (Vec::new(), Vec::new());
    for (index, mount) in mounts.iter().enumerate() {
        let MountSource::File { content, mode, uid, gid } = &mount.source else { continue };
        if mode & 0o111 == 0 {
            secrets.push(ContentFile::new(&mount.target, (*uid, *gid), *mode, content.0.clone()));
            continue;
        }
        // A file system for secrets runs no programs, and a script is no secret.
        let path = engine.containers.directories.of(id).path(&format!("script{index}"));
        fs::write(&path, &content.0)
            .and_then(|()| fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(*mode)))
            .map_err(EngineError::file(format!("write {}", path.display())))?;
        binds.push(Bind { readonly: true, ..Bind::new(path, &mount.target) });
    }
    binds.extend(engine.containers.contents.write(id, &secrets)?);
    Ok(binds)
}

fn variable((name, value): &(String, String)) -> String {
    format!("{name}={value}")
}

fn relative(target: &str) -> PathBuf {
    PathBuf::from(target.trim_start_matches('/'))
}

fn spec(command: &RunRequest, named: Option<String>) -> StandaloneSpec {
    let mut container = ContainerSpec {
        image: IMAGE.into(),
        entrypoint: command.args.clone(),
        environment: command.env.iter().map(variable).collect(),
        working_directory: command.working_directory.clone(),
        user: command.user.clone(),
        hosts: command
            .extra_hosts
            .iter()
            .filter_map(|host| host.split_once(':'))
            .map(|(name, at)| format!("{at} {name}"))
            .collect(),
        mounts: command.mounts.iter().filter_map(mount).collect(),
        // The same for all, so that it makes no difference to the files.
        hostname: "build".into(),
        stop_signal: "SIGKILL".into(),
        oom_score_adj: OOM_SCORE,
        ..ContainerSpec::default()
    };
    container.host_settings.shares.cpu_shares = CPU_SHARES;
    let network = match command.network {
        Network::Default => named.map_or(StandaloneNetwork::Bridge, |network| {
            StandaloneNetwork::Named(vec![NamedNetwork { network, ..NamedNetwork::default() }])
        }),
        Network::None => StandaloneNetwork::None,
        Network::Host => StandaloneNetwork::Host,
    };
    let log = LogDriver { name: "none".into(), ..LogDriver::default() };
    StandaloneSpec { container, network, log, ..StandaloneSpec::default() }
}

fn mount(mount: &RunMount) -> Option<Mount> {
    let kind = match &mount.source {
        MountSource::Path(path) => MountKind::bind(path.display().to_string()),
        MountSource::Tmpfs { size } => {
            MountKind::Tmpfs { size_bytes: *size, mode: None, options: Vec::new() }
        }
        MountSource::File { .. } => return None,
    };
    Some(Mount { target: mount.target.clone(), kind, read_only: mount.read_only })
}
