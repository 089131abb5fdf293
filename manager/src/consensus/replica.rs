//! Connects the store to Raft: encodes and applies commands, and writes and reads snapshots.

use std::io::{self, Read, Write};
use std::sync::Arc;

use prost::Message;
use skep_model::{Kind, Object, ObjectKey, Timestamp, Transaction};
use skep_raft::{Committed, SnapshotWriter, StateMachine};
use skep_store::{Command, Reads, Refused, Store, View};
use skep_wire::{FORMAT, Wire, WireError, needed, v1};

/// Maximum size of a message in a snapshot. A larger length means damaged data.
const MESSAGE_BYTES_MAX: usize = 64 << 20;

/// One replica of the cluster's state, as Raft's state machine.
#[derive(Debug)]
pub(crate) struct Replica {
    store: Arc<Store>,
}

impl Replica {
    pub(crate) fn new(store: Arc<Store>) -> Self {
        Self { store }
    }
}

impl StateMachine for Replica {
    fn apply(&self, index: u64, _term: u64, command: &[u8]) -> io::Result<Vec<u8>> {
        let command = decode_command(command).map_err(damaged)?;
        Ok(encode_outcome(&self.store.apply_all([(index, command)]).into_iter().collect()))
    }

    fn apply_all(&self, all: &[Committed<'_>]) -> io::Result<Vec<Vec<u8>>> {
        let commands = all.iter().map(|one| Ok((one.index, decode_command(one.command).map_err(damaged)?)));
        let commands: Vec<_> = commands.collect::<io::Result<_>>()?;
        Ok(self.store.apply_all(commands).iter().map(encode_outcome).collect())
    }

    fn snapshot(&self) -> SnapshotWriter {
        let view = self.store.view();
        Box::new(move |writer| write_state(&view, writer))
    }

    fn restore(&self, reader: &mut dyn Read) -> io::Result<()> {
        read_state(&self.store, reader)
    }
}

/// Writes the whole state: its version, recently released addresses, then all objects.
pub(crate) fn write_state(view: &View, writer: &mut dyn Write) -> io::Result<()> {
    writer.write_all(&view.version().to_be_bytes())?;
    let ranges = view.resting().map(|range| range.to_wire()).collect();
    writer.write_all(&v1::Resting { ranges }.encode_length_delimited_to_vec())?;
    view.objects().try_for_each(|object| writer.write_all(&object.to_wire().encode_length_delimited_to_vec()))
}

/// Replaces the store's state with one written by [`write_state`].
pub(crate) fn read_state(store: &Store, reader: &mut dyn Read) -> io::Result<()> {
    let mut version = [0; 8];
    reader.read_exact(&mut version)?;
    let resting: v1::Resting = read_message(reader)?.ok_or(io::ErrorKind::UnexpectedEof)?;
    let resting = Vec::from_wire(resting.ranges).map_err(damaged)?;
    let mut objects = Vec::new();
    while let Some(form) = read_message::<v1::Object>(reader)? {
        let object = Object::from_wire(form).map_err(damaged)?;
        if let Object::Cluster(cluster) = &object {
            readable(cluster.format).map_err(damaged)?;
        }
        objects.push(object);
    }
    store.restore(u64::from_be_bytes(version), objects, resting);
    Ok(())
}

/// Encodes a command for the log.
pub(crate) fn encode_command(command: &Command) -> Vec<u8> {
    let (format, _) = needed(&command.transaction);
    let changes = command.transaction.to_wire();
    let Reads { kinds, objects, names, digest } = &command.reads;
    let reads = (command.reads != Reads::default()).then(|| {
        let names =
            names.iter().map(|(kind, name)| v1::reads::Name { kind: *kind as u32, name: name.clone() });
        v1::Reads { kinds: *kinds, objects: objects.to_wire(), names: names.collect(), digest: *digest }
    });
    v1::Command { at: command.at.to_wire(), changes, format, reads }.encode_to_vec()
}

fn kind_of(number: u32) -> Result<Kind, WireError> {
    let kind = Kind::ALL.iter().find(|kind| **kind as u32 == number);
    kind.copied().ok_or_else(|| WireError::Value { field: "kind", value: number.to_string() })
}

/// Refuses data in a newer format, because fields unknown to this version would be lost.
fn readable(format: u32) -> Result<(), WireError> {
    if format <= FORMAT { Ok(()) } else { Err(WireError::Newer { found: format, supported: FORMAT }) }
}

fn decode_command(bytes: &[u8]) -> Result<Command, WireError> {
    let form =
        v1::Command::decode(bytes).map_err(|source| WireError::Malformed { message: "Command", source })?;
    readable(form.format)?;
    let transaction = Transaction::from_wire(form.changes)?;
    let v1::Reads { kinds, objects, names, digest } = form.reads.unwrap_or_default();
    let names =
        names.into_iter().map(|it| Ok((kind_of(it.kind)?, it.name))).collect::<Result<_, WireError>>()?;
    let reads = Reads { kinds, objects: Wire::from_wire(objects)?, names, digest };
    Ok(Command { at: Timestamp::from_wire(form.at)?, transaction, reads })
}

fn encode_outcome(outcome: &Result<(), Refused>) -> Vec<u8> {
    use v1::outcome::{NameTaken, Refused as Form};
    let refused = outcome.as_ref().err().map(|refused| match refused {
        Refused::Conflict { key } => Form::Conflict(key.to_wire()),
        Refused::Outdated => Form::Outdated(true),
        Refused::Missing { key } => Form::Missing(key.to_wire()),
        Refused::NameTaken { kind, name } => {
            Form::NameTaken(NameTaken { kind: *kind as u32, name: name.clone() })
        }
    });
    v1::Outcome { refused }.encode_to_vec()
}

/// Decodes the result of applying a command.
pub(crate) fn decode_outcome(bytes: &[u8]) -> Result<Result<(), Refused>, WireError> {
    use v1::outcome::Refused as Form;
    let form =
        v1::Outcome::decode(bytes).map_err(|source| WireError::Malformed { message: "Outcome", source })?;
    Ok(match form.refused {
        None => Ok(()),
        Some(Form::Conflict(key)) => Err(Refused::Conflict { key: ObjectKey::from_wire(key)? }),
        Some(Form::Missing(key)) => Err(Refused::Missing { key: ObjectKey::from_wire(key)? }),
        Some(Form::NameTaken(taken)) => {
            Err(Refused::NameTaken { kind: kind_of(taken.kind)?, name: taken.name })
        }
        Some(Form::Outdated(_)) => Err(Refused::Outdated),
    })
}

/// Reads the next message of a snapshot; none at the end.
fn read_message<M: Message + Default>(reader: &mut dyn Read) -> io::Result<Option<M>> {
    let Some(length) = read_length(reader)? else { return Ok(None) };
    if length > MESSAGE_BYTES_MAX {
        return Err(damaged("a message of the snapshot has an impossible length"));
    }
    let mut bytes = vec![0; length];
    reader.read_exact(&mut bytes)?;
    M::decode(bytes.as_slice()).map(Some).map_err(damaged)
}

fn damaged(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, error)
}

