//! Digests of the content of files.

use std::io::{self, Read};

use orrery_sim::Digest;

/// The digest of all bytes of `source`.
///
/// # Errors
/// If they cannot be read.
pub fn digest_of_bytes(mut source: impl Read) -> io::Result<u128> {
    let (mut digest, mut block) = (Digest::default(), Vec::new());
    while 0 < source.by_ref().take(1 << 16).read_to_end(&mut block)? {
        digest.word(block.len() as u64);
        for bytes in block.chunks(8) {
            let mut word = [0; 8];
            word[..bytes.len()].copy_from_slice(bytes);
            digest.word(u64::from_le_bytes(word));
        }
        block.clear();
    }
    Ok(digest.bits())
}
