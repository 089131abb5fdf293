//! Loads Skep's profiles into the kernel, and unloads them.

use std::fs;
use std::io::{self, Write};
use std::path::Path;
use std::process::{Command, Stdio};

use parking_lot::Mutex;
use skep_model::{Check, Finding};

use super::profiles::{self, DEFAULT, OWN, UNCONFINED};

/// The kernel's interface. It exists only while AppArmor is on.
const INTERFACE: &str = "/sys/kernel/security/apparmor";
/// The program that compiles profiles. It is not searched in `PATH`, which may lack these directories.
const PARSERS: [&str; 3] = ["/usr/sbin/apparmor_parser", "/sbin/apparmor_parser", "/usr/bin/apparmor_parser"];
const ABI: &str = "/etc/apparmor.d/abi/3.0";

/// Skep's profiles on this host.
#[derive(Debug, Default)]
pub(crate) struct AppArmor {
    /// Whether this daemon has tried to load them. Those that it finds may be of another version.
    tried: Mutex<bool>,
}

impl AppArmor {
    /// The profile to enter for a container that wants this one; none if it runs without. Skep's own are loaded when
    /// first needed, and again if they have vanished. If that fails, containers still run. Blocks.
    pub(crate) fn ready(&self, wanted: &str) -> Option<String> {
        if wanted.is_empty() || wanted == UNCONFINED || !is_on() {
            return None;
        }
        if OWN.contains(&wanted) {
            let mut tried = self.tried.lock();
            if !*tried || !is_loaded(wanted) {
                if let (Err(error), false) = (load(), *tried) {
                    tracing::warn!(%error, "the AppArmor profiles for containers cannot be loaded");
                }
                *tried = true;
                return is_loaded(wanted).then(|| wanted.to_owned());
            }
        }
        Some(wanted.to_owned())
    }

    /// Replaces the profiles that an earlier daemon has loaded, so that running containers get this version's rules.
    /// Blocks.
    pub(crate) fn renew(&self) {
        let mut tried = self.tried.lock();
        if !*tried && is_loaded(DEFAULT) {
            if let Err(error) = load() {
                tracing::warn!(%error, "containers keep the AppArmor profiles of an earlier daemon");
            }
            *tried = true;
        }
    }

    /// Unloads Skep's profiles, unless the containers of another daemon on this host still use them.
    pub(crate) fn unload(&self) {
        // A renewal that is under way would load them again.
        let _loading = self.tried.lock();
        let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
        let mut labels = processes.filter_map(|process| label(&process.path()));
        if !is_on() || labels.any(|label| OWN.contains(&label.as_str())) {
            return;
        }
        for name in OWN.into_iter().filter(|name| is_loaded(name)) {
            if let Err(error) = fs::write(Path::new(INTERFACE).join(".remove"), name) {
                tracing::warn!(%error, profile = name, "the AppArmor profile stays loaded");
            }
        }
    }
}

/// The profile of a container's process while it runs, else the one that it is to get. Empty without AppArmor.
pub(crate) fn shown_profile(pid: Option<u32>, wanted: &str) -> String {
    if !is_on() {
        return String::new();
    }
    pid.and_then(|pid| label(&Path::new("/proc").join(pid.to_string()))).unwrap_or_else(|| wanted.to_owned())
}

/// Whether containers can be expected to get a profile.
pub(crate) fn is_usable() -> bool {
    is_on() && (parser().is_some() || is_loaded(DEFAULT))
}

/// What `skep doctor` says if containers get no profile although AppArmor is on. Blocks, since it tries to load them.
pub(crate) fn finding() -> Option<Finding> {
    let error = (is_on() && !is_loaded(DEFAULT)).then(load)?.err()?;
    let failed =
        "containers run without an AppArmor profile, so the host's profiles may apply to their programs";
    let fix = match parser() {
        None => "install the package apparmor (apparmor-parser on SUSE), then restart the containers",
        Some(_) => "let the daemon load profiles: it needs CAP_MAC_ADMIN and must not be confined itself",
    };
    Some(Finding::warning(Check::Kernel, failed).cause(error.to_string()).fix(fix))
}

fn is_on() -> bool {
    Path::new(INTERFACE).exists()
}

fn is_loaded(name: &str) -> bool {
    let all = fs::read_to_string(Path::new(INTERFACE).join("profiles")).unwrap_or_default();
    all.lines().any(|line| without_mode(line) == name)
}

/// The profile of the process with this directory in `/proc`.
fn label(process: &Path) -> Option<String> {
    Some(without_mode(&fs::read_to_string(process.join("attr/apparmor/current")).ok()?).to_owned())
}

/// The name in a line like `skep-default (enforce)`.
fn without_mode(line: &str) -> &str {
    line.rsplit_once(" (").map_or(line.trim_end(), |(name, _)| name)
}

fn parser() -> Option<&'static str> {
    PARSERS.into_iter().find(|path| Path::new(path).exists())
}

/// Replaces the profiles in the kernel. No file is written, so nothing loads them at boot or after a purge.
fn load() -> io::Result<()> {
    let parser =
        parser().ok_or_else(|| io::Error::other("AppArmor is on, but apparmor_parser is not installed"))?;
    let mut command = Command::new(parser);
    command
        .args(["--replace", "--skip-cache"])
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped());
    let mut child = command.spawn()?;
    let text = profiles::text(Path::new(ABI).exists());
    let written = child.stdin.take().map_or(Ok(()), |mut input| input.write_all(text.as_bytes()));
    let output = child.wait_with_output()?;
    if output.status.success() {
        return written;
    }
    Err(io::Error::other(format!(
        "apparmor_parser failed: {}",
        String::from_utf8_lossy(&output.stderr).trim()
    )))
}
