//! Conversions of the objects in the store.

use skep_model::{CertIssuer, Object, ObjectKey, RootCa, UnlockKey};

use super::{Wire, message, words};
use crate::{WireError, v1};

words!(NodeState { Unknown, Down, Ready, Disconnected });

message!(Meta { version, created_at, updated_at, user_version });
message!(Cluster { id, epoch, root_rotation, cross_certificates, unlock_key, format, http_keys, quotas } nested { meta, spec, root_ca, join_tokens });
message!(RootRotation { cross_certificate_pem } nested { root_ca, join_tokens });
message!(NodeCertificate { trust_root_pem, renewal_asked_at } nested { issuer });
message!(JoinTokens { worker, manager });
message!(Node { id, role, manager, key_digest, certificate, number } nested { meta, spec, description, status });
message!(NodeDescription {
    hostname,
    architecture,
    os,
    nano_cpus,
    memory_bytes,
    engine_version,
    engine_labels,
    tunnel_key,
    vxlan_in_wireguard,
    data_path_address,
    ipv6,
    generic,
    volumes,
    data,
    disk_full,
    disk_fault,
    ranges,
    host_id,
});
message!(HostRanges { addresses, routes });
message!(NodeStatus {
    state, address, since, clock_ahead_ms, unreachable, given_up, lease_expired, shutting_down, clones,
    raft_unreachable,
} worded { message + message_reason });
message!(ClonedHost { host_id, hostname, address, tried_at, confirmed });
message!(ManagerStatus { raft_id, address });
message!(Stack { id, revision, began_at } nested { meta, spec });
message!(Network { id, subnet, subnet6, address_cursor, removing } nested { meta, spec });
message!(Service { id, spec_version, previous_spec, proven, pruned, update, job, runs, pre_start, paused_routes, rebalance, registry_login } nested { meta, spec, endpoint } optional { releases });
message!(ServiceEndpoint { spec_version, ports, vips, error });
message!(ServiceRelease { service, spec_version } nested { meta, spec });
message!(Task { id, service, spec_version, slot, node, desired, networks, restarts, generic, timeline, dismissed, network_of } nested { meta, status });
message!(Dismissal { at } worded { why + why_reason });
message!(TaskStatus { state, at, container } worded { message + message_reason, error + error_reason });
message!(ContainerStatus {
    id,
    pid,
    exit_code,
    oom_killed,
    ports,
    log_tail,
    killed_with_host,
    http_port,
    open_ports,
    monitored_ms,
    may_take_over,
    fills_new_data
});
message!(Attachment { id, node, container, name, places, error } nested { meta });
message!(AttachedNetwork as AttachedPlace { network, aliases, address });
words!(UpdateState { Updating, Paused, Completed, RollbackStarted, RollbackPaused, RollbackCompleted });
message!(UpdateStatus {
    state, started_at, completed_at, slots, failures, first_failure, held, canary,
} worded { message + message_output_at });
message!(UpdateFailure { task, log_tail } worded { error + error_reason });
message!(JobRun { iteration, since_spec_version, started_at });
message!(ContentVersion { number, created_at, content, rotated });
message!(TaskRecord {
    id, made_at, service, service_name, spec_version, image, slot, node, node_name, desired, timeline,
    dismissed,
} nested { meta, status });
message!(Volume { id, name, service, slot, node, hostname, task, since, left, directory, target, image, stack, path_in_file } nested { meta } defaulted { data });
message!(LeftCopy { hostname, at, found_another });
message!(RestartHistory { attempts, recent, replaces, not_before });

impl Wire for RootCa {
    type Form = v1::RootCa;
    fn to_wire(&self) -> v1::RootCa {
        let Self { certificate_pem, key_pem, issuer } = self.clone();
        v1::RootCa { certificate_pem, key_pem, issuer: Some(issuer.to_wire()) }
    }
    fn from_wire(form: v1::RootCa) -> Result<Self, WireError> {
        let v1::RootCa { certificate_pem, key_pem, issuer } = form;
        // Records of older versions have no issuer.
        Ok(Self { certificate_pem, key_pem, issuer: Wire::from_wire(issuer.unwrap_or_default())? })
    }
}

