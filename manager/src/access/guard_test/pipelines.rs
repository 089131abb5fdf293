//! Tests what pipelines and previews rely on: plans, revisions, and a clean end of stacks and users.

use super::*;

fn version(number: u32) -> StackSpec {
    stack("shop", |it| it.task.container.environment = vec![format!("VERSION={number}")])
}

#[tokio::test]
async fn a_plan_is_refused_if_its_deployment_is_too_large() {
    let Swarm { admin, .. } = Swarm::new().await;
    let with_services = |count: usize| {
        let mut spec = stack("shop", |it| {
            it.routes.clear();
            it.task.container.mounts.clear();
        });
        let web = spec.services.remove(0);
        spec.services =
            (0..count).map(|n| ServiceSpec { name: format!("shop_{n}"), ..web.clone() }).collect();
        spec
    };
    // A service counts as two. The others are the stack, its revision, network and secret, and the audit entry.
    let most = (limits::TRANSACTION_CHANGES_MAX - 5) / 2;
    let refused = admin.plan_stack(&admin.view(), with_services(most + 1), false).map(drop).unwrap_err();
    assert!(refused.to_string().contains("too many"), "{refused}");
    assert_eq!(admin.deploy_stack(with_services(most + 1), false).await, Err(refused));
    admin.deploy_stack(with_services(most), false).await.unwrap();

    let mut large = version(1);
    large.secrets.extend((0..10).map(|n| StackContent {
        spec: ContentSpec { name: format!("shop_{n}"), labels: label("shop"), templated: false },
        content: Content(vec![1; 450_000]),
    }));
    let refused = admin.plan_stack(&admin.view(), large, false).map(drop).unwrap_err();
    assert!(refused.to_string().contains("one transaction takes at most"), "{refused}");
}

#[tokio::test]
async fn a_stack_that_is_made_again_uses_no_revision_twice() {
    let swarm = Swarm::new().await;
    let ci = swarm.token(Role::Deploy, &["shop"]).await;
    for (remover, revision) in [&ci, &swarm.admin, &ci].into_iter().zip(1..) {
        assert_eq!(swarm.admin.deploy_stack(version(1), false).await.unwrap().revision, revision);
        let mut planned = crate::StackRequest::from(version(2));
        planned.revision.if_revision = Some(revision - 1);
        assert!(ci.deploy_stack(planned, false).await.unwrap_err().to_string().contains("since the plan"));
        remover.remove_stack("shop").await.unwrap();
    }
    assert_eq!(ci.view().access_of("shop").volumes, ["shop_data"]);
    denial(ci.change_grants("shop", &[Grant::new(GrantKind::Port, "80")], &[]).await);
}

#[tokio::test]
async fn a_removed_stack_releases_its_image_names() {
    let swarm = Swarm::new().await;
    let ci = swarm.token(Role::Deploy, &["pr", "pr-api"]).await;
    let preview = StackSpec { networks: Vec::new(), ..stack("pr-api", |it| it.task.networks.clear()) };
    ci.deploy_stack(preview, false).await.unwrap();
    let check = || crate::access::check_image_name(&ci.view(), "pr", "pr-api-worker");
    assert!(check().is_err());
    ci.remove_stack("pr-api").await.unwrap();
    assert_eq!(check(), Ok(()));
}

#[tokio::test]
async fn an_external_secret_outlives_the_stack_whose_label_it_has() {
    let ci = Swarm::new().await.token(Role::Deploy, &["shop"]).await;
    let by_hand = ContentSpec { name: "shop_api".into(), labels: label("shop"), templated: false };
    ci.create_content::<SecretId>(by_hand, Content(vec![1])).await.unwrap();
    let file = stack("shop", |it| it.task.container.secrets.push(secret("shop_api")));
    ci.deploy_stack(file.clone(), true).await.unwrap();
    assert_eq!(ci.remove_stack("shop").await.unwrap().secrets, ["shop_key"]);
    assert!(matches!(ci.remove_stack("shop").await, Err(ControlError::NotFound(_))));
    ci.deploy_stack(file, true).await.unwrap();
}

