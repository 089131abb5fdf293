//! Service flags for image registries.

use clap::Args;
use skep_client::{Client, Failure};
use skep_model::{ImageReference, ServiceSpec};
use skep_terminal::registry_login::logged_in;

use crate::pin::Pins;

/// How registries are used for a service's image.
#[derive(Debug, Args)]
pub(crate) struct RegistryFlags {
    /// Do not query the registry to resolve image digest and supported platforms.
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", value_name = "BOOL")]
    no_resolve_image: Option<bool>,
    /// Send your registry credentials to the nodes.
    #[arg(long)]
    with_registry_auth: bool,
}

impl RegistryFlags {
    /// Replaces the image's tag with its digest, unless --no-resolve-image is given.
    pub(crate) async fn pin(
        &self,
        client: &Client,
        spec: &mut ServiceSpec,
        current: Option<&str>,
    ) -> Result<(), Failure> {
        if self.no_resolve_image != Some(true) {
            Pins::new(client).pin(spec, current).await?;
        }
        Ok(())
    }

    /// The client for creating or updating the service. It sends the registry login if --with-registry-auth
    /// is given.
    pub(crate) fn client(&self, client: &Client, image: &str) -> Result<Client, Failure> {
        match image.parse::<ImageReference>() {
            Ok(image) if self.with_registry_auth => logged_in(client, image.domain()),
            _ => Ok(client.clone()),
        }
    }
}
