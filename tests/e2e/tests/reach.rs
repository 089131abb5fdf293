//! Tests `skep port-forward` and `skep service cp` with tasks on a worker.
//!
//! With `SKEP_TEST_MEASURE=1` and `--nocapture`, the test with PostgreSQL also prints its speed, directly and forwarded.

#[cfg(test)]
mod tests {
    use std::fs;
    use std::io::{BufRead, BufReader, Read, Write};
    use std::net::{Shutdown, TcpStream};
    use std::os::unix::fs::PermissionsExt;
    use std::process::{Child, Stdio};
    use std::time::{Duration, Instant};

    use skep_harness::{Cluster, Host, Namespaces, POSTGRES, eventually, until};

    /// A running `skep port-forward`.
    struct Forward {
        process: Child,
        /// The local port of each argument.
        ports: Vec<u16>,
    }

    impl Forward {
        fn start(host: &Host, name: &str, ports: &[&str]) -> Self {
            let mut command = host.command();
            command.args(["port-forward", name]).args(ports).stdout(Stdio::piped()).stderr(Stdio::piped());
            let mut forward = Self { process: command.spawn().unwrap(), ports: Vec::new() };
            for line in BufReader::new(forward.process.stdout.as_mut().unwrap()).lines().take(ports.len()) {
                let line = line.unwrap();
                let rest = line.strip_prefix("Forwarding from 127.0.0.1:").expect(&line);
                forward.ports.push(rest.split(' ').next().unwrap().parse().unwrap());
            }
            assert_eq!(forward.ports.len(), ports.len(), "{}", forward.warning());
            forward
        }

        fn warning(&mut self) -> String {
            BufReader::new(self.process.stderr.as_mut().unwrap()).lines().next().unwrap().unwrap()
        }
    }

    impl Drop for Forward {
        fn drop(&mut self) {
            drop((self.process.kill(), self.process.wait()));
        }
    }

    fn connect(host: &Host, port: u16) -> TcpStream {
        let stream =
            Namespaces::inside(&host.namespaces().host(), || TcpStream::connect(("127.0.0.1", port)))
                .unwrap();
        stream.set_read_timeout(Some(Duration::from_secs(60))).unwrap();
        stream
    }

    /// Sends the request, ends this direction, and reads the whole answer.
    fn exchange(host: &Host, port: u16, request: &[u8]) -> std::io::Result<String> {
        let (mut stream, mut answer) = (connect(host, port), String::new());
        stream.write_all(request)?;
        stream.shutdown(Shutdown::Write)?;
        stream.read_to_string(&mut answer).map(|_| answer)
    }

    fn create(host: &Host, name: &str, rest: &[&str]) {
        let create = [
            "service",
            "create",
            "--name",
            name,
            "--constraint",
            "node.role==worker",
            "--stop-grace-period",
            "1s",
        ];
        host.skep(&[&create, rest].concat()).ok();
    }

    fn follower(cluster: &Cluster) -> &Host {
        cluster.host((cluster.leader() + 1) % 2)
    }

