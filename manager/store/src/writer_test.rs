//! Tests that a write is refused if what it has read is no longer true, and only then.

use std::sync::Arc;

use skep_macros::boxed_async;
use skep_model::{
    Change, Meta, Network, NetworkId, NetworkSpec, Object, ObjectKey, Service, ServiceId, ServiceSpec,
    Timestamp, Transaction,
};
use skep_runtime::Env;

use crate::mark::mark;
use crate::{Command, ProposeError, Proposer, Scratch, Store, StoreWriter, View, WriteError};

/// Applies a command a moment after it was proposed, as a log does.
struct Late(Arc<Store>);

#[boxed_async]
impl Proposer for Late {
    async fn propose(&self, command: Command) -> Result<u64, ProposeError> {
        tokio::task::yield_now().await;
        let index = self.0.view().version() + 1;
        self.0.apply_all([(index, command)]).into_iter().collect::<Result<(), _>>()?;
        Ok(index)
    }

    async fn confirm(&self) -> Result<(), ProposeError> {
        Ok(())
    }
}

fn writer() -> StoreWriter {
    let store = Arc::new(Store::default());
    StoreWriter::new(Arc::clone(&store), Arc::new(Late(store)), Env::real())
}

fn network(id: u128) -> Network {
    let spec = NetworkSpec { name: format!("n{id}"), ..NetworkSpec::default() };
    let (id, meta) = (NetworkId::new(id), Meta::default());
    Network { id, meta, spec, subnet: None, subnet6: None, address_cursor: 0, removing: false }
}

fn service(id: u128) -> Service {
    let spec = ServiceSpec { name: format!("s{id}"), ..ServiceSpec::default() };
    Service::new(ServiceId::new(id), spec.into(), Timestamp::NEVER).0
}

fn creates(object: impl Into<Object>) -> Transaction {
    Transaction { changes: vec![Change::Create(object.into())] }
}

/// Whether a write that has read something is refused after another one has changed network 1 or created network 2.
async fn is_outdated(read: fn(&View) -> bool, other: fn(&Network) -> Change) -> bool {
    let writer = writer();
    writer.write(creates(network(1))).await.unwrap();
    let draft = writer.draft(false).await;
    read(draft.view());
    let changes = vec![other(writer.view().network(NetworkId::new(1)).unwrap())];
    let (first, second) =
        tokio::join!(biased; writer.write(Transaction { changes }), draft.commit(creates(service(1))));
    first.unwrap();
    second.is_err_and(|error| error.is_outdated())
}

#[tokio::test]
async fn a_write_is_refused_if_and_only_if_what_it_read_has_changed() {
    let others: [fn(&Network) -> Change; 3] = [
        |known| Change::Remove { key: ObjectKey::Network(known.id), version: known.meta.version },
        |_| Change::Create(network(2).into()),
        |known| Change::Update(Network { address_cursor: 9, ..known.clone() }.into()),
    ];
    type Read = fn(&View) -> bool;
    let reads: [(Read, _); 7] = [
        (|view| view.network(NetworkId::new(1)).is_some(), [true, false, false]),
        (|view| view.network(NetworkId::new(2)).is_some(), [false, true, false]),
        (|view| view.network_named("n1").is_some(), [true, false, false]),
        (|view| view.network_named("n2").is_some(), [false, true, false]),
        (|view| view.networks().next().is_some(), [true, true, false]),
        (|view| Scratch::new(view.clone()).view().ingress().is_some(), [true, true, false]),
        (|view| view.nodes().next().is_some(), [false, false, false]),
    ];
    for (number, (read, wanted)) in reads.into_iter().enumerate() {
        for (other, wanted) in others.into_iter().zip(wanted) {
            assert_eq!(is_outdated(read, other).await, wanted, "read {number}, {:?}", other(&network(1)));
        }
    }
}

#[tokio::test]
async fn many_writes_that_read_the_same_all_commit_and_each_sees_those_before() {
    let (writer, env) = (writer(), Env::real());
    let start = |id| {
        let writer = writer.clone();
        let counting =
            move |view: &View| Ok::<_, WriteError>((creates(service(id)), view.services().count()));
        env.spawn("write", async move { writer.change(counting).await.unwrap() })
    };
    let mut seen = Vec::new();
    for write in (0..300).map(start).collect::<Vec<_>>() {
        seen.push(write.join().await.unwrap());
    }
    seen.sort_unstable();
    assert_eq!(seen, (0..300).collect::<Vec<_>>());
}

#[test]
fn marks_are_part_of_the_data_format() {
    assert_eq!(
        [mark(&network(1).into()), mark(&service(1).into())],
        [15_842_128_528_545_474_023, 8_594_036_331_579_725]
    );
}
