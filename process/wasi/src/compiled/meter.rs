//! Rewrites a module so that it runs out of fuel and of stack no later than the interpreter.
//!
//! The interpreter charges a function, each round of a loop and each arm of an `if` in advance. Where it finds a
//! condition constant or code unreachable, it charges that code to what encloses it. Here a function and each round
//! of a loop pay for all that they enclose, which is at least as much whatever the interpreter finds.

use wasm_encoder::{
    BlockType, CodeSection, ConstExpr, Encode, GlobalType, InstructionSink, RawSection, SectionId,
    ValType,
};
use wasmparser::{
    FuncValidator, FuncValidatorAllocations, FunctionBody, Operator, Parser, Payload, ValidPayload,
    Validator, ValidatorResources,
};
use wasmtime::{Result, ensure, format_err};

use crate::exports;
use crate::module::{STACK_BYTES, STACK_FRAMES};

/// The name under which the fuel is exported. The program traps if it falls below 0.
pub(super) const FUEL: &str = "orrery.fuel";
/// The most native stack that a program gets, and the least that a call takes: a return address and a frame pointer.
pub(super) const NATIVE_STACK: usize = 1 << 20;
const NATIVE_FRAME: usize = 16;
const _: () = assert!(NATIVE_STACK / NATIVE_FRAME < STACK_FRAMES);
/// The interpreter's bytes for a value, and the values that it may add to a frame.
const VALUE_BYTES: usize = 8;
const SPARE_VALUES: usize = 16;
/// The interpreter traps at a function whose frame is far larger.
const FRAME_VALUES: usize = 8_000;

pub(super) struct Metered {
    pub module: Vec<u8>,
    /// The calls that fit into so many bytes of native stack also fit into the interpreter's.
    pub stack: usize,
}

/// Rewrites a module that the interpreter has accepted. So it has exports, and imports no globals.
pub(super) fn metered(bytes: &[u8]) -> Result<Metered> {
    let started = exports::without_start_section(bytes);
    let bytes = started.as_deref().unwrap_or(bytes);
    let (mut module, mut code) = (wasm_encoder::Module::new(), CodeSection::new());
    let (mut validator, mut functions, mut globals) = (Validator::new(), 0, &[][..]);
    let mut meter = Meter { fuel: 0, largest_frame: 0 };
    for payload in Parser::new(0).parse_all(bytes) {
        let payload = payload?;
        if let ValidPayload::Func(function, body) = validator.payload(&payload)? {
            let validator = function.into_validator(FuncValidatorAllocations::default());
            let charges = meter.charges(&body, validator)?;
            if code.raw(&meter.insert(&charges, body.as_bytes())).len() == functions {
                module.section(&code);
            }
        }
        match (&payload, payload.as_section()) {
            (Payload::CustomSection(_), _) | (_, None) => {}
            (Payload::CodeSectionStart { count, .. }, _) => functions = *count,
            (Payload::GlobalSection(section), Some((_, range))) => {
                (meter.fuel, globals) =
                    (section.count(), &bytes[section.original_position()..range.end]);
            }
            (_, Some((id, range))) => {
                if id == SectionId::Export as u8 {
                    module.section(&RawSection {
                        id: SectionId::Global as u8,
                        data: &meter.globals(globals),
                    });
                }
                module.section(&RawSection { id, data: &bytes[range] });
            }
        }
    }
    ensure!(meter.largest_frame <= FRAME_VALUES, "a function has too many variables");
    // The innermost call need not check the native stack.
    let frames = STACK_BYTES / VALUE_BYTES / (meter.largest_frame + SPARE_VALUES) - 1;
    Ok(Metered {
        module: exports::with_export(module.as_slice(), FUEL, exports::GLOBAL, meter.fuel)
            .ok_or_else(|| format_err!("it has no exports"))?,
        stack: NATIVE_STACK.min(frames * NATIVE_FRAME),
    })
}

enum Charge {
    Fixed(i64),
    /// So much for each unit of the length on top of the stack.
    PerUnit(i64),
}

struct Meter {
    /// The index of the global with the fuel. The next one holds a length while it is charged.
    fuel: u32,
    /// The most values in a frame of the interpreter.
    largest_frame: usize,
}

