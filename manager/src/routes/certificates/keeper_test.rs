//! Tests the keeper on simulated time, with a fake of the ACME servers and of DNS.

use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::{Mutex, MutexGuard};
use skep_identity::web;
use skep_macros::boxed_async;
use skep_model::{
    AcmeOrder, ChallengeRecord, Change, Cluster, ClusterId, ClusterSpec, Content, ContentSpec,
    ContentVersion, DnsProvider, FileTarget, Meta, NodeId, Route, Secret, SecretId, SecretReference, Service,
    ServiceId, Timestamp, Transaction,
};
use skep_runtime::{Env, Random, SteeredClock, Task};
use skep_store::StoreWriter;
use skep_store::testing::DirectProposer;

use super::{Acme, AcmeAccount, AcmeError, Challenge, RenewalWindow, keep_certificates};
use crate::objects_test::{cluster, service};
use crate::routes::table::Table;
use crate::routes::{Proxies, route_state};

const HOST: &str = "shop.example.com";
const FIRST: &str = "https://first/dir";
const SECOND: &str = "https://second/dir";
const STAGING: &str = "https://staging/dir";
const HOUR: u64 = 3_600;
const DAY: u64 = 24 * HOUR;

#[derive(Default)]
struct Outside {
    /// The calls that were made, also those that failed.
    calls: Vec<String>,
    /// Calls that begin like this fail like that.
    failing: Option<(&'static str, AcmeError)>,
    /// The accounts up to this number are deactivated.
    deactivated: usize,
    /// How long a validation takes.
    delay: Duration,
    /// Each bundle, who has made it, and when.
    issued: Vec<(Content, String, Timestamp)>,
    records: Vec<ChallengeRecord>,
    /// An address that names have beside their right one.
    stale: Option<IpAddr>,
}

#[derive(Clone)]
struct Fake {
    env: Env,
    root: String,
    outside: Arc<Mutex<Outside>>,
    /// The server and the number of an open account.
    account: (String, usize),
}

impl Fake {
    /// Returns the call's number, from 1.
    fn call(&self, call: String) -> Result<usize, AcmeError> {
        let mut outside = self.outside.lock();
        let failure = outside.failing.clone().filter(|(start, _)| call.starts_with(start));
        outside.calls.push(call);
        if (1..=outside.deactivated).contains(&self.account.1) {
            return Err(AcmeError::NoAccount("deactivated".into()));
        }
        failure.map_or(Ok(outside.calls.len()), |(_, error)| Err(error))
    }

    fn issue(&self, name: &str, issuer: &str) -> String {
        let bundle = web::issue(ClusterId::new(1), &self.root, name, self.env.now()).unwrap();
        self.outside.lock().issued.push((Content(bundle.trim_end().into()), issuer.into(), self.env.now()));
        bundle
    }
}

#[boxed_async]
impl Acme for Fake {
    async fn register(&self, spec: &ClusterSpec) -> Result<Content, AcmeError> {
        Ok(Content(self.call(format!("register {}", spec.acme_server()))?.to_string().into()))
    }

    async fn open(&self, spec: &ClusterSpec, account: &Content) -> Result<Box<dyn AcmeAccount>, AcmeError> {
        self.call("open".into())?;
        let account = (spec.acme_server().to_owned(), String::from_utf8_lossy(&account.0).parse().unwrap());
        Ok(Box::new(Self { account, ..self.clone() }))
    }

    async fn look_up(&self, _: &str) -> Vec<IpAddr> {
        self.outside.lock().stale.into_iter().chain([[192, 0, 2, 1].into()]).collect()
    }

    async fn follow_aliases(&self, _: &DnsProvider, name: &str) -> Result<String, AcmeError> {
        Ok(name.to_owned())
    }

    async fn publish(
        &self,
        _: &ClusterSpec,
        _: &DnsProvider,
        record: &ChallengeRecord,
    ) -> Result<(), AcmeError> {
        self.outside.lock().records.push(record.clone());
        self.call("publish".into()).map(drop)
    }