impl Wire for CertIssuer {
    type Form = v1::CertIssuer;
    fn to_wire(&self) -> v1::CertIssuer {
        let Self { subject, public_key } = self.clone();
        v1::CertIssuer { subject, public_key }
    }
    fn from_wire(form: v1::CertIssuer) -> Result<Self, WireError> {
        let v1::CertIssuer { subject, public_key } = form;
        Ok(Self { subject, public_key })
    }
}

impl Wire for UnlockKey {
    type Form = String;
    fn to_wire(&self) -> String {
        self.0.clone()
    }
    fn from_wire(form: String) -> Result<Self, WireError> {
        Ok(Self(form))
    }
}

impl Wire for Object {
    type Form = v1::Object;
    fn to_wire(&self) -> v1::Object {
        use v1::object::Object as Form;
        let object = match self {
            Self::Cluster(object) => Form::Cluster(object.to_wire().into()),
            Self::Node(object) => Form::Node(object.to_wire().into()),
            Self::Stack(object) => Form::Stack(object.to_wire()),
            Self::Network(object) => Form::Network(object.to_wire()),
            Self::Service(object) => Form::Service(object.to_wire().into()),
            Self::ServiceRelease(object) => Form::ServiceRelease(object.to_wire().into()),
            Self::Task(object) => Form::Task(object.to_wire().into()),
            Self::Attachment(object) => Form::Attachment(object.to_wire()),
            Self::Secret(object) => Form::Secret(object.to_wire()),
            Self::Config(object) => Form::Config(object.to_wire()),
            Self::TaskRecord(object) => Form::TaskRecord(object.to_wire().into()),
            Self::Volume(object) => Form::Volume(object.to_wire().into()),
            Self::StackRevision(object) => Form::StackRevision(object.to_wire().into()),
            Self::Certificate(object) => Form::Certificate(object.to_wire().into()),
            Self::VolumeGroup(object) => Form::VolumeGroup(object.to_wire().into()),
            Self::BackupTarget(object) => Form::BackupTarget(object.to_wire().into()),
            Self::Credential(object) => Form::Credential(object.to_wire().into()),
            Self::StackAccess(object) => Form::StackAccess(object.to_wire()),
            Self::AuditEntry(object) => Form::AuditEntry(object.to_wire().into()),
            Self::Alerting(object) => Form::Alerting(object.to_wire().into()),
        };
        v1::Object { object: Some(object) }
    }
    fn from_wire(form: v1::Object) -> Result<Self, WireError> {
        use v1::object::Object as Form;
        Ok(match form.object.ok_or(WireError::Missing { field: "Object.object" })? {
            Form::Cluster(object) => Self::Cluster(Wire::from_wire(*object)?),
            Form::Node(object) => Self::Node(Wire::from_wire(*object)?),
            Form::Stack(object) => Self::Stack(Wire::from_wire(object)?),
            Form::Network(object) => Self::Network(Wire::from_wire(object)?),
            Form::Service(object) => Self::Service(Wire::from_wire(*object)?),
            Form::ServiceRelease(object) => Self::ServiceRelease(Wire::from_wire(*object)?),
            Form::Task(object) => Self::Task(Wire::from_wire(*object)?),
            Form::Attachment(object) => Self::Attachment(Wire::from_wire(object)?),
            Form::Secret(object) => Self::Secret(Wire::from_wire(object)?),
            Form::Config(object) => Self::Config(Wire::from_wire(object)?),
            Form::TaskRecord(object) => Self::TaskRecord(Wire::from_wire(*object)?),
            Form::Volume(object) => Self::Volume(Wire::from_wire(*object)?),
            Form::StackRevision(object) => Self::StackRevision(Wire::from_wire(*object)?),
            Form::Certificate(object) => Self::Certificate(Wire::from_wire(*object)?),
            Form::VolumeGroup(object) => Self::VolumeGroup(Wire::from_wire(*object)?),
            Form::BackupTarget(object) => Self::BackupTarget(Wire::from_wire(*object)?),
            Form::Credential(object) => Self::Credential(Wire::from_wire(*object)?),
            Form::StackAccess(object) => Self::StackAccess(Wire::from_wire(object)?),
            Form::AuditEntry(object) => Self::AuditEntry(Wire::from_wire(*object)?),
            Form::Alerting(object) => Self::Alerting(Wire::from_wire(*object)?),
        })
    }
}

