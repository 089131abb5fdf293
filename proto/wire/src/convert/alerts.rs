//! Conversions of receivers, silences and alerts.

use super::{message, words};

words!(Channel { Webhook, Slack, Ntfy, Mail, Heartbeat });
message!(Alerting { id, receivers, silences } nested { meta, history });
message!(Receiver { id, name, channel, url, signing_key, added_at });
message!(Silence { place, until });
message!(AlertHistory { alerts, deliveries });
message!(Alert { key, is_fault, place, failed, cause, fix, nodes, began_at, ended_at, changed_at, relapses });
message!(Delivery { receiver, sent_until, error, failing_since });
