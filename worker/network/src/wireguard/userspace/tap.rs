//! A network link whose frames a program reads and writes (`/dev/net/tun`).

use std::fs::{File, OpenOptions};
use std::io;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd};
use std::os::unix::fs::OpenOptionsExt;

use nix::errno::Errno;
use nix::libc;

use crate::{NetworkError, Result};

const PATH: &str = "/dev/net/tun";

/// The ioctl calls of linux/if_tun.h.
#[expect(unsafe_code, reason = "ioctls without safe wrappers")]
mod calls {
    use nix::libc;

    nix::ioctl_write_ptr_bad!(set_interface, nix::request_code_write!(b'T', 202, 4), libc::ifreq);
    nix::ioctl_write_int_bad!(set_persistent, nix::request_code_write!(b'T', 203, 4));
    nix::ioctl_write_int_bad!(set_offload, nix::request_code_write!(b'T', 208, 4));

    /// A request for an interface of this name.
    pub(super) fn request(name: &str, flags: i32) -> libc::ifreq {
        // SAFETY: the fields are numbers and arrays of numbers, for which zero is valid.
        let mut request: libc::ifreq = unsafe { std::mem::zeroed() };
        for (to, from) in request.ifr_name.iter_mut().take(libc::IFNAMSIZ - 1).zip(name.bytes()) {
            // A C character is signed on x86-64 and unsigned on arm64.
            *to = libc::c_char::from_ne_bytes([from]);
        }
        request.ifr_ifru.ifru_flags = i16::try_from(flags).unwrap_or_default();
        request
    }
}

/// The program's end of the link. The link is deleted when this is closed, unless [`Self::stay`] was called.
#[derive(Debug)]
pub(crate) struct Tap(pub(super) File);

impl Tap {
    /// Opens the link with this name in the calling thread's network namespace; creates it if there is none.
    ///
    /// # Errors
    /// When there is no `/dev/net/tun`, another program has the link open, or a link of another type has the
    /// name.
    pub(crate) fn open(name: &str) -> Result<Self> {
        let failure = |action, source| NetworkError::File { action, path: PATH.into(), source };
        let mut options = OpenOptions::new();
        options.read(true).write(true).custom_flags(libc::O_NONBLOCK);
        let file = options.open(PATH).map_err(|source| failure("open", source))?;
        let request = calls::request(name, libc::IFF_TAP | libc::IFF_NO_PI | libc::IFF_VNET_HDR);
        #[expect(unsafe_code, reason = "an ioctl without a safe wrapper")]
        // SAFETY: the descriptor is open, and the request lives as long as the call.
        let made = unsafe { calls::set_interface(file.as_raw_fd(), &raw const request) };
        made.map_err(|source| refused(name, source))?;
        Ok(Self(file))
    }

    /// Keeps the link when it is closed.
    pub(crate) fn stay(&self) -> Result<()> {
        #[expect(unsafe_code, reason = "an ioctl without a safe wrapper")]
        // SAFETY: the descriptor is open; there is no pointer.
        let kept = unsafe { calls::set_persistent(self.0.as_raw_fd(), 1) };
        kept.map(drop).map_err(|source| refused("that stays", source))
    }

    /// Lets the kernel leave checksums and the splitting of TCP to the reader. This stays with the link.
    pub(super) fn offload(&self) -> Result<()> {
        let flags = libc::TUN_F_CSUM | libc::TUN_F_TSO4 | libc::TUN_F_TSO6;
        #[expect(unsafe_code, reason = "an ioctl without a safe wrapper")]
        // SAFETY: the descriptor is open; there is no pointer.
        let set = unsafe { calls::set_offload(self.0.as_raw_fd(), flags.cast_signed()) };
        set.map(drop).map_err(|source| refused("with offloads", source))
    }

    /// Reads a frame that the kernel sends, with the header of `offload/`.
    pub(super) fn read(&self, frame: &mut [u8]) -> io::Result<usize> {
        io::Read::read(&mut &self.0, frame)
    }

    /// Hands a frame to the kernel, with that header.
    pub(super) fn write(&self, frame: &[u8]) -> io::Result<()> {
        io::Write::write(&mut &self.0, frame).map(drop)
    }
}

impl AsFd for Tap {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

fn refused(name: &str, source: Errno) -> NetworkError {
    NetworkError::Refused { action: format!("open a TAP link {name}"), source }
}
