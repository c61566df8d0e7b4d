//! The files that describe a machine and its processes.

use std::fmt::Write;
use std::net::Ipv4Addr;

use orrery_kernel::ip;
use orrery_kernel::mounts::Mount;
use orrery_kernel::real::Lower;
use orrery_sim::NodeId;

use super::Tracer;
use super::process::USER;
use super::real::Region;
use super::terminal::Device;
use crate::HOME;

/// The memory that a machine seems to have. It has one processor, because only one thread runs at a time.
pub(super) const MEMORY: u64 = 1 << 30;

const TEXTS: [(&str, &str); 12] = [
    ("/etc/host.conf", "multi on\n"),
    ("/etc/nsswitch.conf", "hosts: files\npasswd: files\ngroup: files\n"),
    ("/etc/resolv.conf", ""),
    (
        "/proc/cpuinfo",
        "processor\t: 0\nphysical id\t: 0\ncore id\t\t: 0\ncpu cores\t: 1\nmodel name\t: simulated\n\n",
    ),
    ("/proc/loadavg", "0.00 0.00 0.00 1/1 1\n"),
    ("/proc/stat", "cpu  0 0 0 0 0 0 0 0 0 0\ncpu0 0 0 0 0 0 0 0 0 0 0\nbtime 0\n"),
    ("/proc/sys/net/core/somaxconn", "1024\n"),
    ("/proc/sys/vm/overcommit_memory", "1\n"),
    ("/sys/devices/system/cpu/online", "0\n"),
    ("/sys/devices/system/cpu/possible", "0\n"),
    ("/sys/devices/system/cpu/present", "0\n"),
    // With a file in place of this folder, Java keeps its counters in memory. They would change the disk in every event.
    ("/tmp/hsperfdata_user", ""),
];

const LINKS: [(&str, &str); 5] = [
    ("/dev/fd", "/proc/self/fd"),
    ("/dev/stdin", "/proc/self/fd/0"),
    ("/dev/stdout", "/proc/self/fd/1"),
    ("/dev/stderr", "/proc/self/fd/2"),
    ("/var/run", "/run"),
];

const FOLDERS: [&str; 6] =
    ["/dev/shm", "/run", "/sys/devices/system/cpu/cpu0", "/var/lib", "/var/log", "/var/tmp"];

/// A line of `/proc/mounts`.
fn line_of_mounts(Mount { source, path, kind, .. }: &Mount) -> String {
    format!("{source} {path} {kind} rw,noatime 0 0\n")
}

/// A line of `/proc/self/mountinfo`.
fn line_of_mountinfo(mount @ Mount { source, path, kind, major, minor, .. }: &Mount) -> String {
    let (above, _) = path.rsplit_once('/').unwrap_or_default();
    let parent = Mount::of_path(above).device();
    format!(
        "{} {parent} {major}:{minor} / {path} rw,noatime - {kind} {source} rw\n",
        mount.device()
    )
}

impl Tracer {
    fn generate(&mut self, path: &str, text: &str) {
        self.kernel.real.generate(path, Lower::Text(text.as_bytes().into()));
    }

    fn names_of(&self, node: NodeId) -> Vec<String> {
        let given = self.spec.hosts.get(node.index()).into_iter().flatten();
        given
            .filter(|name| name.parse::<Ipv4Addr>().is_err())
            .cloned()
            .chain([node.to_string()])
            .collect()
    }

    pub(super) fn host_name(&self) -> String {
        self.names_of(self.kernel.hosts.own).remove(0)
    }

    pub(super) fn add_system_files(&mut self) {
        let real = &mut self.kernel.real;
        for path in &self.spec.software {
            real.show(path);
        }
        for (seen, path) in &self.spec.mounts {
            real.mount(seen, path);
        }
        for path in &self.spec.hidden {
            real.hide(path);
        }
        for (path, target) in LINKS {
            real.generate(path, Lower::Link(target.into()));
        }
        for path in FOLDERS.into_iter().chain([HOME]) {
            real.generate(path, Lower::Folder);
        }
        for (path, text) in TEXTS {
            self.generate(path, text);
        }
        for (name, device) in [
            ("null", Device::Null),
            ("zero", Device::Zero),
            ("random", Device::Random),
            ("urandom", Device::Random),
        ] {
            let fd = self.add_device(device);
            self.retain(fd);
            self.kernel.real.generate(&format!("/dev/{name}"), Lower::Descriptor(fd));
        }
        self.add_mounts();
        let mut hosts = String::from("127.0.0.1 localhost\n");
        for node in NodeId::all(self.kernel.hosts.count) {
            let _ =
                writeln!(hosts, "{} {}", self.shown_ip(ip(node)), self.names_of(node).join(" "));
        }
        self.generate("/etc/hosts", &hosts);
        self.generate("/etc/hostname", &(self.host_name() + "\n"));
        self.add_users(HOME);
        self.generate("/etc/group", &format!("root:x:0:\nuser:x:{USER}:\n"));
        let memory = ["MemTotal", "MemFree", "MemAvailable"]
            .map(|name| format!("{name}: {} kB\n", MEMORY >> 10));
        self.generate("/proc/meminfo", &memory.concat());
    }

