//! `tests/program` runs under turmoil and under Orrery. `docs/test/turmoil.md` compares the two tests beside it.
