//! Tests that visitors are neither let in nor shut out when a site changes its name, its port or its service.

use skep_model::{Change, ForwardAuth, ReleasePolicy, Route, Service, ServiceSpec};

use super::fixture::World;
use super::history_test::{deploy, service};
use crate::{NewRevision, RollbackOptions, inherited_pauses, roll_back, rollback_target};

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
    guarded.routes[0].forward_auth = Some(auth.into());
    let view = after_releases([vec![routed(1, 1, &["shop.test"])], vec![guarded, routed(2, 1, &["auth.test"])]]).view();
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
        world.write(vec![Change::Update(Service { paused_routes, ..Service::clone(&world.service()) }.into())]);
        let before = world.view();
        deploy(&mut world, vec![routed(1, 1, &["a.test", "b.test", "c.test"])], ReleasePolicy::default());
        world.write(inherited_pauses(&before, &world.view(), "shop"));
        assert_eq!(world.service().paused_routes.len(), wanted);
    }
}
