//! What the table of settings says about one spec.

use super::expand::Settings;
use crate::{ContainerSpec, Grant, Invalid, ServiceSpec};

impl ServiceSpec {
    /// The data format that its newest setting needs, and that setting, written for users. 0 if the last release has them all.
    pub fn needed_format(&self) -> (u32, &'static str) {
        let mut needed = (0, "");
        self.raise_format(&mut needed);
        needed
    }

    /// The grants that it needs for what it uses of its node.
    pub fn needed_grants(&self) -> Vec<Grant> {
        let mut grants = Vec::new();
        self.add_grants(&mut grants);
        grants
    }

    /// The spec without the values that the roles view and operate may not read.
    #[must_use]
    pub fn redacted(&self) -> Self {
        let mut spec = self.clone();
        spec.redact();
        spec
    }
}

impl ContainerSpec {
    /// Checks the numbers whose rows give a range.
    pub(crate) fn validate_ranges(&self) -> Result<(), Invalid> {
        self.check_ranges()
    }
}

#[cfg(test)]
mod tests {
    use crate::{
        Hook, Mount, MountKind, PreStartStep, Route, SERVICE_SETTINGS, ServiceSpec, SettingRow, VolumeMount,
    };

    #[test]
    fn a_path_leads_to_its_rows_with_or_without_those_that_have_no_key() {
        let keys = |path| Vec::from_iter(SettingRow::along(SERVICE_SETTINGS, path).iter().map(|row| row.key));
        assert_eq!(keys("task.container.mounts[1].target"), ["", "", "volumes"]);
        assert_eq!(keys("container.shares.cpus"), ["", "", "cpuset"]);
        assert_eq!(keys("health.interval"), ["healthcheck", "interval"]);
        assert_eq!(keys("interval"), [""; 0]);
    }

    #[test]
    fn no_password_is_left_in_a_redacted_spec() {
        let environment = vec!["A=password".to_owned()];
        let hook = Hook { environment: environment.clone(), ..Hook::default() };
        let options = crate::Labels::from([("o".to_owned(), "password".to_owned())]);
        let mut spec = ServiceSpec::default();
        spec.pre_start.push(PreStartStep { environment: environment.clone(), ..PreStartStep::default() });
        spec.routes.push(Route { request_headers: options.clone(), ..Route::default() });
        let kind = MountKind::Volume(VolumeMount { options, ..VolumeMount::default() });
        let container = &mut spec.task.container;
        container.mounts.push(Mount { target: "/data".into(), kind, read_only: false });
        container.environment = environment;
        container.post_start.push(hook.clone());
        container.pre_stop.push(hook);
        let shown = format!("{:?}", spec.redacted());
        assert_eq!((shown.matches("password").count(), shown.matches("(hidden)").count()), (0, 6));
    }

    #[cfg(feature = "testing")]
    proptest::proptest! {
        #![proptest_config(proptest::prelude::ProptestConfig::with_cases(16))]

        #[test]
        fn every_setting_that_needs_a_grant_can_be_granted(spec: ServiceSpec) {
            for grant in spec.needed_grants().iter().filter(|grant| grant.kind == crate::GrantKind::Setting) {
                assert_eq!(grant.validate(), Ok(()));
            }
        }
    }
}
