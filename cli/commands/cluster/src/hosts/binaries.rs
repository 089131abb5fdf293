//! Finds the binary or package for a host.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use clap::Args;
use sha2::{Digest, Sha256};
use skep_client::Failure;

use super::facts::architecture;

const ARCHITECTURES: [&str; 2] = ["amd64", "arm64"];
const VERSION: &str = env!("CARGO_PKG_VERSION");

#[derive(Debug, Args)]
pub(crate) struct BinaryFlags {
    /// Skep for Linux; repeat it for another architecture [default: skep-linux-amd64 and skep-linux-arm64 beside this
    /// program, or this program itself].
    #[arg(long, value_name = "FILE")]
    binary: Vec<PathBuf>,
}

/// A file that can be installed on hosts.
#[derive(Clone, Debug, Default)]
pub(crate) struct Binary {
    pub(crate) path: PathBuf,
    pub(crate) size: u64,
    pub(crate) architecture: &'static str,
    /// Whether it is a Debian package.
    pub(crate) is_package: bool,
}

/// The first that fits a host is taken.
#[derive(Debug, Default)]
pub(crate) struct Binaries(pub(crate) Vec<Binary>);

impl BinaryFlags {
    pub(crate) fn find(&self) -> Result<Binaries, Failure> {
        let paths = if self.binary.is_empty() { usual_paths() } else { self.binary.clone() };
        let all: Vec<Binary> = paths.iter().map(|path| Binary::read(path)).collect::<Result<_, _>>()?;
        let kind = |binary: &Binary| (binary.architecture, binary.is_package);
        let twice = all.iter().find(|one| all.iter().filter(|other| kind(other) == kind(one)).count() > 1);
        match twice.filter(|_| !self.binary.is_empty()) {
            Some(one) => Err(Failure::Invalid(format!(
                "--binary names several files for {}: name one",
                one.architecture
            ))),
            None => Ok(Binaries(all)),
        }
    }
}

impl Binaries {
    /// # Errors
    /// What is missing, for users.
    pub(crate) fn pick(&self, architecture: &str, is_package: bool) -> Result<&Binary, String> {
        let found = self.0.iter().find(|it| it.architecture == architecture && it.is_package == is_package);
        let wanted = |name: String| format!("put {name} beside this program, or name it with --binary");
        found.ok_or_else(|| match (ARCHITECTURES.contains(&architecture), is_package) {
            (false, _) => format!("Skep runs on amd64 and arm64, not on {architecture}"),
            (true, true) => format!(
                "Skep was installed there from the package, so it needs the new package: {}",
                wanted(format!("skep_{VERSION}_{architecture}.deb"))
            ),
            (true, false) => {
                format!(
                    "there is no binary for Linux on {architecture}: {}",
                    wanted(format!("skep-linux-{architecture}"))
                )
            }
        })
    }
}

impl Binary {
    /// Its SHA-256, as `sha256sum` prints it.
    pub(crate) fn digest(&self) -> Result<String, Failure> {
        let bytes = std::fs::read(&self.path).map_err(|error| Failure::file(&self.path, error))?;
        Ok(hex::encode(Sha256::digest(bytes)))
    }

    fn read(path: &Path) -> Result<Self, Failure> {
        let failed = |error| Failure::file(path, error);
        let (file, mut head) = (File::open(path).map_err(failed)?, Vec::new());
        let size = file.metadata().map_err(failed)?.len();
        file.take(20).read_to_end(&mut head).map_err(failed)?;
        let name = path.to_string_lossy();
        let (architecture, is_package) = kind(&name, &head).ok_or_else(|| {
            Failure::Invalid(format!(
                "{name} is neither a Linux program for amd64 or arm64, nor a package named skep_VERSION_ARCH.deb"
            ))
        })?;
        Ok(Self { path: path.to_owned(), size, architecture, is_package })
    }
}

/// The architecture of a file, and whether it is a package. The numbers are `e_machine` of ELF.
fn kind(name: &str, head: &[u8]) -> Option<(&'static str, bool)> {
    match head {
        [0x7f, b'E', b'L', b'F', .., 62, 0] => Some(("amd64", false)),
        [0x7f, b'E', b'L', b'F', .., 183, 0] => Some(("arm64", false)),
        _ if head.starts_with(b"!<arch>\ndebian") => {
            Some((ARCHITECTURES.into_iter().find(|it| name.ends_with(&format!("_{it}.deb")))?, true))
        }
        _ => None,
    }
}

fn usual_paths() -> Vec<PathBuf> {
    let Ok(own) = std::env::current_exe().and_then(std::fs::canonicalize) else { return Vec::new() };
    let names =
        ARCHITECTURES.iter().flat_map(|it| [format!("skep-linux-{it}"), format!("skep_{VERSION}_{it}.deb")]);
    let mut paths: Vec<PathBuf> =
        names.map(|name| own.with_file_name(name)).filter(|path| path.exists()).collect();
    if cfg!(feature = "daemon") && ARCHITECTURES.contains(&architecture(std::env::consts::ARCH)) {
        paths.push(own);
    }
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_are_known_by_their_beginning() {
        let elf = |machine: u8| [&b"\x7fELF"[..], &[0; 14], &[machine, 0]].concat();
        assert_eq!(kind("skep", &elf(183)), Some(("arm64", false)));
        assert_eq!(kind("skep_1_amd64.deb", b"!<arch>\ndebian-binary"), Some(("amd64", true)));
        for (name, head) in [("skep", &elf(40)[..]), ("skep", b"\xcf\xfa\xed\xfe"), ("skep_1_amd64.deb", b"")]
        {
            assert_eq!(kind(name, head), None);
        }
    }
}
