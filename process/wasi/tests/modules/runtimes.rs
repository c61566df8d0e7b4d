//! Machine code does what the interpreter does.

use orrery_wasi::{Instance, Module, Stop};
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng, SeedableRng};
use wasm_encoder::BlockType::Empty;
use wasm_encoder::ValType::I32;
use wasm_encoder::{
    CodeSection, ConstExpr, DataSection, EntityType, ExportKind, ExportSection, Function,
    FunctionSection, HeapType, ImportSection, InstructionSink as Code, MemArg, MemorySection,
    MemoryType, RefType, StartSection, TableSection, TableType, TypeSection,
};

/// Functions.
const READ: u32 = 0;
const WRITE: u32 = 1;
pub(crate) const EXIT: u32 = 2;
const HANDLER: u32 = 3;
/// The address of a buffer of 16 bytes. A newline follows it.
const BUFFER: i32 = 32;
const AT: MemArg = MemArg { offset: 0, align: 0, memory_index: 0 };
const STEPS: u64 = 1 << 40;

type Body = for<'a, 'b> fn(&'a mut Code<'b>) -> &'a mut Code<'b>;

/// A program that repeats this: it reads into the buffer, calls a handler with the first word, and writes the buffer.
/// Its start section writes it once.
pub(crate) fn server(
    locals: u32,
    body: impl for<'a, 'b> FnOnce(&'a mut Code<'b>) -> &'a mut Code<'b>,
) -> Vec<u8> {
    let (mut types, mut imports) = (TypeSection::new(), ImportSection::new());
    types.ty().function([I32; 4], [I32]);
    types.ty().function([I32], []);
    types.ty().function([], []);
    for (name, signature) in [("fd_read", 0), ("fd_write", 0), ("proc_exit", 1)] {
        imports.import("wasi_snapshot_preview1", name, EntityType::Function(signature));
    }
    let [mut handler, mut main, mut first] =
        [locals, 0, 0].map(|count| Function::new([(count, I32)]));
    body(&mut handler.instructions()).end();
    let mut code = main.instructions();
    transfer(code.loop_(Empty), READ).i32_const(BUFFER).i32_load(AT).call(HANDLER);
    transfer(&mut code, WRITE).br(0).end().end();
    transfer(&mut first.instructions(), WRITE).end();
    let data = [BUFFER, 16, BUFFER, 17, 0, 0, 0, 0, 0, 0, 0, 0, b'\n'.into()].map(i32::to_le_bytes);
    let table = TableType {
        element_type: RefType::FUNCREF,
        table64: false,
        minimum: 100,
        maximum: None,
        shared: false,
    };
    let memory = MemoryType {
        minimum: 1,
        maximum: Some(6),
        memory64: false,
        shared: false,
        page_size_log2: None,
    };
    let mut module = wasm_encoder::Module::new();
    module.section(&types).section(&imports);
    module.section(FunctionSection::new().function(1).function(2).function(2));
    module.section(TableSection::new().table(table)).section(MemorySection::new().memory(memory));
    let mut exports = ExportSection::new();
    exports.export("_start", ExportKind::Func, HANDLER + 1).export("memory", ExportKind::Memory, 0);
    module.section(&exports).section(&StartSection { function_index: HANDLER + 2 });
    module.section(CodeSection::new().function(&handler).function(&main).function(&first));
    module.section(DataSection::new().active(0, &ConstExpr::i32_const(0), data.concat()));
    module.finish()
}

/// Reads or writes the buffer. The function's index is also that of its file and of its `iovec`.
fn transfer<'a, 'b>(code: &'a mut Code<'b>, function: u32) -> &'a mut Code<'b> {
    let file = function.cast_signed();
    code.i32_const(file).i32_const(8 * file).i32_const(1).i32_const(16).call(function).drop()
}

/// One program on both runtimes.
struct Pair {
    interpreted: Instance,
    compiled: Instance,
}

impl Pair {
    fn new(bytes: &[u8]) -> Self {
        let modules = [Module::new(bytes), Module::compiled(bytes, None, &|_| {})];
        let [interpreted, compiled] =
            modules.map(|module| Instance::new(&module.unwrap(), &[], 1, 8 << 16).unwrap());
        assert!(compiled.is_compiled() && !interpreted.is_compiled());
        Self { interpreted, compiled }
    }

