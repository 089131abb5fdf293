//! Tests that an attached client gets all of a container's output, whatever its log keeps.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::{BufRead, BufReader, Read};
    use std::process::{Child, ChildStdout, Stdio};
    use std::time::Duration;

    use skep_harness::{Api, Host, until};

    const IMAGE: &str = "bb:1";

    fn host() -> Host {
        let host = Host::started();
        host.import_busybox(IMAGE);
        host
    }

    /// A client whose output the test reads. It is killed when this is dropped.
    struct Client(Child, BufReader<ChildStdout>);

    impl Client {
        fn start(host: &Host, words: &[&str]) -> Self {
            let mut child =
                host.command().args(words).stdin(Stdio::null()).stdout(Stdio::piped()).spawn().unwrap();
            let output = BufReader::new(child.stdout.take().unwrap());
            Self(child, output)
        }

        /// Starts `skep run FLAGS bb:1 sh -c SCRIPT`.
        fn run(host: &Host, flags: &str, script: &str) -> Self {
            let words = ["run"].into_iter().chain(flags.split(' ')).chain([IMAGE, "sh", "-c", script]);
            Self::start(host, &words.collect::<Vec<_>>())
        }

        fn read(&mut self, length: usize) -> Vec<u8> {
            let mut bytes = vec![0; length];
            self.1.read_exact(&mut bytes).unwrap();
            bytes
        }
    }

    impl Drop for Client {
        fn drop(&mut self) {
            drop((self.0.kill(), self.0.wait()));
        }
    }

    fn status(host: &Host, name: &str) -> String {
        host.skep(&["inspect", "--format", "{{.State.Status}}", name]).ok().trim().to_owned()
    }

    #[test]
    fn a_slow_reader_gets_every_byte_and_slows_the_writer() {
        let host = host();
        let file = fs::read("/bin/busybox").unwrap();
        for (name, driver, mebibytes) in
            [("kept", "json-file --log-opt max-size=64k", 30), ("unkept", "none", 250)]
        {
            let times = (mebibytes << 20) / file.len();
            let script = format!("for i in $(busybox seq {times}); do cat /bin/busybox; done; exit 3");
            let mut client = Client::run(&host, &format!("--name {name} --log-driver {driver}"), &script);
            assert!(client.read(file.len()) == file);
            std::thread::sleep(Duration::from_secs(1));
            assert_eq!(status(&host, name), "running", "it waits for its reader");
            for time in 1..times {
                assert!(client.read(file.len()) == file, "{name}: copy {time} differs");
            }
            assert_eq!((client.1.read(&mut [0]).unwrap(), client.0.wait().unwrap().code()), (0, Some(3)));
        }
    }

    #[test]
    fn a_prompt_comes_at_once_and_a_reader_that_goes_holds_nothing_up() {
        let mut host = host();
        let mut asked = Client::run(&host, "--name asks", "echo -n 'name? '; sleep 1000");
        assert_eq!(asked.read(6), b"name? ");
        let writes = "busybox dd if=/dev/zero bs=1M count=50 2>/dev/null";
        let mut gone = Client::run(&host, "--name left --log-driver none", writes);
        gone.read(1);
        drop(gone);
        assert_eq!(host.skep(&["wait", "left"]).ok(), "0\n");
        let mut stalled = Client::run(&host, "--name orphan --log-driver none", writes);
        stalled.read(1);
        host.kill_daemon();
        host.start();
        assert_eq!(host.skep(&["wait", "orphan"]).ok(), "0\n");
    }

    #[test]
    fn a_client_that_only_reads_leaves_the_input_open() {
        let host = host();
        host.skep(&["create", "-i", "--name", "cat", IMAGE, "sh", "-c", "echo ready; cat"]).ok();
        let mut reader = Client::start(&host, &["start", "-a", "cat"]);
        assert_eq!(reader.read(6), b"ready\n");
        assert_eq!(host.skep_with_input(&["attach", "cat"], "typed\n").ok(), "typed\n");
        assert_eq!(reader.read(6), b"typed\n");
    }

    #[test]
    fn earlier_output_comes_first_if_it_is_asked_for() {
        let host = host();
        host.skep(&[
            "run",
            "--name",
            "twice",
            IMAGE,
            "sh",
            "-c",
            "echo x >> /tmp/runs; busybox wc -l < /tmp/runs",
        ])
        .ok();
        let mut connection = std::os::unix::net::UnixStream::connect(host.socket()).unwrap();
        let request = "POST /containers/twice/attach?logs=1&stream=1&stdout=1 HTTP/1.0\r\nHost: skep\r\n\r\n";
        std::io::Write::write_all(&mut connection, request.as_bytes()).unwrap();
        let mut answer = BufReader::new(connection);
        (&mut answer).lines().find(|line| line.as_ref().unwrap().is_empty()).unwrap().unwrap();
        Api::new(host.socket()).post("/containers/twice/start", &serde_json::Value::Null).unwrap();
        let mut frames = Vec::new();
        answer.read_to_end(&mut frames).unwrap();
        assert_eq!(frames, b"\x01\0\0\0\0\0\0\x021\n\x01\0\0\0\0\0\0\x022\n");
        until("it has ended", || (status(&host, "twice") == "exited").then_some(()));
    }

    #[test]
    fn a_build_shows_every_line_of_a_command() {
        let host = host();
        fs::create_dir(host.path("context")).unwrap();
        let run = "RUN busybox seq 20000; echo -n last";
        fs::write(host.path("context/Dockerfile"), format!("FROM {IMAGE}\n{run}\n")).unwrap();
        let built = host.skep(&["build", &host.path("context").display().to_string()]);
        let shown = format!("{}{}", built.out, built.err);
        let printed =
            shown.lines().filter_map(|line| line.strip_prefix('#')?.split_once(' ')).map(|(_, text)| text);
        assert!(printed.clone().filter_map(|text| text.parse::<u32>().ok()).eq(1..=20_000), "{}", built.code);
        assert!(built.code == 0 && printed.clone().any(|text| text == "last"));
    }
}
