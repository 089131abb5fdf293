//! Removes services.

use std::collections::BTreeMap;

use skep_model::{Change, ObjectKey, Service, ServiceId};
use skep_store::View;

use crate::{Context, ControlError, Intent};

/// Removes a service. Its tasks are stopped and deleted.
#[derive(Clone, Debug)]
pub struct RemoveService {
    pub reference: String,
    /// Other services of its stack that go in the same transaction.
    pub with: Vec<ServiceId>,
}

impl Intent for RemoveService {
    type Outcome = ServiceId;

    fn changes(&self, view: &View, _: Context<'_>) -> Result<(Vec<Change>, ServiceId), ControlError> {
        let service = view.find_service(&self.reference)?;
        let mut removals = BTreeMap::from([(service.id, removal(service))]);
        for id in &self.with {
            // The caller may have no right to know of another stack.
            let Some(other) = view.service(*id).filter(|other| other.spec.stack() == service.spec.stack())
            else {
                let name = &service.spec.name;
                return Err(ControlError::NotFound(format!("service {id} not found in the stack of {name}")));
            };
            removals.insert(*id, removal(other));
        }
        Ok((removals.into_values().collect(), service.id))
    }
}

/// The change that removes a service.
pub(crate) fn removal(service: &Service) -> Change {
    Change::Remove { key: ObjectKey::Service(service.id), version: service.meta.version }
}
