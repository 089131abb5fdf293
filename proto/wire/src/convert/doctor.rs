//! Conversions of the messages for `skep doctor`.

use super::{defaulted_words, message, words};

words!(Severity { Fault, Warning });
defaulted_words!(Bearing { Incident, Explained, Advice });
words!(Check {
    Managers,
    Paths,
    Clock,
    Certificates,
    DiskSpace,
    DiskSpeed,
    Dns,
    Services,
    Ports,
    Kernel,
    Firewall,
    Connections,
    Network,
});
message!(Checkup { id, repair, managers, routine, has_routes });
message!(Finding { severity, check, place, failed, cause, fix, topic, bearing, nodes, is_outage, is_notice });
message!(PathReport {
    peer,
    link_mtu,
    mtu,
    unchecked_mtu,
    sent,
    answered,
    altered,
    round_trip_us,
    heard,
    outside,
});
message!(ManagerReport { address, error });
message!(NodeReport { clock, paths, managers, findings });
message!(Diagnosis { checks, nodes, pairs, findings } nested { took });
