//! Tests what callers without all rights can write and see, through the control API.

use std::sync::Arc;

use skep_model::{
    AuditClass, AuditResult, Change, Content, ContentSpec, CredentialKind, FileTarget, Grant, GrantKind,
    Labels, Mount, MountKind, NetworkSpec, NetworkTarget, PortConfig, PortMode, Rights, Role, Route,
    STACK_LABEL, SecretId, SecretReference, ServiceMode, ServiceNetwork, ServiceSpec, StackContent,
    StackSpec, Transaction, VolumeMount, limits,
};
use skep_runtime::Env;
use skep_store::StoreWriter;
use skep_store::testing::DirectProposer;

use super::{Call, Caller};
use crate::ca::{FirstNode, new_swarm};
use crate::controlapi::{ControlApi, ControlError, CredentialRequest, RevisionRequest, ServiceRequest};
use crate::images::RegistryLogins;

mod names;
mod pipelines;

struct Swarm {
    admin: ControlApi,
    writer: StoreWriter,
}

fn label(stack: &str) -> Labels {
    [(STACK_LABEL.to_owned(), stack.to_owned())].into()
}

fn volume(name: &str) -> Mount {
    let kind = MountKind::Volume(VolumeMount { name: name.into(), ..VolumeMount::default() });
    Mount { target: format!("/{}", name.len()), kind, read_only: false }
}

fn bind(path: &str, read_only: bool) -> Mount {
    Mount { target: "/host".into(), kind: MountKind::bind(path), read_only }
}

fn secret(name: &str) -> SecretReference {
    let file = FileTarget { path: name.into(), uid: "0".into(), gid: "0".into(), mode: 0o444 };
    SecretReference { id: None, name: name.into(), version: 0, file }
}

fn network(name: &str) -> ServiceNetwork {
    ServiceNetwork {
        target: NetworkTarget::Name(name.into()),
        aliases: Vec::new(),
        options: Default::default(),
    }
}

fn port(published: u16, mode: PortMode) -> PortConfig {
    PortConfig { protocol: Default::default(), target: 80, published, mode, address: None }
}

/// One service with a secret, a network, a volume and a host name of its own.
fn stack(name: &str, change: impl Fn(&mut ServiceSpec)) -> StackSpec {
    let mut web = ServiceSpec { name: format!("{name}_web"), labels: label(name), ..ServiceSpec::default() };
    web.routes = vec![Route::at(&format!("{}.example.com", name.replace('_', "-"))).unwrap()];
    web.task.networks = vec![network(&format!("{name}_net"))];
    let container = &mut web.task.container;
    (container.image, container.environment) = ("web:1".into(), vec!["PASSWORD=hunter2".into()]);
    (container.secrets, container.mounts) =
        (vec![secret(&format!("{name}_key"))], vec![volume(&format!("{name}_data"))]);
    change(&mut web);
    let key = ContentSpec { name: format!("{name}_key"), labels: label(name), ..ContentSpec::default() };
    StackSpec {
        name: name.into(),
        services: vec![web],
        networks: vec![NetworkSpec {
            name: format!("{name}_net"),
            labels: label(name),
            ..NetworkSpec::default()
        }],
        secrets: vec![StackContent { spec: key, content: Content(b"hunter2".to_vec()) }],
        ..StackSpec::default()
    }
}

fn request(name: &str, role: Role, stacks: &[&str]) -> CredentialRequest {
    let rights = Rights { role, stacks: stacks.iter().map(|&stack| stack.into()).collect() };
    CredentialRequest {
        name: name.into(),
        kind: CredentialKind::Token,
        rights,
        valid_for: None,
        uses: None,
        addresses: Vec::new(),
    }
}

fn denial<T: std::fmt::Debug>(outcome: Result<T, ControlError>) -> String {
    match outcome {
        Err(ControlError::Denied(text)) => text,
        other => panic!("not denied: {other:?}"),
    }
}

impl Swarm {
    /// With the stack `blog`, which an admin has deployed.
    async fn new() -> Self {
        let (env, writer) = (Env::real(), DirectProposer::writer(Env::real()));
        let first = FirstNode {
            description: Default::default(),
            spec: Default::default(),
            address: "10.0.0.1:2377".into(),
        };
        writer.write(new_swarm(&env, first, Default::default()).unwrap().transaction).await.unwrap();
        let admin = ControlApi::new(env, writer.clone());
        let root = Caller {
            name: "root@one".into(),
            source: "socket".into(),
            credential: None,
            rights: Rights::ROOT,
        };
        let admin = admin.on_behalf_of(Some(Arc::new(Call::new(root, "one".into(), "test"))));
        admin.deploy_stack(stack("blog", |_| {}), true).await.unwrap();
        Self { admin, writer }
    }

