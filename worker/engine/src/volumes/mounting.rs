//! Mounts file systems as volumes, with the same options as mount(8): `type`, `device`, and comma-separated
//! `o`.

use std::fs;
use std::net::{IpAddr, ToSocketAddrs};
use std::path::Path;

use nix::mount::{MntFlags, MsFlags, mount as mount_now, umount2};

use super::volume::Volume;
use crate::error::EngineError;

/// Options that are flags of mount(2); with false, the option clears the flag.
const FLAGS: [(&str, MsFlags, bool); 17] = [
    ("ro", MsFlags::MS_RDONLY, true),
    ("rw", MsFlags::MS_RDONLY, false),
    ("nosuid", MsFlags::MS_NOSUID, true),
    ("suid", MsFlags::MS_NOSUID, false),
    ("nodev", MsFlags::MS_NODEV, true),
    ("dev", MsFlags::MS_NODEV, false),
    ("noexec", MsFlags::MS_NOEXEC, true),
    ("exec", MsFlags::MS_NOEXEC, false),
    ("sync", MsFlags::MS_SYNCHRONOUS, true),
    ("async", MsFlags::MS_SYNCHRONOUS, false),
    ("dirsync", MsFlags::MS_DIRSYNC, true),
    ("noatime", MsFlags::MS_NOATIME, true),
    ("nodiratime", MsFlags::MS_NODIRATIME, true),
    ("relatime", MsFlags::MS_RELATIME, true),
    ("strictatime", MsFlags::MS_STRICTATIME, true),
    ("bind", MsFlags::MS_BIND, true),
    ("rbind", MsFlags::MS_BIND.union(MsFlags::MS_REC), true),
];

/// What messages show in place of a password.
const HIDDEN: &str = "********";

/// Mounts the file system that a volume's options name at its data directory, unless it is mounted already.
pub(super) fn mount(volume: &Volume, data: &Path) -> Result<(), EngineError> {
    if volume.options.is_empty() || is_mounted(data)? {
        return Ok(());
    }
    let option = |key: &str| volume.options.get(key).map(String::as_str).unwrap_or_default();
    let (kind, device) = (option("type"), option("device"));
    let (flags, rest) = parse(option("o"));
    let rest = if kind.starts_with("nfs") { with_address(&rest) } else { rest };
    let failed = || {
        EngineError::file(format!(
            "mount {} (type {kind}, o {}) for volume {}",
            without_login(device),
            without_secrets(option("o")),
            volume.name
        ))
    };
    mount_now(Some(device), data, Some(kind), flags, Some(rest.as_str()))
        .map_err(|errno| failed()(errno.into()))?;
    // A bind mount ignores other flags when it is created; a remount sets them.
    if flags.contains(MsFlags::MS_BIND) && flags.contains(MsFlags::MS_RDONLY) {
        let again = mount_now(None::<&str>, data, None::<&str>, flags | MsFlags::MS_REMOUNT, None::<&str>);
        again.map_err(|errno| failed()(errno.into()))?;
    }
    Ok(())
}

/// Unmounts it, if it is mounted.
pub(super) fn unmount(data: &Path) -> Result<(), EngineError> {
    if !is_mounted(data)? {
        return Ok(());
    }
    umount2(data, MntFlags::MNT_DETACH)
        .map_err(|errno| EngineError::file(format!("unmount {}", data.display()))(errno.into()))
}

fn is_mounted(data: &Path) -> Result<bool, EngineError> {
    let path = "/proc/self/mountinfo";
    let mounts = fs::read_to_string(path).map_err(EngineError::file(format!("read {path}")))?;
    let data = escaped(&data.display().to_string());
    Ok(mounts.lines().any(|line| line.split(' ').nth(4) == Some(data.as_str())))
}

/// Escapes a path as the kernel does in its lists of mounts.
pub(super) fn escaped(path: &str) -> String {
    path.replace('\\', "\\134").replace(' ', "\\040").replace('\t', "\\011").replace('\n', "\\012")
}

/// Splits comma-separated options into mount(2) flags and the rest, which the file system interprets.
fn parse(options: &str) -> (MsFlags, String) {
    let (mut flags, mut rest) = (MsFlags::empty(), Vec::new());
    for word in options.split(',').filter(|word| !word.is_empty() && *word != "defaults") {
        match FLAGS.iter().find(|(known, ..)| *known == word) {
            Some((_, flag, set)) => flags.set(*flag, *set),
            None => rest.push(word),
        }
    }
    (flags, rest.join(","))
}

