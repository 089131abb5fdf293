//! Places a read in its buffer so that the kernel copies it quickly.

pub const PAGE_BYTES: usize = 4096;

/// How many bytes of a buffer to skip, so that it has the same position in its page as this offset of a file.
///
/// Large allocations begin 16 bytes into a page. On some AMD processors, reading to there is five times slower.
pub fn page_padding(buffer: &[u8], offset: u64) -> usize {
    (offset as usize).wrapping_sub(buffer.as_ptr().addr()) % PAGE_BYTES
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buffer_and_file_get_the_same_position_in_their_pages() {
        let buffer = vec![0; PAGE_BYTES];
        for (offset, position) in [(0, 0), (1 << 40, 0), (4097, 1)] {
            assert_eq!(buffer[page_padding(&buffer, offset)..].as_ptr().addr() % PAGE_BYTES, position);
        }
    }
}
