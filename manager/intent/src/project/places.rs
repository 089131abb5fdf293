//! Decides where the data at a relative path is.
//!
//! On a node, the client's paths are real ones. The directories of a remote client mean nothing to the nodes, so its data is in one
//! volume of the stack, whatever checkout deploys it. But a path that has a place already keeps it.

use std::path::{Path, PathBuf};

use skep_model::{DataPath, project_volume};

use super::earlier_data;
use super::request::{OpenPaths, ProjectPath, ProjectState};
use crate::{ControlError, Finding, FindingCode};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Place {
    /// At this path of a node.
    Host(PathBuf),
    /// In the project's volume.
    Volume,
}

/// The place of each of the project's paths.
pub(super) fn find(
    state: &ProjectState<'_>,
    findings: &mut Vec<Finding>,
) -> Result<Vec<Place>, ControlError> {
    let paths = &state.project.paths;
    let mut places = deployed_places(state);
    if places.contains(&None) {
        find_in_directories(state, &mut places, findings);
        find_in_volume(state, &mut places, findings);
    }
    if !state.origin.is_local {
        find_on_hosts(state, &mut places, findings)?;
    }
    let default = |path: &DataPath| match state.origin.is_local {
        true => Place::Host(path.source().to_owned()),
        false => Place::Volume,
    };
    Ok(paths.iter().zip(places).map(|(own, place)| place.unwrap_or_else(|| default(&own.path))).collect())
}

pub(super) fn open_paths(state: &ProjectState<'_>) -> OpenPaths {
    let (mut places, mut asked) = (deployed_places(state), OpenPaths::default());
    for (own, _) in open(&state.project.paths, &mut places) {
        if !state.origin.is_local {
            asked.on_hosts.push(own.path.source().display().to_string());
        }
        // A remote client has sent the others, which only a node keeps as they are.
        let was_data = own.has_writer || own.path.is_outside() || !own.has_content;
        if was_data && has_volume(state) {
            asked.in_volume.push(own.path.subpath().display().to_string());
        }
    }
    asked
}

fn deployed_places(state: &ProjectState<'_>) -> Vec<Option<Place>> {
    let (paths, deployed) = (&state.project.paths, state.deployed_paths());
    let place = |ProjectPath { path, .. }: &ProjectPath| match deployed
        .mount_of(path)
        .map(|mount| mount.bind_source())
    {
        Some(Some(_)) if state.origin.is_local => Some(Place::Host(path.source().to_owned())),
        Some(Some(source)) => Some(Place::Host(source.into())),
        Some(None) => Some(Place::Volume),
        None => deployed.is_in_volume(path).then_some(Place::Volume),
    };
    let mut places = Vec::from_iter(paths.iter().map(place));
    follow_nested(paths, &mut places);
    places
}

fn find_in_directories(state: &ProjectState<'_>, places: &mut [Option<Place>], findings: &mut Vec<Finding>) {
    let (paths, taken) = (&state.project.paths, places.to_vec());
    for (ProjectPath { path, .. }, place) in open(paths, places) {
        let (code, unused) = match earlier_data::recorded_directory(state, path, &taken) {
            Some(there) if !state.origin.is_local || Path::new(&there.directory) == path.source() => {
                *place = Some(Place::Host(there.directory.clone().into()));
                continue;
            }
            Some(there) => (FindingCode::LostData, vec![there]),
            None => (FindingCode::LeftData, earlier_data::similar_directories(state, path, &taken).collect()),
        };
        // The rule for changed mounts finds a service's own data.
        let of_others = unused.into_iter().filter(|record| {
            let is_followed = state.project.followers_of(record).any(|service| service == path.service);
            !record.is_left_behind()
                && !is_followed
                && (record.service != path.service || code == FindingCode::LeftData)
        });
        findings.extend(of_others.map(|record| {
            let text = format!(
                "{} does not get the earlier data in {}, unless you have moved it. If it should, mount that path instead.",
                path.shown(),
                record.directory
            );
            Finding::new(code, &path.service, text)
        }));
    }
    follow_nested(paths, places);
}

