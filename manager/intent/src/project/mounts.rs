//! Gives the services the places of their relative paths, and says where those are.

use std::path::Path;

use skep_model::{
    DataPath, Mount, MountKind, NewSubpath, PROJECT_NODE_LABEL, PROJECT_PATHS_LABEL, ProjectFile,
    ServiceSpec, VolumeMount, project_volume,
};

use super::places::{Place, has_volume};
use super::request::{ProjectPath, ProjectState};
use super::stored_data::records;
use crate::{ControlError, Finding, FindingCode};

const OUTSIDE_ADVICE: &str = "To have it sent, move it into the project's directory and mount it with :ro";

/// `places` are those of the project's paths.
pub(super) fn give_places(
    state: &ProjectState<'_>,
    places: Vec<Place>,
    services: &mut [ServiceSpec],
    findings: &mut Vec<Finding>,
) -> Result<(), ControlError> {
    let paths = &state.project.paths;
    for (own, place) in paths.iter().zip(places) {
        let path = &own.path;
        let Some(spec) = services.iter_mut().find(|spec| spec.name == path.service) else { continue };
        findings.extend(match place {
            Place::Host(there) if there == path.source() => None,
            Place::Host(there) => move_to_host_path(state, spec, own, &there)?,
            Place::Volume => move_to_volume(state, spec, own)?,
        });
        let mount = spec.task.container.mounts.iter().find(|mount| mount.target == path.mount.target);
        if let Some(source) = mount.and_then(Mount::bind_source).map(str::to_owned) {
            spec.note_relative_path(&source, &path.shown());
        }
    }
    if !paths.is_empty() || services.iter().any(|spec| spec.labels.contains_key(PROJECT_PATHS_LABEL)) {
        for spec in services {
            note_project_node(state, spec);
        }
    }
    Ok(())
}

/// A service that mounts a directory of the project starts on the node from which that was first deployed.
fn note_project_node(state: &ProjectState<'_>, spec: &mut ServiceSpec) {
    let mounts = &spec.task.container.mounts;
    if !mounts.iter().any(|mount| mount.bind_source().is_some() && spec.is_in_project(mount)) {
        spec.labels.retain(|key, _| key != PROJECT_PATHS_LABEL && key != PROJECT_NODE_LABEL);
        return;
    }
    let first = state.deployed.get(&spec.name).and_then(ServiceSpec::project_node);
    if let Some(node) = first.or(state.origin.node) {
        spec.labels.entry(PROJECT_NODE_LABEL.into()).or_insert_with(|| node.to_string());
    }
}

/// For a path that another checkout has deployed.
fn move_to_host_path(
    state: &ProjectState<'_>,
    spec: &mut ServiceSpec,
    own: &ProjectPath,
    there: &Path,
) -> Result<Option<Finding>, ControlError> {
    let path = &own.path;
    if let Some(copy) = &own.copy
        && records(state.view).all(|record| Path::new(&record.directory) != there)
    {
        return mount_copy(spec, copy);
    }
    let mut kind = path.mount.kind.clone();
    if let MountKind::Bind { source, .. } = &mut kind {
        *source = there.display().to_string();
    }
    set_kind(spec, path, kind);
    let text = format!("It keeps {} in {}, as before.", path.shown(), there.display());
    Ok(Some(match own.has_content {
        true => Finding::new(
            FindingCode::UnsentPath,
            &path.service,
            text + " What the client has there is not sent.",
        ),
        false => Finding::new(FindingCode::DataPlace, &path.service, text),
    }))
}

fn move_to_volume(
    state: &ProjectState<'_>,
    spec: &mut ServiceSpec,
    own: &ProjectPath,
) -> Result<Option<Finding>, ControlError> {
    let (path, deployed) = (&own.path, state.deployed_paths());
    let (relative, volume) = (path.shown(), project_volume(&state.stack));
    let unsent = |text: String, advice: &str| {
        let advice = if path.is_outside() { OUTSIDE_ADVICE } else { advice };
        Finding::new(FindingCode::UnsentPath, &path.service, format!("{text} {advice}."))
    };
    // A path that was missing at first may turn out to be a file.
    if let Some(mount) =
        deployed.mount_of(path).filter(|mount| !(mount.creates_directory() && own.empty.is_file))
    {
        set_kind(spec, path, mount.kind.clone());
        let could_be_sent =
            !own.has_writer && own.has_content && !spec.labels.contains_key(ProjectFile::LABEL);
        return Ok(could_be_sent.then(|| {
            let advice = format!("To send it, set {}: \"true\" in deploy.labels", ProjectFile::LABEL);
            unsent(format!("{relative} is not sent, because it is deployed as data."), &advice)
        }));
    }
    if let Some(copy) = &own.copy
        && !deployed.is_in_volume(path)
    {
        return mount_copy(spec, copy);
    }
    let finding = if own.has_content {
        let text = format!(
            "{relative} may be written, so it is data, and what the client has there is not sent. It is kept in volume {volume}, \
             where \"skep service cp\" can put files."
        );
        let exists = deployed.is_in_volume(path)
            || (state.deployed.is_empty() && was_in_volume(state, path))
            || state.project.nodes.in_volume.contains(&path.subpath().display().to_string());
        let code = if exists { FindingCode::UnsentPath } else { FindingCode::EmptyPath };
        Finding { code, ..unsent(text, "If no service writes there, give all its mounts :ro") }
    } else {
        Finding::new(
            FindingCode::DataPlace,
            &path.service,
            format!("It keeps {relative} in volume {volume}."),
        )
    };
    let volume = VolumeMount {
        name: volume,
        subpath: path.subpath().display().to_string(),
        labels: [(NewSubpath::LABEL.into(), own.empty.to_string())].into(),
        ..VolumeMount::default()
    };
    set_kind(spec, path, MountKind::Volume(volume));
    Ok(Some(finding))
}

/// A deploy token is not told what the project's volume has, so the records answer for it. Those of earlier versions cannot.
fn was_in_volume(state: &ProjectState<'_>, path: &DataPath) -> bool {
    let (volume, own) = (project_volume(&state.stack), path.subpath());
    let mut written = state.view.volumes_named(&volume, None).flat_map(|record| record.subpaths()).peekable();
    has_volume(state)
        && (written.peek().is_none()
            || written.any(|other| own.starts_with(other) || Path::new(other).starts_with(&own)))
}

/// Without its files, a migration would succeed in doing nothing.
fn mount_copy(
    spec: &mut ServiceSpec,
    copy: &Result<ProjectFile, String>,
) -> Result<Option<Finding>, ControlError> {
    let file = copy.clone().map_err(ControlError::Precondition)?;
    let container = &mut spec.task.container;
    container.mounts.retain(|mount| mount.target != file.target);
    container.project_files.push(file);
    container.project_files.sort_by(|one, other| one.target.cmp(&other.target));
    Ok(None)
}

fn set_kind(spec: &mut ServiceSpec, path: &DataPath, kind: MountKind) {
    if let Some(mount) = spec.task.container.mounts.iter_mut().find(|mount| mount.target == path.mount.target)
    {
        mount.kind = kind;
    }
}
