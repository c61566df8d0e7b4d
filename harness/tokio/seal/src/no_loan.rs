//! Threads are lent only on Linux with glibc, on `x86_64`.

/// The identity of another thread. There is none on this system.
pub enum Loan {}

/// Returns false, because this system cannot lend threads.
pub fn lend(_give: impl FnOnce(Loan)) -> bool {
    false
}

impl Loan {
    /// Would run `call` as the lender.
    pub fn run<T: Send>(&mut self, _call: impl FnOnce() -> T + Send) -> T {
        match *self {}
    }
}