impl Wire for ObjectKey {
    type Form = v1::ObjectKey;
    fn to_wire(&self) -> v1::ObjectKey {
        use v1::object_key::{Key, ServiceReleaseKey, StackRevisionKey};
        let key = match self {
            Self::Cluster(id) => Key::Cluster(id.to_wire()),
            Self::Node(id) => Key::Node(id.to_wire()),
            Self::Stack(id) => Key::Stack(id.to_wire()),
            Self::Network(id) => Key::Network(id.to_wire()),
            Self::Service(id) => Key::Service(id.to_wire()),
            Self::ServiceRelease((service, spec_version)) => Key::ServiceRelease(ServiceReleaseKey {
                service: service.to_wire(),
                spec_version: *spec_version,
            }),
            Self::Task(id) => Key::Task(id.to_wire()),
            Self::Attachment(id) => Key::Attachment(id.to_wire()),
            Self::Secret(id) => Key::Secret(id.to_wire()),
            Self::Config(id) => Key::Config(id.to_wire()),
            Self::Certificate(id) => Key::Certificate(id.to_wire()),
            Self::VolumeGroup(id) => Key::VolumeGroup(id.to_wire()),
            Self::BackupTarget(id) => Key::BackupTarget(id.to_wire()),
            Self::Credential(id) => Key::Credential(id.to_wire()),
            Self::StackAccess(id) => Key::StackAccess(id.to_wire()),
            Self::AuditEntry(id) => Key::AuditEntry(id.to_wire()),
            Self::Alerting(id) => Key::Alerting(id.to_wire()),
            Self::TaskRecord(id) => Key::TaskRecord(id.to_wire()),
            Self::Volume(id) => Key::Volume(id.to_wire()),
            Self::StackRevision((stack, revision)) => {
                Key::StackRevision(StackRevisionKey { stack: stack.to_wire(), revision: *revision })
            }
        };
        v1::ObjectKey { key: Some(key) }
    }
    fn from_wire(form: v1::ObjectKey) -> Result<Self, WireError> {
        use v1::object_key::Key;
        Ok(match form.key.ok_or(WireError::Missing { field: "ObjectKey.key" })? {
            Key::Cluster(id) => Self::Cluster(Wire::from_wire(id)?),
            Key::Node(id) => Self::Node(Wire::from_wire(id)?),
            Key::Stack(id) => Self::Stack(Wire::from_wire(id)?),
            Key::Network(id) => Self::Network(Wire::from_wire(id)?),
            Key::Service(id) => Self::Service(Wire::from_wire(id)?),
            Key::ServiceRelease(key) => {
                Self::ServiceRelease((Wire::from_wire(key.service)?, key.spec_version))
            }
            Key::Task(id) => Self::Task(Wire::from_wire(id)?),
            Key::Attachment(id) => Self::Attachment(Wire::from_wire(id)?),
            Key::Secret(id) => Self::Secret(Wire::from_wire(id)?),
            Key::Config(id) => Self::Config(Wire::from_wire(id)?),
            Key::TaskRecord(id) => Self::TaskRecord(Wire::from_wire(id)?),
            Key::Volume(id) => Self::Volume(Wire::from_wire(id)?),
            Key::Certificate(id) => Self::Certificate(Wire::from_wire(id)?),
            Key::VolumeGroup(id) => Self::VolumeGroup(Wire::from_wire(id)?),
            Key::BackupTarget(id) => Self::BackupTarget(Wire::from_wire(id)?),
            Key::Credential(id) => Self::Credential(Wire::from_wire(id)?),
            Key::StackAccess(id) => Self::StackAccess(Wire::from_wire(id)?),
            Key::AuditEntry(id) => Self::AuditEntry(Wire::from_wire(id)?),
            Key::Alerting(id) => Self::Alerting(Wire::from_wire(id)?),
            Key::StackRevision(key) => Self::StackRevision((Wire::from_wire(key.stack)?, key.revision)),
        })
    }
}

#[cfg(test)]
mod tests {
    use skep_model::{Service, ServiceId, ServiceSpec, Timestamp};

    use super::*;

    #[test]
    fn a_service_without_releases_is_read_and_written_as_such_until_it_is_migrated() {
        let (service, _) = Service::new(ServiceId::new(1), ServiceSpec::default().into(), Timestamp::NEVER);
        let old = v1::Service { releases: None, ..service.to_wire() };
        let read = Service::from_wire(old.clone()).unwrap();
        assert_eq!((read.releases.wanted.number, read.to_wire()), (0, old));
    }
}
