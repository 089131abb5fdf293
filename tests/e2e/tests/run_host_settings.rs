//! Tests how single containers are tied to their host and to other containers: system calls, shared processes, memory
//! and volumes, disks, and devices that their vendors describe.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::net::UdpSocket;
    use std::process::Command;
    use std::time::Duration;

    use skep_harness::{Host, Namespaces, until};

    fn host() -> Host {
        let host = Host::started();
        host.import_busybox("busybox");
        host
    }

    /// Runs a script in a container with these flags, and returns its output.
    fn run(host: &Host, flags: &str, script: &str) -> String {
        host.skep(&words(flags, script)).ok()
    }

    fn refused(host: &Host, flags: &str) -> String {
        host.skep(&words(flags, "true")).failed()
    }

    fn words<'a>(flags: &'a str, script: &'a str) -> Vec<&'a str> {
        let flags = flags.split(' ').filter(|word| !word.is_empty());
        ["run", "--rm"].into_iter().chain(flags).chain(["busybox", "sh", "-c", script]).collect()
    }

    fn inspect(host: &Host, name: &str, field: &str) -> String {
        host.skep(&["inspect", name, "--format", &format!("{{{{json {field}}}}}")]).ok().trim().to_owned()
    }

    /// Runs Docker's own client, which sends what its flags say.
    fn docker(host: &Host, script: &str) -> String {
        let mut command = Command::new("sh");
        command.args(["-c", &format!("exec 2>&1; {script}")]).current_dir(host.path(""));
        command.env("DOCKER_HOST", format!("unix://{}", host.socket().display()));
        let output = command.env("DOCKER_CONFIG", host.path("docker")).output().unwrap();
        String::from_utf8_lossy(&output.stdout).into_owned()
    }

    #[test]
    fn a_profile_of_system_calls_is_a_file_of_the_user() {
        let host = host();
        let file = host.path("profile.json");
        let profile = r#"{"defaultAction": "SCMP_ACT_ALLOW",
            "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO", "errnoRet": 28}]}"#;
        fs::write(&file, profile).unwrap();
        let flags = format!("--security-opt seccomp={}", file.display());
        let script = "busybox mkdir /x 2>&1; busybox unshare -U true && echo open";
        let reported = "mkdir: can't create directory '/x': No space left on device\nopen\n";
        assert_eq!(run(&host, &flags, script), reported);
        assert_eq!(run(&host, "", "busybox unshare -U true 2>/dev/null || echo closed"), "closed\n");
        let command = "docker run --rm --security-opt seccomp=profile.json busybox sh -c 'busybox mkdir /x || echo refused'";
        let out = docker(&host, command);
        assert!(out.ends_with("refused\n"), "{out}");
        fs::write(
            &file,
            r#"{"defaultAction": "SCMP_ACT_ERRNO", "syscalls": [{"names": ["read"], "action": "ALLOW"}]}"#,
        )
        .unwrap();
        assert!(
            refused(&host, &flags).contains("seccomp profile: syscalls[0]: action: 'ALLOW' is not known")
        );
        fs::write(&file, "{").unwrap();
        assert!(refused(&host, &flags).contains("profile.json: not a seccomp profile in JSON"));
    }

    #[test]
    fn a_container_uses_processes_memory_and_volumes_of_another() {
        let mut host = host();
        let script = "echo kept >/vol/note; echo shared >/dev/shm/note; exec sleep 1000";
        let first =
            ["run", "-d", "--name", "first", "--ipc", "shareable", "-v", "/vol", "-v", "/etc:/host:ro"];
        host.skep(&[&first[..], &["busybox", "sh", "-c", script]].concat()).ok();
        until("the notes are there", || {
            (host.skep(&["exec", "first", "cat", "/dev/shm/note"]).code == 0).then_some(())
        });
        let beside = "--pid container:first --ipc container:first --volumes-from first";
        let seen = "cat /proc/1/comm /dev/shm/note /vol/note; echo more >/vol/more; busybox touch /host/x 2>&1 | busybox grep -o Read-only";
        assert_eq!(run(&host, beside, seen), "sleep\nshared\nkept\nRead-only\n");
        assert_eq!(
            run(
                &host,
                "--volumes-from first:ro",
                "cat /vol/more; busybox touch /vol/x 2>/dev/null || echo closed"
            ),
            "more\nclosed\n"
        );
        assert_eq!(
            run(&host, "--volumes-from first -v own:/vol", "busybox ls /vol"),
            "",
            "its own mount wins"
        );
        assert_eq!(
            run(&host, "--volumes-from first -v /vol", "cat /vol/note"),
            "kept\n",
            "but no anonymous one"
        );
        assert!(refused(&host, "--volumes-from nobody").contains("No such container: nobody"));

        // It keeps these settings when the daemon restarts, and needs the other one to start.
        let second =
            ["create", "--name", "second", "--pid", "container:first", "--uts", "host", "--cgroupns", "host"];
        host.skep(
            &[
                &second[..],
                &[
                    "busybox",
                    "sh",
                    "-c",
                    "cat /proc/1/comm; busybox hostname; busybox grep -c skep /proc/1/cgroup",
                ],
            ]
            .concat(),
        )
        .ok();
        host.skep(&["rename", "first", "other"]).ok();
        host.kill_daemon();
        host.start();
        let out = host.skep(&["start", "-a", "second"]).ok();
        assert!(out.starts_with("sleep\nhost\n") && !out.ends_with("\n0\n"), "{out}");
        assert!(inspect(&host, "second", ".HostConfig.PidMode").contains("container:first"));
        host.skep(&["stop", "-t", "0", "other"]).ok();
        let reported = host.skep(&["start", "-a", "second"]).failed();
        assert!(
            reported.contains("shares the processes of other, which does not run: start it first"),
            "{reported}"
        );
        host.skep(&["run", "-d", "--name", "closed", "busybox", "sleep", "1000"]).ok();
        assert!(refused(&host, "--ipc container:closed").contains("create it with --ipc shareable"));
    }

    #[test]
    fn names_labels_limits_and_platforms() {
        let host = host();
        fs::write(host.path("labels"), "# x\na=file\nb=file\n").unwrap();
        let labels = host.path("labels").display().to_string();
        let words = [
            "create",
            "--name",
            "one",
            "--label-file",
            &labels,
            "-l",
            "b=flag",
            "--annotation",
            "note=1",
            "busybox",
            "true",
        ];
        host.skep(&words).ok();
        assert_eq!(inspect(&host, "one", ".Config.Labels"), r#"{"a":"file","b":"flag"}"#);
        assert_eq!(inspect(&host, "one", ".HostConfig.Annotations"), r#"{"note":"1"}"#);
        let script = "cat /proc/sys/kernel/domainname; busybox grep -o 'box.example.com box' /etc/hosts";
        assert_eq!(
            run(&host, "-h box --domainname example.com", script),
            "example.com\nbox.example.com box\n"
        );
        assert_eq!(run(&host, "--userns host --volume-driver local", "echo same"), "same\n");

        let here = if cfg!(target_arch = "x86_64") { "linux/amd64" } else { "linux/arm64" };
        assert_eq!(run(&host, &format!("--platform {here}"), "echo here"), "here\n");
        let reported = refused(&host, "--platform linux/s390x");
        assert!(reported.contains("this machine cannot run programs for linux/s390x"), "{reported}");

        // The device of file systems in programs (FUSE). Opening it changes nothing.
        let rule = "busybox mknod /data/x c 10 229 && (: </data/x) 2>&1 | busybox grep -c 'not permitted'";
        assert_eq!(host.skep(&self::words("", rule)).out, "1\n");
        let allowed = ["run", "--rm", "--device-cgroup-rule", "c 10:229 r", "busybox", "sh", "-c", rule];
        assert_eq!(host.skep(&allowed).out, "0\n");

        let version_2 = fs::exists("/sys/fs/cgroup/cgroup.controllers").unwrap();
        if version_2 {
            assert!(refused(&host, "--oom-kill-disable").contains("--oom-score-adj"));
        } else {
            let file = "busybox grep oom_kill_disable /sys/fs/cgroup/memory/memory.oom_control";
            assert_eq!(run(&host, "--oom-kill-disable -m 64m", file), "oom_kill_disable 1\n");
        }
        let disk = disk().expect("the machine has a block device");
        let file = if version_2 {
            "/sys/fs/cgroup/io.max"
        } else {
            "/sys/fs/cgroup/blkio/blkio.throttle.write_bps_device"
        };
        let shown = run(&host, &format!("--device-write-bps {disk}:1m"), &format!("cat {file}"));
        assert!(shown.contains("1048576"), "{shown}");
        assert!(
            refused(&host, "--device-read-iops /dev/null:5").contains("/dev/null is not a disk of this node")
        );
    }

    /// A whole disk of this machine, if it has one.
    fn disk() -> Option<String> {
        let mut names: Vec<_> =
            fs::read_dir("/sys/block").ok()?.flatten().map(|one| one.file_name()).collect();
        names.sort();
        names
            .iter()
            .map(|name| format!("/dev/{}", name.to_string_lossy()))
            .find(|path| fs::exists(path).unwrap_or(false))
    }

    const CARDS: &str = r#"
cdiVersion: "0.6.0"
kind: hive.example/gpu
containerEdits:
  env: [HIVE_DRIVER=7]
  mounts: [{hostPath: DIRECTORY/lib, containerPath: /usr/lib/hive, options: [ro, nosuid, nodev, bind]}]
  hooks:
  - hookName: createContainer
    path: /bin/sh
    args: [sh, DIRECTORY/link]
    env: ["PATH=/usr/bin:/bin"]
devices:
- name: "0"
  containerEdits: {env: [HIVE_CARD=0], deviceNodes: [{path: /dev/hive0, hostPath: /dev/null}]}
- name: "1"
  containerEdits: {env: [HIVE_CARD=1], deviceNodes: [{path: /dev/hive1, hostPath: /dev/zero, permissions: r}]}
"#;

    /// Makes a link in the container's files, which it finds as real hooks do.
    const LINK: &str = r#"
read -r state
bundle=$(echo "$state" | sed 's/.*"bundle":"\([^"]*\)".*/\1/')
root=$(sed 's/.*"path":"\([^"]*\)".*/\1/' "$bundle/config.json")
ln -s hive/driver "$root/usr/lib/driver"
"#;

    #[test]
    fn devices_come_with_what_their_vendor_describes() {
        let mut host = Host::new();
        let dir = host.path("cdi");
        fs::create_dir_all(dir.join("lib")).unwrap();
        fs::write(dir.join("lib/driver"), "hum\n").unwrap();
        fs::write(dir.join("link"), LINK).unwrap();
        fs::write(dir.join("hive.yaml"), CARDS.replace("DIRECTORY", dir.to_str().unwrap())).unwrap();
        host.flag("--cdi-spec-dir");
        host.flag(dir.to_str().unwrap());
        host.start();
        host.import_busybox("busybox");
        let script = "echo $HIVE_DRIVER $HIVE_CARD; busybox ls /dev | busybox grep hive; cat /usr/lib/hive/driver /usr/lib/driver";
        assert_eq!(run(&host, "--device hive.example/gpu=0", script), "7 0\nhive0\nhum\nhum\n");
        assert_eq!(run(&host, "--gpus device=1", script), "7 1\nhive1\nhum\nhum\n");
        assert_eq!(run(&host, "--gpus all", script), "7 1\nhive0\nhive1\nhum\nhum\n");
        assert!(refused(&host, "--gpus 3").contains("3 graphics cards are wanted, and this node has 2"));
        let missing = refused(&host, "--device hive.example/gpu=9");
        assert!(
            missing.contains("describes the device hive.example/gpu=9: there are hive.example/gpu=0"),
            "{missing}"
        );
        let out = docker(&host, "docker run --rm --gpus 1 busybox sh -c 'echo $HIVE_CARD'");
        assert_eq!(out, "0\n");
    }

    #[test]
    fn output_goes_to_a_log_server() {
        let host = host();
        let server =
            Namespaces::inside(&host.namespaces().host(), || UdpSocket::bind("127.0.0.1:5515")).unwrap();
        server.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        let words = [
            "run",
            "-d",
            "--name",
            "talks",
            "--log-driver",
            "syslog",
            "--log-opt",
            "syslog-address=udp://127.0.0.1:5515",
            "--log-opt",
            "tag={{.Name}}",
            "busybox",
            "sh",
            "-c",
            "echo ready; sleep 1000",
        ];
        host.skep(&words).ok();
        let mut line = [0; 200];
        let length = server.recv(&mut line).unwrap();
        let line = String::from_utf8_lossy(&line[..length]).trim_end().to_owned();
        assert!(line.ends_with(": ready") && line.contains(" talks["), "{line}");
        assert_eq!(host.skep(&["logs", "talks"]).ok(), "ready\n", "the host keeps it, too");
        assert_eq!(inspect(&host, "talks", ".HostConfig.LogConfig.Type"), r#""syslog""#);
    }
}
