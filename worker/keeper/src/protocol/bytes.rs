//! Encodes a `Vec<u8>` in one piece, where serde would take one byte at a time. With postcard, the result is the same.

use serde::{Deserialize, Deserializer, Serializer};

pub(super) fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_bytes(bytes)
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
    <&[u8]>::deserialize(deserializer).map(<[u8]>::to_vec)
}

#[cfg(test)]
mod tests {
    use crate::log::Stream;
    use crate::protocol::Event;

    #[test]
    fn earlier_keepers_have_the_same_encoding() {
        let bytes = vec![200_u8; 300];
        let earlier = postcard::to_stdvec(&(2_u8, Stream::Stderr, &bytes)).unwrap();
        let event = Event::Output { stream: Stream::Stderr, bytes };
        assert_eq!(postcard::to_stdvec(&event).unwrap(), earlier);
        assert_eq!(postcard::from_bytes::<Event>(&earlier).unwrap(), event);
    }
}
