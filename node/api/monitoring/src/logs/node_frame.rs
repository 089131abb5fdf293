//! What a node sends to the manager that reads its logs of a service.
//!
//! A frame is its length as a big-endian u32, a byte for its kind, and its fields. Unknown kinds count as signs of life.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use skep_logstore::FoundLine;
use skep_model::TaskId;

const ALIVE: u8 = 0;
const LINE: u8 = 1;
const CAUGHT_UP: u8 = 2;
const END: u8 = 3;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeFrame {
    /// The search goes on. It is also the first frame.
    Alive,
    Line(FoundLine),
    /// All lines up to this time of the node's clock were sent.
    CaughtUp {
        at_ns: u64,
        has_running_tasks: bool,
    },
    /// Without it, the answer was interrupted.
    End,
}

impl NodeFrame {
    pub fn write(&self, out: &mut BytesMut) {
        let start = out.len();
        out.put_u32(0);
        match self {
            Self::Alive => out.put_u8(ALIVE),
            Self::Line(line) => {
                out.put_u8(LINE);
                out.put_u128(line.task.value());
                out.put_u32(line.slot);
                out.put_u64(line.at_ns);
                out.put_u32(line.index);
                out.put_u8(line.is_stderr.into());
                out.put_slice(&line.text);
            }
            Self::CaughtUp { at_ns, has_running_tasks } => {
                out.put_u8(CAUGHT_UP);
                out.put_u64(*at_ns);
                out.put_u8((*has_running_tasks).into());
            }
            Self::End => out.put_u8(END),
        }
        let length = u32::try_from(out.len() - start - size_of::<u32>()).unwrap_or(u32::MAX);
        out[start..][..size_of::<u32>()].copy_from_slice(&length.to_be_bytes());
    }

    /// Reads what follows the length; none if it is too short.
    pub(crate) fn read(mut bytes: Bytes) -> Option<Self> {
        Some(match bytes.try_get_u8().ok()? {
            LINE => Self::Line(FoundLine {
                task: TaskId::new(bytes.try_get_u128().ok()?),
                slot: bytes.try_get_u32().ok()?,
                at_ns: bytes.try_get_u64().ok()?,
                index: bytes.try_get_u32().ok()?,
                is_stderr: bytes.try_get_u8().ok()? != 0,
                text: bytes.into(),
            }),
            CAUGHT_UP => Self::CaughtUp {
                at_ns: bytes.try_get_u64().ok()?,
                has_running_tasks: bytes.try_get_u8().ok()? != 0,
            },
            END => Self::End,
            _ => Self::Alive,
        })
    }
}
