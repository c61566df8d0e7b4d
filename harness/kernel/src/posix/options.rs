//! The options of sockets. Those without an effect are only remembered.

use std::io::{Error, Result};
use std::net::IpAddr;
use std::time::Duration;

use libc::{IPPROTO_IP, IPPROTO_IPV6, IPPROTO_TCP, IPPROTO_UDP, SOL_SOCKET};

use crate::{Errno, Fd, Kernel, Setting, State};

/// Linux counts the timeouts of sockets in ticks of its scheduler. Debian's kernel has 250 in a second.
const TICK: Duration = Duration::from_millis(4);

const fn setting(option: (i32, i32)) -> Option<Setting> {
    Some(match option {
        (SOL_SOCKET, libc::SO_BROADCAST) => Setting::Broadcast,
        (SOL_SOCKET, libc::SO_KEEPALIVE) => Setting::Keepalive,
        (SOL_SOCKET, libc::SO_REUSEADDR) => Setting::ReuseAddress,
        (SOL_SOCKET, libc::SO_REUSEPORT) => Setting::ReusePort,
        (IPPROTO_TCP, libc::TCP_KEEPIDLE) => Setting::KeepaliveIdle,
        (IPPROTO_TCP, libc::TCP_KEEPINTVL) => Setting::KeepaliveInterval,
        (IPPROTO_TCP, libc::TCP_KEEPCNT) => Setting::KeepaliveProbes,
        (IPPROTO_TCP, libc::TCP_NODELAY) => Setting::NoDelay,
        (IPPROTO_TCP, libc::TCP_USER_TIMEOUT) => Setting::UserTimeout,
        (IPPROTO_IP, libc::IP_MULTICAST_LOOP) => Setting::MulticastLoopV4,
        (IPPROTO_IP, libc::IP_TTL) => Setting::Ttl,
        (IPPROTO_IPV6, libc::IPV6_MULTICAST_LOOP) => Setting::MulticastLoopV6,
        (IPPROTO_IPV6, libc::IPV6_V6ONLY) => Setting::OnlyV6,
        _ => return None,
    })
}

pub fn get(kernel: &mut Kernel, fd: Fd, option: (i32, i32)) -> Result<Vec<u8>> {
    let socket = kernel.sockets.get(fd)?;
    if let Some(value) = socket.other_options.get(&option) {
        return Ok(value.clone());
    }
    if let State::Unix(id) = socket.state {
        let end = kernel.ends.get(id);
        let number = match option {
            (SOL_SOCKET, libc::SO_TYPE) => Some(end.kind as i32),
            (SOL_SOCKET, libc::SO_DOMAIN) => Some(libc::AF_UNIX),
            (SOL_SOCKET, libc::SO_ACCEPTCONN) => Some(end.backlog.is_some().into()),
            _ => None,
        };
        if let Some(number) = number {
            return Ok(number.to_ne_bytes().into());
        }
    }
    let number = match option {
        (SOL_SOCKET, libc::SO_ERROR) => {
            kernel.take_error(fd)?.and_then(|it| it.raw_os_error()).unwrap_or(0)
        }
        (SOL_SOCKET, libc::SO_TYPE) if socket.is_udp() => libc::SOCK_DGRAM,
        (SOL_SOCKET, libc::SO_TYPE) => libc::SOCK_STREAM,
        (SOL_SOCKET, libc::SO_DOMAIN) if socket.is_v6 => libc::AF_INET6,
        (SOL_SOCKET, libc::SO_DOMAIN) => libc::AF_INET,
        (SOL_SOCKET, libc::SO_ACCEPTCONN) => matches!(socket.state, State::Listening(_)).into(),
        (SOL_SOCKET, libc::SO_RCVBUF | libc::SO_SNDBUF) => 64 << 10,
        (SOL_SOCKET, libc::SO_LINGER) => return Ok(vec![0; size_of::<libc::linger>()]),
        (SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO) => {
            return Ok(vec![0; size_of::<libc::timeval>()]);
        }
        (IPPROTO_UDP, _) | (IPPROTO_TCP, libc::TCP_INFO) => return unknown(),
        _ => setting(option).map_or(0, |setting| socket.get(setting).cast_signed()),
    };
    Ok(number.to_ne_bytes().into())
}

pub fn set(kernel: &mut Kernel, fd: Fd, option: (i32, i32), value: &[u8]) -> Result<()> {
    let socket = kernel.sockets.get(fd)?;
    let number = value.first_chunk().map(|bytes| u32::from_ne_bytes(*bytes));
    if let Some(setting) = setting(option) {
        let number = number.or(value.first().map(|byte| (*byte).into())).ok_or(Errno::Invalid)?;
        if number == 0 && setting == Setting::KeepaliveIdle && kernel.is_like_linux {
            return Errno::Invalid.fail();
        }
        socket.set(setting, number);
        kernel.apply_timeouts(fd);
        return Ok(());
    }
    match option {
        (IPPROTO_IP, name @ (libc::IP_ADD_MEMBERSHIP | libc::IP_DROP_MEMBERSHIP)) => {
            let group = IpAddr::from(*value.first_chunk::<4>().ok_or(Errno::Invalid)?);
            return kernel.set_member(fd, group, name == libc::IP_ADD_MEMBERSHIP);
        }
        (IPPROTO_IPV6, name @ (libc::IPV6_ADD_MEMBERSHIP | libc::IPV6_DROP_MEMBERSHIP)) => {
            let group = IpAddr::from(*value.first_chunk::<16>().ok_or(Errno::Invalid)?);
            return kernel.set_member(fd, group, name == libc::IPV6_ADD_MEMBERSHIP);
        }
        (SOL_SOCKET, libc::SO_LINGER) => {
            socket.set(
                Setting::ResetsOnClose,
                (number != Some(0) && value.ends_with(&[0; 4])).into(),
            );
        }
        (SOL_SOCKET, libc::SO_RCVTIMEO | libc::SO_SNDTIMEO) => {
            let micros = u64::from_ne_bytes(*value.last_chunk().ok_or(Errno::Invalid)?);
            if micros >= 1_000_000 {
                return Err(Error::from_raw_os_error(libc::EDOM));
            }
        }
        // These would join and split datagrams.
        (IPPROTO_UDP, _) => return unknown(),
        _ => {}
    }
    socket.other_options.insert(option, value.into());
    Ok(())
}

fn unknown<T>() -> Result<T> {
    Err(Error::from_raw_os_error(libc::ENOPROTOOPT))
}

/// `SO_RCVTIMEO` or `SO_SNDTIMEO`.
pub fn timeout(kernel: &mut Kernel, fd: Fd, name: i32) -> Option<Duration> {
    let value = kernel.sockets.get(fd).ok()?.other_options.get(&(SOL_SOCKET, name))?;
    let seconds = Duration::from_secs(u64::from_ne_bytes(*value.first_chunk()?));
    let timeout =
        seconds.saturating_add(Duration::from_micros(u64::from_ne_bytes(*value.last_chunk()?)));
    if timeout.is_zero() {
        return None;
    }
    let nanos = timeout.as_nanos().next_multiple_of(TICK.as_nanos());
    Some(Duration::from_nanos_u128(nanos.min(Duration::MAX.as_nanos())))
}
