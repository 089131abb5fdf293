//! Visits everything below a directory, depth first.

use std::ffi::CString;
use std::io;

use rustix::fs::{AtFlags, Dir, DirEntry, FileType, statat};

use crate::Cursor;

/// A walk through a tree. The files of a directory come before its subdirectories.
#[derive(Debug)]
pub struct Walk {
    cursor: Cursor,
    /// The entries of the current directory that are not read yet.
    unread: Option<Dir>,
    /// For each directory from the top to the current one: its name, and the subdirectories that are still to visit.
    levels: Vec<(CString, Vec<CString>)>,
}

/// What a walk has come to.
#[derive(Debug, PartialEq, Eq)]
pub enum WalkEvent {
    /// Anything but a directory, with its name in the current directory.
    File(CString),
    /// The subdirectory with this name is now the current directory.
    Entered(CString),
    /// The subdirectory with this name is done, and its parent is the current directory again.
    Left(CString),
}

impl Walk {
    /// Starts in the cursor's directory.
    ///
    /// # Errors
    /// If it cannot be read.
    pub fn new(cursor: Cursor) -> io::Result<Self> {
        Ok(Self { unread: Some(Dir::read_from(&cursor)?), cursor, levels: vec![Default::default()] })
    }

    /// The current directory.
    pub fn here(&self) -> &Cursor {
        &self.cursor
    }

    /// Leaves out the contents of the directory that was just entered.
    pub fn skip(&mut self) {
        self.unread = None;
    }

    /// The next step; none at the end. Directories that vanish meanwhile are left out.
    ///
    /// # Errors
    /// If a directory cannot be read. Further calls go on with the rest, as far as it can be reached.
    pub fn step(&mut self) -> io::Result<Option<WalkEvent>> {
        if let Some(name) = self.next_file()? {
            return Ok(Some(WalkEvent::File(name)));
        }
        while let Some(name) = self.levels.last_mut().and_then(|(_, waiting)| waiting.pop()) {
            match self.cursor.enter(&name) {
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                entered => entered?,
            }
            self.levels.push((name.clone(), Vec::new()));
            self.unread = Some(Dir::read_from(&self.cursor)?);
            return Ok(Some(WalkEvent::Entered(name)));
        }
        let Some((name, _)) = self.levels.pop().filter(|_| !self.levels.is_empty()) else { return Ok(None) };
        self.cursor.leave().inspect_err(|_| self.levels.clear())?;
        Ok(Some(WalkEvent::Left(name)))
    }

    /// Reads on to the next file, and notes the subdirectories on the way.
    fn next_file(&mut self) -> io::Result<Option<CString>> {
        while let Some(entry) = self.unread.as_mut().and_then(Dir::read) {
            let entry = entry.inspect_err(|_| self.unread = None)?;
            let name = entry.file_name();
            if name == c"." || name == c".." {
                continue;
            }
            if !self.is_directory(&entry) {
                return Ok(Some(name.to_owned()));
            }
            if let Some((_, waiting)) = self.levels.last_mut() {
                waiting.push(name.to_owned());
            }
        }
        self.unread = None;
        Ok(None)
    }

    fn is_directory(&self, entry: &DirEntry) -> bool {
        match entry.file_type() {
            // Some file systems do not store the type in the directory.
            FileType::Unknown => statat(&self.cursor, entry.file_name(), AtFlags::SYMLINK_NOFOLLOW)
                .is_ok_and(|found| FileType::from_raw_mode(found.st_mode) == FileType::Directory),
            kind => kind == FileType::Directory,
        }
    }
}
