//! Runs all planners together on a small simulated cluster, from a deployment to a removal, without a runtime
//! or a clock.

mod address_test;
mod backups_test;
mod canary_test;
mod comeback_test;
mod compose_test;
mod deploy_test;
mod fixture;
mod generations_test;
mod global_test;
mod groups_test;
mod handover_test;
mod health_test;
mod history_test;
mod home_test;
mod identity_test;
mod jobs_test;
mod migration_test;
mod one_off_test;
mod places_test;
mod property_test;
mod proven_test;
mod pruning_test;
mod reaper_test;
mod rebalance_test;
mod release_state_test;
mod release_test;
mod restart_test;
mod route_changes_test;
mod scale_test;
mod schedule_test;
mod shared_network_test;
mod steps_test;
mod update_test;
mod visits_test;
mod volumes_test;
