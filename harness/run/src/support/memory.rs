//! What Linux says about the memory of this process. Other systems, and browsers, say nothing.

/// In bytes.
pub const MEGABYTE: u64 = 1 << 20;

/// The bytes that this process has in memory.
pub fn resident() -> Option<u64> {
    Some(read_number("/proc/self/status", "VmRSS:")? * 1024)
}

/// The bytes that this process could have in memory, if no other process grows.
pub fn physical_limit() -> Option<u64> {
    let of_machine = read_number("/proc/meminfo", "MemAvailable:")? * 1024 + resident()?;
    Some(control_group_limit().map_or(of_machine, |limit| limit.min(of_machine)))
}

/// The bytes of addresses that this process may reserve, as `ulimit -v` and `ulimit -d` set them.
pub fn address_limit() -> Option<u64> {
    let names = ["Max address space", "Max data size"];
    names.into_iter().filter_map(|name| read_number("/proc/self/limits", name)).min()
}

/// The limit of a container or a batch job: the smallest of the process's control group and its parents.
fn control_group_limit() -> Option<u64> {
    let groups = std::fs::read_to_string("/proc/self/cgroup").ok()?;
    let own = groups.lines().find_map(|line| line.strip_prefix("0::")).unwrap_or("/");
    let groups = std::path::Path::new(own).ancestors();
    let files = groups.map(|group| format!("/sys/fs/cgroup{}/memory.max", group.display()));
    let of_version_1 = String::from("/sys/fs/cgroup/memory/memory.limit_in_bytes");
    files.chain([of_version_1]).filter_map(|file| read_number(&file, "")).min()
}

/// The number after `label` in one of Linux's status files.
fn read_number(file: &str, label: &str) -> Option<u64> {
    if !cfg!(target_os = "linux") {
        return None;
    }
    let text = std::fs::read_to_string(file).ok()?;
    let rest = text.lines().find_map(|line| line.strip_prefix(label))?;
    rest.split_whitespace().next()?.parse().ok()
}
