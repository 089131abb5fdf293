//! The names of objects, as the daemon knows them at the moment.

use std::ffi::OsStr;
use std::time::Duration;

use clap_complete::engine::{CompletionCandidate, ValueCompleter};
use serde_json::Value;
use skep_client::contexts::{Contexts, DEFAULT, DaemonSelection};
use skep_client::{Client, TlsFlags};

use super::quote::is_plain;

/// How long the daemon may take to answer. The user waits for it with a finger on the Tab key.
const PATIENCE: Duration = Duration::from_secs(1);

/// A kind of objects with names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ObjectKind {
    Config,
    Container,
    Context,
    Image,
    Network,
    Node,
    /// A service with an equals sign, for `service scale`.
    Scaled,
    Secret,
    Service,
    Stack,
    Volume,
}

impl ObjectKind {
    /// The API call that lists the objects, where its answer has the list, and where each object has its names.
    fn source(self) -> Option<(&'static str, &'static str, &'static str)> {
        Some(match self {
            Self::Config => ("/configs", "", "/Spec/Name"),
            Self::Container => ("/containers/json?all=1", "", "/Names"),
            Self::Context => return None,
            Self::Image => ("/images/json", "", "/RepoTags"),
            Self::Network => ("/networks", "", "/Name"),
            Self::Node => ("/nodes", "", "/Description/Hostname"),
            Self::Scaled | Self::Service => ("/services", "", "/Spec/Name"),
            Self::Secret => ("/secrets", "", "/Spec/Name"),
            Self::Stack => ("/stacks", "", "/Name"),
            Self::Volume => ("/volumes", "/Volumes", "/Name"),
        })
    }
}

/// Asks one daemon for names.
#[derive(Clone, Debug)]
pub(super) struct Names {
    /// There is none if the command line names no valid daemon.
    client: Option<Client>,
}

impl Names {
    /// Asks the daemon that the command line is for.
    pub(super) fn of_line(words: &[String]) -> Self {
        let choice = DaemonSelection::new(value(words, "-H", "--host"), value(words, "-c", "--context"));
        Self { client: choice.client(&TlsFlags::default(), false).ok().map(Client::without_questions) }
    }

    pub(super) fn of(&self, kinds: &'static [ObjectKind]) -> NameCompleter {
        NameCompleter { names: self.clone(), kinds }
    }
}

/// What a global flag says. Global flags stand before the command.
fn value(words: &[String], short: &str, long: &str) -> Option<String> {
    let mut flags = words.iter().skip(1).peekable();
    while let Some(word) = flags.next_if(|word| word.starts_with('-')) {
        let (name, value) =
            word.split_once('=').map_or((word.as_str(), None), |(name, value)| (name, Some(value)));
        let takes_value = !matches!(name, "-D" | "--debug" | "--tlsverify");
        let value =
            value.map(str::to_owned).or_else(|| if takes_value { flags.next().cloned() } else { None });
        if name == short || name == long {
            return value;
        }
    }
    None
}

/// Completes an argument that names an object of these kinds.
pub(super) struct NameCompleter {
    names: Names,
    kinds: &'static [ObjectKind],
}

impl ValueCompleter for NameCompleter {
    fn complete(&self, current: &OsStr) -> Vec<CompletionCandidate> {
        let mut found = match (self.kinds, &self.names.client) {
            ([ObjectKind::Context], _) => contexts(),
            (kinds, Some(client)) => asked(client, kinds),
            _ => Vec::new(),
        };
        found.sort();
        found.dedup();
        let current = current.to_string_lossy();
        found.retain(|name| name.starts_with(&*current));
        found.into_iter().map(CompletionCandidate::new).collect()
    }

    fn complete_at(&self, index: usize, current: &OsStr) -> Vec<CompletionCandidate> {
        // `exec CONTAINER COMMAND` is one argument for clap, and only its first word is a name.
        if index == 0 { self.complete(current) } else { Vec::new() }
    }
}

fn contexts() -> Vec<String> {
    let contexts = Contexts::read().unwrap_or_default();
    contexts.all().keys().cloned().chain([DEFAULT.to_owned()]).collect()
}

fn asked(client: &Client, kinds: &[ObjectKind]) -> Vec<String> {
    let Ok(runtime) = tokio::runtime::Builder::new_current_thread().enable_all().build() else {
        return Vec::new();
    };
    let all = futures::future::join_all(kinds.iter().map(|kind| names(client, *kind)));
    let found = runtime.block_on(async { tokio::time::timeout(PATIENCE, all).await.unwrap_or_default() });
    found.into_iter().flatten().collect()
}

/// The names of all objects of a kind. Nothing if the daemon does not tell.
async fn names(client: &Client, kind: ObjectKind) -> Vec<String> {
    let Some((path, list, name)) = kind.source() else { return Vec::new() };
    let answer: Value = client.get(path).await.unwrap_or_default();
    let names = read(&answer, list, name);
    if kind == ObjectKind::Scaled { names.into_iter().map(|name| name + "=").collect() } else { names }
}

fn read(answer: &Value, list: &str, name: &str) -> Vec<String> {
    let objects = answer.pointer(list).and_then(Value::as_array).into_iter().flatten();
    let names = objects.filter_map(|object| object.pointer(name)).flat_map(|names| match names {
        Value::Array(names) => names.iter().filter_map(Value::as_str).collect(),
        one => Vec::from_iter(one.as_str()),
    });
    let named = names.map(|name| name.trim_start_matches('/'));
    // Other hosts choose some of these names. This also leaves out `<none>:<none>`.
    let named = named.filter(|name| name.chars().all(is_plain));
    named.map(str::to_owned).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_daemon_is_the_one_of_the_line() {
        let words = |line: &str| line.split(' ').map(str::to_owned).collect::<Vec<_>>();
        let host = |line: &str| value(&words(line), "-H", "--host");
        assert_eq!(host("skep -D --tlscert x -H unix:///a service rm ").as_deref(), Some("unix:///a"));
        assert_eq!(host("skep --host=unix:///a ls").as_deref(), Some("unix:///a"));
        assert_eq!(host("skep run -H x"), None);
    }

    #[test]
    fn names_are_found_in_the_daemons_answers() {
        let containers = json!([{ "Names": ["/web", "/other"] }, { "Names": null }]);
        assert_eq!(read(&containers, "", "/Names"), ["web", "other"]);
        let images = json!([{ "RepoTags": ["a:1", "<none>:<none>"] }]);
        assert_eq!(read(&images, "", "/RepoTags"), ["a:1"]);
        assert_eq!(read(&json!({ "Volumes": [{ "Name": "data" }] }), "/Volumes", "/Name"), ["data"]);
        let chosen = json!([{ "Name": "w;touch${IFS}ran" }, { "Name": "a\nb" }, { "Name": "w.lan" }]);
        assert_eq!(read(&chosen, "", "/Name"), ["w.lan"]);
        assert!(read(&Value::Null, "", "/Name").is_empty());
    }
}
