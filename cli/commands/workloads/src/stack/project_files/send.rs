//! Uploads the copies of configuration, and puts them into the specs.
//!
//! Unchanged files are sent too: that replaces a copy that was lost, and changes no spec.

use std::path::{Path, PathBuf};

use http_body_util::BodyExt;
use skep_archive::ProjectArchive;
use skep_client::{Failure, body_from};
use skep_model::{DataPath, MountKind, ProjectFile, Propagation, ServiceSpec};
use skep_terminal::output;
use skep_terminal::stack_services::stack_path;

use super::project_paths::ProjectPaths;
use super::rule::{may_be_rewritten, note_kept_originals};
use super::runs::Runs;

/// What becomes of a mount of a relative path.
enum Outcome {
    Sent(ProjectFile),
    /// It gets a place on a node.
    Data,
    /// Configuration that cannot be sent. An empty place would not do, so the node must have the client's path.
    AsWritten,
}

impl ProjectPaths<'_> {
    /// Returns the relative paths that are data.
    pub(super) async fn send_configuration(
        &self,
        spec: &mut ServiceSpec,
        runs: Option<&Runs>,
    ) -> Result<Vec<DataPath>, Failure> {
        let (requested, mut data) = (requested(spec)?, Vec::new());
        for mount in spec.task.container.mounts.clone() {
            let Some(relative) = self.directory.relative(&mount) else { continue };
            let path = DataPath { service: spec.name.clone(), mount, relative };
            let may_send = !path.is_outside() && requested.unwrap_or_else(|| !self.stays_data(&path));
            match if may_send { self.send(&path, runs).await? } else { Outcome::Data } {
                Outcome::Sent(file) => {
                    if runs.is_none() || !self.keep_other_clients(spec, &path, &file).await {
                        self.add_file(spec, file);
                    }
                }
                Outcome::Data => data.push(path),
                Outcome::AsWritten => {}
            }
        }
        note_kept_originals(spec);
        Ok(data)
    }

    /// Whether the path is kept from being sent, even if it looks like configuration: it is deployed as data, or a program on
    /// this node may rewrite it.
    fn stays_data(&self, path: &DataPath) -> bool {
        let is_deployed_data = match self.deployed_paths().mount_of(path) {
            Some(mount) if mount.bind_source().is_some() => *mount == path.mount,
            // It may only have lacked `:ro`, or have been a missing file. What had `:ro` before is another service's data.
            Some(mount) => {
                (mount.read_only || !path.mount.read_only)
                    && !(mount.creates_directory() && path.source().is_file())
            }
            None => false,
        };
        is_deployed_data || (self.node.is_some() && may_be_rewritten(&path.mount))
    }

    /// Sends the files of an awaited service that no other mounts, such as migrations: without them it would succeed in doing
    /// nothing. None for any other path.
    pub(super) async fn send_as_input(
        &self,
        spec: &ServiceSpec,
        path: &DataPath,
    ) -> Result<Option<ProjectFile>, Failure> {
        let is_wanted = self.node.is_none() && self.is_input(path) && requested(spec)? != Some(false);
        let (true, Ok(real)) = (is_wanted, self.real_path(path)) else { return Ok(None) };
        let Outcome::Sent(file) = self.upload(path, &real).await? else { return Ok(None) };
        Ok(Some(file))
    }

    fn is_input(&self, path: &DataPath) -> bool {
        self.is_awaited(&path.service)
            && self.mounts.users(path.source()).all(|user| user.name == path.service)
    }

    /// Leaves a one-time service's file as it is deployed, if that has the same content but comes from a node and not from a
    /// remote client, or the reverse. Any change of its spec would run the service again.
    async fn keep_other_clients(&self, spec: &mut ServiceSpec, path: &DataPath, file: &ProjectFile) -> bool {
        let before = self.sent_before(path).filter(|it| it.node != file.node && it.digest == file.digest);
        let Some((before, known)) = before.zip(self.deployed.get(&spec.name)) else { return false };
        let original = known.task.container.mounts.iter().find(|mount| before.is_copy_of(mount));
        // A token may lack the grant for the original.
        if original.is_some() && self.client.is_confined().await {
            return false;
        }
        let container = &mut spec.task.container;
        let own = container.mounts.iter().position(|mount| mount.target == file.target);
        own.into_iter().for_each(|own| drop(container.mounts.splice(own..=own, original.cloned())));
        container.project_files.push(before.clone());
        container.project_files.sort_by(|one, other| one.target.cmp(&other.target));
        true
    }

    fn add_file(&self, spec: &mut ServiceSpec, file: ProjectFile) {
        let container = &mut spec.task.container;
        container.mounts.retain(|mount| self.node.is_some() || mount.target != file.target);
        container.project_files.push(file);
        container.project_files.sort_by(|one, other| one.target.cmp(&other.target));
    }

    fn sent_before(&self, path: &DataPath) -> Option<&ProjectFile> {
        let files = &self.deployed.get(&path.service)?.task.container.project_files;
        files.iter().find(|file| file.target == path.mount.target)
    }

    async fn send(&self, path: &DataPath, runs: Option<&Runs>) -> Result<Outcome, Failure> {
        let before = self.sent_before(path);
        let writer = self.mounts.writer(path.source()).filter(|_| !(before.is_some() && self.is_input(path)));
        let real = match writer {
            Some(ServiceSpec { name, .. }) => Err(format!(
                "{name} may keep data there. Use a named volume for data, or add :ro if it is only read"
            )),
            None => self.real_path(path),
        };
        let is_missing = path.source().symlink_metadata().is_err();
        match (real, before) {
            (Err(_), None) if self.node.is_some() || writer.is_some() || is_missing => Ok(Outcome::Data),
            (Err(_), Some(_)) if self.node.is_none() && writer.is_some() && !is_missing => Ok(Outcome::Data),
            (Err(reason), _) => Ok(not_sent(path, &reason)),
            // What a one-time service has written there itself is no reason to run it again.
            (Ok(real), Some(before))
                if !path.mount.read_only
                    && before.is_copy_of(&path.mount)
                    && runs.is_some_and(|runs| !runs.has_edit_since_sent(&real, &before.digest)) =>
            {
                Ok(Outcome::Sent(before.clone()))
            }
            (Ok(real), _) => self.upload(path, &real).await,
        }
    }

    /// The real path of configuration, or why it cannot be sent.
    fn real_path(&self, path: &DataPath) -> Result<PathBuf, String> {
        let is_private = matches!(
            path.mount.kind,
            MountKind::Bind { propagation: Propagation::RPrivate | Propagation::Private, .. }
        );
        if !is_private || path.mount.target.contains("{{") {
            return Err("it is mounted with propagation or a template".into());
        }
        let real =
            path.source().canonicalize().map_err(|error| format!("it cannot be read here: {error}"))?;
        let is_link_to_data = real != path.source() && self.mounts.writer(&real).is_some();
        if !real.starts_with(&self.directory.path) || is_link_to_data {
            return Err("it is a link to data, or out of the project".into());
        }
        Ok(real)
    }

    async fn upload(&self, path: &DataPath, real: &Path) -> Result<Outcome, Failure> {
        let before = self.sent_before(path);
        let ProjectArchive { bytes, digest, modified } = match ProjectArchive::of(real, before, self.now) {
            Ok(archive) => archive,
            Err(error) if self.node.is_some() => return Ok(not_sent(path, &error.to_string())),
            Err(error) => {
                return Err(Failure::Invalid(format!(
                    "service {}: {} is not sent with the release: {error}.\nCopy it into the image, keep it in a named volume, \
                     or put it on the nodes and mount that path. Nothing was changed.",
                    path.service,
                    path.shown()
                )));
            }
        };
        let image = self.upload_archive(bytes).await?;
        let source = if self.node.is_some() { path.source().display().to_string() } else { path.shown() };
        // A copy that an older client has sent stays as it is until its next edit, so that no task restarts for the upgrade.
        let is_older =
            before.is_some_and(|it| it.node.is_none() && it.writable.is_none() && it.digest == digest);
        let writable = (self.node.is_none() && !is_older).then_some(!path.mount.read_only);
        let target = path.mount.target.clone();
        Ok(Outcome::Sent(ProjectFile { target, source, node: self.node, image, digest, modified, writable }))
    }

    /// Returns the name of the image.
    async fn upload_archive(&self, archive: Vec<u8>) -> Result<String, Failure> {
        const FAILED: &str = "cannot send the project's files";
        let path = format!("{}/files", stack_path(self.stack));
        let answer = self.client.upload(&path, body_from(std::io::Cursor::new(archive))).await?;
        let answer = answer.collect().await.map_err(|error| Failure::operation(FAILED, error))?;
        serde_json::from_slice(&answer.to_bytes()).map_err(|error| Failure::operation(FAILED, error))
    }
}

/// What the service's label says about sending.
fn requested(spec: &ServiceSpec) -> Result<Option<bool>, Failure> {
    let value = spec.labels.get(ProjectFile::LABEL).map(|value| value.parse::<bool>()).transpose();
    value.map_err(|_| {
        Failure::Invalid(format!(
            "service {}: the label {} must be true or false",
            spec.name,
            ProjectFile::LABEL
        ))
    })
}

fn not_sent(path: &DataPath, reason: &str) -> Outcome {
    output::warning(&format!(
        "WARNING: service {}: {} is not sent with the release, so its node must have {}: {reason}.",
        path.service,
        path.shown(),
        path.source().display()
    ));
    Outcome::AsWritten
}
