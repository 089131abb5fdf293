//! What a caller without all rights sees: a view in which nothing else exists.
//!
//! Lists, `why`, the overview and every later reader need no filter of their own. Kinds that are not named here are hidden.

use std::collections::BTreeSet;
use std::sync::Arc;

use skep_model::{
    BackupTarget, Cluster, Grant, GrantKind, JoinTokens, Node, Object, Rights, Role, RootCa, Route,
    ServiceSpec, StackAccess, UnlockKey,
};
use skep_store::View;

use super::guard::{is_own_name, labelled};
use super::redact::{redacted, without_content};
use super::stack_of;
use super::volumes::{overlap, patterns};
use crate::routes::{certified_name, serving};

struct Visibility<'v> {
    view: &'v View,
    rights: &'v Rights,
    /// Those of the caller's services.
    specs: Vec<&'v ServiceSpec>,
    access: Vec<&'v Arc<StackAccess>>,
}

pub(crate) fn visible(view: &View, rights: &Rights) -> View {
    let specs = view.services().map(|it| &*it.spec).filter(|spec| rights.covers(spec.stack())).collect();
    let access = view.all_stack_access().filter(|it| rights.covers(Some(&it.stack))).collect();
    let sight = Visibility { view, rights, specs, access };
    let cluster = view.cluster().map(|cluster| public(cluster).into());
    let all = cluster.into_iter().chain(sight.stacks()).chain(sight.used()).chain(sight.nodes_and_volumes());
    view.with_only(
        all.map(|object| if rights.role < Role::Deploy { redacted(object, rights.role) } else { object }),
    )
}

