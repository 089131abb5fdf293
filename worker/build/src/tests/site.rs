//! A context and a build host, and what builds there gave.

use std::collections::BTreeMap;
use std::fs::{self, File, Permissions};
use std::io::Read;
use std::os::unix::fs::PermissionsExt;

use parking_lot::Mutex;
use serde_json::{Value, json};
use skep_macros::boxed_async;
use tempfile::TempDir;

use super::fake::Fake;
use crate::{Base, BuildError, BuildRequest, Built, LayerId, Output, Progress, build};

pub(crate) struct Site {
    pub(crate) context: TempDir,
    pub(crate) fake: Fake,
    pub(crate) log: Log,
}

/// The progress as texts.
#[derive(Default)]
pub(crate) struct Log(pub(crate) Mutex<Vec<String>>);

#[boxed_async]
impl Output for Log {
    async fn report(&self, progress: Progress<'_>) {
        let line = match progress {
            Progress::Started(step) => step.to_string(),
            Progress::Cached { .. } => "cached".to_owned(),
            Progress::Line { text, .. } => format!("> {text}"),
            Progress::Finished { .. } => return,
            Progress::Warning(text) => format!("warning: {text}"),
        };
        self.0.lock().push(line);
    }
}

impl Site {
    /// A context with these files, and an image `base` with accounts, a directory and links.
    pub(crate) fn new(files: &[(&str, &str)]) -> Self {
        let site = Self { context: TempDir::new().unwrap(), fake: Fake::new(), log: Log::default() };
        files.iter().for_each(|(path, text)| site.write(path, text));
        let files = [
            ("etc/", ""),
            ("etc/passwd", "root:x:0:0::/root:/bin/sh\napp:x:100:101::/app:/bin/sh\n"),
            ("etc/group", "root:x:0:\nstaff:x:50:\n"),
            ("srv/", ""),
            ("srv/old", "old"),
            ("lib", "-> srv"),
            ("out", "-> ../../../../../../etc"),
        ];
        let config = json!({
            "Env": ["PATH=/bin", "A=base"], "Cmd": ["old"], "WorkingDir": "/srv", "Labels": null, "Extra": 1,
        });
        site.image("base", config, &files);
        site
    }

    pub(crate) fn image(&self, name: &str, config: Value, files: &[(&str, &str)]) {
        let config = json!({ "architecture": "amd64", "os": "linux", "config": config });
        let base = Base { config, layers: vec![self.fake.layer(files)] };
        self.fake.notes.lock().bases.insert(name.to_owned(), base);
    }

    pub(crate) fn write(&self, path: &str, text: &str) {
        let path = self.context.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, text).unwrap();
        fs::set_permissions(&path, Permissions::from_mode(0o644)).unwrap();
    }

    pub(crate) fn request(&self, dockerfile: &str) -> BuildRequest {
        let context = self.context.path().to_owned();
        BuildRequest { context, dockerfile: dockerfile.to_owned(), ..BuildRequest::default() }
    }

    pub(crate) async fn run(&self, request: BuildRequest) -> Result<Built, BuildError> {
        self.log.0.lock().clear();
        let built = build(request, &self.fake, &self.log).await;
        let left = fs::read_dir(self.fake.dir.path().join("scratch")).unwrap().count();
        assert_eq!(left, 0, "temporary files are left");
        built
    }

    pub(crate) async fn build(&self, dockerfile: &str) -> Built {
        self.run(self.request(dockerfile)).await.unwrap()
    }

    pub(crate) async fn error(&self, dockerfile: &str) -> String {
        self.run(self.request(dockerfile)).await.unwrap_err().to_string()
    }

    /// The configuration of the last image.
    pub(crate) fn config(&self) -> Value {
        self.fake.notes.lock().images.last().unwrap().0.config.clone()
    }

    pub(crate) fn layers(&self) -> Vec<LayerId> {
        self.fake.notes.lock().images.last().unwrap().0.layers.clone()
    }

    /// What the last layer of the last image holds: `MODE UID:GID PATH CONTENT`.
    pub(crate) fn files(&self) -> Vec<String> {
        let archive = self.fake.archive(self.layers().last().unwrap());
        let mut archive = tar::Archive::new(File::open(archive).unwrap());
        let line = |entry: std::io::Result<tar::Entry<'_, File>>| {
            let mut entry = entry.unwrap();
            let mut text = String::new();
            entry.read_to_string(&mut text).unwrap();
            let link = entry.link_name().unwrap().map(|link| format!("-> {}", link.display()));
            let (header, path) = (entry.header(), entry.path().unwrap());
            let (mode, uid, gid) = (header.mode().unwrap(), header.uid().unwrap(), header.gid().unwrap());
            let line = format!("{mode:o} {uid}:{gid} {} {}", path.display(), link.unwrap_or(text));
            line.trim_end().to_owned()
        };
        archive.entries().unwrap().map(line).collect()
    }

    /// The commands that ran since the last call.
    pub(crate) fn ran(&self) -> Vec<String> {
        let runs = std::mem::take(&mut self.fake.notes.lock().runs);
        runs.into_iter().map(|run| run.args.last().unwrap().clone()).collect()
    }
}

/// Build arguments.
pub(crate) fn args(pairs: &[(&str, &str)]) -> BTreeMap<String, Option<String>> {
    pairs.iter().map(|(name, value)| ((*name).to_owned(), Some((*value).to_owned()))).collect()
}
