//! Addresses from the operating system, and SRV records (RFC 2782) from its name servers.

use std::{
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr},
    time::Duration,
};

use alphorn_egress::Resolver;
use alphorn_model::{Entropy as _, SystemEntropy};
use simple_dns::{CLASS, Name, Packet, PacketFlag, Question, RCODE, TYPE, rdata::RData};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::{TcpStream, UdpSocket},
};

const QUERY_TIMEOUT: Duration = Duration::from_secs(2);
const NAME_SERVERS_MAX: usize = 3;

/// The most addresses of a host, and targets of a service, that are tried.
const RESULTS_MAX: usize = 4;

/// Returns the addresses of a host, in the order in which they are tried.
pub(crate) async fn addresses(
    host: &str,
    port: u16,
    resolver: &Resolver,
    is_trusted: bool,
) -> Result<Vec<SocketAddr>, String> {
    let found = resolver
        .resolve(host, port, is_trusted)
        .await
        .map_err(|error| format!("cannot resolve {host}: {error}"))?;
    // Both families are tried early, because one of them may not be routed.
    let (v6, v4): (Vec<_>, Vec<_>) = found.into_iter().partition(SocketAddr::is_ipv6);
    Ok((0..RESULTS_MAX).flat_map(|index| [v6.get(index), v4.get(index)]).flatten().copied().collect())
}

/// Returns the name servers of the operating system.
pub(crate) fn name_servers() -> Vec<SocketAddr> {
    let text = std::fs::read_to_string("/etc/resolv.conf").unwrap_or_default();
    let address = |line: &str| line.strip_prefix("nameserver")?.split_whitespace().next()?.parse().ok();
    text.lines().filter_map(address).map(|ip| SocketAddr::new(ip, 53)).take(NAME_SERVERS_MAX).collect()
}

/// Returns the hosts and ports of a service, the preferred ones first. `None` if no name server knows the result.
pub(crate) async fn service(name: &str, name_servers: &[SocketAddr]) -> Option<Vec<(String, u16)>> {
    let mut id = [0; 2];
    SystemEntropy.fill(&mut id);
    let mut query = Packet::new_query(u16::from_be_bytes(id));
    query.set_flags(PacketFlag::RECURSION_DESIRED);
    query.questions.push(Question::new(Name::new(name).ok()?, TYPE::SRV.into(), CLASS::IN.into(), false));
    let query = query.build_bytes_vec().ok()?;
    for server in name_servers {
        if let Ok(Ok(response)) = tokio::time::timeout(QUERY_TIMEOUT, ask(*server, &query)).await
            && response.starts_with(&id)
            && let Some(targets) = targets(&response)
        {
            return Some(targets);
        }
    }
    None
}

async fn ask(server: SocketAddr, query: &[u8]) -> std::io::Result<Vec<u8>> {
    let any: IpAddr =
        if server.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    let socket = UdpSocket::bind((any, 0)).await?;
    socket.connect(server).await?;
    socket.send(query).await?;
    let mut response = vec![0; 4_096];
    let length = socket.recv(&mut response).await?;
    response.truncate(length);
    let is_truncated = response.get(2).is_some_and(|flags| flags & 2 != 0);
    if is_truncated {
        let mut stream = TcpStream::connect(server).await?;
        let length = u16::try_from(query.len()).unwrap_or(u16::MAX).to_be_bytes();
        stream.write_all(&[&length, query].concat()).await?;
        response = vec![0; stream.read_u16().await?.into()];
        stream.read_exact(&mut response).await?;
    }
    Ok(response)
}

fn targets(response: &[u8]) -> Option<Vec<(String, u16)>> {
    let packet = Packet::parse(response).ok()?;
    if !matches!(packet.rcode(), RCODE::NoError | RCODE::NameError) {
        return None;
    }
    let mut records = Vec::new();
    for answer in &packet.answers {
        if let RData::SRV(record) = &answer.rdata {
            records.push(record);
        }
    }
    records.sort_by_key(|record| (record.priority, std::cmp::Reverse(record.weight)));
    Some(records.iter().take(RESULTS_MAX).map(|record| (record.target.to_string(), record.port)).collect())
}

#[cfg(test)]
mod tests {
    use simple_dns::{ResourceRecord, rdata::SRV};

    use super::*;

    #[tokio::test]
    async fn targets_of_a_service_are_ordered_by_priority() {
        let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let address = socket.local_addr().unwrap();
        tokio::spawn(async move {
            let mut query = [0; 512];
            let (length, client) = socket.recv_from(&mut query).await.unwrap();
            let mut reply = Packet::parse(&query[..length]).unwrap().into_reply();
            let name = reply.questions[0].qname.clone();
            for (priority, target) in [(20, "second.example.org"), (10, "first.example.org")] {
                let record = SRV { priority, weight: 0, port: 443, target: Name::new(target).unwrap() };
                reply.answers.push(ResourceRecord::new(name.clone(), CLASS::IN, 60, RData::SRV(record)));
            }
            socket.send_to(&reply.build_bytes_vec_compressed().unwrap(), client).await.unwrap();
        });
        let found = service("_matrix-fed._tcp.example.org", &[address]).await.unwrap();
        assert_eq!(found, [("first.example.org".to_owned(), 443), ("second.example.org".to_owned(), 443)]);
    }
}
