//! The two network interfaces of a node, for netlink (rtnetlink(7)) and for `ioctl` (netdevice(7)).

use std::net::{IpAddr, Ipv4Addr};

use orrery_kernel::{Fd, ip};

use super::addresses::encode;
use super::optional::{NETLINK, SOCKET_IOCTL};
use crate::tracer::Tracer;
use crate::tracer::call::{Result, fail};

const MTU: u32 = 1500;
const PREFIX: u8 = 8;
const NETMASK: Ipv4Addr = Ipv4Addr::new(255, 0, 0, 0);
const NAME_BYTES: usize = libc::IFNAMSIZ;

struct Interface {
    index: i32,
    name: &'static str,
    ip: Ipv4Addr,
    flags: i32,
    hardware: u16,
    mac: [u8; 6],
}

/// An `rtattr` with its value.
fn attribute(kind: u16, value: &[u8]) -> Vec<u8> {
    let mut bytes = [&(4 + value.len() as u16).to_ne_bytes(), &kind.to_ne_bytes(), value].concat();
    bytes.resize(bytes.len().next_multiple_of(4), 0);
    bytes
}

impl Interface {
    fn padded_name(&self) -> Vec<u8> {
        format!("{:\0<NAME_BYTES$}", self.name).into()
    }

    /// An `ifinfomsg` with its attributes.
    fn link(&self) -> Vec<u8> {
        let mut bytes = [i32::from(self.hardware) << 16, self.index, self.flags, 0]
            .map(i32::to_ne_bytes)
            .concat();
        bytes.extend(attribute(libc::IFLA_IFNAME, &self.padded_name()[..=self.name.len()]));
        bytes.extend(attribute(libc::IFLA_MTU, &MTU.to_ne_bytes()));
        bytes.extend(attribute(libc::IFLA_ADDRESS, &self.mac));
        bytes
    }

    /// An `ifaddrmsg` with its attributes.
    fn address(&self) -> Vec<u8> {
        let mut bytes = [[libc::AF_INET as u8, PREFIX, 0, 0], self.index.to_ne_bytes()].concat();
        bytes.extend(attribute(libc::IFA_ADDRESS, &self.ip.octets()));
        bytes.extend(attribute(libc::IFA_LOCAL, &self.ip.octets()));
        bytes.extend(attribute(libc::IFA_LABEL, &self.padded_name()[..=self.name.len()]));
        bytes
    }
}

impl Tracer {
    fn interfaces(&self) -> [Interface; 2] {
        let own = self.kernel.hosts.own;
        let IpAddr::V4(ip) = self.shown_ip(ip(own)) else {
            unreachable!("nodes have addresses of IPv4")
        };
        let up = libc::IFF_UP | libc::IFF_RUNNING;
        let [.., high, low] = own.0.to_be_bytes();
        [
            Interface {
                index: 1,
                name: "lo",
                ip: Ipv4Addr::LOCALHOST,
                flags: up | libc::IFF_LOOPBACK,
                hardware: libc::ARPHRD_LOOPBACK,
                mac: [0; 6],
            },
            Interface {
                index: 2,
                name: "eth0",
                ip,
                flags: up | libc::IFF_BROADCAST | libc::IFF_MULTICAST,
                hardware: libc::ARPHRD_ETHER,
                mac: [2, 0, 0, 0, high, low],
            },
        ]
    }

    /// Answers a request at the tracer's end of its socket. Returns its length.
    pub(super) fn answer_netlink(&mut self, far: Fd, request: &[u8]) -> Result<usize> {
        let Some((header, [family, ..])) = request.split_first_chunk::<16>() else {
            return fail(libc::EINVAL);
        };
        let sequence = &header[8..12];
        let mut messages = vec![];
        match u16::from_ne_bytes([header[4], header[5]]) {
            libc::RTM_GETLINK => messages
                .extend(self.interfaces().map(|interface| (libc::RTM_NEWLINK, interface.link()))),
            libc::RTM_GETADDR if i32::from(*family) != libc::AF_INET6 => {
                messages.extend(
                    self.interfaces().map(|interface| (libc::RTM_NEWADDR, interface.address())),
                );
            }
            // All nodes are on one link, so there is no gateway.
            libc::RTM_GETADDR | libc::RTM_GETROUTE => {}
            kind => return Err(self.decline_among(&NETLINK, kind.into())),
        }
        messages.push((libc::NLMSG_DONE as u16, vec![0; 4]));
        for (kind, body) in messages {
            let length = ((header.len() + body.len()) as u32).to_ne_bytes();
            let flags = (libc::NLM_F_MULTI as u16).to_ne_bytes();
            let message = [
                &length[..],
                &kind.to_ne_bytes(),
                &flags,
                sequence,
                &self.kernel.process.to_ne_bytes(),
                &body,
            ]
            .concat();
            self.kernel.send(far, &message, None)?;
        }
        Ok(request.len())
    }

    fn list_interfaces(&self, argument: u64) -> Result {
        let [room, list] = self.tracee.words(argument)?;
        let mut bytes = vec![];
        for interface in self.interfaces() {
            let mut entry = [interface.padded_name(), encode((interface.ip, 0).into())].concat();
            entry.resize(size_of::<libc::ifreq>(), 0);
            if list == 0 || bytes.len() + entry.len() <= room as u32 as usize {
                bytes.extend(entry);
            }
        }
        if list != 0 {
            self.tracee.write(list, &bytes)?;
        }
        Ok(self.tracee.put_int(argument, bytes.len() as i32)?)
    }

    pub(super) fn ask_interface(&mut self, request: u64, argument: u64) -> Result {
        let value: fn(&Interface) -> Vec<u8> = match request {
            libc::SIOCGIFCONF => return self.list_interfaces(argument),
            libc::SIOCGIFNAME => Interface::padded_name,
            libc::SIOCGIFINDEX => |interface| interface.index.to_ne_bytes().into(),
            libc::SIOCGIFFLAGS => |interface| interface.flags.to_ne_bytes().into(),
            libc::SIOCGIFMTU => |_| MTU.to_ne_bytes().into(),
            libc::SIOCGIFADDR => |interface| encode((interface.ip, 0).into()),
            libc::SIOCGIFNETMASK => |_| encode((NETMASK, 0).into()),
            libc::SIOCGIFBRDADDR => |_| encode((Ipv4Addr::BROADCAST, 0).into()),
            libc::SIOCGIFHWADDR => {
                |interface| [&interface.hardware.to_ne_bytes()[..], &interface.mac].concat()
            }
            _ => return Err(self.decline_among(&SOCKET_IOCTL, request as i32)),
        };
        let name = self.tracee.text(argument)?;
        let field = argument + NAME_BYTES as u64;
        for interface in self.interfaces() {
            if request == libc::SIOCGIFNAME {
                if self.tracee.int(field)? == interface.index {
                    return Ok(self.tracee.write(argument, &value(&interface))?);
                }
            } else if name == interface.name.as_bytes() {
                return Ok(self.tracee.write(field, &value(&interface))?);
            }
        }
        fail(libc::ENODEV)
    }
}
