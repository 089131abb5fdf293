//! Reaches a daemon on another host with the system's `ssh` program. On the other side `skep system dial-stdio`
//! joins ssh's input and output with the daemon's socket.
//!
//! Each connection to the daemon is a session of its own. All of them share one connection of ssh, which stays open
//! for a minute, so that only the first command waits for the login.

use std::env;
use std::ffi::OsString;
use std::io;
use std::path::PathBuf;
use std::process::Stdio;
use std::time::Duration;

use rustix::process::{Pid, Signal, kill_process};
use sha2::{Digest, Sha256};
use tokio::io::AsyncWriteExt;
use tokio::process::{Child, Command};
use tokio::sync::OnceCell;

use crate::shell::Script;
use crate::ssh_stream::{SshStream, failed, until_ended};

/// How long ssh keeps the shared connection after the last session, in seconds.
const KEPT_SECONDS: u32 = 60;
/// A command does not join an older shared connection. A script would otherwise keep its login after the key was revoked.
const LOGIN_AGE_MAX: Duration = Duration::from_secs(600);
/// How long ssh may take to connect, in seconds. It is Docker's limit.
const CONNECT_SECONDS: u32 = 30;
/// The same for a session, which connects by itself if the shared connection fails. The host has been silent for a while then.
const RECONNECT_SECONDS: u32 = 10;
/// How often a login is checked for its socket.
const LOGIN_POLL: Duration = Duration::from_millis(5);
/// With these, ssh gives up after 15 s on a host that has fallen silent, and soon notices one that has rebooted.
const KEEP_ALIVE: [&str; 4] = ["-o", "ServerAliveInterval=5", "-o", "ServerAliveCountMax=3"];

/// A daemon on another host.
#[derive(Clone, Debug)]
pub(crate) struct Ssh {
    user: Option<String>,
    host: String,
    port: Option<u16>,
    /// The daemon's socket there. `None` means the default.
    socket: Option<String>,
    /// The socket of the shared connection.
    shared: Option<PathBuf>,
    /// Whether ssh may ask for passwords and about unknown hosts.
    asks: bool,
    /// Set once the shared connection is open.
    ready: OnceCell<()>,
    /// What runs there in place of `skep system dial-stdio`.
    script: Option<Script>,
}

impl Ssh {
    /// Reads `[user@]host[:port][/path/to/socket]`.
    pub(crate) fn parse(place: &str) -> Option<Self> {
        let (place, socket) = match place.split_once('/') {
            Some((place, "")) => (place, None),
            Some((place, path)) => (place, Some(format!("/{path}"))),
            None => (place, None),
        };
        let (user, place) = match place.rsplit_once('@') {
            // ssh takes no password from its command line.
            Some((user, _)) if user.is_empty() || user.contains(':') => return None,
            Some((user, place)) => (Some(user.to_owned()), place),
            None => (None, place),
        };
        let (host, port) = match super::address::host_and_port(place) {
            Some((host, port)) => (host, Some(port)),
            None => (place.trim_matches(['[', ']']), None),
        };
        let is_name =
            |name: &str| !name.is_empty() && !name.starts_with('-') && !name.contains(char::is_whitespace);
        if !is_name(host) || port.is_none() && place.contains(':') && !place.starts_with('[') {
            return None;
        }
        let shared = shared_socket(place, user.as_deref());
        let host = host.to_owned();
        Some(Self { user, host, port, socket, shared, asks: true, ready: OnceCell::new(), script: None })
    }

    pub(crate) fn without_questions(&self) -> Self {
        Self { asks: false, ..self.clone() }
    }

    pub(crate) fn running(&self, script: Script) -> Self {
        Self { script: Some(script), ..self.clone() }
    }

    /// Opens a session that leads to the daemon's socket.
    pub(crate) async fn connect(&self) -> io::Result<SshStream> {
        SshStream::new(self.start().await?)
    }

    /// The host's real name, by the user's configuration of ssh. It connects to nothing.
    pub(crate) async fn host_name(&self) -> Option<String> {
        let printed = self.command_with(&["-G"]).stdin(Stdio::null()).output().await.ok()?.stdout;
        String::from_utf8_lossy(&printed)
            .lines()
            .find_map(|line| line.strip_prefix("hostname "))
            .map(str::to_owned)
    }

