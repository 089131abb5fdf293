//! Reaches a daemon on another host by TCP. Both sides show certificates, and each checks the other's.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use rustls::{ClientConfig, RootCertStore};
use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

use crate::failure::Failure;
use crate::tls_material::TlsMaterial;

/// How long the daemon may take to accept a connection.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// A daemon that listens on a port.
#[derive(Debug)]
pub(crate) struct Tls {
    host: String,
    port: u16,
    name: ServerName<'static>,
    config: Arc<ClientConfig>,
}

impl Tls {
    /// A daemon at this port. The material must be complete.
    pub(crate) fn new(host: &str, port: u16, material: &TlsMaterial) -> Result<Self, Failure> {
        let name = ServerName::try_from(host.to_owned())
            .map_err(|_| Failure::Invalid(format!("'{host}' is neither a host name nor an IP address")))?;
        let (ca, cert, key) = material.all()?;
        let failed = |what: &str| {
            let what = format!("the TLS {what} cannot be used");
            move |error: &dyn std::fmt::Display| Failure::operation(what.clone(), error)
        };
        let mut roots = RootCertStore::empty();
        for root in certificates(ca).map_err(|error| failed("CA certificate")(&error))? {
            roots.add(root).map_err(|error| failed("CA certificate")(&error))?;
        }
        let chain = certificates(cert).map_err(|error| failed("client certificate")(&error))?;
        let key =
            PrivateKeyDer::from_pem_slice(key.as_bytes()).map_err(|error| failed("client key")(&error))?;
        let config = ClientConfig::builder_with_provider(Arc::new(skep_tls::crypto_provider()))
            .with_safe_default_protocol_versions()
            .map_err(|error| failed("settings")(&error))?
            .with_root_certificates(roots)
            .with_client_auth_cert(chain, key)
            .map_err(|error| failed("client certificate")(&error))?;
        Ok(Self { host: host.to_owned(), port, name, config: Arc::new(config) })
    }

    /// Opens a connection.
    pub(crate) async fn connect(&self) -> io::Result<TlsStream<TcpStream>> {
        let connecting = async {
            let stream = TcpStream::connect((self.host.as_str(), self.port)).await?;
            stream.set_nodelay(true)?;
            TlsConnector::from(Arc::clone(&self.config)).connect(self.name.clone(), stream).await
        };
        let connected = tokio::time::timeout(CONNECT_TIMEOUT, connecting).await;
        connected.unwrap_or_else(|_| Err(io::Error::new(io::ErrorKind::TimedOut, "it does not answer")))
    }
}

/// All certificates of a PEM text.
fn certificates(text: &str) -> Result<Vec<CertificateDer<'static>>, String> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text.as_bytes()).collect();
    let found = found.map_err(|error| error.to_string())?;
    if found.is_empty() { Err("the file has no certificate in PEM format".to_owned()) } else { Ok(found) }
}
