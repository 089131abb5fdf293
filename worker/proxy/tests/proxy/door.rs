//! A proxy with its tasks. It is stopped when it is dropped.

use std::net::TcpStream;
use std::sync::Arc;

use rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};
use skep_proxy::{
    Action, Backend, Certificate, Counts, Forward, Options, Pool, Problem, Proxy, Route, Secret, Table,
};
use tempfile::TempDir;
use tokio::runtime::{Builder, Runtime};

use crate::task::{self, Tasks};
use crate::wire::{self, Message, Wire};

pub(crate) struct Door {
    pub(crate) runtime: Runtime,
    pub(crate) options: Options,
    pub(crate) proxy: Proxy,
    /// At first it has the route `a.test`, to the pool `p` with all tasks.
    pub(crate) table: Table,
    pub(crate) tasks: Tasks,
    roots: RootCertStore,
    pub(crate) directory: TempDir,
}

pub(crate) fn backend(number: u8, version: u64) -> Backend {
    Backend { address: task::address(number), port: 0, version }
}

impl Door {
    pub(crate) fn open(count: u8) -> Self {
        let (directory, tasks) = (TempDir::new().unwrap(), Tasks::start(count));
        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        // The path is too long for a socket's address.
        let path = directory.path().join("long".repeat(30));
        let mut options = Options::new(path, env!("CARGO_BIN_EXE_skep-proxy").into(), Vec::new(), "1".into());
        options.http = "127.0.0.1:0".parse().unwrap();
        (options.https, options.threads) = (options.http, Some(2));
        let action = Action::Forward(Forward { pool: "p".into(), port: tasks.port, ..Forward::default() });
        let routes = vec![Route { id: "a.test".into(), host: "a.test".into(), action, ..Route::default() }];
        let backends = (1..=count).map(|number| backend(number, 1)).collect();
        let pools = vec![Pool { name: "p".into(), backends, ..Pool::default() }];
        let table = Table { routes, pools, ..Table::default() };
        let proxy = runtime.block_on(Proxy::open(&options, &table)).unwrap();
        Self { runtime, options, proxy, table, tasks, roots: RootCertStore::empty(), directory }
    }

    pub(crate) fn reopen(&mut self, build: &str) {
        self.options.build = build.into();
        self.proxy = self.runtime.block_on(Proxy::open(&self.options, &self.table)).unwrap();
    }

    pub(crate) fn apply(&self) -> Vec<Problem> {
        self.runtime.block_on(self.proxy.apply(&self.table)).unwrap()
    }

    /// Adds and applies a route like the first one, with the URL as its id.
    pub(crate) fn route(&mut self, url: &str, change: impl FnOnce(&mut Route, &mut Forward)) -> Vec<Problem> {
        let (host, path) = url.split_at(url.find('/').unwrap_or(url.len()));
        let mut route = Route { id: url.into(), host: host.into(), path: path.into(), ..Route::default() };
        let mut forward = Forward { pool: "p".into(), port: self.tasks.port, ..Forward::default() };
        route.action = Action::Forward(Forward::default());
        change(&mut route, &mut forward);
        if let Action::Forward(own) = &mut route.action {
            *own = forward;
        }
        self.table.routes.retain(|other| other.id != url);
        self.table.routes.push(route);
        self.apply()
    }

    /// Adds and applies a certificate that `tls` trusts.
    pub(crate) fn certify(&mut self, names: &[&str]) -> Certificate {
        let names: Vec<String> = names.iter().map(|name| name.to_string()).collect();
        let key = rcgen::KeyPair::generate().unwrap();
        let mut wanted = rcgen::CertificateParams::new(names.clone()).unwrap();
        wanted
            .distinguished_name
            .push(rcgen::DnType::CommonName, format!("{} {}", names[0], self.roots.len()));
        let made = wanted.self_signed(&key).unwrap();
        self.roots.add(made.der().clone()).unwrap();
        let certificate = Certificate { names, chain: made.pem(), key: Secret(key.serialize_pem()) };
        self.table.certificates.push(certificate.clone());
        self.apply();
        certificate
    }

    pub(crate) fn connect(&self) -> Wire {
        Wire::new(wire::connect(self.proxy.http_address()))
    }

    pub(crate) fn get(&self, url: &str, fields: &str) -> Message {
        self.connect().get(url, fields)
    }

    pub(crate) fn tls(&self, name: &str) -> Wire<StreamOwned<ClientConnection, TcpStream>> {
        let config = ClientConfig::builder_with_provider(skep_tls::crypto_provider().into())
            .with_safe_default_protocol_versions()
            .unwrap()
            .with_root_certificates(self.roots.clone())
            .with_no_client_auth();
        let session = ClientConnection::new(Arc::new(config), name.to_owned().try_into().unwrap()).unwrap();
        Wire::new(StreamOwned::new(session, wire::connect(self.proxy.https_address())))
    }

    /// A WebSocket whose task sends each line back.
    pub(crate) fn socket(&self) -> Wire {
        let mut socket = self.connect();
        let response =
            socket.get("a.test/socket", "Connection: keep-alive, Upgrade\r\nUpgrade: websocket\r\n");
        assert_eq!((response.status(), response.field("upgrade")), (101, Some("websocket")));
        assert_eq!(socket.line().unwrap(), "hello\n");
        socket
    }

    pub(crate) fn counts(&self, route: &str, version: Option<u64>) -> Option<Counts> {
        let routes = self.runtime.block_on(self.proxy.stats()).unwrap().routes;
        routes.into_iter().find(|one| one.route == route && one.version == version).map(|one| one.counts)
    }

    pub(crate) fn drained(&self, number: u8, limit: std::time::Duration) -> bool {
        self.runtime.block_on(self.proxy.drained(task::address(number), limit)).unwrap()
    }
}

impl Drop for Door {
    fn drop(&mut self) {
        let _ = self.runtime.block_on(self.proxy.stop());
    }
}
