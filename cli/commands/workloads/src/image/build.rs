//! `skep build` and `skep image build`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use clap::Args;
use skep_client::{Client, Failure, Query};
use skep_credentials::CredentialStore;
use skep_model::protocol::KEPT_CONTEXT_PREFIX;
use skep_rest::AuthConfig;
use skep_terminal::flag_values::pairs;
use skep_terminal::output;
use skep_terminal::registry_login::warn_of_skipped_login;

use super::build_flags::DockerFlags;
use super::build_sources::SourceFlags;
use super::context::Destination;
use super::progress::{Verbosity, follow};
use super::{build_input, of_stack, stack_choice};

/// Build an image from a Dockerfile, or the images of the compose file in this directory.
#[derive(Debug, Default, Args)]
pub struct Build {
    /// Name for the image. Can be repeated.
    #[arg(short, long, value_name = "NAME[:TAG]")]
    pub(super) tag: Vec<String>,
    /// Path of the Dockerfile, or - for standard input; PATH/Dockerfile by default.
    #[arg(short, long, value_name = "FILE")]
    pub(super) file: Option<PathBuf>,
    /// Set build-time variables. NAME alone takes its value from your environment.
    #[arg(long, value_name = "NAME[=VALUE]")]
    pub(super) build_arg: Vec<String>,
    /// Set the target build stage to build.
    #[arg(long, value_name = "STAGE")]
    pub(super) target: Option<String>,
    /// Set metadata for the image.
    #[arg(long, value_name = "KEY=VALUE")]
    pub(super) label: Vec<String>,
    /// Secret to expose to the build: id=NAME[,src=FILE|,env=VARIABLE].
    #[arg(long, value_name = "FIELDS")]
    pub(super) secret: Vec<String>,
    /// Do not use the build cache.
    #[arg(long)]
    pub(super) no_cache: bool,
    /// Always pull base images.
    #[arg(long)]
    pub(super) pull: bool,
    /// Network of the RUN instructions: default, none, host, or a network of this host.
    #[arg(long, value_name = "MODE")]
    pub(super) network: Option<String>,
    /// Add a custom host-to-IP mapping for the RUN instructions.
    #[arg(long, value_name = "NAME:ADDRESS")]
    pub(super) add_host: Vec<String>,
    /// Suppress the build output and print only the image's ID.
    #[arg(short, long)]
    pub(super) quiet: bool,
    #[command(flatten)]
    pub(super) usual: DockerFlags,
    #[command(flatten)]
    pub(super) sources: SourceFlags,
    /// The directory with the files that the build may copy, or - for a tar archive or a Dockerfile from standard input. Without it, the
    /// images of the compose file in this directory are built; names of its services choose some of them.
    #[arg(value_name = "PATH")]
    pub(super) path: Vec<PathBuf>,
    /// The values of the secrets' variables, for a compose file.
    #[arg(skip)]
    pub(super) secret_variables: BTreeMap<String, String>,
    /// More parameters of the call, for a deployment.
    #[arg(skip)]
    pub(super) parameters: Vec<(&'static str, String)>,
}

impl Build {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        let shown = Verbosity::with(self.quiet || self.usual.is_quiet());
        let Some(builds) = stack_choice::chosen(&self)? else {
            let id = self.show(client, shown).await?;
            return self.usual.finish(client, &id.unwrap_or_default(), &self.tag, shown).await;
        };
        for build in &builds {
            of_stack::build(client, build, Vec::new(), shown).await?;
        }
        Ok(())
    }

    /// Builds the image, prints this much of the progress, and returns the image's id.
    pub(super) async fn show(&self, client: &Client, shown: Verbosity) -> Result<Option<String>, Failure> {
        let client = client.with_build_keys(self.secrets()?, logins());
        let path = self.path.first().map_or(Path::new("."), PathBuf::as_path);
        let (query, more) = self.sources.query(&client)?;
        let query = self.with_flags(query, &client);
        let mut destination = Destination { daemon: client.host(), sends_everything: self.no_cache };
        loop {
            let (body, dockerfile, sending) =
                build_input::read(path, self.file.as_deref(), more.clone(), destination)?;
            let changes_of = sending.as_ref().and_then(|sending| sending.changes_of.as_ref());
            let remote = changes_of.map(|id| format!("{KEPT_CONTEXT_PREFIX}{id}"));
            let query = query
                .clone()
                .with("dockerfile", dockerfile)
                .with_some("keep", sending.as_ref().and_then(|sending| sending.keep_as.as_deref()))
                .with_some("remote", remote.as_deref());
            match (client.upload(query.as_str(), body).await, sending) {
                (Ok(answer), _) => return follow(answer, shown).await,
                // Most likely the daemon no longer has the rest. Any other error will come again.
                (Err(_), _) if remote.is_some() => destination.sends_everything = true,
                (Err(error), None) => return Err(error),
                // If the files could not be read, that says more than the lost request.
                (Err(error), Some(sending)) => return Err(sending.failure().await.unwrap_or(error)),
            }
        }
    }