/// The options for messages. mount.cifs(8) takes `pass`, `password`, `password2` and `user=NAME%PASSWORD`, and two commas
/// for one in a password; mount.ceph(8) takes `secret`.
fn without_secrets(options: &str) -> String {
    let shown = |option: &str| match option.split_once('=') {
        Some((key, _)) if ["pass", "secret"].iter().any(|word| key.to_lowercase().contains(word)) => {
            format!("{key}={HIDDEN}")
        }
        Some((key, value)) if key.starts_with("user") && value.contains('%') => {
            format!("{key}={}%{HIDDEN}", value.split('%').next().unwrap_or_default())
        }
        _ => option.replace('\0', ",,"),
    };
    options.replace(",,", "\0").split(',').map(shown).collect::<Vec<_>>().join(",")
}

/// The device for messages, without the password of `//NAME:PASSWORD@HOST/SHARE`.
fn without_login(device: &str) -> String {
    let hidden = device.rsplit_once('@').and_then(|(login, place)| {
        let (scheme, login) = login.split_once("//")?;
        Some(format!("{scheme}//{}:{HIDDEN}@{place}", login.split_once(':')?.0))
    });
    hidden.unwrap_or_else(|| device.to_owned())
}

/// The kernel's NFS client needs the server's address instead of its name.
fn with_address(options: &str) -> String {
    let looked_up = |word: &str| {
        let name = word.strip_prefix("addr=").filter(|name| name.parse::<IpAddr>().is_err())?;
        let address = (name, 0).to_socket_addrs().ok()?.next()?;
        Some(format!("addr={}", address.ip()))
    };
    let words = options.split(',').map(|word| looked_up(word).unwrap_or_else(|| word.to_owned()));
    words.collect::<Vec<_>>().join(",")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flags_are_distinguished_from_a_file_systems_options() {
        let (flags, rest) = parse("ro,uid=3,nosuid,suid,size=1m");
        assert_eq!((flags, rest.as_str()), (MsFlags::MS_RDONLY, "uid=3,size=1m"));
        let (flags, rest) = parse("defaults,rbind");
        assert_eq!((flags, rest.as_str()), (MsFlags::MS_BIND | MsFlags::MS_REC, ""));
        assert_eq!(with_address("addr=127.0.0.1,rw"), "addr=127.0.0.1,rw");
        assert_eq!(escaped("/a b"), "/a\\040b");
    }

    #[test]
    fn a_file_system_comes_and_goes() {
        let home = tempfile::tempdir().unwrap();
        let options = [("type", "tmpfs"), ("device", "tmpfs"), ("o", "size=64k,mode=700")];
        let options = options.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
        let volume = Volume { name: "t".into(), options, ..Volume::default() };
        for _ in 0..2 {
            mount(&volume, home.path()).unwrap();
        }
        assert!(is_mounted(home.path()).unwrap());
        fs::write(home.path().join("file"), "x").unwrap();
        unmount(home.path()).unwrap();
        unmount(home.path()).unwrap();
        assert!(!home.path().join("file").exists());
        let wrong =
            [("type", "nothing"), ("device", "x")].map(|(key, value)| (key.to_owned(), value.to_owned()));
        let wrong = Volume { options: wrong.into(), ..volume };
        let reported = mount(&wrong, home.path()).unwrap_err().to_string();
        assert!(reported.starts_with("mount x (type nothing, o ) for volume t: "), "{reported}");
    }

    #[test]
    fn no_password_is_in_an_error() {
        let home = tempfile::tempdir().unwrap();
        let o = "username=ann%pw1,password=pw2,,pw3,ro,secret=pw4";
        let options = [("type", "nothing"), ("device", "//ann:pw5@server/share"), ("o", o)];
        let options = options.map(|(key, value)| (key.to_owned(), value.to_owned())).into();
        let reported = mount(&Volume { options, ..Volume::default() }, home.path()).unwrap_err().to_string();
        let shown = "mount //ann:********@server/share (type nothing, o username=ann%********,password=********,ro,\
                     secret=********)";
        assert!(reported.starts_with(shown) && !reported.contains("pw"), "{reported}");
    }
}
