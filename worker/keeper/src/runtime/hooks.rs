//! Runs programs of the node that prepare a container's files before its start: the hooks `createContainer` of the
//! OCI runtime specification. They run in the container's namespaces, but see the node's files.

use std::fs::{self, File};
use std::io::{Read, Seek, Write};
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, ExitStatus, Stdio};
use std::time::{Duration, Instant};

use rustix::fs::{MemfdFlags, memfd_create};
use serde_json::json;

use crate::config::{ContainerConfig, Hook};
use crate::error::{StepContext, plain};
use crate::{Failure, FailureKind};

/// Time limit for a hook that has none, in seconds. A client waits for 30 s.
const TIMEOUT_S: u64 = 20;
/// Pause between looks at a running hook.
const PAUSE: Duration = Duration::from_millis(2);
/// How much of a hook's error messages is shown, in bytes.
const SHOWN_MAX: u64 = 2000;

/// Runs all hooks of a container whose root is mounted, and not entered yet.
pub(super) fn run(config: &ContainerConfig) -> Result<(), Failure> {
    let Some(bundle) = config.rootfs.upper.parent().filter(|_| !config.hooks.is_empty()) else {
        return Ok(());
    };
    // Hooks look for the root in this file.
    let file = bundle.join("config.json");
    let text = json!({ "ociVersion": "1.0.2", "root": { "path": config.rootfs.upper }, "hostname": config.hostname });
    fs::write(&file, text.to_string()).step(FailureKind::System, || format!("writing {}", file.display()))?;
    // This process has another number in its own PID namespace.
    let pid = fs::read_link("/proc/self").step(FailureKind::System, || "reading /proc/self")?;
    let pid: i32 = pid.to_string_lossy().parse().unwrap_or_default();
    let state =
        json!({ "ociVersion": "1.0.2", "id": config.id, "status": "creating", "pid": pid, "bundle": bundle });
    config.hooks.iter().try_for_each(|hook| one(hook, &state.to_string()))
}

fn one(hook: &Hook, state: &str) -> Result<(), Failure> {
    let what = || format!("hook {}", hook.path.display());
    let system = FailureKind::System;
    let mut messages = File::from(memfd_create("hook", MemfdFlags::CLOEXEC).step(system, what)?);
    let mut command = Command::new(&hook.path);
    if let Some((name, rest)) = hook.args.split_first() {
        command.arg0(name).args(rest);
    }
    let variables = hook.env.iter().filter_map(|entry| entry.split_once('='));
    command.env_clear().envs(variables).current_dir("/").stdin(Stdio::piped()).stdout(Stdio::null());
    command.stderr(messages.try_clone().step(system, what)?);
    let mut child = command.spawn().step(system, what)?;
    if let Some(mut input) = child.stdin.take() {
        // A hook may end without reading it.
        let _ = input.write_all(state.as_bytes());
    }
    let limit = Duration::from_secs(hook.timeout_s.unwrap_or(TIMEOUT_S));
    let reason = match wait(&mut child, limit) {
        Ok(Some(status)) if status.success() => return Ok(()),
        Ok(Some(status)) => status.to_string(),
        Ok(None) => format!("it did not end within {} s", limit.as_secs()),
        Err(error) => plain(&error),
    };
    let mut reported = String::new();
    let _ = messages.rewind().and_then(|()| messages.take(SHOWN_MAX).read_to_string(&mut reported));
    let reported = if reported.trim().is_empty() { String::new() } else { format!(": {}", reported.trim()) };
    Err(Failure::new(system, format!("{}: {reason}{reported}", what())))
}

/// Waits for a process, and kills it after the time limit.
fn wait(child: &mut Child, limit: Duration) -> std::io::Result<Option<ExitStatus>> {
    let deadline = Instant::now() + limit;
    loop {
        if let Some(status) = child.try_wait()? {
            return Ok(Some(status));
        }
        if Instant::now() > deadline {
            child.kill()?;
            child.wait()?;
            return Ok(None);
        }
        std::thread::sleep(PAUSE);
    }
}
