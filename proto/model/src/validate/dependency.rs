//! Validation of `depends_on`.

use std::collections::{BTreeMap, BTreeSet};

use crate::{Dependency, Invalid, ServiceSpec};

/// Checks the services that a service depends on. They need not exist yet: tasks wait until they do.
pub(super) fn validate_dependencies(spec: &ServiceSpec) -> Result<(), Invalid> {
    let mut listed = BTreeSet::new();
    for (index, Dependency { service, .. }) in spec.depends_on.iter().enumerate() {
        let wrong = |reason: String| Err(Invalid::new(format!("depends_on[{index}]"), reason));
        if service.is_empty() {
            return wrong("the service's name is missing".into());
        }
        if *service == spec.name {
            return wrong(format!("'{service}' cannot depend on itself"));
        }
        if !listed.insert(service) {
            return wrong(format!("'{service}' is listed twice"));
        }
    }
    Ok(())
}

/// Checks that no services of a stack wait for each other, which would keep all of them from starting.
pub(super) fn validate_no_cycle(services: &[ServiceSpec]) -> Result<(), Invalid> {
    // A service is taken out of this when it is first reached, so each dependency is followed once.
    let mut unseen: BTreeMap<&str, &[Dependency]> =
        services.iter().map(|service| (service.name.as_str(), service.depends_on.as_slice())).collect();
    while let Some((first, needs)) = unseen.pop_first() {
        // The current path of dependencies. Each entry has those that are still to be followed from there.
        let mut way = vec![(first, needs.iter())];
        let mut on_way = BTreeSet::from([first]);
        while let Some((name, rest)) = way.last_mut() {
            let Some(next) = rest.next().map(|dependency| dependency.service.as_str()) else {
                on_way.remove(*name);
                way.pop();
                continue;
            };
            if on_way.contains(next) {
                let names = way.iter().map(|(name, _)| *name);
                let circle: Vec<&str> = names.skip_while(|name| *name != next).collect();
                let reason = format!("these services wait for each other: {} -> {next}", circle.join(" -> "));
                return Err(Invalid::new("depends_on", reason));
            }
            if let Some(needs) = unseen.remove(next) {
                on_way.insert(next);
                way.push((next, needs.iter()));
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn service(name: &str, needs: &[&str]) -> ServiceSpec {
        let need = |service: &&str| Dependency { service: (*service).to_owned(), ..Dependency::default() };
        ServiceSpec {
            name: name.into(),
            depends_on: needs.iter().map(need).collect(),
            ..ServiceSpec::default()
        }
    }

    #[test]
    fn a_service_names_others_and_each_once() {
        assert_eq!(validate_dependencies(&service("a", &["b", "c"])), Ok(()));
        for needs in [&["a"][..], &[""], &["b", "b"]] {
            assert!(validate_dependencies(&service("a", needs)).is_err(), "{needs:?}");
        }
    }

    #[test]
    fn services_that_wait_for_each_other_are_refused() {
        let diamond =
            [service("a", &["b", "c"]), service("b", &["d"]), service("c", &["d", "x"]), service("d", &[])];
        assert_eq!(validate_no_cycle(&diamond), Ok(()));
        let circle = [service("a", &["b"]), service("b", &["c"]), service("c", &["b"])];
        let reported = validate_no_cycle(&circle).unwrap_err().to_string();
        assert_eq!(reported, "depends_on: these services wait for each other: b -> c -> b");
    }
}
