//! Tests that visitors are neither let in nor shut out when a site changes its name, its port or its service.

use std::time::Duration;

use skep_model::{
    Change, Dependency, DependencyCondition, ForwardAuth, PortConfig, PortMode, Protocol, ReleasePolicy,
    Route, Service, ServiceId, ServiceSpec,
};

use super::fixture::{World, is_to_run};
use super::history_test::{deploy, record_deployment, service};
use crate::{NewRevision, RollbackOptions, defer_taken_routes, inherited_pauses, roll_back, rollback_target};

/// A `!` at the end of a URL restricts it.
fn routed(number: u128, tag: u32, urls: &[&str]) -> ServiceSpec {
    let route = |url: &&str| Route {
        port: 80,
        allow: Vec::from_iter(url.ends_with('!').then(|| "10.0.0.0/8".into())),
        ..Route::at(url.trim_end_matches('!')).unwrap()
    };
    ServiceSpec { routes: urls.iter().map(route).collect(), ..service(number, tag) }
}

fn after_releases(releases: impl IntoIterator<Item = Vec<ServiceSpec>>) -> World {
    let mut world = World::new(1);
    for specs in releases {
        deploy(&mut world, specs, ReleasePolicy::default());
        world.finish();
    }
    world
}

#[test]
fn restrictions_go_back_to_the_former_host_name_with_their_pages() {
    for (present, wanted) in [
        (&["new.test!"][..], &["old.test!"][..]),
        (&["new.test", "new.test/admin!"], &["old.test", "old.test/admin!"]),
        (&["new.test", "staging.test!"], &["old.test"]),
    ] {
        let world = after_releases([vec![routed(1, 1, &["old.test"])], vec![routed(1, 2, present)]]);
        let target = rollback_target(&world.view(), &world.service(), RollbackOptions::default()).unwrap();
        assert_eq!(target.spec.routes, routed(1, 1, wanted).routes, "{present:?}");
    }
}

#[test]
fn a_rollback_does_not_remove_the_service_that_its_forward_auth_asks() {
    let mut guarded = routed(1, 2, &["shop.test"]);
    let auth = ForwardAuth { url: "https://auth.test/check".into(), ..ForwardAuth::default() };
    guarded.routes[0].forward_auth = Some(auth);
    let view =
        after_releases([vec![routed(1, 1, &["shop.test"])], vec![guarded, routed(2, 1, &["auth.test"])]])
            .view();
    let back = |lift_restrictions| {
        let options = RollbackOptions { lift_restrictions, ..RollbackOptions::default() };
        roll_back(&view, view.stack_revision("shop", 1).unwrap(), NewRevision::default(), options)
    };
    assert!(back(false).unwrap_err().contains("but lose shop_2"));
    assert!(back(true).is_ok());
}

#[test]
fn a_new_name_is_paused_if_all_others_of_its_service_are() {
    for (paused, wanted) in [(&["a.test"][..], 1), (&["a.test", "b.test"], 3)] {
        let mut world = after_releases([vec![routed(1, 1, &["a.test", "b.test"])]]);
        let paused_routes = paused.iter().map(|url| Route::at(url).unwrap().name()).collect();
        world.write(vec![Change::Update(
            Service { paused_routes, ..Service::clone(&world.service()) }.into(),
        )]);
        let before = world.view();
        deploy(&mut world, vec![routed(1, 1, &["a.test", "b.test", "c.test"])], ReleasePolicy::default());
        assert!(inherited_pauses(&before, &world.view(), "shop").is_empty());
        assert_eq!(world.service().paused_routes.len(), wanted);
    }
}

fn publishing(number: u128, published: u16) -> ServiceSpec {
    let mut spec = service(number, 1);
    let (protocol, mode) = (Protocol::Tcp, PortMode::Ingress);
    spec.endpoint.ports = vec![PortConfig { protocol, target: 80, published, mode, address: None }];
    spec
}

fn on_port_80() -> World {
    after_releases([vec![publishing(1, 80)]])
}

/// A stack whose own web server has been replaced by a route of the service behind it.
fn after_web_server(url: &str) -> World {
    let mut world = after_releases([vec![service(1, 1), publishing(2, 80)]]);
    let id = ServiceId::new(2);
    let version = world.view().service(id).unwrap().meta.version;
    world.write(vec![Change::Remove { key: skep_model::ObjectKey::Service(id), version }]);
    deploy(&mut world, vec![routed(1, 1, &[url])], ReleasePolicy::default());
    world.finish();
    world
}

fn back_to_first(world: &mut World, options: RollbackOptions) -> Result<(), String> {
    back_to(world, 1, options)
}

