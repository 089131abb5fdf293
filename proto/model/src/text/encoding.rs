//! Decodes files of text that people save with various programs: in UTF-8, or in UTF-16 with a byte-order mark, as
//! PowerShell's `>` writes it.

use std::fmt;

/// A file is not text in a supported encoding.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NotText {
    /// The line of the fault, from 1.
    pub line: usize,
    /// Its column in characters, from 1.
    pub column: usize,
    /// What is wrong, and what to do.
    pub reason: String,
}

impl fmt::Display for NotText {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "line {}, column {}: {}", self.line, self.column, self.reason)
    }
}

impl std::error::Error for NotText {}

/// The text of a file, without a byte-order mark. Lines may end as on old Macs, with a carriage return alone.
///
/// # Errors
/// The first byte that is no text.
pub fn decode(bytes: Vec<u8>) -> Result<String, NotText> {
    let text = decode_by_mark(bytes)?;
    let old_mac = text.contains('\r') && !text.contains('\n');
    Ok(if old_mac { text.replace('\r', "\n") } else { text })
}

fn decode_by_mark(bytes: Vec<u8>) -> Result<String, NotText> {
    let decode_utf16 = |unit: fn([u8; 2]) -> u16| {
        let units = bytes.get(2..).unwrap_or_default().chunks(2);
        // A lone last byte becomes half a surrogate pair, which the decoder refuses.
        let units = units.map(|pair| pair.try_into().map_or(0xd800, unit));
        char::decode_utf16(units).collect::<Result<String, _>>()
    };
    let read = match bytes.as_slice() {
        [0xff, 0xfe, ..] => decode_utf16(u16::from_le_bytes),
        [0xfe, 0xff, ..] => decode_utf16(u16::from_be_bytes),
        _ => return decode_utf8(bytes),
    };
    read.map_err(|_| {
        let reason = "the file starts as UTF-16 but is damaged: save it as UTF-8".to_owned();
        NotText { line: 1, column: 1, reason }
    })
}

fn decode_utf8(mut bytes: Vec<u8>) -> Result<String, NotText> {
    if bytes.starts_with(&[0xef, 0xbb, 0xbf]) {
        bytes.drain(..3);
    }
    String::from_utf8(bytes).map_err(|error| {
        let (good, rest) = error.as_bytes().split_at(error.utf8_error().valid_up_to());
        let good = String::from_utf8_lossy(good);
        let line = good.rsplit('\n').next().unwrap_or_default();
        let byte = rest.first().copied().unwrap_or_default();
        let reason = format!("the byte 0x{byte:02X} is not UTF-8 text: save the file as UTF-8");
        NotText { line: good.matches('\n').count() + 1, column: line.chars().count() + 1, reason }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_is_the_same_in_every_encoding() {
        let text = "name: café\n# 𝄞\n";
        let wide = |mark: u16, bytes: fn(u16) -> [u8; 2]| -> Vec<u8> {
            std::iter::once(mark).chain(text.encode_utf16()).flat_map(bytes).collect()
        };
        for bytes in [
            text.as_bytes().to_vec(),
            [&[0xef, 0xbb, 0xbf], text.as_bytes()].concat(),
            wide(0xfeff, u16::to_le_bytes),
            wide(0xfeff, u16::to_be_bytes),
        ] {
            assert_eq!(decode(bytes).as_deref(), Ok(text));
        }
        assert_eq!(decode(Vec::new()).as_deref(), Ok(""));
        assert_eq!(decode(b"# x\rA=1\r".to_vec()).as_deref(), Ok("# x\nA=1\n"));
        assert_eq!(decode(b"A=1\r\nB=2\r\n".to_vec()).as_deref(), Ok("A=1\r\nB=2\r\n"));
    }

    #[test]
    fn a_byte_of_an_old_code_page_is_named_with_its_place() {
        let fault = decode(b"a: 1\nname: caf\xe9\n".to_vec()).unwrap_err().to_string();
        assert_eq!(fault, "line 2, column 10: the byte 0xE9 is not UTF-8 text: save the file as UTF-8");
        assert!(decode(vec![0xff, 0xfe, b'a', 0, b'b']).is_err());
        assert!(decode(vec![0xff, 0xfe, 0, 0xd8]).is_err());
    }
}
