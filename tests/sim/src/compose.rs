//! Turns the text of a Compose file into a stack, with the conversion that the command line uses.

use std::path::Path;

use skep_compose::{Caller, Dialect, Source, load};
use skep_model::{COMPOSE_LABEL, KEEP_DATA_LABEL, StackSpec};

/// `Dialect::Compose` stands for `skep up`, and `Dialect::Stack` for `stack deploy`.
///
/// # Panics
/// If the file is invalid, or has a key without an effect.
pub(crate) fn convert(project: &str, dialect: Dialect, text: &str) -> StackSpec {
    let read = &|_: &Path, _| Err(std::io::ErrorKind::NotFound.into());
    let caller = Caller { project, dialect, base_dir: Path::new("/project"), variable: &|_| None, read };
    let loaded = load(&[Source { shown: "compose.yml", text }], caller)
        .unwrap_or_else(|problems| panic!("{problems:?}\n{text}"));
    assert!(loaded.warnings.is_empty(), "{:?}", loaded.warnings);
    let mut stack = loaded.spec;
    if dialect == Dialect::Compose {
        for service in &mut stack.services {
            service.labels.insert(KEEP_DATA_LABEL.into(), "true".into());
            if !service.mode.is_job() {
                service.labels.insert(COMPOSE_LABEL.into(), "true".into());
            }
        }
    }
    stack
}
