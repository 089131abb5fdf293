//! Cgroups that count CPU time and track processes.

use std::fs::{self, File};
use std::io::Write;
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;

use anyhow::{Context, Result};

/// The mount point of cgroups.
const ROOT: &str = "/sys/fs/cgroup";
/// The cpuacct hierarchy of cgroup version 1. It does not exist on machines that only have version 2.
const CPUACCT: &str = "/sys/fs/cgroup/cpuacct";

/// A cgroup for one side. The daemon's processes are in its child `daemon`, and containers may be in its
/// child `containers`. It is removed from all hierarchies when dropped.
#[derive(Debug)]
pub(crate) struct Group {
    name: String,
}

impl Group {
    /// Creates the cgroup.
    pub(crate) fn new(side: &str) -> Result<Self> {
        let own = Self { name: format!("skep-bench-{}-{}", std::process::id(), side.replace(' ', "-")) };
        let path = own.daemon();
        fs::create_dir_all(&path).with_context(|| format!("make {}", path.display()))?;
        Ok(own)
    }

    /// A cgroup that a peer is going to make. None if this machine has it already.
    pub(crate) fn expected(name: &str) -> Option<Self> {
        (!places(name).any(|path| path.exists())).then(|| Self { name: name.to_owned() })
    }

    /// Starts a daemon in this cgroup and in a process group of its own, with its output in `log`.
    #[expect(unsafe_code, reason = "a hook between fork and exec")]
    pub(crate) fn spawn(&self, command: &mut Command, log: File) -> Result<Child> {
        let path = self.daemon().join("cgroup.procs");
        let mut entrance =
            File::options().write(true).open(&path).with_context(|| format!("open {}", path.display()))?;
        command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).process_group(0);
        // SAFETY: between fork and exec the closure only calls write, which is safe there. It owns the
        // descriptor.
        unsafe {
            command.pre_exec(move || entrance.write_all(b"0"));
        }
        command.spawn().with_context(|| format!("start {}", command.get_program().display()))
    }

    /// The processes of the daemon: itself and everything it has started outside containers.
    pub(crate) fn processes(&self) -> Result<Vec<u32>> {
        let text = fs::read_to_string(self.daemon().join("cgroup.procs"))?;
        Ok(text.lines().filter_map(|line| line.parse().ok()).collect())
    }

    /// The processes of the daemon and of its containers.
    pub(crate) fn all_processes(&self) -> Vec<u32> {
        let mut found = Vec::new();
        collect(&hierarchy().join(&self.name), &mut found);
        found
    }

    /// The path, relative to the hierarchy's root, of the cgroup for the daemon's containers.
    pub(crate) fn containers(&self) -> String {
        format!("/{}/containers", self.name)
    }

    /// The CPU time used by all processes in the cgroup and its children, including ended ones.
    pub(crate) fn used(&self) -> Result<Duration> {
        used(&hierarchy().join(&self.name))
    }

    /// The CPU time used in the parent of a container's cgroup. Zero if that is inside this group and so
    /// already counted.
    pub(crate) fn used_around(&self, container: u32) -> Result<Duration> {
        let text = fs::read_to_string(format!("/proc/{container}/cgroup"))?;
        let path = path_of(&text).context("the container is in no control group")?;
        let around = Path::new(path).parent().unwrap_or(Path::new("/"));
        if around.starts_with(format!("/{}", self.name)) {
            return Ok(Duration::ZERO);
        }
        used(&hierarchy().join(around.strip_prefix("/").unwrap_or(around)))
    }

    fn daemon(&self) -> PathBuf {
        hierarchy().join(&self.name).join("daemon")
    }
}

impl Drop for Group {
    fn drop(&mut self) {
        for path in places(&self.name) {
            // A cgroup stays busy for a moment after its last process has ended.
            for _ in 0..100 {
                remove(&path);
                if !path.exists() {
                    break;
                }
                std::thread::sleep(Duration::from_millis(30));
            }
            if path.exists() {
                eprintln!("the control group {} was not removed", path.display());
            }
        }
    }
}

/// The paths that a cgroup with this name has in all hierarchies.
fn places(name: &str) -> impl Iterator<Item = PathBuf> {
    let hierarchies = fs::read_dir(ROOT).into_iter().flatten().flatten().map(|entry| entry.path());
    hierarchies.chain([PathBuf::from(ROOT)]).map(move |path| path.join(name))
}

/// Collects the processes of a cgroup and its children.
fn collect(group: &Path, found: &mut Vec<u32>) {
    let listed = fs::read_to_string(group.join("cgroup.procs")).unwrap_or_default();
    found.extend(listed.lines().filter_map(|line| line.parse::<u32>().ok()));
    for entry in fs::read_dir(group).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            collect(&entry.path(), found);
        }
    }
}

/// Removes a cgroup with its children first. Busy ones stay, and the caller tries again.
fn remove(path: &Path) {
    for entry in fs::read_dir(path).into_iter().flatten().flatten() {
        if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
            remove(&entry.path());
        }
    }
    drop(fs::remove_dir(path));
}

fn hierarchy() -> &'static Path {
    let version_1 = Path::new(CPUACCT);
    if version_1.exists() { version_1 } else { Path::new(ROOT) }
}

fn used(group: &Path) -> Result<Duration> {
    let read = |name: &str| fs::read_to_string(group.join(name));
    if let Ok(text) = read("cpuacct.usage") {
        return Ok(Duration::from_nanos(text.trim().parse()?));
    }
    let text = read("cpu.stat").with_context(|| format!("no CPU time in {}", group.display()))?;
    let micros = text.lines().find_map(|line| line.strip_prefix("usage_usec ")?.parse().ok());
    Ok(Duration::from_micros(micros.context("cpu.stat has no usage_usec")?))
}

/// The cgroup's path in that hierarchy, from the content of /proc/PID/cgroup.
fn path_of(text: &str) -> Option<&str> {
    let version_1 = Path::new(CPUACCT).exists();
    text.lines().find_map(|line| {
        let mut parts = line.splitn(3, ':');
        let (_, controllers, path) = (parts.next()?, parts.next()?, parts.next()?);
        let fits = if version_1 {
            controllers.split(',').any(|one| one == "cpuacct")
        } else {
            controllers.is_empty()
        };
        fits.then_some(path)
    })
}
