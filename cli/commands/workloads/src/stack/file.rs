//! The texts of a stack's compose files, with all that the loader needs to read them.

use std::io::Read;
use std::path::{Path, PathBuf};

use skep_client::{Failure, read_text};
use skep_compose::{
    Caller, Dialect, Loaded, Outline, Problem, Source, StackBuild, builds, config, declared_name, load,
    normalise_project, outline,
};
use skep_model::StackSpec;
use skep_terminal::output;

use super::file_names::{compose_file, dot_env, override_of, split};
use super::project_files::ProjectDirectory;
use super::variables::Variables;

/// One or more compose files that describe one stack.
#[derive(Clone, Debug)]
pub(crate) struct ComposeFile {
    pub(super) texts: Vec<FileText>,
    /// Absolute directory that relative paths in the files start from.
    pub(super) base: PathBuf,
    pub(super) dialect: Dialect,
    pub(super) variables: Variables,
    /// What was noticed while the files were looked for.
    pub(super) warnings: Vec<String>,
}

/// The content of a file.
#[derive(Clone, Debug)]
pub(super) struct FileText {
    /// The file's name as the user gave it.
    pub(super) shown: String,
    text: String,
}

impl FileText {
    /// Reads a file, or standard input for `-`.
    pub(super) fn read(path: &Path) -> Result<Self, Failure> {
        let shown = if path == Path::new("-") { "stdin".to_owned() } else { path.display().to_string() };
        Ok(Self { shown, text: read_text(path)? })
    }
}

impl ComposeFile {
    /// Reads exactly these files, as `docker stack deploy` does. A directory stands for its compose file. Relative
    /// paths in all of them start from the first file's directory.
    pub(super) fn read_all(paths: &[PathBuf]) -> Result<Self, Failure> {
        let (mut files, mut warnings) = (Vec::new(), Vec::new());
        for path in paths.iter().flat_map(|path| split(path)) {
            if !path.is_dir() {
                files.push(path);
                continue;
            }
            let file = compose_file(&path, &mut warnings)?;
            let unread = override_of(&file, &mut Vec::new()).filter(|over| !paths.contains(over));
            warnings.extend(unread.map(|over| format!("{} is ignored: add it with -c", over.display())));
            files.push(file);
        }
        Ok(Self {
            texts: files.iter().map(|path| FileText::read(path)).collect::<Result<_, _>>()?,
            base: real(directory_of(&files))?,
            dialect: Dialect::Stack,
            variables: Variables::of_process(),
            warnings,
        })
    }

    /// The directory with the project's own files; none if that would be all of the host's.
    pub(crate) fn directory(&self, outline: &Outline) -> Option<ProjectDirectory> {
        let relative_sources = outline.relative_sources.iter().map(PathBuf::from).collect();
        self.base.parent().map(|_| ProjectDirectory { path: self.base.clone(), relative_sources })
    }

    /// The key `name` of the files.
    pub(super) fn declared_name(&self) -> Option<String> {
        declared_name(&self.sources(), &|name| self.variables.get(name))
    }

    /// The key `name` as it is written, or else a name made from the directory's.
    pub(super) fn plain_name(&self) -> Option<String> {
        self.declared_name().or_else(|| name_of(&self.base))
    }

    /// The stack that the files describe. Prints warnings about settings that have no effect.
    pub(crate) fn spec(&self, name: &str) -> Result<StackSpec, Failure> {
        self.reported(self.loaded(name))
    }

    /// The same without printing anything.
    pub(crate) fn loaded(&self, name: &str) -> Result<Loaded, Vec<Problem>> {
        self.with(name, load)
    }

    /// The images that the files build.
    pub(crate) fn builds(&self, name: &str) -> Result<Vec<StackBuild>, Failure> {
        self.with(name, builds).map_err(invalid_file)
    }

    /// The services and host paths of the files, as far as these can be read.
    pub(crate) fn outline(&self, name: &str) -> Outline {
        self.with(name, outline)
    }

    /// All files merged into one. Prints warnings about settings that have no effect.
    pub(super) fn config(&self, name: &str, variables_stay: bool) -> Result<String, Failure> {
        self.reported(self.with(name, |sources, caller| config(sources, caller, variables_stay)))
    }