#[tokio::test]
async fn of_two_deployments_the_one_that_began_later_wins() {
    let Swarm { admin, .. } = Swarm::new().await;
    let start = skep_runtime::Env::real().now().as_nanos();
    let begin = |spec: StackSpec, at: u64| {
        let mut request = crate::StackRequest::from(spec);
        let at = skep_model::Timestamp::from_nanos(start + at);
        request.revision.ticket = Some(crate::controlapi::Ticket::new(&admin.view(), "shop", at));
        request
    };
    let is_overtaken = async |request: crate::StackRequest| match admin.deploy_stack(request, false).await {
        Err(ControlError::Overtaken(_)) => true,
        other => other.map(|_| false).unwrap(),
    };
    let [first, second, third] = [1, 2, 3].map(|number| begin(version(number), u64::from(number) * 10));
    let same_as_third = begin(version(3), 5);
    assert!(!is_overtaken(first).await && !is_overtaken(third).await);
    assert!(is_overtaken(second).await);
    assert!(!is_overtaken(same_as_third).await);
    assert!(!is_overtaken(begin(version(4), 1)).await, "a slow clock refuses nothing that runs alone");

    let [slow, revert] = [begin(version(5), 40), begin(version(4), 42)];
    assert!(!is_overtaken(revert).await && is_overtaken(slow).await, "the later one changes nothing");
    let slow = begin(version(5), 45);
    admin.rollback_service("shop_web", None, Default::default()).await.unwrap();
    assert!(is_overtaken(slow).await);
    let slow = begin(version(5), 50);
    admin.rollback_stack("shop", Some(1), &RevisionRequest::default()).await.unwrap();
    assert!(is_overtaken(slow).await);
    let slow = begin(version(6), 60);
    admin.remove_stack("shop").await.unwrap();
    assert!(is_overtaken(slow).await);
    assert!(!is_overtaken(begin(version(7), 70)).await);
}

#[tokio::test]
async fn open_invitations_end_with_the_admin_who_made_them() {
    let swarm = Swarm::new().await;
    let bob = swarm.token(Role::Admin, &["shop"]).await;
    let user =
        |name| CredentialRequest { kind: CredentialKind::User, ..request(name, Role::Admin, &["shop"]) };
    bob.create_credential(user("eve")).await.unwrap();
    bob.create_credential(request("pipeline", Role::Deploy, &["shop"])).await.unwrap();
    swarm.admin.create_credential(user("ann")).await.unwrap();
    swarm.admin.remove_credential("token", "ci-admin").await.unwrap();
    let mut left: Vec<_> = bob.view().credentials().map(|it| it.name.clone()).collect();
    left.sort();
    assert_eq!(left, ["ann", "pipeline"]);
}

#[tokio::test]
async fn the_use_of_a_token_is_written_once_in_a_while() {
    let Swarm { admin, .. } = Swarm::new().await;
    let (token, _) = admin.create_credential(request("ci", Role::View, &[])).await.unwrap();
    admin.record_use(token.id).await.unwrap();
    let first = admin.view();
    assert!(token.used_at.is_none() && first.credential(token.id).unwrap().used_at.is_some());
    admin.record_use(token.id).await.unwrap();
    assert_eq!(admin.view().version(), first.version());
}