    #[test]
    fn ports_of_a_task_on_a_worker_are_forwarded() {
        let cluster = Cluster::new(2, 1);
        cluster.host(2).import_busybox("busybox");
        let host = follower(&cluster);
        create(host, "web", &["--replicas", "2", "skep/whoami"]);
        let mut web = Forward::start(host, "web.2", &["8080:80", ":81"]);
        let task = || {
            let answer =
                exchange(host, 8080, b"GET / HTTP/1.1\r\nHost: web\r\nConnection: close\r\n\r\n").unwrap();
            assert!(answer.contains("Client: 127.0.0.1:"), "{answer}");
            answer.lines().find(|line| line.starts_with("Hostname: ")).unwrap().to_owned()
        };
        let first = task();
        assert!(connect(host, web.ports[1]).read(&mut [0]).is_err(), "it is reset");
        let said = web.warning();
        assert!(
            said.starts_with("cannot forward to web.2:81: connection refused: nothing listens"),
            "{said}"
        );
        assert_eq!(task(), first);
        assert!(
            host.skep(&["port-forward", "web", "8080:80"])
                .failed()
                .contains("cannot listen on 127.0.0.1:8080")
        );
        assert!(host.skep(&["port-forward", "none", "80"]).failed().contains("no such service: none"));
        host.skep(&["service", "update", "--force", "--update-monitor", "1ms", "web"]).ok();
        let second = task();
        assert_ne!(second, first);
        host.skep(&["service", "rm", "web"]).ok();
        create(host, "web", &["--replicas", "2", "skep/whoami"]);
        assert_ne!(task(), second);

        host.skep(&["network", "create", "--driver", "overlay", "back"]).ok();
        let servers = "mkdir /www; echo local > /www/index.html; httpd -p 127.0.0.1:1 -h /www; httpd -p $(hostname -i):2 -h /www; \
                       nc -ll -p 3 -e wc -c & nc -ll -p 4 -e cat /dev/zero";
        create(host, "box", &["--network", "back", "busybox", "sh", "-c", servers]);
        let forward = Forward::start(host, "box", &[":1", ":2", ":3", ":4"]);
        let answers = |index: usize, request: &[u8], end: &str| {
            eventually(|| match exchange(host, forward.ports[index], request) {
                Ok(answer) if answer.ends_with(end) => Ok(()),
                other => Err(format!("server {index}: {other:?}")),
            });
        };
        answers(0, b"GET / HTTP/1.0\r\n\r\n", "local\n");
        answers(1, b"GET / HTTP/1.0\r\n\r\n", "local\n");
        let mut stalled = until("the endless server", || {
            let mut stream = connect(host, forward.ports[3]);
            stream.read_exact(&mut [0]).is_ok().then_some(stream)
        });
        answers(2, &vec![0; 30_000_000], "30000000\n");
        let sent = || {
            let counters =
                host.skep(&["service", "exec", "box", "cat", "/sys/class/net/lo/statistics/tx_bytes"]).ok();
            counters.trim().parse::<u64>().unwrap()
        };
        until("a client that does not read stops the server", || {
            let before = sent();
            std::thread::sleep(Duration::from_millis(300));
            (sent() == before).then_some(())
        });
        stalled.read_exact(&mut vec![0; 50_000_000]).unwrap();
        // Nothing closes the connections of a node that is cut off.
        cluster.set_cut(2, true);
        std::io::copy(&mut stalled, &mut std::io::sink()).expect("it ends when the node is down");
    }

    #[test]
    fn files_are_copied_out_of_and_into_a_task_on_a_worker() {
        let mut cluster = Cluster::new(2, 1);
        let host = follower(&cluster);
        create(host, "web", &["--replicas", "2", "skep/whoami"]);
        let local = |name: &str| host.path(name).display().to_string();
        let cp = |from: &str, to: &str| host.skep(&["service", "cp", from, to]);
        let content: Vec<u8> = (0..5_000_000_u32).flat_map(u32::to_le_bytes).collect();
        fs::create_dir(local("site")).unwrap();
        fs::write(local("site/large"), &content).unwrap();
        fs::set_permissions(local("site/large"), fs::Permissions::from_mode(0o640)).unwrap();
        std::os::unix::fs::symlink("large", local("site/link")).unwrap();
        cp(&local("site"), "web.2:/copied").ok();
        cp("web.2:/copied", &local("back")).ok();
        assert!(fs::read(local("back/link")).unwrap() == content && host.path("back/link").is_symlink());
        assert_eq!(fs::metadata(local("back/large")).unwrap().permissions().mode() & 0o777, 0o640);
        host.skep(&["service", "cp", "-L", "web.2:/copied/link", &local("followed")]).ok();
        assert!(!host.path("followed").is_symlink() && fs::read(local("followed")).unwrap() == content);
        assert!(cp("web:/copied", &local("none")).failed().contains("Could not find the file /copied"));
        assert!(cp(&local("site"), "web:/no/such").failed().contains("Could not find the file /no"));
        assert!(cp("web.1:/a", "web.2:/a").failed().contains("skep service cp A:PATH -"));

        let reading = |host: &Host, path: &str| {
            let mut command = host.command();
            command
                .args(["service", "cp", path, "-"])
                .stdout(Stdio::piped())
                .stderr(Stdio::piped())
                .spawn()
                .unwrap()
        };
        let mut out = reading(host, "web.2:/copied");
        let piped =
            host.command().args(["service", "cp", "-", "web.1:/"]).stdin(out.stdout.take().unwrap()).status();
        assert!(piped.unwrap().success() && out.wait().unwrap().success());
        cp("web:/copied/large", &local("again")).ok();
        assert!(fs::read(local("again")).unwrap() == content);

        // More than all buffers on the way hold.
        fs::write(local("huge"), content.repeat(4)).unwrap();
        cp(&local("huge"), "web:/").ok();
        let mut out = reading(host, "web:/huge");
        out.stdout.as_mut().unwrap().read_exact(&mut [0; 1024]).unwrap();
        cluster.host_mut(2).kill_daemon();
        let ended = out.wait_with_output().unwrap();
        let said = String::from_utf8_lossy(&ended.stderr);
        assert!(!ended.status.success() && said.contains("the copy was interrupted"), "{said}");
    }

