//! Keeps our links in firewalld's permanent configuration, unless the operator has put them there.
//!
//! A reload or restart discards the runtime configuration, and firewalld applies its new rules long before it answers calls again.
//! Without a permanent entry, it would reject the traffic between containers for that time.
//!
//! If two zones name the same interface, firewalld refuses to reload, and it starts without any of the operator's settings. So our
//! entry must go as soon as another zone has one. We edit the files ourselves, because firewalld does not when it is stopped or has
//! started in that way.

use std::fs;
use std::io::{self, ErrorKind};
use std::os::unix::fs::{MetadataExt, chown};
use std::path::{Path, PathBuf};
use std::time::Duration;

use super::Firewalld;
use super::zone_file::{self, ZoneFile};
use crate::{NetworkError, Result};

/// The operator's zones. Each takes the place of the built-in one with its name.
pub(crate) const ZONE_DIRECTORY: &str = "/etc/firewalld/zones";
const BUILTIN_DIRECTORY: &str = "/usr/lib/firewalld/zones";
const TRUSTED_FILE: &str = "trusted.xml";
/// `firewall-cmd --change-interface` removes our entry, and adds that of the other zone within this time.
const MOVE_TIME: Duration = Duration::from_secs(10);

/// The permanent settings of the zone `trusted`.
#[derive(Debug)]
pub(super) struct PermanentZone {
    directory: PathBuf,
    builtin_directory: PathBuf,
}

impl PermanentZone {
    pub(super) fn of_host() -> Self {
        Self { directory: ZONE_DIRECTORY.into(), builtin_directory: BUILTIN_DIRECTORY.into() }
    }

    /// Also if the file is damaged, so that the entry's removal fails and is not passed over.
    pub(super) fn has_our_entry(&self) -> bool {
        zone_file::is_marked(&text_of(&self.path()))
    }

    /// Whether another zone has the links too. It does not matter who has put them into this one: firewalld accepts neither, and
    /// `firewall-cmd --runtime-to-permanent` saves our entry without its mark.
    pub(super) fn is_in_the_way(&self) -> bool {
        let text = text_of(&self.path());
        ZoneFile::parse(&text).is_some_and(|zone| zone.has_links() || zone.is_marked()) && self.is_overruled()
    }

    /// Whether the operator has put our links into another zone.
    fn is_overruled(&self) -> bool {
        let mut files = entries(&self.directory);
        // A zone may also be a directory with its parts.
        files.extend(files.clone().iter().flat_map(|path| entries(path)));
        files.extend(entries(&self.builtin_directory));
        let own = [self.path(), self.builtin_path()];
        files.retain(|path| path.extension().is_some_and(|ending| ending == "xml") && !own.contains(path));
        files.iter().any(|path| ZoneFile::parse(&text_of(path)).is_some_and(|zone| zone.has_links()))
    }

    /// Does nothing if a zone has the links already.
    pub(super) fn add_entry(&self) -> Result<()> {
        let text = self.read()?;
        let zone = self.parse(&text)?;
        let may_be_moving = zone.is_marked() && self.age().is_some_and(|age| age < MOVE_TIME);
        if zone.has_links() || may_be_moving || self.is_overruled() {
            return Ok(());
        }
        self.write(&zone.with_entry())
    }

    /// Also removes the file if it then says the same as the built-in one.
    pub(super) fn remove_entry(&self, running: Option<Firewalld>) -> Result<()> {
        let rest = self.parse(&self.read()?)?.without_entry();
        self.write(&rest)?;
        let builtin = fs::read_to_string(self.builtin_path()).unwrap_or_default();
        if self.path().is_symlink() || !rest.split_whitespace().eq(builtin.split_whitespace()) {
            return Ok(());
        }
        // firewalld follows edits of a file that it has loaded, but not its removal. So it gets to remove that, which leaves a backup.
        let needless = match running.map(Firewalld::reset_trusted_zone) {
            Some(Ok(())) => self.path().with_extension("xml.old"),
            _ => self.path(),
        };
        fs::remove_file(needless).map_err(|source| self.failure("remove", source))
    }

    /// The time since the last edit.
    fn age(&self) -> Option<Duration> {
        fs::metadata(self.path()).ok()?.modified().ok()?.elapsed().ok()
    }

    fn read(&self) -> Result<String> {
        let text = match fs::read_to_string(self.path()) {
            Err(error) if error.kind() == ErrorKind::NotFound => fs::read_to_string(self.builtin_path()),
            text => text,
        };
        text.map_err(|source| self.failure("read", source))
    }

    fn parse<'t>(&self, text: &'t str) -> Result<ZoneFile<'t>> {
        ZoneFile::parse(text).ok_or_else(|| self.failure("read", io::Error::other("it is not a valid zone")))
    }

    /// A symbolic link stays one, and the file keeps its mode and its owner. A new file gets those of the built-in one.
    fn write(&self, text: &str) -> Result<()> {
        let path = fs::canonicalize(self.path()).unwrap_or_else(|_| self.path());
        let write = || {
            let before = fs::metadata(&path).or_else(|_| fs::metadata(self.builtin_path()))?;
            skep_files::replace(&path, text.as_bytes())?;
            chown(&path, Some(before.uid()), Some(before.gid()))?;
            fs::set_permissions(&path, before.permissions())
        };
        write().map_err(|source| self.failure("write", source))
    }

    fn path(&self) -> PathBuf {
        self.directory.join(TRUSTED_FILE)
    }

    fn builtin_path(&self) -> PathBuf {
        self.builtin_directory.join(TRUSTED_FILE)
    }

    fn failure(&self, action: &'static str, source: io::Error) -> NetworkError {
        NetworkError::File { action, path: self.path().display().to_string(), source }
    }
}

