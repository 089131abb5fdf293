//! Tests who gets a name or port that several stacks could use.

use super::*;
use crate::access::check_image_name;

#[tokio::test]
async fn a_name_that_two_stacks_could_make_belongs_to_the_first() {
    let swarm = Swarm::new().await;
    let (admin, ci) = (&swarm.admin, swarm.token(Role::Deploy, &["shop"]).await);
    let mounting =
        |name: &'static str| stack("shop", move |it| it.task.container.mounts = vec![volume(name)]);
    admin.deploy_stack(stack("shop_eu", |_| {}), true).await.unwrap();
    denial(ci.deploy_stack(mounting("shop_eu_data"), true).await);
    denial(ci.deploy_stack(mounting("shop_{{.Task.Slot}}"), true).await);

    // The data outlives its stack.
    let mut node = skep_model::Node::clone(admin.view().nodes().next().unwrap());
    node.description.volumes = vec!["shop_old_data".into(), "shop_us_data".into()];
    ci.deploy_stack(mounting("shop_us_data"), true).await.unwrap();
    swarm.writer.write(Transaction { changes: vec![Change::Update(node.into())] }).await.unwrap();
    denial(ci.deploy_stack(mounting("shop_old_data"), true).await);
    ci.remove_stack("shop").await.unwrap();
    ci.deploy_stack(mounting("shop_us_data"), true).await.unwrap();

    let refused = admin.deploy_stack(stack("shop_us", |_| {}), true).await.unwrap_err().to_string();
    assert!(refused.contains("cannot take over volume shop_us_data: it belongs to stack shop"), "{refused}");
    let planted = ContentSpec { name: "shop_uk_key".into(), labels: label("shop"), templated: false };
    ci.create_content::<SecretId>(planted, Content(vec![1])).await.unwrap();
    let refused = admin.deploy_stack(stack("shop_uk", |_| {}), true).await.unwrap_err().to_string();
    assert!(refused.contains("cannot take over secret shop_uk_key"), "{refused}");

    // On purpose, it takes two steps.
    let labelled = |labels| ServiceSpec { labels, ..swarm.spec("shop_web") };
    admin.update_service("shop_web", None, labelled(label("blog"))).await.unwrap_err();
    admin.update_service("shop_web", None, labelled(Labels::new())).await.unwrap();
    admin.update_service("shop_web", None, labelled(label("blog"))).await.unwrap();
}

#[tokio::test]
async fn a_port_of_another_stack_is_not_granted_away() {
    let swarm = Swarm::new().await;
    swarm
        .admin
        .deploy_stack(stack("blog", |it| it.endpoint.ports = vec![port(8090, PortMode::Ingress)]), true)
        .await
        .unwrap();
    let refused =
        swarm.admin.change_grants("shop", &[Grant::new(GrantKind::Port, "8090")], &[]).await.unwrap_err();
    assert_eq!(refused.to_string(), "port 8090 is already used by service blog_web");
}

#[tokio::test]
async fn a_host_name_is_shared_without_locking_out_its_first_user() {
    let swarm = Swarm::new().await;
    let (admin, ci) = (&swarm.admin, swarm.token(Role::Deploy, &["shop", "wiki"]).await);
    ci.deploy_stack(stack("shop", |_| {}), true).await.unwrap();
    let sharing = stack("wiki", |it| it.routes = vec![Route::at("shop.example.com/help").unwrap()]);
    let refused = denial(ci.deploy_stack(sharing.clone(), true).await);
    assert!(
        refused.contains("host name shop.example.com, which service shop_web has a route for"),
        "{refused}"
    );
    let [grant, wildcard] =
        ["shop.example.com", "*.example.com"].map(|name| [Grant::new(GrantKind::Host, name)]);
    for grant in [&grant, &wildcard] {
        let refused = admin.change_grants("wiki", grant, &[]).await.unwrap_err().to_string();
        assert!(
            refused.ends_with("first run: skep stack allow shop --hostname shop.example.com"),
            "{refused}"
        );
    }
    admin.change_grants("shop", &grant, &[]).await.unwrap();
    admin.change_grants("wiki", &grant, &[]).await.unwrap();
    ci.deploy_stack(sharing, true).await.unwrap();
    admin.change_grants("wiki", &[], &grant).await.unwrap();
    ci.deploy_stack(stack("shop", |it| it.task.container.command = vec!["sh".into()]), true).await.unwrap();
}

