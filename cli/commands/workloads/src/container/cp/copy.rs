//! Copies files in both directions. They are never held in memory.

use std::ffi::{OsStr, OsString};
use std::fs::{self, File};
use std::path::Path;

use futures::TryStreamExt;
use http::Response;
use http_body_util::BodyExt;
use hyper::body::Incoming;
use skep_archive::{FoundFile, Owners, UnpackOptions};
use skep_client::{Client, Failure, Query, body_from_stdin, body_written};
use skep_rest::{PATH_STAT_HEADER, PathStat};
use skep_terminal::output;
use tokio_util::io::{StreamReader, SyncIoBridge};

use super::holder::RemoteKind;
use super::target::{Destination, Existing, Source};

/// The settings of one copy.
pub(super) struct Copy<'a> {
    pub(super) client: &'a Client,
    pub(super) holder: RemoteKind,
    /// Whether files keep their owners.
    pub(super) owners: bool,
    /// Whether a link as the source stands for what it leads to.
    pub(super) follows: bool,
}

impl Copy<'_> {
    /// Writes a path of a container to standard output, as an archive.
    pub(super) async fn stream_out(&self, name: &str, path: &str) -> Result<(), Failure> {
        if output::stdout_is_terminal() {
            return Err(Failure::Invalid(
                "cowardly refusing to copy to a terminal. Redirect the output".into(),
            ));
        }
        let (_, response) = self.read(&self.holder.endpoint(self.client, name).await?, path).await?;
        let mut body = response.into_body();
        while let Some(frame) = body.frame().await {
            if let Some(piece) = frame.map_err(interrupted)?.data_ref() {
                output::raw(piece)?;
            }
        }
        Ok(())
    }

    /// Unpacks an archive from standard input in a directory of a container.
    pub(super) async fn stream_in(&self, name: &str, path: &str) -> Result<(), Failure> {
        let archive = self.unpack_path(&self.holder.endpoint(self.client, name).await?, path);
        self.client.put_archive(&archive, body_from_stdin()?).await
    }

    /// Copies a path of a container to this machine.
    pub(super) async fn local_out(&self, name: &str, path: &str, local: &OsStr) -> Result<u64, Failure> {
        let (stat, response) = self.read(&self.holder.endpoint(self.client, name).await?, path).await?;
        let text = local.to_string_lossy();
        let there = local_place(local)?;
        let target = Destination::of(Source { is_directory: stat.is_directory() }, &text, there)?;
        let dir = fs::canonicalize(&target.dir)
            .map_err(|error| Failure::operation(format!("cannot copy to {text}: {}", target.dir), error))?;
        let topmost = !matches!(stat.name.as_str(), "." | "/");
        let rules = UnpackOptions {
            below: FoundFile::parts(dir.as_os_str()),
            renamed: target.renamed.map(|name| (name.into(), topmost)),
            owners: if self.owners { Owners::Archived } else { Owners::Own },
            keeps_kinds: true,
            is_untrusted: matches!(self.holder, RemoteKind::Task) && !self.owners,
            // The root is this machine's, so a link in the archive could lead anywhere.
            refuses_links: true,
            is_sole_writer: false,
        };
        let pieces = TryStreamExt::map_err(response.into_body().into_data_stream(), std::io::Error::other);
        let archive = SyncIoBridge::new(Box::pin(StreamReader::new(pieces)));
        let unpacked = tokio::task::spawn_blocking(move || {
            let root = File::open("/").map_err(|error| Failure::file(Path::new("/"), error))?;
            skep_archive::unpack(&root, archive, rules)
                .map_err(|error| Failure::Invalid(format!("cannot unpack the archive: {error}")))
        });
        unpacked.await.map_err(interrupted)?
    }

    /// Copies a local path to a container.
    pub(super) async fn local_in(&self, local: &OsStr, name: &str, path: &str) -> Result<u64, Failure> {
        let found = self.local_file(local)?;
        let endpoint = self.holder.endpoint(self.client, name).await?;
        let (there, path) = self.container_place(&endpoint, path).await?;
        let target = Destination::of(Source { is_directory: found.is_directory() }, &path, there)?;
        let archive = self.unpack_path(&endpoint, &target.dir);
        let own = if found.name == "/" { OsString::from(".") } else { found.name.clone() };
        let top = target.renamed.map_or(own, OsString::from);
        let (body, written) = body_written(move |out| skep_archive::pack(found, &top, out));
        let sent = self.client.put_archive(&archive, body).await;
        // If a file cannot be read, the daemon only sees that the archive ends.
        let bytes = written.await.map_err(interrupted)?;
        match (sent, bytes) {
            (Ok(()), Ok(bytes)) => Ok(bytes),
            (_, Err(error)) if error.kind() != std::io::ErrorKind::BrokenPipe => {
                Err(Failure::operation(format!("cannot copy {}", local.to_string_lossy()), error))
            }
            (sent, _) => sent.map(|()| 0),
        }
    }

    /// The file that a local path stands for, under the name that it has there.
    fn local_file(&self, local: &OsStr) -> Result<FoundFile, Failure> {
        let failed = |error| Failure::file(Path::new(local), error);
        let root = File::open("/").map_err(failed)?;
        let whole = std::env::current_dir().map_err(failed)?.join(local);
        let found = skep_archive::find(&root, whole.as_os_str()).map_err(failed)?;
        if !self.follows || found.link_target.is_empty() {
            return Ok(found);
        }
        Ok(skep_archive::find(&root, &found.link_target).map_err(failed)?.named(found.name))
    }

    /// Opens an archive of a path in a container. A link that is followed keeps its name.
    async fn read(&self, endpoint: &str, path: &str) -> Result<(PathStat, Response<Incoming>), Failure> {
        let archive = |path: &str| Query::new(endpoint).with("path", path);
        let response = self.client.describe(archive(path).as_str()).await?;
        let stat = stat_of(&response)?;
        if self.follows && stat.is_link() {
            let response = self.client.describe(archive(&stat.link_target).as_str()).await?;
            return Ok((stat_of(&response)?, response));
        }
        Ok((stat, response))
    }

    /// What is at a path of a container, and the path itself or the one that it leads to.
    async fn container_place(&self, endpoint: &str, path: &str) -> Result<(Existing, String), Failure> {
        let mut path = if path.is_empty() { "/".to_owned() } else { path.to_owned() };
        // A link leads to something that is no link itself.
        for _ in 0..2 {
            let query = Query::new(endpoint).with("path", &path);
            let stat = match self.client.head(query.as_str()).await {
                Err(failure) if failure.is_not_found() => return Ok((Existing::Nothing, path)),
                // The answer to HEAD has no body, and so no reason.
                Err(_) => stat_of(&self.client.describe(query.as_str()).await?)?,
                Ok(response) => stat_of(&response)?,
            };
            if !stat.is_link() {
                return Ok((if stat.is_directory() { Existing::Directory } else { Existing::File }, path));
            }
            path = stat.link_target;
        }
        Ok((Existing::Nothing, path))
    }

    fn unpack_path(&self, endpoint: &str, dir: &str) -> String {
        let query = Query::new(endpoint);
        let dir = if dir.is_empty() { "/" } else { dir };
        let query = query.with("path", dir).with("noOverwriteDirNonDir", "true");
        query.with_flag("copyUIDGID", self.owners).as_str().to_owned()
    }
}

