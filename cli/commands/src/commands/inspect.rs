//! `skep inspect`, for objects of any kind.

use clap::Args;
use serde_json::Value;
use skep_client::{Client, Failure, Query};
use skep_rest::ErrorCode;
use skep_terminal::output::inspected;

/// Display detailed information on objects of any kind.
#[derive(Debug, Args)]
pub(crate) struct Inspect {
    /// Format output: 'json', or a template like '{{.ID}}'.
    #[arg(short, long, value_name = "FORMAT")]
    format: Option<String>,
    /// Look only for this kind of object: container, image, service, task, node, network, volume,
    /// secret, config or stack.
    #[arg(long = "type", value_name = "KIND")]
    kind: Option<String>,
    /// Names or ids.
    #[arg(required = true)]
    names: Vec<String>,
}

/// Kinds of objects with the parts of their API paths before and after the name, in search order.
const KINDS: [(&str, &str, &str); 10] = [
    ("container", "/containers/", "/json"),
    ("service", "/services/", ""),
    ("task", "/tasks/", ""),
    ("image", "/images/", "/json"),
    ("network", "/networks/", ""),
    ("volume", "/volumes/", ""),
    ("node", "/nodes/", ""),
    ("secret", "/secrets/", ""),
    ("config", "/configs/", ""),
    ("stack", "/stacks/", ""),
];

impl Inspect {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        if let Some(kind) = self.kind.as_deref().filter(|kind| !KINDS.iter().any(|(known, ..)| known == kind))
        {
            let known: Vec<&str> = KINDS.iter().map(|(known, ..)| *known).collect();
            return Err(Failure::Invalid(format!(
                "'{kind}' is not a kind of object: use {}",
                known.join(", ")
            )));
        }
        let mut found = Vec::new();
        for name in &self.names {
            found.push(self.find(client, name).await?);
        }
        inspected(found, self.format.as_deref())
    }

    async fn find(&self, client: &Client, name: &str) -> Result<Value, Failure> {
        for (kind, before, after) in KINDS {
            if self.kind.as_deref().is_some_and(|wanted| wanted != kind) {
                continue;
            }
            match client.get(&format!("{before}{}{after}", Query::segment(name))).await {
                Err(ambiguous @ Failure::Daemon { code: ErrorCode::Ambiguous, .. }) => return Err(ambiguous),
                // Outside a swarm, only the node's own objects can be looked up; other kinds answer with an
                // error.
                Err(Failure::Daemon { status: 404 | 503 | 400, .. }) => {}
                answer => return answer,
            }
        }
        Err(Failure::Invalid(format!("No such object: {name}")))
    }
}
