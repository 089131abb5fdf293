//! Real receivers of alerts, on the switch of a cluster.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Child, Command};

use serde_json::Value;
use skep_harness::{Cluster, Namespaces, Switch, until, workspace};

/// ntfy's server, and `tests/clients/alert_receivers.py`.
pub(super) struct Receivers {
    directory: PathBuf,
    namespace: PathBuf,
    servers: Vec<Child>,
}

impl Receivers {
    /// Makes their certificate in this directory, and returns its file.
    pub(super) fn certify(directory: &Path) -> String {
        let made = rcgen::generate_simple_self_signed([Switch::GATEWAY.to_owned()]).unwrap();
        fs::write(directory.join("certificate.pem"), made.cert.pem()).unwrap();
        fs::write(directory.join("key.pem"), made.signing_key.serialize_pem()).unwrap();
        directory.join("certificate.pem").display().to_string()
    }

    pub(super) fn start(cluster: &Cluster, directory: &Path) -> Self {
        let (tools, namespace) = (workspace().join("target/alert-tools"), cluster.switch().namespace());
        let mut own = Self { directory: directory.to_owned(), namespace, servers: Vec::new() };
        let mut script = Command::new("python3");
        script.arg(workspace().join("tests/clients/alert_receivers.py")).arg(Switch::GATEWAY).arg(directory);
        script.env("PYTHONPATH", tools.join("python")).stdout(File::create(own.file("received")).unwrap());
        let mut ntfy = Command::new(tools.join("bin/ntfy"));
        ntfy.args(["serve", "--log-level=error", &format!("--listen-http={}:2586", Switch::GATEWAY)]);
        for mut command in [script, ntfy] {
            own.servers.push(Namespaces::inside(&own.namespace, || command.spawn().unwrap()));
        }
        until("the receivers listen", || own.got("ready").pop().and(own.poll_ntfy()));
        own
    }

    pub(super) fn file(&self, name: &str) -> PathBuf {
        self.directory.join(name)
    }

    /// The messages that this receiver has accepted.
    pub(super) fn got(&self, receiver: &str) -> Vec<Value> {
        let read = |lines: String| {
            Vec::from_iter(lines.lines().filter_map(|it| serde_json::from_str::<Value>(it).ok()))
        };
        if receiver == "ntfy" {
            return read(self.poll_ntfy().unwrap());
        }
        let all = read(fs::read_to_string(self.file("received")).unwrap());
        all.into_iter().filter(|message| message["receiver"] == receiver).collect()
    }

    /// The alerts in the messages of a webhook.
    pub(super) fn alerts(&self, receiver: &str) -> Vec<Value> {
        let alerts = |message: Value| message["body"]["data"]["Alerts"].as_array().unwrap().clone();
        self.got(receiver).into_iter().flat_map(alerts).collect()
    }

    fn poll_ntfy(&self) -> Option<String> {
        let url = format!("http://{}:2586/hidden/json?poll=1", Switch::GATEWAY);
        let ran = Namespaces::inside(&self.namespace, || {
            Command::new("curl").args(["-fsS", &url]).output().unwrap()
        });
        ran.status.success().then(|| String::from_utf8(ran.stdout).unwrap())
    }
}

impl Drop for Receivers {
    fn drop(&mut self) {
        for server in &mut self.servers {
            drop((server.kill(), server.wait()));
        }
    }
}
