# The vDSO of traced programs: a shared library of one page, whose functions read the simulated clocks (vdso(7)).
# The tracer writes them to the next page. When the readings that it has allowed are used up, the functions make a system call.

.pushsection .rodata.orrery_vdso, "a"
.balign 64
.globl ORRERY_VDSO
ORRERY_VDSO:
.Limage:
.set .Lmonotonic, .Limage + 4096
.set .Lwall_offset, .Lmonotonic + 8
.set .Lstep, .Lmonotonic + 16
.set .Lreadings, .Lmonotonic + 24

    # The header: a shared object for x86-64, with two segments and no sections.
    .byte 0x7f, 0x45, 0x4c, 0x46, 2, 1, 1, 0
    .quad 0
    .short 3, 62
    .long 1
    .quad 0, .Lsegments - .Limage, 0
    .long 0
    .short 64, 56, 2, 64, 0, 0
.Lsegments:
    .long 1, 5                              # PT_LOAD
    .quad 0, 0, 0, 4096, 4096, 4096
    .long 2, 4                              # PT_DYNAMIC
    .quad .Ldynamic - .Limage, .Ldynamic - .Limage, .Ldynamic - .Limage
    .quad .Lsymbols - .Ldynamic, .Lsymbols - .Ldynamic, 8
.Ldynamic:
    .quad 4, .Lhash - .Limage               # DT_HASH
    .quad 5, .Lstrings - .Limage            # DT_STRTAB
    .quad 6, .Lsymbols - .Limage            # DT_SYMTAB
    .quad 10, .Lstrings_end - .Lstrings     # DT_STRSZ
    .quad 11, 24                            # DT_SYMENT
    .quad 14, .Llibrary - .Lstrings         # DT_SONAME
    .quad 0x6ffffff0, .Lversions - .Limage  # DT_VERSYM
    .quad 0x6ffffffc, .Lverdef - .Limage    # DT_VERDEF
    .quad 0x6ffffffd, 2                     # DT_VERDEFNUM
    .quad 0, 0
.Lsymbols:
    .zero 24
.irp function, clock_gettime, gettimeofday, time
    .long .Lname_\function - .Lstrings
    .short 0x12, 1                          # A global function.
    .quad .Lcode_\function - .Limage, 1
.endr
.Lhash:
    .long 1, 4, 1, 0, 2, 3, 0               # One bucket has all symbols.
.Lversions:
    .short 0, 2, 2, 2
.Lverdef:
    .short 1, 1, 1, 1
    .long 0x0deebfa1, 20, 28, .Llibrary - .Lstrings, 0
    .short 1, 0, 2, 1
    .long 0x03ae75f6, 20, 0, .Lversion - .Lstrings, 0
.Lstrings: .byte 0
.Llibrary: .asciz "linux-vdso.so.1"
.Lversion: .asciz "LINUX_2.6"
.Lname_clock_gettime: .asciz "__vdso_clock_gettime"
.Lname_gettimeofday: .asciz "__vdso_gettimeofday"
.Lname_time: .asciz "__vdso_time"
.Lstrings_end:

# Reads the clock that is r8 ahead of the monotonic one. Returns seconds in rax, and nanoseconds in rdx.
.Lread:
    mov rax, [rip + .Lmonotonic]
    add rax, [rip + .Lstep]
    mov [rip + .Lmonotonic], rax
    add rax, r8
    xor edx, edx
    mov ecx, 1000000000
    div rcx
    ret

.Lask_tracer:
    syscall
    ret

.Lcode_clock_gettime:
    mov eax, 228
    cmp edi, 7
    ja .Lask_tracer
    mov ecx, 0b1100                         # The clocks of processor time.
    bt ecx, edi
    jc .Lask_tracer
    dec qword ptr [rip + .Lreadings]
    js .Lask_tracer
    xor r8d, r8d
    mov ecx, 0b100001                       # The wall clocks.
    bt ecx, edi
    cmovc r8, [rip + .Lwall_offset]
    call .Lread
    mov [rsi], rax
    mov [rsi + 8], rdx
    xor eax, eax
    ret

.Lcode_gettimeofday:
    mov eax, 96
    test rdi, rdi
    jz .Lask_tracer
    test rsi, rsi
    jnz .Lask_tracer
    dec qword ptr [rip + .Lreadings]
    js .Lask_tracer
    mov r8, [rip + .Lwall_offset]
    call .Lread
    mov [rdi], rax
    mov eax, edx
    xor edx, edx
    mov ecx, 1000
    div ecx
    mov [rdi + 8], rax
    xor eax, eax
    ret

.Lcode_time:
    mov eax, 201
    dec qword ptr [rip + .Lreadings]
    js .Lask_tracer
    mov r8, [rip + .Lwall_offset]
    call .Lread
    test rdi, rdi
    jz .Lreturn
    mov [rdi], rax
.Lreturn:
    ret

.org .Limage + 1024
.popsection
