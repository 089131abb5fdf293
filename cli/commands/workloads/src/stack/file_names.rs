//! Finds the files in a directory that Compose reads without being told to.

use std::path::{Path, PathBuf};

use skep_client::Failure;

/// The names of compose files, in Compose's order of preference.
const NAMES: [&str; 4] = ["compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml"];
/// The same for override files. Any of them goes with any compose file.
const OVERRIDES: [&str; 4] = [
    "compose.override.yml",
    "compose.override.yaml",
    "docker-compose.override.yml",
    "docker-compose.override.yaml",
];

/// The compose file of a directory. Others that it has give a warning.
pub(super) fn compose_file(directory: &Path, warnings: &mut Vec<String>) -> Result<PathBuf, Failure> {
    first_of(directory, &NAMES, warnings).ok_or_else(|| {
        let shown = directory.display().to_string();
        let shown = if shown == "." { "this directory" } else { &shown };
        Failure::Invalid(format!("{shown} has no compose file ({})", NAMES.join(", ")))
    })
}

/// The override file that goes with a compose file, if that has one of the usual names.
pub(super) fn override_of(file: &Path, warnings: &mut Vec<String>) -> Option<PathBuf> {
    NAMES.iter().find(|name| file.ends_with(name))?;
    first_of(file.parent()?, &OVERRIDES, warnings)
}

/// The `.env` of a directory, if it has one. It may be a pipe, as password managers provide it.
pub(super) fn dot_env(directory: &Path) -> Vec<PathBuf> {
    let path = directory.join(".env");
    if path.exists() && !path.is_dir() { vec![path] } else { Vec::new() }
}

/// Docker's client also accepts several files separated by commas.
pub(super) fn split(path: &Path) -> Vec<PathBuf> {
    match path.to_str() {
        Some(text) if text.contains(',') && !path.exists() => text.split(',').map(PathBuf::from).collect(),
        _ => vec![path.to_owned()],
    }
}

fn first_of(directory: &Path, names: &[&str], warnings: &mut Vec<String>) -> Option<PathBuf> {
    let mut found = names.iter().map(|name| directory.join(name)).filter(|path| path.is_file());
    let first = found.next()?;
    warnings.extend(
        found.map(|other| format!("{} is not read: {} comes first", other.display(), first.display())),
    );
    Some(first)
}
