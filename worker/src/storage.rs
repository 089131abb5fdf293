//! Stores the agent's assignments and endpoint table in the node's database.

use prost::Message;
use skep_agent::{StorageError, StoredState, TaskStorage};
use skep_durable::{Batch, Database, Tree};
use skep_macros::boxed_async;
use skep_model::{Content, EndpointTable, TaskAssignment, TaskError, TaskId, TaskState, TaskStatus};
use skep_runtime::Env;
use skep_wire::{Wire, decode, encode};

/// Key of the endpoint table's own fields. Each network, service and peer has a key of its own, so that a
/// change writes only what has changed.
const ENDPOINTS: &[u8] = b"endpoints";
/// Prefix of the keys of those parts.
const PARTS: &[u8] = b"part/";
/// Key of the time of the last write that has tested the disk.
const TOUCHED: &[u8] = b"touched";

/// Stores assignments, final statuses and the endpoint table.
#[derive(Clone, Debug)]
pub struct DurableStorage {
    env: Env,
    assignments: Tree,
    ended: Tree,
    network: Tree,
}

impl DurableStorage {
    /// Opens the storage in this database.
    ///
    /// # Errors
    /// If the database's trees cannot be opened.
    pub fn open(env: Env, database: &Database) -> Result<Self, StorageError> {
        let tree = |name| database.tree(name).map_err(failed);
        Ok(Self { env, assignments: tree("assignments")?, ended: tree("ended")?, network: tree("network")? })
    }

    /// Deletes everything.
    ///
    /// # Errors
    /// If the disk fails.
    pub fn clear(&self) -> Result<(), StorageError> {
        for tree in [&self.assignments, &self.ended, &self.network] {
            let mut batch = Batch::new();
            for (key, _) in tree.iter().map_err(failed)? {
                batch.remove(&key);
            }
            tree.apply(batch).map_err(failed)?;
        }
        Ok(())
    }

    async fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce(Self) -> Result<T, StorageError> + Send + 'static,
    ) -> Result<T, StorageError> {
        let own = self.clone();
        self.env.spawn_blocking("task records", move || work(own)).await.map_err(failed)?
    }

    /// Reads everything. Unreadable records are skipped and stay on disk; managers send them again in the
    /// next session.
    fn read(&self) -> Result<StoredState, StorageError> {
        let mut state = StoredState::default();
        for (key, bytes) in self.assignments.iter().map_err(failed)? {
            let Some(assignment) = readable::<TaskAssignment>(&bytes, "a task's assignment") else {
                continue;
            };
            let ended = self.ended.get(&key).map_err(failed)?;
            state.tasks.push((assignment, ended.map(|bytes| how_ended(&bytes))));
        }
        state.endpoints = self.read_table()?;
        Ok(state)
    }

    fn read_table(&self) -> Result<Option<EndpointTable>, StorageError> {
        let bytes = self.network.get(ENDPOINTS).map_err(failed)?;
        let Some(mut table) = bytes.and_then(|bytes| readable::<EndpointTable>(&bytes, "the endpoint table"))
        else {
            return Ok(None);
        };
        for (_, bytes) in self.network.scan_prefix(PARTS).map_err(failed)? {
            let Some(part) = readable::<EndpointTable>(&bytes, "a part of the endpoint table") else {
                continue;
            };
            table.networks.extend(part.networks);
            table.services.extend(part.services);
            table.peers.extend(part.peers);
        }
        Ok(Some(table))
    }

    fn keep_table(&self, table: EndpointTable) -> Result<(), StorageError> {
        let mut batch = Batch::new();
        if !table.partial {
            for (key, _) in self.network.scan_prefix(PARTS).map_err(failed)? {
                batch.remove(&key);
            }
        }
        let gone = table.networks_gone.iter().map(|id| part_key(b'n', id.value()));
        let gone = gone.chain(table.services_gone.iter().map(|id| part_key(b's', id.value())));
        gone.chain(table.peers_gone.iter().map(|id| part_key(b'p', id.value())))
            .for_each(|key| batch.remove(&key));
        let part = EndpointTable::default;
        for network in table.networks {
            let key = part_key(b'n', network.id.value());
            batch.put(&key, &encode(&EndpointTable { networks: vec![network], ..part() }));
        }
        for service in table.services {
            let key = part_key(b's', service.id.value());
            batch.put(&key, &encode(&EndpointTable { services: vec![service], ..part() }));
        }
        for peer in table.peers {
            let key = part_key(b'p', peer.node.value());
            batch.put(&key, &encode(&EndpointTable { peers: vec![peer], ..part() }));
        }
        let (version, own, tunnel_port) = (table.version, table.own, table.tunnel_port);
        batch.put(ENDPOINTS, &encode(&EndpointTable { version, own, tunnel_port, ..part() }));
        self.network.apply(batch).map_err(failed)
    }
}

