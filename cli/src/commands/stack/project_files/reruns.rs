//! Finds the one-time services whose files have been edited since they last ran, such as a migration's.
//!
//! On a node, such a service mounts the original, and may write there too. A change during one of its runs counts as its own, so
//! that a seed is not repeated. Where another service may write as well, only the scripts in directories of migrations count.

use std::fs::{self, Metadata};
use std::ops::RangeInclusive;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

use sha2::{Digest, Sha256};
use skep_client::{Failure, Filters, Query};
use skep_model::{DependencyCondition, MountRole, RestartCondition, ServiceSpec, limits};
use skep_rest::Task;

use super::project_paths::{ProjectPaths, shown};
use crate::output;

/// The digest of the files with which a one-time service was last deployed. A new checkout of the same files is no edit.
const DIGEST_LABEL: &str = "skep.project-digest";
/// The extensions of the files in which migrations and seeds are written.
const SCRIPTS: [&str; 13] =
    ["cs", "exs", "go", "java", "js", "php", "pl", "py", "rb", "sh", "sql", "ts", "xml"];

/// The beginnings of the names of the directories in which tools keep them. Servers do write scripts, such as compiled templates, but not
/// there.
const MIGRATIONS: [&str; 5] = ["alembic", "changelog", "drizzle", "migrat", "sql"];

/// The runs of a service that has completed. Times are in nanoseconds.
#[derive(Debug)]
pub(super) struct Runs(Vec<Run>);

#[derive(Debug)]
struct Run {
    time: RangeInclusive<i128>,
    has_completed: bool,
    /// Those of the project files that were sent with it.
    digests: Vec<String>,
}

/// A path that a service mounts.
#[derive(Debug)]
struct Input<'a> {
    path: &'a Path,
    only_migrations: bool,
}

impl ProjectPaths<'_> {
    /// None unless the service has completed and is not running.
    pub(super) async fn runs_of(&self, spec: &ServiceSpec) -> Result<Option<Runs>, Failure> {
        let has_files =
            spec.task.container.mounts.iter().any(|mount| self.directory.relative(mount).is_some());
        if !has_files || !may_run_once(spec) || !self.deployed.contains_key(&spec.name) {
            return Ok(None);
        }
        let filters = Filters::default().with("service", &spec.name).json();
        let tasks: Vec<Task> =
            self.client.get(Query::new("/tasks").with_some("filters", filters.as_deref()).as_str()).await?;
        let is_running = tasks.iter().any(|task| matches!(task.status.known_state(), "starting" | "running"));
        let runs: Vec<Run> = tasks.iter().filter_map(Run::of).collect();
        Ok((!is_running && runs.iter().any(|run| run.has_completed)).then_some(Runs(runs)))
    }

    /// Notes the digest of the paths that are not sent, and returns whether the service has to run again for them.
    pub(super) fn runs_again(&self, spec: &mut ServiceSpec, runs: Option<&Runs>) -> bool {
        let known = self.deployed.get(&spec.name);
        let before = known.and_then(|known| known.labels.get(DIGEST_LABEL));
        let inputs = self.inputs(spec);
        let edited = runs.and_then(|runs| inputs.iter().find(|input| runs.has_edit_since_last(input)));
        let is_server =
            !spec.endpoint.ports.is_empty() || spec.is_proxied() || spec.task.container.health.is_some();
        let is_first = known.is_none() && may_run_once(spec) && !is_server;
        let needs_digest = edited.is_some() || (is_first && !inputs.is_empty());
        let digest = if needs_digest { Some(digest_of(&inputs)) } else { before.cloned() };
        let edited = edited.filter(|_| digest.as_ref() != before).map(|input| input.path.to_owned());
        spec.labels.extend(digest.map(|digest| (DIGEST_LABEL.into(), digest)));
        if let Some(path) = &edited {
            let relative =
                path.strip_prefix(&self.directory.path).map_or_else(|_| path.display().to_string(), shown);
            output::warning(&format!("Service {} runs again, because {relative} has changed", spec.name));
        }
        edited.is_some()
    }

    fn inputs<'s>(&self, spec: &'s ServiceSpec) -> Vec<Input<'s>> {
        let mounts =
            spec.task.container.mounts.iter().filter(|mount| self.directory.relative(mount).is_some());
        let unsent = mounts.filter(|mount| spec.role_of(mount) != MountRole::Configuration);
        let paths = unsent.filter_map(|mount| mount.bind_source().map(Path::new));
        paths.map(|path| Input { path, only_migrations: self.has_other_writer(path, &spec.name) }).collect()
    }

    fn has_other_writer(&self, path: &Path, service: &str) -> bool {
        // Outside the project, anybody may write.
        !path.starts_with(&self.directory.path)
            || self.mounts.writers(path).any(|writer| writer.name != service)
    }

    /// Whether another service waits for this one to complete.
    pub(super) fn is_awaited(&self, service: &str) -> bool {
        let mut dependencies = self.declared.iter().flat_map(|spec| &spec.depends_on);
        dependencies
            .any(|it| it.service == service && it.condition == DependencyCondition::CompletedSuccessfully)
    }
}

fn may_run_once(spec: &ServiceSpec) -> bool {
    spec.mode.replicas().is_some()
        && !spec.mode.is_job()
        && spec.task.restart.condition != RestartCondition::Any
}