    async fn token(&self, role: Role, stacks: &[&str]) -> ControlApi {
        let (credential, _) =
            self.admin.create_credential(request(&format!("ci-{role}"), role, stacks)).await.unwrap();
        let call = Call::new(Caller::of(&credential, "10.0.0.9".into()), "one".into(), "test");
        stacks.iter().for_each(|stack| call.prove_image(stack, "web:1"));
        self.admin.clone().on_behalf_of(Some(Arc::new(call)))
    }

    fn spec(&self, name: &str) -> ServiceSpec {
        ServiceSpec::clone(&self.admin.view().service_named(name).unwrap().spec)
    }
}

type Edit = fn(&mut ServiceSpec);

/// Each with the flag that allows it.
const BEYOND: &[(&str, Edit)] = &[
    ("--setting privileged", |it| it.task.container.privileged = true),
    ("--setting privileged", |it| {
        it.pre_start = vec![skep_model::PreStartStep {
            privileged: true,
            command: vec!["true".into()],
            ..Default::default()
        }]
    }),
    ("--setting pid", |it| it.task.container.pid_mode = skep_model::NamespaceMode::Host),
    ("--setting ipc", |it| it.task.container.ipc_mode = skep_model::NamespaceMode::Host),
    ("--setting uts", |it| it.task.container.uts_mode = skep_model::NamespaceMode::Host),
    ("--setting network_mode", |it| {
        (it.task.network_mode, it.task.networks, it.routes) =
            (skep_model::NetworkMode::Host, Vec::new(), Vec::new());
    }),
    ("--setting security_opt", |it| it.task.container.apparmor = "unconfined".into()),
    ("--setting security_opt", |it| it.task.container.host_settings.masked_paths = Some(Vec::new())),
    ("--setting cgroup", |it| it.task.container.host_settings.node_cgroups = true),
    ("--setting oom_score_adj", |it| it.task.container.oom_score_adj = -1),
    ("--setting logging", |it| {
        it.task.log_driver = Some(skep_model::LogDriver { name: "syslog".into(), ..Default::default() })
    }),
    ("--capability SYS_ADMIN", |it| it.task.container.capability_add = vec!["CAP_SYS_ADMIN".into()]),
    ("--sysctl net.core.somaxconn", |it| {
        it.task.container.sysctls = [("net.core.somaxconn".into(), "9".into())].into()
    }),
    ("--sysctl net.ipv4.conf.IFNAME.forwarding", |it| {
        it.task.networks[0].options =
            [(skep_model::LinkOptions::SYSCTLS.into(), "net.ipv4.conf.IFNAME.forwarding=1".into())].into();
    }),
    ("--device /dev/sda", |it| {
        let (source, target) = ("/dev/sda".into(), "/dev/disk".into());
        it.task.container.devices = vec![skep_model::Device { source, target, permissions: "r".into() }];
    }),
    ("--bind /srv:ro", |it| it.task.container.mounts.push(bind("/srv/", true))),
    ("--setting backup.keep", |it| {
        let backup = skep_model::BackupPolicy {
            cron: "@daily".into(),
            keep: "9 6d".parse().unwrap(),
            ..Default::default()
        };
        let (volume, backup) = ("shop_data".into(), Some(Box::new(backup)));
        it.volume_policies = vec![skep_model::VolumePolicy { volume, backup, ..Default::default() }];
    }),
    ("--volume blog_data", |it| it.task.container.mounts = vec![volume("blog_data")]),
    ("--volume '*'", |it| {
        it.labels.insert("v".into(), "blog_data".into());
        it.task.container.mounts = vec![volume("{{.Service.Labels.v}}")];
    }),
    ("--secret blog_key", |it| it.task.container.secrets = vec![secret("blog_key")]),
    ("--secret blog_key", |it| it.routes[0].basic_auth = Some(secret("blog_key"))),
    ("--network blog_net", |it| it.task.networks.push(network("blog_net"))),
    ("--image blog-web", |it| it.task.container.image = "blog-web".into()),
    ("--image blog-web", |it| {
        it.pre_start = vec![skep_model::PreStartStep { image: "blog-web".into(), ..Default::default() }]
    }),
    ("--port 22", |it| it.endpoint.ports = vec![port(22, PortMode::Ingress)]),
    ("--port 2377", |it| it.endpoint.ports = vec![port(2377, PortMode::Ingress)]),
    ("--port 8080", |it| it.endpoint.ports = vec![port(8080, PortMode::Host)]),
    ("--hostname blog.example.com", |it| it.routes = vec![Route::at("blog.example.com/login").unwrap()]),
    ("--hostname '*.example.com'", |it| {
        it.routes = vec![Route { plain: true, ..Route::at("*.example.com").unwrap() }];
    }),
];

