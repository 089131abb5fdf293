//! Reads what a client has sent about its project, and asks the nodes what the managers need besides.

use std::collections::BTreeSet;

use skep_api_base::host::images::ImageHost;
use skep_api_base::http::refusal::Refusal;
use skep_manager::ProjectOrigin;
use skep_manager::intent::project::{
    HostAnswer, NodeAnswers, PinnedImage, Project, ProjectPath, ServiceTags,
};
use skep_model::{
    DataPath, ImageName, ImageReference, NewSubpath, Platform, StackSpec, limits, project_volume,
};
use skep_rest::StackProject;

use super::deploy::StackChecks;
use super::paths::on_nodes;

pub(super) async fn read(
    StackChecks { api, images, volumes, .. }: &StackChecks,
    sent: StackProject,
    stack: &StackSpec,
    origin: ProjectOrigin,
) -> Result<Project, Refusal> {
    let mut project = converted(sent, stack)?;
    let managing = api.reading().await?;
    managing.control.until(limits::VOLUME_REPORT_DELAY, |view| !Project::lacks_volume(view, stack)).await;
    let open = project.open_paths(&managing.control.view(), &stack.name, origin);
    let mut nodes = NodeAnswers { node: Some(managing.node), ..NodeAnswers::default() };
    for some in open.on_hosts.chunks(limits::ASKED_PATHS_MAX) {
        for answer in on_nodes(api, &stack.name, some.to_vec(), None).await? {
            let found = HostAnswer { is_allowed: answer.allowed, exists: !answer.hostnames.is_empty() };
            nodes.on_hosts.insert(answer.path, found);
        }
    }
    for some in open.in_volume.chunks(limits::ASKED_PATHS_MAX) {
        let answers = on_nodes(api, &stack.name, some.to_vec(), Some(&project_volume(&stack.name))).await?;
        nodes
            .in_volume
            .extend(answers.into_iter().filter(|own| !own.hostnames.is_empty()).map(|own| own.path));
    }
    if origin.is_local && !project.paths.is_empty() {
        let sources = Vec::from_iter(project.paths.iter().map(|own| own.path.source().to_owned()));
        nodes.followed = volumes.directories_reached_by(sources).await;
    }
    // Only an admin may know a node's images.
    if api.confined().is_none() {
        for tag in BTreeSet::from_iter(project.tags.values().map(|tags| &tags.image)) {
            nodes.images.extend(pulled_image(&**images, tag).await.map(|image| (tag.clone(), image)));
        }
    }
    project.nodes = nodes;
    Ok(project)
}

fn converted(sent: StackProject, stack: &StackSpec) -> Result<Project, Refusal> {
    let StackProject {
        directory,
        paths,
        other_services,
        without_restart,
        default_stack,
        tags,
        refuses_new_images,
    } = sent;
    if paths.len() > limits::PROJECT_PATHS_MAX {
        return Err(Refusal::malformed(format!(
            "a project has at most {} mounts of its data",
            limits::PROJECT_PATHS_MAX
        )));
    }
    let mut declared = stack.services.clone();
    for spec in other_services {
        declared.push(spec.try_into()?);
    }
    let of_service = |(service, skep_rest::ServiceTags { image, steps, policy, pulled })| {
        let policy = (!policy.is_empty()).then(|| policy.parse()).transpose().map_err(Refusal::malformed)?;
        Ok((service, ServiceTags { image, steps, policy, pulled }))
    };
    Ok(Project {
        directory: directory.into(),
        paths: paths.into_iter().map(|path| converted_path(path, stack)).collect::<Result<_, _>>()?,
        declared,
        without_restart,
        default_stack,
        tags: tags.into_iter().map(of_service).collect::<Result<_, Refusal>>()?,
        refuses_new_images,
        nodes: NodeAnswers::default(),
    })
}

fn converted_path(sent: skep_rest::ProjectPath, stack: &StackSpec) -> Result<ProjectPath, Refusal> {
    let skep_rest::ProjectPath {
        service,
        target,
        relative,
        has_content,
        has_writer,
        is_file,
        mode,
        uid,
        gid,
        copy,
        copy_error,
    } = sent;
    let specs = stack.services.iter().filter(|spec| spec.name == service);
    let mut mounts = specs.flat_map(|spec| &spec.task.container.mounts);
    let Some(mount) = mounts.find(|mount| mount.target == target && mount.bind_source().is_some()).cloned()
    else {
        return Err(Refusal::malformed(format!(
            "Project.Paths: the request has no service {service} with a path at {target}"
        )));
    };
    let copy = match copy {
        Some(file) => Some(Ok(file.try_into()?)),
        None => (!copy_error.is_empty()).then_some(Err(copy_error)),
    };
    let (path, empty) =
        (DataPath { service, mount, relative: relative.into() }, NewSubpath { is_file, mode, uid, gid });
    Ok(ProjectPath { path, has_content, has_writer, empty, copy })
}

/// What this node has pulled under the tag.
async fn pulled_image(image_host: &dyn ImageHost, tag: &str) -> Option<PinnedImage> {
    let name: ImageReference = tag.parse().ok()?;
    let found = image_host.image(tag).await.ok()?;
    let mut digests = found.repo_digests.iter().map(|own| ImageName::split(own));
    let digest = digests.find(|own| own.repository == name.repository())?.digest?;
    let platform = Platform { os: found.os.clone(), architecture: found.architecture.clone() };
    Some(PinnedImage { image: format!("{name}@{digest}"), platforms: vec![platform] })
}
