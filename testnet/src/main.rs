//! The program `cairn-testnet`. Its code is in the library.

fn main() -> std::process::ExitCode {
    cairn_testnet::main()
}
