//! Finds the one-time services whose files have changed since they last ran, such as a migration's.
//!
//! An edit runs the service again. A change that a task may have made does not, so that a seed is not repeated. It is reported
//! instead, so that no migration is skipped in silence.

use std::path::{Path, PathBuf};

use skep_client::{Failure, Filters, Query};
use skep_model::{DependencyCondition, Mount, RestartCondition, ServiceSpec, shown_relative};
use skep_rest::{Service, StackDeployed, Task};
use skep_terminal::output;
use skep_terminal::stack_services::of_stack;

use super::inputs::{Input, digest_of, is_script};
use super::project_paths::ProjectPaths;
use super::runs::Runs;

/// The digest of the files with which a one-time service was last deployed. A new checkout of the same files is no edit.
const DIGEST_LABEL: &str = "skep.project-digest";
const FILES_NAMED: usize = 5;

/// The one-time services of a deployment whose files have changed.
#[derive(Debug, Default)]
pub(crate) struct Reruns {
    /// Those that have to run again although their tasks are the same.
    pub(crate) due: Vec<String>,
    skipped: Vec<SkippedRun>,
}

#[derive(Debug)]
struct SkippedRun {
    service: String,
    reason: String,
}

impl Reruns {
    /// Names those that do not run again. A new image, for one, runs a service anyway.
    pub(crate) fn report_skipped(&self, stack: &str, done: &StackDeployed) {
        for SkippedRun { service, reason } in &self.skipped {
            if !done.replaced.contains(service) {
                let key = service.strip_prefix(&format!("{stack}_")).unwrap_or(service);
                output::warning(&format!(
                    "Service {service} does not run again: {reason}. If it should: skep up --force-recreate {key}"
                ));
            }
        }
    }
}

