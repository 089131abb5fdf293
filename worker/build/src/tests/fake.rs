//! A build host without containers.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::Read;
use std::path::{Path, PathBuf};

use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use skep_macros::boxed_async;
use tempfile::TempDir;
use tokio::sync::Barrier;

use crate::{
    Base, BuildError, BuildHost, Channel, Download, LayerId, MountSource, NewImage, RunRequest, StepOutput,
    View,
};

/// Keeps layers in a directory. Its shell runs lines of `write PATH TEXT`, `show PATH`, `fail CODE`, `meet` and `nothing`.
pub(crate) struct Fake {
    pub(crate) dir: TempDir,
    pub(crate) notes: Mutex<Notes>,
    /// Two commands can wait here for each other.
    meeting: Barrier,
}

#[derive(Default)]
pub(crate) struct Notes {
    pub(crate) remembered: BTreeMap<String, String>,
    pub(crate) bases: BTreeMap<String, Base>,
    pub(crate) runs: Vec<RunRequest>,
    pub(crate) views: usize,
    pub(crate) pulls: Vec<(String, bool)>,
    pub(crate) images: Vec<(NewImage, Vec<String>)>,
    /// Files on web servers by their URLs, and how often one was downloaded.
    pub(crate) pages: BTreeMap<String, String>,
    pub(crate) downloads: usize,
}

struct Unpacked(TempDir);

impl View for Unpacked {
    fn path(&self) -> &Path {
        self.0.path()
    }
}

/// Gives all directories the same time again, as real layers have.
fn still(dir: &Path) {
    let dirs = fs::read_dir(dir).unwrap().map(|entry| entry.unwrap());
    dirs.filter(|entry| entry.file_type().unwrap().is_dir()).for_each(|entry| still(&entry.path()));
    File::open(dir).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
}

impl Fake {
    pub(crate) fn new() -> Self {
        let dir = TempDir::new().unwrap();
        for name in ["layers", "scratch", "caches"] {
            fs::create_dir(dir.path().join(name)).unwrap();
        }
        Self { dir, notes: Mutex::default(), meeting: Barrier::new(2) }
    }

    pub(crate) fn archive(&self, layer: &LayerId) -> PathBuf {
        self.dir.path().join("layers").join(&layer.0)
    }

    /// Makes a layer of files. `-> a` is a link to `a`, and `=> a` another name of it.
    pub(crate) fn layer(&self, files: &[(&str, &str)]) -> LayerId {
        let mut archive = tar::Builder::new(Vec::new());
        for (path, text) in files {
            let mut header = tar::Header::new_gnu();
            header.set_mode(if path.ends_with('/') { 0o750 } else { 0o640 });
            header.set_size(text.len() as u64);
            header.set_uid(7);
            header.set_gid(8);
            if let Some(target) = text.strip_prefix("=> ") {
                header.set_entry_type(tar::EntryType::Link);
                header.set_size(0);
                archive.append_link(&mut header, path, target).unwrap();
                continue;
            }
            match text.strip_prefix("-> ") {
                Some(target) => {
                    header.set_entry_type(tar::EntryType::Symlink);
                    header.set_size(0);
                    archive.append_link(&mut header, path, target).unwrap();
                }
                None => {
                    let dir = path.ends_with('/');
                    header.set_entry_type(if dir {
                        tar::EntryType::Directory
                    } else {
                        tar::EntryType::Regular
                    });
                    archive.append_data(&mut header, path, text.as_bytes()).unwrap();
                }
            }
        }
        self.keep(&archive.into_inner().unwrap())
    }

    fn keep(&self, bytes: &[u8]) -> LayerId {
        let layer = LayerId(hex::encode(Sha256::digest(bytes)));
        fs::write(self.archive(&layer), bytes).unwrap();
        layer
    }

