//! Checks of single containers on one host.

use anyhow::Result;

use crate::lab::Lab;
use crate::machine::Machine;
use crate::variant::Variant;

/// Both look-ups would load the host's NSS modules if the C library made them.
pub(super) fn pull(machine: &Machine) -> Result<()> {
    machine
        .run("grep '^hosts:.* resolve' /etc/nsswitch.conf; grep '^passwd:.* systemd' /etc/nsswitch.conf")?;
    let image = format!("{}/by-name", Lab::REGISTRY);
    machine.run(&format!(
        "skep pull {image}
        skep run -d --name stranger --network none -u 4321 {image} sleep 1000
        trap 'skep rm -f stranger' EXIT
        skep container top stranger | grep '4321.*sleep'"
    ))?;
    machine.prints("systemctl show --value -p NRestarts skep", "0")
}

/// The image is checked as other nodes and registries get it: unpacked from its archives.
pub(super) fn build(machine: &Machine) -> Result<()> {
    let script = r"modprobe overlay
        for feature in redirect_dir metacopy index; do echo Y > /sys/module/overlay/parameters/$feature; done
        cd $(mktemp -d)
        printf '%s\n' 'FROM busybox' \
          'RUN busybox mkdir /old && echo moved > /old/file && echo owned > /file' \
          'RUN busybox mv /old /new && busybox chown 7 /file' > Dockerfile
        skep build --network none -t changed .
        skep save -o image.tar changed
        skep rmi changed
        skep builder prune -f
        skep load -i image.tar
        rm -r $PWD";
    machine.run(script)?;
    let inside = "cat /new/file /file; busybox stat -c %u /file";
    machine.prints(&format!("skep run --rm --network none changed sh -c '{inside}'"), "moved\nowned\n7")
}

pub(super) fn privileged(machine: &Machine) -> Result<()> {
    let inside = "busybox mount -t tmpfs tmpfs /data && busybox head -c 512 /dev/vda | busybox wc -c";
    machine.prints(&run("--privileged", inside), "512")
}

/// Without the memory controller, a container runs with its other limits.
pub(super) fn limits(machine: &Machine) -> Result<()> {
    let flags = "--memory 32m --memory-reservation 16m --cpus 0.5 --pids-limit 50";
    let inside = "cd /sys/fs/cgroup; cat cpu.max pids.max; cat memory.max || echo none";
    let memory = if machine.variant == Variant::NoMemoryController { "none" } else { "33554432" };
    machine.prints(&run(flags, inside), &format!("50000 100000\n50\n{memory}"))
}

/// The container does what systemd does in one: it moves to a group below, and hands a controller down.
pub(super) fn exec(machine: &Machine) -> Result<()> {
    let inside = "cd /sys/fs/cgroup; busybox mkdir init.scope; echo 1 > init.scope/cgroup.procs
        echo +pids > cgroup.subtree_control; echo moved; exec sleep 1000";
    let script = format!(
        "skep run -d --name nested --privileged --network none busybox sh -ec '{inside}' &>/run/errors || cat /run/errors
        trap 'skep rm -f nested >/dev/null' EXIT
        for _ in {{1..60}}; do [ \"$(skep logs nested)\" != moved ] || break; sleep 1; done
        skep exec nested cat /proc/self/cgroup"
    );
    machine.prints(&script, "0::/init.scope")
}

pub(super) fn journald(machine: &Machine) -> Result<()> {
    let script = "skep run -d --name talker --network none --log-driver journald busybox sh -c 'echo fine; echo bad >&2; exec sleep 1000' >/dev/null
        trap 'skep rm -f talker >/dev/null' EXIT
        for _ in {1..60}; do [ \"$(journalctl -q -o cat CONTAINER_NAME=talker | wc -l)\" != 2 ] || break; sleep 1; done
        for level in 6 3; do journalctl -q -o cat CONTAINER_NAME=talker PRIORITY=$level; done";
    machine.prints(script, "fine\nbad")
}

pub(super) fn apparmor(machine: &Machine) -> Result<()> {
    machine.prints(&run("--network none", "cat /proc/self/attr/current"), "skep-default (enforce)")
}

/// A script that prints the standard output of a container, and its error output only if it fails.
fn run(flags: &str, inside: &str) -> String {
    format!("skep run --rm {flags} busybox sh -c '{inside}' 2>/run/errors || {{ cat /run/errors; exit 1; }}")
}
