//! Which WireGuard a host may use.

/// Which WireGuard a host may use. The default is right for a daemon.
#[derive(Clone, Copy, Debug)]
pub struct WireGuardOptions {
    /// Whether to use the kernel's if there is one.
    pub(crate) prefers_kernel: bool,
    /// Whether the running program calls [`crate::run_wireguard`] and [`crate::run_dns`] when asked to. If not, our WireGuard
    /// runs in threads, and DNS has no fallback.
    pub(crate) has_program: bool,
}

impl Default for WireGuardOptions {
    fn default() -> Self {
        Self { prefers_kernel: true, has_program: true }
    }
}
