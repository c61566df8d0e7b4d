//! Refuses to run nodes without a seccomp filter. A system call that bypasses the seal would then reach the real machine unseen.

/// The variable by which a user accepts that.
const ALLOWED: &str = "ORRERY_WITHOUT_SECCOMP";

/// Fails the test at once if this system has no filters. A failure in a run would be shrunk and saved like a bug of the program.
#[track_caller]
pub(super) fn require() {
    if let Err(reason) = orrery_seal::template::check_seccomp()
        && let Some(refusal) = refusal(&reason)
    {
        panic!("{refusal}");
    }
}

/// What to tell a user whose nodes have no filter for this reason. `None` if the user has allowed that.
pub(super) fn refusal(reason: &str) -> Option<String> {
    if std::env::var_os(ALLOWED).is_some_and(|value| value == "1") {
        return None;
    }
    Some(format!(
        "nodes in processes need a seccomp filter, and this system refuses one ({reason}). Without it, a system call that is not \
        simulated can change real files. Allow seccomp, or accept that risk with {ALLOWED}=1"
    ))
}