    fn with_flags(&self, query: Query, client: &Client) -> Query {
        let mut query = query
            .with(
                "buildargs",
                json(&self.arguments_with_proxies(CredentialStore::open(None).ok(), client.host())),
            )
            .with("labels", json(&pairs(&self.label)))
            .with_some("platform", self.usual.platform.as_deref())
            .with_some("target", self.target.as_deref())
            .with_some("networkmode", self.network.as_deref())
            .with_flag("nocache", self.no_cache)
            .with_flag("pull", self.pull);
        for name in &self.tag {
            query = query.with("t", name);
        }
        for (key, value) in &self.parameters {
            query = query.with(key, value);
        }
        for host in &self.add_host {
            query = query.with("extrahosts", host);
        }
        query
    }

    /// The build arguments; one without a value keeps the Dockerfile's default.
    pub(super) fn arguments(&self) -> BTreeMap<String, Option<String>> {
        let argument = |text: &String| match text.split_once('=') {
            Some((name, value)) => (name.to_owned(), Some(value.to_owned())),
            None => (text.clone(), std::env::var(text).ok()),
        };
        self.build_arg.iter().map(argument).collect()
    }

    /// The user's own arguments win. [`logins`] warns of a file that cannot be read.
    fn arguments_with_proxies(
        &self,
        store: Option<CredentialStore>,
        daemon: &str,
    ) -> BTreeMap<String, Option<String>> {
        let mut arguments = self.arguments();
        for (name, value) in store.and_then(|store| store.proxy_variables(daemon).ok()).unwrap_or_default() {
            arguments.entry(name).or_insert(Some(value));
        }
        arguments
    }

    /// The secrets as the daemon reads them from a header; none if there are none.
    fn secrets(&self) -> Result<Option<String>, Failure> {
        let read = self
            .secret
            .iter()
            .map(|text| secret(text, &self.secret_variables))
            .collect::<Result<BTreeMap<_, _>, _>>()?;
        Ok((!read.is_empty()).then(|| STANDARD.encode(json(&read))))
    }
}

/// The user's logins as the daemon reads them from a header. Most builds need none, so an error is only a warning.
fn logins() -> Option<String> {
    let all = CredentialStore::open(None).ok()?.all(|error| warn_of_skipped_login(&error));
    let all = all
        .inspect_err(|error| output::warning(&format!("WARNING: building without logins: {error}")))
        .ok()?;
    logins_header(&all)
}

/// The value of the header for these logins, by registry.
pub(crate) fn logins_header(logins: &BTreeMap<String, AuthConfig>) -> Option<String> {
    (!logins.is_empty()).then(|| STANDARD.encode(json(logins)))
}

fn json(value: &impl serde::Serialize) -> String {
    serde_json::to_string(value).unwrap_or_default()
}

/// Reads a secret: its id, and its content in base64.
fn secret(text: &str, variables: &BTreeMap<String, String>) -> Result<(String, String), Failure> {
    let (mut id, mut source, mut variable) = (None, None, None);
    for field in text.split(',') {
        match field.split_once('=') {
            Some(("id", value)) => id = Some(value),
            Some(("src" | "source", value)) => source = Some(value),
            Some(("env", value)) => variable = Some(value),
            Some(("type", "file" | "env")) => {}
            _ => {
                return Err(Failure::Invalid(format!(
                    "--secret {text}: write id=NAME,src=FILE or id=NAME,env=VARIABLE"
                )));
            }
        }
    }
    let id = id.ok_or_else(|| Failure::Invalid(format!("--secret {text}: its id is missing: id=NAME")))?;
    let content = match (source, variable) {
        (Some(path), _) => std::fs::read(path).map_err(|error| Failure::file(Path::new(path), error))?,
        (None, variable) => {
            let name = variable.unwrap_or(id);
            let value = variables.get(name).cloned().map_or_else(|| std::env::var(name), Ok);
            value
                .map_err(|_| Failure::Invalid(format!("--secret {text}: the variable {name} is not set")))?
                .into_bytes()
        }
    };
    Ok((id.to_owned(), STANDARD.encode(content)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_proxies_for_a_daemon_become_build_arguments() {
        let directory = tempfile::tempdir().unwrap();
        let store = CredentialStore::open(Some(directory.path())).unwrap();
        let config =
            r#"{"proxies": {"default": {"httpProxy": "a", "ftpProxy": ""}, "ssh://one": {"noProxy": "b"}}}"#;
        std::fs::write(store.path(), config).unwrap();
        let build = Build { build_arg: vec!["HTTP_PROXY=own".into()], ..Build::default() };
        let arguments = |daemon| json(&build.arguments_with_proxies(Some(store.clone()), daemon));
        assert_eq!(arguments("ssh://two"), r#"{"HTTP_PROXY":"own","http_proxy":"a"}"#);
        assert_eq!(arguments("ssh://one"), r#"{"HTTP_PROXY":"own","NO_PROXY":"b","no_proxy":"b"}"#);
    }
}