    async fn withdraw(
        &self,
        _: &ClusterSpec,
        _: &DnsProvider,
        record: &ChallengeRecord,
    ) -> Result<(), AcmeError> {
        self.call("withdraw".into())?;
        self.outside.lock().records.retain(|other| other != record);
        Ok(())
    }
}

#[boxed_async]
impl AcmeAccount for Fake {
    async fn update_contact(&self) -> Result<(), AcmeError> {
        self.call("contact".into()).map(drop)
    }

    async fn order(&self, name: &str, replaces: Option<&Content>) -> Result<String, AcmeError> {
        Ok(self.call(format!("order {name}{}", if replaces.is_some() { " again" } else { "" }))?.to_string())
    }

    async fn challenge(&self, order: &str, by_dns: bool) -> Result<Option<Challenge>, AcmeError> {
        Ok(Some(Challenge { token: if by_dns { "" } else { order }.into(), answer: order.into() }))
    }

    async fn complete(&self, name: &str, _: &AcmeOrder) -> Result<String, AcmeError> {
        let delay = self.outside.lock().delay;
        self.env.sleep(delay).await;
        // The first key of a bundle counts, so that of the order does not.
        self.call("complete".into()).map(|_| self.issue(name, &self.account.0))
    }

    async fn renewal_window(&self, _: &Content) -> Result<Option<RenewalWindow>, AcmeError> {
        Ok(None)
    }
}

struct Swarm {
    fake: Fake,
    writer: StoreWriter,
    proxies: Arc<Proxies>,
    leader: Option<Task<()>>,
}

impl Swarm {
    async fn new() -> Self {
        let env =
            Env::new(Arc::new(SteeredClock::starting_at(Timestamp::from_nanos(1 << 60))), Random::seeded(1));
        let root = web::new_root(ClusterId::new(1), "", env.now()).unwrap();
        let fake = Fake { env: env.clone(), root, outside: Arc::default(), account: Default::default() };
        let content = Content(fake.issue("*.example.com", "own").into());
        let versions = vec![ContentVersion { number: 1, content, ..ContentVersion::default() }];
        let spec = ContentSpec { name: "own".into(), ..ContentSpec::default() };
        let secret =
            Secret { id: SecretId::new(1), meta: Meta::default(), spec, versions, purged: Vec::new() };
        let spec = ClusterSpec { acme_directory: FIRST.into(), ..ClusterSpec::default() };
        let cluster = Cluster { spec, ..cluster() };
        let mut swarm =
            Self { fake, writer: DirectProposer::writer(env), proxies: Arc::default(), leader: None };
        for object in [cluster.into(), secret.into(), service(1, &[], 0).into()] {
            swarm.write(Change::Create(object)).await;
        }
        swarm.elect();
        swarm
    }

    fn elect(&mut self) {
        let (fake, writer, proxies) = (self.fake.clone(), self.writer.clone(), Arc::clone(&self.proxies));
        let keeping = async move { keep_certificates(&fake.env, &writer, &proxies, &fake).await };
        self.leader = Some(self.fake.env.spawn("certificates", keeping));
    }

    async fn write(&self, change: Change) {
        self.writer.write(Transaction { changes: vec![change] }).await.unwrap();
        self.proxies.refresh(&self.writer.view());
    }

    async fn set(&self, change: impl FnOnce(&mut ClusterSpec)) {
        let mut cluster = Cluster::clone(self.writer.view().cluster().unwrap());
        change(&mut cluster.spec);
        self.write(Change::Update(cluster.into())).await;
    }

    /// The first `own` hosts bring their certificate.
    async fn route(&self, hosts: &[&str], own: usize) {
        let secret = SecretReference {
            id: Some(SecretId::new(1)),
            name: "own".into(),
            version: 1,
            file: FileTarget::default(),
        };
        let route = |(at, host): (usize, &&str)| Route {
            certificate: (at < own).then(|| secret.clone()),
            ..Route::at(host).unwrap()
        };
        let mut service = Service::clone(self.writer.view().service(ServiceId::new(1)).unwrap());
        Arc::make_mut(&mut service.spec).routes = hosts.iter().enumerate().map(route).collect();
        service.spec_version += 1;
        self.write(Change::Update(service.into())).await;
    }