    /// Lets the next session log in anew. Those that are open go on.
    pub(crate) async fn stop_sharing(&self) {
        let mut command = self.command_with(&["-O", "stop"]);
        // It fails if there is no shared connection.
        let _ = command.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).status().await;
    }

    /// Starts a session, with pipes for its input and outputs.
    pub(crate) async fn start(&self) -> io::Result<Child> {
        match self.script {
            // Commands with scripts outlast the shared connection when they reboot its host.
            Some(_) => self.open_shared().await?,
            None => *self.ready.get_or_try_init(|| self.open_recent()).await?,
        }
        let mut command =
            self.command(if self.shared.is_some() { RECONNECT_SECONDS } else { CONNECT_SECONDS });
        command.args(self.remote_words()).stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        command.kill_on_drop(true);
        if self.shared.is_some() {
            // Ctrl-C is for this program, which may still need the session. ssh asks no questions any more.
            command.process_group(0);
        }
        let mut ssh = command.spawn().map_err(not_started)?;
        if let (Some(script), Some(input)) = (&self.script, &mut ssh.stdin) {
            // If ssh has ended, its messages tell why.
            let _ = input.write_all(script.input.as_bytes()).await;
        }
        Ok(ssh)
    }

    async fn open_recent(&self) -> io::Result<()> {
        let age =
            self.shared.as_ref().and_then(|socket| socket.metadata().ok()?.modified().ok()?.elapsed().ok());
        if self.asks && age.is_some_and(|age| age > LOGIN_AGE_MAX) {
            self.stop_sharing().await;
        }
        self.open_shared().await
    }

    /// Opens the shared connection if there is none. ssh may ask for a password here.
    async fn open_shared(&self) -> io::Result<()> {
        let Some(shared) = &self.shared else { return Ok(()) };
        let is_open = || std::os::unix::net::UnixStream::connect(shared).is_ok();
        if is_open() {
            return Ok(());
        }
        let mut command = self.command(CONNECT_SECONDS);
        command.arg("true").stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::piped());
        let mut login = Login(command.spawn().map_err(not_started)?);
        let messages = login.0.stderr.take();
        // The login is of use as soon as its socket is there. To wait for `true` would take three more round trips.
        let opened = async {
            while !is_open() {
                tokio::time::sleep(LOGIN_POLL).await;
            }
        };
        // Read what it says while it runs, because it may say more than fits into the pipe.
        let mut ended = Box::pin(async move { until_ended(async { login.0.wait().await }, messages).await });
        tokio::select! {
            biased;
            (ended, reported) = &mut ended => if ended?.success() { Ok(()) } else { Err(failed(&reported)) },
            () = opened => {
                tokio::spawn(ended);
                Ok(())
            }
        }
    }

    fn command(&self, connect_seconds: u32) -> Command {
        let timeout = format!("ConnectTimeout={connect_seconds}");
        self.command_with(&[&["-o", &timeout][..], &KEEP_ALIVE].concat())
    }

    fn command_with(&self, options: &[&str]) -> Command {
        let mut command = Command::new("ssh");
        command.arg("-T").args(options);
        if let Some(shared) = &self.shared {
            let mut path = OsString::from("ControlPath=");
            path.push(shared);
            command.args(["-o", "ControlMaster=auto", "-o"]).arg(path);
            command.arg("-o").arg(format!("ControlPersist={KEPT_SECONDS}"));
        }
        if !self.asks {
            command.args(["-o", "BatchMode=yes"]);
        }
        if let Some(user) = &self.user {
            command.args(["-l", user]);
        }
        if let Some(port) = self.port {
            command.args(["-p", &port.to_string()]);
        }
        command.args(["--", &self.host]);
        command
    }

    /// What runs on the other host, as words for its shell.
    fn remote_words(&self) -> Vec<String> {
        if let Some(script) = &self.script {
            return vec![script.command.clone()];
        }
        let mut words = vec!["skep".to_owned()];
        if let Some(socket) = &self.socket {
            let socket = socket.replace('\'', r"'\''");
            words.extend(["--host".to_owned(), format!("'unix://{socket}'")]);
        }
        words.extend(["system".to_owned(), "dial-stdio".to_owned()]);
        words
    }
}

/// An ssh that logs in. It is ended if another manager answers first.
struct Login(Child);

impl Drop for Login {
    /// With SIGKILL, a prompt for a password would leave the terminal without its echo.
    fn drop(&mut self) {
        if let Some(pid) = self.0.id().and_then(|id| Pid::from_raw(id.try_into().ok()?)) {
            // It may have just ended.
            let _ = kill_process(pid, Signal::TERM);
        }
    }
}

/// A socket for the shared connection in a directory that only this user can enter. `None` if there is no such directory,
/// or if its name has characters with a meaning for ssh.
fn shared_socket(place: &str, user: Option<&str>) -> Option<PathBuf> {
    let dir = |name: &str| env::var_os(name).filter(|value| !value.is_empty()).map(PathBuf::from);
    let dirs = [dir("XDG_RUNTIME_DIR"), dir("HOME").map(|home| home.join(".ssh"))];
    let dir = dirs.into_iter().flatten().find(|dir| dir.is_dir())?;
    let plain = |character: char| character.is_ascii_alphanumeric() || "/._-".contains(character);
    if !dir.to_str()?.chars().all(plain) {
        return None;
    }
    let name = Sha256::digest(format!("{}@{place}", user.unwrap_or_default()));
    let name = hex::encode(&name[..8]);
    Some(dir.join(format!("skep-{name}")))
}

fn not_started(error: io::Error) -> io::Error {
    let hint = if error.kind() == io::ErrorKind::NotFound { ": install OpenSSH's client" } else { "" };
    io::Error::other(format!("the program ssh cannot be started: {error}{hint}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(place: &str) -> Option<String> {
        let ssh = Ssh { shared: None, ..Ssh::parse(place)? };
        let command = ssh.command(CONNECT_SECONDS);
        let words = command.as_std().get_args().map(|word| word.to_string_lossy().into_owned());
        let words: Vec<String> = words.skip(3 + KEEP_ALIVE.len()).chain(ssh.remote_words()).collect();
        Some(words.join(" "))
    }

    #[test]
    fn addresses_become_ssh_commands() {
        for (place, wanted) in [
            ("node1", "-- node1 skep system dial-stdio"),
            ("ann@node1:2222/", "-l ann -p 2222 -- node1 skep system dial-stdio"),
            ("[fd00::1]", "-- fd00::1 skep system dial-stdio"),
            ("node1/run/my skep.sock", "-- node1 skep --host 'unix:///run/my skep.sock' system dial-stdio"),
        ] {
            assert_eq!(words(place).as_deref(), Some(wanted), "{place}");
        }
        for wrong in ["", "ann:secret@node1", "@node1", "node1:x", "-oProxyCommand=x", "a b"] {
            assert_eq!(words(wrong), None, "{wrong}");
        }
    }
}
