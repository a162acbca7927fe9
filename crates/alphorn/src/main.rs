//! The entry point of `alphorn`.

fn main() -> std::process::ExitCode {
    alphorn::run()
}
