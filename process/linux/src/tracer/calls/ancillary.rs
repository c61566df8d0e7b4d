//! The control messages of Unix sockets, which pass descriptors and credentials (unix(7), cmsg(3)).

use orrery_kernel::posix::options;
use orrery_kernel::{Domain, Fd};

use crate::tracer::Tracer;
use crate::tracer::call::{Result, fail};
use crate::tracer::process::USER;
use crate::tracer::real::{bytes_of, pair};

const HEADER: usize = size_of::<libc::cmsghdr>();
/// Linux's limits for one call.
const MAX_DESCRIPTORS: usize = 253;
const MAX_BYTES: u64 = 20 << 10;

/// The control messages for one `recvmsg`.
pub(super) struct Control {
    pub bytes: Vec<u8>,
    pub is_truncated: bool,
    room: usize,
}

impl Control {
    /// How many numbers fit into one more message.
    const fn free_numbers(&self) -> usize {
        self.room.saturating_sub(self.bytes.len() + HEADER) / size_of::<i32>()
    }

    fn add(&mut self, kind: i32, numbers: &[u32]) {
        let fitting = &numbers[..numbers.len().min(self.free_numbers())];
        self.is_truncated |= fitting.len() < numbers.len();
        if fitting.is_empty() {
            return;
        }
        let length = (HEADER + size_of_val(fitting)) as u64;
        self.bytes.extend(bytes_of(&[length, pair(libc::SOL_SOCKET as u32, kind as u32)]));
        self.bytes.extend(fitting.iter().flat_map(|number| number.to_ne_bytes()));
        self.bytes.resize(self.bytes.len().next_multiple_of(8).min(self.room), 0);
    }
}

impl Tracer {
    /// The descriptors in the control messages at this address.
    pub(super) fn passed_descriptors(&mut self, address: u64, length: u64) -> Result<Vec<Fd>> {
        if length > MAX_BYTES {
            return fail(libc::ENOBUFS);
        }
        let mut passed = vec![];
        let mut offset = 0;
        while offset + HEADER as u64 <= length {
            let start = address.wrapping_add(offset);
            let [size, kind] = self.tracee.words(start)?;
            if !(HEADER as u64..=length - offset).contains(&size) {
                return fail(libc::EINVAL);
            }
            match (kind as i32, (kind >> 32) as i32) {
                (libc::SOL_SOCKET, libc::SCM_RIGHTS) => {
                    let data = self.tracee.read(start + HEADER as u64, size as usize - HEADER)?;
                    for number in data.as_chunks().0 {
                        passed.push(self.fd(i32::from_ne_bytes(*number))?);
                    }
                }
                (libc::SOL_SOCKET, kind) if kind != libc::SCM_CREDENTIALS => {
                    let request = format!("`sendmsg` with the control message {kind}");
                    return Err(self.decline(&request, libc::EINVAL));
                }
                // There is only one user, and the other levels only choose a packet's route and priority.
                _ => {}
            }
            offset += size.next_multiple_of(8);
        }
        if passed.len() > MAX_DESCRIPTORS { fail(libc::EINVAL) } else { Ok(passed) }
    }

    /// Gives the descriptors that the call has received their numbers, as far as there is room.
    pub(super) fn received_control(&mut self, fd: Fd, room: usize, flags: i32) -> Result<Control> {
        let mut control = Control { bytes: vec![], is_truncated: false, room };
        if self.kernel.domain(fd) != Some(Domain::Unix) {
            return Ok(control);
        }
        if options::get(&mut self.kernel, fd, (libc::SOL_SOCKET, libc::SO_PASSCRED))? != [0; 4] {
            // The process is unknown, as if it were in another container.
            control.add(libc::SCM_CREDENTIALS, &[0, USER, USER]);
        }
        let flags = if flags & libc::MSG_CMSG_CLOEXEC == 0 { 0 } else { libc::O_CLOEXEC };
        let mut numbers = vec![];
        for passed in std::mem::take(&mut self.call.received) {
            if numbers.len() < control.free_numbers()
                && let Ok(number) = self.add_number(passed, flags)
            {
                numbers.push(number as u32);
            } else {
                control.is_truncated = true;
            }
            self.release(passed);
        }
        control.add(libc::SCM_RIGHTS, &numbers);
        Ok(control)
    }
}
