//! Finds redirects that lead back to their own route.

use skep_model::{Check, Finding, Route};
use skep_store::View;

use super::route_for;

/// This cannot be refused with the spec, because another service may have the target's path.
pub(super) fn redirect_loop(view: &View, route: &Route) -> Option<Finding> {
    let target = Route::at(&route.redirect).ok()?;
    let (_, next) = route_for(view, &target.host, &target.path)?;
    if !next.has_same_name(route) || (route.plain && !target.plain) {
        return None;
    }
    let finding = Finding::warning(Check::Services, format!("{} redirects in a loop", route.url()))
        .cause(format!("its target {} has no route of its own", route.redirect))
        .fix("add a route for the target, or use redirect_patterns");
    Some(finding.at(&route.host).about(format!("redirect of {}", route.name())))
}

#[cfg(test)]
mod tests {
    use skep_model::{Change, Service, ServiceId, ServiceSpec, Timestamp};
    use skep_store::{Scratch, Store};

    use super::*;

    #[test]
    fn a_redirect_below_its_own_path_needs_a_route_there() {
        let root = Route { redirect: "https://shop.test/app".into(), ..Route::at("shop.test").unwrap() };
        for (other, is_loop) in [("shop.test/app", false), ("shop.test/other", true)] {
            let spec = ServiceSpec {
                routes: vec![root.clone(), Route::at(other).unwrap()],
                ..ServiceSpec::default()
            };
            let mut scratch = Scratch::new(Store::default().view());
            scratch.apply([Change::Create(
                Service::new(ServiceId::new(1), spec.into(), Timestamp::NEVER).0.into(),
            )]);
            assert_eq!(redirect_loop(&scratch.view(), &root).is_some(), is_loop);
        }
    }
}
