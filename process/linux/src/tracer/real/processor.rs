//! The real processor of a machine, and what programs learn about it.

use std::arch::x86_64::{__cpuid_count, CpuidResult};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError, Weak};
use std::thread::{self, ThreadId};

use rustix::thread::{CpuSet, sched_getaffinity, sched_getcpu, sched_setaffinity};

/// The processor of all machines that one thread runs. A tracer and its processes take turns, and waking another processor for each
/// turn would cost more than the turn.
pub(crate) struct Processor {
    owner: ThreadId,
    number: usize,
}

impl Processor {
    pub(crate) fn choose() -> Arc<Self> {
        static CHOSEN: Mutex<Vec<Weak<Processor>>> = Mutex::new(vec![]);
        let mut chosen = CHOSEN.lock().unwrap_or_else(PoisonError::into_inner);
        chosen.retain(|processor| processor.strong_count() > 0);
        let in_use: Vec<_> = chosen.iter().filter_map(Weak::upgrade).collect();
        let owner = thread::current().id();
        if let Some(own) = in_use.iter().find(|processor| processor.owner == owner) {
            return Arc::clone(own);
        }
        let current = sched_getcpu();
        let allowed = sched_getaffinity(None).unwrap_or_default();
        let users = |number| in_use.iter().filter(|processor| processor.number == number).count();
        let numbers = (0..CpuSet::MAX_CPU).filter(|number| allowed.is_set(*number));
        let number = numbers.min_by_key(|&number| (users(number), number != current)).unwrap_or(0);
        let processor = Arc::new(Self { owner, number });
        chosen.push(Arc::downgrade(&processor));
        processor
    }

    pub(crate) fn pin_this_thread(&self) {
        let mut only = CpuSet::new();
        only.set(self.number);
        // Without this, runs are only slower.
        let _ = sched_setaffinity(None, &only);
    }
}

const RDRAND: u32 = 1 << 30;
const RDSEED: u32 = 1 << 18;
const TRANSACTIONS: u32 = 1 << 11 | 1 << 4;
const RDPID: u32 = 1 << 22;

/// The result of `cpuid`, without the id of the core and the instructions whose results differ between runs.
pub(crate) fn cpuid(leaf: u32, subleaf: u32) -> CpuidResult {
    // The instruction is slow in a virtual machine.
    static KNOWN: Mutex<BTreeMap<(u32, u32), CpuidResult>> = Mutex::new(BTreeMap::new());
    let mut known = KNOWN.lock().unwrap_or_else(PoisonError::into_inner);
    // For a leaf without subleaves, the register holds any value.
    let subleaf = subleaf.min(0xff);
    let mut result = *known.entry((leaf, subleaf)).or_insert_with(|| __cpuid_count(leaf, subleaf));
    match (leaf, subleaf) {
        (1, _) => {
            result.ebx &= 0x00ff_ffff;
            result.ecx &= !RDRAND;
        }
        (7, 0) => {
            result.ebx &= !(RDSEED | TRANSACTIONS);
            result.ecx &= !RDPID;
        }
        (0xb | 0x1f, _) => result.edx = 0,
        (0x8000_001e, _) => result = CpuidResult { eax: 0, ebx: 0, ecx: 0, edx: 0 },
        _ => {}
    }
    result
}