#[tokio::test]
async fn a_stack_keeps_the_name_of_an_image_when_a_longer_stack_comes() {
    let Swarm { admin, .. } = Swarm::new().await;
    admin
        .deploy_stack(stack("shop", |it| it.task.container.image = "shop-eu-web:1".into()), true)
        .await
        .unwrap();
    admin.deploy_stack(stack("shop-eu", |_| {}), true).await.unwrap();
    let check = |stack, image| check_image_name(&admin.view(), stack, image);
    assert_eq!(check("shop", "shop-eu-web:2"), Ok(()));
    assert!(check("shop", "shop-eu-api").unwrap_err().contains("belong to stack shop-eu"));
    assert!(check("shop-eu", "shop-eu-web:1").unwrap_err().contains("a service outside stack shop-eu"));
}

#[tokio::test]
async fn forward_auth_reaches_no_hidden_route_and_its_name_cannot_be_taken() {
    let swarm = Swarm::new().await;
    let (admin, ci) = (&swarm.admin, swarm.token(Role::Deploy, &["shop", "wiki"]).await);
    let hidden = |url| Route { internal: true, ..Route::at(url).unwrap() };
    let asking = |host, url: &str| Route {
        forward_auth: Some(skep_model::ForwardAuth { url: url.into(), ..Default::default() }),
        ..Route::at(host).unwrap()
    };
    let of_admin = vec![
        hidden("http://sso.internal"),
        Route::at("sso.example.com/auth").unwrap(),
        asking("admin.example.com", "http://later.internal"),
    ];
    admin.deploy_stack(stack("sso", |it| it.routes = of_admin.clone()), true).await.unwrap();
    let shop = |url| {
        stack("shop", |it| it.routes = vec![asking("shop.example.com", url), hidden("http://own.internal")])
    };
    for url in ["http://sso.internal/auth", "http://unknown.internal", "sso.example.com/auth/other"] {
        assert!(denial(ci.deploy_stack(shop(url), true).await).contains("forward_auth cannot ask"), "{url}");
    }
    for url in ["http://own.internal/auth", "sso.example.com/auth?x"] {
        ci.deploy_stack(shop(url), true).await.unwrap();
    }
    let taking = stack("wiki", |it| it.routes = vec![hidden("http://later.internal")]);
    assert!(
        denial(ci.deploy_stack(taking, true).await).contains("service sso_web names in its forward_auth")
    );
    // Neither stack can lock the other's deployers out.
    let wiki = |url: &str| stack("wiki", |it| it.routes = vec![asking("wiki.example.com", url)]);
    ci.deploy_stack(wiki("shop.example.com"), true).await.unwrap();
    ci.deploy_stack(shop("http://own.internal"), true).await.unwrap();
}

