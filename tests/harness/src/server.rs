//! A host as it is rented: with sshd and without Skep.

use std::fs::{self, File};
use std::net::Ipv4Addr;
use std::process::{Child, Command, Stdio};

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;

use crate::binary::workspace;
use crate::host::{Host, Ran, ran};
use crate::laptop::Laptop;
use crate::switch::Switch;
use crate::wait::{output_in_time, until};

/// A host with a real sshd, and system directories of its own. A script stands in for systemd. Its daemon has the
/// directories of [`Self::host`], so that works too.
#[derive(Debug)]
pub struct Server {
    sshd: Child,
    pub host: Host,
}

impl Server {
    /// The password of the user ann, who may use sudo.
    pub const PASSWORD: &'static str = "it's secret";

    /// Starts `host<number>`, which the laptop knows by that name. With `is_public`, its address is not a private one.
    ///
    /// # Panics
    /// If sshd does not start.
    pub fn start(switch: &Switch, number: u8, laptop: &Laptop, is_public: bool) -> Self {
        let mut host = Host::on(switch, number);
        if is_public {
            host.namespaces_mut().move_to(Ipv4Addr::new(203, 0, 113, 10 + number));
        }
        let mut boot = Command::new("unshare");
        boot.arg("--mount")
            .arg(workspace().join("tests/harness/server/boot"))
            .arg(host.path("").components().as_path());
        boot.arg(laptop.public_key())
            .stdin(Stdio::null())
            .stderr(File::create(host.path("sshd.log")).expect("a log"));
        host.enter(&mut boot);
        let mut own = Self { sshd: boot.spawn().expect("unshare starts"), host };
        until("sshd listens", || {
            let log = fs::read_to_string(own.host.path("sshd.log")).unwrap_or_default();
            assert!(own.sshd.try_wait().is_ok_and(|ended| ended.is_none()), "{log}");
            log.contains("Server listening").then_some(())
        });
        let key = fs::read_to_string(own.host.path("host_key.pub")).expect("a host key");
        laptop.introduce(&format!("host{number}"), own.host.namespaces().address(), &key);
        own
    }

    /// Runs a script as root, as on the server's console.
    pub fn run(&self, script: &str) -> Ran {
        let mut shell = Command::new("nsenter");
        shell.args([
            "--mount",
            "--net",
            "--uts",
            "--target",
            &self.sshd.id().to_string(),
            "sh",
            "-ec",
            script,
        ]);
        ran(&output_in_time(shell.env_remove("SKEP_HOST").stdin(Stdio::null())))
    }
}

impl Drop for Server {
    /// Ends what was started on this server. The keeper is left to the host, since it must end its containers.
    fn drop(&mut self) {
        let mounts = |pid: &str| fs::read_link(format!("/proc/{pid}/ns/mnt")).ok();
        let own = mounts(&self.sshd.id().to_string()).filter(|own| Some(own) != mounts("self").as_ref());
        let keeper = self.host.keeper_pid().map(|pid| pid.to_string());
        for entry in fs::read_dir("/proc").into_iter().flatten().flatten() {
            let name = entry.file_name().to_string_lossy().into_owned();
            if own.is_some() && mounts(&name) == own && keeper.as_ref() != Some(&name) {
                let _ = name.parse().map(|pid| kill(Pid::from_raw(pid), Signal::SIGKILL));
            }
        }
        drop(self.sshd.wait());
    }
}