    async fn pass(&self, seconds: u64) {
        self.fake.env.sleep(Duration::from_secs(seconds)).await;
    }

    fn outside(&self) -> MutexGuard<'_, Outside> {
        self.fake.outside.lock()
    }

    fn count(&self, start: &str) -> usize {
        self.outside().calls.iter().filter(|call| call.starts_with(start)).count()
    }

    /// Who has made the valid certificate that proxies get for a host.
    fn served(&self, host: &str) -> String {
        self.proxies.refresh(&self.writer.view());
        let update = self.proxies.table.get().update_of(NodeId::new(1), &Table::default());
        let own = update.routes.iter().filter(|it| it.route.host == host).map(|it| &it.certificate);
        let mut all = own.chain(update.certificates.iter().filter(|it| it.name == host).map(|it| &it.bundle));
        let Some(bundle) = all.find(|it| !it.0.is_empty()) else { return "nobody".into() };
        let known = self.outside().issued.iter().find(|it| bundle.0.starts_with(&it.0.0)).cloned();
        let Some((_, issuer, at)) = known else { return "swarm".into() };
        assert!(self.fake.env.now().since(at).as_secs() < 90 * DAY, "it has expired");
        issuer
    }

    fn findings(&self) -> String {
        let view = self.writer.view();
        let (service, route) = view.routes().next().unwrap();
        let findings = route_state(&view, service, route, None, self.fake.env.now()).findings;
        findings.iter().map(|it| format!("{}: {}\n", it.failed, it.cause)).collect()
    }
}

fn outage() -> AcmeError {
    AcmeError::Unavailable("503".into())
}

fn provider(domains: &[&str]) -> Vec<DnsProvider> {
    vec![DnsProvider { domains: domains.iter().map(ToString::to_string).collect(), ..DnsProvider::default() }]
}

#[tokio::test(start_paused = true)]
async fn no_order_of_changes_leaves_a_name_without_a_trusted_certificate() {
    let random = Random::seeded(1);
    // Every sequence of four changes, from both beginnings. The authority is well, down or refusing at each, by lot.
    for number in 0..2 * 5_usize.pow(4) {
        let (swarm, mut own) = (Swarm::new().await, number % 2);
        swarm.route(&[HOST], own).await;
        swarm.pass(1).await;
        for step in 0..4 {
            let failure = [None, Some(outage()), Some(AcmeError::Refused("no".into()))]
                [(random.id() % 3) as usize]
                .clone();
            swarm.outside().failing = failure.map(|error| ("", error));
            match number / 2 / 5_usize.pow(step) % 5 {
                server @ ..3 => {
                    swarm.set(|it| it.acme_directory = [FIRST, SECOND, STAGING][server].into()).await
                }
                3 => swarm.set(|it| it.acme_email = format!("{step}@example.com")).await,
                _ => {
                    own = 1 - own;
                    swarm.route(&[HOST], own).await;
                }
            }
            for seconds in [30, 0] {
                let served = swarm.served(HOST);
                assert!(
                    [FIRST, SECOND, "own"].contains(&served.as_str()),
                    "run {number}, step {step}: {served}"
                );
                swarm.pass(seconds).await;
            }
        }
        swarm.outside().failing = None;
        swarm.set(|it| (it.acme_directory, it.acme_email) = (FIRST.into(), "last@example.com".into())).await;
        swarm.route(&[HOST], 0).await;
        swarm.pass(1).await;
        assert!([FIRST, SECOND].contains(&swarm.served(HOST).as_str()), "run {number}");
        assert_eq!(swarm.outside().issued.len(), 2, "run {number} has needed one order");
    }
}