fn back_to(world: &mut World, revision: u64, options: RollbackOptions) -> Result<(), String> {
    let view = world.view();
    let new =
        NewRevision { cause: skep_model::RevisionCause::Rollback, at: world.now, ..NewRevision::default() };
    world.write(roll_back(&view, view.stack_revision("shop", revision).unwrap(), new, options)?.changes);
    Ok(())
}

/// The numbers of published ports and of served routes.
fn ways_in(world: &World) -> (usize, usize) {
    let view = world.view();
    let ports = view.services().map(|service| service.endpoint.ports.len()).sum();
    (ports, view.services().map(|service| service.served_routes().len()).sum())
}

#[test]
fn port_80_stays_until_the_route_that_replaces_it_is_proven() {
    let mut world = on_port_80();
    world.deploy_as(1, routed(1, 2, &["shop.test"]));
    world.wait(Duration::from_secs(60));
    assert_eq!(ways_in(&world), (1, 0));
    world.finish();
    assert_eq!(ways_in(&world), (0, 1));
}

#[test]
fn a_pruned_web_server_stays_until_all_services_with_routes_are_proven() {
    let mut world = on_port_80();
    let view = world.view();
    let pruned = Service { pruned: Some(view.version()), ..Service::clone(&world.service()) };
    let mut changes = vec![Change::Update(pruned.into())];
    for (number, url) in [(2, "shop.test"), (3, "api.test!")] {
        let (mut new, release) =
            Service::new(ServiceId::new(number), routed(number, 1, &[url]).into(), world.now);
        defer_taken_routes(&view, &mut new);
        changes.extend([Change::Create(new.into()), Change::Create(release.into())]);
    }
    world.write(changes);
    record_deployment(&mut world, Vec::new(), ReleasePolicy::default());
    world.report(skep_model::TaskState::Running, |task| task.service == ServiceId::new(2));
    world.wait(Duration::from_secs(60));
    assert_eq!(ways_in(&world), (1, 0));
    world.finish();
    assert_eq!(ways_in(&world), (0, 2));
}

#[test]
fn new_tasks_have_to_prove_another_port_of_a_route() {
    let mut spec = routed(1, 1, &["shop.test"]);
    let mut world = after_releases([vec![spec.clone()]]);
    spec.routes[0].port = 8000;
    world.deploy_as(1, spec);
    world.wait(Duration::from_secs(60));
    assert_eq!((world.service().served_routes()[0].port, world.count(is_to_run)), (80, 1));
}

#[test]
fn a_redirect_waits_for_the_service_that_it_leads_to() {
    let site = routed(1, 1, &["old.test"]);
    let mut world = after_releases([vec![site.clone()]]);
    let mut moved = site.clone();
    moved.routes[0] = Route { port: 0, redirect: "https://new.test".into(), ..site.routes[0].clone() };
    deploy(&mut world, vec![moved.clone(), routed(2, 1, &["new.test"])], ReleasePolicy::default());
    assert_eq!(world.service().served_routes(), site.routes);
    world.finish();
    assert_eq!(world.service().served_routes(), moved.routes);
}

#[test]
fn a_service_keeps_its_version_until_its_dependency_has_taken_over_a_path() {
    let mut world = after_releases([vec![routed(1, 1, &["shop.test"])]]);
    let view = world.view();
    let (mut api, release) =
        Service::new(ServiceId::new(2), routed(2, 1, &["shop.test/api"]).into(), world.now);
    defer_taken_routes(&view, &mut api);
    world.write(vec![Change::Create(api.into()), Change::Create(release.into())]);
    let mut web = routed(1, 2, &["shop.test"]);
    web.depends_on = vec![Dependency {
        service: "shop_2".into(),
        condition: DependencyCondition::Healthy,
        required: true,
    }];
    deploy(&mut world, vec![web], ReleasePolicy::default());
    let new_tasks = |world: &World| world.count(|task| task.spec_version == 2 && task.is_assigned());
    assert_eq!(new_tasks(&world), 0);
    world.finish();
    assert_eq!(new_tasks(&world), 2);
}

#[test]
fn a_rollback_keeps_an_added_service_until_its_path_is_taken_back() {
    for (restored, added, stays) in [
        ("shop.test", "shop.test/api", true),
        ("shop.test!", "shop.test/api", false),
        ("shop.test", "debug.test", false),
    ] {
        let split = vec![routed(1, 2, &["shop.test"]), routed(2, 1, &[added])];
        let mut world = after_releases([vec![routed(1, 1, &[restored])], split]);
        back_to_first(&mut world, RollbackOptions::default()).unwrap();
        world.wait(Duration::from_secs(60));
        assert_eq!(world.view().service_named("shop_2").is_some(), stays, "{restored}, {added}");
        world.finish();
        assert!(world.view().service_named("shop_2").is_none());
    }
}

