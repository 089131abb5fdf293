//! Which WireGuard a host may use.

/// Which WireGuard a host may use. The default is right for a daemon.
#[derive(Clone, Copy, Debug)]
pub struct WireGuardOptions {
    /// Whether to use the kernel's if there is one.
    pub(crate) prefers_kernel: bool,
    /// Whether the running program calls [`crate::run_wireguard`] when asked to. If not, ours runs in threads.
    pub(crate) has_program: bool,
}

impl Default for WireGuardOptions {
    fn default() -> Self {
        Self { prefers_kernel: true, has_program: true }
    }
}
