//! Layer 4: evidence for auditors, the security log, access reviews and deadlines of incidents.