impl Run {
    fn of(task: &Task) -> Option<Self> {
        let nanos = |text: &str| text.parse::<jiff::Timestamp>().ok().map(jiff::Timestamp::as_nanosecond);
        let files = task.spec.container_spec.project_files.iter().flatten();
        // One that has not started has written nothing.
        matches!(task.status.known_state(), "complete" | "failed").then_some(Self {
            time: nanos(&task.created_at)?..=nanos(&task.status.timestamp)?,
            has_completed: task.status.known_state() == "complete",
            digests: files.map(|file| file.digest.clone()).collect(),
        })
    }
}

impl Runs {
    fn has_edit_since_last(&self, input: &Input<'_>) -> bool {
        let last = self.0.iter().filter(|run| run.has_completed).map(|run| *run.time.start()).max();
        self.has_edit(input, last)
    }

    /// Whether the original of a project file has been edited since the version with this digest was sent.
    pub(super) fn has_edit_since_sent(&self, path: &Path, digest: &str) -> bool {
        let with_it = self.0.iter().filter(|run| run.digests.iter().any(|own| own == digest));
        self.has_edit(&Input { path, only_migrations: false }, with_it.map(|run| *run.time.start()).min())
    }

    fn has_edit(&self, input: &Input<'_>, since: Option<i128>) -> bool {
        entries(input).any(|(_, metadata)| {
            let changed = i128::from(metadata.ctime()) * 1_000_000_000 + i128::from(metadata.ctime_nsec());
            Some(changed) > since && !self.0.iter().any(|run| run.time.contains(&changed))
        })
    }
}

/// Beyond the limit of what can be sent, files count by their sizes.
fn digest_of(inputs: &[Input<'_>]) -> String {
    let (mut digest, mut bytes_left) = (Sha256::new(), limits::PROJECT_FILE_BYTES_MAX as u64);
    for input in inputs {
        for (path, metadata) in entries(input).filter(|(_, metadata)| !metadata.is_dir()) {
            digest.update(path.strip_prefix(input.path).unwrap_or(&path).as_os_str().as_encoded_bytes());
            digest.update(format!("\0{}\0", metadata.len()));
            if metadata.is_file() && metadata.len() <= bytes_left {
                bytes_left -= metadata.len();
                digest.update(fs::read(&path).unwrap_or_default());
            }
        }
    }
    hex::encode(digest.finalize())
}

/// The files and directories that count, always in the same order. What cannot be read is left out.
fn entries(input: &Input<'_>) -> impl Iterator<Item = (PathBuf, Metadata)> {
    // Only the path itself may be a link that is followed.
    let mut open = Vec::from_iter(input.path.metadata().map(|metadata| (input.path.to_owned(), metadata)));
    let all = std::iter::from_fn(move || {
        let (path, metadata) = open.pop()?;
        let inside = metadata.is_dir().then(|| path.read_dir()).into_iter().flatten().flatten().flatten();
        let inside = inside.filter(|entry| entry.file_name() != ".git");
        let mut inside: Vec<_> =
            inside.filter_map(|entry| Some((entry.path(), entry.metadata().ok()?))).collect();
        inside.sort_by(|one, other| other.0.cmp(&one.0));
        open.extend(inside);
        Some((path, metadata))
    });
    let (only_migrations, above) =
        (input.only_migrations, input.path.parent().unwrap_or(input.path).to_owned());
    all.filter(move |(path, metadata)| {
        !only_migrations || (metadata.is_file() && is_migration(path.strip_prefix(&above).unwrap_or(path)))
    })
}

fn is_migration(path: &Path) -> bool {
    let directories = path.parent().map(|parent| parent.to_string_lossy().to_lowercase()).unwrap_or_default();
    path.extension().is_some_and(|own| SCRIPTS.iter().any(|known| own == *known))
        && MIGRATIONS.iter().any(|word| directories.split('/').any(|name| name.starts_with(word)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_an_edit_unless_a_task_may_have_made_it() {
        let directory = tempfile::tempdir().unwrap();
        fs::write(directory.path().join("rows.db"), "1").unwrap();
        let now = jiff::Timestamp::now().as_nanosecond();
        let minutes = |count: i128| now + count * 60_000_000_000;
        let has_edit = |from, to, only_migrations| {
            let run = Run { time: minutes(from)..=minutes(to), has_completed: true, digests: Vec::new() };
            Runs(vec![run]).has_edit_since_last(&Input { path: directory.path(), only_migrations })
        };
        assert!(has_edit(-20, -10, false));
        assert!(!has_edit(-10, 10, false), "it was written during the run");
        assert!(!has_edit(10, 20, false), "the run has seen it");
        assert!(!has_edit(-20, -10, true), "a server may have written it");
        for (name, counts) in [("cache/view.php", false), ("migrations/V2.sql", true)] {
            fs::create_dir(directory.path().join(name).parent().unwrap()).unwrap();
            fs::write(directory.path().join(name), "2").unwrap();
            assert_eq!(has_edit(-20, -10, true), counts, "{name}");
        }
    }

    #[test]
    fn every_checkout_of_the_same_files_has_the_same_digest() {
        let digest = |text: &str| {
            let directory = tempfile::tempdir().unwrap();
            fs::write(directory.path().join("V1.sql"), text).unwrap();
            digest_of(&[Input { path: directory.path(), only_migrations: false }])
        };
        assert_eq!(digest("a"), digest("a"));
        assert_ne!(digest("a"), digest("b"));
    }
}
