//! Removes services.

use skep_model::{Change, ObjectKey, Service, ServiceId};
use skep_store::View;

use super::resolve::find_together;
use crate::{Context, ControlError, Finding, FindingCode, Intent};

/// Removes a service. Its tasks are stopped and deleted. Of those that go together, the leader ends the dependants first.
#[derive(Clone, Debug)]
pub struct RemoveService {
    pub reference: String,
    /// Other services of its stack that go in the same transaction.
    pub with: Vec<ServiceId>,
}

impl Intent for RemoveService {
    type Outcome = ServiceId;

    fn changes(&self, view: &View, _: Context<'_>) -> Result<(Vec<Change>, ServiceId), ControlError> {
        let removals = find_together(view, &self.reference, &self.with)?.map(removal).collect();
        Ok((removals, view.find_service(&self.reference)?.id))
    }

    /// The data waits for a service of the same name.
    fn asks_for(&self, finding: &Finding) -> bool {
        finding.code == FindingCode::LeftData
    }
}

/// The change that removes a service.
pub(crate) fn removal(service: &Service) -> Change {
    Change::Remove { key: ObjectKey::Service(service.id), version: service.meta.version }
}
