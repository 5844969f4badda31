//! Signals for the command of `kdrill serve`, and for the processes that it has started.
//!
//! On Linux, kdrill adopts the command's orphans, so those processes are exactly its descendants.
//! Elsewhere only a process group can reach them.

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Signal {
    Stop,
    Continue,
    Interrupt,
    Terminate,
    Kill,
}

/// Whether [`descendants`] finds the command's children.
pub(super) const FINDS_DESCENDANTS: bool = cfg!(target_os = "linux");

/// Makes kdrill the parent of its descendants' orphans.
pub(super) fn adopt_orphans() {
    #[cfg(target_os = "linux")]
    let _unsupported = rustix::process::set_child_subreaper(Some(rustix::process::getpid()));
}

/// Whether kdrill was started to outlast its terminal, as by `nohup`.
#[cfg(target_os = "linux")]
pub(super) fn ignores_hangup() -> bool {
    let status = std::fs::read_to_string("/proc/self/status").unwrap_or_default();
    let mask = status.lines().find_map(|it| it.strip_prefix("SigIgn:"));
    // SIGHUP is signal 1, and so the lowest bit.
    mask.and_then(|it| u64::from_str_radix(it.trim(), 16).ok())
        .is_none_or(|it| it & 1 == 1)
}

/// The running descendants of kdrill, parents first. Also reaps the orphans that have ended, but
/// never `command`.
pub(super) fn descendants(command: Option<u32>) -> Vec<u32> {
    descendants_of(std::process::id(), command)
}

/// [`descendants`] of any process. Only kdrill's own children can be reaped.
pub(super) fn descendants_of(ancestor: u32, command: Option<u32>) -> Vec<u32> {
    let entries = FINDS_DESCENDANTS.then(|| std::fs::read_dir("/proc").ok());
    let processes = entries.flatten().into_iter().flatten().filter_map(|entry| {
        let entry = entry.ok()?;
        let id: u32 = entry.file_name().to_str()?.parse().ok()?;
        let stat = std::fs::read(entry.path().join("stat")).ok()?;
        let stat = String::from_utf8_lossy(&stat);
        // The state and the parent follow the name, which may contain anything.
        let mut fields = stat.rsplit_once(')')?.1.split_whitespace();
        Some((
            id,
            fields.next()? == "Z",
            fields.next()?.parse::<u32>().ok()?,
        ))
    });
    let processes: Vec<_> = processes.collect();
    let mut found = vec![ancestor];
    let mut next = 0;
    while let Some(&parent) = found.get(next) {
        for &(id, is_zombie, _) in processes.iter().filter(|it| it.2 == parent) {
            if !is_zombie {
                found.push(id);
            } else if parent == std::process::id() && command != Some(id) {
                reap(id);
            }
        }
        next += 1;
    }
    found.split_off(1)
}

/// Signals a process, or the group that it leads.
#[cfg(unix)]
pub(super) fn send(id: u32, is_group: bool, signal: Signal) {
    use rustix::process::{self, Pid};

    let signal = match signal {
        Signal::Stop => process::Signal::STOP,
        Signal::Continue => process::Signal::CONT,
        Signal::Interrupt => process::Signal::INT,
        Signal::Terminate => process::Signal::TERM,
        Signal::Kill => process::Signal::KILL,
    };
    let _gone = Pid::from_raw(id as i32).map(|id| {
        if is_group {
            process::kill_process_group(id, signal)
        } else {
            process::kill_process(id, signal)
        }
    });
}

/// Whether the process group that `leader` has founded still has a member.
#[cfg(unix)]
pub(super) fn has_members(leader: u32) -> bool {
    use rustix::process::{Pid, test_kill_process_group};

    Pid::from_raw(leader as i32).is_some_and(|id| test_kill_process_group(id).is_ok())
}

#[cfg(not(unix))]
pub(super) fn has_members(_: u32) -> bool {
    false
}

#[cfg(unix)]
fn reap(id: u32) {
    use rustix::process::{Pid, WaitOptions, waitpid};

    let _gone = Pid::from_raw(id as i32).map(|id| waitpid(Some(id), WaitOptions::NOHANG));
}

#[cfg(not(unix))]
pub(super) fn send(_: u32, _: bool, _: Signal) {}

#[cfg(not(unix))]
fn reap(_: u32) {}
