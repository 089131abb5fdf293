//! Tests building images from Dockerfiles.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::{BufRead, BufReader, Write};
    use std::net::TcpListener;
    use std::path::{Path, PathBuf};
    use std::process::{Command, Stdio};

    use sha2::{Digest, Sha256};
    use skep_harness::{APT, Host, Namespaces, until};

    const STAGES: &str = "\
ARG BASE=busybox
FROM $BASE AS build
WORKDIR /work
COPY src .
ARG WHO=nobody
RUN --mount=type=cache,target=/cache --mount=type=secret,id=key \\
    cat text /run/secrets/key >all && echo $WHO >>all && echo run >>/cache/runs && cat /cache/runs
FROM busybox
COPY --from=build --chown=7:8 /work/all /srv/all
USER 7
ENTRYPOINT [\"cat\"]
CMD [\"/srv/all\"]
";

    fn host() -> Host {
        let host = Host::started();
        host.import_busybox("busybox");
        host
    }

    /// A directory with a Dockerfile and a file to copy.
    fn context(host: &Host, dockerfile: &str) -> PathBuf {
        let dir = host.path("context");
        fs::create_dir_all(dir.join("src")).unwrap();
        fs::write(dir.join("Dockerfile"), dockerfile).unwrap();
        fs::write(dir.join("src/text"), "text\n").unwrap();
        fs::write(host.path("key"), "hidden\n").unwrap();
        dir
    }

    #[test]
    fn an_image_is_built_in_stages_and_only_changes_are_built_again() {
        let host = host();
        let dir = context(&host, STAGES);
        let secret = format!("id=key,src={}", host.path("key").display());
        let build = |who: &str| {
            let argument = format!("WHO={who}");
            let words = ["build", "-t", "shop:1", "--build-arg", &argument, "--secret", &secret];
            host.skep(&[&words[..], &[dir.to_str().unwrap()]].concat()).ok()
        };
        let first = build("me");
        assert!(first.contains("Successfully tagged shop:1"), "{first}");
        assert_eq!(host.skep(&["run", "--rm", "shop:1"]).ok(), "text\nhidden\nme\n");
        let second = build("me");
        assert!(second.contains("CACHED") && !second.contains(" run\n"), "{second}");
        let id = |text: &str| text.split("Successfully built ").nth(1).unwrap().to_owned();
        assert_eq!(id(&first), id(&second), "the same build is the same image");
        fs::write(dir.join("src/text"), "new\n").unwrap();
        let third = build("you");
        assert!(third.matches(" run\n").count() == 2, "the cache mount is kept: {third}");
        assert_eq!(host.skep(&["run", "--rm", "shop:1"]).ok(), "new\nhidden\nyou\n");
        let listed = host.skep(&["images", "--format", "{{.Repository}}"]).ok();
        assert!(!listed.contains("<none>") || listed.matches("<none>").count() == 1, "{listed}");

        host.skep(&["swarm", "init"]).ok();
        let words = ["service", "create", "-q", "--name", "built", "--restart-condition", "none", "shop:1"];
        host.skep(&words).ok();
        until("a service runs it", || {
            (host.skep(&["service", "logs", "--raw", "built"]).out == "new\nhidden\nyou\n").then_some(())
        });
    }

    #[test]
    fn a_mistake_is_reported_with_its_place() {
        let host = host();
        for (text, reported) in [
            ("FROM busybox\nRUNN x\n", "Dockerfile:2:1: unknown instruction: RUNN: did you mean RUN?"),
            ("FROM busybox\nRUN exit 3\n", "Dockerfile:2:1: RUN exit 3: the command failed with exit code 3"),
            ("FROM busybox\n\nCOPY nothing /\n", "Dockerfile:3:1: COPY nothing /: "),
        ] {
            let dir = context(&host, text);
            let refused = host.skep(&["build", "-q", dir.to_str().unwrap()]).failed();
            assert!(refused.contains(reported), "{refused}");
        }
        assert_eq!(host.skep(&["ps", "-aq"]).ok(), "", "no container of a build is left");
    }

    #[test]
    fn a_build_dies_first_when_memory_runs_out_and_says_so() {
        let host = host();
        let limit = "cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null";
        let step = format!(
            "test $(cat /proc/self/oom_score_adj) = 1000 || exit 9; until test \"$({limit})\" = 33554432; do sleep 0.1; done; \
             busybox tail /dev/zero"
        );
        let dir = context(&host, &format!("FROM busybox\nRUN {step}\n"));
        let failed = std::thread::scope(|scope| {
            let build = scope.spawn(|| host.skep(&["build", "-q", dir.to_str().unwrap()]).failed());
            let id =
                until("the step runs", || Some(host.skep(&["ps", "-q"]).ok()).filter(|id| !id.is_empty()));
            host.skep(&["update", "--memory", "32m", "--memory-swap", "32m", id.trim()]).ok();
            build.join().unwrap()
        });
        assert!(failed.contains("ran out of memory"), "{failed}");
    }

    #[test]
    fn dockers_client_builds() {
        let host = host();
        let dir = context(&host, "FROM busybox\nCOPY src/text /\nCMD [\"cat\", \"/text\"]\n");
        let built = Command::new("docker")
            .args(["-H", &format!("unix://{}", host.socket().display()), "build", "-t", "old:1", "."])
            .env("DOCKER_BUILDKIT", "0")
            .env("DOCKER_CONFIG", host.path("docker"))
            .current_dir(dir)
            .output()
            .unwrap();
        assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
        assert_eq!(host.skep(&["run", "--rm", "old:1"]).ok(), "text\n");
    }
    /// A flat repository with a package that has one file.
    fn repository(dir: &Path, version: &str) {
        let (package, repo) = (dir.join("package"), dir.join("repo"));
        for place in [package.join("DEBIAN"), package.join("usr/share/tool"), repo.clone()] {
            fs::create_dir_all(place).unwrap();
        }
        let control = format!(
            "Package: tool\nVersion: {version}\nArchitecture: all\nMaintainer: a <a@example.com>\nDescription: a tool\n"
        );
        fs::write(package.join("DEBIAN/control"), &control).unwrap();
        fs::write(package.join("usr/share/tool/version"), version).unwrap();
        let file = repo.join("tool.deb");
        let mut build = Command::new("dpkg-deb");
        let built = build.args(["--root-owner-group", "--build"]).args([&package, &file]).output().unwrap();
        assert!(built.status.success(), "{}", String::from_utf8_lossy(&built.stderr));
        let bytes = fs::read(file).unwrap();
        let digest = hex::encode(Sha256::digest(&bytes));
        let index = format!("{control}Filename: ./tool.deb\nSize: {}\nSHA256: {digest}\n", bytes.len());
        fs::write(repo.join("Packages"), index).unwrap();
    }

    #[test]
    fn packages_are_installed_with_a_cache() {
        const TEXT: &str = "\
FROM apt
RUN --mount=source=repo,target=/repo --mount=type=cache,target=/var/lib/apt/lists --mount=type=cache,target=/var/cache/apt <<EOF
set -e
echo 'deb [trusted=yes] copy:/repo ./' >/etc/apt/sources.list
apt-get update
apt-get install -y tool
EOF
CMD [\"cat\", \"/usr/share/tool/version\"]
";
        let host = Host::started();
        host.import_packaged(&APT, "apt");
        let dir = context(&host, TEXT);
        let build = || host.skep(&["build", "-t", "tools", dir.to_str().unwrap()]).ok();
        repository(&dir, "1.0");
        let first = build();
        assert!(first.contains("Setting up tool (1.0)"), "{first}");
        assert_eq!(host.skep(&["run", "--rm", "tools"]).ok(), "1.0");
        assert!(build().contains("CACHED"));
        let left =
            host.skep(&["run", "--rm", "tools", "find", "/repo", "/var/cache/apt", "/var/lib/apt/lists"]);
        assert!(!left.out.contains("tool"), "the mounts are not in the image: {}", left.out);
        repository(&dir, "2.0");
        assert!(build().contains("Setting up tool (2.0)"));
        let pruned = host.skep(&["builder", "prune", "-f"]).ok();
        assert!(pruned.contains("Total reclaimed space: ") && !pruned.contains(" 0B"), "{pruned}");
        assert_eq!(fs::read_dir(host.path("data/builds/caches")).unwrap().count(), 0);
        assert_eq!(host.skep(&["run", "--rm", "tools"]).ok(), "2.0", "images stay");
    }

    /// Answers requests at the client beside the host. Returns the address.
    fn web_server(host: &Host, text: &'static str) -> String {
        let listener = Namespaces::inside(&host.namespaces().client(), || TcpListener::bind("0.0.0.0:80"));
        let listener = listener.unwrap();
        std::thread::spawn(move || {
            for stream in listener.incoming() {
                let mut stream = stream.unwrap();
                let lines = BufReader::new(stream.try_clone().unwrap()).lines().map(Result::unwrap);
                let asked: Vec<String> = lines.take_while(|line| !line.is_empty()).collect();
                let known = asked.iter().any(|line| line.to_lowercase() == "if-none-match: \"1\"");
                let (status, body) = if known { ("304 Not Modified", "") } else { ("200 OK", text) };
                let length = body.len();
                let head = "ETag: \"1\"\r\nLast-Modified: Sun, 09 Sep 2001 01:46:40 GMT\r\nConnection: close";
                write!(stream, "HTTP/1.1 {status}\r\nContent-Length: {length}\r\n{head}\r\n\r\n{body}")
                    .unwrap();
            }
        });
        format!("http://{}", Namespaces::CLIENT)
    }

    #[test]
    fn files_come_from_web_servers() {
        let host = host();
        let address = web_server(&host, "from the web\n");
        let text = format!(
            "FROM busybox\nADD {address}/files/page.txt?x=1 /srv/\nRUN busybox stat -c '%Y %a' /srv/page.txt >/look\n"
        );
        let dir = context(&host, &text);
        let build = || host.skep(&["build", "-t", "web", dir.to_str().unwrap()]).ok();
        build();
        let shown = host.skep(&["run", "--rm", "web", "cat", "/srv/page.txt", "/look"]).ok();
        assert_eq!(shown, "from the web\n1000000000 600\n");
        assert_eq!(build().matches("CACHED").count(), 2);
        let wrong = text.replace("ADD ", &format!("ADD --checksum=sha256:{} ", "0".repeat(64)));
        let dir = context(&host, &wrong);
        let refused = host.skep(&["build", dir.to_str().unwrap()]).failed();
        assert!(
            refused.contains("Dockerfile:2:1") && refused.contains("has the checksum sha256:"),
            "{refused}"
        );
    }

    const SECRET: &str = "only-for-this-build";
    /// A step that waits for the test.
    const MEET: &str = "FROM busybox\nRUN echo one >/one\n\
        RUN --mount=type=cache,target=/meet --mount=type=secret,id=key,env=KEY \
        echo $KEY >/meet/key; until [ -e /meet/go ]; do sleep 0.05; done\nRUN cat /one\n";

    /// Starts a build, and returns with the step's directory when it waits.
    fn meet(host: &Host) -> (std::process::Child, PathBuf) {
        let dir = context(host, MEET);
        fs::write(host.path("key"), SECRET).unwrap();
        let secret = format!("id=key,src={}", host.path("key").display());
        let mut command = host.command();
        command.args(["build", "-t", "met", "--secret", &secret]).arg(dir).stdout(Stdio::null());
        let build = command.spawn().unwrap();
        let dir = until("the step waits", || {
            let mut caches =
                fs::read_dir(host.path("data/builds/caches")).ok()?.flatten().map(|entry| entry.path());
            caches.find(|cache| fs::read_to_string(cache.join("key")).is_ok_and(|key| key.trim() == SECRET))
        });
        fs::remove_file(dir.join("key")).unwrap();
        (build, dir)
    }

    /// The files below a directory that contain a word.
    fn holding(dir: &Path, word: &str) -> Vec<PathBuf> {
        let entries = fs::read_dir(dir).into_iter().flatten().flatten().map(|entry| entry.path());
        let search = |path: PathBuf| match path.symlink_metadata() {
            Ok(metadata) if metadata.is_dir() => holding(&path, word),
            Ok(metadata) if metadata.is_file() => {
                let found = fs::read(&path)
                    .is_ok_and(|bytes| bytes.windows(word.len()).any(|part| part == word.as_bytes()));
                found.then_some(path).into_iter().collect()
            }
            _ => Vec::new(),
        };
        entries.flat_map(search).collect()
    }

    #[test]
    fn a_running_build_keeps_its_secrets_and_layers() {
        let host = host();
        let (mut build, dir) = meet(&host);
        assert_eq!(holding(&host.path("data"), SECRET), Vec::<PathBuf>::new(), "the secret is on the disk");
        host.skep(&["image", "prune", "-a", "-f"]).ok();
        fs::write(dir.join("go"), "").unwrap();
        assert!(build.wait().unwrap().success());
        assert_eq!(host.skep(&["run", "--rm", "met", "cat", "/one"]).ok(), "one\n");
    }

    #[test]
    fn nothing_is_left_of_an_interrupted_build() {
        let mut host = host();
        let (mut build, _) = meet(&host);
        host.kill_daemon();
        assert!(!build.wait().unwrap().success());
        host.start();
        assert_eq!(host.skep(&["ps", "-aq"]).ok(), "");
        // A client that goes away ends its build.
        let (mut build, dir) = meet(&host);
        build.kill().unwrap();
        build.wait().unwrap();
        until("the step has ended", || host.skep(&["ps", "-aq"]).ok().is_empty().then_some(()));
        fs::write(dir.join("go"), "").unwrap();
        let again = host.skep(&["build", "-t", "met", host.path("context").to_str().unwrap()]).ok();
        assert_eq!(again.matches("CACHED").count(), 1, "what was built before counts: {again}");
    }

    #[test]
    fn a_dockerfile_that_is_a_pipe_is_refused() {
        let host = Host::started();
        let dir = host.path("context");
        fs::create_dir(&dir).unwrap();
        let script = "mkfifo Dockerfile && tar -cf - Dockerfile";
        let archive = Command::new("sh").args(["-c", script]).current_dir(&dir).output().unwrap().stdout;
        let api = skep_harness::Api::new(host.socket());
        let answer = api.answer("POST", "/build", "application/x-tar", &archive).unwrap();
        assert!(answer.status == 400 && answer.body.contains("must be a plain file"), "{}", answer.body);
        assert!(api.answers());
    }

    #[test]
    fn a_rebuild_from_changes_has_the_same_files_as_its_directory() {
        const LIST: &str = "{ busybox find . -exec busybox stat -c '%N %a %F' {} +; busybox find . -type f -exec busybox md5sum {} +; } | busybox sort";
        let host = host();
        let dir = context(&host, "FROM busybox\nCOPY src /app/src\nWORKDIR /app/src");
        fs::write(dir.join("src/large"), vec![0; 5 << 20]).unwrap();
        let build_after = |script: &str| {
            let script = format!("chmod 755 .; {script}; {LIST}");
            let wanted =
                Command::new("sh").args(["-ec", &script]).current_dir(dir.join("src")).output().unwrap();
            let built = host.skep(&["--debug", "build", "-t", "app", dir.to_str().unwrap()]);
            let found = host.skep(&["run", "--rm", "app", "sh", "-c", LIST]).ok();
            assert_eq!(found.trim(), String::from_utf8_lossy(&wanted.stdout).trim(), "{built:?}");
            let calls = built.err.lines().filter(|line| line.starts_with("POST"));
            calls.map(|call| call.contains("remote=kept")).collect::<Vec<_>>()
        };
        // Younger files are always sent.
        assert_eq!(
            build_after("mkdir -p a/b c d; echo 1 | tee a/b/f c/f d/f e >/dev/null; chmod 700 a; sleep 3"),
            [false]
        );
        assert_eq!(build_after("echo 2 >a/b/f; touch -r e a/b/f"), [true]);
        assert_eq!(build_after("rm -r c d e text; ln -s a c; mkdir e; chmod 750 a"), [true]);
        assert_eq!(build_after("mkdir d; echo 1 >d/f"), [true]);
        assert_eq!(build_after("echo 3 >d/f"), [true]);
        host.skep(&["builder", "prune", "-f"]).ok();
        assert_eq!(build_after("true"), [true, false]);
    }
}
