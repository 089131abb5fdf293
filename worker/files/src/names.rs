//! Lists an open directory.

use std::ffi::CString;
use std::io;
use std::os::fd::AsFd;

use rustix::fs::Dir;

/// The names in a directory that is open for reading, without `.` and `..`. They are read as they are asked for.
///
/// # Errors
/// If it cannot be read.
pub fn names(directory: impl AsFd) -> io::Result<impl Iterator<Item = io::Result<CString>>> {
    let entries = Dir::read_from(directory)?;
    Ok(entries.filter_map(|entry| match entry {
        Ok(entry) if matches!(entry.file_name().to_bytes(), b"." | b"..") => None,
        Ok(entry) => Some(Ok(entry.file_name().to_owned())),
        Err(error) => Some(Err(error.into())),
    }))
}

/// All [`names`], in the order of their bytes.
///
/// # Errors
/// If the directory cannot be read.
pub fn sorted_names(directory: impl AsFd) -> io::Result<Vec<CString>> {
    let mut all = names(directory)?.collect::<io::Result<Vec<_>>>()?;
    all.sort_unstable();
    // A name that is removed and created meanwhile can come twice.
    all.dedup();
    Ok(all)
}