impl Visibility<'_> {
    /// The stacks with their services, tasks and history.
    fn stacks(&self) -> Vec<Object> {
        let Self { view, rights, .. } = *self;
        let services = view.services().filter(|it| rights.covers(it.spec.stack()));
        let revisions: Vec<_> = view.releases().filter(|it| rights.covers(it.spec.stack())).collect();
        let ids: BTreeSet<_> = revisions.iter().map(|it| it.service).collect();
        let tasks = ids.iter().flat_map(|id| view.service_tasks(*id));
        let tasks = tasks.filter(|task| view.task_spec(task).is_none_or(|spec| rights.covers(spec.stack())));
        let records = view.task_records().filter(|it| ids.contains(&it.service) || rights.stacks.is_empty());
        let stacks = view
            .stacks()
            .cloned()
            .map(Object::Stack)
            .chain(view.all_stack_revisions().cloned().map(Object::StackRevision));
        stacks
            .filter(|it| rights.covers(stack_of(it)))
            .chain(self.access.iter().copied().cloned().map(Object::StackAccess))
            .chain(services.cloned().map(Object::Service))
            .chain(revisions.into_iter().cloned().map(Object::ServiceRelease))
            .chain(tasks.cloned().map(Object::Task))
            .chain(records.cloned().map(Object::TaskRecord))
            .collect()
    }

    /// The networks, secrets, configs and certificates that the stacks own, use or may use.
    fn used(&self) -> Vec<Object> {
        let (view, specs) = (self.view, || self.specs.iter());
        let secrets: BTreeSet<_> = specs().flat_map(|it| it.secrets()).filter_map(|it| it.id).collect();
        let configs: BTreeSet<_> =
            specs().flat_map(|it| &it.task.container.configs).filter_map(|it| it.id).collect();
        let joined: BTreeSet<_> =
            specs().flat_map(|it| &it.task.networks).filter_map(|it| it.target.id()).collect();
        let may_use = |kind, name: &String, labels| {
            self.rights.covers(labelled(labels))
                || self.access.iter().any(|it| it.allows(&Grant::new(kind, name)))
        };
        let networks = view.networks().filter(|it| {
            it.spec.ingress
                || joined.contains(&it.id)
                || may_use(GrantKind::Network, &it.spec.name, &it.spec.labels)
        });
        let secrets = view.secrets().filter(|it| {
            secrets.contains(&it.id) || may_use(GrantKind::Secret, &it.spec.name, &it.spec.labels)
        });
        let configs = view.configs().filter_map(|it| {
            match may_use(GrantKind::Config, &it.spec.name, &it.spec.labels) {
                true => Some(Object::Config(Arc::clone(it))),
                false => configs.contains(&it.id).then(|| without_content(it)),
            }
        });
        let certificates = specs()
            .flat_map(|it| &it.routes)
            .flat_map(|Route { host, .. }| {
                [view.certificate(certified_name(view, host)), serving(view, host)]
            })
            .flatten();
        configs
            .chain(networks.cloned().map(Object::Network))
            .chain(secrets.cloned().map(Object::Secret))
            .chain(certificates.cloned().map(Object::Certificate))
            .collect()
    }

    /// Whether this is the name of a removed service of the caller's stacks. A deployment has to find its data again.
    fn had_service(&self, name: &str) -> bool {
        let mut stacks = name.match_indices('_').filter_map(|(at, _)| name.get(..at));
        self.view.service_named(name).is_none()
            && stacks.any(|stack| self.rights.covers(Some(stack)) && is_own_name(self.view, stack, name))
    }

    /// All nodes, with only the stacks' volumes.
    fn nodes_and_volumes(&self) -> Vec<Object> {
        let (view, claimed) = (self.view, self.access.iter().flat_map(|it| it.volumes.clone()));
        // Specs do not name anonymous volumes and directories.
        let unnamed = view.data_records().filter(|it| !(it.target.is_empty() && it.directory.is_empty()));
        let found = unnamed
            .filter(|it| {
                self.specs.iter().any(|spec| spec.name == it.service) || self.had_service(&it.service)
            })
            .map(|it| it.name.clone());
        let names: BTreeSet<String> =
            self.specs.iter().flat_map(|spec| patterns(spec)).chain(claimed).chain(found).collect();
        let templates: Vec<&String> =
            names.iter().filter(|name| name.find('*').is_some_and(|at| at > 0)).collect();
        let sees = |name: &String| {
            self.rights.stacks.is_empty()
                || names.contains(name)
                || templates.iter().any(|own| overlap(own, name))
        };
        let nodes = view.nodes().map(|node| {
            if node.description.volumes.iter().all(sees) {
                return Object::Node(Arc::clone(node));
            }
            let mut node = Node::clone(node);
            node.description.volumes.retain(sees);
            node.description.data.iter_mut().for_each(|data| data.volumes.retain(|it| sees(&it.name)));
            node.into()
        });
        let groups = view.volume_groups().filter(|it| it.volumes.iter().all(|own| sees(&own.name)));
        let targets = view.backup_targets().map(|it| BackupTarget {
            meta: it.meta,
            paused: it.paused,
            ..BackupTarget::new(&it.name, "")
        });
        nodes
            .chain(view.data_records().filter(|it| sees(&it.name)).cloned().map(Object::Volume))
            .chain(groups.cloned().map(Object::VolumeGroup))
            .chain(targets.map(Object::from))
            .collect()
    }
}

/// The swarm's settings without its keys and tokens.
fn public(cluster: &Cluster) -> Cluster {
    let Cluster {
        id,
        meta,
        spec,
        root_ca,
        epoch,
        format,
        cross_certificates,
        root_rotation: _,
        join_tokens: _,
        unlock_key: _,
        http_keys: _,
        quotas: _,
    } = cluster.clone();
    let (root_ca, join_tokens) = (
        RootCa { key_pem: String::new(), ..root_ca },
        JoinTokens { worker: String::new(), manager: String::new() },
    );
    let unlock_key = UnlockKey::default();
    Cluster {
        id,
        meta,
        spec: spec.without_secrets(),
        root_ca,
        root_rotation: None,
        cross_certificates,
        join_tokens,
        epoch,
        unlock_key,
        format,
        http_keys: None,
        quotas: Vec::new(),
    }
}
