//! Tells the crate its level of optimisation. A property test compares these levels, to notice an incomplete profile.

#[expect(clippy::disallowed_methods, reason = "cargo passes its settings in the environment")]
fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-env=OPT_LEVEL={}", std::env::var("OPT_LEVEL").unwrap_or_default());
}
