//! Builds on a build host that keeps layers as tar archives and knows a few commands.

mod cache_test;
mod context_file_test;
mod copy_test;
mod escape_test;
mod fake;
mod instructions_test;
mod limits_test;
mod remote_test;
mod run_test;
mod site;
mod stages_test;
