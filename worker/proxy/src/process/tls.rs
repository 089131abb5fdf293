//! The settings of TLS, and the choice of a certificate.

use std::cell::RefCell;
use std::io;
use std::sync::{Arc, OnceLock};

use rustls::ServerConfig;
use rustls::crypto::ring::{Ticketer, cipher_suite};
use rustls::server::{ClientHello, NoServerSessionStorage, ResolvesServerCert};
use rustls::sign::CertifiedKey;
pub(super) use tokio_rustls::TlsAcceptor as Acceptor;

use crate::routing::Routing;

thread_local! {
    /// The settings are shared by all threads, so the thread's table has to be found this way.
    static ROUTING: RefCell<Option<Arc<Routing>>> = const { RefCell::new(None) };
}

/// All threads get the same settings, so that each can read the others' session tickets.
pub(super) fn acceptor() -> io::Result<Acceptor> {
    static CONFIG: OnceLock<Result<Arc<ServerConfig>, rustls::Error>> = OnceLock::new();
    CONFIG.get_or_init(config).clone().map(Acceptor::from).map_err(io::Error::other)
}

pub(super) fn serve_certificates_of(routing: &Arc<Routing>) {
    ROUTING.set(Some(Arc::clone(routing)));
}

fn config() -> Result<Arc<ServerConfig>, rustls::Error> {
    let mut provider = skep_tls::server_provider();
    // Browsers ask for these first; they take the least time.
    let fastest = [
        cipher_suite::TLS13_AES_128_GCM_SHA256,
        cipher_suite::TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,
        cipher_suite::TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256,
    ];
    provider.cipher_suites.sort_by_key(|suite| !fastest.contains(suite));
    let mut config = ServerConfig::builder_with_provider(Arc::new(provider))
        .with_safe_default_protocol_versions()?
        .with_no_client_auth()
        .with_cert_resolver(Arc::new(ByName));
    config.ignore_client_order = true;
    config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec(), b"http/1.0".to_vec()];
    config.ticketer = Ticketer::new()?;
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 1;
    Ok(Arc::new(config))
}

/// A name without a certificate ends the handshake with an alert. So does no name, unless the swarm has a load balancer:
/// those often send none, and check no certificate.
#[derive(Debug)]
struct ByName;

impl ResolvesServerCert for ByName {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        ROUTING.with_borrow(|routing| {
            let routing = routing.as_ref()?;
            hello
                .server_name()
                .map_or(routing.default_certificate.as_ref(), |name| routing.certificate(name))
                .cloned()
        })
    }
}
