//! The connection to a manager over gRPC. It only converts between the model and wire formats.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use futures::StreamExt;
use skep_macros::boxed_async;
use skep_model::{
    CallId, CallPiece, HostRanges, NodeReport, OrderReport, SessionId, TaskReport, Timestamp, VolumeGroupId,
    deadlines,
};
use skep_runtime::Duplex;
use skep_wire::v1::call_message::Of;
use skep_wire::v1::dispatcher_client::DispatcherClient;
use skep_wire::v1::relay_client::RelayClient;
use skep_wire::{Reason, UpdateReader, Wire, WireError, v1};
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::Channel;
use tonic::{Code, Status};

use crate::manager::{Greeting, Manager, SessionError, Updates};

/// A manager that is reached over a gRPC channel.
#[derive(Clone)]
pub struct GrpcManager {
    client: DispatcherClient<Channel>,
    connect: Arc<dyn Fn() -> Channel + Send + Sync>,
}

impl fmt::Debug for GrpcManager {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.debug_struct("GrpcManager").finish_non_exhaustive()
    }
}

impl GrpcManager {
    /// Uses channels made by `connect`, and makes further ones when a separate connection is needed.
    pub fn new(connect: impl Fn() -> Channel + Send + Sync + 'static) -> Self {
        Self::over(Arc::new(connect))
    }

    fn over(connect: Arc<dyn Fn() -> Channel + Send + Sync>) -> Self {
        // All assignments of a node come in one message.
        let client = DispatcherClient::new(connect())
            .max_decoding_message_size(64 << 20)
            .max_encoding_message_size(64 << 20);
        Self { client, connect }
    }
}

#[boxed_async]
impl Manager for GrpcManager {
    async fn session(&self, greeting: Greeting) -> Result<Updates, SessionError> {
        let Greeting { description, clock, leaving, running_tasks } = greeting;
        let description = Some(description.to_wire());
        let request = v1::SessionRequest {
            description,
            clock: clock.to_wire(),
            leaving,
            running_tasks: running_tasks.to_wire(),
            takes_backend_changes: true,
            takes_packed_peers: true,
        };
        let stream = self.client.clone().session(request).await.map_err(session_error)?.into_inner();
        let mut reader = UpdateReader::default();
        let updates = stream.filter_map(move |message| {
            let update =
                message.map_err(session_error).and_then(|message| reader.read(message).map_err(malformed));
            std::future::ready(update.transpose())
        });
        Ok(Box::pin(updates))
    }

    fn separate_connection(&self) -> Option<Arc<dyn Manager>> {
        Some(Arc::new(Self::over(Arc::clone(&self.connect))))
    }

    async fn clock(&self, session: SessionId, clock: Timestamp) -> Result<(), SessionError> {
        let request = v1::ClockRequest { session: session.to_wire(), clock: clock.to_wire() };
        self.client.clone().clock(request).await.map(drop).map_err(session_error)
    }

    async fn ranges(&self, session: SessionId, ranges: &HostRanges) -> Result<(), SessionError> {
        let mut request = tonic::Request::new(v1::RangesRequest {
            session: session.to_wire(),
            ranges: Some(ranges.to_wire()),
        });
        request.set_timeout(deadlines::AGENT_CALL);
        self.client.clone().ranges(request).await.map(drop).map_err(session_error)
    }

    async fn heartbeat(&self, session: SessionId, endpoints_version: u64) -> Result<Duration, SessionError> {
        let mut request =
            tonic::Request::new(v1::HeartbeatRequest { session: session.to_wire(), endpoints_version });
        request.set_timeout(deadlines::AGENT_CALL);
        let answer = self.client.clone().heartbeat(request).await.map_err(session_error)?.into_inner();
        let period = answer.period.ok_or(WireError::Missing { field: "HeartbeatResponse.period" });
        period.and_then(Duration::from_wire).map_err(malformed)
    }

    async fn restarting(&self, host_id: u64) -> Result<(), SessionError> {
        self.client
            .clone()
            .restarting(v1::RestartingRequest { host_id })
            .await
            .map(drop)
            .map_err(session_error)
    }

    async fn report(
        &self,
        session: SessionId,
        endpoints_version: u64,
        reports: &[TaskReport],
    ) -> Result<(), SessionError> {
        let reports = reports.iter().map(Wire::to_wire).collect();
        let mut request =
            tonic::Request::new(v1::ReportRequest { session: session.to_wire(), reports, endpoints_version });
        request.set_timeout(deadlines::REPORT_STORED);
        self.client.clone().report(request).await.map_err(session_error)?;
        Ok(())
    }

    async fn report_order(
        &self,
        group: VolumeGroupId,
        order: u64,
        report: &OrderReport,
    ) -> Result<(), SessionError> {
        let mut request = tonic::Request::new(v1::OrderReportRequest {
            group: group.to_wire(),
            order,
            report: Some(report.to_wire()),
        });
        request.set_timeout(deadlines::REPORT_STORED);
        self.client.clone().report_order(request).await.map(drop).map_err(session_error)
    }

    async fn answer(&self, call: CallId, line: Duplex<CallPiece>) -> Result<(), SessionError> {
        let first = v1::CallMessage { of: Some(Of::Join(call.to_wire())) };
        let outgoing = ReceiverStream::new(line.incoming).map(call_message);
        let messages = futures::stream::iter([first]).chain(outgoing);
        let mut client = RelayClient::new((self.connect)());
        let mut incoming = client.answer(messages).await.map_err(session_error)?.into_inner();
        // When the executor has ended, its last messages may still be in transit, and dropping the stream now
        // would lose them. The manager ends the stream after it has forwarded them.
        while let Some(v1::CallMessage { of: Some(Of::Piece(piece)) }) =
            incoming.message().await.map_err(session_error)?
        {
            // An executor that has ended no longer receives anything.
            let _ = line.outgoing.send(CallPiece::from_wire(piece).map_err(malformed)?).await;
        }
        Ok(())
    }

    async fn diagnose(
        &self,
        session: SessionId,
        checkup: u64,
        report: &NodeReport,
    ) -> Result<(), SessionError> {
        let report = Some(report.to_wire());
        let mut request =
            tonic::Request::new(v1::DiagnoseRequest { session: session.to_wire(), checkup, report });
        request.set_timeout(deadlines::AGENT_CALL);
        self.client.clone().diagnose(request).await.map_err(session_error)?;
        Ok(())
    }
}

fn call_message(piece: CallPiece) -> v1::CallMessage {
    v1::CallMessage { of: Some(Of::Piece(piece.to_wire())) }
}

fn session_error(status: Status) -> SessionError {
    if let Some(leader) = skep_wire::leader_of(&status) {
        return SessionError::Elsewhere(leader);
    }
    if Reason::of(&status) == Some(Reason::Busy) {
        return SessionError::Busy;
    }
    let message = status.message().to_owned();
    match status.code() {
        Code::NotFound => SessionError::NoSession(message),
        Code::PermissionDenied | Code::Unauthenticated => SessionError::Refused(message),
        _ => SessionError::Unreachable(message),
    }
}

fn malformed(error: WireError) -> SessionError {
    SessionError::Unreachable(format!("its answer cannot be read: {error}"))
}
