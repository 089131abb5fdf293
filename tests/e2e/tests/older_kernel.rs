//! Runs a node in a virtual machine with an older kernel than this machine's, and with cgroup v2 alone.

#[cfg(test)]
#[cfg(target_arch = "x86_64")]
mod tests {
    use std::fs;
    use std::os::unix::fs::{PermissionsExt, symlink};
    use std::path::{Path, PathBuf};
    use std::process::{Command, Stdio};

    use skep_harness::{skep_binary, workspace};

    const BUSYBOX: &str = "/bin/busybox";
    const APPLETS: [&str; 14] = [
        "sh",
        "mount",
        "ip",
        "cat",
        "cp",
        "depmod",
        "grep",
        "ls",
        "mkdir",
        "modprobe",
        "poweroff",
        "sleep",
        "switch_root",
        "wget",
    ];
    /// The parts of the kernel that containers and their networks need.
    const MODULES: [&str; 7] = [
        "net",
        "crypto",
        "lib",
        "fs/overlayfs",
        "drivers/net/dummy.ko",
        "drivers/net/veth.ko",
        "drivers/net/vxlan",
    ];

    /// The machine's first program. The first root cannot be left by pivot_root(2), so everything moves.
    const INIT: &str = "#!/bin/sh
mount -t tmpfs tmpfs /new
cp -a /bin /sbin /lib /image.tar /checks /new/
mkdir /new/proc /new/sys /new/dev /new/run /new/tmp /new/etc
exec switch_root /new /checks
";
    const START: &str = "#!/bin/sh
export PATH=/bin:/sbin
mount -t proc proc /proc; mount -t sysfs sysfs /sys; mount -t devtmpfs dev /dev
mkdir /dev/pts; mount -t devpts devpts /dev/pts
mount -t cgroup2 cgroup2 /sys/fs/cgroup; mount -t securityfs securityfs /sys/kernel/security
depmod
ip link set lo up; ip link add e0 type dummy; ip addr add 10.9.0.1/24 dev e0; ip link set e0 up
ip route add default dev e0
skep daemon >/tmp/log 2>&1 &
until grep -q 'the daemon is ready' /tmp/log; do kill -0 $! || { cat /tmp/log; poweroff -f; }; sleep 0.5; done
";
    /// Commands in the machine, and what each prints.
    const CHECKS: [(&str, &str); 10] = [
        ("skep image import /image.tar busybox | grep -c sha256", "1"),
        ("skep swarm init 2>&1 | grep -c -e SWMTKN -e FAULT", "1"),
        ("skep run --rm --memory 32m busybox cat /sys/fs/cgroup/memory.max", "33554432"),
        ("skep run --rm --privileged busybox sh -c 'exit 7' || echo $?", "7"),
        // This kernel has AppArmor, but the machine has no program to load profiles.
        ("skep doctor | grep -c 'apparmor_parser is not installed'", "1"),
        (
            "skep service create -q --name web --replicas 2 --limit-pids 50 --stop-grace-period 1s -p 8080:80 busybox httpd -f -p 80 | grep -c .",
            "1",
        ),
        ("wget -q -O - http://127.0.0.1:8080/bin/greeting", "hello"),
        ("cat /sys/fs/cgroup/skep/*/*/pids.max | grep -c 50", "2"),
        ("skep service rm web >/dev/null; skep swarm leave --force >/dev/null; skep ps -aq | grep -c .", "0"),
        // An older kernel writes a line for every mount that it does not understand.
        ("busybox dmesg | grep -c 'overlayfs: unrecognized'", "0"),
    ];

    fn write(path: &Path, text: &str) {
        fs::write(path, text).unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }

    /// Puts busybox and links to it in a directory.
    fn commands(root: &Path, names: &[&str]) {
        fs::create_dir_all(root.join("bin")).unwrap();
        fs::copy(BUSYBOX, root.join("bin/busybox")).unwrap();
        names.iter().for_each(|name| symlink("busybox", root.join("bin").join(name)).unwrap());
    }

    fn done(command: &mut Command) {
        let output = command.output().unwrap();
        assert!(output.status.success(), "{command:?}: {}", String::from_utf8_lossy(&output.stderr));
    }

    /// Copies the kernel's modules, where `modprobe` looks for them.
    fn modules(kernel: &Path, root: &Path) {
        let release = fs::read_dir(kernel.join("lib/modules")).unwrap().next().unwrap().unwrap().path();
        let to = root.join("lib/modules").join(release.file_name().unwrap());
        for module in MODULES {
            let target = to.join("kernel").join(module);
            fs::create_dir_all(target.parent().unwrap()).unwrap();
            done(Command::new("cp").arg("-r").arg(release.join("kernel").join(module)).arg(target));
        }
        for list in ["modules.order", "modules.builtin"] {
            fs::copy(release.join(list), to.join(list)).unwrap();
        }
    }

    /// Makes the machine's files, as an archive that the kernel unpacks into memory.
    fn files(kernel: &Path, dir: &Path) -> PathBuf {
        let (image, root) = (dir.join("image"), dir.join("root"));
        commands(&image, &["sh", "cat", "httpd"]);
        fs::write(image.join("bin/greeting"), "hello").unwrap();
        commands(&root, &APPLETS);
        for place in ["proc", "sys", "dev", "new", "sbin"] {
            fs::create_dir(root.join(place)).unwrap();
        }
        symlink("../bin/busybox", root.join("sbin/modprobe")).unwrap();
        done(Command::new("tar").arg("-C").arg(&image).arg("-cf").arg(root.join("image.tar")).arg("."));
        done(Command::new("strip").arg("-o").arg(root.join("bin/skep")).arg(skep_binary()));
        modules(kernel, &root);
        write(&root.join("init"), INIT);
        let checks = CHECKS
            .iter()
            .enumerate()
            .map(|(number, (command, _))| format!("echo \"[{number}] $({{ {command}; }} 2>&1)\"\n"));
        write(&root.join("checks"), &format!("{START}{}poweroff -f\n", checks.collect::<String>()));
        let archive = dir.join("files");
        let pack = "find . | busybox cpio -o -H newc";
        done(
            Command::new("sh")
                .args(["-c", pack])
                .current_dir(&root)
                .stdout(fs::File::create(&archive).unwrap()),
        );
        archive
    }

    #[test]
    fn a_node_runs_on_an_older_kernel_with_cgroup_v2() {
        let kernel = workspace().join("target/machine/kernel");
        let boot = fs::read_dir(kernel.join("boot")).unwrap().map(|file| file.unwrap().path());
        let boot = boot.into_iter().find(|path| path.to_string_lossy().contains("vmlinuz")).unwrap();
        let dir = tempfile::tempdir().unwrap();
        // CPU time, which does not grow on a busy host.
        let output = Command::new("prlimit")
            .args([
                "--cpu=600",
                "qemu-system-x86_64",
                "-accel",
                "tcg",
                "-cpu",
                "max",
                "-smp",
                "2",
                "-m",
                "1500",
            ])
            .args([
                "-nographic",
                "-no-reboot",
                "-nic",
                "none",
                "-append",
                "console=ttyS0 quiet panic=-1",
                "-initrd",
            ])
            .arg(files(&kernel, dir.path()))
            .arg("-kernel")
            .arg(boot)
            .stdin(Stdio::null())
            .output()
            .unwrap();
        let text = String::from_utf8_lossy(&output.stdout).replace('\r', "");
        for (number, (command, expected)) in CHECKS.iter().enumerate() {
            let line = format!("[{number}] {expected}\n");
            assert!(text.contains(&line), "{command}: not {expected}: {text}");
        }
    }
}
