//! Keeps a client out of the reach of the node's processes. They share the network, and the folders for data.

use std::path::Path;

use orrery_kernel::real::Lower;

use super::Tracer;
use super::process::Id;
use crate::{CLIENT, HOME};

/// The client's working directory. Paths below it lead to the node's, but it is empty itself. Python lists it to find modules.
const WORKING_DIRECTORY: &str = "/client-cwd";
/// Node.js looks for these in the working directory, and in the folders above a script.
const OF_NODE_JS: [&str; 2] = ["node_modules", "package.json"];
/// Where programs look for code and settings, even if nothing is installed there.
const SYSTEM: &str = "/bin /etc /lib /lib32 /lib64 /proc /pyvenv.cfg /sbin /sys /usr \
    /dev/fd /dev/null /dev/random /dev/stderr /dev/stdin /dev/stdout /dev/tty /dev/urandom /dev/zero \
    /run/nscd /tmp/hsperfdata_user /var/run";
/// These stay shared if software is installed somewhere in them.
const SHARED: [&str; 10] =
    ["/", HOME, "/dev", "/dev/shm", "/run", "/tmp", "/var", "/var/lib", "/var/log", "/var/tmp"];

/// The largest unshared folder around an installed path. Programs also search beside and above their own files.
fn installation(path: &Path) -> Option<String> {
    let upwards = path.ancestors().filter_map(Path::to_str);
    upwards.take_while(|above| !SHARED.contains(above)).last().map(String::from)
}

impl Tracer {
    pub(super) fn isolate_client(&mut self) {
        let mounted = self.spec.mounts.iter().map(|(seen, _)| seen);
        let readable = mounted.filter(|seen| !seen.starts_with(HOME));
        let isolation = &mut self.kernel.isolation;
        let system = &mut isolation.system;
        system.extend(self.spec.software.iter().chain(readable).filter_map(|it| installation(it)));
        system.extend(SYSTEM.split(' ').chain([WORKING_DIRECTORY]).map(String::from));
        system.extend(OF_NODE_JS.map(|name| format!("/{name}")));
        system.remove(CLIENT);
        isolation.of_client.insert(CLIENT.into());
        self.kernel.real.generate(CLIENT, Lower::Folder);
        self.kernel.real.generate(WORKING_DIRECTORY, Lower::Folder);
    }

    /// Whether the running process belongs to an isolated client.
    pub(super) const fn is_isolated(&self) -> bool {
        self.kernel.isolation.is_client
    }

    /// Gives the following calls the view of an isolated client, or that of the node.
    pub(super) fn set_isolated(&mut self, is_isolated: bool) {
        if self.is_isolated() == is_isolated {
            return;
        }
        self.kernel.isolation.is_client = is_isolated;
        self.ipc.set_isolated(is_isolated);
        // These name the descriptors of the process that has last looked at them.
        self.kernel.real.forget_generated("/proc/self/");
        self.add_users(if is_isolated { CLIENT } else { HOME });
    }

    /// Whether a process exists for the running one.
    pub(super) fn sees_process(&self, id: Id) -> bool {
        self.processes.get(&id).is_some_and(|process| self.is_isolated() || !process.is_isolated)
    }

    pub(super) const fn first_working_directory(&self) -> &'static str {
        if self.is_isolated() { WORKING_DIRECTORY } else { HOME }
    }

    pub(super) fn first_environment(&self) -> Vec<(String, String)> {
        let mut variables = self.spec.environment.clone();
        if self.is_isolated() {
            // Without a class path, Java loads classes from the working directory.
            for name in ["HOME", "CLASSPATH"] {
                variables.retain(|(other, _)| other != name);
                variables.push((name.into(), CLIENT.into()));
            }
        }
        variables
    }

    /// Where an absolute path leads, if it begins in the client's working directory.
    pub(super) fn leave_working_directory(&self, path: String) -> String {
        if self.is_isolated()
            && let Some(below) = path.strip_prefix(WORKING_DIRECTORY)
            && let Some(below) = below.strip_prefix('/')
            && !OF_NODE_JS.iter().any(|name| Path::new(below).starts_with(name))
        {
            return format!("{HOME}/{below}");
        }
        path
    }

    /// Protects a new file or folder that the client has made for itself alone, as `mktemp` does.
    pub(super) fn note_created(&mut self, path: &str, mode: u32) {
        if self.is_isolated() && mode & (libc::S_IRWXG | libc::S_IRWXO) == 0 {
            self.kernel.isolation.temporary.insert(path.into());
        }
    }
}
