//! Tests the commands on single containers that copy, compare, measure and change them. All use one host.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::Write;
    use std::os::unix::fs::{MetadataExt, PermissionsExt, chown, symlink};
    use std::path::Path;
    use std::process::{Child, Command, Stdio};
    use std::thread;
    use std::time::Duration;

    use skep_harness::{Host, Ran, until};

    const IMAGE: &str = "bb:1";

    #[test]
    fn each_verb_does_what_dockers_does() {
        let host = Host::started();
        host.import_busybox(IMAGE);
        let parts: &[fn(&Host)] = &[
            files_come_out,
            files_go_in,
            files_are_compared_and_exported,
            users_attach,
            use_is_measured,
            limits_change,
            dockers_client_copies,
            dockers_client_looks,
        ];
        thread::scope(|scope| {
            let running: Vec<_> = parts.iter().map(|part| scope.spawn(|| part(&host))).collect();
            let failed = running.into_iter().filter_map(|part| part.join().err()).next();
            if let Some(panic) = failed {
                std::panic::resume_unwind(panic);
            }
        });
        // Alone, because this removes what others need.
        unused_data_is_counted_and_removed(&host);
    }

    /// Starts a container that waits, with these flags, after this script.
    fn start(host: &Host, name: &str, flags: &[&str], script: &str) {
        let script = format!("{script}\nexec sleep 1000");
        let words = [&["run", "-d", "--name", name], flags, &[IMAGE, "sh", "-c", &script]].concat();
        host.skep(&words).ok();
        until("its script has run", || {
            // Until then, its shell has the whole script as an argument.
            let top = host.skep(&["top", name]).out;
            (top.contains("sleep 1000") && !top.contains("exec sleep 1000")).then_some(())
        });
    }

    fn in_container(host: &Host, name: &str, script: &str) -> String {
        host.skep(&["exec", name, "sh", "-c", script]).ok()
    }

    /// `skep cp -q`.
    fn copy(host: &Host, words: &[&str]) -> Ran {
        host.skep(&[&["cp", "-q"], words].concat())
    }

    fn text(path: &Path) -> String {
        fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
    }

    fn files_come_out(host: &Host) {
        let script = "mkdir -p /srv/app/deep; echo one >/srv/app/deep/one; echo two >/srv/two; busybox chmod 640 /srv/two
            busybox chown 7:8 /srv/two; busybox ln -s /srv/app /srv/link; busybox ln -s ../../../../../../etc/passwd /srv/out
            busybox ln /srv/two /srv/same; echo volume >/vol/file; echo memory >/mem/file";
        start(host, "out", &["-v", "data:/vol", "--tmpfs", "/mem"], script);
        let place = host.path("out");
        fs::create_dir(&place).unwrap();
        let at = |name: &str| place.join(name).display().to_string();

        for stopped in [false, true] {
            let ran = host.skep(&["cp", "out:/srv/two", &at("file")]);
            assert!(ran.code == 0 && ran.err.starts_with("Successfully copied 4B to "), "{ran:?}");
            let found = fs::metadata(place.join("file")).unwrap();
            assert_eq!(
                (text(&place.join("file")).as_str(), found.mode() & 0o777, found.uid()),
                ("two\n", 0o640, 0)
            );
            copy(host, &["-a", "out:/srv/two", &at("file")]).ok();
            let found = fs::metadata(place.join("file")).unwrap();
            assert_eq!((found.uid(), found.gid()), (7, 8));
            // A new directory gets the content; an existing one gets the directory.
            copy(host, &["out:/srv", &at("new")]).ok();
            assert_eq!(text(&place.join("new/app/deep/one")), "one\n");
            assert_eq!(fs::metadata(place.join("new/same")).unwrap().nlink(), 2);
            copy(host, &["out:/srv/app", &at("new")]).ok();
            copy(host, &["out:/srv/app/.", &at("")]).ok();
            assert_eq!(text(&place.join("deep/one")), "one\n");
            // Links are copied as links, and followed with -L. None leads out of the container.
            copy(host, &["out:/srv/link", &at("link")]).ok();
            assert_eq!(fs::read_link(place.join("link")).unwrap(), Path::new("/srv/app"));
            copy(host, &["-L", "out:/srv/link", &at("followed")]).ok();
            assert_eq!(text(&place.join("followed/deep/one")), "one\n");
            let nothing = copy(host, &["-L", "out:/srv/out", &at("passwd")]).failed();
            assert!(nothing.contains("Could not find the file /etc/passwd in container out"), "{nothing}");
            copy(host, &["out:/vol/file", &at("volume")]).ok();
            assert_eq!(text(&place.join("volume")), "volume\n");
            let memory = copy(host, &["out:/mem/file", &at("memory")]);
            assert_eq!(memory.code == 0, !stopped, "{memory:?}");

            for (words, expected) in [
                (["out:/none", "x"], "Could not find the file /none in container out"),
                (["out:/srv/two/", "x"], "Could not find the file /srv/two/ in container out"),
                (["nobody:/x", "x"], "No such container: nobody"),
                (["out:/srv/app", "/etc/hostname"], "cannot copy a directory: /etc/hostname is a file"),
                (["out:/srv/two", "/none/"], "no such directory: /none/"),
                (["out:/srv/two", "/none/two"], "/none"),
                (["out:/srv", "out:/x"], "copying between containers is not supported"),
                (["/a", "/b"], "must specify at least one container source"),
            ] {
                let reported = copy(host, &words).failed();
                assert!(reported.contains(expected), "{words:?}: {reported}");
            }
            fs::remove_dir_all(&place).unwrap();
            fs::create_dir(&place).unwrap();
            host.skep(&["stop", "-t", "0", "out"]).ok();
        }
        // The container is as before, and starts again.
        host.skep(&["start", "out"]).ok();
        host.skep(&["rm", "-f", "out"]).ok();
    }

    fn files_go_in(host: &Host) {
        let place = host.path("in");
        fs::create_dir_all(place.join("tree/deep")).unwrap();
        fs::write(place.join("tree/deep/one"), "one\n").unwrap();
        fs::write(place.join("file"), "two\n").unwrap();
        chown(place.join("file"), Some(11), Some(12)).unwrap();
        fs::set_permissions(place.join("file"), fs::Permissions::from_mode(0o4750)).unwrap();
        symlink("/etc/passwd", place.join("tree/link")).unwrap();
        let at = |name: &str| place.join(name).display().to_string();
        // Its links lead to the node, but not from inside.
        let script = "busybox ln -s /etc /data/etc; busybox ln -s ../../../../../../../../tmp /data/up";
        start(host, "in", &["-u", "7:8", "-v", "kept:/vol", "-v", "kept:/ro:ro"], "true");
        host.skep(&["exec", "-u", "0", "in", "sh", "-c", script]).ok();
        for stopped in [false, true] {
            copy(host, &[&at("file"), "in:/tmp"]).ok();
            copy(host, &["-a", &at("file"), "in:/tmp/mine"]).ok();
            copy(host, &[&at("tree"), "in:/tmp/new"]).ok();
            copy(host, &[&at("tree/."), "in:/data"]).ok();
            copy(host, &[&at("file"), "in:/data/up/above"]).ok();
            copy(host, &[&at("file"), "in:/data/etc/"]).ok();
            copy(host, &[&at("file"), "in:/vol/file"]).ok();
            // A file on which another one is mounted is written anew.
            if !stopped {
                copy(host, &[&at("file"), "in:/etc/hosts"]).ok();
                assert_eq!(host.skep(&["exec", "-u", "0", "in", "cat", "/etc/hosts"]).ok(), "two\n");
            }
            for (to, expected) in [
                ("in:/none/file", "Could not find the file /none in container in"),
                ("in:/ro/file", "read-only"),
                ("in:/tmp/none/", "no such directory"),
            ] {
                let reported = copy(host, &[&at("file"), to]).failed();
                assert!(reported.contains(expected), "{to}: {reported}");
            }
            let reported = copy(host, &[&at("tree"), "in:/tmp/mine"]).failed();
            assert!(reported.contains("cannot copy a directory"), "{reported}");
            if stopped {
                host.skep(&["start", "in"]).ok();
            }
            let seen = in_container(
                host,
                "in",
                "busybox stat -c '%n %u:%g %a' /tmp/file /tmp/mine /tmp/above /etc/file /vol/file; cat /tmp/new/deep/one \
                 /data/deep/one; busybox readlink /data/link",
            );
            let expected = "/tmp/file 11:12 4750\n/tmp/mine 7:8 4750\n/tmp/above 11:12 4750\n/etc/file 11:12 4750\n\
                            /vol/file 11:12 4750\none\none\n/etc/passwd\n";
            assert_eq!(seen, expected);
            host.skep(&[
                "exec",
                "-u",
                "0",
                "in",
                "sh",
                "-c",
                "busybox rm -r /tmp/* /data/deep /data/link /etc/file /vol/*",
            ])
            .ok();
            host.skep(&["stop", "-t", "0", "in"]).ok();
        }
        assert!(!Path::new("/tmp/above").exists() && !Path::new("/etc/file").exists());
        host.skep(&["create", "--name", "fixed", "--read-only", "-v", "own:/own", IMAGE, "true"]).ok();
        assert!(copy(host, &[&at("file"), "fixed:/data"]).failed().contains("read-only"));
        copy(host, &[&at("file"), "fixed:/own"]).ok();
        host.skep(&["rm", "-f", "in", "fixed"]).ok();
    }

    fn files_are_compared_and_exported(host: &Host) {
        let script =
            "mkdir /srv; echo x >/srv/x; busybox rm /bin/wget; echo y >/vol/y; busybox chmod 700 /tmp";
        start(host, "compared", &["-v", "/vol"], script);
        let expected = "C /bin\nD /bin/wget\nA /srv\nA /srv/x\nC /tmp\nA /vol\n";
        for _ in 0..2 {
            assert_eq!(host.skep(&["diff", "compared"]).ok(), expected);
            let archive = host.path("export.tar");
            host.skep(&["export", "-o", &archive.display().to_string(), "compared"]).ok();
            let listed = Command::new("tar").arg("tf").arg(&archive).output().unwrap().stdout;
            let listed = String::from_utf8(listed).unwrap();
            let has = |name: &str| listed.lines().any(|line| line == name);
            assert!(has("srv/x") && has("vol/") && has("bin/busybox") && has("proc/"), "{listed}");
            assert!(!has("vol/y") && !has("bin/wget") && !listed.contains("proc/1"), "{listed}");
            host.skep(&["stop", "-t", "0", "compared"]).ok();
        }
        host.skep(&["rm", "-v", "compared"]).ok();
    }

    fn users_attach(host: &Host) {
        let script = "trap 'echo got it; exit 5' INT; while :; do sleep 0.1; done";
        host.skep(&["run", "-d", "--name", "trap", IMAGE, "sh", "-c", script]).ok();
        let attach = |words: &[&str]| {
            let mut command = host.command();
            command
                .arg("attach")
                .args(words)
                .stdin(Stdio::null())
                .stdout(Stdio::piped())
                .stderr(Stdio::piped());
            command.spawn().unwrap()
        };
        let interrupt = |child: &Child| {
            let sent = Command::new("kill").args(["-INT", &child.id().to_string()]).status().unwrap();
            assert!(sent.success());
        };
        let alone = attach(&["--sig-proxy=false", "trap"]);
        thread::sleep(Duration::from_millis(500));
        interrupt(&alone);
        assert_eq!(alone.wait_with_output().unwrap().status.code(), None, "the signal ended it");
        let passing = attach(&["trap"]);
        // It listens for signals once it is attached.
        skep_harness::until("it catches SIGINT", || {
            let status = std::fs::read_to_string(format!("/proc/{}/status", passing.id())).ok()?;
            let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:"))?;
            (u64::from_str_radix(caught.trim(), 16).ok()? & 2 != 0).then_some(())
        });
        interrupt(&passing);
        let ended = passing.wait_with_output().unwrap();
        assert_eq!((ended.status.code(), ended.stdout.as_slice()), (Some(5), &b"got it\n"[..]));
        let stopped = host.skep(&["attach", "trap"]).failed();
        assert!(stopped.contains("You cannot attach to a stopped container, start it first"), "{stopped}");

        host.skep(&["run", "-dit", "--name", "shell", IMAGE, "sh"]).ok();
        let skep = host.command();
        let words: Vec<_> = std::iter::once(skep.get_program()).chain(skep.get_args()).collect();
        let words: Vec<_> = words.iter().map(|word| word.to_str().unwrap()).collect();
        let typed = |flags: &str, keys: &[&[u8]]| {
            let line = format!("{} attach {flags} shell", words.join(" "));
            let mut script = Command::new("script");
            script.args(["-qec", &line, "/dev/null"]).stdin(Stdio::piped()).stdout(Stdio::piped());
            let environment = skep.get_envs().filter_map(|(key, value)| Some((key, value?)));
            let mut running =
                script.envs(environment).spawn().expect("the program script is there (bsdutils)");
            let mut input = running.stdin.take().unwrap();
            for keys in keys {
                thread::sleep(Duration::from_millis(500));
                input.write_all(keys).unwrap();
            }
            let output = running.wait_with_output().unwrap();
            (output.status.code(), String::from_utf8_lossy(&output.stdout).into_owned())
        };
        let (code, text) = typed("", &[b"echo $((40 + 2))\n", &[16, 17]]);
        assert!(code == Some(0) && text.contains("42\r\n"), "{code:?} {text}");
        assert_eq!(typed("--detach-keys ctrl-a,d", &[&[1, b'd']]).0, Some(0));
        assert_eq!(typed("", &[b"exit 7\n"]).0, Some(7));
        host.skep(&["rm", "trap", "shell"]).ok();
    }

    fn use_is_measured(host: &Host) {
        start(host, "busy", &["-m", "32m"], "busybox yes >/dev/null &");
        let format = "{{.Name}} {{.MemUsage}} {{.PIDs}} {{.CPUPerc}}";
        // On a loaded machine, one sample may find the container waiting for a CPU.
        until("the container's CPU time is counted", || {
            let reported = host.skep(&["stats", "--no-stream", "--format", format, "busy"]).ok();
            let words: Vec<&str> = reported.split_whitespace().collect();
            let ["busy", _, "/", "32MiB", "2", cpu] = words[..] else { return None };
            (1.0..130.0).contains(&cpu.trim_end_matches('%').parse::<f64>().unwrap()).then_some(())
        });
        assert!(host.skep(&["stats", "--no-stream"]).ok().contains("MEM USAGE / LIMIT"));
        assert!(
            host.skep(&["stats", "--no-stream", "nobody"]).failed().contains("No such container: nobody")
        );
        host.skep(&["stop", "-t", "0", "busy"]).ok();
        assert!(!host.skep(&["stats", "--no-stream"]).ok().contains("busy"));
        assert!(
            host.skep(&["stats", "--no-stream", "-a", "--format", format])
                .ok()
                .contains("busy 0B / 0B 0 0.00%")
        );
        host.skep(&["rm", "busy"]).ok();
    }

    fn limits_change(host: &Host) {
        start(host, "limited", &["-m", "64m", "--pids-limit", "50"], "true");
        // Containers read their own limits.
        let limits = |host: &Host| {
            let script =
                "cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null
                cat /sys/fs/cgroup/pids.max /sys/fs/cgroup/pids/pids.max 2>/dev/null || true";
            in_container(host, "limited", script)
        };
        assert_eq!(limits(host), "67108864\n50\n");
        let update =
            ["update", "--memory", "128m", "--pids-limit", "-1", "--restart", "on-failure:2", "limited"];
        assert_eq!(host.skep(&update).ok(), "limited\n");
        assert_eq!(limits(host), "134217728\nmax\n");
        host.skep(&["update", "--cpus", "0.5", "limited"]).ok();
        host.skep(&["restart", "-t", "0", "limited"]).ok();
        assert_eq!(limits(host), "134217728\nmax\n", "the next start has them");
        let format = "{{.HostConfig.Memory}} {{.HostConfig.NanoCpus}} {{.HostConfig.RestartPolicy.Name}}";
        let shown = host.skep(&["container", "inspect", "--format", format, "limited"]).ok();
        assert_eq!(shown, "134217728 500000000 on-failure\n");
        for (flags, expected) in [
            (&["--memory-swap", "1m"][..], "must not be smaller than the memory limit"),
            (&["--restart", "often"], "'often'"),
            (&["--cpuset-cpus", "999"], "cpuset"),
        ] {
            let reported = host.skep(&[&["update"], flags, &["limited"]].concat()).failed();
            assert!(reported.contains(expected), "{flags:?}: {reported}");
        }
        host.skep(&["rm", "-f", "limited"]).ok();
    }

    fn unused_data_is_counted_and_removed(host: &Host) {
        start(host, "kept", &["-v", "kept:/vol"], "echo 12345 >/vol/file; echo 123 >/data/file");
        host.skep(&["create", "--name", "unused", IMAGE, "true"]).ok();
        host.skep(&["volume", "create"]).ok();
        let format = "{{.Type}}: {{.TotalCount}} {{.Active}} {{.Size}}";
        let counted = host.skep(&["system", "df", "--format", format]).ok();
        assert!(counted.contains("Containers: 2 1 4B\n") && counted.contains("Images: 1 1 "), "{counted}");
        let details = host.skep(&["system", "df", "-v"]).ok();
        assert!(details.contains("kept") && details.contains("6B"), "{details}");
        let sizes = host.skep(&["ps", "-s", "--format", "{{.Names}} {{.Size}}"]).ok();
        assert!(sizes.starts_with("kept 4B (virtual "), "{sizes}");

        let asked = host.skep_with_input(&["system", "prune"], "n\n");
        assert!(asked.code == 1 && asked.out.contains("  - all stopped containers\n"), "{asked:?}");
        let pruned = host.skep(&["system", "prune", "-f", "--volumes"]).ok();
        assert!(pruned.contains("Deleted Containers:") && pruned.contains("Deleted Volumes:"), "{pruned}");
        assert!(pruned.contains("Total reclaimed space: "), "{pruned}");
        assert_eq!(host.skep(&["ps", "-a", "--format", "{{.Names}}"]).ok(), "kept\n");
        assert_eq!(in_container(host, "kept", "cat /vol/file"), "12345\n");
        host.skep(&["rm", "-f", "kept"]).ok();
        host.skep(&["system", "prune", "-af"]).ok();
        assert_eq!(host.skep(&["images", "-q"]).ok(), "");
    }

    /// Runs Docker's own client.
    fn docker(host: &Host, script: &str) -> (i32, String) {
        let socket = format!("unix://{}", host.socket().display());
        let output = Command::new("sh")
            .args(["-c", &format!("exec 2>&1; {script}")])
            .env("DOCKER_HOST", socket)
            .env("DOCKER_CONFIG", host.path("docker"))
            .current_dir(host.path(""))
            .output()
            .unwrap();
        (output.status.code().unwrap_or(-1), String::from_utf8_lossy(&output.stdout).into_owned())
    }

    fn dockers_client_copies(host: &Host) {
        start(host, "theirs", &[], "mkdir -p /srv/a; echo one >/srv/a/one; busybox ln -s /srv/a /srv/link");
        fs::create_dir_all(host.path("theirs/b")).unwrap();
        fs::write(host.path("theirs/b/two"), "two\n").unwrap();
        for (script, expected) in [
            ("docker cp -q theirs:/srv/a theirs/got && cat theirs/got/one", "one\n"),
            ("docker cp -q theirs:/srv/a/. theirs && cat theirs/one", "one\n"),
            ("docker cp -q -L theirs:/srv/link theirs/followed && cat theirs/followed/one", "one\n"),
            ("docker cp theirs:/srv/a - | tar t", "a/\na/one\n"),
            ("docker cp theirs:/ - | tar tP | grep ^/srv", "/srv/\n/srv/a/\n/srv/a/one\n/srv/link\n"),
            ("docker cp -q theirs/b theirs:/data && docker exec theirs cat /data/b/two", "two\n"),
            ("docker cp -q theirs/b theirs:/data/c && docker exec theirs cat /data/c/two", "two\n"),
            (
                "docker cp -q theirs/b/two theirs:/srv/link/three && docker exec theirs cat /srv/a/three",
                "two\n",
            ),
            ("tar c -C theirs b | docker cp - theirs:/tmp && docker exec theirs cat /tmp/b/two", "two\n"),
            (
                "docker cp theirs:/none x || true",
                "Error response from daemon: Could not find the file /none in container theirs\n",
            ),
        ] {
            let (code, text) = docker(host, script);
            assert_eq!((code, text.as_str()), (0, expected), "{script}");
        }
        host.skep(&["rm", "-f", "theirs"]).ok();
    }

    fn dockers_client_looks(host: &Host) {
        start(host, "seen", &[], "echo x >/data/x");
        for (script, expected) in [
            ("docker diff seen", "C /data\nA /data/x\n"),
            ("docker export seen | tar t | grep ^data/", "data/\ndata/x\n"),
            ("docker stats --no-stream --format '{{.Name}} {{.PIDs}}' seen", "seen 1\n"),
            ("docker update -m 64m --memory-swap 64m seen", "seen\n"),
            ("docker inspect -f '{{.HostConfig.Memory}}' seen", "67108864\n"),
            ("docker system df --format '{{.Type}}' | head -n 1", "Images\n"),
            ("docker ps -s --filter name=seen --format '{{.Size}}' | cut -d' ' -f1", "2B\n"),
            (
                "docker kill seen >/dev/null; docker attach seen 2>&1 | sed 's,^You ,,'",
                "cannot attach to a stopped container, start it first\n",
            ),
        ] {
            let (code, text) = docker(host, script);
            assert_eq!((code, text.as_str()), (0, expected), "{script}");
        }
        host.skep(&["rm", "-f", "seen"]).ok();
    }
}
