//! Programs that are not Go's. The tests of the program `orrery` run those that are.

#[cfg(all(feature = "wasmtime", unix))]
mod cache;
#[cfg(feature = "wasmtime")]
mod runtimes;

use orrery_wasi::{Instance, Module, Stop};

const READ: u8 = 0;
const WRITE: u8 = 1;

/// A program with one page of memory that repeats `body` for ever. Address 0 has an `iovec` of one byte.
fn looping(body: &[u8]) -> Module {
    program(None, body).unwrap()
}

/// Like [`looping`], after the code of a start section.
fn program(start: Option<&[u8]>, body: &[u8]) -> Result<Module, String> {
    let sized = |bytes: &[u8]| [&[u8::try_from(bytes.len()).unwrap()], bytes].concat();
    let section = |id: u8, content: &[u8]| [vec![id], sized(content)].concat();
    let import = |name: &[u8]| [sized(b"wasi_snapshot_preview1"), sized(name), vec![0, 0]].concat();
    let types = section(1, b"\x02\x60\x04\x7f\x7f\x7f\x7f\x01\x7f\x60\0\0");
    let imports = section(2, &[vec![2], import(b"fd_read"), import(b"fd_write")].concat());
    let (functions, memory) = (section(3, &[2, 1, 1]), section(5, &[1, 0, 1]));
    let exports = section(7, b"\x02\x06_start\0\x02\x06memory\x02\0");
    let main = sized(&[b"\0\x03\x40", body, b"\x0c\0\x0b\x0b"].concat());
    let first = sized(&[b"\0", start.unwrap_or_default(), b"\x0b"].concat());
    let code = section(10, &[vec![2], main, first].concat());
    let start = start.map_or(vec![], |_| section(8, &[3]));
    let data = section(11, b"\x01\0\x41\0\x0b\x05\x10\0\0\0\x01");
    Module::new(
        &[
            b"\0asm\x01\0\0\0".to_vec(),
            types,
            imports,
            functions,
            memory,
            exports,
            start,
            code,
            data,
        ]
        .concat(),
    )
}

/// Calls a function with a file and the address of one `iovec`, and drops the result.
const fn call(function: u8, file: u8, address: u8) -> [u8; 11] {
    [0x41, file, 0x41, address, 0x41, 1, 0x41, 8, 0x10, function, 0x1a]
}

#[test]
fn a_read_waits_for_input_and_a_line_for_its_end() {
    let cat = looping(&[call(READ, 0, 0), call(WRITE, 1, 0)].concat());
    // Only the first instance translates the code, which must cost no steps.
    let [first, second] = [1, 2].map(|seed| {
        let mut instance = Instance::new(&cat, &[], seed, 1 << 16).unwrap();
        [("", ""), ("a\nb", "a\n"), ("c\n", "bc\n")].map(|(input, output)| {
            instance.send(input.as_bytes());
            let steps = instance.run(100_000).unwrap();
            assert_eq!((instance.take_lines(), instance.timeout()), (output.into(), None));
            steps
        })
    });
    assert_eq!(first, second);
}

#[test]
fn a_program_stops_at_its_limits_and_stays_stopped() {
    const MINUS_ONE: u8 = 0x7f;
    const GROW_MEMORY: &[u8] = b"\x41\x01\x40\0\x1a";
    for (body, stop) in [
        (&[][..], Stop::OutOfSteps(vec![])),
        (&call(WRITE, 1, MINUS_ONE), Stop::OutOfSteps(vec![])),
        (GROW_MEMORY, Stop::OutOfMemory),
    ] {
        let mut instance = Instance::new(&looping(body), &[], 1, 4 << 16).unwrap();
        assert_eq!([instance.run(1_000_000), instance.run(1)], [Err(stop.clone()), Err(stop)]);
    }
}

#[test]
fn a_start_section_runs_first_and_may_wait() {
    let cat = [call(READ, 0, 0), call(WRITE, 1, 0)].concat();
    let skipping = program(Some(&call(READ, 0, 0)), &cat).unwrap();
    let mut instance = Instance::new(&skipping, &[], 1, 1 << 16).unwrap();
    instance.run(100_000).unwrap();
    instance.send(b"abc\n");
    instance.run(100_000).unwrap();
    assert_eq!(instance.take_lines(), b"bc\n");
}

#[test]
fn a_refusal_names_the_missing_feature() {
    let module = |sections: &[u8]| Module::new(&[b"\0asm\x01\0\0\0", sections].concat());
    for (result, feature) in [
        (program(None, b"\x41\0\xfd\x11\x1a"), "SIMD"),
        (module(b"\x01\x05\x01\x60\x01\x7b\0"), "SIMD"),
        (program(None, b"\xfe\x03\0"), "threads"),
        (module(b"\x05\x04\x01\x03\x01\x01"), "threads"),
        (program(None, b"\x06\x40\x0b"), "exception handling"),
        (module(b"\x05\x03\x01\x04\x01"), "64-bit memory"),
        (module(b"\x05\x05\x02\0\x01\0\x01"), "multiple memories"),
        (module(b"\x01\x03\x01\x5f\0"), "garbage-collected types"),
        (Module::new(b"\0asm\x0d\0\x01\0"), "the component model"),
    ] {
        let refusal = result.err().unwrap();
        assert!(refusal.starts_with(&format!("uses {feature},")), "{feature}: {refusal}");
    }
}

#[test]
fn the_steps_of_all_runs_add_up() {
    let mut instance = Instance::new(&looping(&call(READ, 0, 0)), &[], 1, 1 << 16).unwrap();
    let steps = [b"ab", b"cd"].map(|input| {
        instance.send(input);
        instance.run(100_000).unwrap()
    });
    let sum = steps.iter().sum();
    assert!(!instance.has_exceeded(sum) && instance.has_exceeded(sum - 1));
}
