//! Calls with a scripted phone system on the loopback.

#[cfg(test)]
mod sip_peers {
    mod connections;
    mod incoming;
    mod live;
    mod outgoing;
    mod peer;
}
