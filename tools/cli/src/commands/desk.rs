//! `cairn desk`: opens the desk in the browser.

use std::path::{Path, PathBuf};
use std::time::Duration;

use cairn_desk::Options;

use crate::exit::Failure;
use crate::global::{DEFAULT_NODE, Global};
use crate::output;

/// Arguments of `cairn desk`.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// The office's directory, which is created if needed (default: Cairn in your home directory)
    #[arg(long, value_name = "DIR")]
    folder: Option<PathBuf>,
    /// Do not open a browser. Print the path of the file that opens the desk
    #[arg(long)]
    no_browser: bool,
    /// Exit after the desk has been idle for this many minutes
    #[arg(long, value_name = "MINUTES", default_value = "5", value_parser = clap::value_parser!(u64).range(1..=1_440))]
    unused: u64,
}

/// Runs the desk until nobody uses it.
pub async fn run(global: &Global, args: Args) -> Result<(), Failure> {
    let home = std::env::home_dir().map(|home| home.join("Cairn"));
    let folder = args.folder.or(home).ok_or_else(|| {
        Failure::usage(
            "there is no home directory: specify a directory with \
             --folder",
        )
    })?;
    if global.client_certificate.is_some() {
        output::note("note: the desk uses no client certificate");
    }
    // The usual address must not replace those that the office entered.
    let is_first = !folder.join("desk.toml").exists() && global.genesis.is_some();
    let is_named = is_first || global.nodes != [DEFAULT_NODE];
    let options = Options {
        genesis: global.genesis.clone(),
        authority: global.ca.clone(),
        nodes: if is_named {
            global.nodes.clone()
        } else {
            Vec::new()
        },
        replicas: global.replicas.clone(),
        idle_timeout: Duration::from_secs(args.unused.saturating_mul(60)),
        timeout: global.timeout,
        max_age: global.max_age.0,
        failed_nodes: global.failed_nodes.clone(),
        show_waiting: global.show_waiting,
        ..Options::new(folder)
    };
    let open = move |page: &Path| match args.no_browser {
        true => output::text(&format!("{}\n", page.display())),
        false => show(page),
    };
    cairn_desk::run(options, open).await
}

/// Opens a file in the user's browser. Only its name is on the command line, which other users can read.
fn show(page: &Path) {
    let name = page.display();
    match open::that_detached(page) {
        Ok(()) => output::note(format_args!(
            "the desk is opening in your browser; if it does not appear, open {name} in the browser"
        )),
        Err(_) => output::note(format_args!("open this file in your browser: {name}")),
    }
}
