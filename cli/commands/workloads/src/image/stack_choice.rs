//! Finds out whether `skep build` means a directory or the images of the compose file in this directory.

use std::path::{Path, PathBuf};

use skep_client::Failure;
use skep_compose::{StackBuild, retain_builds};
use skep_terminal::output;

use super::build::Build;
use crate::stack::{Project, ProjectFlags};

/// The images of the compose file that this command builds; none if it builds one from a directory.
///
/// # Errors
/// If it names neither a directory nor services, or has flags that a compose file's images do not take.
pub(super) fn chosen(build: &Build) -> Result<Option<Vec<StackBuild>>, Failure> {
    let here = || ProjectFlags::default().open(None);
    let mut project = match build.path.as_slice() {
        [path] if path == Path::new("-") || path.exists() => return Ok(None),
        // A missing directory is reported as one, unless a service has its name.
        [path] => match here() {
            Ok(project) if declares(&project, path) => project,
            _ => return Ok(None),
        },
        _ => here().map_err(with_advice)?,
    };
    if let Some(flag) = own_flag(build) {
        return Err(Failure::Invalid(format!(
            "{flag} is for an image that is built from a directory: name that too, for example: skep build -t NAME ."
        )));
    }
    if let Some(word) = build.path.iter().find(|word| !declares(&project, word)) {
        return Err(Failure::Invalid(format!(
            "the compose file in this directory has no service '{}': name one directory to build from, or only services",
            word.display()
        )));
    }
    project.activate(&Vec::from_iter(build.path.iter().map(|word| word.to_string_lossy().into_owned())))?;
    let mut builds = project.file.builds(&project.name)?;
    let built = |word: &&PathBuf| builds.iter().any(|one| Path::new(&one.service) == word.as_path());
    if let Some(word) = build.path.iter().find(|word| !built(word)) {
        let word = word.display();
        return Err(Failure::Invalid(format!("service '{word}' has no 'build' in the compose file")));
    }
    retain_builds(&mut builds, |one| {
        build.path.is_empty() || build.path.iter().any(|word| word == Path::new(&one.service))
    });
    if builds.is_empty() {
        output::warning("No service in the compose file has 'build': there is nothing to build");
    }
    builds.iter_mut().for_each(|one| adjust(one, build));
    Ok(Some(builds))
}

fn declares(project: &Project, service: &Path) -> bool {
    project.file.outline(&project.name).services.iter().any(|name| Path::new(name) == service)
}

fn with_advice(failure: Failure) -> Failure {
    match failure {
        Failure::Invalid(text) => Failure::Invalid(format!(
            "{text}. To build from a Dockerfile, name its directory, for example: skep build -t NAME ."
        )),
        other => other,
    }
}

/// A given flag for what a compose file says itself.
fn own_flag(build: &Build) -> Option<&'static str> {
    let given = [
        ("--tag", !build.tag.is_empty()),
        ("--file", build.file.is_some()),
        ("--target", build.target.is_some()),
        ("--label", !build.label.is_empty()),
        ("--secret", !build.secret.is_empty()),
        ("--network", build.network.is_some()),
        ("--add-host", !build.add_host.is_empty()),
    ];
    given.into_iter().find_map(|(flag, given)| given.then_some(flag)).or(build.usual.for_one_image())
}

/// Applies the flags that count for every image.
fn adjust(one: &mut StackBuild, build: &Build) {
    one.no_cache |= build.no_cache;
    one.pull |= build.pull;
    one.cache_from.extend_from_slice(&build.sources.cache_from);
    one.contexts.extend_from_slice(&build.sources.build_context);
    one.ssh.extend_from_slice(&build.sources.ssh);
    one.args.extend(build.arguments().into_iter().filter(|(_, value)| value.is_some()));
}