impl ProjectPaths<'_> {
    /// None unless the service is known to be a one-time service: it has completed, or it runs and is awaited.
    pub(super) async fn runs_of(&self, spec: &ServiceSpec) -> Result<Option<Runs>, Failure> {
        if self.own_paths(spec).next().is_none()
            || !self.may_run_once(spec)
            || !self.deployed.contains_key(&spec.name)
        {
            return Ok(None);
        }
        // These two lists have been read already.
        let services = of_stack(self.client, self.stack).await?;
        let filters = Filters::default().with_stack(self.stack).json();
        let mut tasks: Vec<Task> =
            self.client.get(Query::new("/tasks").with_some("filters", filters.as_deref()).as_str()).await?;
        tasks.retain(|task| {
            services.iter().any(|service| service.id == task.service_id && service.spec.name == spec.name)
        });
        let runs = Runs::of(&tasks, self.clock_lead);
        let is_one_time = runs.is_done() || (runs.is_running() && self.is_awaited(&spec.name));
        Ok(is_one_time.then_some(runs))
    }

    /// Adds the service to `reruns` if its files have changed, and labels it with the digest of those that are not sent.
    pub(super) async fn check_files(
        &self,
        spec: &mut ServiceSpec,
        runs: Option<&Runs>,
        reruns: &mut Reruns,
    ) -> Result<(), Failure> {
        let Some(known) = self.deployed.get(&spec.name) else { return self.note_first_digest(spec).await };
        spec.copy_label(DIGEST_LABEL, known);
        let Some(runs) = runs else { return Ok(()) };
        let inputs = self.unsent_inputs(spec).await?;
        let (mut edited, mut unclear) = (None, self.unclear_originals(spec, runs));
        for input in &inputs {
            let changes = runs.changes_since_last(input);
            if changes.has_edit {
                edited = Some(self.name_of(&input.path));
            }
            unclear.extend(changes.unclear);
        }
        // Another checkout may have files that are older than the last run, and yet unknown to it.
        let may_differ = edited.is_some()
            || (self.node.is_none() && !inputs.is_empty() && known.labels.contains_key(DIGEST_LABEL));
        let digest = may_differ.then(|| digest_of(&inputs));
        let new_digest = digest.filter(|digest| known.labels.get(DIGEST_LABEL) != Some(digest));
        let reason = match (edited, new_digest) {
            (Some(path), Some(digest)) if runs.is_done() => {
                output::warning(&format!("Service {} runs again, because {path} has changed", spec.name));
                spec.labels.insert(DIGEST_LABEL.into(), digest);
                reruns.due.push(spec.name.clone());
                return Ok(());
            }
            (Some(path), Some(_)) => format!("{path} has changed, but its last run has not ended yet"),
            _ if !unclear.is_empty() => {
                format!("{} changed, but a task may have written that", self.list(unclear))
            }
            (None, Some(_)) => {
                "its files differ from the deployed ones, but are older than its last run".into()
            }
            (_, None) => return Ok(()),
        };
        reruns.skipped.push(SkippedRun { service: spec.name.clone(), reason });
        Ok(())
    }

    async fn note_first_digest(&self, spec: &mut ServiceSpec) -> Result<(), Failure> {
        let is_server =
            !spec.endpoint.ports.is_empty() || spec.is_proxied() || spec.task.container.health.is_some();
        if self.may_run_once(spec) && !is_server {
            let inputs = self.unsent_inputs(spec).await?;
            if !inputs.is_empty() {
                spec.labels.insert(DIGEST_LABEL.into(), digest_of(&inputs));
            }
        }
        Ok(())
    }

    /// The files of configuration that have changed during a run, and so have not been sent again.
    fn unclear_originals(&self, spec: &ServiceSpec, runs: &Runs) -> Vec<PathBuf> {
        let sent = self.own_paths(spec).filter(|(mount, _)| spec.task.container.has_copy_of(mount));
        sent.flat_map(|(mount, path)| {
            let input = Input { path: path.to_owned(), is_writable: !mount.read_only, shared: Vec::new() };
            runs.changes_since_last(&input).unclear
        })
        .collect()
    }

    async fn unsent_inputs(&self, spec: &ServiceSpec) -> Result<Vec<Input>, Failure> {
        let mut inputs = Vec::new();
        for (mount, path) in self.own_paths(spec) {
            if !spec.task.container.has_copy_of(mount) {
                let shared = self.written_by_others(path, &spec.name).await?;
                inputs.push(Input { path: path.to_owned(), is_writable: !mount.read_only, shared });
            }
        }
        Ok(inputs)
    }

    /// The paths above or below this one to which other services may write.
    async fn written_by_others(&self, path: &Path, service: &str) -> Result<Vec<PathBuf>, Failure> {
        let mut others: Vec<ServiceSpec> =
            self.declared.iter().chain(self.deployed.values()).cloned().collect();
        if !path.starts_with(&self.directory.path) {
            let of_all_stacks: Vec<Service> = self.client.get("/services").await?;
            others
                .extend(of_all_stacks.into_iter().filter_map(|other| ServiceSpec::try_from(other.spec).ok()));
        }
        others.retain(|other| other.name != service);
        let writable =
            others.iter().flat_map(|other| &other.task.container.mounts).filter(|mount| !mount.read_only);
        let overlaps = |source: &&Path| {
            // Monitoring agents mount the whole host, and often without `:ro`.
            source.parent().is_some() && (source.starts_with(path) || path.starts_with(source))
        };
        Ok(writable.filter_map(super::rule::host_path).filter(overlaps).map(Path::to_owned).collect())
    }

    /// The service's mounts of the client's relative paths, each with its source.
    fn own_paths<'s>(&self, spec: &'s ServiceSpec) -> impl Iterator<Item = (&'s Mount, &'s Path)> {
        let relative =
            spec.task.container.mounts.iter().filter(|mount| self.directory.relative(mount).is_some());
        relative.filter_map(|mount| Some((mount, Path::new(mount.bind_source()?))))
    }

    /// Names the likeliest edits first: scripts, and what is near the top.
    fn list(&self, mut files: Vec<PathBuf>) -> String {
        files.sort_by_cached_key(|file| (!is_script(file), file.components().count()));
        let named = Vec::from_iter(files.iter().take(FILES_NAMED).map(|file| self.name_of(file))).join(", ");
        match files.len().saturating_sub(FILES_NAMED) {
            0 => named,
            more => format!("{named} and {more} more"),
        }
    }

    fn name_of(&self, path: &Path) -> String {
        path.strip_prefix(&self.directory.path).map_or_else(|_| path.display().to_string(), shown_relative)
    }

    /// Whether another service waits for this one to complete.
    pub(super) fn is_awaited(&self, service: &str) -> bool {
        let mut dependencies = self.declared.iter().flat_map(|spec| &spec.depends_on);
        dependencies
            .any(|it| it.service == service && it.condition == DependencyCondition::CompletedSuccessfully)
    }

    /// Whether its file lets it end.
    fn may_run_once(&self, spec: &ServiceSpec) -> bool {
        let can_end = spec.task.restart.condition != RestartCondition::Any
            || self.facts.without_restart.contains(&spec.name);
        spec.mode.replicas().is_some() && !spec.mode.is_job() && can_end
    }
}