    async fn shell(
        &self,
        line: &str,
        command: &RunRequest,
        output: &StepOutput<'_>,
    ) -> Result<Option<LayerId>, BuildError> {
        match line.split_whitespace().collect::<Vec<_>>().as_slice() {
            ["write", path, text] => Ok(Some(self.layer(&[(path.trim_start_matches('/'), text)]))),
            ["show", path] => {
                let mount = command.mounts.iter().find(|mount| path.starts_with(&mount.target)).unwrap();
                let text = match &mount.source {
                    MountSource::Path(dir) => {
                        let rest = path.strip_prefix(&mount.target).unwrap().trim_start_matches('/');
                        let file = if rest.is_empty() { dir.clone() } else { dir.join(rest) };
                        fs::read_to_string(file).unwrap_or_else(|_| "nothing".to_owned())
                    }
                    MountSource::File { content, .. } => String::from_utf8(content.0.clone()).unwrap(),
                    MountSource::Tmpfs { size } => format!("{size:?}"),
                };
                output.line(Channel::Stdout, &text).await;
                Ok(None)
            }
            ["fail", code] => Err(BuildError::Exit(code.parse().unwrap())),
            _ => Ok(None),
        }
    }
}

#[boxed_async]
impl BuildHost for Fake {
    async fn base(&self, name: &str, fresh: bool, _output: &StepOutput<'_>) -> Result<Base, BuildError> {
        let mut notes = self.notes.lock();
        notes.pulls.push((name.to_owned(), fresh));
        notes
            .bases
            .get(name)
            .cloned()
            .ok_or_else(|| BuildError::build_host(format!("there is no image {name}")))
    }

    async fn view(&self, layers: &[LayerId]) -> Result<Box<dyn View>, BuildError> {
        assert!(!layers.is_empty());
        self.notes.lock().views += 1;
        let dir = TempDir::new_in(self.dir.path()).unwrap();
        for layer in layers {
            let mut archive = tar::Archive::new(File::open(self.archive(layer)).unwrap());
            archive.set_preserve_permissions(true);
            archive.set_preserve_ownerships(true);
            archive.unpack(dir.path()).unwrap();
        }
        still(dir.path());
        Ok(Box::new(Unpacked(dir)))
    }

    async fn run(
        &self,
        _layers: &[LayerId],
        command: RunRequest,
        output: &StepOutput<'_>,
    ) -> Result<Option<LayerId>, BuildError> {
        self.notes.lock().runs.push(command.clone());
        let line = command.args.last().unwrap();
        if line == "meet" {
            self.meeting.wait().await;
        }
        self.shell(line, &command, output).await
    }

    /// The mark of a version is its text.
    async fn download(
        &self,
        url: &str,
        etag: Option<&str>,
        to: &Path,
        _output: &StepOutput<'_>,
    ) -> Result<Option<Download>, BuildError> {
        let mut notes = self.notes.lock();
        let text = notes.pages.get(url).cloned().ok_or_else(|| BuildError::build_host("not found"))?;
        if etag == Some(&text) {
            return Ok(None);
        }
        notes.downloads += 1;
        fs::write(to, &text).unwrap();
        Ok(Some(Download { modified: Some(9), etag: Some(text) }))
    }

    async fn store(&self, mut archive: Box<dyn Read + Send>) -> Result<LayerId, BuildError> {
        // On a blocking thread, as the engine does it.
        let read = skep_runtime::spawn_blocking(move || {
            let mut bytes = Vec::new();
            archive.read_to_end(&mut bytes).map(|_| bytes)
        });
        let bytes = read.await.unwrap().unwrap();
        Ok(self.keep(&bytes))
    }

    async fn has(&self, layers: &[LayerId]) -> bool {
        layers.iter().all(|layer| self.archive(layer).exists())
    }

    async fn finish(&self, image: NewImage, names: &[String]) -> Result<String, BuildError> {
        let id = hex::encode(Sha256::digest(format!("{:?} {}", image.layers, image.config)));
        self.notes.lock().images.push((image, names.to_vec()));
        Ok(id)
    }

    fn remembered(&self, key: &str) -> Option<String> {
        self.notes.lock().remembered.get(key).cloned()
    }

    fn remember(&self, key: &str, value: &str, _about: Option<&LayerId>) {
        self.notes.lock().remembered.insert(key.to_owned(), value.to_owned());
    }

    fn scratch(&self) -> PathBuf {
        self.dir.path().join("scratch")
    }

    fn cache_directory(&self, id: &str) -> PathBuf {
        self.dir.path().join("caches").join(id.replace('/', "_"))
    }
}
