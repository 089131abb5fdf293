//! A fake caller for tests, with its own variables and files.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use skep_model::ServiceSpec;

use crate::{Caller, Dialect, Loaded, Problem, Source, StackBuild, builds, load};

/// The variables and files that a test provides.
#[derive(Default)]
pub(super) struct World {
    pub(super) variables: BTreeMap<&'static str, &'static str>,
    pub(super) files: BTreeMap<&'static str, &'static str>,
}

impl World {
    pub(super) fn with<T>(&self, work: impl FnOnce(Caller<'_>) -> T) -> T {
        let variable = |name: &str| self.variables.get(name).map(|value| (*value).to_owned());
        let read = |path: &Path, most: u64| {
            let text = path.to_str().and_then(|path| self.files.get(path));
            let text = text.ok_or_else(|| io::Error::new(io::ErrorKind::NotFound, "no such file"))?;
            Ok(text.bytes().take(usize::try_from(most).unwrap()).collect())
        };
        let base_dir = Path::new("/srv/app");
        work(Caller { project: "app", dialect: Dialect::Stack, base_dir, variable: &variable, read: &read })
    }

    /// Does work in Compose's dialect.
    pub(super) fn as_compose<T>(&self, work: impl FnOnce(Caller<'_>) -> T) -> T {
        self.with(|caller| work(Caller { dialect: Dialect::Compose, ..caller }))
    }

    /// Loads files as `skep up` does.
    pub(super) fn up(&self, texts: &[&str]) -> Result<Loaded, String> {
        self.as_compose(|caller| load(&sources(texts), caller)).map_err(|problems| reported(&problems))
    }

    pub(super) fn load(&self, texts: &[&str]) -> Result<Loaded, String> {
        self.with(|caller| load(&sources(texts), caller)).map_err(|problems| reported(&problems))
    }

    pub(super) fn builds(&self, text: &str) -> Result<Vec<StackBuild>, String> {
        self.with(|caller| builds(&sources(&[text]), caller)).map_err(|problems| reported(&problems))
    }
}

pub(super) fn sources<'a>(texts: &[&'a str]) -> Vec<Source<'a>> {
    let names = ["compose.yml", "second.yml", "third.yml"];
    texts.iter().zip(names).map(|(text, shown)| Source { shown, text }).collect()
}

/// The service with this key.
pub(super) fn service<'a>(loaded: &'a Loaded, key: &str) -> &'a ServiceSpec {
    loaded.spec.services.iter().find(|service| service.name == format!("app_{key}")).unwrap()
}

/// All warnings, one on each line.
pub(super) fn warnings(loaded: &Loaded) -> String {
    reported(&loaded.warnings)
}

fn reported(problems: &[Problem]) -> String {
    problems.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n")
}
