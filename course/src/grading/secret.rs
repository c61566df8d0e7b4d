//! The secret of a course, from which its hidden seeds derive.

use hmac_sha256::{HMAC, Hash};

use crate::Error;

/// The length of a secret in characters: 128 bits in hexadecimal.
pub(super) const LENGTH: usize = 32;
/// Hidden seeds range from this value to twice this value. They are above all public seeds, and
/// JSON represents them exactly.
const FIRST_SEED: u64 = 1 << 52;

pub(super) fn generate() -> Result<String, Error> {
    let mut bytes = [0; 16];
    #[cfg(windows)]
    let drawn = getrandom::fill(&mut bytes);
    #[cfg(not(windows))]
    let drawn = std::fs::File::open("/dev/urandom")
        .and_then(|mut file| std::io::Read::read_exact(&mut file, &mut bytes));
    drawn.map_err(|error| Error::Other(format!("cannot draw a random secret: {error}")))?;
    Ok(hex(bytes))
}

/// A hidden seed. It reveals nothing about the secret, or about other seeds.
pub(super) fn seed(secret: &str, assignment: &str, requirement: &str, index: u64) -> u64 {
    let code = HMAC::mac(format!("{assignment}/{requirement}/{index}"), secret);
    FIRST_SEED + u64::from_be_bytes(first(code)) % FIRST_SEED
}

/// The first half of SHA-256. Nobody can write a submission with the fingerprint of another.
pub(crate) fn fingerprint(parts: &[&[u8]]) -> String {
    let mut hash = Hash::new();
    for part in parts {
        hash.update((part.len() as u64).to_be_bytes());
        hash.update(part);
    }
    hex(first(hash.finalize()))
}

fn first<const N: usize>(hash: [u8; 32]) -> [u8; N] {
    std::array::from_fn(|at| hash[at])
}

fn hex(bytes: [u8; 16]) -> String {
    format!("{:032x}", u128::from_be_bytes(bytes))
}
