//! Starting, ending and awaiting threads and processes.

use std::collections::BTreeMap;

use super::Signal;
use crate::tracer::Tracer;
use crate::tracer::call::{Answer, Halt, OnSignal, Result, fail};
use crate::tracer::pacing::Work;
use crate::tracer::process::{Id, Process, Thread};

/// What the threads of a process share.
const THREAD: i32 =
    libc::CLONE_VM | libc::CLONE_FS | libc::CLONE_FILES | libc::CLONE_SIGHAND | libc::CLONE_THREAD;
/// The flags of `clone` that the tracer carries out itself, or that have no effect here.
const EMULATED: i32 = libc::CLONE_PARENT_SETTID
    | libc::CLONE_CHILD_SETTID
    | libc::CLONE_CHILD_CLEARTID
    | libc::CLONE_VFORK
    | libc::CLONE_SYSVSEM
    | libc::CLONE_DETACHED
    | libc::CSIGNAL;

impl Tracer {
    pub(super) fn clone_thread(&mut self, flags: i32, arguments: [u64; 4]) -> Answer {
        let child = match self.call.child {
            Some(child) => child,
            None => self.start_child(flags, arguments)?,
        };
        if self.processes.get(&child).is_some_and(|process| process.holds_parent) {
            self.call.child = Some(child);
            return Err(Halt::Wait(vec![], OnSignal::GoesOn));
        }
        self.call.work = Work::Transfer;
        Ok(child as u64)
    }

    fn start_child(
        &mut self,
        flags: i32,
        [stack, parent_word, child_word, tls]: [u64; 4],
    ) -> Result<Id> {
        let has = |flag| flags & flag != 0;
        let real_flags = flags & !EMULATED;
        if !matches!(real_flags & !libc::CLONE_SETTLS, 0 | libc::CLONE_VM | THREAD) {
            return Err(self.decline(&format!("`clone` with the flags {flags:#x}"), libc::EINVAL));
        }
        let id = self.new_id()?;
        // The program must not see that the real machine is short of something.
        let tracee = self
            .children
            .clone_of(self.tracee, &self.call.at, real_flags, stack, tls)
            .map_err(|error| Halt::from(error).into_end())?;
        let mut thread = Thread {
            process: self.kernel.process,
            tracee,
            name: self.thread().name.clone(),
            ..Thread::default()
        };
        // Linux ignores bad addresses here.
        if has(libc::CLONE_PARENT_SETTID) {
            let _ = self.tracee.put_int(parent_word, id);
        }
        if has(libc::CLONE_CHILD_SETTID) {
            let _ = tracee.put_int(child_word, id);
        }
        if has(libc::CLONE_CHILD_CLEARTID) {
            thread.cleared_at_exit = child_word;
        }
        if !has(libc::CLONE_THREAD) {
            thread.process = id;
            let process = Process {
                parent: self.kernel.process,
                parent_thread: self.running,
                death_signal: 0,
                is_subreaper: false,
                signals: vec![],
                timers: BTreeMap::new(),
                holds_parent: has(libc::CLONE_VFORK),
                ..self.process().clone()
            };
            self.add_process(id, process);
        }
        self.add_thread(id, thread);
        Ok(id)
    }

    pub(super) fn exit(&mut self, code: u8) -> Result {
        if self.threads_of(self.kernel.process).len() == 1 {
            return self.exit_group(code);
        }
        self.end_thread(self.running)?;
        Err(Halt::NoReturn)
    }

    /// Ends a thread of the running process.
    pub(super) fn end_thread(&mut self, id: Id) -> Result {
        if let Some(tracee) = self.remove_thread(id) {
            self.children.end_thread(tracee, &self.call.at)?;
        }
        let process = self.kernel.process;
        for child in self.children_of(process) {
            if self.processes.get(&child).is_some_and(|child| child.parent_thread == id) {
                self.send_death_signal(child, process)?;
            }
        }
        Ok(())
    }

    pub(crate) fn children_of(&self, parent: Id) -> Vec<Id> {
        self.processes.iter().filter(|(_, it)| it.parent == parent).map(|(id, _)| *id).collect()
    }

    fn send_death_signal(&mut self, child: Id, parent: Id) -> Result {
        let number = self.processes.get(&child).map_or(0, |child| child.death_signal);
        self.send_signal(child, None, Signal::new(number, libc::SI_USER, parent, 0))
    }

