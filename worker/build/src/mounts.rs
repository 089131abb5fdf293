//! The mounts of a `RUN`.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use skep_dockerfile::{Access, Ignore, Mount, MountKind, Position, Run, Sharing};
use tokio::sync::OwnedMutexGuard;

use crate::agent::AgentSocket;
use crate::blocking::blocking;
use crate::build::Build;
use crate::digest::Digest;
use crate::origin::Origin;
use crate::state::StageState;
use crate::transfer::Transfer;
use crate::tree::Tree;
use crate::{BuildError, Channel, MountSource, RunMount, Secret, StepOutput, dirs, duplicate, rooted};

/// The mounts of a command, before anything is mounted.
pub(crate) struct Mounts(Vec<PlannedMount>);

struct PlannedMount {
    mount: Mount,
    /// Its absolute path in the container. Empty for a secret that is only a variable.
    target: String,
    /// What it takes files from, and the digest of those.
    files: Option<(Origin, String)>,
}

/// Mounts that are ready for use as long as the value lives.
#[derive(Default)]
pub(crate) struct PreparedMounts {
    pub(crate) mounts: Vec<RunMount>,
    /// The variables that hold secrets.
    pub(crate) env: Vec<(String, String)>,
    pub(crate) agents: Vec<AgentSocket>,
    trees: Vec<Tree>,
    turns: Vec<OwnedMutexGuard<()>>,
}

impl PreparedMounts {
    fn add_agent(&mut self, socket: AgentSocket, target: &str) {
        let target = match target {
            "" => format!("/run/buildkit/ssh_agent.{}", self.agents.len()),
            given => given.to_owned(),
        };
        if self.agents.is_empty() {
            self.env.push(("SSH_AUTH_SOCK".to_owned(), target.clone()));
        }
        self.mounts.push(RunMount {
            target,
            read_only: true,
            source: MountSource::Path(socket.path.clone()),
        });
        self.agents.push(socket);
    }
}

