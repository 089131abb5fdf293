//! Encrypted networks on this node: its keys, and which WireGuard uses them.

use std::path::Path;
use std::sync::Arc;
use std::time::Instant;

use skep_model::TunnelKey;
use tokio::sync::watch;

use super::kernel::Kernel;
use super::keys::Keys;
use super::userspace::Process;
use super::{SealPlan, TunnelReport, Underlay, WireGuardOptions};
use crate::kernel::netlink::NetlinkSocket;
use crate::{DescriptorStore, Result};

/// The encryption for this node's encrypted networks. Dropping this leaves it working.
#[derive(Debug)]
pub(crate) struct Seal {
    store: Arc<dyn DescriptorStore>,
    keys: Keys,
    /// Publishes the present key, for the code that tells managers.
    key: watch::Sender<TunnelKey>,
    /// The plan in use, and the index of its link.
    plan: Option<(SealPlan, u32)>,
    process: Process,
    /// False once the kernel's WireGuard has turned out to be missing or unusable.
    may_use_kernel: bool,
    /// Whether this or a previous daemon may have set up the kernel's WireGuard.
    may_be_in_kernel: bool,
    /// It is set up as soon as it is wanted, and used unless `awaited` is set.
    kernel: Option<Kernel>,
    /// A new key that managers must know before the kernel takes over from the process. The process dates its
    /// handshakes 27 s later than the kernel does, so with the same key the kernel's would count as replays.
    awaited: Option<TunnelKey>,
}

impl Seal {
    /// Opens it with the keys that a previous daemon left in the directory, or with a new one.
    pub(crate) fn open(
        directory: &Path,
        store: Arc<dyn DescriptorStore>,
        options: WireGuardOptions,
    ) -> Result<Self> {
        let keys = Keys::open(directory)?;
        Ok(Self {
            store,
            key: watch::Sender::new(keys.present()),
            keys,
            plan: None,
            process: Process::new(directory, options)?,
            may_use_kernel: options.prefers_kernel,
            may_be_in_kernel: true,
            kernel: None,
            awaited: None,
        })
    }

    /// The present key; the receiver also gets every later one.
    pub(crate) fn key(&self) -> watch::Receiver<TunnelKey> {
        self.key.subscribe()
    }

    /// Chooses the WireGuard for the next [`Self::follow`]. Returns the namespace of the kernel's, if it is that one.
    /// `has_tap` says whether the link of the process exists.
    pub(crate) fn choose(
        &mut self,
        socket: &mut NetlinkSocket,
        plan: Option<&SealPlan>,
        has_tap: bool,
    ) -> Result<Option<&mut Underlay>> {
        let (Some(plan), true) = (plan, self.may_use_kernel) else {
            (self.kernel, self.awaited) = (None, None);
            return Ok(None);
        };
        if self.kernel.is_none() {
            let unusable = |error| tracing::warn!(%error, "cannot use the kernel's WireGuard; using our own");
            self.may_be_in_kernel = true;
            self.kernel = Kernel::open(&self.store, socket).map_err(unusable).ok().flatten();
            self.may_use_kernel = self.kernel.is_some();
            if self.may_use_kernel && has_tap {
                self.new_key(plan.known_key).inspect_err(|_| self.kernel = None)?;
                self.awaited = Some(self.keys.present());
            }
        }
        self.awaited.take_if(|key| plan.known_key == Some(*key));
        Ok(self.kernel.as_mut().filter(|_| self.awaited.is_none()).map(|kernel| &mut kernel.underlay))
    }

    /// Exchanges packets according to the plan, through the link with this index. Without either, stops.
    ///
    /// # Errors
    /// When the link or the port cannot be opened.
    pub(crate) fn follow(&mut self, plan: Option<SealPlan>, link: Option<u32>) -> Result<()> {
        let Some(wanted) = plan.zip(link) else { return self.stop() };
        self.plan = Some(wanted);
        self.follow_again()
    }

    fn follow_again(&mut self) -> Result<()> {
        if self.plan.is_some() && self.kernel.is_none() {
            self.leave_kernel()?;
        }
        let Some((plan, link)) = &self.plan else { return Ok(()) };
        // Only one of the two can have the port.
        if let Some(kernel) = self.kernel.as_mut().filter(|_| self.awaited.is_none()) {
            self.process.stop();
            return kernel.follow(plan, self.keys.known(plan.known_key));
        }
        self.process.follow(plan, *link, self.keys.all().filter(|key| Some(key.public) != self.awaited))
    }

    /// Stops exchanging packets and forgets all sessions, also those of a previous daemon.
    pub(crate) fn stop(&mut self) -> Result<()> {
        (self.plan, self.kernel, self.awaited) = (None, None, None);
        self.process.stop();
        self.leave_kernel()
    }

    fn leave_kernel(&mut self) -> Result<()> {
        if self.may_be_in_kernel {
            Kernel::remove(&*self.store)?;
            self.may_be_in_kernel = false;
        }
        Ok(())
    }

    /// Whether packets are exchanged.
    pub(crate) fn is_used(&self) -> bool {
        self.plan.is_some()
    }

    /// Whether the process is needed, and has ended.
    pub(crate) fn is_broken(&self) -> bool {
        self.is_used() && !self.is_in_kernel() && !self.process.works()
    }

    fn is_in_kernel(&self) -> bool {
        self.kernel.is_some() && self.awaited.is_none()
    }

    /// Creates a new key. The previous one stays in use until the other nodes know the new one.
    pub(crate) fn rotate(&mut self) -> Result<()> {
        self.new_key(self.plan.as_ref().and_then(|(plan, _)| plan.known_key))?;
        self.awaited = self.awaited.map(|_| self.keys.present());
        self.follow_again()
    }

    fn new_key(&mut self, known: Option<TunnelKey>) -> Result<()> {
        self.keys.rotate(known)?;
        self.key.send_replace(self.keys.present());
        tracing::info!(key = ?self.keys.present(), "created a new key for encrypted networks");
        Ok(())
    }

    /// When [`Self::tend`] should be called, if that is sooner than usual.
    pub(crate) fn due(&self) -> Option<Instant> {
        self.kernel.as_ref()?.due()
    }

    /// Periodic work: deletes the previous key when it is no longer needed, and creates a new one when the present one
    /// is old. Not so for the kernel, which has one key at a time: it would lose each node whose daemon is down.
    pub(crate) fn tend(&mut self) -> Result<()> {
        let Some((plan, _)) = self.plan.as_ref().filter(|_| self.awaited.is_none()) else { return Ok(()) };
        let known = plan.known_key;
        let is_former_unused = match &mut self.kernel {
            Some(kernel) => kernel.tend(plan).map(|()| known == Some(self.keys.present()))?,
            None => self.process.trim() || self.keys.former_is_over(known),
        };
        if self.keys.former().is_some() && is_former_unused {
            self.keys.forget_former()?;
            self.follow_again()?;
        }
        let is_due = self.kernel.is_none() && self.keys.is_old(known) && self.keys.former().is_none();
        if is_due { self.rotate() } else { Ok(()) }
    }

    /// The present state, including these faults.
    pub(crate) fn report(&mut self, faults: Vec<String>) -> TunnelReport {
        let report = match (&self.plan, &mut self.kernel) {
            (None, _) => TunnelReport::default(),
            (Some((plan, _)), Some(kernel)) if self.awaited.is_none() => {
                kernel.report(plan, self.keys.present())
            }
            (Some(_), _) => self.process.report(),
        };
        TunnelReport { faults, ..report }
    }
}