#[tokio::test]
async fn what_is_beyond_the_list_is_refused_on_every_path_until_it_is_granted() {
    for (flag, change) in BEYOND {
        let swarm = Swarm::new().await;
        let (admin, ci) = (&swarm.admin, swarm.token(Role::Deploy, &["shop"]).await);
        // A secret of a route must be a list of users.
        admin
            .rotate_content::<SecretId>(
                "blog_key",
                None,
                Content(b"ann:hunter2".to_vec()),
                Default::default(),
            )
            .await
            .unwrap();
        ci.deploy_stack(stack("shop", |_| {}), true).await.unwrap();
        let wanted = stack("shop", change);
        let created =
            ServiceSpec { name: "shop_new".into(), routes: Vec::new(), ..wanted.services[0].clone() };
        let mut refusals = vec![
            denial(ci.deploy_stack(wanted.clone(), true).await),
            denial(ci.plan_stack(&ci.view(), wanted.clone(), true)),
            denial(ci.update_service("shop_web", None, wanted.services[0].clone()).await),
        ];
        if wanted.services[0].routes == stack("shop", |_| {}).services[0].routes {
            refusals.push(denial(ci.create_service(created).await));
        }
        // An image that the stack has run is its own.
        if !flag.starts_with("--image") {
            admin.deploy_stack(wanted.clone(), true).await.unwrap();
            ci.deploy_stack(stack("shop", |_| {}), true).await.unwrap();
            refusals.push(denial(ci.rollback_service("shop_web", None, Default::default()).await));
            refusals.push(denial(ci.rollback_stack("shop", Some(2), &RevisionRequest::default()).await));
        }
        assert!(
            refusals.iter().all(|text| text.ends_with(&format!("skep stack allow shop {flag}"))),
            "{flag}: {refusals:#?}"
        );
        let (kind, value) = flag[2..].split_once(' ').unwrap();
        let grant = Grant::new(kind.parse().unwrap(), value.trim_matches('\''));
        denial(ci.change_grants("shop", std::slice::from_ref(&grant), &[]).await);
        admin.change_grants("shop", &[grant], &[]).await.unwrap();
        ci.deploy_stack(wanted, true).await.expect(flag);
    }
}

#[tokio::test]
async fn what_an_admin_gave_a_service_is_not_handed_on() {
    let swarm = Swarm::new().await;
    let ci = swarm.token(Role::Deploy, &["shop"]).await;
    swarm
        .admin
        .deploy_stack(stack("shop", |it| it.task.container.mounts.push(bind("/", false))), true)
        .await
        .unwrap();
    let mut other = swarm.spec("shop_web");
    other.task.container.command = vec!["sh".into()];
    assert!(denial(ci.update_service("shop_web", None, other).await).contains("--bind /"));
    denial(ci.rotate_content::<SecretId>("shop_key", None, Content(vec![1]), Default::default()).await);
    let beside = stack("shop", |it| (it.name, it.routes) = ("shop_beside".into(), Vec::new()));
    denial(ci.create_service(beside.services[0].clone()).await);
    assert!(super::check_image_name(&ci.view(), "shop", "shop-other").is_ok());
    ci.scale_service("shop_web", 3).await.unwrap();
    ci.remove_stack("shop").await.unwrap();
}

#[tokio::test]
async fn the_options_of_a_volume_are_not_inherited() {
    let swarm = Swarm::new().await;
    let ci = swarm.token(Role::Deploy, &["shop"]).await;
    let options =
        [("type", "none"), ("o", "bind"), ("device", "/etc")].map(|(key, value)| (key.into(), value.into()));
    let etc = stack("shop", |it| {
        let kind = VolumeMount {
            name: "shop_data".into(),
            options: options.clone().into(),
            ..VolumeMount::default()
        };
        it.task.container.mounts[0].kind = MountKind::Volume(kind);
    });
    assert!(denial(ci.deploy_stack(etc.clone(), true).await).ends_with("allow shop --setting driver_opts"));
    swarm.admin.deploy_stack(etc, true).await.unwrap();
    assert!(denial(ci.deploy_stack(stack("shop", |_| {}), true).await).contains("--volume shop_data"));
}

