//! Reads the keeper's stream of container ends, in a thread of its own.

use std::sync::{Arc, Weak};
use std::time::Duration;

use skep_keeper::protocol::{Event, Record};

use super::cleanup::Cleanup;
use crate::keeper::client::Keeper;

/// Delay before the thread connects again after the stream broke.
const RETRY: Duration = Duration::from_millis(100);
/// How often the thread looks whether the daemon has stopped, so that it ends too.
const STOP_CHECK_PERIOD: Duration = Duration::from_secs(1);

/// Starts the thread; it ends when the engine is gone.
pub(crate) fn start(cleanup: &Arc<Cleanup>, keeper: Arc<Keeper>) -> std::io::Result<()> {
    let cleanup = Arc::downgrade(cleanup);
    let runtime = tokio::runtime::Handle::current();
    let read = move || {
        let _entered = runtime.enter();
        while cleanup.strong_count() > 0 && !keeper.is_retired() {
            if let Err(error) = read_stream(&cleanup, &keeper)
                && !keeper.is_retired()
            {
                tracing::warn!(%error, "lost the keeper's event stream");
            }
            std::thread::sleep(RETRY);
        }
    };
    std::thread::Builder::new().name("exits".into()).spawn(read).map(drop)
}

fn read_stream(cleanup: &Weak<Cleanup>, keeper: &Keeper) -> skep_keeper::Result<()> {
    let mut client = keeper.connect()?;
    let mut events = client.subscribe()?;
    // A container that is missing now will not appear later: this is a new keeper, which does not know
    // containers of the previous one.
    let records: Vec<Record> = client.list()?;
    drop(client);
    match cleanup.upgrade() {
        Some(cleanup) => cleanup.reconcile(&records),
        None => return Ok(()),
    }
    loop {
        match (events.next_event(Some(STOP_CHECK_PERIOD))?, cleanup.upgrade()) {
            (_, None) => return Ok(()),
            (Some(Event::Exited(record)), Some(cleanup)) => cleanup.exited(&record),
            _ => {}
        }
    }
}
