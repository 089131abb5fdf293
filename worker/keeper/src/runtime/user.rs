//! Resolves the user of a process with the container's own passwd and group files.

use std::path::Path;

use super::root::Root;
use super::user_files::UserFiles;
use crate::{Failure, FailureKind};

/// To setresuid(2), the next number means that the id stays as it is: root.
const ID_MAX: u32 = u32::MAX - 1;

/// A user's numeric ids.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Identity {
    pub(crate) uid: u32,
    pub(crate) gid: u32,
    /// Supplementary groups.
    pub(crate) groups: Vec<u32>,
    /// Home directory; `/` if unknown.
    pub(crate) home: String,
}

/// Reads the files in `root` (missing ones count as empty) and resolves `user` as [`find`] does.
pub(super) fn resolve(
    files: UserFiles,
    root: &Root,
    user: &str,
    more_groups: &[String],
) -> Result<Identity, Failure> {
    find(user, more_groups, &files.read(root, "/etc/passwd")?, &files.read(root, "/etc/group")?)
}

/// Like [`resolve`], for a path as root.
pub(crate) fn resolve_user(
    root: &Path,
    user: &str,
    more_groups: &[String],
) -> std::io::Result<Result<Identity, Failure>> {
    use rustix::fs::{Mode, OFlags};
    let flags = OFlags::PATH | OFlags::DIRECTORY | OFlags::CLOEXEC;
    let root = Root::from_fd(rustix::fs::open(root, flags, Mode::empty())?);
    Ok(UserFiles::new().and_then(|files| resolve(files, &root, user, more_groups)))
}

/// Resolves `name|uid[:group|gid]`; numbers need no entry in the files. Without a group, the user's own group
/// and all groups that list the user apply; with a group, only that one.
fn find(user: &str, more_groups: &[String], passwd: &str, group: &str) -> Result<Identity, Failure> {
    let (name, group_part) = user.split_once(':').map_or((user, None), |(name, group)| (name, Some(group)));
    let name = if name.is_empty() { "0" } else { name };
    let (uid, account) = match number(name)? {
        Some(uid) => (uid, accounts(passwd).find(|account| account.uid.parse() == Ok(uid))),
        None => {
            let unknown = || missing("user", name, "/etc/passwd");
            let account = accounts(passwd).find(|account| account.name == name).ok_or_else(unknown)?;
            (number(account.uid)?.ok_or_else(unknown)?, Some(account))
        }
    };
    let gid = match (group_part, &account) {
        (Some(wanted), _) if !wanted.is_empty() => group_id(wanted, group)?,
        (_, Some(account)) => number(account.gid)?.unwrap_or(0),
        (_, None) => 0,
    };
    let mut groups: Vec<u32> =
        more_groups.iter().map(|name| group_id(name, group)).collect::<Result<_, _>>()?;
    if let (None, Some(account)) = (group_part, &account) {
        for [_, _, id, members] in entries(group) {
            if members.split(',').any(|member| member == account.name) {
                groups.extend(number(id)?);
            }
        }
    }
    groups.push(gid);
    groups.sort_unstable();
    groups.dedup();
    let home = account.map(|account| account.home).filter(|home| !home.is_empty()).unwrap_or("/");
    Ok(Identity { uid, gid, groups, home: home.to_owned() })
}

/// A line of `/etc/passwd`.
struct Account<'a> {
    name: &'a str,
    uid: &'a str,
    gid: &'a str,
    home: &'a str,
}

fn accounts(passwd: &str) -> impl Iterator<Item = Account<'_>> {
    entries(passwd).map(|[name, _, uid, gid, _, home]| Account { name, uid, gid, home })
}

/// The first fields of each line that has as many.
fn entries<const FIELDS: usize>(file: &str) -> impl Iterator<Item = [&str; FIELDS]> {
    file.lines().filter_map(|line| line.split(':').take(FIELDS).collect::<Vec<_>>().try_into().ok())
}

fn group_id(wanted: &str, file: &str) -> Result<u32, Failure> {
    if let Some(id) = number(wanted)? {
        return Ok(id);
    }
    let unknown = || missing("group", wanted, "/etc/group");
    let [_, _, id] = entries(file).find(|[name, _, _]| *name == wanted).ok_or_else(unknown)?;
    number(id)?.ok_or_else(unknown)
}

/// The id that a text is; none if it is a name. A number is never taken for a name, or an image could make the user
/// "1000" root.
fn number(text: &str) -> Result<Option<u32>, Failure> {
    let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return Ok(None);
    }
    match text.parse() {
        Ok(id) if id <= ID_MAX => Ok(Some(id)),
        _ => Err(Failure::new(
            FailureKind::UserNotFound,
            format!("user or group id {text} is not between 0 and {ID_MAX}"),
        )),
    }
}

fn missing(what: &str, name: &str, file: &str) -> Failure {
    Failure::new(FailureKind::UserNotFound, format!("{what} {name:?} is not in the image's {file}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PASSWD: &str = "root:x:0:0:root:/root:/bin/sh\nweb:x:33:34::/srv:/bin/sh\nbroken\n";
    const GROUP: &str = "root:x:0:\nwww:x:34:\nlogs:x:40:web,other\nadm:x:41:web\n";

    fn ids(user: &str) -> (u32, u32, Vec<u32>, String) {
        let found = find(user, &[], PASSWD, GROUP).unwrap();
        (found.uid, found.gid, found.groups, found.home)
    }

    #[test]
    fn names_and_numbers() {
        assert_eq!(ids(""), (0, 0, vec![0], "/root".into()));
        assert_eq!(ids("web"), (33, 34, vec![34, 40, 41], "/srv".into()));
        assert_eq!(ids("33"), (33, 34, vec![34, 40, 41], "/srv".into()));
        assert_eq!(ids("web:adm"), (33, 41, vec![41], "/srv".into()));
        assert_eq!(ids("1000"), (1000, 0, vec![0], "/".into()));
        assert_eq!(ids("1000:2000"), (1000, 2000, vec![2000], "/".into()));
    }

    #[test]
    fn unknown_names_are_refused() {
        for user in ["nobody", "web:nogroup", "-1"] {
            assert_eq!(find(user, &[], PASSWD, GROUP).unwrap_err().kind, FailureKind::UserNotFound, "{user}");
        }
        assert_eq!(find("web", &["logs".into(), "7".into()], PASSWD, GROUP).unwrap().groups, [7, 34, 40, 41]);
    }
}
