//! Metrics of the process, with the names that Prometheus clients use for them.

use prometheus_client::metrics::counter::ConstCounter;
use prometheus_client::metrics::gauge::ConstGauge;
use prometheus_client::registry::Registry;

/// Registers the current CPU time, memory, threads and open files. Values that the kernel does not provide are omitted.
pub(super) fn register(registry: &mut Registry) {
    if let Some((ticks, threads)) = read("/proc/self/stat").as_deref().and_then(parse_stat) {
        let seconds = ticks as f64 / rustix::param::clock_ticks_per_second().max(1) as f64;
        registry.register("process_cpu_seconds", "User and system CPU time", ConstCounter::new(seconds));
        registry.register("process_threads", "Threads of the process", ConstGauge::new(threads));
    }
    if let Some((virtual_pages, resident_pages)) = read("/proc/self/statm").as_deref().and_then(parse_statm) {
        let page_size = rustix::param::page_size() as u64;
        let (resident, size) = (resident_pages * page_size, virtual_pages * page_size);
        registry.register("process_resident_memory_bytes", "Resident memory size", ConstGauge::new(resident));
        registry.register("process_virtual_memory_bytes", "Virtual memory size", ConstGauge::new(size));
    }
    if let Ok(files) = std::fs::read_dir("/proc/self/fd") {
        registry.register("process_open_fds", "Open file descriptors", ConstGauge::new(files.count()));
    }
}

fn read(path: &str) -> Option<String> {
    std::fs::read_to_string(path).ok()
}

/// Parses CPU ticks and threads. The fields follow the name of the process, which can contain any characters.
fn parse_stat(text: &str) -> Option<(u64, u64)> {
    let (_, fields) = text.rsplit_once(')')?;
    let mut fields = fields.split_ascii_whitespace().skip(11);
    let user: u64 = fields.next()?.parse().ok()?;
    let system: u64 = fields.next()?.parse().ok()?;
    let threads = fields.nth(4)?.parse().ok()?;
    Some((user + system, threads))
}

/// Parses the virtual and the resident size, in pages.
fn parse_statm(text: &str) -> Option<(u64, u64)> {
    let mut fields = text.split_ascii_whitespace();
    Some((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::parse_stat;

    #[test]
    fn process_names_can_contain_brackets() {
        let text = "7 (a) b (c)) S 1 7 7 0 -1 4194304 1 0 0 0 15 5 0 0 20 0 9 0 1";
        assert_eq!(parse_stat(text), Some((20, 9)));
    }
}
