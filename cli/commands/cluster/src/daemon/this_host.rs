//! Keeps commands that change this host directly from running when the user means another daemon.

use std::path::{Path, PathBuf};

use skep_client::Failure;

use super::command::Daemon;

/// Checks that the daemon which a user has named is the one of this host's configuration.
///
/// # Errors
/// If it is another one.
pub fn refuse_other_daemon(named: &str) -> Result<(), Failure> {
    if is_one_of(named, &Daemon::usual()?.hosts) {
        return Ok(());
    }
    Err(Failure::Invalid(format!(
        "this command acts only on the host where it runs, but the daemon at {named} is selected (by --host, \
         --context, SKEP_HOST, SKEP_CONTEXT or the current context), so nothing was changed: run it on that daemon's \
         host, or unset SKEP_HOST and add --context default"
    )))
}

/// Whether an address is one of these sockets. A TCP address may lead anywhere.
fn is_one_of(named: &str, own: &[String]) -> bool {
    socket(named).is_some_and(|named| own.iter().filter_map(|own| socket(own)).any(|own| own == named))
}

/// The path of a socket, with links such as /var/run resolved. The socket itself need not exist.
fn socket(address: &str) -> Option<PathBuf> {
    let path = Path::new(address.strip_prefix("unix://")?);
    let real = || Some(path.parent()?.canonicalize().ok()?.join(path.file_name()?));
    Some(real().unwrap_or_else(|| path.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_own_sockets_count() {
        let dir = tempfile::tempdir().unwrap();
        std::os::unix::fs::symlink(".", dir.path().join("link")).unwrap();
        let socket = |name: &str| format!("unix://{}/{name}", dir.path().display());
        let own = [socket("skep.sock"), "tcp://127.0.0.1:2376".to_owned()];
        assert!(is_one_of(&socket("skep.sock"), &own) && is_one_of(&socket("link/skep.sock"), &own));
        for other in [&socket("other.sock"), "tcp://127.0.0.1:2376", "ssh://host"] {
            assert!(!is_one_of(other, &own), "{other}");
        }
    }
}
