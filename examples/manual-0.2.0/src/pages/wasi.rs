//! `process/wasi/README.md`

fn cat() {
    use orrery_wasi::{Instance, Module};

    let module = Module::new(&std::fs::read("cat.wasm").unwrap()).unwrap();
    let (seed, memory_limit, steps) = (1, 64 << 20, 1_000_000);
    let mut cat = Instance::new(&module, &[], seed, memory_limit).unwrap();
    cat.send(b"hello\n");
    cat.run(steps).unwrap();
    assert_eq!(cat.take_lines(), b"hello\n");
}
