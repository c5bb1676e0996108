//! Records the notary's certificate of the result.

use std::path::Path;

use cairn_audit::lottery::state::{Proven, has_passed};
use cairn_client::evidence::document_hash;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::wait;
use cairn_ledger::apps::lottery::places::objections_until;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind, LotteryStage};

use super::step::{Cited, Recorded, Step};

/// Waits until the period for objections against the published result has ended, and then for a recent
/// certificate. The progress counts seconds.
pub async fn wait_for_objections(
    session: &Session,
    lottery_id: &Hash,
    progress: &dyn Progress,
) -> Result<(), Failure> {
    let lottery = Proven::read_from(session, lottery_id, LotteryStage::Complete).await?;
    expect_no_test_draw(&lottery)?;
    if let Some(until_ms) = objections_until(&lottery.state) {
        let at_ms = until_ms + wait::CLOCK_MARGIN_MS;
        wait::until(at_ms, "seconds for objections", progress).await;
        wait::recent(session, || Proven::read(session, lottery_id)).await?;
    }
    Ok(())
}

/// Waits like [`wait_for_objections`], and then records the certificate. Fails if the document has
/// changed meanwhile: a certificate is final, and nobody might have what it refers to.
pub async fn certify_after_objections(
    session: &Session,
    lottery_id: &Hash,
    notary: &dyn Signer,
    document: &Path,
    progress: &dyn Progress,
) -> Result<Cited, Failure> {
    let chosen = document_hash(document)?;
    wait_for_objections(session, lottery_id, progress).await?;
    if document_hash(document)? != chosen {
        return Err(Failure::failed(format!(
            "{} has changed during the wait, and nothing was certified: read it, and certify again",
            document.display()
        ))
        .in_chinese("文件在等待期间被改动了，结果没有确认。请重新阅读后再确认。"));
    }
    certify_hash(session, lottery_id, notary, chosen).await
}

/// Records the certificate, with the hash of the notarial document.
pub async fn certify(
    session: &Session,
    lottery_id: &Hash,
    notary: &dyn Signer,
    document: &Path,
) -> Result<Cited, Failure> {
    certify_hash(session, lottery_id, notary, document_hash(document)?).await
}

/// Like [`certify`], with the hash that the document had when the notary chose it.
pub async fn certify_hash(
    session: &Session,
    lottery_id: &Hash,
    notary: &dyn Signer,
    document_hash: Hash,
) -> Result<Cited, Failure> {
    let complete = LotteryStage::Complete;
    let lottery = Proven::read_from(session, lottery_id, complete).await?;
    expect_no_test_draw(&lottery)?;
    let attempt = lottery.state.attempt;
    let step = Step {
        lottery: &lottery,
        stage: Some(complete),
        kind: EntryKind::LotteryCertify,
        body: canonical::encode(&v1::LotteryCertify {
            lottery_id: lottery_id.to_bytes(),
            attempt,
            document_hash: document_hash.to_bytes(),
        }),
    };
    let status = step.submit_citing(session, notary, &document_hash).await?;
    let certified = |s: &v1::LotteryState| has_passed(s, attempt, LotteryStage::Certified);
    let lottery = Proven::wait_until(session, lottery_id, "the certificate", certified).await?;
    Ok(Cited {
        recorded: Recorded { lottery, status },
        document_hash,
    })
}

/// Fails for a test draw, also before anybody waits for the end of a period.
fn expect_no_test_draw(lottery: &Proven) -> Result<(), Failure> {
    if !lottery.rules()?.test_draw {
        return Ok(());
    }
    let id = lottery.id;
    Err(Failure::failed(format!(
        "lottery {id} is a test draw: its result does not count and is never certified. For the \
         real draw, open a lottery whose rules do not have test_draw = true"
    ))
    .in_chinese("这是测试摇号，结果不会确认。请另行开设正式摇号。"))
}
