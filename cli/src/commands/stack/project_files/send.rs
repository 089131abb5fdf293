//! Uploads the copies, and puts them into the specs.

use std::path::{Path, PathBuf};

use http_body_util::BodyExt;
use skep_client::{Client, Failure, body_from};
use skep_model::{
    Mount, MountKind, NodeId, PROJECT_NODE_LABEL, PROJECT_PATHS_LABEL, ProjectFile, Propagation, ServiceSpec,
    StackSpec,
};
use skep_rest::Info;

use super::archive::Archive;
use super::rule::{ProjectMounts, may_be_rewritten};
use crate::commands::stack::deployed;
use crate::commands::stack_services::stack_path;
use crate::output;

struct Sender<'a> {
    client: &'a Client,
    project: &'a Path,
    stack: &'a str,
    mounts: ProjectMounts<'a>,
    /// The node on which this command runs.
    node: Option<NodeId>,
    now: u64,
}

/// Unchanged files are sent too: that replaces a copy that was lost, and changes no spec. `declared` are all services of the
/// file: one that is left out now may write to a path later.
pub(crate) async fn send(
    client: &Client,
    project: &Path,
    declared: &[ServiceSpec],
    stack: &mut StackSpec,
) -> Result<(), Failure> {
    if stack.services.iter().all(|spec| binds(spec, project).next().is_none()) {
        return Ok(());
    }
    let deployed = deployed::specs(client, &stack.name).await?;
    let kept = deployed.values().filter(|known| stack.services.iter().all(|spec| spec.name != known.name));
    let mounts = ProjectMounts::of(project, declared.iter().chain(kept));
    let node = match client.is_local() {
        true => client.get::<Info>("/info").await?.swarm.node_id.parse().ok(),
        false => None,
    };
    let now = jiff::Timestamp::now().as_second().unsigned_abs();
    let sender = Sender { client, project, stack: &stack.name, mounts, node, now };
    for spec in &mut stack.services {
        let files = sender.files_of(spec, deployed.get(&spec.name)).await?;
        if files.is_empty() {
            continue;
        }
        let container = &mut spec.task.container;
        container.mounts.retain(|mount| node.is_some() || files.iter().all(|it| it.target != mount.target));
        container.project_files = files;
        if binds(spec, project).next().is_none() {
            spec.labels.retain(|key, _| key != PROJECT_PATHS_LABEL && key != PROJECT_NODE_LABEL);
        }
    }
    Ok(())
}

/// The bind mounts of the project's paths, with their sources.
fn binds<'s>(spec: &'s ServiceSpec, project: &'s Path) -> impl Iterator<Item = (&'s Mount, &'s Path)> {
    spec.task.container.mounts.iter().filter_map(move |mount| match &mount.kind {
        MountKind::Bind { source, .. } => {
            Some((mount, Path::new(source))).filter(|it| it.1.starts_with(project))
        }
        _ => None,
    })
}

impl Sender<'_> {
    async fn files_of(
        &self,
        spec: &ServiceSpec,
        known: Option<&ServiceSpec>,
    ) -> Result<Vec<ProjectFile>, Failure> {
        let requested = spec.labels.get(ProjectFile::LABEL).map(|value| value.parse::<bool>()).transpose();
        let requested = requested.map_err(|_| {
            Failure::Invalid(format!(
                "service {}: the label {} must be true or false",
                spec.name,
                ProjectFile::LABEL
            ))
        })?;
        let known = known.map(|known| &known.task.container);
        let mut files = Vec::new();
        for (mount, source) in binds(spec, self.project) {
            let is_deployed_bind =
                known.is_some_and(|it| it.mounts.contains(mount) && !it.has_copy_of(mount));
            if requested.unwrap_or(!(is_deployed_bind || (self.node.is_some() && may_be_rewritten(mount)))) {
                let before =
                    known.and_then(|it| it.project_files.iter().find(|it| it.target == mount.target));
                files.extend(self.file(&spec.name, mount, source, before).await?);
            }
        }
        files.sort_by(|one, other| one.target.cmp(&other.target));
        Ok(files)
    }

    /// None if it stays a bind mount.
    async fn file(
        &self,
        service: &str,
        mount: &Mount,
        source: &Path,
        before: Option<&ProjectFile>,
    ) -> Result<Option<ProjectFile>, Failure> {
        let relative = Path::new(".").join(source.strip_prefix(self.project).unwrap_or(source));
        let unsent = format!("service {service}: {} is not sent with the release", relative.display());
        let stays = |reason: &str| {
            output::warning(&format!(
                "WARNING: {unsent}, so its node must have {}: {reason}.",
                source.display()
            ));
            Ok(None)
        };
        let original = match self.original(mount, source) {
            Ok(original) => original,
            Err(_) if self.node.is_some() && before.is_none() => return Ok(None),
            Err(reason) => return stays(&reason),
        };
        let Archive { bytes, digest, modified } = match Archive::of(&original, before, self.now) {
            Ok(archive) => archive,
            Err(error) if self.node.is_some() => return stays(&error.to_string()),
            Err(error) => {
                return Err(Failure::Invalid(format!(
                    "{unsent}: {error}.\nCopy it into the image, keep it in a named volume, or put it on the nodes and \
                     mount that path. Nothing was changed."
                )));
            }
        };
        let image = match self.upload(bytes).await {
            Err(Failure::Daemon { status: 404 | 501, .. }) => {
                return stays("a manager runs an older version");
            }
            image => image?,
        };
        let source = if self.node.is_some() { source } else { &relative }.display().to_string();
        Ok(Some(ProjectFile {
            target: mount.target.clone(),
            source,
            node: self.node,
            image,
            digest,
            modified,
        }))
    }

    /// The real path of configuration, or why the mount is none.
    fn original(&self, mount: &Mount, source: &Path) -> Result<PathBuf, String> {
        if let Some(ServiceSpec { name, .. }) = self.mounts.writer(source) {
            return Err(format!(
                "{name} may keep data there. Use a named volume for data, or add :ro if it is only read"
            ));
        }
        let is_private = matches!(
            mount.kind,
            MountKind::Bind { propagation: Propagation::RPrivate | Propagation::Private, .. }
        );
        if !is_private || mount.target.contains("{{") {
            return Err("it is mounted with propagation or a template".into());
        }
        let real = source.canonicalize().map_err(|error| format!("it cannot be read here: {error}"))?;
        if !real.starts_with(self.project) || self.mounts.writer(&real).is_some() {
            return Err("it is a link to data, or out of the project".into());
        }
        Ok(real)
    }

    /// Returns the name of the image.
    async fn upload(&self, archive: Vec<u8>) -> Result<String, Failure> {
        const FAILED: &str = "cannot send the project's files";
        let path = format!("{}/files", stack_path(self.stack));
        let answer = self.client.upload(&path, body_from(std::io::Cursor::new(archive))).await?;
        let answer = answer.collect().await.map_err(|error| Failure::operation(FAILED, error))?;
        serde_json::from_slice(&answer.to_bytes()).map_err(|error| Failure::operation(FAILED, error))
    }
}