#[tokio::test(start_paused = true)]
async fn a_staging_server_certifies_only_new_names_and_the_way_back_keeps_the_account() {
    let swarm = Swarm::new().await;
    let both = ["new.example.com", HOST];
    swarm.route(&[HOST], 0).await;
    swarm.pass(1).await;
    swarm.set(|it| it.acme_directory = STAGING.into()).await;
    swarm.route(&both, 0).await;
    swarm.pass(1).await;
    assert!(swarm.findings().contains("clients do not trust"), "{}", swarm.findings());
    swarm.route(&[HOST, both[0]], 0).await;
    swarm.pass(62 * DAY).await;
    assert_eq!(both.map(|host| swarm.served(host)), [STAGING, FIRST]);
    assert!(swarm.findings().contains("--acme-directory names a staging server"), "{}", swarm.findings());
    swarm.set(|it| it.acme_directory = FIRST.into()).await;
    swarm.pass(1).await;
    assert_eq!(both.map(|host| swarm.served(host)), [FIRST, FIRST]);
    assert_eq!(["register https://first", "order shop.example.com again"].map(|it| swarm.count(it)), [1, 1]);
    swarm.set(|it| it.acme_directory = SECOND.into()).await;
    for (days, issuer) in [(59, FIRST), (2, SECOND)] {
        swarm.pass(days * DAY).await;
        assert_eq!(swarm.served(HOST), issuer);
    }
}

#[tokio::test(start_paused = true)]
async fn a_limit_of_the_account_is_met_once_and_one_of_a_name_stops_no_other() {
    let names: Vec<String> = (0..20).map(|number| format!("n{number}.example.com")).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    for (call, for_all, waiting) in [("register", true, 20), ("order", true, 20), ("order n0.", false, 1)] {
        let mut swarm = Swarm::new().await;
        let limit =
            AcmeError::Limited { reason: "too many".into(), wait: Duration::from_secs(HOUR), for_all };
        swarm.outside().failing = Some((call, limit));
        swarm.route(&names, 0).await;
        for round in [1, 2] {
            swarm.pass(HOUR - 10).await;
            assert_eq!(swarm.count(call), round, "{call}");
            assert_eq!(names.iter().filter(|name| swarm.served(name) == "nobody").count(), waiting);
            swarm.elect();
        }
        swarm.outside().failing = None;
        swarm.pass(30).await;
        assert!(names.iter().all(|name| swarm.served(name) == FIRST));
    }
}

#[tokio::test(start_paused = true)]
async fn an_account_gets_a_new_contact_and_is_replaced_once_when_it_is_deactivated() {
    let swarm = Swarm::new().await;
    swarm.route(&[HOST], 0).await;
    swarm.pass(1).await;
    swarm.outside().failing = Some(("contact", AcmeError::Refused("invalid contact".into())));
    swarm.set(|it| it.acme_email = "wrong@example.com".into()).await;
    swarm.pass(1).await;
    assert!(swarm.findings().contains("invalid contact"), "{}", swarm.findings());
    swarm.outside().failing = None;
    swarm.set(|it| it.acme_email = "ops@example.com".into()).await;
    swarm.pass(2 * HOUR).await;
    assert_eq!((swarm.count("register"), swarm.count("contact")), (1, 2));
    assert!(!swarm.findings().contains("contact"), "{}", swarm.findings());
    swarm.outside().deactivated = 1;
    let hosts = ["a.example.com", "b.example.com", "c.example.com"];
    swarm.route(&hosts, 0).await;
    swarm.pass(10).await;
    assert_eq!(
        (hosts.map(|host| swarm.served(host)), swarm.count("register")),
        ([FIRST; 3].map(String::from), 2)
    );
}

