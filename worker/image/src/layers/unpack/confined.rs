//! The separate process that unpacks a layer.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use nix::sched::{CloneFlags, unshare};
use rustix::thread::{CapabilitySet, CapabilitySets, set_capabilities, set_no_new_privs};
use skep_archive::UnpackOptions;

use super::{FILES_ARGUMENT, OUTLINE_ARGUMENT, UnpackFailure};
use crate::layers::extract;

/// Runs the process that unpacks a layer. `arguments` are those after `unpack`. The layer is read from stdin,
/// and the result is written to stdout. Must be called before any thread is started.
///
/// # Errors
/// When the arguments are wrong, the process cannot be confined, or stdout is closed. A bad layer is not an
/// error here: it is reported on stdout.
pub fn unpack_main(arguments: &[String]) -> Result<(), String> {
    let (root, kind) = request(arguments)?;
    // Both are opened before the process confines itself to the layer.
    let directory = extract::open_directory(&root).map_err(|error| error.to_string())?;
    let create =
        |path: PathBuf| File::create(&path).map_err(|error| format!("create {}: {error}", path.display()));
    let outline = match kind {
        UnpackKind::Layer(outline) => Some(create(outline)?),
        UnpackKind::Files => None,
    };
    confine(&root)?;
    let archive = io::stdin().lock();
    let text = match outline {
        None => {
            let options = UnpackOptions { is_sole_writer: true, ..UnpackOptions::default() };
            let unpacked = extract::unpack_archive(&directory, archive, options);
            serde_json::to_vec(&unpacked.map_err(UnpackFailure::from))
        }
        Some(outline) => {
            serde_json::to_vec(&extract::extract(&directory, archive, outline).map_err(UnpackFailure::from))
        }
    };
    let text = text.map_err(|error| format!("cannot report the result: {error}"))?;
    let mut stdout = io::stdout().lock();
    stdout
        .write_all(&text)
        .and_then(|()| stdout.flush())
        .map_err(|error| format!("cannot report the result: {error}"))
}

/// What is unpacked.
enum UnpackKind {
    /// A layer, and the file for its outline.
    Layer(PathBuf),
    /// An archive that is no layer.
    Files,
}

/// The directory to unpack into, and what comes.
fn request(arguments: &[String]) -> Result<(PathBuf, UnpackKind), String> {
    match arguments {
        [flag, root, files] if flag == "--root" && files == FILES_ARGUMENT => {
            Ok((root.into(), UnpackKind::Files))
        }
        [flag, root, other, outline] if flag == "--root" && other == OUTLINE_ARGUMENT => {
            Ok((root.into(), UnpackKind::Layer(outline.into())))
        }
        _ => {
            Err("only the daemon starts this command, as: unpack --root DIRECTORY --outline FILE".to_owned())
        }
    }
}

/// Gives up all rights that unpacking does not need.
fn confine(root: &Path) -> Result<(), String> {
    fn failed_to<E: std::fmt::Display>(what: &'static str) -> impl FnOnce(E) -> String {
        move |error| format!("{what}: {error}")
    }
    nix::sys::prctl::set_pdeathsig(nix::sys::signal::Signal::SIGKILL)
        .map_err(failed_to("ask to end with the daemon"))?;
    let apart = CloneFlags::CLONE_NEWNET | CloneFlags::CLONE_NEWNS | CloneFlags::CLONE_NEWIPC;
    unshare(apart).map_err(failed_to("leave the network"))?;
    rustix::process::chroot(root).map_err(failed_to("enter the layer"))?;
    rustix::process::chdir("/").map_err(failed_to("enter the layer"))?;
    set_no_new_privs(true).map_err(failed_to("give up privileges"))?;
    // Needed for owners, modes, devices, file capabilities, and (SYS_ADMIN) overlayfs's attributes.
    let needed = CapabilitySet::CHOWN
        | CapabilitySet::DAC_OVERRIDE
        | CapabilitySet::FOWNER
        | CapabilitySet::FSETID
        | CapabilitySet::MKNOD
        | CapabilitySet::SETFCAP
        | CapabilitySet::SYS_ADMIN;
    let sets = CapabilitySets { effective: needed, permitted: needed, inheritable: CapabilitySet::empty() };
    set_capabilities(None, sets).map_err(failed_to("give up capabilities"))
}
