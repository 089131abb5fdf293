//! A real S3 server in the hosts' private network, and restic as another client of it.

use std::net::{Ipv4Addr, SocketAddrV4, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use tempfile::TempDir;

use crate::binary::workspace;
use crate::host::ran;
use crate::wait::{output_in_time, until};
use crate::{Host, Namespaces, Ran, Switch};

/// On the switch itself.
const ADDRESS: SocketAddrV4 = SocketAddrV4::new(Ipv4Addr::new(10, 98, 0, 1), 9000);

/// rclone's S3 server with one bucket, in a switch's namespace. It stops when this is dropped.
#[derive(Debug)]
pub struct Bucket {
    namespace: PathBuf,
    directory: TempDir,
    server: Option<Child>,
}

impl Bucket {
    /// The variables that a client needs.
    pub const CREDENTIALS: [(&'static str, &'static str); 2] =
        [("AWS_ACCESS_KEY_ID", "tester"), ("AWS_SECRET_ACCESS_KEY", "not-a-secret")];
    /// What `skep backup target add` takes.
    pub const URL: &'static str = "s3+http://10.98.0.1:9000/backups";

    /// Starts it.
    ///
    /// # Panics
    /// If rclone is missing.
    pub fn start(switch: &Switch) -> Self {
        let mut own = Self {
            namespace: switch.namespace(),
            directory: tempfile::tempdir().expect("a directory"),
            server: None,
        };
        std::fs::create_dir(own.files()).expect("a directory");
        own.resume();
        own
    }

    /// The directory with the bucket's objects.
    pub fn files(&self) -> PathBuf {
        self.directory.path().join("backups")
    }

    /// Kills the server.
    pub fn stop(&mut self) {
        if let Some(mut server) = self.server.take() {
            drop((server.kill(), server.wait()));
        }
    }

    /// Starts the server again.
    ///
    /// # Panics
    /// If it does not start.
    pub fn resume(&mut self) {
        let mut command = tool("rclone");
        command.args(["serve", "s3", "--config=", "--addr", &ADDRESS.to_string(), "--auth-key"]);
        command.arg(Self::CREDENTIALS.map(|own| own.1).join(",")).arg(self.directory.path());
        command.env("HOME", self.directory.path()).stderr(Stdio::null());
        self.server = Some(Namespaces::inside(&self.namespace, || command.spawn()).expect("rclone starts"));
        until("the S3 server listens", || {
            Namespaces::inside(&self.namespace, || TcpStream::connect(ADDRESS)).ok()
        });
    }

    /// Runs `skep` on a host, with the bucket's credentials and this key of the backups, unless that is empty.
    pub fn skep(host: &Host, key: &str, arguments: &[&str]) -> Ran {
        ran(&output_in_time(
            host.command().envs(Self::CREDENTIALS).env("SKEP_BACKUP_KEY", key).args(arguments),
        ))
    }

    /// Runs restic in a directory, on the repository at this path of the bucket.
    pub fn restic(&self, key: &str, repository: &str, directory: &Path, arguments: &[&str]) -> Ran {
        let mut command = tool("restic");
        command
            .args(["--no-cache", "-r", &format!("s3:http://{ADDRESS}/backups/{repository}")])
            .args(arguments);
        command.envs(Self::CREDENTIALS).env("RESTIC_PASSWORD", key).current_dir(directory);
        ran(&Namespaces::inside(&self.namespace, || output_in_time(&mut command)))
    }
}

impl Drop for Bucket {
    fn drop(&mut self) {
        self.stop();
    }
}

/// Without the machine's variables, so that no proxy or other credentials are used.
fn tool(name: &str) -> Command {
    let mut command = Command::new(workspace().join("target/backup-tools/bin").join(name));
    command.env_clear();
    command
}
