//! What a build uses beside its context: caches, additional contexts and SSH agents.

use std::collections::BTreeMap;
use std::os::unix::fs::FileTypeExt;
use std::path::PathBuf;

use clap::Args;
use serde_json::json;
use skep_client::{Client, Failure, Query};
use skep_model::protocol::CONTEXT_PREFIX;
use skep_terminal::output;

#[derive(Debug, Default, Args)]
pub(super) struct SourceFlags {
    /// Image whose steps are used as a cache. The new image can be used that way too.
    #[arg(long, value_name = "IMAGE")]
    pub(super) cache_from: Vec<String>,
    /// Additional build context: NAME=DIRECTORY or NAME=docker-image://IMAGE.
    #[arg(long, value_name = "NAME=SOURCE")]
    pub(super) build_context: Vec<String>,
    /// SSH agent for RUN --mount=type=ssh: default, or ID=SOCKET. Needs a daemon on this host.
    #[arg(long, value_name = "ID[=SOCKET]")]
    pub(super) ssh: Vec<String>,
}

impl SourceFlags {
    /// The call with their parameters, and the directories to send, by their names in the archive.
    pub(super) fn query(&self, client: &Client) -> Result<(Query, BTreeMap<String, PathBuf>), Failure> {
        let mut directories = BTreeMap::new();
        let mut contexts = BTreeMap::new();
        for (number, text) in self.build_context.iter().enumerate() {
            let wrong = || {
                Failure::Invalid(format!(
                    "build context {text}: write NAME=DIRECTORY or NAME=docker-image://IMAGE"
                ))
            };
            let (name, source) = text.split_once('=').ok_or_else(wrong)?;
            if source.starts_with("docker-image://") {
                contexts.insert(name, source.to_owned());
            } else {
                let place = format!("{CONTEXT_PREFIX}{number}");
                let directory = Some(PathBuf::from(source)).filter(|path| path.is_dir()).ok_or_else(wrong)?;
                directories.insert(place.clone(), directory);
                contexts.insert(name, place);
            }
        }
        directories.retain(|place, _| contexts.values().any(|used| used == place));
        let agents: BTreeMap<_, _> =
            self.ssh.iter().map(|text| agent(client, text)).collect::<Result<_, _>>()?;
        let caches: Vec<&str> = self.cache_from.iter().flat_map(|text| cache_images(text)).collect();
        let query = Query::new("/build")
            .with("cachefrom", json!(caches).to_string())
            .with("contexts", json!(contexts).to_string());
        Ok((
            if agents.is_empty() { query } else { query.with("ssh", json!(agents).to_string()) },
            directories,
        ))
    }
}

/// Reads `IMAGE,IMAGE` or `type=registry,ref=IMAGE`.
fn cache_images(text: &str) -> Vec<&str> {
    let fields = text.split(',').filter(|field| !field.is_empty());
    let images: Vec<&str> =
        fields.filter_map(|it| if text.contains('=') { it.strip_prefix("ref=") } else { Some(it) }).collect();
    if images.is_empty() {
        output::warning(&format!("WARNING: the cache '{text}' is not used: name an image"));
    }
    images
}

/// The id and the socket of an agent.
pub(super) fn agent(client: &Client, text: &str) -> Result<(String, String), Failure> {
    let wrong = |reason: &str| Failure::Invalid(format!("cannot forward the SSH agent {text}: {reason}"));
    if !client.is_local() {
        return Err(wrong("the daemon is on another host; pass the key as a secret"));
    }
    let usual = std::env::var("SSH_AUTH_SOCK").unwrap_or_default();
    let (id, path) = text.split_once('=').unwrap_or((text, &usual));
    let socket = std::fs::canonicalize(path)
        .ok()
        .filter(|it| it.metadata().is_ok_and(|it| it.file_type().is_socket()));
    let socket = socket
        .ok_or_else(|| wrong("set SSH_AUTH_SOCK or name an agent's socket, and load keys with ssh-add"))?;
    Ok((id.to_owned(), socket.display().to_string()))
}
