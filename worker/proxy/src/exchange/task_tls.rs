//! TLS towards tasks. Their certificates are not checked: a task is known by its address on the swarm's own network, and
//! most programs make their certificate themselves.

use std::io;
use std::sync::{Arc, LazyLock};

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{ClientConfig, DigitallySignedStruct, Error, SignatureScheme};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

/// For HTTP/1.1 and for HTTP/2.
static CONFIGS: LazyLock<[Result<Arc<ClientConfig>, Error>; 2]> =
    LazyLock::new(|| ["http/1.1", "h2"].map(config));

/// Asks for the certificate of `host`.
pub(super) async fn connect(stream: TcpStream, host: &str, http2: bool) -> io::Result<TlsStream<TcpStream>> {
    let config = CONFIGS[usize::from(http2)].clone().map_err(io::Error::other)?;
    let name =
        ServerName::try_from(host.to_owned()).or_else(|_| stream.peer_addr().map(|task| task.ip().into()))?;
    let connected = TlsConnector::from(config).connect(name, stream).await;
    connected.map_err(|error| io::Error::other(format!("the TLS handshake failed: {error}")))
}

fn config(protocol: &str) -> Result<Arc<ClientConfig>, Error> {
    let mut config = ClientConfig::builder_with_provider(Arc::new(skep_tls::crypto_provider()))
        .with_safe_default_protocol_versions()?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(AnyCertificate))
        .with_no_client_auth();
    config.alpn_protocols = vec![protocol.into()];
    Ok(Arc::new(config))
}

/// It reads no certificate, since those of version 1, which old scripts make, would be refused.
#[derive(Debug)]
struct AnyCertificate;

impl ServerCertVerifier for AnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        skep_tls::crypto_provider().signature_verification_algorithms.supported_schemes()
    }
}
