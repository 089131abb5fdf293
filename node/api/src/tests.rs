//! Tests the API through its router, with a fake node and a store without Raft.

mod access_test;
mod bench;
mod build_test;
mod change_test;
mod container_test;
mod content_test;
mod docker_test;
mod docs_test;
mod event_test;
mod kept_log_test;
mod lock_test;
mod log_test;
mod network_test;
mod node_test;
mod overview_test;
mod reach_test;
mod registry_test;
mod serve_test;
mod swarm_test;
mod update_test;
mod usage_test;
mod verbs_test;
mod volume_test;
mod why_test;
