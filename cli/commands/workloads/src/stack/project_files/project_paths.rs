//! Takes the paths of a project through the steps: sending, describing the rest, and one-time services.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use skep_client::{Client, Failure};
use skep_model::{Mount, NodeId, ServiceSpec, StackSpec};
use skep_rest::{Info, ProjectPath};

use super::reruns::Reruns;
use super::rule::ProjectMounts;
use crate::stack::{Deployment, ProjectFacts, deployed};

/// Where a project's files are on the client.
#[derive(Debug)]
pub(crate) struct ProjectDirectory {
    pub(crate) path: PathBuf,
    /// The sources of bind mounts that the files give as relative paths, here as absolute ones.
    pub(crate) relative_sources: BTreeSet<PathBuf>,
}

/// What all steps know about the project and its stack.
pub(super) struct ProjectPaths<'a> {
    pub(super) client: &'a Client,
    pub(super) facts: &'a ProjectFacts,
    pub(super) directory: &'a ProjectDirectory,
    pub(super) stack: &'a str,
    /// All services of the file: one that is left out now may write to a path later.
    pub(super) declared: &'a [ServiceSpec],
    pub(super) deployed: &'a BTreeMap<String, ServiceSpec>,
    pub(super) mounts: ProjectMounts<'a>,
    /// The node on which this command runs.
    pub(super) node: Option<NodeId>,
    pub(super) now: u64,
    /// How many nanoseconds the client's clock is ahead of the swarm's.
    pub(super) clock_lead: i128,
}

/// Sends the configuration, and describes the other paths.
pub(crate) async fn resolve(
    client: &Client,
    deployment: &Deployment,
    stack: &mut StackSpec,
) -> Result<(Vec<ProjectPath>, Reruns), Failure> {
    let Some(facts @ ProjectFacts { directory: Some(directory), .. }) = &deployment.project else {
        return Ok(Default::default());
    };
    let declared = &deployment.selection.declared;
    let mut mounts = stack.services.iter().flat_map(|spec| &spec.task.container.mounts);
    if !mounts.any(|mount| directory.relative(mount).is_some()) {
        return Ok(Default::default());
    }
    let deployed = deployed::specs(client, &stack.name).await?;
    let kept = deployed.values().filter(|known| stack.services.iter().all(|spec| spec.name != known.name));
    let mounts = ProjectMounts::of(&directory.path, declared.iter().chain(kept));
    let (info, now) = (client.get::<Info>("/info").await?, jiff::Timestamp::now());
    let node = if client.is_local() { info.swarm.node_id.parse().ok() } else { None };
    let project = ProjectPaths {
        client,
        facts,
        directory,
        stack: &stack.name,
        declared,
        deployed: &deployed,
        mounts,
        node,
        now: now.as_second().unsigned_abs(),
        clock_lead: if client.is_local() { 0 } else { clock_lead(now, &info) },
    };
    let (mut data, mut reruns) = (Vec::new(), Reruns::default());
    for spec in &mut stack.services {
        let runs = project.runs_of(spec).await?;
        let mut elsewhere = Vec::new();
        for path in project.send_configuration(spec, runs.as_ref().filter(|runs| runs.is_done())).await? {
            let described = project.describe(spec, &path).await?;
            if described.copy.is_some() || !project.stays_at_source(&path) {
                elsewhere.push(path.mount.target);
            }
            data.push(described);
        }
        // An edit on this computer means nothing to a task that has the path from elsewhere.
        let mut seen = spec.clone();
        seen.task.container.mounts.retain(|mount| !elsewhere.contains(&mount.target));
        project.check_files(&mut seen, runs.as_ref(), &mut reruns).await?;
        spec.labels = seen.labels;
    }
    Ok((data, reruns))
}

/// The answer's way to the client looks like a lead too, so one below a second counts as none.
fn clock_lead(now: jiff::Timestamp, info: &Info) -> i128 {
    let lead = info.system_time.parse().map(|theirs| now.duration_since(theirs)).unwrap_or_default();
    if lead.as_secs() == 0 { 0 } else { lead.as_nanos() }
}

impl ProjectDirectory {
    /// The way from the project to a mount's source, such as `data` or `../media`. None for an absolute path outside it.
    pub(super) fn relative(&self, mount: &Mount) -> Option<PathBuf> {
        let source = Path::new(mount.bind_source()?);
        if !source.starts_with(&self.path) && !self.relative_sources.contains(source) {
            return None;
        }
        self.path.ancestors().enumerate().find_map(|(levels_up, above)| {
            let down = source.strip_prefix(above).ok()?;
            Some(
                std::iter::repeat_n(Path::new(".."), levels_up)
                    .chain([down])
                    .flat_map(Path::components)
                    .collect(),
            )
        })
    }
}