    pub(super) fn add_users(&mut self, home: &str) {
        self.generate(
            "/etc/passwd",
            &format!("root:x:0:0::/root:/bin/sh\nuser:x:{USER}:{USER}::{home}:/bin/sh\n"),
        );
    }

    fn add_mounts(&mut self) {
        self.generate("/proc/mounts", &Mount::visible().map(line_of_mounts).collect::<String>());
        self.kernel.real.generate("/etc/mtab", Lower::Link("/proc/mounts".into()));
    }

    /// Brings what a path needs of `/proc/self` up to date. Returns the path with `self` for the process's id.
    pub(super) fn prepare_proc(&mut self, path: String) -> String {
        if !path.starts_with("/proc/")
            && !path.starts_with("/dev/fd")
            && !path.starts_with("/dev/std")
        {
            return path;
        }
        let id = self.kernel.process;
        let name = path.split('/').nth(2).unwrap_or_default();
        let is_own = name.parse().is_ok_and(|thread| self.threads_of(id).contains(&thread));
        let path = if is_own { path.replacen(name, "self", 1) } else { path };
        self.kernel.real.forget_generated("/proc/self/");
        let process = &self.processes[&id];
        let name = &process.name;
        let parent = process.parent;
        let text = match path.strip_prefix("/proc/self/") {
            Some("stat") => format!(
                "{id} ({name}) R {parent} {} {}{}\n",
                process.group,
                process.session,
                " 0".repeat(46)
            ),
            Some("statm") => String::from("0 0 0 0 0 0 0\n"),
            Some("status") => format!(
                "Name:\t{name}\nPid:\t{id}\nPPid:\t{parent}\nTracerPid:\t0\nThreads:\t{}\n",
                self.threads_of(id).len()
            ),
            Some("cmdline") => String::from_utf8_lossy(&self.tracee.command_line()).into(),
            Some("comm") => format!("{name}\n"),
            Some("mounts") => Mount::visible().map(line_of_mounts).collect(),
            Some("mountinfo") => Mount::visible().map(line_of_mountinfo).collect(),
            Some("maps") => self
                .tracee
                .regions()
                .unwrap_or_default()
                .iter()
                .map(|region| self.line_of_maps(region))
                .collect(),
            _ => {
                self.add_links_of_process();
                return path;
            }
        };
        self.generate(&path, &text);
        path
    }

    fn line_of_maps(&self, Region { addresses, permissions, offset, name, .. }: &Region) -> String {
        let is_shown =
            matches!(name.as_str(), "[stack]" | "[heap]") || self.kernel.real.shows(name);
        let name = if is_shown { name } else { "" };
        format!(
            "{:08x}-{:08x} {permissions} {offset:08x} 00:00 0 {name}\n",
            addresses.start, addresses.end
        )
    }

    fn add_links_of_process(&mut self) {
        let process = &self.processes[&self.kernel.process];
        self.kernel.real.generate("/proc/self/exe", Lower::Link(process.program.clone()));
        let descriptors = process
            .descriptors
            .iter()
            .map(|(number, descriptor)| (format!("fd/{number}"), descriptor.fd));
        for (name, fd) in descriptors.chain([("cwd".into(), process.folder)]) {
            let target = if let Some(path) = self.kernel.path_of_open(fd) {
                path
            } else {
                let path = format!("/proc/self/open/{fd}");
                self.kernel.real.generate(&path, Lower::Descriptor(fd));
                path
            };
            self.kernel.real.generate(&format!("/proc/self/{name}"), Lower::Link(target));
        }
    }
}
