//! `skep context inspect`.

use clap::Args;
use serde_json::{Value, json};
use skep_client::Failure;
use skep_client::contexts::{Context, Contexts, DEFAULT, DaemonSelection};
use skep_terminal::output::inspected;

/// Display detailed information on one or more contexts.
#[derive(Debug, Args)]
pub(crate) struct Inspect {
    /// Format output: 'json', or a template like '{{.Endpoints.docker.Host}}'.
    #[arg(short, long, value_name = "FORMAT")]
    format: Option<String>,
    /// Names of contexts [default: the current one].
    #[arg(value_name = "CONTEXT")]
    names: Vec<String>,
}

impl Inspect {
    pub(crate) fn run(self, choice: &DaemonSelection) -> Result<(), Failure> {
        let contexts = Contexts::read()?;
        let current = [choice.name(&contexts).to_owned()];
        let names = if self.names.is_empty() { current.as_slice() } else { &self.names };
        let found = names.iter().map(|name| match name.as_str() {
            DEFAULT => Ok(object(DEFAULT, &Context::of_environment(choice.host.clone()), "<IN MEMORY>")),
            name => Ok(object(name, contexts.get(name)?, &contexts.path().display().to_string())),
        });
        inspected(found.collect::<Result<_, Failure>>()?, self.format.as_deref())
    }
}

/// Docker's object for a context. It shows which certificates there are, but not what is in them.
fn object(name: &str, context: &Context, path: &str) -> Value {
    let tls = &context.tls;
    let files = [("ca.pem", &tls.ca), ("cert.pem", &tls.cert), ("key.pem", &tls.key)];
    let files: Vec<&str> = files.iter().filter(|(_, text)| text.is_some()).map(|(name, _)| *name).collect();
    let metadata = match context.description.as_str() {
        description if !description.is_empty() && name != DEFAULT => json!({ "Description": description }),
        _ => json!({}),
    };
    json!({
        "Name": name,
        "Metadata": metadata,
        "Endpoints": { "docker": { "Host": context.host, "SkipTLSVerify": false } },
        "TLSMaterial": if files.is_empty() { json!({}) } else { json!({ "docker": files }) },
        "Storage": { "MetadataPath": path, "TLSPath": path },
    })
}