    /// Gives the children of a process that has ended to its nearest ancestor that asks for them, or else to `INIT`.
    pub(crate) fn pass_on_children(&mut self, id: Id) -> Result {
        let mut heir = id;
        while let Some(process) = self.processes.get(&heir)
            && (!process.is_subreaper || process.status.is_some())
        {
            heir = process.parent;
        }
        for child in self.children_of(id) {
            let Some(process) = self.processes.get_mut(&child) else { continue };
            process.parent = heir;
            match process.status {
                Some(status) => self.tell_parent(heir, child, status)?,
                None => self.send_death_signal(child, id)?,
            }
        }
        Ok(())
    }

    pub(super) fn exit_group(&mut self, code: u8) -> Result {
        self.end_process(self.kernel.process, libc::W_EXITCODE(code.into(), 0))?;
        Err(Halt::NoReturn)
    }

    /// The processes that an argument of `kill` or `wait4` means.
    pub(super) fn select_processes(&mut self, target: Id) -> Vec<Id> {
        let own_group = self.process().group;
        let is_meant = |id: Id, process: &Process| match target {
            1.. => id == target,
            0 => process.group == own_group,
            -1 => id != self.kernel.process,
            _ => -process.group == target,
        };
        self.processes
            .iter()
            .filter(|(id, process)| is_meant(**id, process) && self.sees_process(**id))
            .map(|(id, _)| *id)
            .collect()
    }

    /// A child that has ended, with its status.
    fn await_child(&mut self, target: Id, flags: i32) -> Result<Option<(Id, i32)>> {
        let mut children = self.select_processes(target);
        children.retain(|child| self.processes[child].parent == self.kernel.process);
        self.call.work = Work::Polling;
        match children.iter().find_map(|child| Some((*child, self.processes[child].status?))) {
            Some((child, status)) => {
                if flags & libc::WNOWAIT == 0 {
                    self.processes.remove(&child);
                }
                Ok(Some((child, status)))
            }
            None if children.is_empty() => fail(libc::ECHILD),
            None if flags & libc::WNOHANG != 0 => Ok(None),
            None => Err(Halt::Wait(vec![], OnSignal::Restarts)),
        }
    }

    pub(super) fn wait4(&mut self, target: Id, result: u64, flags: i32, usage: u64) -> Answer {
        let Some((child, status)) = self.await_child(target, flags)? else { return Ok(0) };
        self.tracee.put_int(result, status)?;
        self.put_usage(usage)?;
        Ok(child as u64)
    }

    pub(super) fn waitid(&mut self, kind: u32, id: Id, result: u64, flags: i32) -> Result {
        let target = match (kind, id) {
            _ if flags & libc::WEXITED == 0 => return fail(libc::EINVAL),
            (libc::P_ALL, _) => -1,
            (libc::P_PID, 1..) => id,
            (libc::P_PGID, 0..) => -id,
            _ => return fail(libc::EINVAL),
        };
        let ended = self.await_child(target, flags)?;
        self.put_signal_info(
            result,
            &ended
                .map(|(child, status)| Signal::of_child(child, status).info())
                .unwrap_or_default(),
        )
    }

    /// Most calls take the id of a thread for that of its process.
    pub(super) fn process_of(&self, id: Id) -> Id {
        self.threads.get(&id).map_or(id, |thread| thread.process)
    }

    /// Zero is the running process.
    pub(super) fn find_process(&mut self, id: Id) -> Result<&mut Process> {
        let id = if id == 0 { self.kernel.process } else { self.process_of(id) };
        if !self.sees_process(id) {
            return fail(libc::ESRCH);
        }
        self.processes.get_mut(&id).ok_or(Halt::Error(libc::ESRCH))
    }

    pub(super) fn setpgid(&mut self, id: Id, group: Id) -> Result {
        let id = if id == 0 { self.kernel.process } else { id };
        self.find_process(id)?.group = match group {
            ..0 => return fail(libc::EINVAL),
            0 => id,
            _ => group,
        };
        Ok(())
    }

    pub(super) fn setsid(&mut self) -> Answer {
        let id = self.kernel.process;
        let process = self.process();
        if process.group == id {
            return fail(libc::EPERM);
        }
        process.group = id;
        process.session = id;
        Ok(id as u64)
    }
}