    fn sources(&self) -> Vec<Source<'_>> {
        self.texts.iter().map(|text| Source { shown: &text.shown, text: &text.text }).collect()
    }

    fn with<T>(&self, project: &str, work: impl FnOnce(&[Source<'_>], Caller<'_>) -> T) -> T {
        let (dialect, variable) = (self.dialect, &|name: &str| self.variables.get(name));
        work(&self.sources(), Caller { project, dialect, base_dir: &self.base, variable, read: &start_of })
    }

    fn reported<T>(&self, loaded: Result<Loaded<T>, Vec<Problem>>) -> Result<T, Failure> {
        self.warnings.iter().chain(&self.passed_over()).for_each(|warning| output::warning(warning));
        let Loaded { spec, warnings } = loaded.map_err(invalid_file)?;
        warnings.iter().for_each(|warning| output::warning(&warning.to_string()));
        Ok(spec)
    }

    /// Warnings for the variables that had no effect on what was loaded, but that would have one with Compose.
    pub(super) fn passed_over(&self) -> Vec<String> {
        if self.dialect == Dialect::Compose {
            let unused = self.variables.unused_settings().into_iter();
            return unused.map(|name| format!("the variable {name} has no effect")).collect();
        }
        let mut paths = dot_env(&self.base);
        paths.retain(|path| path.is_file());
        let missed = self.variables.missed_in(&paths).join(", ");
        let warning = |path: &PathBuf| {
            format!(
                "{} sets {missed}, but is not read with -c: export the variables, or use skep up",
                path.display()
            )
        };
        paths.iter().filter(|_| !missed.is_empty()).map(warning).collect()
    }
}

/// The directory of the first of these files.
pub(super) fn directory_of(files: &[PathBuf]) -> &Path {
    let parent = files.first().and_then(|file| file.parent());
    parent.filter(|parent| !parent.as_os_str().is_empty()).unwrap_or(Path::new("."))
}

/// The absolute path of a directory, with links resolved.
pub(super) fn real(directory: &Path) -> Result<PathBuf, Failure> {
    std::fs::canonicalize(directory).map_err(|error| Failure::file(directory, error))
}

/// The stack name that a directory gives.
pub(super) fn name_of(directory: &Path) -> Option<String> {
    Some(normalise_project(&directory.file_name()?.to_string_lossy())).filter(|name| !name.is_empty())
}

fn start_of(path: &Path, bytes_max: u64) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    std::fs::File::open(path)?.take(bytes_max).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// The failure for a file with these problems.
pub(crate) fn invalid_file(problems: Vec<Problem>) -> Failure {
    let mut text: String = problems.iter().map(|problem| format!("{problem}\n")).collect();
    let things =
        if problems.len() == 1 { "1 problem".to_owned() } else { format!("{} problems", problems.len()) };
    text.push_str(&format!("The file was not deployed: {things}, see above."));
    Failure::Compose(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_only_up_reads_is_named() {
        let dir = tempfile::tempdir().unwrap();
        let base = "services: {web: {image: 'nginx:${SKEP_TEST_TAG:-1}'}}";
        let over = "services: {web: {image: other}}";
        for (name, text) in
            [("compose.yml", base), ("compose.override.yml", over), (".env", "SKEP_TEST_TAG=2\nB=3")]
        {
            std::fs::write(dir.path().join(name), text).unwrap();
        }
        let file = ComposeFile::read_all(&[dir.path().to_owned()]).unwrap();
        assert_eq!(file.spec("app").unwrap().services[0].task.container.image, "nginx:1");
        assert!(file.warnings[0].ends_with("compose.override.yml is ignored: add it with -c"));
        assert!(file.passed_over()[0].contains(".env sets SKEP_TEST_TAG, but is not read with -c"));
    }

    #[test]
    fn several_files_are_read_as_one() {
        let dir = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| {
            std::fs::write(dir.path().join(name), text).unwrap();
            dir.path().join(name)
        };
        let base =
            write("base.yml", "services: {web: {image: a, configs: [c]}}\nconfigs: {c: {file: c.txt}}");
        let over = write("over.yml", "services: {web: {image: b}}");
        write("c.txt", "hello");
        let both = PathBuf::from(format!("{},{}", base.display(), over.display()));
        for paths in [vec![base, over], vec![both]] {
            let spec = ComposeFile::read_all(&paths).unwrap().spec("app").unwrap();
            assert_eq!(spec.services[0].task.container.image, "b");
            assert_eq!(spec.configs[0].content.0, b"hello");
        }
    }
}
