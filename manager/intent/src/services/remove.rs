//! Removes a service.

use skep_model::{Change, ObjectKey, Service, ServiceId};
use skep_store::View;

use crate::{Context, ControlError, Intent};

/// Removes a service. Its tasks are stopped and deleted.
#[derive(Clone, Debug)]
pub struct RemoveService {
    pub reference: String,
}

impl Intent for RemoveService {
    type Outcome = ServiceId;

    fn changes(&self, view: &View, _: Context<'_>) -> Result<(Vec<Change>, ServiceId), ControlError> {
        let service = view.find_service(&self.reference)?;
        Ok((vec![removal(service)], service.id))
    }
}

/// The change that removes a service.
pub(crate) fn removal(service: &Service) -> Change {
    Change::Remove { key: ObjectKey::Service(service.id), version: service.meta.version }
}
