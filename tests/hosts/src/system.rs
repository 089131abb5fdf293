//! The systems that hosts run.

use std::path::PathBuf;
use std::process::Command;

use anyhow::Result;
use skep_harness::workspace;

use crate::program::output;

/// A release of Debian for one architecture.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum System {
    Debian12,
    Debian13,
    /// With NetworkManager and SELinux, which take too long to install for the other rows.
    Debian13Selinux,
    Debian12Arm,
}

impl System {
    /// The directory with the system's disk, kernel and initrd. `tests/hosts/run` has made them.
    pub(crate) fn image(self) -> Result<PathBuf> {
        let script = workspace().join("tests/hosts/image");
        Ok(output(Command::new(script).args([self.release(), self.arch()]))?.into())
    }

    pub(crate) fn release(self) -> &'static str {
        match self {
            Self::Debian12 | Self::Debian12Arm => "12",
            Self::Debian13 => "13",
            Self::Debian13Selinux => "13-selinux",
        }
    }

    /// Debian's name of the architecture.
    pub(crate) fn arch(self) -> &'static str {
        if self == Self::Debian12Arm { "arm64" } else { "amd64" }
    }

    /// QEMU with its machine and CPU. Vector instructions and pointer authentication are slow to emulate, so
    /// the CPUs are old ones. QEMU 7.2 can put garbage into the flags at a `cmpxchg16b` (`cx16`), which the
    /// kernel's allocator would use. If an interrupt follows at once, the kernel panics with a double fault.
    pub(crate) fn emulator(self) -> [&'static str; 5] {
        match self {
            Self::Debian12Arm => ["qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a57"],
            _ => [
                "qemu-system-x86_64",
                "-machine",
                "q35,sata=off,smbus=off",
                "-cpu",
                "qemu64,+rdrand,-svm,-cx16",
            ],
        }
    }

    /// What the kernel is told on this machine. On a busy one, its test of the timer would fail.
    pub(crate) fn kernel_arguments(self) -> &'static str {
        match self {
            Self::Debian12Arm => "console=ttyAMA0",
            _ => "console=ttyS0 no_timer_check tsc=reliable",
        }
    }
}
