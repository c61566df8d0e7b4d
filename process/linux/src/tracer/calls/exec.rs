//! `execve`. Linux would look for interpreters on the real disk, so the tracer finds them among the files that the node sees.

use std::fs::File;
use std::os::unix::fs::FileExt;

use elf::ElfStream;
use elf::endian::LittleEndian;
use orrery_kernel::real::{Located, Lower, Target};
use syscalls::Sysno;

use super::time::ALARM;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, Result, fail};
use crate::tracer::image::ARGUMENT_PAGES;
use crate::tracer::process::Thread;
use crate::tracer::termination::is_shell;

/// How much of a script's first line counts, and how many scripts may name each other (execve(2)).
const FIRST_LINE: usize = 256;
const MAX_SCRIPTS: usize = 5;

/// The interpreter of a script, and its one argument if it has any.
fn shebang(file: &File) -> Option<Vec<String>> {
    let mut start = [0; FIRST_LINE];
    file.read_at(&mut start, 0).ok()?;
    let line = start.strip_prefix(b"#!")?.split(|byte| b"\n\0".contains(byte)).next()?;
    let words = str::from_utf8(line).ok()?.trim().splitn(2, [' ', '\t']);
    Some(words.map(|word| word.trim().into()).collect())
}

impl Tracer {
    pub(super) fn execve(&mut self, path: u64, arguments: u64, variables: u64) -> Result {
        let path = String::from_utf8_lossy(&self.tracee.text(path)?).into_owned();
        // These replace the first argument.
        let mut words = vec![path.clone()];
        for _ in 0..=MAX_SCRIPTS {
            let program = self.executable(&words[0])?;
            let file = self.real_file(program.existing()?)?;
            if let Some(interpreter) = shebang(&file) {
                words.splice(..0, interpreter);
                continue;
            }
            self.check_program(&file, &program.path)?;
            let first_argument = words.get(1).cloned().or_else(|| self.first_argument(arguments));
            let is_shell = is_shell(&program.path, &words[0], first_argument.as_deref());
            let arguments = if words.len() > 1 {
                self.replace_first_argument(arguments, &words)?
            } else {
                arguments
            };
            self.replace_image(&file, arguments, variables)?;
            // The old program is gone, so nobody could handle an error.
            self.prepare_image(&path, program.path).map_err(Halt::into_end)?;
            self.process().is_shell = is_shell;
            return Err(Halt::NoReturn);
        }
        fail(libc::ELOOP)
    }

    /// The argument that follows the program's name in this list.
    fn first_argument(&self, arguments: u64) -> Option<String> {
        let [_, address] = self.tracee.words(arguments).ok()?;
        String::from_utf8(self.tracee.text(address).ok()?).ok()
    }

    fn executable(&mut self, path: &str) -> Result<Located> {
        let path = self.absolute(libc::AT_FDCWD, path.into())?;
        let found = self
            .kernel
            .locate(&path, true)
            .and_then(|located| Ok((self.kernel.status_of(&located)?.mode, located)));
        let (mode, located) = found.inspect_err(|_| self.note_missing(&path))?;
        if mode & libc::S_IFMT != libc::S_IFREG || mode & 0o111 == 0 {
            return fail(libc::EACCES);
        }
        Ok(located)
    }

    /// Checks that Linux will run this file itself, with a dynamic linker that the node sees.
    fn check_program(&mut self, file: &File, path: &str) -> Result {
        let Ok(program) = ElfStream::<LittleEndian, _>::open_stream(file) else {
            return fail(libc::ENOEXEC);
        };
        if program.ehdr.e_machine != elf::abi::EM_X86_64
            || program.ehdr.class != elf::file::Class::ELF64
        {
            return Err(self.refusal(&format!("started {path} for another processor than x86-64")));
        }
        for segment in
            program.segments().iter().filter(|segment| segment.p_type == elf::abi::PT_INTERP)
        {
            let mut bytes = [0; libc::PATH_MAX as usize];
            file.read_at(&mut bytes, segment.p_offset)?;
            let Ok(Ok(linker)) =
                std::ffi::CStr::from_bytes_until_nul(&bytes).map(|path| path.to_str())
            else {
                return fail(libc::ENOEXEC);
            };
            match self.executable(linker)?.target {
                Some(Target::Lower(Lower::File { real, .. }))
                    if real.canonicalize()? == std::fs::canonicalize(linker)? => {}
                _ => {
                    return Err(
                        self.refusal(&format!("started {path} with a dynamic linker of its own"))
                    );
                }
            }
        }
        Ok(())
    }

    /// Returns the address of a new list of arguments.
    fn replace_first_argument(&self, arguments: u64, words: &[String]) -> Answer {
        let mut free = ARGUMENT_PAGES.start;
        let mut list = vec![];
        for word in words {
            list.push(free);
            self.tracee.write(free, format!("{word}\0").as_bytes())?;
            free += word.len() as u64 + 1;
        }
        let mut place = 0;
        while arguments != 0
            && let argument @ 1.. = self.tracee.word(arguments + 8 * place)?
        {
            if place > 0 {
                list.push(argument);
            }
            place += 1;
        }
        list.push(0);
        if free + size_of_val(&list[..]) as u64 > ARGUMENT_PAGES.end {
            return fail(libc::E2BIG);
        }
        self.tracee.put(free, &list)?;
        Ok(free)
    }

    /// On Linux, a thread that executes gets the id of the first one. Here the first one makes the call for it.
    fn hand_over_to_first_thread(&mut self) -> Result {
        let id = self.kernel.process;
        let Some(tracee) = self.remove_thread(id) else {
            return Err(self.refusal("called `execve` after the end of its first thread"));
        };
        tracee.set_blocked_signals(self.tracee.blocked_signals()?)?;
        let signals = std::mem::take(&mut self.thread().signals);
        self.add_thread(id, Thread { process: id, tracee, signals, ..Thread::default() });
        self.switch_to(id);
        Ok(())
    }

    fn replace_image(&mut self, file: &File, arguments: u64, variables: u64) -> Result {
        let id = self.kernel.process;
        let has_threads = self.threads_of(id).len() > 1;
        if self.running != id {
            self.hand_over_to_first_thread()?;
        }
        for other in self.threads_of(id).into_iter().filter(|thread| *thread != id) {
            self.end_thread(other)?;
        }
        let (lent, no_path) = self.lend(file, libc::O_RDONLY)?;
        if let Err(error) = self.real_call(
            Sysno::execveat,
            &[lent, no_path, arguments, variables, libc::AT_EMPTY_PATH as u64],
        ) {
            self.real_call(Sysno::close, &[lent])?;
            if has_threads {
                return Err(self.refusal("failed in `execve` after its other threads had ended"));
            }
            return Err(error);
        }
        self.thread().cleared_at_exit = 0;
        self.thread().robust_list = 0;
        let process = self.process();
        process.actions.retain(|_, action| action.survives_exec());
        process.timers.retain(|id, _| *id == ALARM);
        process.holds_parent = false;
        let parent = process.parent;
        let closed: Vec<_> =
            process.descriptors.extract_if(.., |_, descriptor| descriptor.closes_on_exec).collect();
        for (_, descriptor) in closed {
            self.close_descriptor(descriptor.fd);
        }
        self.wake_process(parent);
        Ok(())
    }
}
