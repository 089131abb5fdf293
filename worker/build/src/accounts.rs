//! Finds the numbers of users and groups by the names that an image gives them.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use crate::{BuildError, rooted};

/// The most bytes that are read of `/etc/passwd` and `/etc/group`.
const MAX_ACCOUNTS: u64 = 16 << 20;

/// The numbers of a text such as `app`, `1000` or `app:staff`. `root` is the directory with the image's files, if it has
/// any. A user's name alone brings the user's group; a number alone is the group's number too.
pub(crate) fn owner(text: &str, root: Option<&Path>) -> Result<(u32, u32), BuildError> {
    let (user, group) = text.split_once(':').map_or((text, None), |(user, group)| (user, Some(group)));
    let (uid, gid) = match user.parse::<u32>() {
        Ok(number) => (number, number),
        Err(_) if user.is_empty() => (0, 0),
        Err(_) => {
            let fields = fields(root, "etc/passwd", user)?;
            let number = |index: usize| fields.get(index).and_then(|field| field.parse().ok());
            number(2).zip(number(3)).ok_or_else(|| unknown("user", user, "/etc/passwd"))?
        }
    };
    let gid = match group.filter(|group| !group.is_empty()) {
        None => gid,
        Some(group) => match group.parse() {
            Ok(number) => number,
            Err(_) => {
                let fields = fields(root, "etc/group", group)?;
                let number = fields.get(2).and_then(|field| field.parse().ok());
                number.ok_or_else(|| unknown("group", group, "/etc/group"))?
            }
        },
    };
    Ok((uid, gid))
}

fn unknown(what: &str, name: &str, file: &str) -> BuildError {
    BuildError::Refused(format!(
        "the image's {file} has no {what} {name:?}: add it with a RUN before, or use a number"
    ))
}

/// The fields of the line that begins with a name. Empty if there is none.
fn fields(root: Option<&Path>, file: &str, name: &str) -> Result<Vec<String>, BuildError> {
    let Some(root) = root else { return Ok(Vec::new()) };
    let path = root.join(rooted::resolve(root, Path::new(file))?);
    if !path.is_file() {
        return Ok(Vec::new());
    }
    let mut bytes = Vec::new();
    let read = File::open(&path).and_then(|file| file.take(MAX_ACCOUNTS).read_to_end(&mut bytes));
    read.map_err(BuildError::file("read", &path))?;
    let text = String::from_utf8_lossy(&bytes);
    let found = text.lines().map(|line| line.split(':')).find(|fields| fields.clone().next() == Some(name));
    Ok(found.into_iter().flatten().map(str::to_owned).collect())
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::FileExt;

    use rustix::fs::{CWD, FileType, Mode, mknodat};

    use super::*;

    #[test]
    fn only_the_start_of_a_regular_file_is_read() {
        let root = tempfile::tempdir().unwrap();
        std::fs::create_dir(root.path().join("etc")).unwrap();
        mknodat(CWD, root.path().join("etc/group"), FileType::Fifo, Mode::RUSR, 0).unwrap();
        let passwd = File::create(root.path().join("etc/passwd")).unwrap();
        passwd.write_all_at(b"early:x:1:2:\n7:x:0:0:\n", 0).unwrap();
        passwd.write_all_at(b"\nlate:x:3:4:\n", MAX_ACCOUNTS).unwrap();
        let found = ["early", "7", "late", "1:staff"].map(|text| owner(text, Some(root.path())).ok());
        assert_eq!(found, [Some((1, 2)), Some((7, 7)), None, None]);
    }
}