    /// Compares a run, and returns the interpreter's result.
    #[track_caller]
    fn run(&mut self, input: u128, steps: u64) -> Result<u64, Stop> {
        let [exact, bound] = [&mut self.interpreted, &mut self.compiled].map(|instance| {
            instance.send(&input.to_le_bytes());
            instance.run(steps)
        });
        assert_eq!(exact.as_ref().err(), bound.as_ref().err(), "input {input:x}");
        assert!(exact.as_ref().ok() <= bound.as_ref().ok(), "{exact:?} > {bound:?}");
        assert_eq!(self.interpreted.take_lines(), self.compiled.take_lines(), "input {input:x}");
        exact
    }
}

/// Appends statements within `depth` blocks. Some have constant conditions, and some cannot be reached.
fn statements<'a, 'b>(
    code: &'a mut Code<'b>,
    random: &mut ChaCha8Rng,
    depth: u32,
) -> &'a mut Code<'b> {
    for _ in 0..random.next_u32() % (6 - depth) {
        let [value, kind, label] = [4, 15, depth + 1].map(|count| random.next_u32() % count);
        match value {
            0 => code.i32_const((random.next_u32() % 2).cast_signed()).i32_eqz(),
            1 => code.local_get(0).i32_const(63).i32_and(),
            _ => code.local_get(0).i32_const(1).i32_shr_u().local_tee(0).i32_const(1).i32_and(),
        };
        code.local_tee(1);
        match kind {
            0 => statements(code.drop().block(Empty), random, depth + 1).end(),
            1 | 2 => statements(code.drop().loop_(Empty), random, depth + 1).end(),
            3 => statements(code.if_(Empty), random, depth + 1).end(),
            4 => statements(
                statements(code.if_(Empty), random, depth + 1).else_(),
                random,
                depth + 1,
            )
            .end(),
            5 | 6 => code.br_if(label),
            7 => code.br_table([depth], label),
            8 => code.if_(Empty).local_get(0).i32_const(9).i32_shr_u().call(HANDLER).end(),
            9 => code.if_(Empty).local_get(0).return_call(HANDLER).end(),
            10 => code.i32_const(99).i32_add().i32_const(0).local_get(1).memory_copy(0, 0),
            11 => code.ref_null(HeapType::FUNC).local_get(1).table_fill(0),
            12 => code.memory_grow(0).drop(),
            13 => transfer(code.drop(), WRITE),
            _ => code.drop().i32_const(BUFFER).local_get(0).i32_store(AT),
        };
    }
    code
}

#[test]
fn random_programs_have_the_same_output_and_reach_their_limits_at_the_same_step() {
    let (mut compiled, mut stopped) = (0, 0);
    for seed in 0..1000 {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let bytes = server(1 + random.next_u32() % 40, |code| statements(code, &mut random, 0));
        let (mut pair, inputs) =
            (Pair::new(&bytes), [(); 3].map(|()| u128::from(random.next_u64())));
        let [Ok(first), Ok(second), Ok(third)] = inputs.map(|input| pair.run(input, 200_000))
        else {
            stopped += 1;
            continue;
        };
        compiled += u32::from(pair.compiled.is_compiled());
        let sum = first + second + third;
        assert!(
            !pair.compiled.has_exceeded(sum) && pair.compiled.has_exceeded(sum - 1),
            "seed {seed}"
        );
        for lack in [0, 1] {
            let mut pair = Pair::new(&bytes);
            pair.run(inputs[0], STEPS).unwrap();
            assert_eq!(pair.run(inputs[1], second - lack).is_ok(), lack == 0, "seed {seed}");
        }
    }
    assert!(500 < compiled && 50 < stopped, "{compiled} and {stopped}");
}

#[test]
fn traps_exits_and_limits_of_memory_are_equal() {
    let cases: [(Body, &str); 12] = [
        (|code| code.unreachable(), "`unreachable`"),
        (|code| code.local_get(0).local_get(1).i32_div_u(), "divide by zero"),
        (|code| code.i32_const(i32::MIN).i32_const(-1).i32_div_s(), "overflow"),
        (|code| code.f32_const(f32::NAN.into()).i32_trunc_f32_s(), "invalid conversion"),
        (|code| code.i32_const(65_533).i32_load(AT), "out of bounds memory"),
        (|code| code.local_get(0).local_get(0).call_indirect(0, 2), "uninitialized"),
        (|code| code.i32_const(100).table_get(0), "out of bounds table"),
        (|code| code.local_get(0).i32_const(7).call(EXIT), "exited with code 7"),
        (|code| code.i32_const(8).memory_grow(0), "used up its memory"),
        // These fail without stopping the program.
        (|code| code.i32_const(6).memory_grow(0).call(EXIT).local_get(0), "code -1"),
        (|code| code.i32_const(1 << 16).memory_grow(0).call(EXIT).local_get(0), "code -1"),
        (
            |code| {
                code.ref_null(HeapType::FUNC)
                    .i32_const(1 << 20)
                    .table_grow(0)
                    .call(EXIT)
                    .local_get(0)
            },
            "code -1",
        ),
    ];
    for (body, part) in cases {
        let mut pair =
            Pair::new(&server(1, |code| body(code.local_get(0).if_(Empty)).drop().end()));
        pair.run(0, STEPS).unwrap();
        assert!(pair.compiled.is_compiled());
        for input in [1, 0] {
            let stop = pair.run(input, STEPS).unwrap_err().to_string();
            assert!(stop.contains(part), "{part}: {stop}");
        }
    }
    let module = Module::compiled(&server(0, |code| code), None, &|_| {}).unwrap();
    assert_eq!(Instance::new(&module, &[], 1, 100).err(), Some(Stop::OutOfMemory));
}

