//! `skep port`.

use clap::Args;
use skep_client::{Client, Failure, Query};

use crate::output;

/// List the published ports of a container, or those of one port.
#[derive(Debug, Args)]
pub(crate) struct Port {
    /// Its name or id.
    container: String,
    /// A port of the container, like 80 or 53/udp.
    #[arg(value_name = "PORT[/udp]")]
    port: Option<String>,
}

impl Port {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let path = format!("/containers/{}/json", Query::segment(&self.container));
        let container: skep_rest::ContainerInspect = client.get(&path).await?;
        let ports = container.network_settings.get("Ports").and_then(serde_json::Value::as_object);
        let wanted = self
            .port
            .as_ref()
            .map(|port| if port.contains('/') { port.clone() } else { format!("{port}/tcp") });
        let mut found = false;
        for (target, places) in ports.into_iter().flatten() {
            if wanted.as_ref().is_some_and(|wanted| wanted != target) {
                continue;
            }
            for place in places.as_array().into_iter().flatten() {
                let text = |key: &str| place.get(key).and_then(serde_json::Value::as_str).unwrap_or_default();
                let address = if text("HostIp").contains(':') {
                    format!("[{}]", text("HostIp"))
                } else {
                    text("HostIp").to_owned()
                };
                let place = format!("{address}:{}", text("HostPort"));
                output::line(if wanted.is_some() { place } else { format!("{target} -> {place}") })?;
                found = true;
            }
        }
        match wanted {
            Some(port) if !found => {
                Err(Failure::Invalid(format!("No public port '{port}' published for {}", self.container)))
            }
            _ => Ok(()),
        }
    }
}
