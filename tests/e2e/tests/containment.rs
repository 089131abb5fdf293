//! Tests that a container made without special flags is kept apart from its node, as Docker's defaults do it.
//! Nothing here would change the machine if it was allowed: system calls get arguments that no kernel accepts,
//! and files are opened but not written.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::os::unix::fs::symlink;
    use std::process::Command;

    use nix::libc;
    use skep_harness::{Host, until};

    /// Makes the system calls whose numbers it gets, and prints the error number of each. `NUMBER:VALUE` also gives the
    /// first argument.
    const CALLER: &str = r#"
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <sys/syscall.h>
int main(int count, char **calls) {
  for (int i = 1; i < count; i++) {
    char *colon = strchr(calls[i], ':');
    long first = colon ? atol(colon + 1) : -1L;
    long answer = syscall(atol(calls[i]), first, -1L, -1L, -1L, -1L, -1L);
    printf("%d\n", answer == -1 ? errno : 0);
  }
}
"#;

    /// Calls that Docker's default profile refuses, with EPERM.
    const REFUSED_CALLS: &[(&str, libc::c_long)] = &[
        ("mount", libc::SYS_mount),
        ("umount2", libc::SYS_umount2),
        ("pivot_root", libc::SYS_pivot_root),
        ("fsopen", libc::SYS_fsopen),
        ("open_tree", libc::SYS_open_tree),
        ("move_mount", libc::SYS_move_mount),
        ("mount_setattr", libc::SYS_mount_setattr),
        ("fsconfig", libc::SYS_fsconfig),
        ("fsmount", libc::SYS_fsmount),
        ("fspick", libc::SYS_fspick),
        ("unshare", libc::SYS_unshare),
        ("setns", libc::SYS_setns),
        ("open_by_handle_at", libc::SYS_open_by_handle_at),
        ("init_module", libc::SYS_init_module),
        ("finit_module", libc::SYS_finit_module),
        ("delete_module", libc::SYS_delete_module),
        ("kexec_load", libc::SYS_kexec_load),
        ("kexec_file_load", libc::SYS_kexec_file_load),
        ("reboot", libc::SYS_reboot),
        ("swapon", libc::SYS_swapon),
        ("swapoff", libc::SYS_swapoff),
        ("acct", libc::SYS_acct),
        ("quotactl", libc::SYS_quotactl),
        ("settimeofday", libc::SYS_settimeofday),
        ("clock_settime", libc::SYS_clock_settime),
        ("sethostname", libc::SYS_sethostname),
        ("setdomainname", libc::SYS_setdomainname),
        ("vhangup", libc::SYS_vhangup),
        ("fanotify_init", libc::SYS_fanotify_init),
        ("syslog", libc::SYS_syslog),
        ("add_key", libc::SYS_add_key),
        ("request_key", libc::SYS_request_key),
        ("keyctl", libc::SYS_keyctl),
        ("bpf", libc::SYS_bpf),
        ("perf_event_open", libc::SYS_perf_event_open),
        ("userfaultfd", libc::SYS_userfaultfd),
        ("kcmp", libc::SYS_kcmp),
        ("pidfd_getfd", libc::SYS_pidfd_getfd),
        ("process_madvise", libc::SYS_process_madvise),
        ("get_mempolicy", libc::SYS_get_mempolicy),
        ("set_mempolicy", libc::SYS_set_mempolicy),
        ("mbind", libc::SYS_mbind),
        ("move_pages", libc::SYS_move_pages),
        ("migrate_pages", libc::SYS_migrate_pages),
        ("io_uring_setup", libc::SYS_io_uring_setup),
        ("io_uring_enter", libc::SYS_io_uring_enter),
        ("io_uring_register", libc::SYS_io_uring_register),
        #[cfg(target_arch = "x86_64")]
        ("ioperm", libc::SYS_ioperm),
        #[cfg(target_arch = "x86_64")]
        ("iopl", libc::SYS_iopl),
    ];

    /// The same for calls that are refused only with this first argument.
    const REFUSED_ARGUMENTS: [(&str, libc::c_long, libc::c_int); 5] = [
        // The kernel never accepts these two flags together.
        ("clone with a new user namespace", libc::SYS_clone, libc::CLONE_NEWUSER | libc::CLONE_FS),
        ("clone with a new mount namespace", libc::SYS_clone, libc::CLONE_NEWNS | libc::CLONE_FS),
        // ADDR_NO_RANDOMIZE (linux/personality.h).
        ("personality without random addresses", libc::SYS_personality, 0x0004_0000),
        ("socket to the machine's hypervisor", libc::SYS_socket, libc::AF_VSOCK),
        ("socket to the kernel's cryptography", libc::SYS_socket, libc::AF_ALG),
    ];

    /// What a shell in the container is told: a description, a script, and its output.
    const SEEN: &[(&str, &str, &str)] = &[
        (
            "the capabilities are Docker's, and system calls are filtered",
            "grep -E '^(CapInh|CapEff|CapBnd|CapAmb|Seccomp):' /proc/self/status | tr -s '\\t ' ' '",
            "CapInh: 0000000000000000\nCapEff: 00000000a80425fb\nCapBnd: 00000000a80425fb\nCapAmb: 0000000000000000\nSeccomp: 2\n",
        ),
        (
            "kernel settings and controls cannot be opened for writing",
            "ls /proc/sys/kernel/core_pattern /proc/sys/vm/drop_caches
             for file in $(find /proc/sys /proc/sysrq-trigger /proc/irq /proc/bus /proc/fs -type f 2>/dev/null); do
               true 2>/dev/null >>$file && echo $file; done; true",
            "/proc/sys/kernel/core_pattern\n/proc/sys/vm/drop_caches\n",
        ),
        // Among them are release_agent, notify_on_release, devices.allow and the container's own limits.
        (
            "control groups cannot be changed",
            "for file in $(find /sys/fs/cgroup -type f); do true 2>/dev/null >>$file && echo $file; done
             find /sys/fs/cgroup -name cgroup.procs | grep -c -m 1 .",
            "1\n",
        ),
        (
            "everything below /sys is read-only, with the control groups",
            "grep ' /sys' /proc/self/mountinfo | cut -d' ' -f6 | cut -d, -f1 | sort -u",
            "ro\n",
        ),
        (
            "files about the machine's memory, keys and timers are replaced by the null device",
            "for file in kcore keys timer_list sched_debug latency_stats timer_stats interrupts; do
               test -e /proc/$file && stat -c '%t,%T' /proc/$file; done | sort -u",
            "1,3\n",
        ),
        (
            "directories about its hardware are empty",
            "ls -A /proc/acpi /proc/asound /proc/scsi /sys/firmware /sys/devices/virtual/powercap 2>/dev/null |
               grep -v -e : -e '^$'; true",
            "",
        ),
        (
            "there are no devices but the usual ones",
            "ls /dev | grep -v -x -e core -e console; true",
            "fd\nfull\nmqueue\nnull\nptmx\npts\nrandom\nshm\nstderr\nstdin\nstdout\ntty\nurandom\nzero\n",
        ),
        // The machine's memory and ports, its log, tunnels, FUSE, virtual machines, and a disk. That has a major number
        // for local use, so that nothing answers if this is allowed.
        (
            "devices that the container makes cannot be opened",
            "for device in c:1:1 c:1:4 c:1:11 c:10:200 c:10:229 c:10:232 b:240:0; do
               mknod /tmp/made $(echo $device | tr : ' ') && (: </tmp/made) 2>&1 | grep -o 'Operation not permitted'
               rm /tmp/made; done | uniq -c | tr -s ' '",
            " 7 Operation not permitted\n",
        ),
        (
            "no process outside can be seen, and so none can be traced",
            "for file in /proc/[0-9]*/comm; do read name <$file; echo $name; done",
            "sleep\nsh\n",
        ),
        (
            "it cannot raise its limits or its priority, or hide from the kernel when memory runs out",
            "(ulimit -H -n $(($(ulimit -H -n) + 1))) 2>/dev/null && echo limits
             nice -n -5 true 2>/dev/null && echo priority
             (echo -1000 >/proc/self/oom_score_adj) 2>/dev/null && echo memory; true",
            "",
        ),
        ("the first process is its own", "cat /proc/1/comm", "sleep\n"),
        ("no file is open but the three standard ones", "ls /proc/1/fd", "0\n1\n2\n"),
        (
            "nothing is above the root",
            "cd /; cd ../../..; ls -d data; stat -c %i / /.. | uniq | wc -l",
            "data\n1\n",
        ),
        ("its network has its own links", "ls /sys/class/net | grep -c -x -e lo -e eth0", "2\n"),
    ];

    #[test]
    fn a_container_is_kept_apart_from_its_node() {
        let host = Host::started();
        host.import_busybox("made");
        let dir = host.path("image");
        fs::create_dir(&dir).unwrap();
        fs::write(dir.join("caller.c"), CALLER).unwrap();
        let compiled =
            Command::new("cc").args(["-static", "-o", "caller", "caller.c"]).current_dir(&dir).status();
        assert!(compiled.unwrap().success(), "a C compiler is there (gcc, libc6-dev)");
        let dockerfile = "FROM made\nRUN busybox --install -s /bin\nCOPY caller /bin/\n";
        fs::write(dir.join("Dockerfile"), dockerfile).unwrap();
        host.skep(&["build", "-q", "-t", "tools", dir.to_str().unwrap()]).ok();

        host.skep(&["run", "-d", "--name", "inside", "tools", "sleep", "1000"]).ok();
        let inside = |words: &[&str]| host.skep(&[&["exec", "inside"], words].concat());
        until("it runs", || (inside(&["true"]).code == 0).then_some(()));

        // Others are let through: close has no such file. For clone3, programs fall back to clone.
        let others = inside(&["caller", &libc::SYS_close.to_string(), &libc::SYS_clone3.to_string()]).ok();
        assert_eq!(others, format!("{}\n{}\n", libc::EBADF, libc::ENOSYS));
        let plain = REFUSED_CALLS.iter().map(|(name, number)| (*name, number.to_string()));
        let with_argument = |(name, number, first)| (name, format!("{number}:{first}"));
        let calls: Vec<_> = plain.chain(REFUSED_ARGUMENTS.map(with_argument)).collect();
        let words: Vec<&str> =
            std::iter::once("caller").chain(calls.iter().map(|(_, call)| call.as_str())).collect();
        let answers = inside(&words).ok();
        assert_eq!(answers.lines().count(), calls.len(), "{answers}");
        let allowed = calls.iter().zip(answers.lines()).filter(|(_, answer)| *answer != "1");
        assert_eq!(allowed.collect::<Vec<_>>(), [], "calls that are not refused, with their error numbers");

        for (what, script, expected) in SEEN {
            let ran = inside(&["sh", "-c", script]);
            assert_eq!(ran.out, *expected, "{what}: {}", ran.err);
        }
        for kind in ["cgroup", "ipc", "mnt", "net", "pid", "uts"] {
            let own = inside(&["readlink", &format!("/proc/self/ns/{kind}")]).ok();
            let nodes = fs::read_link(format!("/proc/self/ns/{kind}")).unwrap();
            assert_ne!(own.trim(), nodes.to_str().unwrap(), "the {kind} namespace is the node's");
        }
    }

    /// An image may have links to any path. They mean the container's own files, not the node's.
    #[test]
    fn links_of_an_image_do_not_lead_to_the_nodes_files() {
        let host = Host::started();
        host.import_busybox("made");
        let (dir, outside) = (host.path("image"), host.path("outside"));
        fs::create_dir_all(dir.join("links")).unwrap();
        fs::create_dir(&outside).unwrap();
        fs::write(outside.join("file"), "the node's\n").unwrap();
        symlink(&outside, dir.join("links/absolute")).unwrap();
        symlink(format!("../../../../../../../..{}", outside.display()), dir.join("links/relative")).unwrap();
        symlink(outside.join("file"), dir.join("file")).unwrap();
        let built = |dockerfile: &str| {
            fs::write(dir.join("Dockerfile"), dockerfile).unwrap();
            host.skep(&["build", "-t", "links", dir.to_str().unwrap()])
        };
        // The image has the same path as the node.
        let place = outside.display();
        for name in ["absolute", "relative"] {
            built(&format!(
                "FROM made\nRUN mkdir -p {place} && echo own >{place}/file\nCOPY links /links\nWORKDIR /links/{name}/work\n\
                 COPY Dockerfile new\n"
            ))
            .ok();
            let target = format!("/links/{name}/new");
            for flags in [["-v", &format!("kept:{target}")], ["--tmpfs", &target], ["-w", &target]] {
                let script = format!("cat /links/{name}/file; echo x >{place}/new/x; cat {target}/x");
                let words = [&["run", "--rm"], &flags[..], &["links", "sh", "-c", &script]].concat();
                assert_eq!(host.skep(&words).ok(), "own\nx\n", "{flags:?}");
            }
        }
        // A build does not follow a link out of its directory either.
        let read = built("FROM made\nCOPY file /data/file\nRUN cat /data/file\n");
        assert!(!read.out.contains("the node's") && !read.err.contains("the node's"), "{read:?}");

        let found: Vec<_> = fs::read_dir(&outside).unwrap().map(|entry| entry.unwrap().file_name()).collect();
        assert_eq!(found, ["file"]);
        assert_eq!(fs::read_to_string(outside.join("file")).unwrap(), "the node's\n");
    }
}
