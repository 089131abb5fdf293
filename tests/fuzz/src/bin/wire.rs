//! Messages between nodes, and the records on disk, which have the same form: any bytes become a value or are refused.
//! What was read is the same after it was written and read again.
#![cfg_attr(feature = "libfuzzer", no_main)]

use prost::Message;
use skep_fuzz::fuzz_target;
use skep_model::{
    AssignedContent, CallPiece, Change, Checkup, Diagnosis, EndpointTable, FoundImage, HeldImage,
    ImageDuties, NodeReport, Object, ObjectKey, RelayedCall, SwarmView, TaskAssignment, TaskReport,
};
use skep_wire::{Certified, SessionUpdate, Wire, decode, encode};

/// What each kind of message is read by. The first byte of an input chooses one.
const READERS: &[fn(&[u8])] = &[
    read::<SessionUpdate>,
    read::<Object>,
    read::<Change>,
    read::<ObjectKey>,
    read::<TaskAssignment>,
    read::<TaskReport>,
    read::<EndpointTable>,
    read::<SwarmView>,
    read::<AssignedContent>,
    read::<CallPiece>,
    read::<RelayedCall>,
    read::<NodeReport>,
    read::<Diagnosis>,
    read::<Checkup>,
    read::<HeldImage>,
    read::<FoundImage>,
    read::<ImageDuties>,
    read::<Certified>,
];

fuzz_target!(|bytes: &[u8]| {
    let Some((kind, message)) = bytes.split_first() else { return };
    if let Some(read) = READERS.get(usize::from(*kind)) {
        read(message);
    }
});

fn read<T: Wire>(bytes: &[u8])
where
    T::Form: Message + Default,
{
    let Ok(value) = decode::<T>(bytes) else { return };
    let written = encode(&value);
    let again = decode::<T>(&written).unwrap_or_else(|error| panic!("what was written is refused: {error}"));
    assert_eq!(encode(&again), written, "it is another value after it was written and read");
}
