//! An image registry for tests.

use std::process::{Child, Command, Stdio};

use crate::host::Host;
use crate::wait::until;

/// The port of each registry. Every host has its own network namespace, so they do not conflict.
pub(crate) const PORT: u16 = 5000;

/// An image registry on a host: Debian's docker-registry. It stops when this is dropped.
#[derive(Debug)]
pub struct Registry {
    process: Option<Child>,
    address: String,
}

impl Registry {
    /// Starts a registry without logins on all addresses of the host. It keeps the images of an earlier one
    /// on the same host.
    ///
    /// # Panics
    /// If it does not answer.
    pub fn on(host: &Host) -> Self {
        Self::with(host, "")
    }

    /// Starts a registry that only accepts the user `ann` with the password `secret`.
    ///
    /// # Panics
    /// If it does not answer.
    pub fn with_login(host: &Host) -> Self {
        Self::for_user(host, "ann")
    }

    /// The same for another user. Its log, `registry.log` on the host, names the users whom it has refused.
    ///
    /// # Panics
    /// If it does not answer.
    pub fn for_user(host: &Host, user: &str) -> Self {
        let users = host.path("registry.users");
        // The bcrypt hash of "secret", in the format of htpasswd.
        std::fs::write(
            &users,
            format!("{user}:$2b$05$abcdefghijklmnopqrstuuOQiyCxlgf/oeuTqixKmWdcYUh4Hjl0a\n"),
        )
        .expect("a file");
        Self::with(host, &format!("auth: {{htpasswd: {{realm: test, path: {}}}}}\n", users.display()))
    }

    fn with(host: &Host, more: &str) -> Self {
        let (dir, file) = (host.path("registry"), host.path("registry.yml"));
        let text = format!(
            "version: 0.1\nlog: {{level: error}}\nstorage: {{filesystem: {{rootdirectory: {}}}, delete: {{enabled: true}}}}\n\
             http: {{addr: \"0.0.0.0:{PORT}\"}}\n{more}",
            dir.display()
        );
        std::fs::write(&file, text).expect("a file");
        let log = std::fs::File::create(host.path("registry.log")).expect("a log");
        let mut command = Command::new("docker-registry");
        command.arg("serve").arg(file).stdin(Stdio::null()).stdout(Stdio::null()).stderr(log);
        host.enter(&mut command);
        let process = command.spawn().expect("docker-registry starts (Debian: docker-registry)");
        let address = format!("{}:{PORT}", host.namespaces().address());
        until("the registry answers", || host.connect(PORT).ok().map(drop));
        Self { process: Some(process), address }
    }

    /// The registry's address for other hosts, as `address:port`.
    pub fn address(&self) -> &str {
        &self.address
    }

    /// Stops the registry.
    pub fn stop(&mut self) {
        if let Some(mut process) = self.process.take() {
            drop(process.kill());
            drop(process.wait());
        }
    }
}

impl Drop for Registry {
    fn drop(&mut self) {
        self.stop();
    }
}