/// Reads a length in protobuf's varint encoding; none at the end of the data.
fn read_length(reader: &mut dyn Read) -> io::Result<Option<usize>> {
    let mut length = 0_u64;
    for shift in (0..63).step_by(7) {
        let mut byte = [0];
        if reader.read(&mut byte)? == 0 {
            return if shift == 0 { Ok(None) } else { Err(io::ErrorKind::UnexpectedEof.into()) };
        }
        length |= u64::from(byte[0] & 0x7f) << shift;
        if byte[0] & 0x80 == 0 {
            return usize::try_from(length).map(Some).map_err(io::Error::other);
        }
    }
    Err(io::ErrorKind::InvalidData.into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ca::{FirstNode, new_swarm};
    use skep_model::{Change, Cluster, Meta, Network, NetworkId, NetworkSpec};

    fn network(id: u128, name: &str) -> Network {
        let spec = NetworkSpec { name: name.into(), ..NetworkSpec::default() };
        Network {
            id: NetworkId::new(id),
            meta: Meta::default(),
            spec,
            subnet: None,
            subnet6: None,
            address_cursor: 0,
            removing: false,
        }
    }

    fn cluster() -> Cluster {
        let first =
            FirstNode { description: Default::default(), spec: Default::default(), address: String::new() };
        let swarm = new_swarm(&skep_runtime::Env::real(), first, Default::default()).unwrap();
        let found = swarm.transaction.changes.into_iter().find_map(|change| match change {
            Change::Create(Object::Cluster(cluster)) => Some(Cluster::clone(&cluster)),
            _ => None,
        });
        found.unwrap()
    }

    fn create(network: Network) -> Vec<u8> {
        let transaction = Transaction { changes: vec![Change::Create(network.into())] };
        encode_command(&Command { at: Timestamp::from_nanos(5), transaction, reads: Reads::default() })
    }

    #[test]
    fn commands_apply_and_say_what_was_refused() {
        let replica = Replica::new(Arc::new(Store::default()));
        let apply =
            |index, command: &[u8]| decode_outcome(&replica.apply(index, 1, command).unwrap()).unwrap();
        assert_eq!(apply(1, &create(network(1, "a"))), Ok(()));
        let taken = apply(2, &create(network(2, "a")));
        assert_eq!(taken, Err(Refused::NameTaken { kind: Kind::Network, name: "a".into() }));
    }

    #[test]
    fn what_cannot_be_read_is_not_passed_over() {
        let replica = Replica::new(Arc::new(Store::default()));
        assert!(replica.apply(1, 1, b"\xff nonsense").is_err());
        let newer = v1::Command { format: FORMAT + 1, ..v1::Command::default() }.encode_to_vec();
        let refused = replica.apply(1, 1, &newer).unwrap_err().to_string();
        assert!(refused.contains("newer version of Skep"), "{refused}");
        let cluster = Cluster { format: FORMAT + 1, ..cluster() };
        let mut state = Vec::new();
        let other = Store::default();
        let changes = vec![Change::Create(cluster.into())];
        other.apply(1, Timestamp::from_nanos(1), Transaction { changes }).unwrap();
        write_state(&other.view(), &mut state).unwrap();
        assert!(replica.restore(&mut state.as_slice()).unwrap_err().to_string().contains("newer version"));
        assert_eq!(replica.store.view().version(), 0, "nothing was touched");
    }

    #[test]
    fn what_was_read_travels_with_a_command() {
        let replica = Replica::new(Arc::new(Store::default()));
        let (objects, names) =
            (vec![ObjectKey::Network(NetworkId::new(1))], vec![(Kind::Volume, "a".into())]);
        let command = Command { reads: Reads { kinds: 5, objects, names, digest: 7 }, ..Command::default() };
        let bytes = encode_command(&command);
        assert_eq!(decode_command(&bytes).unwrap(), command);
        assert_eq!(decode_outcome(&replica.apply(1, 1, &bytes).unwrap()).unwrap(), Err(Refused::Outdated));
    }

    #[test]
    fn a_snapshot_restores_objects_and_released_addresses() {
        let replica = Replica::new(Arc::new(Store::default()));
        for id in 1..50 {
            replica.apply(id, 1, &create(network(u128::from(id), &format!("n{id}")))).unwrap();
        }
        // The removed network's subnet must be among the recently released ones.
        let subnet = "10.0.0.0/24".parse().ok();
        replica.apply(50, 1, &create(Network { subnet, ..network(50, "gone") })).unwrap();
        let gone = Change::Remove { key: ObjectKey::Network(NetworkId::new(50)), version: 50 };
        let transaction = Transaction { changes: vec![gone] };
        let removal = Command { at: Timestamp::from_nanos(6), transaction, reads: Reads::default() };
        replica.apply(51, 1, &encode_command(&removal)).unwrap();
        let mut bytes = Vec::new();
        replica.snapshot()(&mut bytes).unwrap();
        let other = Replica::new(Arc::new(Store::default()));
        other.restore(&mut bytes.as_slice()).unwrap();
        assert_eq!(other.store.view().version(), 51);
        let resting = |replica: &Replica| replica.store.view().resting().collect::<Vec<_>>();
        assert_eq!((resting(&other).len(), resting(&other)), (1, resting(&replica)));
        let all = |replica: &Replica| replica.store.view().objects().collect::<Vec<_>>();
        assert_eq!(all(&other), all(&replica));
        for cut in 0..bytes.len() {
            let _ = other.restore(&mut &bytes[..cut]);
        }
    }
}
