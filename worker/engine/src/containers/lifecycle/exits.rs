//! Reads the keeper's stream of container ends, in a thread of its own.

use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_keeper::protocol::{Event, Record};

use crate::containers::Containers;
use crate::keeper::client::Keeper;

/// Delay before the thread connects again after the stream broke.
const RETRY: Duration = Duration::from_millis(100);
/// How often the thread looks whether the daemon has stopped, so that it ends too.
const STOP_CHECK_PERIOD: Duration = Duration::from_secs(1);

/// Starts the thread; it ends when the engine is gone.
pub(crate) fn start(containers: &Arc<Containers>, keeper: Arc<Keeper>) -> std::io::Result<()> {
    let containers = Arc::downgrade(containers);
    let runtime = tokio::runtime::Handle::current();
    let read = move || {
        let _entered = runtime.enter();
        while containers.strong_count() > 0 && !keeper.is_retired() {
            if let Err(error) = read_stream(&containers, &keeper)
                && !keeper.is_retired()
            {
                tracing::warn!(%error, "lost the keeper's event stream");
            }
            std::thread::sleep(RETRY);
        }
    };
    std::thread::Builder::new().name("exits".into()).spawn(read).map(drop)
}

fn read_stream(containers: &Weak<Containers>, keeper: &Keeper) -> skep_keeper::Result<()> {
    let mut client = keeper.connect()?;
    let mut events = client.subscribe()?;
    // A container that is missing now will not appear later: this is a new keeper, which does not know
    // containers of the previous one.
    let records: Vec<Record> = client.list()?;
    drop(client);
    match containers.upgrade() {
        Some(containers) => containers.reconcile(&records),
        None => return Ok(()),
    }
    loop {
        match (events.next_event(Some(STOP_CHECK_PERIOD))?, containers.upgrade()) {
            (_, None) => return Ok(()),
            (Some(Event::Exited(record)), Some(containers)) => containers.exited(&record),
            _ => {}
        }
    }
}
