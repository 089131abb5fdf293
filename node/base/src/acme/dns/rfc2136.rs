//! Writes the record with a dynamic update (RFC 2136) that is signed with a TSIG key (RFC 8945).
//!
//! The signature of the answer is not checked. A forged one could only make an order fail, or leave a record behind.

use hickory_proto::op::{ResponseCode, update_message};
use hickory_proto::rr::rdata::TXT;
use hickory_proto::rr::rdata::tsig::{TSIG, TsigAlgorithm, make_tsig_record, message_tbs};
use hickory_proto::rr::{RData, Record, RecordSet};
use ring::hmac;
use skep_model::{ChallengeRecord, DnsProvider};
use skep_runtime::Env;

use super::Edit;
use super::lookup::{Lookup, full_name};
use crate::acme::secret::decoded;

/// The authority must not see the records of an earlier order in its cache.
const TTL_SECONDS: u32 = 1;
/// By how much the clocks may differ, as RFC 8945 recommends.
const FUDGE_SECONDS: u16 = 300;

pub(super) async fn edit(
    env: &Env,
    provider: &DnsProvider,
    record: &ChallengeRecord,
    edit: Edit,
) -> Result<(), String> {
    let server = Lookup::over_tcp(env, &provider.server).await?;
    let zone = full_name(server.zone_of(&record.name).await?)?;
    let text =
        RData::TXT(TXT::try_new([record.value.as_bytes()].into_iter()).map_err(|error| error.to_string())?);
    let records = RecordSet::from(Record::from_rdata(full_name(&record.name)?, TTL_SECONDS, text));
    let mut update = match edit {
        Edit::Add => update_message::append(records, zone, false, false),
        Edit::Remove => update_message::delete_by_rdata(records, zone, false),
    };
    let (algorithm, digest) = match provider.algorithm.as_str() {
        "hmac-sha384" => (TsigAlgorithm::HmacSha384, hmac::HMAC_SHA384),
        "hmac-sha512" => (TsigAlgorithm::HmacSha512, hmac::HMAC_SHA512),
        _ => (TsigAlgorithm::HmacSha256, hmac::HMAC_SHA256),
    };
    let (key, seconds) = (full_name(&provider.key)?, env.now().as_nanos() / 1_000_000_000);
    let unsigned =
        TSIG::new(algorithm, seconds, FUDGE_SECONDS, Vec::new(), update.metadata.id, None, Vec::new());
    let signed = message_tbs(&update, &unsigned, &key).map_err(|error| error.to_string())?;
    let mac = hmac::sign(&hmac::Key::new(digest, &decoded(&provider.secret)?), &signed);
    update.signature = Some(Box::new(make_tsig_record(key, unsigned.set_mac(mac.as_ref().to_vec()))));
    let (code, advice) = match server.exchange(update).await?.metadata.response_code {
        ResponseCode::NoError => return Ok(()),
        code @ ResponseCode::NotAuth => {
            (code, ": check the key's name, algorithm and secret, its rights, and both clocks")
        }
        code @ ResponseCode::Refused => (code, ": allow the key to update TXT records of that name"),
        code => (code, ""),
    };
    Err(format!("{} answered \"{code}\"{advice}", provider.server))
}
