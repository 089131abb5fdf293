//! Asks the leader for a diagnosis, from any member.

use skep_model::{Diagnosis, Inquiry, deadlines};
use skep_wire::v1::dispatcher_client::DispatcherClient;
use skep_wire::{Wire, v1};
use tonic::Request;

use crate::consensus::contacts::{ContactError, Contacts, NoLeader};

/// Asks the leader.
///
/// # Errors
/// If no manager leads or answers.
pub async fn ask(contacts: &Contacts, inquiry: Inquiry) -> Result<Diagnosis, NoLeader> {
    let form = v1::DoctorRequest {
        repair: inquiry == Inquiry::Repair,
        recall: inquiry.is_passive(),
        routine: inquiry == Inquiry::Routine,
        overlaps: inquiry == Inquiry::Overlaps,
    };
    let asked = contacts.ask_leader(|channel| async move {
        let mut request = Request::new(form);
        request.set_timeout(deadlines::DOCTOR_CALL);
        let answer = DispatcherClient::new(channel).doctor(request).await?.into_inner();
        let diagnosis = answer.diagnosis.ok_or(ContactError::Empty)?;
        Ok(Diagnosis::from_wire(diagnosis)?)
    });
    asked.await
}
