//! Finds a project's files, variables and name as `docker compose` does.

use std::path::{Component, Path, PathBuf};

use clap::Args;
use skep_client::Failure;
use skep_compose::{Dialect, normalise_project};

use super::file::{ComposeFile, FileText, directory_of, name_of, real};
use super::file_names::{compose_file, dot_env, override_of, split};
use super::former_name::{former_name, remember_name};
use super::variables::Variables;

/// Compose's flags that choose a project.
#[derive(Debug, Default, PartialEq, Args)]
pub(crate) struct ProjectFlags {
    /// Compose file, or - for standard input. Can be repeated; later files override earlier ones [default:
    /// COMPOSE_FILE, or the compose file and its override file].
    #[arg(short, long = "file", value_name = "FILE")]
    pub(super) files: Vec<PathBuf>,
    /// Name of the stack [default: COMPOSE_PROJECT_NAME, `name:` in the file, or the name of its directory].
    #[arg(short = 'p', long, visible_alias = "project-name", value_name = "STACK")]
    name: Option<String>,
    /// Directory where relative paths start [default: that of the first file].
    #[arg(long, value_name = "DIR")]
    project_directory: Option<PathBuf>,
    /// File with variables, read instead of `.env`. Can be repeated.
    #[arg(long, value_name = "FILE")]
    env_file: Vec<PathBuf>,
    /// Also use the services of this profile. Can be repeated [default: COMPOSE_PROFILES].
    #[arg(long, value_name = "NAME")]
    profile: Vec<String>,
}

/// The files of a stack and its name.
#[derive(Debug)]
pub(crate) struct Project {
    pub(crate) file: ComposeFile,
    pub(crate) name: String,
    /// Whether `COMPOSE_REMOVE_ORPHANS` is on.
    pub(crate) removes_orphans: bool,
    /// Says which files are read, unless the command line names them or there is only the one in the directory.
    pub(crate) notice: Option<String>,
    /// The name of its directory, if the files, a variable or a link give it another one.
    pub(crate) default_name: Option<String>,
    /// Whether nothing but its directory names it.
    is_named_by_directory: bool,
}

impl Project {
    /// The stack that may have its data: that of its directory's name, or of the name which that had before.
    pub(crate) fn former_name(&self) -> Option<String> {
        let renamed =
            || self.is_named_by_directory.then(|| former_name(&self.file.base, &self.name)).flatten();
        self.default_name.clone().or_else(renamed)
    }

    /// Notes that it has been deployed under its name.
    pub(crate) fn remember_name(&self) {
        if self.is_named_by_directory {
            remember_name(&self.file.base, &self.name);
        }
    }
}

impl ProjectFlags {
    /// Reads the project. `path` is a file, or a directory to search instead of the current one and its parents.
    pub(crate) fn open(&self, path: Option<&Path>) -> Result<Project, Failure> {
        self.open_with(path, Variables::of_process())
    }

    fn open_with(&self, path: Option<&Path>, environment: Variables) -> Result<Project, Failure> {
        let mut search = ProjectSearch::new(self, path, environment)?;
        let files = search.files()?;
        let directory = self.project_directory.as_deref().unwrap_or_else(|| directory_of(&files));
        let texts = files.iter().map(|path| FileText::read(path)).collect::<Result<Vec<_>, _>>()?;
        search.read_dot_env(directory)?;
        let shown: Vec<&str> = texts.iter().map(|text| text.shown.as_str()).collect();
        let is_plain = !search.named.is_empty() || (files.len() == 1 && directory_of(&files) == search.start);
        let notice = (!is_plain).then(|| format!("Reading {}", shown.join(", ")));
        let ProjectSearch { variables, warnings, here, .. } = search;
        let mut file =
            ComposeFile { texts, base: real(directory)?, dialect: Dialect::Compose, variables, warnings };
        let directory = clean(&here.join(directory));
        let name = self.name(&file, &directory)?;
        file.variables.set("COMPOSE_PROJECT_NAME", name.clone());
        if !self.profile.is_empty() {
            file.variables.set("COMPOSE_PROFILES", self.profile.join(","));
        }
        let removes_orphans = file.variables.is_on("COMPOSE_REMOVE_ORPHANS");
        let usual = [name_of(&directory), name_of(&file.base)];
        let default_name = usual.into_iter().flatten().find(|own| self.name.is_none() && *own != name);
        let is_named_by_directory = self.name.is_none() && default_name.is_none();
        Ok(Project { file, name, removes_orphans, notice, default_name, is_named_by_directory })
    }

    fn name(&self, file: &ComposeFile, directory: &Path) -> Result<String, Failure> {
        let declared = || Some(normalise_project(&file.declared_name()?)).filter(|name| !name.is_empty());
        let given = self.name.clone().or_else(|| file.variables.filled("COMPOSE_PROJECT_NAME"));
        given.or_else(declared).or_else(|| name_of(directory)).ok_or_else(|| {
            let file = file.texts.first().map_or("", |text| text.shown.as_str());
            Failure::Invalid(format!(
                "{file}: the stack has no name: give it one with 'name:' in the file or with --name"
            ))
        })
    }
}

