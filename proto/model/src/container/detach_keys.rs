//! The keys that detach from a terminal in a container.

/// Ctrl-P followed by Ctrl-Q, as in Docker.
const DEFAULT: [u8; 2] = [16, 17];

/// A sequence of keys, and how many of them were typed so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DetachKeys {
    /// The sequence as the user wrote it; empty for the default.
    text: String,
    keys: Vec<u8>,
    typed: usize,
}

impl Default for DetachKeys {
    fn default() -> Self {
        Self { text: String::new(), keys: DEFAULT.to_vec(), typed: 0 }
    }
}

impl std::str::FromStr for DetachKeys {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let key = |key: &str| match key.as_bytes() {
            [byte] => Some(*byte),
            b"DEL" => Some(127),
            [b'c', b't', b'r', b'l', b'-', letter @ (b'a'..=b'z' | b'@' | b'['..=b'_')] => {
                Some(letter.to_ascii_uppercase() - b'@')
            }
            _ => None,
        };
        let keys = text.split(',').map(|word| {
            key(word).ok_or_else(|| {
                format!("unknown character '{word}': write a letter, or ctrl- and one of a-z @ [ \\ ] ^ _")
            })
        });
        Ok(Self { text: text.to_owned(), keys: keys.collect::<Result<_, _>>()?, typed: 0 })
    }
}

impl DetachKeys {
    /// The sequence as the user wrote it; empty for the default.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Returns what the container gets of these bytes, and whether they complete the sequence. The start of the sequence
    /// is held back until a later key shows that it is meant for the container.
    pub fn filter(&mut self, bytes: &[u8]) -> (Vec<u8>, bool) {
        let mut passed = Vec::with_capacity(bytes.len());
        for byte in bytes {
            if self.keys.get(self.typed) != Some(byte) {
                passed.extend(self.keys.iter().take(self.typed));
                self.typed = 0;
            }
            if self.keys.get(self.typed) == Some(byte) {
                self.typed += 1;
            } else {
                passed.push(*byte);
            }
            if self.typed == self.keys.len() {
                self.typed = 0;
                return (passed, true);
            }
        }
        (passed, false)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_keys_in_a_row_detach_and_all_else_passes() {
        let mut keys = DetachKeys::default();
        assert_eq!(keys.filter(&[16, 65, 17]), (vec![16, 65, 17], false));
        assert_eq!(keys.filter(&[66, 16, 16]), (vec![66, 16], false));
        assert_eq!(keys.filter(&[17, 67]), (vec![], true));
        let mut own: DetachKeys = "ctrl-a,d,DEL".parse().unwrap();
        assert_eq!((own.filter(&[1, b'd']), own.filter(&[127])), ((vec![], false), (vec![], true)));
        assert_eq!("ctrl-[,ctrl-@".parse::<DetachKeys>().unwrap().keys, [27, 0]);
        for wrong in ["", "ctrl-", "ctrl-1", "ab", "a,,b"] {
            assert!(wrong.parse::<DetachKeys>().is_err(), "{wrong}");
        }
    }
}
