//! `skep man`: manual pages, for packages.

use std::io;
use std::path::{Path, PathBuf};

use clap::{Args, Command};
use skep_client::Failure;

/// Write a manual page for each command into a directory.
#[derive(Debug, Args)]
pub(crate) struct Man {
    /// The directory. It is created if it does not exist.
    #[arg(value_name = "DIR")]
    dir: PathBuf,
}

impl Man {
    pub(crate) fn run(self) -> Result<(), Failure> {
        let failed = |error| Failure::file(&self.dir, error);
        std::fs::create_dir_all(&self.dir).map_err(failed)?;
        write(&crate::help::for_manual(), &self.dir).map_err(failed)
    }
}

/// Writes the pages of a command and of all commands below it, except for hidden ones. They have no date, so that the
/// same program always writes the same pages.
fn write(command: &Command, dir: &Path) -> io::Result<()> {
    let page = clap_mangen::Man::new(command.clone()).manual("Skep Manual");
    page.source(concat!("skep ", env!("CARGO_PKG_VERSION"))).generate_to(dir)?;
    command.get_subcommands().filter(|inner| !inner.is_hide_set()).try_for_each(|inner| write(inner, dir))
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn each_command_has_a_page_that_is_always_the_same() {
        let dir = tempfile::tempdir().unwrap();
        let pages_in = |name: &str| {
            Man { dir: dir.path().join(name) }.run().unwrap();
            let pages = fs::read_dir(dir.path().join(name)).unwrap().map(Result::unwrap);
            let mut pages: Vec<(String, String)> = pages
                .map(|page| {
                    (page.file_name().into_string().unwrap(), fs::read_to_string(page.path()).unwrap())
                })
                .collect();
            pages.sort();
            pages
        };
        let pages = pages_in("one");
        assert_eq!(pages, pages_in("two"));
        let page = |name: &str| &pages.iter().find(|(page, _)| page == name).unwrap().1;
        assert!(page("skep.1").contains("skep\\-service(1)"), "{}", page("skep.1"));
        assert!(page("skep-service-create.1").contains("replicas"));
        assert!(!pages.iter().any(|(name, _)| name == "skep-complete.1"), "hidden commands have none");
    }
}
