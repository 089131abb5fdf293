//! Finds the directories in which a project has had data: before `skep down`, or in another service.

use std::path::Path;

use skep_model::{DataPath, Volume};
use skep_plan::user_of;
use skep_store::View;

use super::places::Place;
use super::request::ProjectState;
use super::stored_data::records;

/// The record of the directory in which the stack has had this path. `taken` are the places of the project's other paths.
pub(super) fn recorded_directory<'s>(
    state: &'s ProjectState<'_>,
    path: &'s DataPath,
    taken: &'s [Option<Place>],
) -> Option<&'s Volume> {
    let (view, relative) = (state.view, path.shown());
    let is_own_path = |record: &Volume| Path::new(&record.directory) == path.source();
    let is_exact = |record: &&Volume| {
        (record.stack == state.stack && !record.directory.is_empty() && record.path_in_file == relative)
            || (record.service == path.service && is_own_path(record))
    };
    let is_used = |record: &Volume| user_of(view, record).is_some();
    // On a node, every checkout has directories of its own, so there may be several.
    let exact = records(view).filter(is_exact).max_by_key(|record| (is_used(record), is_own_path(record)));
    exact.or_else(|| {
        similar_directories(state, path, taken)
            .find(|record| record.service == path.service && record.path_in_file.is_empty())
    })
}

/// The directories that end like this path, are not known to be another relative one, and would be left without a service.
pub(super) fn similar_directories<'s>(
    state: &'s ProjectState<'_>,
    path: &'s DataPath,
    taken: &'s [Option<Place>],
) -> impl Iterator<Item = &'s Volume> {
    let deployed = state.deployed_paths();
    let depth = |path: &DataPath| path.way_down().components().count();
    records(state.view).filter(move |record| {
        let directory = Path::new(&record.directory);
        // `/shop/db/data` is `./db/data` rather than `./data`.
        let fits_better =
            |other: &DataPath| depth(other) > depth(path) && deployed.looks_like(directory, other);
        (record.service == path.service || is_of_former_service(state, record))
            && !record.path_in_file.starts_with('.')
            && depth(path) > 0
            && deployed.looks_like(directory, path)
            && !state.project.paths.iter().any(|other| fits_better(&other.path))
            && !taken.contains(&Some(Place::Host(directory.to_owned())))
    })
}

fn is_of_former_service(state: &ProjectState<'_>, record: &Volume) -> bool {
    let name = &record.service;
    let is_of_stack = match record.stack.as_str() {
        "" => was_of_stack(state.view, name, &state.stack),
        stack => stack == state.stack,
    };
    is_of_stack && state.project.declared.iter().all(|spec| spec.name != *name)
}

/// For a record that names no stack. The service `shop_x_db` may belong to `shop` or to `shop_x`.
pub(crate) fn was_of_stack(view: &View, service: &str, stack: &str) -> bool {
    let mut stacks = service.rmatch_indices('_').filter_map(|(at, _)| service.get(..at));
    service.starts_with(stack) && stacks.find(|own| *own == stack || view.has_stack(own)) == Some(stack)
}