fn find_in_volume(state: &ProjectState<'_>, places: &mut [Option<Place>], findings: &mut Vec<Finding>) {
    let paths = &state.project.paths;
    for (own, place) in open(paths, places) {
        if state.project.nodes.in_volume.contains(&own.path.subpath().display().to_string()) {
            *place = Some(Place::Volume);
        }
    }
    follow_nested(paths, places);
    let is_unused =
        state.origin.is_local && state.deployed.is_empty() && !places.contains(&Some(Place::Volume));
    if is_unused
        && has_volume(state)
        && let Some(first) = paths.first()
    {
        let text = format!(
            "Volume {} has data from a remote client's deployment, but this one uses the host's own directories.",
            project_volume(&state.stack)
        );
        findings.push(Finding::new(FindingCode::LeftData, &first.path.service, text));
    }
}

/// Finds the paths that stay as the client has them.
fn find_on_hosts(
    state: &ProjectState<'_>,
    places: &mut [Option<Place>],
    findings: &mut Vec<Finding>,
) -> Result<(), ControlError> {
    let (project, paths) = (state.project, &state.project.paths);
    for (ProjectPath { path, has_content, .. }, place) in open(paths, places) {
        let source = path.source().display().to_string();
        // It had a place when the nodes were asked.
        let answer = project.nodes.on_hosts.get(&source).ok_or(ControlError::OutOfSequence)?;
        let overlaps = |other: &&DataPath| {
            other.source().starts_with(path.source()) || path.source().starts_with(other.source())
        };
        let mut overlapping = paths.iter().map(|other| &other.path).filter(overlaps);
        // An empty place is of no use for files that are only read, and a migration would succeed there in doing nothing.
        let is_input = overlapping.all(|other| other.mount.read_only || project.is_awaited(&other.service));
        let is_on_node = answer.exists || (path.is_outside() && is_input && *has_content);
        if is_on_node {
            let text =
                format!("{} is not sent with the release, so its node must have {source}.", path.shown());
            findings.push(Finding::new(FindingCode::UnsentPath, &path.service, text));
        }
        // To leave the project takes the grant for that path, which the deployment then asks for.
        if is_on_node || (path.is_outside() && !answer.is_allowed) {
            *place = Some(Place::Host(source.into()));
        }
    }
    follow_nested(paths, places);
    Ok(())
}

pub(super) fn has_volume(state: &ProjectState<'_>) -> bool {
    let name = project_volume(&state.stack);
    state.view.nodes().any(|node| node.has_volume(&name))
        || state.view.volumes_named(&name, None).next().is_some()
}

/// The paths that have no place yet.
fn open<'p>(
    paths: &'p [ProjectPath],
    places: &'p mut [Option<Place>],
) -> impl Iterator<Item = (&'p ProjectPath, &'p mut Option<Place>)> {
    paths.iter().zip(places).filter(|(_, place)| place.is_none())
}

/// Gives each open path the place that follows from a path above or below it.
fn follow_nested(paths: &[ProjectPath], places: &mut [Option<Place>]) {
    let decided: Vec<(PathBuf, Place)> = paths
        .iter()
        .zip(&*places)
        .filter_map(|(own, place)| Some((own.path.subpath(), place.clone()?)))
        .collect();
    for (own, place) in open(paths, places) {
        let own = own.path.subpath();
        *place = decided.iter().find_map(|(other, there)| place_beside(&own, other, there));
    }
}

/// The place that follows for a subpath from that of another one, if one contains the other.
fn place_beside(own: &Path, other: &Path, other_place: &Place) -> Option<Place> {
    let Place::Host(there) = other_place else {
        return (own.starts_with(other) || other.starts_with(own)).then_some(Place::Volume);
    };
    if let Ok(below) = own.strip_prefix(other) {
        return Some(Place::Host(there.components().chain(below.components()).collect()));
    }
    let levels_up = other.strip_prefix(own).ok()?.components().count();
    there.ancestors().nth(levels_up).map(|above| Place::Host(above.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nested_paths_stay_nested() {
        let host = |path: &str| Place::Host(path.into());
        let beside =
            |own: &str| place_beside(Path::new(own), Path::new("data/db"), &host("/srv/shop/data/db"));
        assert_eq!(beside("data"), Some(host("/srv/shop/data")));
        assert_eq!(beside("data/db/wal"), Some(host("/srv/shop/data/db/wal")));
        assert_eq!(beside("data/uploads"), None);
    }
}
