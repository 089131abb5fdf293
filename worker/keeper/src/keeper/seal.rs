//! Runs the keeper from a read-only mount of its own binary. A container's command may be `/proc/self/exe`,
//! which at that moment is the keeper's binary. Root in the container could open this file for writing; on a
//! read-only mount nobody can.
#![expect(unsafe_code, reason = "execveat has no safe wrapper")]

use std::ffi::CString;
use std::fs::File;
use std::io;
use std::os::fd::{AsRawFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;

use nix::sys::statvfs::{FsFlags, statvfs};
use rustix::fs::{CWD, MemfdFlags, SealFlags, fcntl_add_seals, fcntl_get_seals, memfd_create};
use rustix::mount::{OpenTreeFlags, open_tree};

use crate::{Failure, FailureKind};

/// Marks that this was tried, so that a kernel that does not support it is not asked again and again.
pub(super) const VARIABLE: &str = "SKEP_KEEPER_SEALED";
const OWN: &str = "/proc/self/exe";

/// Restarts this program from a detached read-only mount of its binary, or else from a sealed copy in memory. If both
/// fail, it goes on for the containers that it has, and [`check`] refuses new ones.
pub(super) fn run_sealed() {
    // Also if its file system is read-only: that may be mounted writable later.
    if std::env::var_os(VARIABLE).is_none() {
        let _ = read_only_mount().and_then(restart);
        if !is_sealed() {
            let _ = sealed_copy().and_then(restart);
        }
    }
}

/// Must pass before a process is started in a container.
pub(super) fn check() -> Result<(), Failure> {
    if is_sealed() {
        return Ok(());
    }
    let message = "Skep's binary cannot be protected from containers: the kernel or a security policy lets the keeper run \
                   neither from a read-only mount nor from a copy in memory";
    Err(Failure::new(FailureKind::System, message))
}

fn is_sealed() -> bool {
    let has_seal = |binary: File| fcntl_get_seals(binary).is_ok_and(|seals| seals.contains(SealFlags::WRITE));
    statvfs(OWN).is_ok_and(|found| found.flags().contains(FsFlags::ST_RDONLY))
        || File::open(OWN).is_ok_and(has_seal)
}

fn read_only_mount() -> io::Result<OwnedFd> {
    let binary = open_tree(CWD, OWN, OpenTreeFlags::OPEN_TREE_CLONE | OpenTreeFlags::OPEN_TREE_CLOEXEC)?;
    crate::runtime::make_mount_readonly(&binary)?;
    Ok(binary)
}

/// For a binary that the kernel does not mount, such as one of another mount namespace. It costs the binary's size.
fn sealed_copy() -> io::Result<OwnedFd> {
    let mut copy = File::from(memfd_create("skep", MemfdFlags::CLOEXEC | MemfdFlags::ALLOW_SEALING)?);
    io::copy(&mut File::open(OWN)?, &mut copy)?;
    fcntl_add_seals(&copy, SealFlags::WRITE | SealFlags::GROW | SealFlags::SHRINK | SealFlags::SEAL)?;
    Ok(copy.into())
}

fn restart(binary: OwnedFd) -> io::Result<()> {
    let texts = |items: Vec<Vec<u8>>| -> Vec<CString> {
        items.into_iter().filter_map(|item| CString::new(item).ok()).collect()
    };
    let args = texts(std::env::args_os().map(|arg| arg.as_bytes().to_vec()).collect());
    let mut env: Vec<Vec<u8>> =
        std::env::vars_os().map(|(name, value)| [name.as_bytes(), b"=", value.as_bytes()].concat()).collect();
    env.push(format!("{VARIABLE}=1").into_bytes());
    let env = texts(env);
    let pointers = |texts: &[CString]| -> Vec<*const libc::c_char> {
        texts.iter().map(|text| text.as_ptr()).chain([std::ptr::null()]).collect()
    };
    let (args, env) = (pointers(&args), pointers(&env));
    // SAFETY: both lists end with a null pointer and point to texts that live during the call.
    unsafe {
        libc::execveat(
            binary.as_raw_fd(),
            c"".as_ptr(),
            args.as_ptr().cast(),
            env.as_ptr().cast(),
            libc::AT_EMPTY_PATH,
        );
    }
    Err(io::Error::last_os_error())
}
