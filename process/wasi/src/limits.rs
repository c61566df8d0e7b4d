//! The limits of a program's memory and tables.

use wasmi::ResourceLimiter;
use wasmi::errors::LimiterError;

pub(crate) const TABLES: usize = 8;
pub(crate) const TABLE_ELEMENTS: usize = 1 << 20;

pub(crate) struct Limits {
    pub memory: u64,
    /// Whether the program has asked for more memory.
    pub is_exceeded: bool,
}

impl ResourceLimiter for Limits {
    fn memory_growing(
        &mut self,
        _: usize,
        desired: usize,
        _: Option<usize>,
    ) -> Result<bool, LimiterError> {
        self.is_exceeded |= self.memory < desired as u64;
        Ok(!self.is_exceeded)
    }

    fn table_growing(
        &mut self,
        _: usize,
        desired: usize,
        _: Option<usize>,
    ) -> Result<bool, LimiterError> {
        Ok(desired <= TABLE_ELEMENTS)
    }

    fn instances(&self) -> usize {
        1
    }

    fn tables(&self) -> usize {
        TABLES
    }

    fn memories(&self) -> usize {
        1
    }
}
