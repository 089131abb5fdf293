//! The names in trees are the insides of Go's string literals, so that any bytes fit into JSON.

use std::ffi::CString;

use serde::{Deserializer, Serializer};

use super::text::parsed;

pub(super) fn serialize<S: Serializer>(name: &CString, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(&quote(name.as_bytes()))
}

/// Refuses all that is not the name of one entry of a directory.
pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<CString, D::Error> {
    parsed(deserializer, "a file name", |text| {
        let name = unquote(text)?;
        let leads_elsewhere = matches!(name.as_slice(), b"" | b"." | b"..") || name.contains(&b'/');
        CString::new(name).ok().filter(|_| !leads_elsewhere)
    })
}

fn quote(name: &[u8]) -> String {
    let mut text = String::with_capacity(name.len());
    let escape = |text: &mut String, byte: u8| text.push_str(&format!("\\x{byte:02x}"));
    for chunk in name.utf8_chunks() {
        for letter in chunk.valid().chars() {
            match letter {
                '"' | '\\' => text.extend(['\\', letter]),
                _ if letter.is_ascii_control() => escape(&mut text, letter as u8),
                _ => text.push(letter),
            }
        }
        chunk.invalid().iter().for_each(|byte| escape(&mut text, *byte));
    }
    text
}

fn unquote(mut text: &str) -> Option<Vec<u8>> {
    let mut name = Vec::with_capacity(text.len() + 1);
    while let Some((plain, escape)) = text.split_once('\\') {
        name.extend_from_slice(plain.as_bytes());
        let letter = *escape.as_bytes().first()?;
        let length = match letter {
            b'x' | b'0'..=b'7' => 3,
            b'u' => 5,
            b'U' => 9,
            _ => 1,
        };
        let (escape, rest) = escape.split_at_checked(length)?;
        match letter {
            b'x' => name.push(u8::from_str_radix(&escape[1..], 16).ok()?),
            b'0'..=b'7' => name.push(u8::from_str_radix(escape, 8).ok()?),
            b'u' | b'U' => {
                let letter = char::from_u32(u32::from_str_radix(&escape[1..], 16).ok()?)?;
                name.extend_from_slice(letter.encode_utf8(&mut [0; 4]).as_bytes());
            }
            _ => name.push(b"\x07\x08\x0c\n\r\t\x0b\\\""["abfnrtv\\\"".find(char::from(letter))?]),
        }
        text = rest;
    }
    name.extend_from_slice(text.as_bytes());
    Some(name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_bytes_come_back() {
        let name: Vec<u8> = (0..=255).chain("ü\u{1f41d}".bytes()).collect();
        assert_eq!(unquote(&quote(&name)), Some(name));
        assert_eq!(unquote(r"\a\n\101\u00fc\U0001f41d").unwrap(), "\x07\nAü\u{1f41d}".as_bytes());
        for wrong in ["\\", r"\x1", r"\q", r"\ud800", r"\777", "\\ü", "\\xü"] {
            assert_eq!(unquote(wrong), None, "{wrong}");
        }
    }
}
