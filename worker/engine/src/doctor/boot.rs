//! Checks whether the daemon comes back after a reboot.

use std::path::Path;

use skep_model::{Check, Finding};

/// This directory exists only while systemd runs.
const SYSTEMD: &str = "/run/systemd/system";
/// The link that `systemctl enable skep` makes.
const ENABLED: &str = "/etc/systemd/system/multi-user.target.wants/skep.service";

/// Warns unless something starts the daemon at boot, or may do so.
pub fn check_start_at_boot() -> Option<Finding> {
    let is_started_by_up = std::env::args_os().any(|argument| argument == "--background");
    let has_systemd = Path::new(SYSTEMD).exists();
    let cgroups = std::fs::read_to_string("/proc/self/cgroup").unwrap_or_default();
    let may_be_supervised = !is_started_by_up && (!has_systemd || is_in_other_service(&cgroups));
    if may_be_supervised || (has_systemd && Path::new(ENABLED).exists()) {
        return None;
    }
    // sudo finds no program in a checkout.
    let path = std::env::current_exe().ok().filter(|path| !path.starts_with("/usr") && path.exists());
    let program = path.as_deref().unwrap_or(Path::new("skep")).display();
    let fix = if has_systemd {
        format!("run \"sudo {program} system install\" on that host; no container restarts for it")
    } else {
        "let the host's init system run \"skep daemon\"".to_owned()
    };
    let finding =
        Finding::warning(Check::Kernel, "the daemon and its containers will not start after a reboot");
    Some(finding.cause("it is not an enabled service").fix(fix).about("boot").advice())
}

/// Whether the process belongs to a unit of the operator's own. Without `pam_systemd`, logins belong to that of sshd.
fn is_in_other_service(cgroups: &str) -> bool {
    let mut units =
        cgroups.lines().filter_map(|line| line.split_once("/system.slice/")?.1.strip_suffix(".service"));
    units.any(|unit| !["skep", "ssh", "sshd"].contains(&unit))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_login_is_no_service() {
        assert!(is_in_other_service("0::/system.slice/supervisor.service\n"));
        for path in [
            "system.slice/ssh.service",
            "system.slice/skep.service",
            "user.slice/user-0.slice/session-1.scope",
        ] {
            assert!(!is_in_other_service(&format!("0::/{path}\n")), "{path}");
        }
    }
}
