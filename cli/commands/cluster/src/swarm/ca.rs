//! `skep swarm ca`.

use std::path::PathBuf;
use std::time::Duration;

use clap::Args;
use skep_client::{Client, Failure, Nothing, Query};
use skep_rest::Swarm;
use skep_terminal::flag_values::some_time;
use skep_terminal::{output, progress};

/// Display and rotate the root CA.
#[derive(Debug, Args)]
pub struct Ca {
    /// Replace the root CA with a new one, or with --ca-cert. Giving the current root cancels a rotation.
    #[arg(long)]
    rotate: bool,
    /// Certificate of the new root CA: a PEM file.
    #[arg(long, value_name = "FILE", requires = "ca_key")]
    ca_cert: Option<PathBuf>,
    /// Private key of the new root CA: a PEM file (PKCS#8).
    #[arg(long, value_name = "FILE", requires = "ca_cert")]
    ca_key: Option<PathBuf>,
    /// Validity of node certificates [default: 2160h].
    #[arg(long, value_name = "DURATION", value_parser = some_time)]
    cert_expiry: Option<Duration>,
    /// Not supported: Skep signs node certificates itself.
    #[arg(long, value_name = "SPEC")]
    external_ca: Vec<String>,
    /// Do not wait until the root CA is replaced.
    #[arg(short, long)]
    detach: bool,
    /// Suppress progress output.
    #[arg(short, long)]
    quiet: bool,
}

impl Ca {
    pub(crate) async fn run(self, client: &Client) -> Result<(), Failure> {
        refuse_external(&self.external_ca)?;
        if !self.rotate {
            self.nothing_to_rotate()?;
            return print_root(client).await;
        }
        self.rotate(client).await?;
        if self.detach {
            return Ok(());
        }
        progress::root_rotated(client, self.quiet).await?;
        if self.quiet { Ok(()) } else { print_root(client).await }
    }

    /// Refuses flags that only have an effect with --rotate.
    fn nothing_to_rotate(&self) -> Result<(), Failure> {
        let given = [("--ca-cert", self.ca_cert.is_some()), ("--cert-expiry", self.cert_expiry.is_some())];
        match given.into_iter().find(|(_, given)| *given) {
            Some((flag, _)) => {
                Err(Failure::Invalid(format!("{flag} requires --rotate: without it the root is only shown")))
            }
            None => Ok(()),
        }
    }

    async fn rotate(&self, client: &Client) -> Result<(), Failure> {
        let swarm = client.get::<Swarm>("/swarm").await?.cluster;
        let mut spec = swarm.spec;
        let settings = &mut spec.ca_config;
        settings.force_rotate = Some(settings.force_rotate.unwrap_or_default() + 1);
        if let Some(expiry) = self.cert_expiry {
            settings.node_cert_expiry = Some(u64::try_from(expiry.as_nanos()).unwrap_or(u64::MAX));
        }
        if let (Some(certificate), Some(key)) = (&self.ca_cert, &self.ca_key) {
            (settings.signing_certificate, settings.signing_key) = (read(certificate)?, read(key)?);
        }
        let query = Query::new("/swarm/update").with("version", swarm.version.index.to_string());
        let _: Nothing = client.post(query.as_str(), &spec).await?;
        Ok(())
    }
}

/// Refuses `--external-ca` and explains the alternative.
pub(crate) fn refuse_external(given: &[String]) -> Result<(), Failure> {
    if given.is_empty() {
        return Ok(());
    }
    Err(Failure::Invalid(
        "--external-ca is not supported: Skep signs node certificates itself. Have your CA sign a CA certificate \
         for the swarm and pass it with its key: skep swarm ca --rotate --ca-cert FILE --ca-key FILE"
            .into(),
    ))
}

fn read(path: &PathBuf) -> Result<String, Failure> {
    let failed = |source| Failure::File { path: path.display().to_string(), source };
    std::fs::read_to_string(path).map_err(failed)
}

async fn print_root(client: &Client) -> Result<(), Failure> {
    let swarm = client.get::<Swarm>("/swarm").await?.cluster;
    output::line(swarm.tls_info.trust_root.trim())
}