impl Mounts {
    pub(crate) async fn read(
        build: &Build<'_>,
        state: &StageState,
        run: &Run,
        at: Position,
        (stage, output): (usize, &StepOutput<'_>),
    ) -> Result<Self, BuildError> {
        let mut all = Vec::new();
        for flag in &run.mounts {
            let mount = flag.read(state.escape, &|name| state.variable(name), &state.budget)?;
            let files = match &mount.kind {
                MountKind::Bind { from, source } => Some((from.as_deref(), source)),
                MountKind::Cache { from: Some(from), source, .. } => Some((Some(from.as_str()), source)),
                _ => None,
            };
            let files = match files {
                None => None,
                Some((from, source)) => {
                    let origin = Origin::find(build, from, stage, at, output).await?;
                    let selection = Arc::new(selection(source.as_deref()));
                    let digest = origin.digest(build, &selection).await?.0;
                    Some((origin, digest))
                }
            };
            let target = mount.target.as_deref().map_or_else(String::new, |target| state.absolute(target));
            state.budget.spend(1, target.len())?;
            all.push(PlannedMount { mount, target, files });
        }
        Ok(Self(all))
    }

    /// A digest of all that makes a difference. What secrets and caches hold does not.
    pub(crate) fn digest(&self) -> String {
        let mut digest = Digest::new("mounts");
        for planned in &self.0 {
            digest.add(format!("{:?} {:?}", planned.mount, planned.target));
            digest.add(planned.files.as_ref().map_or("", |(_, digest)| digest));
        }
        digest.finish()
    }

    pub(crate) async fn prepare(
        &self,
        build: &Build<'_>,
        output: &StepOutput<'_>,
    ) -> Result<PreparedMounts, BuildError> {
        let mut prepared = PreparedMounts::default();
        let dirs = dirs::take(build.cache.build_host, self.caches(), &mut prepared.turns).await;
        for planned in &self.0 {
            let source = match &planned.mount.kind {
                MountKind::Bind { source, .. } => {
                    let Some((origin, _)) = &planned.files else { continue };
                    let tree = origin.open(build).await?;
                    let path = bind(build, &tree, source.as_deref(), planned.mount.read_only).await?;
                    prepared.trees.push(tree);
                    MountSource::Path(path)
                }
                MountKind::Cache { id, source, access, .. } => {
                    let Some(dir) = dirs.get(id).cloned() else { continue };
                    let files = planned.files.as_ref().map(|(origin, _)| origin);
                    fill(build, &dir, files, source.as_deref(), *access).await?;
                    MountSource::Path(dir)
                }
                MountKind::Tmpfs { size } => MountSource::Tmpfs { size: *size },
                MountKind::Secret { id, env, required, access } => {
                    let Some(secret) = secret(build, id, *required).await? else { continue };
                    if let Some(name) = env {
                        prepared.env.push((name.clone(), text(id, &secret)?));
                    }
                    let Access { mode, uid, gid } = *access;
                    MountSource::File { content: secret, mode, uid, gid }
                }
                MountKind::Ssh { id, required, access } => {
                    let missing = format!("the SSH agent {id} is missing: pass it with --ssh {id}");
                    match &build.request.keyring {
                        Some(keyring) if keyring.has_agent(id).await => {
                            let place = build.scratch.path();
                            let socket = AgentSocket::open(&place, id, keyring, *access);
                            prepared.add_agent(
                                socket.map_err(BuildError::file("make", &place))?,
                                &planned.target,
                            );
                        }
                        _ if *required => return Err(BuildError::Refused(missing)),
                        _ => output.line(Channel::Stderr, &format!("WARNING: {missing}")).await,
                    }
                    continue;
                }
            };
            if !planned.target.is_empty() {
                let (target, read_only) = (planned.target.clone(), planned.mount.read_only);
                prepared.mounts.push(RunMount { target, read_only, source });
            }
        }
        Ok(prepared)
    }

    fn caches(&self) -> impl Iterator<Item = (&str, Sharing)> {
        self.0.iter().filter_map(|planned| match &planned.mount.kind {
            MountKind::Cache { id, sharing, .. } => Some((id.as_str(), *sharing)),
            _ => None,
        })
    }
}

/// A mount's source, as if it was copied.
fn selection(source: Option<&str>) -> Transfer {
    Transfer {
        sources: vec![plain(source.unwrap_or("/"))],
        files: Vec::new(),
        destination: PathBuf::from("/"),
        into: false,
        owner: None,
        mode: None,
        exclude: Ignore::default(),
        parents: false,
        unpack: false,
        unpack_remote: false,
    }
}

/// A pattern that means only this path.
fn plain(path: &str) -> String {
    let special = |c: char| matches!(c, '*' | '?' | '[' | '\\');
    path.chars().flat_map(|c| special(c).then_some('\\').into_iter().chain([c])).collect()
}

/// Where files to mount are on this machine. They are copied if the command may write, or must not see all.
async fn bind(
    build: &Build<'_>,
    tree: &Tree,
    source: Option<&str>,
    read_only: bool,
) -> Result<PathBuf, BuildError> {
    if read_only && *tree.ignore == Ignore::default() {
        return Ok(tree.root.join(rooted::resolve(&tree.root, Path::new(source.unwrap_or_default()))?));
    }
    let path = build.scratch.path();
    let (tree, source, copy) = (tree.clone(), plain(source.unwrap_or("/")), path.clone());
    blocking(move || {
        let found = tree.select(&source, &Ignore::default())?;
        found.iter().try_for_each(|selected| duplicate::write(selected, &copy, tree.owners))
    })
    .await?;
    Ok(path)
}

/// Makes the directory of a cache when it is new.
async fn fill(
    build: &Build<'_>,
    dir: &Path,
    files: Option<&Origin>,
    source: Option<&str>,
    access: Access,
) -> Result<(), BuildError> {
    if dir.exists() {
        return Ok(());
    }
    let tree = match files {
        Some(Origin::Layers(layers)) if layers.is_empty() => None,
        Some(origin) => Some(origin.open(build).await?),
        None => None,
    };
    // It appears at once under its name, with all that belongs in it.
    let mut new = dir.as_os_str().to_owned();
    new.push(format!(".{}", build.scratch.unique()));
    let (dir, new, source) = (dir.to_owned(), PathBuf::from(new), plain(source.unwrap_or("/")));
    blocking(move || {
        let found = tree.as_ref().map(|tree| tree.select(&source, &Ignore::default())).transpose()?;
        let written = found.iter().flatten().try_for_each(|selected| duplicate::write(selected, &new, true));
        let done = written.and_then(|()| duplicate::dir(&new, access)).and_then(|()| {
            let renamed = fs::rename(&new, &dir);
            // Another command may have been faster.
            if dir.exists() { Ok(()) } else { renamed.map_err(BuildError::file("make", &dir)) }
        });
        // Nothing is left there if all went well.
        let _ = skep_files::remove(&new);
        done
    })
    .await
}

async fn secret(build: &Build<'_>, id: &str, required: bool) -> Result<Option<Secret>, BuildError> {
    let found = match &build.request.keyring {
        Some(keyring) => keyring.secret(id).await,
        None => None,
    };
    match found {
        None if required => Err(BuildError::Refused(format!(
            "the secret {id} is missing: pass it with --secret id={id},src=FILE"
        ))),
        found => Ok(found),
    }
}

fn text(id: &str, secret: &Secret) -> Result<String, BuildError> {
    let text = String::from_utf8(secret.0.clone()).ok().filter(|text| !text.contains('\0'));
    text.ok_or_else(|| {
        BuildError::Refused(format!("the secret {id} is no text, so it can't be in a variable"))
    })
}
