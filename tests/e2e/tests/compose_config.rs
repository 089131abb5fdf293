//! Compares `skep stack config` with `docker compose config`, field by field.
//!
//! If `SKEP_TEST_COMPOSE_PROJECTS=DIRECTORY` is set, each project below that directory is compared too.

#[cfg(test)]
mod projects;
#[cfg(test)]
mod spelling;

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::path::{Path, PathBuf};
    use std::process::Command;

    use serde_json::Value;
    use skep_harness::{Host, workspace};

    use super::projects::{CASES, Case, FILES};
    use super::spelling::in_one_spelling;

    fn compose() -> PathBuf {
        workspace().join("target/current-clients/bin/docker-compose")
    }

    /// Each value that a program prints, by its path.
    fn printed(
        host: &Host,
        program: &Path,
        words: &[&str],
        directory: &Path,
        case: &Case,
    ) -> BTreeMap<String, String> {
        let mut command = Command::new(program);
        let socket = format!("unix://{}", host.socket().display());
        command
            .env_clear()
            .env("HOME", host.path("home"))
            .env("DOCKER_HOST", &socket)
            .env("SKEP_HOST", &socket);
        command.envs(case.variables.iter().copied()).args(words).current_dir(directory);
        host.enter(&mut command);
        let done = command.output().unwrap();
        assert!(
            done.status.success(),
            "{words:?} in {directory:?}: {}",
            String::from_utf8_lossy(&done.stderr)
        );
        let mut fields = BTreeMap::new();
        flatten(&in_one_spelling(serde_yaml::from_slice(&done.stdout).unwrap()), "", &mut fields);
        fields
    }

    fn flatten(value: &Value, path: &str, fields: &mut BTreeMap<String, String>) {
        match value {
            Value::Object(entries) if !entries.is_empty() => {
                entries.iter().for_each(|(key, value)| flatten(value, &format!("{path}.{key}"), fields));
            }
            Value::Array(items) if !items.is_empty() => {
                items
                    .iter()
                    .enumerate()
                    .for_each(|(index, item)| flatten(item, &format!("{path}[{index}]"), fields));
            }
            other => drop(fields.insert(path.to_owned(), other.to_string())),
        }
    }

    /// The number of fields, and a line for each that differs.
    fn compare(host: &Host, directory: &Path, case: &Case) -> (usize, Vec<String>) {
        let skep = PathBuf::from(host.command().get_program());
        let ours = printed(host, &skep, &[&["stack", "config"], case.flags].concat(), directory, case);
        let theirs = printed(host, &compose(), &[case.flags, &["config"]].concat(), directory, case);
        let paths = theirs.keys().chain(ours.keys().filter(|path| !theirs.contains_key(*path)));
        let differences = paths.filter(|path| ours.get(*path) != theirs.get(*path)).map(|path| {
            let (ours, theirs) = (ours.get(path), theirs.get(path));
            format!(
                "{directory:?} {:?} {:?}: {path}: Skep {ours:?}, Compose {theirs:?}",
                case.flags, case.variables
            )
        });
        (theirs.len(), differences.collect())
    }

    fn projects_below(directory: &Path) -> Vec<PathBuf> {
        let entries: Vec<PathBuf> =
            std::fs::read_dir(directory).unwrap().map(|entry| entry.unwrap().path()).collect();
        let is_file = |path: &PathBuf| {
            ["compose.yaml", "compose.yml"].iter().any(|name| path.to_string_lossy().ends_with(name))
        };
        let own = entries.iter().any(is_file).then(|| directory.to_owned());
        own.into_iter()
            .chain(entries.iter().filter(|path| path.is_dir()).flat_map(|path| projects_below(path)))
            .collect()
    }

    #[test]
    fn both_read_the_same_from_files_and_variables() {
        let host = Host::new();
        for (name, text) in FILES {
            let path = host.path(name);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, text).unwrap();
        }
        let others = std::env::var_os("SKEP_TEST_COMPOSE_PROJECTS").map(|path| projects_below(path.as_ref()));
        let (others, plain) =
            (others.unwrap_or_default(), Case { directory: "", flags: &[], variables: &[] });
        let own = CASES.iter().map(|case| compare(&host, &host.path(case.directory), case));
        let all = own.chain(others.iter().map(|directory| compare(&host, directory, &plain)));
        let (fields, differences): (Vec<usize>, Vec<Vec<String>>) = all.unzip();
        println!("{} projects, {} fields", fields.len(), fields.iter().sum::<usize>());
        assert!(fields.iter().all(|count| *count > 1));
        assert!(differences.concat().is_empty(), "{}", differences.concat().join("\n"));
    }
}
