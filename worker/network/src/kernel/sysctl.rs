//! Changes the kernel settings of the host that containers need, and restores them.
//!
//! Only forwarding applies to the whole host; settings of a single link are set when the link is created.

use std::fs;
use std::path::{Path, PathBuf};

use crate::host::links;
use crate::kernel::netlink::NetlinkSocket;
use crate::{NetworkError, Result};

const FORWARD: (&str, &str) = ("net/ipv4/ip_forward", "1");
const FORWARD6: (&str, &str) = ("net/ipv6/conf/all/forwarding", "1");
/// Directory with the IPv6 settings of each link.
const LINKS6: &str = "net/ipv6/conf";

/// The `rp_filter` of a link: a packet's source needs a route back, but through any link. The kernel uses the
/// larger of this value and the host's value for all links, so this overrides a strict 1 there.
pub(crate) const LOOSE: u32 = 2;

/// The tunnel's `rp_filter`. Packets of clients from other nodes arrive through the tunnel, and this host may
/// have no route to them. So the check is off if possible, and loose if the host's value for all links would
/// otherwise make it strict.
pub(crate) fn source_check_of_tunnel() -> u32 {
    let all = fs::read_to_string(setting("net/ipv4/conf/all/rp_filter")).unwrap_or_default();
    if all.trim() == "0" { 0 } else { LOOSE }
}

/// Whether a link's `rp_filter` is strict. udev makes it so for each new link on some systems.
pub(crate) fn checks_sources_strictly(link: &str) -> bool {
    let value = |link: &str| read(&format!("net/ipv4/conf/{link}/rp_filter"));
    value(link).is_some_and(|own| own.max(value("all").unwrap_or_default()) == "1")
}

/// Gives a link to other nodes its `rp_filter` again.
pub(crate) fn loosen_source_check(link: &str) -> Result<()> {
    write(&format!("net/ipv4/conf/{link}/rp_filter"), &source_check_of_tunnel().to_string())
}

/// The settings of the calling thread's network namespace. The original values are kept in a file.
#[derive(Debug)]
pub(crate) struct Sysctls {
    memory: PathBuf,
}

impl Sysctls {
    /// Settings whose original values are stored in a file in `directory`.
    pub(crate) fn new(directory: &Path) -> Self {
        Self { memory: directory.join("sysctls") }
    }

    /// Changes the settings that differ, and stores the values from before the first daemon.
    pub(crate) fn set(&self) -> Result<()> {
        self.set_all(&[(FORWARD.0.to_owned(), FORWARD.1)])
    }

    /// The same for IPv6, if the host has it.
    pub(crate) fn set_ipv6(&self) -> Result<()> {
        if !has_ipv6() || read(FORWARD6.0).as_deref() == Some(FORWARD6.1) {
            return Ok(());
        }
        // A forwarding host ignores router advertisements unless told otherwise, but its own default route
        // may come from them.
        let mut wanted: Vec<_> = links_of_routers().into_iter().map(|name| (name, "2")).collect();
        wanted.push((FORWARD6.0.to_owned(), FORWARD6.1));
        self.set_all(&wanted)
    }

    fn set_all(&self, wanted: &[(String, &str)]) -> Result<()> {
        let mut former = if self.memory.exists() { read_file(&self.memory)? } else { bridges()?.concat() };
        let mut changes = Vec::new();
        for (name, wanted) in wanted {
            let current = read_file(&setting(name))?;
            if current.trim() != *wanted {
                if !former.lines().any(|line| line.split_once(' ').is_some_and(|(known, _)| known == name)) {
                    former.push_str(&format!("{name} {}\n", current.trim()));
                }
                changes.push((name, wanted));
            }
        }
        if changes.is_empty() {
            return Ok(());
        }
        write_file(&self.memory, &former)?;
        changes.into_iter().try_for_each(|(name, wanted)| write(name, wanted))
    }

    /// The settings with wrong values, by name and value; those of IPv6 only if containers have IPv6.
    pub(crate) fn wrong(ipv6: bool) -> Vec<(&'static str, String)> {
        let wanted = [FORWARD].into_iter().chain(ipv6.then_some(FORWARD6));
        let current = |name| read(name).unwrap_or_default();
        let found = wanted.map(|(name, wanted)| (name, wanted, current(name)));
        found
            .filter(|(_, wanted, current)| wanted != current)
            .map(|(name, _, current)| (name, current))
            .collect()
    }

    /// Restores the original values and deletes the stored ones. Forwarding stays on if the host has got a bridge
    /// meanwhile: Docker, Podman and libvirt need it for theirs, and turn it on only when they start.
    pub(crate) fn restore(&self) -> Result<()> {
        if !self.memory.exists() {
            return Ok(());
        }
        let former = read_file(&self.memory)?;
        let is_needed = bridges()?.iter().any(|bridge| !former.contains(bridge));
        // In reverse order: `accept_ra` has its original effect only when the host no longer forwards.
        for line in former.lines().rev().filter(|_| !is_needed) {
            let Some((name, value)) = line.split_once(' ') else { continue };
            // The link may be gone.
            let of_link = is_accept_ra(name) && setting(name).exists();
            if [FORWARD.0, FORWARD6.0].contains(&name) || of_link {
                write(name, value)?;
            }
        }
        fs::remove_file(&self.memory).map_err(|source| failure("remove", &self.memory, source))
    }
}

