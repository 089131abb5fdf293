//! What only the client and the nodes know about a project, and the steps that complete its services.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;

use skep_model::{
    DataPath, DependencyCondition, DeployedPaths, NewSubpath, NodeId, Platform, ProjectFile, PullPolicy,
    ServiceSpec, StackSpec, Volume,
};
use skep_plan::ProjectOrigin;
use skep_store::View;

use super::{Followers, conventions, mounts, moved_tags, names, places};
use crate::{ControlError, Finding};

/// What comes with the deployment of a project. All names are full names.
#[derive(Clone, Debug, Default)]
pub struct Project {
    /// On the client.
    pub directory: PathBuf,
    pub paths: Vec<ProjectPath>,
    /// All services as the file has them, also those that this deployment leaves out.
    pub declared: Vec<ServiceSpec>,
    /// The services for which the file has no restart policy.
    pub without_restart: Vec<String>,
    /// The stack that its directory would name, if the files or variables name another one.
    pub default_stack: Option<String>,
    pub tags: BTreeMap<String, ServiceTags>,
    /// Whether an image is refused unless its service has had it, or the node has it.
    pub refuses_new_images: bool,
    pub nodes: NodeAnswers,
}

/// A relative path, and what the client has there.
#[derive(Clone, Debug)]
pub struct ProjectPath {
    pub path: DataPath,
    pub has_content: bool,
    /// Whether some service may write there.
    pub has_writer: bool,
    /// An empty one like the client's, since a program may have been given just that owner and mode.
    pub empty: NewSubpath,
    /// For the input of a migration: its copy, or why there is none.
    pub copy: Option<Result<ProjectFile, String>>,
}

/// The tags that a registry has resolved for a service. Its spec has their newest digests.
#[derive(Clone, Debug, Default)]
pub struct ServiceTags {
    /// Empty unless a registry has resolved it.
    pub image: String,
    /// The same for each `pre_start` step.
    pub steps: Vec<String>,
    pub policy: Option<PullPolicy>,
    /// The digest that `skep pull` has asked for.
    pub pulled: String,
}

/// An image as a spec names it.
#[derive(Clone, Debug)]
pub struct PinnedImage {
    pub image: String,
    pub platforms: Vec<Platform>,
}

/// The paths that no deployed service has. The nodes are asked for them before the transaction.
#[derive(Debug, Default)]
pub struct OpenPaths {
    pub on_hosts: Vec<String>,
    /// In the project's volume.
    pub in_volume: Vec<String>,
}

/// What the nodes have.
#[derive(Clone, Debug, Default)]
pub struct NodeAnswers {
    /// For each of [`OpenPaths::on_hosts`].
    pub on_hosts: BTreeMap<String, HostAnswer>,
    /// Those of [`OpenPaths::in_volume`] that exist.
    pub in_volume: BTreeSet<String>,
    /// The node that has got the request.
    pub node: Option<NodeId>,
    /// The project's paths that lead to a directory with data on that node, by a link or after a rename. Each has the path under
    /// which the swarm knows that directory.
    pub followed: Vec<(PathBuf, String)>,
    /// What that node has pulled, by tag.
    pub images: BTreeMap<String, PinnedImage>,
}

#[derive(Clone, Copy, Debug, Default)]
pub struct HostAnswer {
    /// Whether the caller may mount the path. Otherwise no node was asked.
    pub is_allowed: bool,
    /// Whether some node has it, or cannot tell.
    pub exists: bool,
}

/// A project on one view.
pub(super) struct ProjectState<'a> {
    pub(super) view: &'a View,
    pub(super) project: &'a Project,
    pub(super) stack: String,
    pub(super) origin: ProjectOrigin,
    pub(super) deployed: BTreeMap<String, ServiceSpec>,
}

impl Project {
    pub fn open_paths(&self, view: &View, stack: &str, origin: ProjectOrigin) -> OpenPaths {
        places::open_paths(&self.on(view, stack, origin))
    }

    /// Whether the stack mounts an external volume that no node has reported.
    pub fn lacks_volume(view: &View, stack: &StackSpec) -> bool {
        !names::missing_volumes(view, stack).is_empty()
    }

    /// Gives the services their conventions, the places of their data and their images. Returns what there is to say about that, and the
    /// other services that get an image.
    pub(crate) fn complete(
        &self,
        view: &View,
        stack: &mut StackSpec,
        origin: ProjectOrigin,
    ) -> Result<(Vec<Finding>, Followers), ControlError> {
        let (state, mut findings) = (self.on(view, &stack.name, origin), Vec::new());
        conventions::follow_compose(&state, &mut stack.services, &mut findings);
        findings.extend(names::missing_volumes(view, stack));
        let places = places::find(&state, &mut findings)?;
        mounts::give_places(&state, places, &mut stack.services, &mut findings)?;
        findings.extend(names::followed_writers(&state, &stack.services));
        findings.extend(names::renamed_stack(&state, &stack.services));
        let followers = moved_tags::choose_images(&state, &mut stack.services, &mut findings)?;
        Ok((findings, followers))
    }

    /// The services that write to the record's directory under another path.
    pub(crate) fn followers_of<'p>(&'p self, record: &'p Volume) -> impl Iterator<Item = &'p str> {
        let reaches = move |path: &&DataPath| {
            Some(record.node) == self.nodes.node
                && !path.mount.read_only
                && self
                    .nodes
                    .followed
                    .iter()
                    .any(|(own, known)| own == path.source() && *known == record.directory)
        };
        self.paths.iter().map(|own| &own.path).filter(reaches).map(|path| path.service.as_str())
    }

    /// Whether another service waits for this one to complete.
    pub(super) fn is_awaited(&self, service: &str) -> bool {
        self.declared.iter().flat_map(|spec| &spec.depends_on).any(|dependency| {
            dependency.service == service
                && dependency.condition == DependencyCondition::CompletedSuccessfully
        })
    }

    fn on<'a>(&'a self, view: &'a View, stack: &str, origin: ProjectOrigin) -> ProjectState<'a> {
        let services = view.stack_services(stack).into_iter();
        let deployed = services.map(|service| (service.spec.name.clone(), ServiceSpec::clone(&service.spec)));
        ProjectState { view, project: self, stack: stack.to_owned(), origin, deployed: deployed.collect() }
    }
}

impl ProjectState<'_> {
    pub(super) fn deployed_paths(&self) -> DeployedPaths<'_> {
        let Project { directory, declared, .. } = self.project;
        DeployedPaths { project: directory, stack: &self.stack, declared, deployed: &self.deployed }
    }
}
