//! A project in the state before a row's change, and how each client makes that change.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use serde_json::json;
use skep_harness::{Ran, until};

use super::bench::Bench;
use super::table::{Client, Row};

pub(super) struct Project<'b> {
    bench: &'b Bench,
    stack: String,
    directory: PathBuf,
    /// With the names and paths of this project.
    pub(super) row: Row,
}

impl<'b> Project<'b> {
    pub(super) fn before(bench: &'b Bench, row: &Row) -> Self {
        let (stack, root) = bench.next_place();
        let (row, directory) = (row.placed(&stack, root.to_str().unwrap()), root.join(&stack));
        for path in [root.join("srv/pg"), root.join("srv/uploads"), directory.join("data")] {
            fs::create_dir_all(path).unwrap();
        }
        fs::write(directory.join("users"), "ann:secret").unwrap();
        let project = Self { bench, stack, directory, row };
        project.deploy();
        project
    }

    /// Starts the tasks on host0, and leaves the new file in the directory.
    fn deploy(&self) {
        let Self { row, bench, directory, .. } = self;
        let write = |services| fs::write(directory.join("compose.yml"), row.stack_file(services)).unwrap();
        write(&row.before);
        let steps: &[&str] = match bench.cluster.len() {
            1 => &["up"],
            _ => &[
                "node update --availability active host0",
                "node update --availability pause host1",
                "up",
                "node update --availability active host1",
            ],
        };
        let [first, then] = [&row.first, &row.then].map(|lines| lines.iter().map(String::as_str));
        for line in first.chain(steps.iter().copied()).chain(then) {
            let ran = self.skep(line);
            assert_eq!(ran.code, 0, "{}: {line}: {ran:?}", row.name);
        }
        if let Some(task) = &row.has_data {
            until(&format!("{}: the data is recorded", row.name), || {
                self.skep("volume ls --swarm").ok().contains(task).then_some(())
            });
        }
        if let Some(services) = &row.file {
            write(services);
        }
    }

    fn skep(&self, line: &str) -> Ran {
        self.bench.cluster.host(0).skep_at(&self.directory, line)
    }

    fn docker(&self, line: &str) -> Ran {
        self.bench.cluster.host(0).docker(&self.directory, &Vec::from_iter(line.split(' ')))
    }

    /// The dashboard's button would give the consent, so there a dangerous change is cancelled.
    pub(super) fn change(&self, client: Client) -> Ran {
        let row = &self.row;
        let stack = row.project.as_ref().unwrap_or(&self.stack);
        let prune = if row.prune { " --prune" } else { "" };
        let deploy =
            format!("stack deploy --detach=true --resolve-image never{prune} -c compose.yml {stack}");
        let create = format!("service create -d --no-resolve-image -l com.docker.stack.namespace={stack}");
        let command = (row.command.as_deref().unwrap_or_default())
            .replace("service create", &create)
            .replace("service update", "service update -d --no-resolve-image")
            .replace("service scale", "service scale -d");
        let confirm = row.refused.is_none();
        match client {
            Client::Up => self.skep(&format!("up -d{prune} -p {stack}")),
            Client::StackDeploy => self.skep(&deploy),
            Client::Command => self.skep(&command),
            Client::DockerCommand => self.docker(&command),
            Client::Python => self.bench.python(row.python.as_ref().unwrap()),
            Client::DashboardPaste => self.bench.dashboard(&row.paste(stack).unwrap(), confirm),
            Client::DashboardDialog => self.bench.dashboard(&row.dialog().unwrap(), confirm),
            Client::DockerDeploy => self.docker(&deploy),
        }
    }

    /// A line for each node, and for each service, running task, network and secret of this project and its copy.
    pub(super) fn state(&self) -> BTreeSet<String> {
        let api = self.bench.cluster.api(0);
        let list = |path: &str, filters| api.list(path, &filters).unwrap().into_iter();
        let mut lines = BTreeSet::new();
        for stack in self.stacks() {
            let label = [format!("com.docker.stack.namespace={stack}")];
            for kind in ["service", "network", "secret"] {
                for object in list(&format!("/{kind}s"), json!({"label": label})) {
                    lines
                        .insert(format!("{kind} {} {} {}", object["Name"], object["Spec"], object["Pruned"]));
                }
            }
            let tasks = list("/tasks", json!({"label": label, "desired-state": ["running"]}));
            lines.extend(tasks.map(|task| format!("task {}", task["ID"])));
        }
        lines.extend(list("/nodes", json!({})).map(|node| format!("node {} {}", node["ID"], node["Spec"])));
        lines
    }

    fn stacks(&self) -> impl Iterator<Item = &String> {
        self.row.project.iter().chain([&self.stack])
    }
}

impl Drop for Project<'_> {
    fn drop(&mut self) {
        for stack in self.stacks() {
            // A copy that was refused is not there.
            drop(self.bench.cluster.api(0).delete(&format!("/stacks/{stack}")));
        }
    }
}
