//! The swarm that the rows share, and Docker's Python library and the browser beside it.

use std::io::{BufRead, BufReader, Write};
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicU32, Ordering};

use skep_harness::{Cluster, Ran, workspace};
use tempfile::TempDir;

use super::browser::{Action, Browser};

pub(super) struct Bench {
    /// One page for all actions, because it is slow to start. It comes first, so that it ends before the swarm.
    browser: Mutex<Browser>,
    pub(super) cluster: Cluster,
    /// One process for all statements, because it is slow to start.
    python: Mutex<Child>,
    root: TempDir,
    projects_made: AtomicU32,
}

impl Bench {
    pub(super) fn new(nodes: u8) -> Self {
        let cluster = Cluster::new(1, nodes - 1);
        let browser = Mutex::new(Browser::start(cluster.host(0)));
        for host in (0..nodes).map(|number| cluster.host(number)) {
            host.import_busybox("busybox");
        }
        // Not tags of one image: that would make them one program.
        for image in ["busybox:next", "other"] {
            cluster.host(0).import_busybox(image);
        }
        let mut python = Command::new("python3");
        python
            .args([workspace().join("tests/clients/docker_statements.py"), cluster.host(0).socket()])
            .env("PYTHONPATH", workspace().join("target/clients/python"))
            .stdin(Stdio::piped())
            .stdout(Stdio::piped());
        cluster.host(0).enter(&mut python);
        // Temporary files may be in /run, where nothing counts as data.
        let root = tempfile::tempdir_in("/var/tmp").unwrap();
        Self {
            browser,
            cluster,
            python: Mutex::new(python.spawn().unwrap()),
            root,
            projects_made: AtomicU32::new(0),
        }
    }

    /// A name for a stack that is part of no other one's name, and a path for its files.
    pub(super) fn next_place(&self) -> (String, PathBuf) {
        let number = self.projects_made.fetch_add(1, Ordering::Relaxed);
        (format!("shop{number:03}"), self.root.path().join(number.to_string()))
    }

    pub(super) fn python(&self, statement: &str) -> Ran {
        let mut python = self.python.lock().unwrap();
        writeln!(python.stdin.as_mut().unwrap(), "{statement}").unwrap();
        let answer = BufReader::new(python.stdout.as_mut().unwrap()).lines().next();
        let err: String = serde_json::from_str(&answer.expect("the script answers").unwrap()).unwrap();
        Ran { code: i32::from(!err.is_empty()), out: String::new(), err }
    }

    pub(super) fn dashboard(&self, action: &Action<'_>, confirm: bool) -> Ran {
        self.browser.lock().expect("the browser has not failed in another row").act(action, confirm)
    }
}

impl Drop for Bench {
    /// Waiting closes the script's input, which ends it.
    fn drop(&mut self) {
        if let Ok(python) = self.python.get_mut() {
            drop(python.wait());
        }
    }
}
