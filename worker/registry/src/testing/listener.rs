//! The thread of the test registry, which accepts connections and answers requests.

use std::convert::Infallible;
use std::net::TcpListener;
use std::sync::Arc;
use std::time::Instant;

use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::header::{AUTHORIZATION, CONTENT_LENGTH, CONTENT_TYPE, HeaderName, RANGE};
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use rustls_pki_types::{CertificateDer, PrivateKeyDer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsAcceptor;

use super::answer;
use super::reply::Body;
use super::server::{ReceivedRequest, Recorded, Shared};

/// The TLS certificate and key of the test registry.
#[derive(Debug)]
pub(super) struct Identity {
    /// The authority's certificate, PEM.
    pub(super) authority: String,
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
}

impl Identity {
    /// Creates a certificate for the loopback address, signed by a new authority.
    pub(super) fn new() -> Self {
        let mut parameters = rcgen::CertificateParams::new(Vec::new()).unwrap();
        parameters.is_ca = rcgen::IsCa::Ca(rcgen::BasicConstraints::Unconstrained);
        let key = rcgen::KeyPair::generate().unwrap();
        let authority = parameters.self_signed(&key).unwrap().pem();
        let issuer = rcgen::Issuer::new(parameters, key);
        let own_key = rcgen::KeyPair::generate().unwrap();
        let own = rcgen::CertificateParams::new(vec!["127.0.0.1".to_owned()]).unwrap();
        let own = own.signed_by(&own_key, &issuer).unwrap();
        Self { authority, chain: vec![own.der().clone()], key: own_key.into() }
    }

    fn acceptor(self) -> TlsAcceptor {
        let provider = Arc::new(skep_tls::crypto_provider());
        let builder = rustls::ServerConfig::builder_with_provider(provider);
        let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        TlsAcceptor::from(Arc::new(builder.with_single_cert(self.chain, self.key).unwrap()))
    }
}

/// Starts a thread that serves requests until the server is dropped. With a thread of its own, the server
/// also works in tests without a runtime.
pub(super) fn spawn(
    shared: Arc<Shared>,
    registry: TcpListener,
    storage: TcpListener,
    identity: Option<Identity>,
) {
    let acceptor = identity.map(Identity::acceptor);
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            tokio::select! {
                biased;
                () = shared.end.notified() => {}
                () = accept(&shared, registry, acceptor.clone(), false) => {}
                () = accept(&shared, storage, acceptor.clone(), true) => {}
            }
        });
    });
}

async fn accept(shared: &Arc<Shared>, listener: TcpListener, tls: Option<TlsAcceptor>, to_storage: bool) {
    listener.set_nonblocking(true).unwrap();
    let listener = tokio::net::TcpListener::from_std(listener).unwrap();
    loop {
        let Ok((stream, _)) = listener.accept().await else { continue };
        if shared.state().away_until.is_some_and(|until| until > Instant::now()) {
            continue;
        }
        let (shared, tls) = (Arc::clone(shared), tls.clone());
        tokio::spawn(async move {
            match tls {
                None => converse(&shared, stream, to_storage).await,
                Some(tls) => {
                    if let Ok(stream) = tls.accept(stream).await {
                        converse(&shared, stream, to_storage).await;
                    }
                }
            }
        });
    }
}

async fn converse(shared: &Arc<Shared>, stream: impl AsyncRead + AsyncWrite + Unpin, to_storage: bool) {
    let service = service_fn(|request| respond(shared, request, to_storage));
    tokio::select! {
        biased;
        () = shared.hang_up.notified() => {}
        // Errors are normal here: clients close connections, and so do simulated faults.
        _ = http1::Builder::new().serve_connection(TokioIo::new(stream), service) => {}
    }
}

async fn respond(
    shared: &Arc<Shared>,
    request: Request<Incoming>,
    to_storage: bool,
) -> Result<Response<Body>, Infallible> {
    let header = |name: HeaderName| Some(request.headers().get(name)?.to_str().ok()?.to_owned());
    let (authorization, range, content_type) = (header(AUTHORIZATION), header(RANGE), header(CONTENT_TYPE));
    let (method, uri) = (request.method().to_string(), request.uri().clone());
    // As Google's registries do.
    if ["POST", "PUT", "PATCH"].contains(&method.as_str()) && header(CONTENT_LENGTH).is_none() {
        return Ok(super::reply::refused(411, "", "length required").into_response(false));
    }
    let delay = shared.state().faults.delay;
    tokio::time::sleep(delay).await;
    let body = request.into_body().collect().await.map(|body| body.to_bytes()).unwrap_or_default();
    let mut state = shared.state();
    state.recorded.push(Recorded {
        method: method.clone(),
        path: uri.to_string(),
        authorization: authorization.clone(),
        range: range.clone(),
        to_storage,
    });
    let (path, query) = (uri.path().to_owned(), uri.query().unwrap_or_default().to_owned());
    let is_head = method == "HEAD";
    let request = ReceivedRequest { method, path, query, authorization, range, content_type, body };
    let answer = if to_storage { answer::storage } else { answer::registry };
    Ok(answer(&mut state, &request).into_response(is_head))
}
