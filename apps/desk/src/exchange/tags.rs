//! The files with tags that registrar and notary exchange.
//!
//! Unlike drafts, such a file is sent once for each time that it is made: its arrival starts a step at the other
//! office. In the lottery's folder, `NAME.unsent` marks a file that waits, and `NAME.sent` has the hash of the one
//! that was sent.

use std::fs;
use std::path::{Path, PathBuf};

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::inbox::{self, Content, Credential};
use cairn_client::session::Session;
use cairn_files::own_file;
use cairn_ledger::engine::inbox_access::tags_sender;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::tag_files::{self, Announced};
use cairn_proto::v1;

use crate::desk::Desk;
use crate::store::documents;
use crate::store::folder::{self, Upload};
use crate::store::keys::Author;

/// Tags that have arrived, until the lottery's page takes them.
const ARRIVED: &str = "arrived.tags";
const UNSENT: &str = "unsent";
const SENT: &str = "sent";

/// Marks a file with tags, which is in its lottery's folder, for the next round.
pub fn queue(path: &Path) -> Result<(), Failure> {
    let _ = fs::remove_file(path.with_added_extension(SENT));
    folder::write(&path.with_added_extension(UNSENT), b"")
}

/// Whether the nodes have accepted the file that is now at this path.
pub fn tags_are_sent(path: &Path) -> bool {
    let sent = own_file::read_to_string(path.with_added_extension(SENT));
    sent.is_ok_and(|sent| documents::hash_of(path).is_ok_and(|hash| hash.to_string() == sent))
}

/// Tags that have arrived for this lottery. They are gone once the file is moved.
pub fn arrived_tags(desk: &Desk, lottery: &Hash) -> Option<(Announced, Upload)> {
    let lottery = desk.folder.lotteries().join(lottery.to_string());
    let upload = Upload::new(ARRIVED.to_owned(), lottery.join(ARRIVED));
    Some((tag_files::announced(&upload.path)?, upload))
}

/// Keeps received tags for [`arrived_tags`].
pub fn keep(desk: &Desk, chain_id: &Hash, tags: &v1::TagsMessage) -> Result<(), Failure> {
    let lottery = Hash::from_slice(&tags.lottery_id).unwrap_or_default();
    let path = desk.folder.lottery(&lottery)?.join(ARRIVED);
    cairn_office::inbox::write_tags(chain_id, tags, &path)
}

/// Sends the marked files that are this author's to send.
pub async fn send_queued(
    desk: &Desk,
    session: &Session,
    author: &Author,
    credential: &Credential,
) -> Result<(), Failure> {
    let files = entries(&desk.folder.lotteries()).flat_map(|lottery| entries(&lottery));
    let marks: Vec<PathBuf> = files
        .filter(|path| path.extension().is_some_and(|ending| ending == UNSENT))
        .collect();
    for mark in marks {
        let path = mark.with_extension("");
        let hash = documents::hash_of(&path);
        let content = cairn_office::inbox::read_file(&session.chain.id, &path);
        if let (Ok(hash), Ok(Content::Tags(tags))) = (hash, content) {
            let id = Hash::from_slice(&tags.lottery_id).unwrap_or_default();
            let lottery = Proven::read(session, &id).await?;
            if *tags_sender(lottery.rules()?, &tags) != author.id {
                continue;
            }
            match inbox::send(session, credential, Content::Tags(tags)).await {
                Ok(_) => folder::write(
                    &path.with_added_extension(SENT),
                    hash.to_string().as_bytes(),
                )?,
                // The page offers the file instead.
                Err(failure) if failure.refused_for().is_some() => {}
                Err(failure) => return Err(failure),
            }
        }
        let _ = fs::remove_file(mark);
    }
    Ok(())
}

fn entries(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries.map(|entry| entry.path())
}