/// The search for a project's files. They and its variables depend on each other: `.env` may name the files, and
/// their directory may have another `.env`.
struct ProjectSearch {
    /// The current directory as the shell names it, which may lead through links.
    here: PathBuf,
    /// The directory that takes the place of the current one.
    start: PathBuf,
    /// Whether the parents of `start` are searched too.
    climbs: bool,
    /// The files on the command line.
    named: Vec<PathBuf>,
    variables: Variables,
    /// The directories whose `.env` was read; none if no `.env` is to be read.
    read: Option<Vec<PathBuf>>,
    warnings: Vec<String>,
}

impl ProjectSearch {
    fn new(flags: &ProjectFlags, path: Option<&Path>, mut variables: Variables) -> Result<Self, Failure> {
        let (here, mut warnings) = (current_directory(&mut variables)?, Vec::new());
        let (directory, file) = (path.filter(|path| path.is_dir()), path.filter(|path| !path.is_dir()));
        let start = directory.or(flags.project_directory.as_deref()).unwrap_or(Path::new(".")).to_owned();
        let mut named = flags.files.clone();
        named.extend(file.map(split).unwrap_or_default());
        if let Some((file, over)) = file.and_then(|file| Some((file, override_of(file, &mut Vec::new())?))) {
            let (file, over) = (file.display(), over.display());
            warnings
                .push(format!("{over} is not read: name the directory to get both files, or use -f {file}"));
        }
        let mut env_files = flags.env_file.clone();
        if let Some(list) = variables.filled("COMPOSE_ENV_FILES").filter(|_| env_files.is_empty()) {
            env_files =
                list.split(',').filter(|name| !name.is_empty()).map(|name| start.join(name)).collect();
        }
        let is_disabled = variables.is_on("COMPOSE_DISABLE_ENV_FILE");
        let read = (env_files.is_empty() && !is_disabled).then(Vec::new);
        warnings.extend(variables.add_files(&env_files)?);
        let first = if named.is_empty() { &start } else { directory_of(&named) };
        let first = flags.project_directory.as_deref().unwrap_or(first).to_owned();
        let mut search = Self { here, start, climbs: directory.is_none(), named, variables, read, warnings };
        search.read_dot_env(&first)?;
        Ok(search)
    }

    fn read_dot_env(&mut self, directory: &Path) -> Result<(), Failure> {
        // A directory that is missing is reported with the file in it.
        let (Some(read), Ok(id)) = (&mut self.read, real(directory)) else { return Ok(()) };
        if !read.contains(&id) {
            read.push(id);
            self.warnings.extend(self.variables.add_files(&dot_env(directory))?);
        }
        Ok(())
    }

    fn files(&mut self) -> Result<Vec<PathBuf>, Failure> {
        let separator = self.variables.filled("COMPOSE_PATH_SEPARATOR").unwrap_or_else(|| ":".to_owned());
        let listed = self.variables.filled("COMPOSE_FILE");
        if !self.named.is_empty() {
            return Ok(self.named.clone());
        }
        if let Some(list) = listed {
            let path = |name: &str| if name == "-" { name.into() } else { self.start.join(name) };
            return Ok(list.split(&separator).map(path).collect());
        }
        let file = compose_file(&self.start, &mut self.warnings).or_else(|missing| {
            let start = clean(&self.here.join(&self.start));
            let mut parents = start.ancestors().skip(1).filter(|_| self.climbs);
            parents.find_map(|parent| compose_file(parent, &mut self.warnings).ok()).ok_or(missing)
        })?;
        let over = override_of(&file, &mut self.warnings);
        Ok([file].into_iter().chain(over).collect())
    }
}

/// `PWD` if it names the current directory. Files may use the variable, so it is set if it is missing, as under sudo.
fn current_directory(variables: &mut Variables) -> Result<PathBuf, Failure> {
    let actual = real(Path::new("."))?;
    let Some(named) = variables.get("PWD").map(PathBuf::from) else {
        variables.set("PWD", actual.to_string_lossy().into_owned());
        return Ok(actual);
    };
    Ok(if named.is_absolute() && real(&named).is_ok_and(|it| it == actual) { named } else { actual })
}

/// An absolute path without `.` and `..`. Links are not resolved.
fn clean(path: &Path) -> PathBuf {
    let mut clean = PathBuf::new();
    for part in path.components() {
        if part == Component::ParentDir {
            clean.pop();
        } else {
            clean.push(part);
        }
    }
    clean
}

#[cfg(test)]
#[path = "project_test.rs"]
mod tests;
