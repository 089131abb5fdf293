//! Conversions of schedules, steps, and the history of stacks and jobs.

use super::{defaulted_words, message};

defaulted_words!(RunOverlap { Skip, Wait, Replace });
defaulted_words!(RunResult { Running, Succeeded, Failed, Replaced, Skipped, Missed });
defaulted_words!(RevisionCause { Deployment, Rollback, AutomaticRollback, ServiceChange, ServiceRollback });
defaulted_words!(RevisionOutcome { InProgress, Succeeded, Failed, RolledBack, Superseded });

message!(PreStartStep as Step { command, entrypoint, image, user, working_directory, environment, privileged, timeout });
message!(PreStart { version, steps, done, holds_tasks, failure });
message!(Schedule { cron, zone, overlap, timeout } nested { catch_up });
message!(JobHistory { next_at, planned_at, used, records, succeeded_at, failures, misses });
message!(Period { first, last });
message!(RunRecord { run, since_spec_version, due_at, ticks, started_at, ended_at, result } worded { message + message_output_at });
message!(ReleasePolicy { rolls_back, timeout });
message!(StackRevision {
    stack, revision, name, at, cause, restores, message, user, services, networks, outcome, ended_at,
    accepts_unhealthy,
} nested { meta, policy } worded { error + error_output_at });
message!(RecordedService { name, id, spec_version, replicas, registry_login, watched, rolled_back });
message!(RecordedNetwork { id } nested { spec });
defaulted_words!(ReleaseCause { Update, Rollback, Restart, Rotation });
defaulted_words!(ReleaseState { Waiting, RollingOut, Idle, Unhealthy, Proven, Failed, Superseded });
defaulted_words!(OneTimeRun { None, Begun, Finished });
defaulted_words!(ScaleReset { None, Pending, Applied });
message!(Releases { earlier, replicas, deferred, interrupted } nested { wanted, settings });
message!(OpenedData { slot, spec_version });
message!(Release { number, cause, adds_replicas, opened_slots, state, run } worded { error + error_output_at });
message!(OperatorSettings { replicas, stopped, suspended, restarts });
message!(Deferred { awaits_stack, scale_reset, before, routes });
