//! Reads the certificates for a registry from directories like Docker's `certs.d`.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};

use crate::Error;

/// The content of a directory such as `certs.d/registry.example:5000`.
#[derive(Debug, Default)]
pub(super) struct Certificates {
    /// From `*.crt`: authorities that may sign the registry's certificate, in addition to the system's.
    pub(super) authorities: Vec<CertificateDer<'static>>,
    /// From `*.cert` and the `*.key` with the same name: the client certificate. If there are several, the
    /// first by name is used.
    pub(super) client: Option<(Vec<CertificateDer<'static>>, PrivateKeyDer<'static>)>,
}

impl Certificates {
    /// Reads the first existing directory for any of the names.
    pub(super) fn read(dirs: &[PathBuf], names: &[String]) -> Result<Self, Error> {
        let of_directory = |dir: &PathBuf| names.iter().map(|name| dir.join(name)).collect::<Vec<_>>();
        match dirs.iter().flat_map(of_directory).find(|dir| dir.is_dir()) {
            Some(dir) => Self::of_directory(&dir),
            None => Ok(Self::default()),
        }
    }

    fn of_directory(dir: &Path) -> Result<Self, Error> {
        let entries = fs::read_dir(dir).and_then(Iterator::collect::<io::Result<Vec<_>>>);
        let entries = entries.map_err(|source| Error::File { path: dir.to_owned(), source })?;
        let mut files: Vec<PathBuf> = entries.into_iter().map(|entry| entry.path()).collect();
        files.sort();
        let mut found = Self::default();
        for file in files {
            match file.extension().and_then(|extension| extension.to_str()) {
                Some("crt") => found.authorities.extend(certificates(&file)?),
                Some("cert") if found.client.is_none() => {
                    found.client = Some((certificates(&file)?, key(&file.with_extension("key"))?));
                }
                _ => {}
            }
        }
        Ok(found)
    }
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, Error> {
    let all = CertificateDer::pem_file_iter(path).and_then(Iterator::collect::<Result<Vec<_>, _>>);
    let all = all.map_err(|error| unreadable(path, error))?;
    if all.is_empty() { Err(unreadable(path, "it contains no certificate in PEM form")) } else { Ok(all) }
}

fn key(path: &Path) -> Result<PrivateKeyDer<'static>, Error> {
    PrivateKeyDer::from_pem_file(path).map_err(|error| unreadable(path, error))
}

fn unreadable(path: &Path, reason: impl ToString) -> Error {
    Error::File {
        path: path.to_owned(),
        source: io::Error::new(io::ErrorKind::InvalidData, reason.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_directory_that_exists_is_read() {
        let place = tempfile::tempdir().unwrap();
        let dirs = ["a", "b"].map(|name| place.path().join(name));
        fs::create_dir_all(dirs[1].join("reg:5000")).unwrap();
        let names = ["reg:5000".to_owned()];
        assert!(Certificates::read(&dirs, &names).unwrap().authorities.is_empty());
        fs::write(dirs[1].join("reg:5000/ca.crt"), "nonsense").unwrap();
        let error = Certificates::read(&dirs, &names).unwrap_err().to_string();
        assert!(error.contains("ca.crt"), "{error}");
        fs::create_dir_all(dirs[0].join("reg:5000")).unwrap();
        Certificates::read(&dirs, &names).unwrap();
    }

    #[test]
    fn a_client_certificate_needs_its_key() {
        let place = tempfile::tempdir().unwrap();
        let dir = place.path().join("reg");
        fs::create_dir(&dir).unwrap();
        let own = rcgen::generate_simple_self_signed(["reg".to_owned()]).unwrap();
        fs::write(dir.join("client.cert"), own.cert.pem()).unwrap();
        let read = || Certificates::read(&[place.path().to_owned()], &["reg".to_owned()]);
        assert!(read().unwrap_err().to_string().contains("client.key"));
        fs::write(dir.join("client.key"), own.signing_key.serialize_pem()).unwrap();
        assert!(read().unwrap().client.is_some());
    }
}