#[tokio::test]
async fn a_token_makes_the_swarm_write_to_dns_only_for_a_granted_name() {
    let swarm = Swarm::new().await;
    let (admin, ci) = (&swarm.admin, swarm.token(Role::Deploy, &["shop"]).await);
    let routed = |url: &'static str| stack("shop", move |it| it.routes = vec![Route::at(url).unwrap()]);
    let refused = admin.deploy_stack(routed("*.example.com"), true).await.unwrap_err().to_string();
    assert!(refused.contains("--acme-dns"), "{refused}");
    let settings = admin.view().cluster().unwrap().spec.clone();
    let update =
        |spec| admin.update_cluster(admin.view().cluster().unwrap().meta.version, spec, Default::default());
    let provider = skep_model::DnsProvider {
        kind: skep_model::DnsProviderKind::Cloudflare,
        domains: vec!["example.com".into(), "*.apps.example.com".into()],
        secret: skep_model::Content(b"hush".into()),
        ..Default::default()
    };
    update(skep_model::ClusterSpec { acme_dns: vec![provider], ..settings.clone() }).await.unwrap();
    assert_eq!(ci.visible().cluster().unwrap().spec.acme_dns[0].secret.0, b"");

    let refused = denial(ci.deploy_stack(routed("mail.example.com"), true).await);
    assert!(refused.contains("host name mail.example.com, which is certified by DNS-01"), "{refused}");
    denial(ci.deploy_stack(routed("*.apps.example.com"), true).await);
    for free in ["http://mail.example.com", "shop.apps.example.com", "shop.example.org"] {
        ci.deploy_stack(routed(free), true).await.unwrap();
    }
    admin.change_grants("shop", &[Grant::new(GrantKind::Host, "*.example.com")], &[]).await.unwrap();
    ci.deploy_stack(routed("mail.example.com"), true).await.unwrap();
    ci.deploy_stack(routed("*.example.com"), true).await.unwrap();
    let refused = update(settings).await.unwrap_err().to_string();
    assert!(refused.contains("service shop_web needs a wildcard certificate"), "{refused}");
}

#[tokio::test]
async fn a_url_does_not_become_internal_while_a_token_of_another_stack_asks_it() {
    let swarm = Swarm::new().await;
    let (admin, ci) = (&swarm.admin, swarm.token(Role::Deploy, &["shop"]).await);
    let sso =
        |url, internal| stack("sso", |it| it.routes = vec![Route { internal, ..Route::at(url).unwrap() }]);
    let url = "http://sso.example.com/auth";
    let auth = skep_model::ForwardAuth { url: url.into(), ..Default::default() };
    let asking = |name| stack(name, |it| it.routes[0].forward_auth = Some(auth.clone()));
    admin.deploy_stack(sso(url, false), true).await.unwrap();
    admin.deploy_stack(asking("blog"), true).await.unwrap();
    ci.deploy_stack(asking("shop"), true).await.unwrap();
    let mut renamed = sso(url, true);
    renamed.services[0].name = "sso_gate".into();
    for hidden in [sso(url, true), sso("http://sso.example.com", true), renamed] {
        let refused = admin.deploy_stack(hidden, true).await.unwrap_err().to_string();
        assert!(refused.contains("cannot become internal: service shop_web"), "{refused}");
    }
    // An admin may point any stack to an internal route, and its token can still deploy it.
    ci.deploy_stack(stack("shop", |_| {}), true).await.unwrap();
    admin.deploy_stack(sso(url, true), true).await.unwrap();
    admin.deploy_stack(asking("shop"), true).await.unwrap();
    let mut next = asking("shop");
    next.services[0].task.container.command = vec!["sh".into()];
    ci.deploy_stack(next, true).await.unwrap();
}

#[tokio::test]
async fn a_name_that_a_token_asks_returns_only_to_its_stack_and_only_in_public() {
    let swarm = Swarm::new().await;
    let (admin, ci) = (&swarm.admin, swarm.token(Role::Deploy, &["shop", "sso", "wiki"]).await);
    let url = "http://login.example.com/auth";
    let answering =
        |name, internal| stack(name, |it| it.routes = vec![Route { internal, ..Route::at(url).unwrap() }]);
    let auth = skep_model::ForwardAuth { url: url.into(), ..Default::default() };
    ci.deploy_stack(answering("sso", false), true).await.unwrap();
    ci.deploy_stack(stack("shop", |it| it.routes[0].forward_auth = Some(auth.clone())), true).await.unwrap();
    ci.remove_stack("sso").await.unwrap();

    let refused = admin.deploy_stack(answering("sso", true), true).await.unwrap_err().to_string();
    assert!(refused.contains("cannot become internal"), "{refused}");
    assert!(
        denial(ci.deploy_stack(answering("wiki", false), true).await).contains("names in its forward_auth")
    );
    ci.deploy_stack(answering("sso", false), true).await.unwrap();
}
