//! Asks the leader about the nodes' images.

use std::time::Duration;

use skep_model::{FoundImage, HeldImage, ImageDuties, NodeId, PulledImage};
use skep_wire::v1::image_directory_client::ImageDirectoryClient;
use skep_wire::{Wire, v1};
use tonic::Request;

use crate::consensus::contacts::{Contacts, NoLeader};

/// Time limit for the answer of one manager.
const CALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Reports this node's images, and the port on which it sends them. `unfit` are nodes that could not take a
/// copy. Returns what the node should do.
///
/// # Errors
/// If no manager leads or answers.
pub async fn report(
    contacts: &Contacts,
    port: u16,
    images: &[HeldImage],
    pulled: &[PulledImage],
    unfit: &[NodeId],
) -> Result<ImageDuties, NoLeader> {
    let held = v1::HeldImages {
        port: port.into(),
        images: images.iter().map(Wire::to_wire).collect(),
        pulled: pulled.iter().map(Wire::to_wire).collect(),
        unfit: unfit.iter().map(Wire::to_wire).collect(),
    };
    let asked = contacts.ask_leader(|channel| {
        let request = limited(held.clone());
        async move {
            let answer = ImageDirectoryClient::new(channel).report(request).await?;
            Ok(ImageDuties::from_wire(answer.into_inner())?)
        }
    });
    asked.await
}

/// Finds the nodes with an image, which is given by its id or canonical name. If there are none, the answer has
/// no id.
///
/// # Errors
/// If no manager leads or answers.
pub async fn find(contacts: &Contacts, image: &str) -> Result<FoundImage, NoLeader> {
    let asked = contacts.ask_leader(|channel| {
        let request = limited(v1::FindImageRequest { image: image.to_owned() });
        async move {
            let answer = ImageDirectoryClient::new(channel).find(request).await?;
            Ok(FoundImage::from_wire(answer.into_inner())?)
        }
    });
    asked.await
}

/// The same for a service's image from a registry, which is given by its name.
///
/// # Errors
/// If no manager leads or answers.
pub async fn find_pulled(contacts: &Contacts, image: &str) -> Result<FoundImage, NoLeader> {
    let asked = contacts.ask_leader(|channel| {
        let request = limited(v1::FindImageRequest { image: image.to_owned() });
        async move {
            let answer = ImageDirectoryClient::new(channel).find_pulled(request).await?;
            Ok(FoundImage::from_wire(answer.into_inner())?)
        }
    });
    asked.await
}

fn limited<T>(message: T) -> Request<T> {
    let mut request = Request::new(message);
    request.set_timeout(CALL_TIMEOUT);
    request
}
