//! Skep's AppArmor profiles, in the language of apparmor.d(5), and which container gets which.

use skep_model::{ContainerSpec, NamespaceMode, SeccompMode};

/// The word for no profile.
pub(super) const UNCONFINED: &str = "unconfined";
/// The profile of most containers.
pub(super) const DEFAULT: &str = "skep-default";
/// The profile of containers whose settings ask for what the default one forbids.
const RELAXED: &str = "skep-relaxed";
pub(super) const OWN: [&str; 2] = [DEFAULT, RELAXED];

/// The rules of both profiles. `file` makes programs inherit the profile. Most denied paths are read-only or masked
/// in a container anyway; these rules are a second barrier.
const COMMON: &str = "
  capability,
  dbus,
  file,
  network,
  unix,
  umount,
  signal (receive),
  signal (send) peer=skep-*,
  ptrace (readby, tracedby),
  ptrace (read, trace) peer=skep-*,

  # The kernel's cryptography. Seccomp cannot see the family that a 32-bit program passes to socketcall(2).
  deny network alg,

  # Settings of the whole kernel. Those of the container's own network and IPC namespaces are left out.
  deny /proc/[^0-9/]* w,
  deny /proc/{acpi,asound,bus,driver,fs,irq,scsi}/** w,
  deny /proc/sys/{abi,crypto,debug,dev,sunrpc,user,vm}/** w,
  deny /proc/sys/fs/{[^m],m[^q]}** w,
  deny /proc/sys/kernel/{[^ms],m[^s],s[^eh],se[^m]}** w,
  deny /sys/{block,bus,class,dev,devices,hypervisor,kernel,module,power}/** w,
  deny /sys/fs/{[^c],c[^g]}** w,

  # The kernel's memory, firmware tables, security policy, and power readings, which are a side channel.
  deny /proc/{kcore,sysrq-trigger} rw,
  deny /sys/{firmware,kernel/security,devices/virtual/powercap}/** rw,
";
/// vsock reaches the hypervisor. A container that needs it runs without seccomp, and so has the relaxed profile.
const ONLY_DEFAULT: &str = "  deny mount,\n  deny network vsock,\n";
const ONLY_RELAXED: &str = "  mount,\n  pivot_root,\n  ptrace,\n  signal,\n";

/// The name of a container's profile. Unless the spec names one, a container that was given the right to mount or to
/// reach the node's processes keeps that right.
pub(crate) fn profile_of(spec: &ContainerSpec) -> String {
    let is_admin = |name: &String| {
        ["ALL", "SYS_ADMIN", "CAP_SYS_ADMIN"].iter().any(|one| one.eq_ignore_ascii_case(name))
    };
    // Without the filter of system calls, a process can mount in a user namespace of its own.
    let may_mount = spec.capability_add.iter().any(is_admin) || spec.seccomp == SeccompMode::Unconfined;
    let name = match spec.apparmor.as_str() {
        "" if spec.privileged => UNCONFINED,
        "" if may_mount || spec.pid_mode == NamespaceMode::Host => RELAXED,
        "" | "docker-default" => DEFAULT,
        named => named,
    };
    name.to_owned()
}

/// The text of both profiles. `has_abi` says whether the host has the file that describes AppArmor 3.0. Naming it keeps
/// later versions from forbidding what these rules have no word for.
pub(super) fn text(has_abi: bool) -> String {
    let profile =
        |name, own| format!("profile {name} flags=(attach_disconnected,mediate_deleted) {{{COMMON}{own}}}\n");
    let abi = if has_abi { "abi <abi/3.0>,\n" } else { "" };
    [abi, &profile(DEFAULT, ONLY_DEFAULT), &profile(RELAXED, ONLY_RELAXED)].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_named_profile_wins_over_what_follows_from_other_settings() {
        let of = |change: fn(&mut ContainerSpec), named: &str| {
            let mut spec = ContainerSpec { apparmor: named.into(), ..ContainerSpec::default() };
            change(&mut spec);
            profile_of(&spec)
        };
        assert_eq!(of(|spec| spec.capability_add = vec!["NET_ADMIN".into()], ""), DEFAULT);
        assert_eq!(of(|spec| spec.capability_add = vec!["sys_admin".into()], ""), RELAXED);
        assert_eq!(of(|spec| spec.pid_mode = NamespaceMode::Host, ""), RELAXED);
        assert_eq!(of(|spec| spec.seccomp = SeccompMode::Unconfined, ""), RELAXED);
        assert_eq!(of(|spec| spec.privileged = true, ""), UNCONFINED);
        assert_eq!(of(|spec| spec.privileged = true, "mine"), "mine");
        assert_eq!(of(|spec| spec.pid_mode = NamespaceMode::Host, "docker-default"), DEFAULT);
        assert_eq!(of(|_| {}, "unconfined"), UNCONFINED);
    }

    #[test]
    fn socket_families_that_get_past_seccomp_are_denied() {
        for text in [text(false), text(true)] {
            let (default, relaxed) = text.split_once(RELAXED).unwrap();
            assert!(default.contains("deny network alg,") && default.contains("deny network vsock,"));
            assert!(relaxed.contains("deny network alg,"));
        }
    }
}
