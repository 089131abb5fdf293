//! A real sshd in front of a daemon, behind a slow link. The link is a relay, because not every kernel has netem.

use std::io::{self, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::process::{Child, Command};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, mpsc};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::Result;
use tempfile::TempDir;

use crate::command::output;
use crate::daemon::Daemon;

const ONE_WAY: Duration = Duration::from_millis(50);

/// Its arguments are the daemon's client and its socket. One key serves the host and the user.
const SETUP: &str = r#"
mkdir -p bin .ssh /run/sshd
ln -s "$1" bin/skep
ln -s "$1" bin/docker
ssh-keygen -q -t ed25519 -N '' -f key
echo "* $(cat key.pub)" > known_hosts
printf '#!/bin/sh\nexec /usr/bin/ssh -F none -i %s -o UserKnownHostsFile=%s "$@"\n' "$PWD/key" "$PWD/known_hosts" > bin/ssh
chmod 755 bin/ssh
printf '%s\n' "root:x:0:0::$PWD:/bin/sh" sshd:x:100:65534::/:/bin/false > passwd
printf '%s\n' "HostKey $PWD/key" "AuthorizedKeysFile $PWD/key.pub" 'StrictModes no' 'UsePAM no' \
  "SetEnv PATH=$PWD/bin:/usr/bin:/bin SKEP_HOST=unix://$2 DOCKER_HOST=unix://$2" > sshd_config"#;
const SSHD: &str = r#"mount --bind passwd /etc/passwd && exec /usr/sbin/sshd -i -f "$PWD/sshd_config""#;

/// All connections end when this is dropped.
#[derive(Debug)]
pub(crate) struct DistantServer {
    directory: TempDir,
    address: SocketAddr,
    is_closing: Arc<AtomicBool>,
    accepting: Option<JoinHandle<io::Result<()>>>,
}

impl DistantServer {
    pub(crate) fn start(daemon: &Daemon) -> Result<Self> {
        let directory = tempfile::Builder::new().prefix("skep-ssh-").tempdir()?;
        let mut setup = Command::new("sh");
        setup.args(["-ec", SETUP, "setup"]).arg(daemon.client().get_program()).arg(daemon.socket());
        output(setup.current_dir(&directory))?;
        let listener = TcpListener::bind("127.0.0.1:0")?;
        let address = listener.local_addr()?;
        let is_closing = Arc::new(AtomicBool::new(false));
        let accepting = {
            let path = directory.path().to_owned();
            let is_closing = Arc::clone(&is_closing);
            thread::spawn(move || accept(&listener, &path, &is_closing))
        };
        Ok(Self { directory, address, is_closing, accepting: Some(accepting) })
    }

    /// Makes a client reach its daemon through this server.
    pub(crate) fn redirect<'c>(&self, client: &'c mut Command) -> &'c mut Command {
        let home = self.directory.path();
        let url = format!("ssh://root@{}", self.address);
        client.env("HOME", home).env("PATH", format!("{}/bin:/usr/bin:/bin", home.display()));
        client.env("SKEP_HOST", &url).env("DOCKER_HOST", &url)
    }
}

impl Drop for DistantServer {
    fn drop(&mut self) {
        self.is_closing.store(true, Ordering::SeqCst);
        drop(TcpStream::connect(self.address));
        if let Some(Ok(Err(error))) = self.accepting.take().map(JoinHandle::join) {
            eprintln!("the relay for ssh has failed: {error}");
        }
    }
}

fn accept(listener: &TcpListener, directory: &Path, is_closing: &AtomicBool) -> io::Result<()> {
    let mut logins = Vec::new();
    loop {
        let (client, _) = listener.accept()?;
        if is_closing.load(Ordering::SeqCst) {
            break;
        }
        logins.push((serve(&client, directory)?, client));
    }
    for (mut sshd, client) in logins {
        drop(client.shutdown(Shutdown::Both));
        sshd.wait()?;
    }
    Ok(())
}

fn serve(client: &TcpStream, directory: &Path) -> io::Result<Child> {
    client.set_nodelay(true)?;
    // TCP's handshake takes a round trip.
    let opened = Instant::now() + 2 * ONE_WAY;
    let (relay, sshd) = UnixStream::pair()?;
    delay(client.try_clone()?, relay.try_clone()?, opened, |to| to.shutdown(Shutdown::Both));
    delay(relay, client.try_clone()?, opened, |to| to.shutdown(Shutdown::Both));
    let sshd = OwnedFd::from(sshd);
    Command::new("unshare")
        .args(["--mount", "sh", "-c", SSHD])
        .current_dir(directory)
        .stdin(sshd.try_clone()?)
        .stdout(sshd)
        .spawn()
}

/// Passes on each piece after [`ONE_WAY`], without holding up the next one.
fn delay<W: Write + Send + 'static>(
    mut from: impl Read + Send + 'static,
    mut to: W,
    opened: Instant,
    close: fn(&W) -> io::Result<()>,
) {
    let (sent, under_way) = mpsc::channel();
    thread::spawn(move || {
        let mut buffer = vec![0; 64 * 1024];
        while let Ok(length @ 1..) = from.read(&mut buffer) {
            drop(sent.send((Instant::now().max(opened) + ONE_WAY, buffer[..length].to_vec())));
        }
    });
    thread::spawn(move || {
        for (arrival, piece) in under_way {
            thread::sleep(arrival.saturating_duration_since(Instant::now()));
            to.write_all(&piece)?;
        }
        close(&to)
    });
}
