"""The parts of `evidence/benches/run`."""