#[tokio::test]
async fn another_stack_cannot_be_changed_by_any_name_or_label() {
    let swarm = Swarm::new().await;
    let (ci, blog) = (swarm.token(Role::Deploy, &["shop"]).await, swarm.spec("blog_web"));
    ci.deploy_stack(stack("shop", |_| {}), true).await.unwrap();
    let before = swarm.admin.view().version();
    denial(ci.update_service("blog_web", None, ServiceSpec { labels: label("shop"), ..blog }).await);
    denial(
        ci.update_service("shop_web", None, ServiceSpec { labels: label("blog"), ..swarm.spec("shop_web") })
            .await,
    );
    denial(
        ci.update_service("shop_web", None, ServiceSpec { labels: Labels::new(), ..swarm.spec("shop_web") })
            .await,
    );
    denial(
        ci.create_service(ServiceSpec {
            name: "blog_db".into(),
            routes: Vec::new(),
            ..swarm.spec("shop_web")
        })
        .await,
    );
    denial(ci.scale_service("blog_web", 0).await);
    denial(ci.remove_stack("blog").await);
    denial(ci.pause_routes("blog.example.com", true).await);
    let mut adopting = stack("shop", |_| {});
    adopting.secrets.insert(
        0,
        StackContent {
            spec: ContentSpec { name: "blog_key".into(), labels: label("shop"), templated: false },
            content: Content(vec![1]),
        },
    );
    denial(ci.deploy_stack(adopting, true).await);
    let sharing = stack("shop", |it| {
        (it.task.network_mode, it.task.network_of) = (skep_model::NetworkMode::None, "blog_web".into());
        (it.task.networks, it.routes) = (Vec::new(), Vec::new());
    });
    denial(ci.deploy_stack(sharing, true).await);
    assert_eq!(swarm.admin.view().version(), before);
}

#[tokio::test]
async fn a_stored_login_is_not_sent_to_another_registry() {
    let swarm = Swarm::new().await;
    let ci = swarm.token(Role::Deploy, &["shop"]).await;
    swarm.admin.deploy_stack(stack("shop", |_| {}), true).await.unwrap();
    let logins = RegistryLogins::from_iter([("docker.io".to_owned(), serde_json::json!({}))]);
    let request = ServiceRequest { spec: swarm.spec("shop_web"), logins };
    swarm.admin.update_service("shop_web", None, request).await.unwrap();
    swarm
        .admin
        .change_grants("shop", &[Grant::new(GrantKind::Image, "other.example/web")], &[])
        .await
        .unwrap();
    let moved = stack("shop", |it| it.task.container.image = "other.example/web".into());
    ci.deploy_stack(moved, true).await.unwrap();
    let logins = RegistryLogins::of(swarm.admin.view().service_named("shop_web").unwrap());
    assert_eq!(logins.for_image("other.example/web"), Content::default());
    assert_eq!(logins.for_image("web").0, b"{}", "a rollback needs it");
}

#[tokio::test]
async fn operate_scales_and_restarts_what_it_cannot_read() {
    let swarm = Swarm::new().await;
    let operator = swarm.token(Role::Operate, &["blog"]).await;
    let mut seen = ServiceSpec::clone(&operator.visible().service_named("blog_web").unwrap().spec);
    assert_eq!(seen.task.container.environment, ["PASSWORD=(hidden)"]);
    (seen.mode, seen.task.force_update) = (ServiceMode::Replicated { replicas: 4 }, 1);
    operator.update_service("blog_web", None, seen.clone()).await.unwrap();
    let stored = swarm.spec("blog_web");
    assert_eq!((stored.mode, &stored.task.container.environment[0][..]), (seen.mode, "PASSWORD=hunter2"));
    seen.task.container.command = vec!["env".into()];
    assert!(
        denial(operator.update_service("blog_web", None, seen).await)
            .contains("needs role deploy for stack blog")
    );
    denial(operator.rollback_service("blog_web", None, Default::default()).await);
    // A right guess is refused like a wrong one.
    denial(operator.update_service("blog_web", None, stored).await);
}

