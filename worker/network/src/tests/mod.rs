//! Tests of the whole crate, with real connections between network namespaces. `lab.rs` sets up the hosts and containers.

mod audit_test;
mod change_test;
mod closed_test;
mod firewall_test;
mod ipv6_test;
pub(crate) mod lab;
mod left_out_test;
mod name_test;
mod probe_test;
mod restart_test;
mod saved_ruleset_test;
mod scale_bench;
mod sealed_bench;
mod sealed_guard_test;
mod sealed_kernel_test;
mod sealed_key_test;
mod sealed_restart_test;
mod sealed_test;
mod table_test;
mod traffic_test;
mod tunnel6_test;
mod tunnel_change_test;
mod tunnel_guard_test;
mod tunnel_restart_test;
mod tunnel_test;
