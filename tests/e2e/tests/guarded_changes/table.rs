//! Reads table.yml, which explains the fields of a row.

use std::fs;

use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use skep_harness::workspace;

use super::browser::Action;

type Mapping = Map<String, Value>;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Client {
    Up,
    StackDeploy,
    Command,
    DockerCommand,
    Python,
    DashboardPaste,
    DashboardDialog,
    DockerDeploy,
}

impl Client {
    /// None for the dashboard, which shows what needs consent before it sends the change.
    pub(super) fn code_of_refusal(self) -> Option<i32> {
        match self {
            Self::Up | Self::StackDeploy | Self::Command => Some(8),
            Self::DockerCommand | Self::Python | Self::DockerDeploy => Some(1),
            Self::DashboardPaste | Self::DashboardDialog => None,
        }
    }
}

#[derive(Default, Deserialize, Serialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Row {
    pub(super) name: String,
    pub(super) first: Vec<String>,
    pub(super) before: Mapping,
    top: Mapping,
    /// The keys that each service has unless it sets them.
    each: Mapping,
    pub(super) then: Vec<String>,
    pub(super) has_data: Option<String>,
    pub(super) file: Option<Mapping>,
    pub(super) project: Option<String>,
    pub(super) prune: bool,
    pub(super) command: Option<String>,
    pub(super) python: Option<String>,
    pub(super) only_skep: bool,
    pub(super) refused: Option<String>,
}

pub(super) fn rows(topic: &str) -> Vec<Row> {
    let text = fs::read_to_string(workspace().join("tests/e2e/tests/guarded_changes/table.yml")).unwrap();
    let mut table: serde_yaml::Value = serde_yaml::from_str(&text).unwrap();
    table.apply_merge().unwrap();
    let mut rows: Vec<Row> = serde_yaml::from_value(table[topic].clone()).unwrap();
    let defaults: Row = serde_yaml::from_value(table["defaults"].clone()).unwrap();
    for row in &mut rows {
        row.top = overlaid(&defaults.top, &row.top);
        row.each = overlaid(&defaults.each, &row.each);
    }
    rows
}

fn overlaid(defaults: &Mapping, own: &Mapping) -> Mapping {
    defaults.clone().into_iter().chain(own.clone()).collect()
}

impl Row {
    /// The clients that can express the change.
    pub(super) fn clients(&self) -> Vec<Client> {
        let all = [
            (Client::Up, self.file.is_some()),
            (Client::StackDeploy, self.file.is_some()),
            (Client::Command, self.command.is_some()),
            (Client::DockerCommand, self.command.is_some() && !self.only_skep),
            (Client::Python, self.python.is_some()),
            (Client::DashboardPaste, self.paste("shop").is_some()),
            (Client::DashboardDialog, self.dialog().is_some()),
            (Client::DockerDeploy, self.file.is_some() && !self.only_skep),
        ];
        all.into_iter().filter_map(|(client, can)| can.then_some(client)).collect()
    }

    /// The new file as it is pasted into the dashboard. None if it has a relative path or names another file.
    pub(super) fn paste<'r>(&self, stack: &'r str) -> Option<Action<'r>> {
        let text = self.stack_file(self.file.as_ref()?);
        let needs_directory = text.contains("./") || text.contains("file:");
        if needs_directory {
            return None;
        }
        Some(Action::Paste { stack, text, prune: self.prune })
    }

    /// The dashboard's dialog that does all that the command does, if there is one.
    pub(super) fn dialog(&self) -> Option<Action<'_>> {
        let change = |service, verb, value| Some(Action::ChangeService { service, verb, value });
        match Vec::from_iter(self.command.as_ref()?.split(' '))[..] {
            ["service", "scale", pair] => {
                let (service, replicas) = pair.split_once('=').unwrap();
                change(service, "Scale", Some(replicas))
            }
            ["service", "update", "--image", image, service] => change(service, "Update image", Some(image)),
            ["service", "rm", service] => change(service, "Remove", None),
            ["node", "drain", node] => Some(Action::Drain { node }),
            _ => None,
        }
    }

    /// The same row with another name for `shop`, and with `/srv` below `root`.
    pub(super) fn placed(&self, stack: &str, root: &str) -> Self {
        let text = serde_json::to_string(self).unwrap();
        serde_json::from_str(&text.replace("shop", stack).replace("/srv/", &format!("{root}/srv/"))).unwrap()
    }

    /// A stack file with these services.
    pub(super) fn stack_file(&self, services: &Mapping) -> String {
        let mut file = Value::from(self.top.clone());
        for (name, own) in services {
            let mut service = Value::from(overlaid(&self.each, own.as_object().unwrap()));
            service["deploy"]["update_config"]["monitor"] = "1ms".into();
            file["services"][name] = service;
        }
        serde_yaml::to_string(&file).unwrap()
    }
}
