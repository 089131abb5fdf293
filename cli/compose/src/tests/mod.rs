//! Tests that load whole files and check the spec, warnings or errors.

mod build_test;
mod config_test;
mod content_test;
mod dependency_test;
mod dialect_test;
mod import_test;
mod limits_test;
mod merge_test;
mod node_access_test;
mod release_test;
mod route_test;
mod services_test;
mod traefik_test;
mod volume_policy_test;
mod volumes_from_test;
mod whole_file_test;
mod world;

use world::{World, service, sources, warnings};