#[test]
fn the_stack_ends_at_the_same_call() {
    // Unused locals take room only in the interpreter.
    for locals in [0, 300, 3_990] {
        let bytes = server(locals, |code| {
            code.local_get(0).if_(Empty).local_get(0).i32_const(1).i32_sub().call(HANDLER).end()
        });
        let depths: Vec<u128> = (0..200_000).collect();
        let deepest = depths.partition_point(|depth| Pair::new(&bytes).run(*depth, STEPS).is_ok());
        assert!((2_000..100_000).contains(&deepest), "{deepest}");
        let mut pair = Pair::new(&bytes);
        assert!(pair.run(100, STEPS).is_ok() && pair.compiled.is_compiled());
    }
}

#[test]
fn floats_and_their_nans_have_the_same_bits() {
    // Zeros, ones, infinities, the smallest number, and quiet and signalling NaNs. The low words are those of `f32`.
    let values: [u64; 8] = [
        0,
        0x8000_0000_8000_0000,
        0xbff0_0000_bf80_0000,
        0x7ff0 << 48,
        0xff80_0000,
        1,
        0xfff8_1234_ffc0_1234,
        0x7ff0_0001_7f80_0001,
    ];
    // The opcodes of a load, and of the 7 unary and 7 binary operators of its type; then `demote` and `promote`.
    let arithmetic = [(0x2a, 0x8b), (0x2b, 0x99)].into_iter().flat_map(|(load, first)| {
        (0..14).map(move |index| (load, 1 + index / 7, first + index, load))
    });
    for (load, operands, operator, result) in
        arithmetic.chain([(0x2b, 1, 0xb6, 0x2a), (0x2a, 1, 0xbb, 0x2b)])
    {
        let loads = (0..operands).flat_map(|index| [0x41, 32 + 8 * index, load, 0, 0]);
        let body: Vec<u8> =
            [0x41, 32].into_iter().chain(loads).chain([operator, result + 14, 0, 0]).collect();
        // The body takes the place of as many `nop`s.
        let mut bytes = server(0, |code| body.iter().fold(code, |code, _| code.nop()));
        let at = bytes
            .windows(body.len())
            .position(|bytes| bytes.iter().all(|byte| *byte == 1))
            .unwrap();
        bytes[at..at + body.len()].copy_from_slice(&body);
        let mut pair = Pair::new(&bytes);
        for left in values {
            for right in values {
                pair.run(u128::from(right) << 64 | u128::from(left), STEPS).unwrap();
            }
        }
        assert!(pair.compiled.is_compiled());
    }
}

#[test]
fn the_interpreter_decides_which_modules_are_accepted() {
    let simd = server(0, |code| code.v128_const(0).drop());
    assert!(Module::compiled(&simd, None, &|_| {}).err().unwrap().starts_with("uses SIMD"));
    for bytes in
        [server(10_000, |code| code), server(0, |code| code.ref_null(HeapType::EXTERN).drop())]
    {
        let told = std::cell::Cell::new(false);
        let module = Module::compiled(&bytes, None, &|line| told.set(line.contains("interpreted")));
        let mut instance = Instance::new(&module.unwrap(), &[], 1, 1 << 16).unwrap();
        assert!(told.get() && !instance.is_compiled() && instance.run(STEPS).is_ok());
    }
}

#[test]
fn a_waiting_instance_continues_on_another_thread() {
    fn shared<T: Sync>(value: T) -> T {
        value
    }
    let mut pair = shared(Pair::new(&server(0, |code| code.local_get(0).i32_load(AT).drop())));
    for (input, is_ok) in [(0, true), (1, true), (1 << 20, false)] {
        let result = std::thread::scope(|scope| scope.spawn(|| pair.run(input, STEPS)).join());
        assert_eq!(result.unwrap().is_ok(), is_ok);
    }
}