/// A line for each of the host's bridges.
fn bridges() -> Result<Vec<String>> {
    let names = links::bridges(&mut NetlinkSocket::route()?)?;
    Ok(names.iter().map(|name| format!("bridge {name}\n")).collect())
}

/// Whether this host has IPv6, and new links get it.
pub(crate) fn has_ipv6() -> bool {
    let on = |links: &str| read(&format!("{LINKS6}/{links}/disable_ipv6")).as_deref() == Some("0");
    on("all") && on("default")
}

/// The `accept_ra` settings of links that accept router advertisements only while the host does not forward.
fn links_of_routers() -> Vec<String> {
    let Ok(links) = fs::read_dir(setting(LINKS6)) else { return Vec::new() };
    let mut found = Vec::new();
    for link in links.flatten().filter_map(|entry| entry.file_name().into_string().ok()) {
        let is = |name: &str, value: &str| {
            read(&format!("{LINKS6}/{link}/{name}")).is_some_and(|current| current == value)
        };
        // The first two are not links but defaults.
        if !["all", "default", "lo"].contains(&link.as_str()) && is("accept_ra", "1") && is("forwarding", "0")
        {
            found.push(format!("{LINKS6}/{link}/accept_ra"));
        }
    }
    found.sort();
    found
}

fn is_accept_ra(name: &str) -> bool {
    let link = name.strip_prefix(LINKS6).and_then(|rest| rest.strip_prefix('/')?.strip_suffix("/accept_ra"));
    link.is_some_and(|link| !link.contains('/') && link != "..")
}

/// Writes a setting in the calling thread's network namespace.
pub(crate) fn write(name: &str, value: &str) -> Result<()> {
    write_file(&setting(name), value)
}

/// Reads a setting, without surrounding white space; none if the kernel does not have it.
pub(crate) fn read(name: &str) -> Option<String> {
    Some(fs::read_to_string(setting(name)).ok()?.trim().to_owned())
}

fn setting(name: &str) -> PathBuf {
    Path::new("/proc/sys").join(name)
}

fn failure(action: &'static str, path: &Path, source: std::io::Error) -> NetworkError {
    NetworkError::File { action, path: path.display().to_string(), source }
}

fn read_file(path: &Path) -> Result<String> {
    fs::read_to_string(path).map_err(|source| failure("read", path, source))
}

fn write_file(path: &Path, value: &str) -> Result<()> {
    fs::write(path, value).map_err(|source| failure("write", path, source))
}

#[cfg(test)]
mod tests {
    use crate::tests::lab::{in_lab, run};

    use super::*;

    #[test]
    fn routers_are_listened_to_as_before_and_all_is_brought_back() {
        in_lab(|lab| async move {
            if !has_ipv6() {
                return;
            }
            fs::create_dir_all(lab.state()).unwrap();
            let (listens, not) = ("net/ipv6/conf/up0/accept_ra", "net/ipv6/conf/lo/accept_ra");
            let settings = [FORWARD.0, FORWARD6.0, listens, not];
            settings.iter().for_each(|name| write(name, "0").unwrap());
            write(listens, "1").unwrap();
            let values = || settings.map(|name| read(name).unwrap());
            let before = values();
            let sysctls = Sysctls::new(&lab.state());
            // The state that a daemon without IPv6 has left.
            sysctls.set().unwrap();
            sysctls.set_ipv6().unwrap();
            assert_eq!(
                (values(), Sysctls::wrong(true)),
                (["1", "1", "2", "0"].map(String::from), Vec::new())
            );
            write(FORWARD6.0, "0").unwrap();
            assert_eq!(Sysctls::wrong(true), [(FORWARD6.0, "0".to_owned())]);
            Sysctls::new(&lab.state()).set_ipv6().unwrap();
            assert_eq!(Sysctls::wrong(true), []);
            sysctls.restore().unwrap();
            assert_eq!(values(), before);
        });
    }

    #[test]
    fn forwarding_stays_on_for_a_bridge_that_came_later() {
        in_lab(|lab| async move {
            fs::create_dir_all(lab.state()).unwrap();
            let bridge = |name: &str| run(&lab.host, &format!("ip link add {name} type bridge"));
            let sysctls = Sysctls::new(&lab.state());
            write(FORWARD.0, "0").unwrap();
            bridge("vmbr0");
            sysctls.set().unwrap();
            sysctls.restore().unwrap();
            assert_eq!(read(FORWARD.0).unwrap(), "0");
            sysctls.set().unwrap();
            bridge("docker0");
            sysctls.restore().unwrap();
            assert_eq!(read(FORWARD.0).unwrap(), "1");
        });
    }

    #[test]
    fn only_settings_of_ours_are_written_back() {
        assert!(is_accept_ra("net/ipv6/conf/eth0.7/accept_ra"));
        for name in ["net/ipv6/conf/../accept_ra", "net/ipv6/conf/a/b/accept_ra", "net/ipv6/conf/a/autoconf"]
        {
            assert!(!is_accept_ra(name), "{name}");
        }
    }
}
