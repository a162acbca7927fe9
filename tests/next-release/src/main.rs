//! Alphorn as its own successor. This is a separate program, so that nothing can make the real one write such data.

fn main() -> std::process::ExitCode {
    alphorn_model::release::simulate_next();
    alphorn::run()
}