impl Meter {
    /// The section with the module's `own` globals, and the two of the meter.
    fn globals(&self, own: &[u8]) -> Vec<u8> {
        let mut section = Vec::new();
        (self.fuel + 2).encode(&mut section);
        section.extend(own);
        for (val_type, zero) in
            [(ValType::I64, ConstExpr::i64_const(0)), (ValType::I32, ConstExpr::i32_const(0))]
        {
            GlobalType { val_type, mutable: true, shared: false }.encode(&mut section);
            zero.encode(&mut section);
        }
        section
    }

    /// The charges of a function, in order, with their places in its body.
    fn charges(
        &mut self,
        body: &FunctionBody<'_>,
        mut validator: FuncValidator<ValidatorResources>,
    ) -> Result<Vec<(usize, Charge)>> {
        validator.read_locals(&mut body.get_binary_reader())?;
        let (mut reader, start, locals) =
            (body.get_operators_reader()?, body.range().start, validator.len_locals());
        // Each open block that is charged has its place, and the `total` before it.
        let mut blocks = vec![Some((reader.original_position(), 0))];
        let (mut total, mut charges) = (1 + i64::from(locals.div_ceil(8)), Vec::new());
        while !reader.eof() {
            let (operator, at) = reader.read_with_offset()?;
            validator.op(at, &operator)?;
            // The interpreter reserves two values for each local.
            let frame = 2 * locals + validator.operand_stack_height();
            self.largest_frame = self.largest_frame.max(frame as usize);
            match operator {
                Operator::Block { .. } | Operator::If { .. } => blocks.push(None),
                Operator::Loop { .. } => blocks.push(Some((reader.original_position(), total))),
                Operator::End => {
                    if let Some((at, before)) = blocks.pop().flatten() {
                        charges.push((at - start, Charge::Fixed(total - before)));
                    }
                }
                _ => charges.extend(
                    fuel_per_unit(&operator).map(|fuel| (at - start, Charge::PerUnit(fuel))),
                ),
            }
            total += fuel(&operator);
        }
        charges.sort_by_key(|(at, _)| *at);
        Ok(charges)
    }

    fn insert(&self, charges: &[(usize, Charge)], body: &[u8]) -> Vec<u8> {
        let (mut bytes, mut copied, fuel, length) = (Vec::new(), 0, self.fuel, self.fuel + 1);
        for (at, charge) in charges {
            bytes.extend(&body[copied..*at]);
            copied = *at;
            let mut code = InstructionSink::new(&mut bytes);
            match *charge {
                Charge::Fixed(amount) => code.global_get(fuel).i64_const(amount),
                Charge::PerUnit(amount) => {
                    code.global_set(length).global_get(length).global_get(fuel);
                    code.global_get(length).i64_extend_i32_u().i64_const(amount).i64_mul()
                }
            };
            code.i64_sub().global_set(fuel).global_get(fuel).i64_const(0).i64_lt_s();
            code.if_(BlockType::Empty).unreachable().end();
        }
        bytes.extend(&body[copied..]);
        bytes
    }
}

/// The interpreter's fuel for an operator, and for entering the loop or arm that it begins.
const fn fuel(operator: &Operator<'_>) -> i64 {
    use Operator::{Block, Drop, End, If, Nop, Return, Unreachable};
    match operator {
        Nop | Drop | Block { .. } | Unreachable | Return | End => 0,
        If { .. } => 2,
        _ => 1,
    }
}

/// The interpreter also charges for each byte that an operator writes.
const fn fuel_per_unit(operator: &Operator<'_>) -> Option<i64> {
    use Operator::{
        MemoryCopy, MemoryFill, MemoryGrow, MemoryInit, TableCopy, TableFill, TableGrow, TableInit,
    };
    match operator {
        MemoryCopy { .. } | MemoryFill { .. } | MemoryInit { .. } => Some(1),
        TableCopy { .. } | TableFill { .. } | TableInit { .. } | TableGrow { .. } => Some(8),
        MemoryGrow { .. } => Some(1 << 16),
        _ => None,
    }
}
