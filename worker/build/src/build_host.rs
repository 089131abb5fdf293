//! What the builder needs of the machine.

use std::fmt::{self, Debug, Formatter};
use std::io::Read;
use std::path::{Path, PathBuf};

use skep_dockerfile::Network;
use skep_macros::boxed_async;

use crate::{BuildError, Secret, StepOutput};

/// The machine on which images are built. The builder calls it for several stages at once.
///
/// Layers that it returned, or that [`BuildHost::has`] confirmed, must stay until the build ends. A build is stopped by
/// dropping its future: commands that run for it must end then.
#[boxed_async]
pub trait BuildHost: Send + Sync {
    /// An image by its name. It is pulled if this node lacks it, and always if `fresh`.
    async fn base(&self, name: &str, fresh: bool, output: &StepOutput<'_>) -> Result<Base, BuildError>;

    /// The merged files of layers, lowest first, as long as the value lives. There is at least one layer.
    async fn view(&self, layers: &[LayerId]) -> Result<Box<dyn View>, BuildError>;

    /// Runs a command on top of layers and returns what it changed as a new layer, or `None` if nothing changed.
    /// Without layers it starts from an empty directory.
    ///
    /// # Errors
    ///
    /// [`BuildError::Exit`] if the command ended with another code than 0.
    async fn run(
        &self,
        layers: &[LayerId],
        command: RunRequest,
        output: &StepOutput<'_>,
    ) -> Result<Option<LayerId>, BuildError>;

    /// Downloads a file to a path where nothing is yet. Returns `None`, and writes nothing, if the server says that it is
    /// still the version with this `etag`.
    async fn download(
        &self,
        url: &str,
        etag: Option<&str>,
        to: &Path,
        output: &StepOutput<'_>,
    ) -> Result<Option<Download>, BuildError>;

    /// Stores a layer from an uncompressed tar archive in the layer format of OCI. The archive is written while this
    /// reads it.
    async fn store(&self, archive: Box<dyn Read + Send>) -> Result<LayerId, BuildError>;

    /// Whether all these layers are still there.
    async fn has(&self, layers: &[LayerId]) -> bool;

    /// Makes the image and gives it names, if there are any. Returns its id. The context is not needed any more.
    async fn finish(&self, image: NewImage, names: &[String]) -> Result<String, BuildError>;

    /// A text that [`BuildHost::remember`] kept under this key, in this build or an earlier one.
    fn remembered(&self, key: &str) -> Option<String>;

    /// Keeps a short text under a key, in place of an older one. It may be forgotten at any time, and is of no use once
    /// the layer that it is `about` is gone.
    fn remember(&self, key: &str, value: &str, about: Option<&LayerId>);

    /// A directory that exists, for temporary files. The builder removes what it puts there.
    fn scratch(&self) -> PathBuf;

    /// The directory of the cache mount with this id, which may hold any characters. The builder makes the directory if it is
    /// missing, at first under a longer name beside it; the one above it exists. It is kept between builds.
    fn cache_directory(&self, id: &str) -> PathBuf;
}

/// What a web server said of a file that was downloaded.
#[derive(Debug, Clone, Default)]
pub struct Download {
    /// When it was last changed, in seconds since 1970.
    pub modified: Option<u64>,
    /// The server's mark for this version.
    pub etag: Option<String>,
}

/// Files to read, as long as the value lives. It may be dropped on any thread.
pub trait View: Send + Sync {
    /// The directory that holds them.
    fn path(&self) -> &Path;
}

/// The name that the build host gave a layer. Layers with the same name have the same files. Never empty.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LayerId(pub String);

/// An image to start from.
#[derive(Debug, Clone)]
pub struct Base {
    /// The image's configuration as it is stored, in the format of OCI or Docker.
    pub config: serde_json::Value,
    /// Its layers, lowest first.
    pub layers: Vec<LayerId>,
}

/// An image to make.
#[derive(Debug, Clone)]
pub struct NewImage {
    /// Its layers, lowest first.
    pub layers: Vec<LayerId>,
    /// Its whole configuration, except that `rootfs.diff_ids` is empty: the build host fills it in. The same build gives
    /// the same configuration again while its steps are remembered, so the image has the same id.
    pub config: serde_json::Value,
}

/// A command to run. `Debug` shows only its name, because it may hold secrets.
#[derive(Clone)]
pub struct RunRequest {
    /// The step, such as `[build 2/5] RUN make`, to name in messages.
    pub name: String,
    /// The program and its arguments. The program is searched in `PATH`.
    pub args: Vec<String>,
    /// All variables but `secrets`, with `PATH`. `HOME` is missing unless the image sets it.
    pub env: Vec<(String, String)>,
    /// Variables that must not reach a disk.
    pub secrets: Vec<(String, String)>,
    /// The absolute path to start in. Make it if it is missing.
    pub working_directory: String,
    /// The user as in `USER`: a name or number, perhaps with `:` and a group. Empty for root.
    pub user: String,
    /// What to mount, in this order. Make missing targets, and leave them out of the new layer.
    pub mounts: Vec<RunMount>,
    pub network: Network,
    /// More lines for `/etc/hosts`, each `NAME:ADDRESS`.
    pub extra_hosts: Vec<String>,
}

impl Debug for RunRequest {
    fn fmt(&self, formatter: &mut Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("RunRequest").field("name", &self.name).finish_non_exhaustive()
    }
}

/// A mount for a command.
#[derive(Debug, Clone)]
pub struct RunMount {
    /// The absolute path in the container.
    pub target: String,
    /// Whether the command can't write to it.
    pub read_only: bool,
    /// What is mounted.
    pub source: MountSource,
}

/// What is mounted for a command.
#[derive(Debug, Clone)]
pub enum MountSource {
    /// A file or directory of this machine: a part of the context, of a stage, or the directory of a cache.
    Path(PathBuf),
    /// A directory in memory.
    Tmpfs {
        /// The most bytes it can hold.
        size: Option<u64>,
    },
    /// A new file with this content, which must not reach a disk: a secret, or the script of a `RUN`.
    File {
        content: Secret,
        /// The bits of its mode.
        mode: u32,
        /// The number of its user.
        uid: u32,
        /// The number of its group.
        gid: u32,
    },
}
