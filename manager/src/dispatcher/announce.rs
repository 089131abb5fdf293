//! Follows the store and wakes the sessions that a commit concerns, and the streams of proxies.

use std::sync::Arc;

use skep_store::StoreWriter;

use super::session::Sessions;

/// Runs until it is dropped.
pub(super) async fn run(writer: StoreWriter, sessions: Arc<Sessions>) {
    let mut seen = 0;
    loop {
        seen = writer.store().version().changed(seen).await.0;
        let (concerned, version) = sessions.endpoint_index().concerned(writer.store());
        sessions.announce(&concerned, version);
        sessions.proxies.refresh(&writer.view());
    }
}