#[test]
fn tasks_stay_whose_port_an_earlier_version_of_skep_has_changed() {
    let mut spec = routed(1, 1, &["shop.test"]);
    let mut world = after_releases([vec![spec.clone()]]);
    spec.routes[0].port = 8000;
    let (service, release) = world.service().with_spec(spec.into(), world.now);
    world.write(vec![Change::Create(release.into())]);
    world.migrate(Service { proven: service.spec_version, update: None, ..service });
    world.finish();
    assert_eq!(world.count(|task| task.spec_version == 2), 0);
}

#[test]
fn restrictions_go_back_to_a_service_that_was_renamed_with_its_host() {
    for (image, wanted) in [("shop-2:latest", "old.test!"), ("grafana/grafana:12", "old.test")] {
        let mut present = routed(2, 2, &["new.test!"]);
        present.task.container.image = image.into();
        let mut targets = [routed(1, 1, &["old.test"])];
        targets[0].task.container.image = "shop-1:latest".into();
        crate::rollout::release::keep_restrictions(&[&present], &mut targets);
        assert_eq!(targets[0].routes, routed(1, 1, &[wanted]).routes);
    }
}

#[test]
fn new_tasks_can_serve_the_route_that_is_kept_until_their_release_succeeds() {
    let mut world = after_releases([vec![routed(1, 1, &["shop.test"])]]);
    deploy(&mut world, vec![service(1, 2)], ReleasePolicy::default());
    let ingress = world.view().ingress().unwrap().id;
    assert_eq!(
        world.count(
            |task| task.spec_version == 2 && task.networks.iter().any(|place| place.network == ingress)
        ),
        1
    );
}

#[test]
fn routes_stay_until_the_web_server_that_replaces_them_is_proven() {
    let mut deployed = after_releases([vec![routed(1, 1, &["shop.test"])]]);
    deployed.deploy_as(1, ServiceSpec { task: service(1, 2).task, ..publishing(1, 80) });
    let mut rolled_back = after_web_server("shop.test");
    back_to_first(&mut rolled_back, RollbackOptions::default()).unwrap();
    for mut world in [deployed, rolled_back] {
        world.wait(Duration::from_secs(60));
        assert_eq!(ways_in(&world), (0, 1));
        world.finish();
        assert_eq!(ways_in(&world), (1, 0));
    }
}

#[test]
fn a_rollback_publishes_no_port_that_leads_past_a_restriction() {
    let guarded = routed(1, 2, &["shop.test!"]);
    let own_port = after_releases([vec![publishing(1, 8080)], vec![guarded.clone()]]);
    assert!(own_port.rollback_target().is_none());
    for mut world in [own_port, after_web_server("shop.test!")] {
        let refusal = back_to_first(&mut world, RollbackOptions::default()).unwrap_err();
        assert!(refusal.contains("past the restriction of https://shop.test"), "{refusal}");
        back_to_first(&mut world, RollbackOptions { lift_restrictions: true, ..RollbackOptions::default() })
            .unwrap();
    }
    let still_published = ServiceSpec { endpoint: publishing(1, 8081).endpoint, ..guarded };
    assert!(after_releases([vec![publishing(1, 8080)], vec![still_published]]).rollback_target().is_some());
}

#[test]
fn a_port_of_another_service_counts_if_the_restriction_is_newer() {
    for mode in [PortMode::Ingress, PortMode::Host] {
        for (former, is_refused) in [(&[][..], true), (&["shop.test"], true), (&["shop.test!"], false)] {
            let mut front = publishing(1, 8080);
            front.endpoint.ports[0].mode = mode;
            let mut world = after_releases([
                vec![front, routed(2, 1, former)],
                vec![service(1, 2), routed(2, 2, &["shop.test!"])],
            ]);
            assert_eq!(world.rollback_target().is_none(), is_refused, "{mode:?} {former:?}");
            assert_eq!(back_to_first(&mut world, RollbackOptions::default()).is_err(), is_refused);
        }
    }
}

#[test]
fn a_rollback_names_the_addresses_that_it_goes_on_allowing() {
    let mut moved = routed(1, 2, &["shop.test"]);
    moved.routes[0].allow = vec!["192.0.2.1".into()];
    let view = after_releases([vec![routed(1, 1, &["shop.test!"])], vec![moved]]).view();
    let first = view.stack_revision("shop", 1).unwrap();
    let warnings =
        roll_back(&view, first, NewRevision::default(), RollbackOptions::default()).unwrap().warnings;
    assert!(warnings.concat().contains("still allows 192.0.2.1"), "{warnings:?}");
}

