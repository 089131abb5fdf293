//! Limits `skep up` to some services of a project.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use skep_client::Failure;
use skep_compose::retain_builds;
use skep_model::{ServiceSpec, StackSpec};

use super::file::invalid_file;
use super::{Deployment, Project, ProjectFlags};

impl ProjectFlags {
    /// Reads the project, and returns the full names of the services among the words. A single word is a path if it leads to
    /// a compose file.
    pub(crate) fn open_for(&self, words: &[PathBuf]) -> Result<(Project, Vec<String>), Failure> {
        let keys: Vec<String> = words.iter().map(|word| word.to_string_lossy().into_owned()).collect();
        if let ([path], [key], []) = (words, &keys[..], &self.files[..]) {
            let named = self.open(Some(path));
            let is_project = named
                .as_ref()
                .is_ok_and(|it| path.is_dir() || !it.file.outline(&it.name).services.is_empty());
            let is_path = path.exists() || path == Path::new("-") || key.contains(['/', '.', ',']);
            if is_project || !self.open(None).is_ok_and(|here| !is_path || here.declares(key)) {
                return Ok((named?, Vec::new()));
            }
        }
        let mut project = self.open(None)?;
        let names = project.activate(&keys)?;
        Ok((project, names))
    }
}

impl Project {
    pub(crate) fn declares(&self, key: &str) -> bool {
        self.file.outline(&self.name).services.iter().any(|own| own == key)
    }

    /// The services of all profiles; none if some cannot be read.
    pub(crate) fn all_services(&self) -> Option<Vec<ServiceSpec>> {
        let mut file = self.file.clone();
        file.variables.set("COMPOSE_PROFILES", "*".into());
        Some(file.loaded(&self.name).ok()?.spec.services)
    }

    /// Turns on the profiles of these services, and returns their full names.
    pub(crate) fn activate(&mut self, keys: &[String]) -> Result<Vec<String>, Failure> {
        for key in keys {
            let outline = self.file.outline(&self.name);
            let Some(own) = outline.profiles.get(key) else {
                // A mistake in the file may hide it.
                self.file.loaded(&self.name).map_err(invalid_file)?;
                let known = outline.services.join(", ");
                return Err(Failure::Invalid(format!(
                    "no such service: {key}. The compose file has: {known}"
                )));
            };
            let all = self.file.variables.filled("COMPOSE_PROFILES").into_iter().chain(own.clone());
            self.file.variables.set("COMPOSE_PROFILES", Vec::from_iter(all).join(","));
        }
        Ok(keys.iter().map(|key| format!("{}_{key}", self.name)).collect())
    }
}

/// These services and all that they need, however indirectly.
pub(crate) fn with_dependencies(stack: &StackSpec, names: &[String]) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    let mut open = Vec::from_iter(names);
    while let Some(name) = open.pop() {
        if let Some(spec) = stack.services.iter().find(|it| it.name == *name)
            && found.insert(name.clone())
        {
            open.extend(spec.depends_on.iter().map(|it| &it.service).chain([&spec.task.network_of]));
        }
    }
    found
}

impl Deployment {
    /// Leaves out the other services, and what only they use.
    pub(crate) fn limit_to(&mut self, names: &BTreeSet<String>) {
        let StackSpec { name: stack, services, secrets, configs, .. } = &mut self.spec;
        services.retain(|it| names.contains(&it.name));
        secrets.retain(|own| services.iter().flat_map(|it| it.secrets()).any(|it| it.name == own.spec.name));
        configs.retain(|own| {
            services.iter().flat_map(|it| &it.task.container.configs).any(|it| it.name == own.spec.name)
        });
        retain_builds(&mut self.builds, |build| {
            names.contains(&format!("{stack}_{}", build.service))
                || services.iter().any(|it| build.names.contains(&it.task.container.image))
        });
        self.host_paths.retain(|path| names.contains(&path.service));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_named_service_brings_its_profile_and_all_that_it_needs() {
        let dir = tempfile::tempdir().unwrap();
        let file = "name: s\nservices: {a: {image: x, profiles: [p], depends_on: [b]}, b: {image: x, network_mode: 'service:c'}, \
                    c: {image: x}, d: {image: x, depends_on: [c]}}";
        std::fs::write(dir.path().join("compose.yml"), file).unwrap();
        let (mut project, names) = ProjectFlags::default().open_for(&[dir.path().to_owned()]).unwrap();
        assert!(names.is_empty());
        let names = project.activate(&["a".into()]).unwrap();
        let needed = with_dependencies(&project.file.spec("s").unwrap(), &names);
        assert_eq!(Vec::from_iter(needed), ["s_a", "s_b", "s_c"]);
        assert!(project.activate(&["e".into()]).unwrap_err().to_string().ends_with("has: a, b, c, d"));
    }
}
