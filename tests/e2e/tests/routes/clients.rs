//! The clients of routes, and an ACME server.

use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

use serde_json::Value;
use skep_harness::{Host, skep_binary, until, workspace};

/// A script of `tests/clients` that ends with its input.
pub(super) struct Script(Child);

impl Script {
    pub(super) fn start(host: &Host, name: &str, arguments: &[String]) -> Self {
        let mut command = Command::new("python3");
        command
            .arg(workspace().join("tests/clients").join(name))
            .args(arguments)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        host.enter(&mut command);
        Self(command.spawn().unwrap())
    }

    /// The counts of `route_load.py` so far, or the records of `dns_server.py`.
    pub(super) fn counts(&mut self) -> Value {
        self.ask("")
    }

    /// From now on, this percentage of the requests needs the service `db`.
    pub(super) fn use_database(&mut self, percent: u32) {
        self.ask(&percent.to_string());
    }

    fn ask(&mut self, line: &str) -> Value {
        writeln!(self.0.stdin.as_ref().unwrap(), "{line}").unwrap();
        serde_json::from_str(
            &BufReader::new(self.0.stdout.as_mut().unwrap()).lines().next().unwrap().unwrap(),
        )
        .unwrap()
    }

    pub(super) fn answered(&mut self) -> u64 {
        self.counts()["statuses"]["200"].as_u64().unwrap_or(0)
    }

    /// Checks that no request has failed, after some more of them.
    pub(super) fn assert_flawless(&mut self) -> Value {
        let before = self.answered();
        until("more requests", || (self.answered() > before + 20).then_some(()));
        let counts = self.counts();
        let is_good =
            counts["statuses"].as_object().unwrap().keys().all(|status| status == "200" || status == "101");
        assert!(is_good && counts["failures"] == Value::Array(Vec::new()), "{counts}");
        counts
    }
}

impl Drop for Script {
    fn drop(&mut self) {
        drop(self.0.stdin.take());
        drop(self.0.wait());
    }
}

/// `acme_server.py` on a host.
pub(super) struct Authority<'h> {
    host: &'h Host,
    _server: Script,
}

impl<'h> Authority<'h> {
    pub(super) fn start(host: &'h Host, more: &[String]) -> Self {
        let own = [host.path("").display().to_string(), host.namespaces().address().to_string()];
        let authority = Self { host, _server: Script::start(host, "acme_server.py", &[&own, more].concat()) };
        until("the ACME server", || (authority.count("ready") == 1).then_some(()));
        authority
    }

    /// Makes it the ACME server of a swarm, with this path of its directory.
    pub(super) fn serve(&self, manager: &Host, path: &str) {
        let directory = format!("https://{}:14443/{path}", self.host.namespaces().address());
        let roots = self.host.path("ca.pem").display().to_string();
        manager.skep(&["swarm", "update", "--acme-directory", &directory, "--acme-ca", &roots]).ok();
    }

    pub(super) fn count(&self, event: &str) -> usize {
        fs::read_to_string(self.host.path("events")).unwrap_or_default().matches(event).count()
    }

    /// Creates or removes one of the files that steer it.
    pub(super) fn set(&self, file: &str, is_there: bool) {
        let path = self.host.path(file);
        if is_there { fs::write(path, "") } else { fs::remove_file(path) }.unwrap();
    }

    pub(super) fn renew(&self, count: usize) {
        fs::write(self.host.path("renew"), count.to_string()).unwrap();
    }
}

/// A client that trusts one root certificate.
pub(super) struct Visitor<'h> {
    pub(super) host: &'h Host,
    pub(super) root: PathBuf,
}

impl<'h> Visitor<'h> {
    /// It trusts the swarm's own authority.
    pub(super) fn of(host: &'h Host, manager: &Host) -> Self {
        fs::write(host.path("root.pem"), manager.skep(&["route", "ca"]).ok()).unwrap();
        Self { host, root: host.path("root.pem") }
    }

    /// The head and body of the answer of a node, or curl's error.
    pub(super) fn get(&self, node: &Host, url: &str, flags: &[&str]) -> String {
        let mut curl = Command::new("curl");
        curl.args([
            "-sSi",
            "--noproxy",
            "*",
            "--max-time",
            "30",
            "--connect-to",
            &format!("::{}:", node.namespaces().address()),
        ]);
        self.host.enter(curl.arg("--cacert").arg(&self.root).args(flags).arg(url));
        let output = curl.output().expect("tests/prepare gets curl");
        String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
    }

    /// Waits for an answer with this text.
    pub(super) fn sees(&self, node: &Host, url: &str, text: &str) {
        skep_harness::eventually(|| {
            Some(self.get(node, url, &[])).filter(|answer| !answer.contains(text)).map_or(Ok(()), Err)
        });
    }

    /// Runs a script of `tests/browser`, whose Chromium trusts the root certificate.
    pub(super) fn browse(&self, script: &str) {
        let (host, database) = (self.host, self.host.path("home/.pki/nssdb"));
        fs::create_dir_all(&database).unwrap();
        let mut trust = Command::new("certutil");
        trust
            .args(["-d", &format!("sql:{}", database.display()), "-A", "-t", "C,,", "-n", "skep", "-i"])
            .arg(&self.root);
        assert!(trust.status().expect("tests/prepare gets certutil").success());
        let mut node = Command::new("node");
        node.arg(workspace().join("tests/browser").join(script));
        node.env("SKEP", skep_binary()).env("SKEP_HOST", format!("unix://{}", host.socket().display()));
        host.enter(node.env("NODE_PATH", workspace().join("target/clients/browser/node_modules")));
        let output = node.output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("all passed"), "{output:?}");
    }

    pub(super) fn load(&self, name: &str, nodes: &[&Host]) -> Script {
        nodes.iter().for_each(|node| self.sees(node, &format!("https://{name}/health"), "\nok\n"));
        let addresses = nodes.iter().map(|node| node.namespaces().address().to_string());
        let arguments: Vec<String> =
            [self.root.display().to_string(), name.to_owned()].into_iter().chain(addresses).collect();
        Script::start(self.host, "route_load.py", &arguments)
    }
}
