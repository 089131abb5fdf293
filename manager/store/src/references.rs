//! Says what is still referenced. Secrets, configs, networks, images and volumes are all kept, refused or pruned by it.

use skep_model::{ReleaseState, Service, ServiceId, ServiceSpec};

use crate::reads::View;

/// Why a spec is still there, strongest reason first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Hold {
    /// It is the spec of a service, which may be stopped.
    Current,
    /// Tasks that should run have it, because an update has not replaced them yet.
    Running,
    /// An update that is under way returns to it if it fails.
    Fallback,
    /// A rollback returns to it.
    Previous,
    /// It is part of a stack's history.
    Kept,
    /// Only tasks that have ended or are stopping have it.
    Ended,
}

/// A spec that the swarm still has, with everything that it names.
#[derive(Clone, Copy, Debug)]
pub struct Reference<'a> {
    /// Why it is there.
    pub hold: Hold,
    /// The service that it belongs to; none in a deployment of a stack, whose specs have names in place of ids.
    pub service: Option<ServiceId>,
    pub spec: &'a ServiceSpec,
}

impl Reference<'_> {
    /// Whether a user is refused who wants to remove what it names.
    pub fn is_in_use(&self) -> bool {
        self.hold <= Hold::Running
    }

    /// Whether pruning spares what it names, because it may run again.
    pub fn is_needed(&self) -> bool {
        self.hold <= Hold::Kept
    }
}

impl View {
    /// All specs that the swarm still has; those of services come first.
    pub fn references(&self) -> impl Iterator<Item = Reference<'_>> {
        let current = self.services().map(|own| Reference {
            hold: Hold::Current,
            service: Some(own.id),
            spec: &own.spec,
        });
        let previous = self.services().filter_map(|own| {
            let is_updated = own.update.as_ref().is_some_and(|update| update.state.is_running());
            let hold = if is_updated { Hold::Fallback } else { Hold::Previous };
            Some(Reference { hold, service: Some(own.id), spec: own.previous_spec.as_ref()? })
        });
        let still_served = self.services().filter_map(|own| {
            Some(Reference { hold: Hold::Fallback, service: Some(own.id), spec: own.spec_before()? })
        });
        let of_tasks = self.releases().filter_map(|release| {
            let (id, version) = (release.service, release.spec_version);
            let hold = match self.owner(id) {
                Some(service) if (service.id, service.spec_version) == (id, version) => return None,
                Some(service)
                    if !service.is_between_runs()
                        && !service.is_finished()
                        && self.wanted_versions(id).any(|wanted| wanted.0 == version) =>
                {
                    Hold::Running
                }
                Some(service)
                    if service.id == id
                        && service.may_stand_in(version)
                        && may_run_proven_release(service) =>
                {
                    Hold::Fallback
                }
                _ if self.is_recorded(id, version) => Hold::Kept,
                _ => Hold::Ended,
            };
            Some(Reference { hold, service: Some(id), spec: &release.spec })
        });
        let of_stacks = self.stacks().flat_map(|stack| &stack.spec.services);
        current.chain(of_tasks).chain(still_served).chain(previous).chain(of_stacks.map(|spec| Reference {
            hold: Hold::Kept,
            service: None,
            spec,
        }))
    }
}

fn may_run_proven_release(service: &Service) -> bool {
    let is_waiting = service.releases.wanted.state == ReleaseState::Waiting;
    is_waiting || service.has_open_update() || service.awaited_steps().is_some()
}
