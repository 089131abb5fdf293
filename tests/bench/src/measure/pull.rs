//! Measures pulling a large image.

use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::json;
use sha2::{Digest, Sha256};
use skep_harness::Namespaces;
use tempfile::TempDir;

use crate::arguments::Arguments;
use crate::daemon::Daemon;
use crate::patience::{rest, until};
use crate::podman::Podman;
use crate::row::{Bound, Row};
use crate::sides::{DOCKER, Measured, PODMAN, Sides};
use crate::unit::Unit;

/// The image: ten layers of 100 MB each, with files of 100 KB.
const LAYERS: usize = 10;
const LAYER_FILES: u32 = 1000;
const FILE_BYTES: usize = 100_000;
/// The image's name for all sides.
const REPOSITORY: &str = "127.0.0.1:5000/bench/big";
/// Time between two measurements of the memory during a pull.
const LOOK: Duration = Duration::from_millis(20);
/// Maximum memory for a pull in KiB, beyond what the daemon used before.
const MEMORY_KIB_MAX: f64 = 64.0 * 1024.0;

/// Measures the time and memory for pulling an image from a registry on loopback, until it is unpacked and on
/// disk.
pub(crate) fn pull(sides: &Sides, arguments: &Arguments) -> Result<Vec<Row>> {
    let storage = tempfile::Builder::new().prefix("skep-bench-registry-").tempdir()?;
    let podman = arguments.peers.podman.as_deref().map(Podman::new).transpose()?;
    let namespaces = sides.daemons().map(Daemon::namespace).chain(podman.as_ref().map(Podman::namespace));
    let _registries: Vec<Registry> =
        namespaces.map(|namespace| Registry::start(&namespace, &storage)).collect::<Result<_>>()?;
    fill(sides.daemons().next().context("there is no daemon")?, arguments.size(LAYER_FILES))?;
    let (rounds, mut time, mut memory) = (arguments.long_rounds(), Measured::default(), Measured::default());
    for round in 1..=rounds {
        let about = format!("pull {round}/{rounds}");
        sides.round(&about, Unit::Seconds, &mut time, |daemon| {
            let (took, peak) = once(daemon)?;
            memory.push(daemon.name(), peak);
            Ok(took)
        })?;
        if let Some(podman) = &podman {
            let name = format!("{REPOSITORY}:1");
            time.take(&about, PODMAN, Unit::Seconds, || {
                podman.timed(&["pull", "--tls-verify=false", &name])
            })?;
            podman.timed(&["rmi", &name])?;
        }
    }
    Ok(vec![time_row(time), memory_row(memory)])
}

fn time_row(measured: Measured) -> Row {
    Row {
        name: "pull",
        title: "pull of 1 GB in 10 gzip layers",
        unit: Unit::Seconds,
        measured,
        bounds: &[Bound::Part(DOCKER, 1.0, 4.0)],
        method: "POST /images/create from a registry on loopback, until the answer ends",
    }
}

fn memory_row(measured: Measured) -> Row {
    Row {
        name: "pull",
        title: "memory for it, beyond idle",
        unit: Unit::Mebibytes,
        measured,
        bounds: &[Bound::Size(MEMORY_KIB_MAX)],
        method: "the highest PSS of the daemon and all that it started, every 20 ms, less the one before",
    }
}

/// Pulls the image and removes it. Returns the seconds, and the KiB of memory beyond what the daemon used
/// before.
fn once(daemon: &Daemon) -> Result<(f64, f64)> {
    let before = daemon.memory_kib()?;
    let (api, start) = (daemon.api().again(), Instant::now());
    let pulling = std::thread::spawn(move || {
        let answer = api.upload(&format!("/images/create?fromImage={REPOSITORY}&tag=1"), b"");
        (answer, start.elapsed())
    });
    let mut peak = before;
    while !pulling.is_finished() {
        peak = peak.max(daemon.memory_kib()?);
        std::thread::sleep(LOOK);
    }
    let (answer, took) = pulling.join().map_err(|_| anyhow::anyhow!("the pull panicked"))?;
    let said = answer?.to_string();
    ensure!(!said.contains("errorDetail"), "{said}");
    daemon.api().delete(&format!("/images/{REPOSITORY}:1?force=1"))?;
    rest(Duration::from_secs(1))?;
    Ok((took.as_secs_f64(), peak - before))
}