    #[test]
    fn psql_reaches_a_database_on_a_worker() {
        let mut cluster = Cluster::new(1, 1);
        cluster.each_at_once(|host| host.import_packaged(&POSTGRES, "postgres:15"));
        let host = cluster.host(0);
        host.skep_with_input(&["secret", "create", "password", "-"], "secret").ok();
        let options = "--secret password -e POSTGRES_PASSWORD_FILE=/run/secrets/password \
                       -p mode=host,published=5432,target=5432 postgres:15";
        create(host, "db", &options.split(' ').collect::<Vec<_>>());
        let _forward = Forward::start(host, "db", &["5432"]);
        let client = "run -d --name client --network host -e PGUSER=postgres -e PGPASSWORD=secret --entrypoint sleep postgres:15 1000";
        host.skep(&client.split(' ').collect::<Vec<_>>()).ok();
        let run = |server: &str, script: &str| {
            host.skep(&["exec", "-e", &format!("PGHOST={server}"), "client", "sh", "-c", script])
        };
        let sum = "psql -Atc 'copy (select generate_series(1, 500000)) to stdout' | md5sum; psql -Atc 'select 6 * 7'";
        let (direct, forwarded) = (cluster.host(1).namespaces().address().to_string(), "127.0.0.1");
        until("the database", || (run(&direct, "psql -c 'select 1'").code == 0).then_some(()));
        assert_eq!(run(forwarded, sum).ok(), run(&direct, sum).ok());
        if std::env::var_os("SKEP_TEST_MEASURE").is_some() {
            measure([&direct, forwarded], |server, script| run(server, script).ok());
        }
    }

    /// Prints the medians of five turns for each server.
    fn measure(servers: [&str; 2], run: impl Fn(&str, &str) -> String) {
        run(servers[0], "pgbench -iq -s 10 && psql -c 'copy pgbench_accounts to stdout' > /tmp/rows");
        run(servers[0], "psql -c 'create unlogged table copied (like pgbench_accounts)'");
        let megabytes = run(servers[0], "wc -c < /tmp/rows").trim().parse::<f64>().unwrap() / 1e6;
        for (what, script) in [
            ("COPY TO, MB/s", "psql -c 'copy pgbench_accounts to stdout' > /dev/null"),
            ("SELECT, MB/s", "psql -Atc 'select * from pgbench_accounts' > /dev/null"),
            ("COPY FROM, MB/s", "psql -c 'truncate copied' -c 'copy copied from stdin' < /tmp/rows"),
            ("pgbench -S, 1 client, tps", "pgbench -n -S -T 2"),
            ("pgbench -S, 8 clients, tps", "pgbench -n -S -T 2 -c 8"),
            ("pgbench, 1 client, tps", "pgbench -n -T 2"),
            ("pgbench -S -C, connections/s", "pgbench -n -S -C -T 2"),
        ] {
            let speed = |server| {
                let (began, said) = (Instant::now(), run(server, script));
                let tps = said
                    .lines()
                    .find_map(|line| line.strip_prefix("tps = ")?.split(' ').next()?.parse().ok());
                tps.unwrap_or(megabytes / began.elapsed().as_secs_f64())
            };
            let turns = [(); 5].map(|()| servers.map(speed));
            let [direct, forwarded] = [0, 1].map(|side| {
                let mut speeds = turns.map(|turn| turn[side]);
                speeds.sort_by(f64::total_cmp);
                speeds[2]
            });
            println!("{what}: direct {direct:.0}, forwarded {forwarded:.0}, ratio {:.2}", forwarded / direct);
        }
    }
}