#[tokio::test]
async fn a_caller_sees_no_other_stack_and_no_key() {
    let swarm = Swarm::new().await;
    swarm.admin.deploy_stack(stack("shop", |_| {}), true).await.unwrap();
    let cluster = Arc::clone(swarm.admin.view().cluster().unwrap());
    for role in Role::ALL {
        let view = swarm.token(role, &["shop"]).await.visible();
        let all = format!("{:?}", view.objects().collect::<Vec<_>>());
        assert!(all.contains("shop_web") && !all.contains("blog") && !all.contains("ci-"), "{all}");
        assert_eq!(all.contains("hunter2"), role >= Role::Deploy);
        let seen = view.cluster().unwrap();
        assert!(
            seen.id == cluster.id && seen.join_tokens.manager.is_empty() && seen.root_ca.key_pem.is_empty()
        );
    }
}

#[tokio::test]
async fn an_admin_of_some_stacks_gives_out_no_more() {
    let swarm = Swarm::new().await;
    let owner = swarm.token(Role::Admin, &["shop*"]).await;
    owner.create_credential(request("eu", Role::Deploy, &["shop-eu"])).await.unwrap();
    assert_eq!(owner.view().audit(AuditClass::Change).next_back().unwrap().stack, "shop-eu");
    denial(owner.create_credential(request("all", Role::View, &[])).await);
    denial(
        owner
            .create_credential(CredentialRequest {
                kind: CredentialKind::WorkerJoin,
                ..request("", Role::View, &["shop"])
            })
            .await,
    );
    swarm.token(Role::View, &["blog"]).await;
    denial(owner.remove_credential("token", "ci-view").await);
    denial(
        swarm
            .token(Role::Deploy, &["shop"])
            .await
            .create_credential(request("copy", Role::Deploy, &["shop"]))
            .await,
    );
}

#[tokio::test]
async fn a_change_and_its_audit_entry_are_one_write() {
    let swarm = Swarm::new().await;
    let ci = swarm.token(Role::Deploy, &["shop"]).await;
    ci.deploy_stack(stack("shop", |_| {}), true).await.unwrap();
    let view = ci.view();
    let entry = view.audit(AuditClass::Change).next_back().unwrap();
    assert_eq!(entry.meta.version, view.service_named("shop_web").unwrap().meta.version);
    assert_eq!([&entry.user, &entry.source, &entry.stack], ["ci-deploy", "10.0.0.9", "shop"]);
    assert_eq!(entry.detail, "created network shop_net; created service shop_web; created secret shop_key");
    assert_eq!(view.stack_revision("shop", 1).unwrap().user, "ci-deploy");

    swarm.admin.remove_credential("token", "ci-deploy").await.unwrap();
    assert!(denial(ci.scale_service("shop_web", 2).await).contains("was removed"));
    let changes = ci.view().audit(AuditClass::Change).count();
    for _ in 0..limits::AUDIT_OTHERS_KEPT + 5 {
        ci.note(AuditResult::Denied, &"x\n".repeat(1_000)).await.unwrap();
    }
    let view = ci.view();
    assert_eq!(
        [AuditClass::Change, AuditClass::Refusal].map(|class| view.audit(class).count()),
        [changes, limits::AUDIT_OTHERS_KEPT]
    );
    assert!(
        view.audit(AuditClass::Refusal).all(|entry| entry.detail.len() < 500 && !entry.detail.contains('\n'))
    );
}

#[tokio::test]
async fn a_port_that_stays_until_a_success_is_guarded_like_any_other() {
    let swarm = Swarm::new().await;
    let ports = [25, 8080].map(|number| port(number, PortMode::Ingress));
    swarm.admin.deploy_stack(stack("shop", |web| web.endpoint.ports = ports.into()), true).await.unwrap();
    let web = skep_model::Service::clone(swarm.admin.view().service_named("shop_web").unwrap());
    let changes = vec![Change::Update(skep_model::Service { proven: 1, ..web }.into())];
    swarm.writer.write(Transaction { changes }).await.unwrap();
    let ci = swarm.token(Role::Deploy, &["shop", "rival"]).await;
    let other_program = stack("shop", |web| web.task.container.command.push("smtpd".into()));
    assert!(denial(ci.deploy_stack(other_program, true).await).contains("on its own first"));
    ci.deploy_stack(stack("shop", |_| {}), true).await.unwrap();
    let rival = stack("rival", |web| web.endpoint.ports = vec![ports[1]]);
    assert!(denial(ci.deploy_stack(rival, true).await).contains("still giving up"));
}
