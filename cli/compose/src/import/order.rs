//! Decides which stacks are deployed before which.

use std::collections::{BTreeMap, BTreeSet};

use super::declared::Declarations;
use super::traefik::RoutedService;

/// For each stack, those that come before it.
#[derive(Debug, Default)]
pub(super) struct DeploymentOrder(BTreeMap<String, BTreeSet<String>>);

impl DeploymentOrder {
    /// A missing shield opens a path, while a missing authentication service only closes one. So where the two ask for
    /// opposite orders, the shield wins.
    pub(super) fn new(stacks: &BTreeMap<String, Vec<RoutedService>>) -> Self {
        let services = || stacks.iter().flat_map(|(stack, all)| all.iter().map(move |it| (stack, it)));
        let stack_of =
            |name: &String| services().find(|(_, it)| it.spec["Name"] == *name).map(|(stack, _)| stack);
        let mut order = Self::default();
        for (stack, service) in services() {
            service.shields.iter().filter_map(stack_of).for_each(|first| order.add(first, stack));
        }
        for (stack, service) in services() {
            for first in service.authenticators.iter().filter_map(stack_of) {
                if !order.waits_for(first, stack) {
                    order.add(first, stack);
                }
            }
        }
        order
    }

    /// Adds the advice for one stack to its file.
    pub(super) fn advise(&self, stack: &str, declared: &mut Declarations<'_>) {
        for first in self.0.get(stack).into_iter().flatten() {
            if self.waits_for(first, stack) {
                declared.lost.push(format!(
                    "the routes of this stack and of {first} guard each other, so no order of deployment is safe: keep \
                     ports 80 and 443 closed to clients until both are deployed"
                ));
            } else {
                declared.commands.insert(format!(
                    "skep stack deploy -c {first}.yml {first}  # its routes guard this stack"
                ));
            }
        }
    }

    fn add(&mut self, first: &str, then: &str) {
        if first != then {
            self.0.entry(then.to_owned()).or_default().insert(first.to_owned());
        }
    }

    /// Whether `other` comes before `stack`, directly or through further stacks.
    fn waits_for(&self, stack: &str, other: &str) -> bool {
        let (mut seen, mut pending) = (BTreeSet::new(), vec![stack]);
        while let Some(next) = pending.pop() {
            let earlier = self.0.get(next).into_iter().flatten().map(String::as_str);
            pending.extend(earlier.filter(|name| seen.insert(*name)));
        }
        seen.contains(other)
    }
}