#[tokio::test(start_paused = true)]
async fn names_share_a_wildcard_and_keep_a_certificate_on_the_way_there_and_back() {
    let swarm = Swarm::new().await;
    swarm.route(&[HOST], 1).await;
    swarm.pass(1).await;
    swarm.outside().failing = Some(("publish", outage()));
    swarm.set(|it| it.acme_dns = provider(&["*.example.com"])).await;
    // A stack's own wildcard does not stand in for the name of another.
    let hosts = ["*.example.com", HOST, "b.example.com"];
    swarm.route(&hosts[..1], 1).await;
    swarm.route(&hosts[..2], 2).await;
    swarm.pass(1).await;
    swarm.route(&hosts, 1).await;
    swarm.pass(1).await;
    assert_eq!(hosts.map(|host| swarm.served(host)), ["own", "own", "nobody"]);
    swarm.outside().failing = None;
    swarm.pass(10).await;
    assert_eq!(hosts.map(|host| swarm.served(host)), ["own", FIRST, FIRST]);
    assert_eq!(
        (swarm.count("order"), swarm.count("order *.example.com"), swarm.outside().records.len()),
        (1, 1, 0)
    );
    swarm.outside().failing = Some(("", outage()));
    swarm.set(|it| it.acme_dns.clear()).await;
    swarm.pass(HOUR).await;
    assert_eq!(hosts.map(|host| swarm.served(host)), ["own", FIRST, FIRST]);
}

#[tokio::test(start_paused = true)]
async fn the_next_leader_removes_the_txt_record_of_a_route_that_is_gone() {
    let mut swarm = Swarm::new().await;
    swarm.set(|it| it.acme_dns = provider(&["example.com"])).await;
    swarm.outside().failing = Some(("complete", outage()));
    swarm.route(&["*.example.com", "example.com"], 0).await;
    swarm.pass(1).await;
    assert_eq!(
        swarm.outside().records.iter().filter(|it| it.name == "_acme-challenge.example.com").count(),
        2
    );
    swarm.leader = None;
    swarm.route(&[], 0).await;
    swarm.outside().failing = Some(("withdraw", outage()));
    swarm.elect();
    swarm.pass(1).await;
    assert_eq!(swarm.count("withdraw"), 2);
    swarm.outside().failing = None;
    swarm.pass(600).await;
    assert_eq!((swarm.outside().records.len(), swarm.writer.view().certificates().count()), (0, 0));
}

#[tokio::test(start_paused = true)]
async fn a_reserved_name_is_signed_by_the_swarm_until_it_has_an_acme_server_of_its_own() {
    let swarm = Swarm::new().await;
    swarm.set(|it| it.acme_directory.clear()).await;
    swarm.route(&["nas.home.arpa"], 0).await;
    swarm.pass(1).await;
    assert_eq!((swarm.served("nas.home.arpa").as_str(), swarm.count("")), ("swarm", 0));
    swarm.set(|it| it.acme_directory = FIRST.into()).await;
    swarm.pass(1).await;
    assert_eq!(swarm.served("nas.home.arpa"), FIRST);
}

#[tokio::test(start_paused = true)]
async fn a_routes_own_certificate_is_kept_although_slow_orders_are_under_way() {
    let swarm = Swarm::new().await;
    let names: Vec<String> = (0..20).map(|number| format!("n{number}.example.com")).collect();
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    swarm.outside().delay = Duration::from_secs(60);
    swarm.set(|it| it.acme_directory = STAGING.into()).await;
    for own in [0, 20, 0] {
        swarm.route(&names, own).await;
        swarm.pass(1).await;
    }
    for _ in 0..2 {
        assert!(names.iter().all(|name| swarm.served(name) == "own"));
        swarm.pass(600).await;
    }
}

#[tokio::test(start_paused = true)]
async fn any_change_of_a_names_addresses_brings_an_order_but_at_most_four_an_hour() {
    let swarm = Swarm::new().await;
    swarm.outside().failing = Some(("complete", AcmeError::Refused("wrong host".into())));
    swarm.route(&[HOST], 0).await;
    swarm.pass(2 * DAY).await;
    let before = swarm.count("complete");
    for minute in 0..59 {
        swarm.outside().stale = Some([198, 51, 100, minute].into());
        swarm.pass(60).await;
    }
    assert_eq!(swarm.count("complete") - before, 4);
    swarm.pass(HOUR).await;
    swarm.outside().failing = None;
    swarm.outside().stale = None;
    swarm.pass(120).await;
    assert_eq!(swarm.served(HOST), FIRST);
}