/// Debian's docker-registry in the network namespace of one side. All registries share their files.
struct Registry(Child);

impl Registry {
    fn start(namespace: &Path, storage: &TempDir) -> Result<Self> {
        let file = storage.path().join("registry.yml");
        let text = format!(
            "version: 0.1\nlog: {{level: error}}\nstorage: {{filesystem: {{rootdirectory: {}}}}}\n\
             http: {{addr: \"127.0.0.1:5000\"}}\n",
            storage.path().join("data").display()
        );
        std::fs::write(&file, text)?;
        let mut command = Command::new("docker-registry");
        command.arg("serve").arg(&file).stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null());
        let own = Self(Namespaces::inside(namespace, || command.spawn()).context("start docker-registry")?);
        until("the registry listens", LOOK, || {
            Ok(Namespaces::inside(namespace, || TcpStream::connect("127.0.0.1:5000")).ok())
        })?;
        Ok(own)
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

/// Pushes the image to the registry through Skep's daemon.
fn fill(daemon: &Daemon, files: u32) -> Result<()> {
    let name = format!("{REPOSITORY}:1");
    daemon.api().upload("/images/load", &image(&name, files)?)?;
    let said = daemon.api().upload(&format!("/images/{REPOSITORY}/push?tag=1"), b"")?.to_string();
    ensure!(!said.contains("errorDetail"), "{said}");
    daemon.api().delete(&format!("/images/{name}?force=1")).map(drop)
}

/// The image as an archive in the format of `docker save`.
fn image(name: &str, files: u32) -> Result<Vec<u8>> {
    let mut archive = tar::Builder::new(Vec::new());
    let mut add = |name: &str, bytes: &[u8]| {
        let mut header = tar::Header::new_gnu();
        header.set_size(u64::try_from(bytes.len())?);
        header.set_mode(0o644);
        anyhow::Ok(archive.append_data(&mut header, name, bytes)?)
    };
    let (mut names, mut diff_ids) = (Vec::new(), Vec::new());
    for number in 0..LAYERS {
        let layer = layer(number, files)?;
        let digits = hex::encode(Sha256::digest(&layer));
        names.push(format!("{digits}/layer.tar"));
        diff_ids.push(format!("sha256:{digits}"));
        add(&format!("{digits}/layer.tar"), &layer)?;
    }
    let architecture = if cfg!(target_arch = "aarch64") { "arm64" } else { "amd64" };
    let config = json!({
        "architecture": architecture, "os": "linux", "config": {"Cmd": ["true"]},
        "rootfs": {"type": "layers", "diff_ids": diff_ids},
    });
    add("config.json", config.to_string().as_bytes())?;
    let manifest = json!([{"Config": "config.json", "RepoTags": [name], "Layers": names}]);
    add("manifest.json", manifest.to_string().as_bytes())?;
    Ok(archive.into_inner()?)
}

/// A layer with files that gzip compresses to about a third, as it does with programs.
fn layer(number: usize, files: u32) -> Result<Vec<u8>> {
    let mut builder = tar::Builder::new(Vec::new());
    let mut state = u64::try_from(number)? + 1;
    for file in 0..files {
        let mut content = Vec::with_capacity(FILE_BYTES + 8);
        while content.len() < FILE_BYTES {
            // xorshift64 (Marsaglia 2003). Random bytes alternate with repeated text.
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            let bytes = state.to_le_bytes();
            content.extend_from_slice(&bytes[..3]);
            content.extend_from_slice(b"library code ");
            content.extend_from_slice(&bytes[3..5]);
        }
        content.truncate(FILE_BYTES);
        let mut header = tar::Header::new_gnu();
        header.set_size(u64::try_from(content.len())?);
        header.set_mode(0o644);
        builder.append_data(
            &mut header,
            format!("layer{number}/{}/{file}", file % 20),
            content.as_slice(),
        )?;
    }
    Ok(builder.into_inner()?)
}