/// Empty if it cannot be read.
fn text_of(path: &Path) -> String {
    String::from_utf8_lossy(&fs::read(path).unwrap_or_default()).into_owned()
}

/// None if it is not a directory.
fn entries(directory: &Path) -> Vec<PathBuf> {
    fs::read_dir(directory).into_iter().flatten().flatten().map(|entry| entry.path()).collect()
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::{PermissionsExt, symlink};

    use super::*;

    const EMPTY: &str = "<zone target=\"ACCEPT\">\n  <description>All.</description>\n</zone>\n";

    fn zone_in(top: &Path) -> PermanentZone {
        let zone = PermanentZone { directory: top.join("etc"), builtin_directory: top.join("lib") };
        fs::create_dir_all(zone.directory.join("parts")).unwrap();
        fs::create_dir(&zone.builtin_directory).unwrap();
        fs::write(zone.builtin_path(), EMPTY).unwrap();
        zone
    }

    #[test]
    fn no_file_is_left_of_a_builtin_zone() {
        let top = tempfile::tempdir().unwrap();
        let zone = zone_in(top.path());
        zone.add_entry().unwrap();
        assert!(zone.has_our_entry() && !zone.is_overruled());
        zone.remove_entry(None).unwrap();
        assert_eq!(entries(&zone.directory), [zone.directory.join("parts")]);
    }

    #[test]
    fn no_entry_is_added_beside_one_of_the_operator() {
        for (file, counts) in [
            ("etc/trusted.xml", true),
            ("etc/own.xml", true),
            ("etc/parts/one.xml", true),
            ("lib/own.xml", true),
            ("etc/own.xml.old", false),
        ] {
            let top = tempfile::tempdir().unwrap();
            let zone = zone_in(top.path());
            fs::write(top.path().join(file), "<zone><interface name='sk+'/></zone>").unwrap();
            zone.add_entry().unwrap();
            assert_eq!(zone.has_our_entry(), !counts, "{file}");
        }
    }

    #[test]
    fn a_removed_entry_returns_unless_it_is_on_its_way_to_another_zone() {
        let top = tempfile::tempdir().unwrap();
        let zone = zone_in(top.path());
        zone.add_entry().unwrap();
        let whole = zone.read().unwrap();
        fs::write(zone.path(), whole.replace("  <interface name=\"sk+\"/>\n", "")).unwrap();
        zone.add_entry().unwrap();
        assert_ne!(zone.read().unwrap(), whole);
        fs::File::open(zone.path()).unwrap().set_modified(std::time::UNIX_EPOCH).unwrap();
        zone.add_entry().unwrap();
        assert_eq!(zone.read().unwrap(), whole);
    }

    #[test]
    fn an_entry_without_the_mark_is_in_the_way_too() {
        let top = tempfile::tempdir().unwrap();
        let zone = zone_in(top.path());
        fs::write(zone.path(), "<zone><interface name='sk+'/></zone>").unwrap();
        assert!(!zone.is_in_the_way());
        fs::copy(zone.path(), zone.directory.join("own.xml")).unwrap();
        assert!(zone.is_in_the_way() && !zone.has_our_entry());
        zone.remove_entry(None).unwrap();
        assert!(!zone.is_in_the_way());
    }

    #[test]
    fn the_operators_file_keeps_its_place_and_its_mode() {
        let top = tempfile::tempdir().unwrap();
        let (zone, file) = (zone_in(top.path()), top.path().join("managed.xml"));
        fs::write(&file, EMPTY).unwrap();
        fs::set_permissions(&file, fs::Permissions::from_mode(0o600)).unwrap();
        symlink(&file, zone.path()).unwrap();
        zone.add_entry().unwrap();
        assert!(fs::read_to_string(&file).unwrap().contains("sk+"));
        zone.remove_entry(None).unwrap();
        assert_eq!(fs::read_to_string(zone.path()).unwrap(), EMPTY);
        assert_eq!(fs::metadata(&file).unwrap().permissions().mode() & 0o777, 0o600);
    }

    #[test]
    fn a_damaged_file_is_not_overwritten() {
        let top = tempfile::tempdir().unwrap();
        let zone = zone_in(top.path());
        fs::write(zone.path(), "<zone>").unwrap();
        assert!(zone.add_entry().unwrap_err().to_string().contains("trusted.xml"));
        assert_eq!(fs::read_to_string(zone.path()).unwrap(), "<zone>");
    }

    #[test]
    fn our_entry_in_a_damaged_file_is_not_taken_for_removed() {
        let top = tempfile::tempdir().unwrap();
        let zone = zone_in(top.path());
        zone.add_entry().unwrap();
        fs::write(zone.path(), zone.read().unwrap().replace("</zone>", "")).unwrap();
        assert!(zone.has_our_entry());
        assert!(zone.remove_entry(None).unwrap_err().to_string().contains("trusted.xml"));
    }
}
