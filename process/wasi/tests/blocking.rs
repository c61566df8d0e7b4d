//! Programs that are not Go's. The tests of the program `orrery` run those that are.

use orrery_wasi::{Instance, Module, Stop};

const READ: u8 = 0;
const WRITE: u8 = 1;

/// A program with one page of memory that repeats `body` for ever. Address 0 has an `iovec` of one byte.
fn looping(body: &[u8]) -> Module {
    let sized = |bytes: &[u8]| [&[u8::try_from(bytes.len()).unwrap()], bytes].concat();
    let section = |id: u8, content: &[u8]| [vec![id], sized(content)].concat();
    let import = |name: &[u8]| [sized(b"wasi_snapshot_preview1"), sized(name), vec![0, 0]].concat();
    let types = section(1, b"\x02\x60\x04\x7f\x7f\x7f\x7f\x01\x7f\x60\0\0");
    let imports = section(2, &[vec![2], import(b"fd_read"), import(b"fd_write")].concat());
    let (functions, memory) = (section(3, &[1, 1]), section(5, &[1, 0, 1]));
    let exports = section(7, b"\x02\x06_start\0\x02\x06memory\x02\0");
    let code =
        section(10, &[vec![1], sized(&[b"\0\x03\x40", body, b"\x0c\0\x0b\x0b"].concat())].concat());
    let data = section(11, b"\x01\0\x41\0\x0b\x05\x10\0\0\0\x01");
    Module::new(
        &[b"\0asm\x01\0\0\0".to_vec(), types, imports, functions, memory, exports, code, data]
            .concat(),
    )
    .unwrap()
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
