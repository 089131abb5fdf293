//! The shared libraries of the running program. An image that contains the program needs them, too, unless the program
//! was linked statically.
#![expect(unsafe_code, reason = "only the C library knows what it has loaded")]

use std::ffi::{CStr, OsStr};
use std::fs;
use std::io;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// The files of the loader and of all libraries, each at the path where the loader has found it. A static program has
/// none.
pub(crate) fn loaded() -> Vec<PathBuf> {
    let mut found: Vec<PathBuf> = Vec::new();
    // SAFETY: the callback has the type that the C library expects, and gets our list, which outlives the call.
    unsafe {
        libc::dl_iterate_phdr(Some(note), (&raw mut found).cast());
    }
    found
}

/// Adds one loaded object to the list. The program itself has no name, and the kernel's own library has no path.
unsafe extern "C" fn note(
    info: *mut libc::dl_phdr_info,
    _: libc::size_t,
    found: *mut libc::c_void,
) -> libc::c_int {
    // SAFETY: the C library passes a valid object with a name that ends with a zero, or none, and the list of `loaded`.
    let (name, found) = unsafe {
        let name = (*info).dlpi_name;
        if name.is_null() {
            return 0;
        }
        (CStr::from_ptr(name), &mut *found.cast::<Vec<PathBuf>>())
    };
    let path = Path::new(OsStr::from_bytes(name.to_bytes()));
    if path.is_absolute() {
        found.push(path.to_owned());
    }
    0
}

/// Copies libraries to the same paths below `root`; returns their size in bytes. Where the host lists a library's directory
/// in its loader's settings, which the image does not have, a link beside the C library leads to it: there every
/// loader looks.
pub(crate) fn copy(libraries: &[PathBuf], root: &Path) -> io::Result<u64> {
    let inside = |path: &Path| root.join(path.strip_prefix("/").unwrap_or(path));
    let is_c = |path: &&PathBuf| path.file_name().is_some_and(|name| name.as_bytes().starts_with(b"libc."));
    let common = libraries.iter().find(is_c).and_then(|path| path.parent());
    let mut bytes = 0;
    for library in libraries {
        let place = inside(library);
        if let Some(dir) = place.parent() {
            fs::create_dir_all(dir)?;
        }
        bytes += fs::copy(library, &place)?;
        if let (Some(dir), Some(name)) = (common, library.file_name())
            && library.parent() != Some(dir)
        {
            std::os::unix::fs::symlink(library, inside(&dir.join(name)))?;
        }
    }
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;

    /// The libraries of another program, as its loader lists them.
    fn libraries_of(program: &str) -> Vec<PathBuf> {
        let listed = Command::new(program).env("LD_TRACE_LOADED_OBJECTS", "1").output().unwrap();
        let listed = String::from_utf8(listed.stdout).unwrap();
        let path = |line: &str| line.split_whitespace().find(|word| word.starts_with('/')).map(PathBuf::from);
        listed.lines().filter_map(path).collect()
    }

    #[test]
    fn a_program_runs_with_nothing_but_its_copied_libraries() {
        let root = tempfile::tempdir().unwrap();
        let libraries = libraries_of("/bin/ls");
        assert!(libraries.len() > 2, "{libraries:?}");
        assert!(copy(&libraries, root.path()).unwrap() > 1_000_000);
        fs::copy("/bin/ls", root.path().join("ls")).unwrap();
        let ran = Command::new("chroot").arg(root.path()).args(["/ls", "/"]).output().unwrap();
        assert!(String::from_utf8_lossy(&ran.stdout).contains("ls"), "{ran:?}");
    }

    #[test]
    fn this_program_lists_its_own() {
        let own = loaded();
        assert!(own.iter().all(|path| path.exists()), "{own:?}");
        assert_eq!(own.is_empty(), cfg!(target_feature = "crt-static"), "{own:?}");
    }
}