fn stat_of<T>(response: &Response<T>) -> Result<PathStat, Failure> {
    let stat =
        response.headers().get(PATH_STAT_HEADER).and_then(|value| PathStat::from_header(value.as_bytes()));
    stat.ok_or_else(|| {
        Failure::operation("the daemon's answer cannot be read", "it does not describe the path")
    })
}

/// What is at a local path. A link there may be from an earlier copy out of a container, which must not get to choose
/// the file that is overwritten.
fn local_place(local: &OsStr) -> Result<Existing, Failure> {
    let path = Path::new(local);
    let is_directory = match fs::metadata(path) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Existing::Nothing),
        found => found.map_err(|error| Failure::file(path, error))?.is_dir(),
    };
    // A path that ends with '/' is never a link itself.
    if let Ok(target) = fs::read_link(path) {
        let link = format!("{} is a symbolic link to {}", path.display(), target.display());
        if !is_directory {
            return Err(Failure::Invalid(format!("{link}: remove the link, or copy to the file's own path")));
        }
        output::warning(&format!("WARNING: {link}, so the files go there"));
    }
    Ok(if is_directory { Existing::Directory } else { Existing::File })
}

fn interrupted(error: impl std::fmt::Display) -> Failure {
    Failure::operation("the copy was interrupted", error)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_file_is_overwritten_through_a_link() {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("file"), "").unwrap();
        for (link, target) in [("to-file", "file"), ("to-directory", "."), ("to-nothing", "none")] {
            std::os::unix::fs::symlink(target, dir.path().join(link)).unwrap();
        }
        let there = |name: &str| local_place(dir.path().join(name).as_os_str());
        assert!(there("to-file").unwrap_err().to_string().contains("to-file is a symbolic link to file"));
        let others = ["file", "to-directory/", "to-nothing"].map(|name| there(name).unwrap());
        assert_eq!(others, [Existing::File, Existing::Directory, Existing::Nothing]);
    }
}
