//! A stack file that was written from a running swarm.

use std::collections::BTreeSet;
use std::path::Path;

use super::declared::Declarations;
use super::section::Section;
use crate::Problem;
use crate::caller::{Caller, Dialect, Source};
use crate::load::{Loaded, escape, load};
use crate::yaml::{Node, write};

/// A stack file, and what its user has to know.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StackFile {
    /// The name of the stack.
    pub stack: String,
    /// The file. It begins with the other fields as comments.
    pub text: String,
    /// Commands to run before the stack is deployed. `FILE` stands for a file with the content of a secret.
    pub before: Vec<String>,
    /// What the file cannot say, or what Skep does not have.
    pub lost: Vec<String>,
    /// The names of the configs whose content must be in the directory `configs` beside the file, in files of that
    /// name.
    pub configs: BTreeSet<String>,
}

impl StackFile {
    pub(super) fn new(stack: &str, services: Section, policy: Section, declared: Declarations<'_>) -> Self {
        let mut file = Section::default();
        file.put("name", stack);
        file.put("services", services);
        // A stack has this network without saying so.
        file.put("networks", declared.networks.into_section().without_empty("default"));
        file.put("volumes", declared.volumes.into_section());
        file.put("secrets", declared.secrets.into_section());
        file.put("configs", declared.configs.into_section());
        file.put("x-skep", policy);
        let mut tree = file.into_node();
        escape(&mut tree);
        let mut lost = declared.lost;
        let body = deployable(stack, tree, &mut lost);
        let mut before: Vec<String> = declared.commands.into_iter().collect();
        // Other stacks need the swarm's settings too.
        before.sort_by_key(|command| command.starts_with("skep stack deploy"));
        let text = format!("{}{body}", head(stack, &before, &lost));
        Self { stack: stack.to_owned(), text, before, lost, configs: declared.saved }
    }
}

/// Writes the file without values that Skep refuses, for example a log driver that it does not have.
fn deployable(stack: &str, mut tree: Node, lost: &mut Vec<String>) -> String {
    loop {
        let text = write(&tree);
        let (problems, is_deployable) = match check(stack, &text) {
            Ok(read) => (read.warnings, true),
            Err(refused) => (refused, false),
        };
        lost.extend(problems.iter().map(|problem| format!("{}: {}", problem.path, problem.message)));
        // Later items of a list keep their place until they are removed.
        let removed =
            problems.iter().rev().filter(|problem| !is_deployable && tree.remove(&problem.path)).count();
        if removed == 0 {
            return text;
        }
    }
}

fn check(stack: &str, text: &str) -> Result<Loaded, Vec<Problem>> {
    let caller = Caller {
        project: stack,
        dialect: Dialect::Stack,
        base_dir: Path::new("/"),
        variable: &|_| None,
        // The contents of configs are saved later.
        read: &|_, _| Ok(vec![b' ']),
    };
    load(&[Source { shown: stack, text }], caller)
}

fn head(stack: &str, before: &[String], lost: &[String]) -> String {
    let mut lines = vec![format!("Deploy this stack with: skep stack deploy -c {stack}.yml {stack}")];
    if !before.is_empty() {
        lines.push("First create what it needs, unless it is there:".to_owned());
        lines.extend(before.iter().map(|command| format!("    {command}")));
    }
    if !lost.is_empty() {
        lines.push("This could not be carried over:".to_owned());
        lines.extend(lost.iter().map(|left| format!("    {left}")));
    }
    // A value from the swarm may contain line breaks, which would end the comment.
    lines.iter().map(|line| format!("# {}\n", line.replace(char::is_control, " "))).collect()
}
