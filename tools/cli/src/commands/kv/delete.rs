//! `cairn kv delete`: deletes names of the author's register.

use cairn_client::key_file;
use cairn_client::kv::{CallOptions, Mode, Write};
use cairn_office::kv::List;

use super::outcomes::Outcomes;
use super::writing::Writing;
use crate::exit::Failure;
use crate::global::Global;

/// `cairn kv delete`
#[derive(Debug, clap::Args)]
pub struct Args {
    /// The names to delete. Several names are deleted in one transaction
    #[arg(required = true, value_name = "NAME")]
    names: Vec<String>,
    /// Why the name is deleted, in at most 1,000 bytes. The reason is as public as the value that you delete
    #[arg(long, value_name = "TEXT")]
    reason: Option<String>,
    /// Delete the name only if N is its latest version. With several names, use --require
    #[arg(long, value_name = "N")]
    if_version: Option<u64>,
    #[command(flatten)]
    writing: Writing,
}

impl Args {
    /// Deletes the names, or shows what that would do.
    pub async fn run(self, global: &Global) -> Result<(), Failure> {
        if self.if_version.is_some() && self.names.len() > 1 {
            let message = "--if-version applies to one name; for several, pass --require NAME=VERSION for each";
            return Err(Failure::usage(message));
        }
        let key = key_file::author(&self.writing.key)?;
        let reason = self.reason.unwrap_or_default();
        let deletion = |name| Write::deletion(name, reason.clone(), self.if_version);
        let mut list = List {
            writes: self.names.into_iter().map(deletion).collect(),
            left_out: Vec::new(),
            notes: Vec::new(),
        };
        self.writing.add_conditions(&mut list.writes)?;
        let options = CallOptions {
            mode: Mode::Transaction,
            ..self.writing.options()
        };
        let session = self.writing.connect(global).await?;
        let call = self
            .writing
            .run(global, &session, &list.writes, &key, options, false);
        let mut run = call.await?;
        let over_quota = run.over_quota.take();
        let outcomes = Outcomes::new(&list, &run, None, self.writing.dry_run);
        if list.writes.len() == 1 {
            outcomes.print_single(global);
        } else {
            outcomes.print_list(global);
        }
        outcomes.check()?;
        over_quota.map_or(Ok(()), Err)
    }
}
