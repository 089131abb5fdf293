//! The flag `--docker` of `skep context create` and `update`, with Docker's keys.

use std::path::{Path, PathBuf};

use clap::Args;
use skep_client::contexts::Context;
use skep_client::{Failure, TlsMaterial};

/// Where a context's daemon is.
#[derive(Debug, Args)]
pub(super) struct EndpointFlag {
    /// The daemon: host=ADDRESS, where the address is like that of --host. For tcp:// also ca=FILE, cert=FILE and
    /// key=FILE, whose contents are copied.
    #[arg(long = "docker", value_name = "KEY=VALUE", value_delimiter = ',')]
    endpoint: Vec<String>,
}

impl EndpointFlag {
    /// Whether the flag is given.
    pub(super) fn is_given(&self) -> bool {
        !self.endpoint.is_empty()
    }

    /// Sets the context's daemon. What it had before is gone, as in Docker.
    pub(super) fn apply(&self, context: &mut Context) -> Result<(), Failure> {
        let (mut host, mut ca, mut cert, mut key) = (None, None, None, None);
        for pair in &self.endpoint {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            match name.trim() {
                "host" => host = Some(value.to_owned()),
                "ca" => ca = Some(path(value)),
                "cert" => cert = Some(path(value)),
                "key" => key = Some(path(value)),
                "skip-tls-verify" if value == "false" => {}
                "skip-tls-verify" => {
                    return Err(Failure::Invalid(
                        "--docker: Skep always verifies daemons: leave skip-tls-verify out".into(),
                    ));
                }
                other => {
                    return Err(Failure::Invalid(format!(
                        "--docker: '{other}' is not a key: use host, ca, cert and key, as in host=ssh://user@host"
                    )));
                }
            }
        }
        context.host = host.filter(|host| !host.is_empty()).ok_or_else(|| {
            Failure::Invalid("--docker: the address is missing: add host=ADDRESS".to_owned())
        })?;
        context.forget_swarm();
        context.tls = TlsMaterial::of_files(ca.as_deref(), cert.as_deref(), key.as_deref())?;
        context.check()
    }
}

/// The path of a file. The shell does not replace a `~` that stands after an equals sign.
fn path(value: &str) -> PathBuf {
    match (value.strip_prefix("~/"), std::env::var_os("HOME")) {
        (Some(rest), Some(home)) => Path::new(&home).join(rest),
        _ => value.into(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn host(words: &[&str]) -> Result<String, Failure> {
        let flag = EndpointFlag { endpoint: words.iter().map(ToString::to_string).collect() };
        let mut context = Context::default();
        flag.apply(&mut context).map(|()| context.host)
    }

    #[test]
    fn the_keys_are_those_of_docker() {
        assert_eq!(host(&["host=ssh://ann@node1", "skip-tls-verify=false"]).unwrap(), "ssh://ann@node1");
        for (words, reported) in [
            (&["ca=/no/file"][..], "add host=ADDRESS"),
            (&["host=node1"], "'node1' is not a valid daemon address"),
            (&["host=tcp://node1:2376"], "needs certificates"),
            (&["host=tcp://node1:2376", "ca=/no/file"], "/no/file"),
            (&["host=unix:///a", "skip-tls-verify=true"], "always verifies"),
            (&["hots=unix:///a"], "'hots' is not a key"),
        ] {
            let failure = host(words).unwrap_err().to_string();
            assert!(failure.contains(reported), "{failure}");
        }
    }
}
