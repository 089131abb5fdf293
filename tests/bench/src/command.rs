//! Runs command lines.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Instant;

use anyhow::{Context, Result, anyhow, ensure};
use nix::mount::{MntFlags, MsFlags, mount, umount2};
use nix::sched::{CloneFlags, unshare};

/// crun refuses to run on machines that have cgroup version 1 and, beside it, version 2 with a controller.
const UNIFIED: &str = "/sys/fs/cgroup/unified";

/// Runs a command that must succeed, and returns its output.
pub(crate) fn output(command: &mut Command) -> Result<String> {
    let ran = command.stdin(Stdio::null()).output().with_context(|| format!("{command:?}"))?;
    let [out, err] = [&ran.stdout, &ran.stderr].map(|bytes| String::from_utf8_lossy(bytes));
    ensure!(ran.status.success(), "{command:?}: {}\n{out}{err}", ran.status);
    Ok(out.into_owned())
}

/// The seconds from the start of a command to its end.
pub(crate) fn timed(command: &mut Command) -> Result<f64> {
    let started = Instant::now();
    output(command)?;
    Ok(started.elapsed().as_secs_f64())
}

/// Runs `work` in a thread whose mount namespace has one version of cgroups, and an empty /var/lib, where Podman
/// keeps a cache. Making that takes milliseconds, which must not count for the commands that it starts.
pub(crate) fn apart<T: Send>(work: impl FnOnce() -> Result<T> + Send) -> Result<T> {
    let entered = || {
        unshare(CloneFlags::CLONE_NEWNS)?;
        mount(None::<&str>, "/", None::<&str>, MsFlags::MS_REC | MsFlags::MS_PRIVATE, None::<&str>)?;
        mount(Some("none"), "/var/lib", Some("tmpfs"), MsFlags::empty(), None::<&str>)?;
        if Path::new("/sys/fs/cgroup/cpuacct").exists() && Path::new(UNIFIED).exists() {
            umount2(UNIFIED, MntFlags::MNT_DETACH)?;
        }
        work()
    };
    std::thread::scope(|scope| scope.spawn(entered).join()).map_err(|_| anyhow!("a thread panicked"))?
}