#[boxed_async]
impl TaskStorage for DurableStorage {
    async fn load(&self) -> Result<StoredState, StorageError> {
        self.run(|own| own.read()).await
    }

    async fn update(
        &self,
        assigned: &[TaskAssignment],
        forgotten: &[TaskId],
        endpoints: Option<&EndpointTable>,
    ) -> Result<(), StorageError> {
        // The registry login is not written to disk. Managers send it again in the next session.
        let kept =
            |one: &TaskAssignment| TaskAssignment { registry_login: Content::default(), ..one.clone() };
        let assigned: Vec<_> = assigned.iter().map(kept).collect();
        let (forgotten, table) = (forgotten.to_vec(), endpoints.cloned());
        self.run(move |own| {
            let (mut assignments, mut ended) = (Batch::new(), Batch::new());
            for assignment in &assigned {
                assignments.put(&key(assignment.id), &encode(assignment));
            }
            for task in forgotten {
                assignments.remove(&key(task));
                ended.remove(&key(task));
            }
            if let Some(table) = table {
                own.keep_table(table)?;
            }
            // A final status without its assignment is ignored, so nothing is lost if only the first write
            // happens.
            for (tree, batch) in [(&own.assignments, assignments), (&own.ended, ended)] {
                if !batch.is_empty() {
                    tree.apply(batch).map_err(failed)?;
                }
            }
            Ok(())
        })
        .await
    }

    async fn put_ended(&self, task: TaskId, status: &TaskStatus) -> Result<(), StorageError> {
        let bytes = status.to_wire().encode_to_vec();
        self.run(move |own| own.ended.put(&key(task), &bytes).map_err(failed)).await
    }

    async fn touch(&self) -> Result<(), StorageError> {
        let time = self.env.now().as_nanos().to_be_bytes();
        self.run(move |own| own.network.put(TOUCHED, &time).map_err(failed)).await
    }
}

fn readable<T: Wire>(bytes: &[u8], what: &str) -> Option<T>
where
    T::Form: Message + Default,
{
    decode(bytes)
        .inspect_err(|error| tracing::error!(%error, "{what} on this node's disk cannot be read"))
        .ok()
}

/// The final status of a task. If it cannot be read, the task still counts as ended, because it must not
/// start again.
fn how_ended(bytes: &[u8]) -> TaskStatus {
    readable(bytes, "the final status of a task").unwrap_or_else(|| TaskStatus {
        state: TaskState::Failed,
        error: Some(TaskError::StatusUnreadable.into()),
        ..TaskStatus::default()
    })
}

fn key(task: TaskId) -> [u8; 16] {
    task.value().to_be_bytes()
}

fn part_key(kind: u8, id: u128) -> Vec<u8> {
    [PARTS, &[kind], &id.to_be_bytes()].concat()
}

