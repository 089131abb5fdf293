//! Conversions of what nodes and managers tell each other about their images.

use super::message;

message!(ImageHolder { node, address });
message!(HeldImage { id, names, created, platform });
message!(PulledImage { name, id, created, is_copy });
message!(ImageCopy { image, name, holders } nested { to });
message!(ImageDuties { copies, pulled_copies } nested { again });
message!(FoundImage { id, platform, certain, holders });
