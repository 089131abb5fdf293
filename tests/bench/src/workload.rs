//! Services for the measures.

use std::time::Duration;

use anyhow::{Context, Result};
use serde_json::{Value, json};

use crate::image;
use crate::patience::until;
use skep_harness::Api;

/// Pause between two checks of a single task. Both sides answer such a call within one or two milliseconds.
const TASK_PAUSE: Duration = Duration::from_millis(5);
/// Pause between two checks of a count. Checking more often would add work for the measured daemon.
const COUNT_PAUSE: Duration = Duration::from_millis(25);
/// More memory than any node has.
const UNPLACEABLE_BYTES: u64 = 1 << 50;

/// A service on either side, created through the same API calls.
#[derive(Debug)]
pub(crate) struct Service<'a> {
    api: &'a Api,
    id: String,
    spec: Value,
}

impl<'a> Service<'a> {
    /// Creates a service whose containers sleep.
    pub(crate) fn create(api: &'a Api, name: &str, replicas: u32) -> Result<Self> {
        Self::of(api, spec(name, replicas))
    }

    /// Creates a service whose tasks fit on no node.
    pub(crate) fn create_pending(api: &'a Api, name: &str, replicas: u32) -> Result<Self> {
        let mut spec = spec(name, replicas);
        spec["TaskTemplate"]["Resources"] = json!({ "Reservations": { "MemoryBytes": UNPLACEABLE_BYTES } });
        Self::of(api, spec)
    }

    /// Creates a service with one task, whose health check always passes.
    pub(crate) fn create_checked(api: &'a Api, name: &str, interval: Duration) -> Result<Self> {
        let mut spec = spec(name, 1);
        spec["TaskTemplate"]["ContainerSpec"]["Healthcheck"] =
            json!({ "Test": ["CMD", "/bin/true"], "Interval": interval.as_nanos() });
        Self::of(api, spec)
    }

    fn of(api: &'a Api, spec: Value) -> Result<Self> {
        let created = api.post("/services/create", &spec)?;
        let id = created["ID"].as_str().context("the new service has no ID")?.to_owned();
        Ok(Self { api, id, spec })
    }

    /// Changes the number of replicas.
    pub(crate) fn scale(&mut self, replicas: u32) -> Result<()> {
        let version = self.api.get(&format!("/services/{}", self.id))?["Version"]["Index"].clone();
        self.spec["Mode"]["Replicated"]["Replicas"] = replicas.into();
        self.api.post(&format!("/services/{}/update?version={version}", self.id), &self.spec).map(drop)
    }

    /// Waits until the service's only task is reported as running. Returns the process id of its container.
    pub(crate) fn wait_for_task(&self) -> Result<u32> {
        until("the task runs", TASK_PAUSE, || {
            let tasks = self.api.list("/tasks", &json!({ "service": [self.id] }))?;
            let Some(status) = tasks.first().map(|task| &task["Status"]) else { return Ok(None) };
            let process = status["ContainerStatus"]["PID"].as_u64();
            Ok(process.filter(|_| status["State"] == "running"))
        })
        .and_then(|process| Ok(u32::try_from(process)?))
    }

    /// Waits until this many tasks are reported as running.
    pub(crate) fn wait_for_count(&self, replicas: u32) -> Result<()> {
        until(&format!("{replicas} tasks run"), COUNT_PAUSE, || {
            let services = self.api.list("/services?status=true", &json!({ "id": [self.id] }))?;
            let running = services.first().and_then(|found| found["ServiceStatus"]["RunningTasks"].as_u64());
            Ok((running == Some(replicas.into())).then_some(()))
        })
    }

    /// Waits until the task in the last slot is pending. Both sides create tasks in order.
    pub(crate) fn wait_for_pending(&self, slots: u32) -> Result<()> {
        let name = self.spec["Name"].as_str().unwrap_or_default();
        // Listing all tasks would cost the daemon more memory than the tasks that are measured.
        let filters = json!({ "name": [format!("{name}.{slots}.")] });
        until("the last task is pending", Duration::from_millis(200), || {
            let tasks = self.api.list("/tasks", &filters)?;
            Ok(tasks.first().is_some_and(|task| task["Status"]["State"] == "pending").then_some(()))
        })
    }

    /// Removes the service without waiting for its containers.
    pub(crate) fn delete(&self) -> Result<()> {
        self.api.delete(&format!("/services/{}", self.id)).map(drop)
    }

    /// Removes the service and waits until its containers are gone.
    pub(crate) fn remove(self) -> Result<()> {
        self.delete()?;
        until_no_container(self.api)
    }
}

/// Waits until a daemon has no containers.
pub(crate) fn until_no_container(api: &Api) -> Result<()> {
    until("the containers are gone", Duration::from_millis(100), || {
        let left = api.get("/containers/json?all=true")?;
        Ok(left.as_array().is_some_and(Vec::is_empty).then_some(()))
    })
}

/// The pause between two checks whether so many tasks run.
pub(crate) fn pause(count: u32) -> Duration {
    if count == 1 { TASK_PAUSE } else { COUNT_PAUSE }
}

fn spec(name: &str, replicas: u32) -> Value {
    json!({
        "Name": name,
        "TaskTemplate": { "ContainerSpec": {
            "Image": image::NAME,
            "Command": ["/bin/sleep", "1000000"],
            // As process 1, sleep ignores SIGTERM, so removal would take ten seconds.
            "StopSignal": "KILL",
        } },
        "Mode": { "Replicated": { "Replicas": replicas } },
    })
}
