//! The names and addresses of nodes.

use std::io::{self, ErrorKind};
use std::net::{IpAddr, Ipv4Addr};

use orrery_sim::NodeId;
use orrery_sim::groups::Groups;

/// The address before that of `n1`.
const BASE: u32 = Ipv4Addr::new(240, 0, 0, 0).to_bits();

/// The address of a node: 240.0.0.1 for `n1`.
pub const fn ip(node: NodeId) -> IpAddr {
    IpAddr::V4(Ipv4Addr::from_bits(BASE + node.0))
}

pub struct Hosts {
    pub own: NodeId,
    pub count: u32,
    pub names: &'static [(&'static str, NodeId)],
    pub groups: Groups,
}

impl Hosts {
    pub fn resolve(&self, name: &str) -> io::Result<IpAddr> {
        if name.contains(['.', ':'])
            && let Ok(ip) = name.trim_matches(['[', ']']).parse()
        {
            return Ok(ip);
        }
        let is = |known: &str| known.eq_ignore_ascii_case(name.trim_end_matches('.'));
        if is("localhost") {
            return Ok(Ipv4Addr::LOCALHOST.into());
        }
        let named = self.names.iter().find(|(known, _)| is(known)).map(|(_, node)| node.0);
        let member = || (1..=self.count).find(|number| is(&self.groups.name_of(NodeId(*number))));
        let number = named.or_else(member).or_else(|| name.strip_prefix(['n', 'N'])?.parse().ok());
        self.existing(number).map(ip).ok_or_else(|| {
            let problem =
                format!("{}, and `App::HOSTS` gives them other names", self.missing(&name));
            io::Error::new(ErrorKind::NotFound, problem)
        })
    }

    /// The node that has this address.
    pub(crate) fn node_at(&self, address: IpAddr) -> io::Result<NodeId> {
        let number = match address.to_canonical() {
            own if own.is_loopback() || own.is_unspecified() => return Ok(self.own),
            IpAddr::V4(address) => address.to_bits().checked_sub(BASE),
            IpAddr::V6(_) => None,
        };
        self.existing(number)
            .ok_or_else(|| io::Error::new(ErrorKind::HostUnreachable, self.missing(&address)))
    }

    fn existing(&self, number: Option<u32>) -> Option<NodeId> {
        number.filter(|number| (1..=self.count).contains(number)).map(NodeId)
    }

    fn missing(&self, host: &dyn std::fmt::Display) -> String {
        if self.groups.is_empty() {
            return format!("there is no host `{host}`: the nodes are n1 to n{}", self.count);
        }
        let names: Vec<String> =
            NodeId::all(self.count).map(|id| self.groups.name_of(id)).collect();
        format!("there is no host `{host}`: the nodes are {}", names.join(", "))
    }
}