#[test]
fn a_second_rollback_goes_further_back_although_a_restriction_has_changed_its_service() {
    let mut world = after_releases([
        vec![routed(1, 1, &["shop.test"])],
        vec![routed(1, 2, &["shop.test"])],
        vec![service(1, 3), routed(2, 1, &["shop.test!"])],
    ]);
    let id = ServiceId::new(1);
    let version = world.view().service(id).unwrap().meta.version;
    world.write(vec![Change::Remove { key: skep_model::ObjectKey::Service(id), version }]);
    back_to(&mut world, 2, RollbackOptions::default()).unwrap();
    world.finish();
    let view = world.view();
    let target = crate::default_target(&view, "shop", RollbackOptions::default());
    assert_eq!(target.map(|target| target.revision), Some(1));
}

#[test]
fn a_port_is_reopened_if_other_hosts_cannot_reach_its_target_in_that_way_now() {
    let endpoint = |(address, target): (&str, u16)| {
        let mut endpoint = publishing(1, 8080).endpoint;
        endpoint.ports[0].address = address.parse().ok();
        endpoint.ports[0].target = target;
        endpoint
    };
    for (former, present, is_refused) in [
        (("192.0.2.1", 80), ("127.0.0.1", 80), true),
        (("192.0.2.1", 80), ("192.0.2.1", 80), false),
        (("192.0.2.1", 80), ("any", 80), false),
        (("any", 80), ("any", 9090), true),
        (("any", 80), ("192.0.2.1", 9090), true),
        (("any", 80), ("192.0.2.1", 80), false),
        (("any", 80), ("127.0.0.1", 9090), false),
        (("127.0.0.1", 80), ("any", 9090), false),
    ] {
        let mut world = after_releases([
            vec![ServiceSpec { endpoint: endpoint(former), ..service(1, 1) }],
            vec![ServiceSpec { endpoint: endpoint(present), ..routed(1, 2, &["shop.test!"]) }],
        ]);
        assert_eq!(world.rollback_target().is_none(), is_refused, "{former:?} {present:?}");
        assert_eq!(back_to_first(&mut world, RollbackOptions::default()).is_err(), is_refused);
    }
}

#[test]
fn a_port_stays_closed_after_its_revision_has_left_the_history() {
    let later = (2..40).map(|tag| vec![service(1, 2), routed(2, tag, &["shop.test!"])]);
    let world = after_releases([vec![publishing(1, 8080), service(2, 1)]].into_iter().chain(later));
    assert!(world.view().stack_revision("shop", 1).is_none());
    let outcome = rollback_target(&world.view(), &world.service(), RollbackOptions::default());
    assert!(matches!(outcome, Err(crate::NoRollback::BypassesRestriction(_))), "{outcome:?}");
}

#[test]
fn each_reopened_port_is_compared_with_the_restrictions_of_its_own_time() {
    let mut two_ports = publishing(1, 8080);
    two_ports.endpoint.ports.push(PortConfig { target: 90, published: 9090, ..two_ports.endpoint.ports[0] });
    let world = after_releases([
        vec![two_ports.clone(), routed(2, 1, &["shop.test"])],
        vec![publishing(1, 8080), routed(2, 1, &["shop.test!"])],
        vec![service(1, 2), routed(2, 1, &["shop.test!"])],
    ]);
    let front = Service { previous_spec: Some(two_ports.into()), ..Service::clone(&world.service()) };
    let refusal = rollback_target(&world.view(), &front, RollbackOptions::default()).unwrap_err().to_string();
    assert!(refusal.contains("port 90 of"), "{refusal}");
}

#[test]
fn a_port_stays_closed_that_led_to_the_server_behind_an_older_restriction() {
    for (target, is_refused) in [(80, true), (22, false)] {
        let mut endpoint = publishing(1, 8080).endpoint;
        endpoint.ports[0].target = target;
        let mut world = after_releases([
            vec![ServiceSpec { endpoint, ..routed(1, 1, &["shop.test!"]) }],
            vec![routed(1, 2, &["shop.test!"])],
        ]);
        assert_eq!(world.rollback_target().is_none(), is_refused);
        assert_eq!(back_to_first(&mut world, RollbackOptions::default()).is_err(), is_refused);
    }
}

#[test]
fn a_port_stays_closed_although_its_service_was_renamed() {
    for (present, is_refused) in [(&["shop.test!"][..], true), (&[], false)] {
        let open = ServiceSpec { endpoint: publishing(1, 8080).endpoint, ..routed(1, 1, &["shop.test!"]) };
        let mut world = after_releases([vec![open], vec![service(1, 2), routed(2, 1, present)]]);
        let id = ServiceId::new(1);
        let version = world.view().service(id).unwrap().meta.version;
        world.write(vec![Change::Remove { key: skep_model::ObjectKey::Service(id), version }]);
        assert_eq!(back_to_first(&mut world, RollbackOptions::default()).is_err(), is_refused, "{present:?}");
    }
}
