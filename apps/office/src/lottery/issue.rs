//! Writes applicants' receipts, one file for each, from the registrar's list.
//!
//! A file has mode 0600 and contains only what opens one row. A proof that is added was verified
//! with it. How the file reaches the applicant is up to the registrar.

use std::fmt::Display;
use std::path::Path;

use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_ledger::apps::lottery::rows::takes_part;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::lottery::files::receipt_file::ReceiptFile;
use crate::lottery::files::receipts::{Lines, Receipt, ReceiptsError};
use crate::lottery::queries::applicant;

/// Writes receipts of one lottery.
pub struct Issuer<'a> {
    /// The chain id.
    pub chain_id: Hash,
    /// The lottery's id.
    pub lottery_id: Hash,
    /// The lottery's state. None if receipts do not need it
    /// ([`needs_state`](crate::lottery::files::receipts::About::needs_state)). [`issue_all`] leaves out the rows that
    /// corrections removed: their people take no part, or have a later row.
    pub lottery: Option<&'a v1::LotteryState>,
    /// Where to get proofs of the applicants' present results, if the receipts contain them.
    pub proofs: Option<&'a Session>,
    /// Is called with each receipt that was written, and its path.
    pub written: &'a (dyn Fn(&ReceiptFile, &Path) -> Result<(), Failure> + Send + Sync),
}

/// Receipts that were written.
#[derive(Debug, Default)]
pub struct Issued {
    /// Their number.
    pub receipts: u64,
    /// Number of receipts that were left out, because a correction removed their rows.
    pub left_out: u64,
}

/// Writes the receipt of one applicant.
pub async fn issue(issuer: &Issuer<'_>, receipt: Receipt, path: &Path) -> Result<(), Failure> {
    let id = issuer.lottery_id;
    let mut proof = None;
    if let Some(session) = issuer.proofs {
        let found = applicant::fetch(session, &id, receipt.serial).await?;
        applicant::verify(&session.chain, &found, &id, &receipt)?;
        proof = Some(found);
    }
    let file = ReceiptFile {
        chain_id: issuer.chain_id,
        lottery_id: id,
        receipt,
        proof,
    };
    file.write(path).map_err(|error| failed(path, &error))?;
    (issuer.written)(&file, path)
}

/// Writes the receipts of all applicants in the list to a folder, as `receipt-N.json` with the serial,
/// which scripts rely on. Leaves out removed rows. The progress counts the receipts.
pub async fn issue_all(
    issuer: &Issuer<'_>,
    receipts: &Path,
    folder: &Path,
    progress: &dyn Progress,
) -> Result<Issued, Failure> {
    let made = cairn_files::create_private_folder(folder);
    made.map_err(|error| failed(folder, &error))?;
    let read_error = ReceiptsError::failure;
    let takes_part = |receipt: &Receipt| {
        let lottery = issuer.lottery;
        lottery.is_none_or(|lottery| takes_part(lottery, receipt.serial))
    };
    let mut total = 0;
    let mut lines = Lines::open(receipts, &issuer.lottery_id).map_err(read_error)?;
    while let Some(receipt) = lines.next_receipt().map_err(read_error)? {
        total += u64::from(takes_part(&receipt));
    }
    let mut lines = Lines::open(receipts, &issuer.lottery_id).map_err(read_error)?;
    let mut issued = Issued::default();
    while let Some(receipt) = lines.next_receipt().map_err(read_error)? {
        if !takes_part(&receipt) {
            issued.left_out += 1;
            continue;
        }
        let serial = receipt.serial;
        let path = folder.join(format!("receipt-{serial}.json"));
        let one = issue(issuer, receipt, &path).await;
        one.map_err(|failure| failure.during(&format!("serial {serial}")))?;
        issued.receipts += 1;
        progress.at(issued.receipts, total);
    }
    Ok(issued)
}

fn failed(path: &Path, why: &dyn Display) -> Failure {
    Failure::failed(format!("{}: {why}", path.display()))
        .in_chinese("无法写入凭证。请检查文件夹的权限和磁盘空间。")
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::fs;

    use super::*;
    use crate::lottery::testing::write_list;

    const ID: Hash = Hash([2; 32]);

    #[tokio::test]
    async fn rows_that_a_correction_removed_get_no_receipt() {
        let folder = tempfile::tempdir().unwrap();
        let [list, out] = ["receipts.csv", "receipts"].map(|name| folder.path().join(name));
        // The first person was removed and registered again.
        write_list(&list, ID, &["a", "b", "c", "a"]);
        let lottery = v1::LotteryState {
            removed: vec![0, 2],
            ..Default::default()
        };
        let issuer = Issuer {
            chain_id: Hash([1; 32]),
            lottery_id: ID,
            lottery: Some(&lottery),
            proofs: None,
            written: &|_, _| Ok(()),
        };
        let issued = issue_all(&issuer, &list, &out, &()).await.unwrap();
        assert_eq!((issued.receipts, issued.left_out), (2, 2));
        let mut written: Vec<String> = fs::read_dir(&out)
            .unwrap()
            .map(|file| file.unwrap().file_name().into_string().unwrap())
            .collect();
        written.sort();
        assert_eq!(written, ["receipt-1.json", "receipt-3.json"]);
        let kept = ReceiptFile::read(&out.join("receipt-3.json")).unwrap();
        assert_eq!(kept.receipt.identity, "a");
    }
}
