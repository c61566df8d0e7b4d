//! `tests/program` runs under turmoil and under Orrery. `docs/test/tokio.md` says how to translate one test into the other.
