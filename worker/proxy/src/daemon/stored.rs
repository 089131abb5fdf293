//! The last table on disk, for a start without managers.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use serde::{Deserialize, Serialize};

use crate::{Error, Table};

const NAME: &str = "table.json";
const UNREADABLE: &str = "table.json.unreadable";
/// To be raised when an earlier release must not serve the table, because it would miss a guard.
const FORMAT: u32 = 1;

#[derive(Serialize, Deserialize)]
struct StoredTable<T> {
    format: u32,
    table: T,
}

pub(super) fn load(directory: &Path) -> Result<Option<Table>, Error> {
    let path = directory.join(NAME);
    let unreadable = |reason: String| Error::UnreadableTable { path: path.clone(), reason };
    let text = match fs::read(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        other => other.map_err(|error| unreadable(error.to_string()))?,
    };
    let StoredTable::<serde::de::IgnoredAny> { format, .. } =
        serde_json::from_slice(&text).map_err(|error| unreadable(error.to_string()))?;
    if format > FORMAT {
        return Err(unreadable(format!("a later release wrote them, in format {format}")));
    }
    let stored: StoredTable<Table> =
        serde_json::from_slice(&text).map_err(|error| unreadable(error.to_string()))?;
    Ok(Some(stored.table))
}

/// Keeps a file that cannot be read from being overwritten.
pub(super) fn set_aside_if_unreadable(directory: &Path) {
    if let Err(error) = load(directory) {
        tracing::warn!(%error, "the file is kept as {UNREADABLE}");
        let _ = fs::rename(directory.join(NAME), directory.join(UNREADABLE));
    }
}

/// If the disk has no room, an older table with other routes is removed: it may lack a password. That usually makes the room.
pub(super) fn store(directory: &Path, table: &Table) -> Result<(), Error> {
    let write = || -> io::Result<()> {
        skep_files::replace_private(
            &directory.join(NAME),
            &serde_json::to_vec(&StoredTable { format: FORMAT, table })?,
        )
    };
    let mut written = write();
    if written.is_err() && load(directory).ok().flatten().is_some_and(|old| !admits_the_same(&old, table)) {
        remove(directory)?;
        written = skep_files::sync_directory(directory).and_then(|()| write());
    }
    written.map_err(Error::io(format!("storing the routes in {}", directory.display())))
}

fn admits_the_same(old: &Table, new: &Table) -> bool {
    old.routes == new.routes
        && old.trusted_proxies == new.trusted_proxies
        && old.proxy_protocol_from == new.proxy_protocol_from
}

pub(super) fn remove(directory: &Path) -> Result<(), Error> {
    let _ = fs::remove_file(skep_files::temporary_path(&directory.join(NAME)));
    match fs::remove_file(directory.join(NAME)) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
        other => other.map_err(Error::io(format!("removing the routes from {}", directory.display()))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Pool, Route};

    #[test]
    fn a_table_that_cannot_be_replaced_stays_only_if_it_lacks_no_guard() {
        let directory = tempfile::tempdir().unwrap();
        let open = Table { routes: vec![Route::default()], ..Table::default() };
        store(directory.path(), &open).unwrap();
        fs::create_dir(skep_files::temporary_path(&directory.path().join(NAME))).unwrap();
        store(directory.path(), &Table { pools: vec![Pool::default()], ..open.clone() }).unwrap_err();
        assert_eq!(load(directory.path()).unwrap(), Some(open.clone()));
        let guarded = Table { routes: vec![Route { internal: true, ..Route::default() }], ..open };
        store(directory.path(), &guarded).unwrap_err();
        assert_eq!(load(directory.path()).unwrap(), None);
    }
}
