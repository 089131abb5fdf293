//! Says how to reach a daemon that does not run, or whose socket this user may not use.

use std::path::Path;

/// The group whose members may use the daemon's socket.
const GROUP: &str = "skep";
/// This directory exists only while systemd runs.
const SYSTEMD: &str = "/run/systemd/system";
/// Where units are installed: by the administrator, and by packages.
const UNITS: [&str; 3] = ["/etc/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system"];

/// The command that starts the daemon on this host.
pub(crate) fn how_to_start() -> &'static str {
    let has_unit = || UNITS.iter().any(|dir| Path::new(dir).join("skep.service").exists());
    if Path::new(SYSTEMD).exists() && has_unit() {
        "sudo systemctl start skep"
    } else {
        "sudo skep daemon (or: skep up FILE)"
    }
}

/// What this user lacks to use the socket, and how to get it.
pub(crate) fn how_to_be_let_in() -> String {
    let groups = std::fs::read_to_string("/etc/group").unwrap_or_default();
    let users = std::fs::read_to_string("/etc/passwd").unwrap_or_default();
    let id = rustix::process::geteuid().as_raw().to_string();
    let own = rustix::process::getgroups().unwrap_or_default();
    let own: Vec<String> = own.iter().map(|group| group.as_raw().to_string()).collect();
    advice(&groups, user(&users, &id).unwrap_or("USER"), &own)
}

/// The name of the user with this id.
fn user<'f>(users: &'f str, id: &str) -> Option<&'f str> {
    users.lines().find(|line| line.split(':').nth(2) == Some(id))?.split(':').next()
}

/// `own` are the ids of the groups that this process has.
fn advice(groups: &str, user: &str, own: &[String]) -> String {
    let group = groups.lines().find(|line| line.split(':').next() == Some(GROUP));
    let Some(group) = group else {
        return format!(
            "the socket belongs to root: use sudo. To use it without sudo, create the group {GROUP} with \"sudo groupadd {GROUP}\", \
             restart the daemon, and run \"sudo usermod -aG {GROUP} {user}\""
        );
    };
    if group.split(':').nth(2).is_some_and(|id| own.iter().any(|own| own == id)) {
        return format!(
            "the socket belongs to root. You are in the group {GROUP}, but the daemon started before the group existed: restart it"
        );
    }
    let members = group.rsplit(':').next().unwrap_or_default();
    if members.split(',').any(|member| member == user) {
        return format!(
            "the socket belongs to root and the group {GROUP}. You are a member, but this login does not know it yet: log out and in again"
        );
    }
    format!(
        "the socket belongs to root and the group {GROUP}: use sudo, or join the group with \"sudo usermod -aG {GROUP} {user}\" and \
         log in again. Members of the group can do whatever root can"
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_advice_fits_the_user() {
        let stranger = advice("root:x:0:\nskep:x:990:bob,eve\n", "ann", &["1000".into()]);
        assert!(
            stranger.contains("sudo usermod -aG skep ann") && stranger.contains("log in again"),
            "{stranger}"
        );
        let member = advice("skep:x:990:bob,ann\n", "ann", &["1000".into()]);
        assert!(member.contains("log out and in again") && !member.contains("usermod"), "{member}");
        let early = advice("skep:x:990:ann\n", "ann", &["990".into()]);
        assert!(early.contains("restart it"), "{early}");
        let nobody = advice("root:x:0:\nskepticism:x:1:\n", "ann", &[]);
        assert!(nobody.contains("sudo groupadd skep"), "{nobody}");
    }

    #[test]
    fn users_are_found_by_their_id() {
        let users = "root:x:0:0:root:/root:/bin/sh\nann:x:1000:1000::/home/ann:/bin/sh\n";
        assert_eq!((user(users, "1000"), user(users, "7")), (Some("ann"), None));
    }
}