#[tokio::test]
async fn stacks_reserve_no_more_than_the_quota_that_they_share() {
    let swarm = Swarm::new().await;
    let ci = swarm.token(Role::Deploy, &["pr-1", "pr-2"]).await;
    let quota = |stacks: &str, memory_bytes| skep_model::Quota {
        stacks: stacks.into(),
        memory_bytes,
        ..Default::default()
    };
    let preview = |name| stack(name, |it| it.task.resources.reservations.memory_bytes = 600 << 20);
    for wrong in [quota("*pr", 1 << 30), quota("../x", 1 << 30), quota("pr", 1)] {
        swarm.admin.set_quota(&wrong).await.unwrap_err();
    }
    swarm.admin.set_quota(&quota("*", 8 << 30)).await.unwrap();
    swarm.admin.set_quota(&quota("pr-*", 1 << 30)).await.unwrap();
    denial(ci.set_quota(&quota("pr-2", 1 << 30)).await);
    ci.deploy_stack(preview("pr-1"), false).await.unwrap();
    let refused = denial(ci.deploy_stack(preview("pr-2"), false).await);
    assert!(refused.contains("more memory than the quota of pr-*: memory=1024MiB"), "{refused}");
    swarm.admin.set_quota(&quota("pr-2", 1 << 30)).await.unwrap();
    ci.deploy_stack(preview("pr-2"), false).await.unwrap();
    swarm.admin.set_quota(&quota("pr-2", 0)).await.unwrap();
    assert_eq!(ci.view().quota_of("pr-2").unwrap().stacks, "pr-*");
}

#[tokio::test]
async fn a_quota_counts_the_proven_release_while_a_smaller_one_is_wanted() {
    let swarm = Swarm::new().await;
    let ci = swarm.token(Role::Deploy, &["pr-1"]).await;
    let quota = skep_model::Quota { stacks: "pr-1".into(), memory_bytes: 1 << 30, ..Default::default() };
    swarm.admin.set_quota(&quota).await.unwrap();
    let preview = |replicas, mebibytes: u64| {
        stack("pr-1", |it| {
            it.mode = skep_model::ServiceMode::Replicated { replicas };
            it.task.resources.reservations.memory_bytes = mebibytes << 20;
        })
    };
    ci.deploy_stack(preview(1, 600), false).await.unwrap();
    let proven =
        skep_model::Service { proven: 1, ..skep_model::Service::clone(ci.view().stack_services("pr-1")[0]) };
    crate::objects_test::write(swarm.writer.store(), vec![skep_model::Change::Update(proven.into())]);
    assert!(denial(ci.deploy_stack(preview(4, 8), false).await).contains("more memory than the quota"));
}

#[tokio::test]
async fn only_the_anonymous_volumes_of_a_disposable_stack_go_with_it() {
    use skep_model::{Node, NodeData, NodeVolume, SlotPath};

    let Swarm { admin, writer } = Swarm::new().await;
    admin.deploy_stack(stack("pr-1_x", |_| {}), false).await.unwrap();
    let owners = [
        ("a".repeat(64), "pr-1_db"),
        ("b".repeat(64), "pr-1_x_db"),
        ("c".repeat(64), "blog_db"),
        ("renamed".into(), "pr-1_db"),
    ];
    let services = owners.clone().map(|(_, service)| service.to_owned());
    let volumes = owners.map(|(name, service)| {
        let owner = Some(SlotPath { service: service.into(), slot: 1, target: "/data".into() });
        NodeVolume { name, owner, ..NodeVolume::default() }
    });
    let mut node = Node::clone(admin.view().nodes().next().unwrap());
    node.description.data = Some(NodeData { volumes: volumes.into(), ..NodeData::default() });
    writer.write(Transaction { changes: vec![Change::Update(node.into())] }).await.unwrap();
    admin.change_grants("pr-*", &[Grant::disposable()], &[]).await.unwrap();
    let deleted = |stack| {
        crate::access::Disposal { stack, names: &[], services: &services, is_confined: true }
            .volumes(&admin.view(), false)
    };
    assert_eq!(Vec::from_iter(deleted("pr-1").unwrap().into_iter().map(|it| it.name)), ["a".repeat(64)]);
    assert!(deleted("blog").unwrap_err().contains("not disposable"));
}