fn failed(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> StorageError {
    StorageError(error.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use skep_model::{EndpointService, NodeId, Peer, ServiceId, ServiceSpec};
    use std::net::Ipv4Addr;
    use std::sync::Arc;

    #[tokio::test]
    async fn what_was_kept_is_read_again() {
        let directory = tempfile::tempdir().unwrap();
        let database = Database::open(directory.path()).unwrap();
        let storage = DurableStorage::open(Env::real(), &database).unwrap();
        let assignment = |id| TaskAssignment {
            id: TaskId::new(id),
            service: ServiceId::new(1),
            slot: 1,
            node: NodeId::new(1),
            desired: TaskState::Running,
            spec: Arc::new(ServiceSpec::default()),
            networks: Vec::new(),
            egress: false,
            network_of: None,
            data: Default::default(),
            expected_ports: Default::default(),
            waits_for_health: false,
            has_no_fallback: false,
            monitor: None,
            generic: Vec::new(),
            registry_login: Content::default(),
            quota: None,
        };
        let with_login =
            TaskAssignment { registry_login: Content(b"{\"password\":\"x\"}".to_vec()), ..assignment(1) };
        storage.update(&[with_login, assignment(2)], &[], Some(&EndpointTable::default())).await.unwrap();
        let ended = TaskStatus { state: TaskState::Failed, ..TaskStatus::default() };
        storage.put_ended(TaskId::new(2), &ended).await.unwrap();
        let state = storage.load().await.unwrap();
        assert_eq!(state.tasks, [(assignment(1), None), (assignment(2), Some(ended))]);
        assert_eq!(state.endpoints, Some(EndpointTable::default()));
        storage.update(&[], &[TaskId::new(2)], None).await.unwrap();
        assert_eq!(storage.load().await.unwrap().tasks, [(assignment(1), None)]);
        storage.clear().unwrap();
        assert_eq!(storage.load().await.unwrap(), StoredState::default());
    }

    #[tokio::test]
    async fn what_cannot_be_read_costs_nothing_else() {
        let directory = tempfile::tempdir().unwrap();
        let database = Database::open(directory.path()).unwrap();
        let storage = DurableStorage::open(Env::real(), &database).unwrap();
        storage.update(&[], &[], Some(&table(1, &[1, 2], &[]))).await.unwrap();
        storage.network.put(&part_key(b's', 1), b"\xff").unwrap();
        storage.assignments.put(&key(TaskId::new(1)), b"\xff").unwrap();
        let state = storage.load().await.unwrap();
        assert_eq!((state.tasks.len(), state.endpoints.unwrap().services.len()), (0, 1));
        assert!(storage.assignments.get(&key(TaskId::new(1))).unwrap().is_some(), "it is kept");
        assert!(how_ended(b"\xff").state.is_ended());
        storage.network.put(ENDPOINTS, b"\xff").unwrap();
        assert_eq!(storage.load().await.unwrap().endpoints, None);
    }

    fn table(version: u64, services: &[u128], peers: &[u16]) -> EndpointTable {
        let service = |id: &u128| EndpointService {
            id: ServiceId::new(*id),
            name: format!("service{id}-{version}"),
            vips: Vec::new(),
            published: Vec::new(),
            backends: Vec::new(),
            by_source: false,
            prefer_local: false,
            slot_prefixes: Vec::new(),
        };
        let peer = |number: &u16| Peer {
            node: NodeId::new((*number).into()),
            number: *number,
            address: Ipv4Addr::LOCALHOST,
            key: None,
            ipv6: false,
            vxlan_in_wireguard: false,
        };
        EndpointTable {
            version,
            services: services.iter().map(service).collect(),
            peers: peers.iter().map(peer).collect(),
            ..EndpointTable::default()
        }
    }

    #[tokio::test]
    async fn a_table_is_kept_part_by_part() {
        let directory = tempfile::tempdir().unwrap();
        let database = Database::open(directory.path()).unwrap();
        let storage = DurableStorage::open(Env::real(), &database).unwrap();
        let keep = async |table: &EndpointTable| {
            storage.update(&[], &[], Some(table)).await.unwrap();
            storage.load().await.unwrap().endpoints.unwrap()
        };
        let mut wanted = table(1, &[1, 2, 3], &[1, 2]);
        assert_eq!(keep(&wanted).await, wanted);
        let partial = EndpointTable {
            partial: true,
            services_gone: vec![ServiceId::new(1)],
            peers_gone: vec![NodeId::new(2)],
            own: Some(table(1, &[], &[9]).peers[0]),
            ..table(2, &[2, 4], &[3])
        };
        wanted.merge(partial.clone());
        assert_eq!(keep(&partial).await, wanted);
        let again = table(3, &[7], &[]);
        assert_eq!(keep(&again).await, again, "a whole table leaves nothing of those before");
    }
}
