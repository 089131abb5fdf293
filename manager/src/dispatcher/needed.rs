//! The images and volumes that services need. Nodes must not prune these.

use std::collections::BTreeSet;
use std::time::Duration;

use skep_model::{NodeId, ServiceId};
use skep_store::{Reference, View};
use skep_wire::v1;
use skep_wire::v1::dispatcher_client::DispatcherClient;
use tonic::Request;

use crate::consensus::contacts::{Contacts, NoLeader};

/// Time limit for the answer of one manager.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// The images and volumes that a node must keep.
#[derive(Clone, Debug, Default)]
pub struct Needed {
    /// References to images, as specs write them.
    pub images: Vec<String>,
    /// The ids of this node's images from registries that it may prune all the same, because the swarm does not rely on it
    /// for them.
    pub spare_images: Vec<String>,
    /// The images that have last worked with some data. A service that is deployed again after its removal gets its own back.
    pub data_images: Vec<String>,
    /// Names of volumes.
    pub volumes: Vec<String>,
    /// Those that hold a service's data on this node. The others may be leftovers that only have its name.
    pub data_volumes: Vec<String>,
}

/// The images of all specs that may run again.
pub(crate) fn images(view: &View) -> Vec<String> {
    let mut images = BTreeSet::new();
    for Reference { spec, .. } in view.references().filter(Reference::is_needed) {
        images.extend(spec.task.container.images().map(String::as_str).chain(spec.pulled_images()));
    }
    images.into_iter().map(str::to_owned).collect()
}

/// See [`Needed::data_images`].
pub(super) fn data_images(view: &View) -> Vec<String> {
    let images: BTreeSet<&String> = view.data_records().map(|record| &record.image).collect();
    images.into_iter().filter(|image| !image.is_empty()).cloned().collect()
}

/// The volumes that the specs which may run again name, and those that a service has on this node.
pub(super) fn volumes(view: &View, node: NodeId) -> Vec<String> {
    let specs = view.references().filter(Reference::is_needed);
    let named = specs.flat_map(|it| it.spec.slot_volumes(it.service.unwrap_or(ServiceId::new(0)), 1));
    let recorded =
        view.data_records().filter(|own| own.node == node && view.service_named(&own.service).is_some());
    let names = named.map(|volume| volume.name).chain(recorded.map(|own| own.name.clone()));
    // Until all managers are upgraded, the anonymous volumes of global services have no records.
    let reported =
        view.node(node).into_iter().flat_map(|node| &node.description.data).flat_map(|data| &data.volumes);
    let global = reported.filter(|volume| {
        let owner = volume.owner.as_ref().filter(|owner| owner.slot == 0 && !volume.dispensable);
        owner.is_some_and(|owner| view.service_named(&owner.service).is_some())
    });
    BTreeSet::from_iter(names.chain(global.map(|volume| volume.name.clone()))).into_iter().collect()
}

/// See [`Needed::data_volumes`].
pub(super) fn data_volumes(view: &View, node: NodeId) -> Vec<String> {
    let used = view.data_records().filter(|own| own.node == node && skep_plan::user_of(view, own).is_some());
    used.map(|own| own.name.clone()).collect()
}

/// Asks the leader.
///
/// # Errors
/// If no manager leads or answers.
pub async fn needed(contacts: &Contacts) -> Result<Needed, NoLeader> {
    let asked = contacts.ask_leader(|channel| async move {
        let mut request = Request::new(v1::NamedImagesRequest {});
        request.set_timeout(CALL_TIMEOUT);
        let answer = DispatcherClient::new(channel).named_images(request).await?.into_inner();
        let v1::NamedImagesResponse { images, spare_images, data_images, volumes, data_volumes } = answer;
        Ok(Needed { images, spare_images, data_images, volumes, data_volumes })
    });
    asked.await
}
