//! Saves stack files and the contents of configs in a directory.

use std::fs::{DirBuilder, File};
use std::io::Write;
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use skep_client::Failure;
use skep_compose::StackFile;

/// Saves everything, and returns the paths of the stack files. Only their owner may read them, because variables
/// often hold passwords.
///
/// # Errors
/// If a file exists already; then nothing is written.
pub(super) fn save(
    dir: &Path,
    files: &[StackFile],
    configs: &[(String, Vec<u8>)],
) -> Result<Vec<PathBuf>, Failure> {
    let stacks = files.iter().map(|file| (dir.join(format!("{}.yml", file.stack)), file.text.as_bytes()));
    let stacks: Vec<(PathBuf, &[u8])> = stacks.collect();
    let mut all = stacks.clone();
    for (name, content) in configs {
        if !is_file_name(name) {
            return Err(Failure::Invalid(format!("the config '{name}' has a name that no file can have")));
        }
        all.push((dir.join("configs").join(name), content));
    }
    if let Some((path, _)) = all.iter().find(|(path, _)| path.exists()) {
        let path = path.display();
        return Err(Failure::Invalid(format!(
            "{path} exists already: name another directory, or move it away"
        )));
    }
    for (path, content) in all {
        write(&path, content).map_err(|error| Failure::file(&path, error))?;
    }
    Ok(stacks.into_iter().map(|(path, _)| path).collect())
}

/// Docker allows only letters, digits, dots, dashes and underscores in these names. Another engine may not.
fn is_file_name(name: &str) -> bool {
    !name.is_empty() && !name.contains(['/', '\0']) && name != "." && name != ".."
}

fn write(path: &Path, content: &[u8]) -> std::io::Result<()> {
    if let Some(dir) = path.parent().filter(|dir| !dir.as_os_str().is_empty()) {
        DirBuilder::new().recursive(true).mode(0o700).create(dir)?;
    }
    File::options().write(true).create_new(true).mode(0o600).open(path)?.write_all(content)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_is_overwritten_and_no_name_leaves_the_directory() {
        let dir = tempfile::tempdir().unwrap();
        let place = dir.path().join("new");
        let file = |text: &str| StackFile { stack: "app".into(), text: text.into(), ..StackFile::default() };
        let config = ("nginx.conf".to_owned(), b"x".to_vec());
        let written = save(&place, &[file("one")], std::slice::from_ref(&config)).unwrap();
        assert_eq!(written, [place.join("app.yml")]);
        assert_eq!(std::fs::read(place.join("configs/nginx.conf")).unwrap(), b"x");
        let refused = save(&place, &[file("two")], &[]).unwrap_err().to_string();
        assert!(refused.contains("app.yml exists already"), "{refused}");
        assert_eq!(std::fs::read(place.join("app.yml")).unwrap(), b"one");
        for name in ["../up", "..", ""] {
            assert!(save(dir.path(), &[], &[(name.to_owned(), Vec::new())]).is_err(), "{name}");
        }
    }
}
