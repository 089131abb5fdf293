//! Service flags for the lists of the container's process: variables, groups, sysctls, ulimits and hooks.

use clap::Args;
use skep_client::Failure;
use skep_model::{Hook, ServiceSpec, Ulimit};
use skep_terminal::flag_values::ulimit;

use super::lists::{
    add_words, put_items, put_pairs, put_variables, remove_items, remove_keys, remove_variables, remove_words,
};
use super::variables::{filled, read};

/// Variables, groups, sysctls, ulimits and hooks of a new service.
#[derive(Debug, Args)]
pub(crate) struct ProcessLists {
    /// Set environment variables. NAME alone takes its value from your environment.
    #[arg(short, long, value_name = "NAME[=VALUE]")]
    env: Vec<String>,
    /// Read in a file of environment variables.
    #[arg(long, value_name = "FILE")]
    env_file: Vec<String>,
    /// Set one or more supplementary user groups for the container.
    #[arg(long, value_name = "GROUP")]
    group: Vec<String>,
    /// Sysctl options.
    #[arg(long, value_name = "NAME=VALUE")]
    sysctl: Vec<String>,
    /// Ulimit options.
    #[arg(long, value_name = "NAME=SOFT[:HARD]", value_parser = ulimit)]
    ulimit: Vec<Ulimit>,
    /// Command to run in each container after it starts. The task counts as running once the command
    /// succeeds.
    #[arg(long, value_name = "COMMAND", value_parser = hook)]
    post_start: Vec<Hook>,
    /// Command to run in each container before the stop signal. It must finish within the grace period.
    #[arg(long, value_name = "COMMAND", value_parser = hook)]
    pre_stop: Vec<Hook>,
}

/// Changes to the variables, groups, sysctls, ulimits and hooks of a service.
#[derive(Debug, Args)]
pub(crate) struct ProcessChanges {
    /// Add or update an environment variable.
    #[arg(long, value_name = "NAME[=VALUE]")]
    env_add: Vec<String>,
    /// Remove an environment variable.
    #[arg(long, value_name = "NAME")]
    env_rm: Vec<String>,
    /// Add an additional supplementary user group to the container.
    #[arg(long, value_name = "GROUP")]
    group_add: Vec<String>,
    /// Remove a previously added supplementary user group from the container.
    #[arg(long, value_name = "GROUP")]
    group_rm: Vec<String>,
    /// Add or update a Sysctl option.
    #[arg(long, value_name = "NAME=VALUE")]
    sysctl_add: Vec<String>,
    /// Remove a Sysctl option.
    #[arg(long, value_name = "NAME")]
    sysctl_rm: Vec<String>,
    /// Add or update a ulimit option.
    #[arg(long, value_name = "NAME=SOFT[:HARD]", value_parser = ulimit)]
    ulimit_add: Vec<Ulimit>,
    /// Remove a ulimit option.
    #[arg(long, value_name = "NAME")]
    ulimit_rm: Vec<String>,
    /// Replace the commands to run after the start; an empty value removes them.
    #[arg(long, value_name = "COMMAND", value_parser = hook)]
    post_start: Vec<Hook>,
    /// Replace the commands to run before the stop signal; an empty value removes them.
    #[arg(long, value_name = "COMMAND", value_parser = hook)]
    pre_stop: Vec<Hook>,
}

impl ProcessLists {
    pub(crate) fn apply(&self, spec: &mut ServiceSpec) -> Result<(), Failure> {
        let container = &mut spec.task.container;
        put_variables(&mut container.environment, &read(&self.env_file, &self.env)?);
        add_words(&mut container.groups, &self.group);
        put_pairs(&mut container.sysctls, &self.sysctl);
        put_items(&mut container.ulimits, &self.ulimit, |limit| limit.name.clone());
        container.post_start = some(&self.post_start);
        container.pre_stop = some(&self.pre_stop);
        Ok(())
    }
}

impl ProcessChanges {
    pub(crate) fn apply(&self, spec: &mut ServiceSpec) {
        let container = &mut spec.task.container;
        remove_variables("--env-rm", &mut container.environment, &self.env_rm);
        put_variables(&mut container.environment, &self.env_add.iter().map(filled).collect::<Vec<_>>());
        remove_words("--group-rm", &mut container.groups, &self.group_rm);
        add_words(&mut container.groups, &self.group_add);
        remove_keys("--sysctl-rm", &mut container.sysctls, &self.sysctl_rm);
        put_pairs(&mut container.sysctls, &self.sysctl_add);
        remove_items("--ulimit-rm", &mut container.ulimits, &self.ulimit_rm, |limit, name| {
            limit.name == *name
        });
        put_items(&mut container.ulimits, &self.ulimit_add, |limit| limit.name.clone());
        if !self.post_start.is_empty() {
            container.post_start = some(&self.post_start);
        }
        if !self.pre_stop.is_empty() {
            container.pre_stop = some(&self.pre_stop);
        }
    }
}

fn some(hooks: &[Hook]) -> Vec<Hook> {
    hooks.iter().filter(|hook| !hook.command.is_empty()).cloned().collect()
}

fn hook(line: &str) -> Result<Hook, String> {
    Ok(Hook { command: skep_compose::split_command(line)?, ..Hook::default() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_empty_hook_takes_all_away() {
        assert_eq!(some(&[hook("").unwrap()]), []);
        assert_eq!(some(&[hook("sh -c 'a b'").unwrap()])[0].command, ["sh", "-c", "a b"]);
    }
}
