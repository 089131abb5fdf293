//! Keeps our links in firewalld's permanent configuration.
//!
//! A reload or restart discards the runtime configuration, and firewalld applies its new rules long before it answers calls again.
//! Without a permanent entry, it would reject the traffic between containers for that time.

use std::fs;

use super::LINKS;
use super::firewalld::{TRUSTED, answer, call_object, exact_string};
use crate::{NetworkError, Result};

const CONFIG_OBJECT: &str = "/org/fedoraproject/FirewallD1/config";
const CONFIG: &str = "org.fedoraproject.FirewallD1.config";
const ZONE: &str = "org.fedoraproject.FirewallD1.config.zone";
const PROPERTIES: &str = "org.freedesktop.DBus.Properties";
/// The zones that come with firewalld.
const BUILTIN_ZONES: &str = "/usr/lib/firewalld/zones";
/// In the zone's description, this tells our entry from one of the operator's. Unlike our files in `/run`, it outlasts a reboot.
const MARK: &str = " (Skep has added the interface sk+.)";

/// The permanent settings of the zone `trusted`.
#[derive(Debug)]
pub(super) struct PermanentZone {
    object: String,
    description: String,
}

impl PermanentZone {
    pub(super) fn read() -> Result<Self> {
        let object = call_object(CONFIG_OBJECT, CONFIG, "getZoneByName", &[TRUSTED])?.concat();
        let description = exact_string(&answer(&object, ZONE, "getDescription", &[])?);
        Ok(Self { object, description })
    }

    pub(super) fn has_our_entry(&self) -> bool {
        self.description.contains(MARK.trim())
    }

    /// Does nothing if the operator has put the links into a zone.
    pub(super) fn add_links(&self) -> Result<()> {
        if !zone_of_links()?.is_empty() {
            return Ok(());
        }
        if !self.has_our_entry() {
            self.call("setDescription", &[&format!("{}{MARK}", self.description)])?;
        }
        self.call("addInterface", &[LINKS])
    }

    pub(super) fn remove_links(&self) -> Result<()> {
        if zone_of_links()? == TRUSTED {
            self.call("removeInterface", &[LINKS])?;
        }
        self.call("setDescription", &[self.description.replace(MARK.trim(), "").trim_end()])?;
        self.remove_needless_files()
    }

    /// firewalld copies a built-in zone to `/etc` when it is first changed, and keeps each previous version as `.old`.
    fn remove_needless_files(&self) -> Result<()> {
        let directory = call_object(&self.object, PROPERTIES, "Get", &[ZONE, "path"])?.concat();
        let read = |directory: &str| fs::read_to_string(format!("{directory}/{TRUSTED}.xml"));
        let (Ok(copy), Ok(builtin)) = (read(&directory), read(BUILTIN_ZONES)) else { return Ok(()) };
        if !copy.split_whitespace().eq(builtin.split_whitespace()) {
            return Ok(());
        }
        self.call("loadDefaults", &[])?;
        let path = format!("{directory}/{TRUSTED}.xml.old");
        fs::remove_file(&path).map_err(|source| NetworkError::File { action: "remove", path, source })
    }

    fn call(&self, method: &str, arguments: &[&str]) -> Result<()> {
        call_object(&self.object, ZONE, method, arguments).map(drop)
    }
}

/// Empty if they are in none.
fn zone_of_links() -> Result<String> {
    Ok(call_object(CONFIG_OBJECT, CONFIG, "getZoneOfInterface", &[LINKS])?.concat())
}
