//! Checks a winner's redemption code at the shop, and records the redemption.
//!
//! Everything that the ledger's rules check is verified here first, with a proof from the node. So
//! an invalid code is explained in words, and needs no entry. The goods can be handed over only when
//! the certified map contains the redemption by this shop. Who shows the code cannot be verified.

use cairn_client::cause::Cause;
use cairn_client::failure::{Failure, FailureKind};
use cairn_client::ids::EntryKey;
use cairn_client::nodes::Backoff;
use cairn_client::remedy::Remedy;
use cairn_client::session::{Session, rejected};
use cairn_client::sign::{new_draft, sign_draft};
use cairn_client::submit::entry_id;
use cairn_client::{authors, clock, drafts, system};
use cairn_ledger::apps::lottery::check::Checked;
use cairn_ledger::apps::lottery::redemption_code::RedemptionCode;
use cairn_ledger::apps::lottery::rows::RowName;
use cairn_ledger::apps::lottery::{PLACE_NAMESPACE, place_key};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_ledger::entry::Draft;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1::{self, EntryKind, PlaceStatus, Role, WaitFor};
use ed25519_dalek::SigningKey;

use crate::lottery::queries::applicant;
use crate::lottery::queries::counter::{Counter, Rejection};

/// What to do at the till if a question has no answer.
const UNCHECKED: &str = "do not hand over the goods yet: it is unknown whether the code is valid";
const UNRECORDED: &str = "do not hand over the goods yet, and scan the code again: it is unknown \
                          whether the redemption is recorded";

/// A shop that redeems prizes of one lottery.
#[derive(Debug)]
pub struct Till {
    session: Session,
    shop: SigningKey,
    counter: Counter,
    visibility: v1::Visibility,
}

/// A certified redemption: the goods can be handed over.
#[derive(Debug)]
pub struct Redeemed {
    /// The winner's serial.
    pub serial: u64,
    /// The winner's row, as people name it.
    pub row: RowName,
    /// The winner's rank, from 0.
    pub rank: u64,
    /// Where the redemption is recorded.
    pub status: v1::EntryStatus,
}

/// Opens a till. Fails if the key does not belong to a point of sale, because the ledger would
/// reject every redemption.
pub async fn open_till(
    session: Session,
    lottery_id: &Hash,
    shop: SigningKey,
) -> Result<Till, Failure> {
    let signer = authors::signer(&session, &shop).await?;
    let signer = signer.filter(|signer| signer.author.role() == Role::PointOfSale);
    let id: Option<[u8; 32]> = signer.and_then(|signer| signer.id[..].try_into().ok());
    let id = id.ok_or_else(|| {
        Failure::failed(format!(
            "the key {} does not belong to a point of sale on this ledger (ROLE_NOT_ALLOWED)",
            hex::encode(shop.verifying_key().as_bytes())
        ))
        .with_remedy(Remedy::RegisterAuthor)
    })?;
    let counter = Counter {
        chain_id: session.chain.id,
        lottery_id: *lottery_id,
        shop: id,
    };
    Ok(Till {
        session,
        shop,
        counter,
        visibility: kinds::default_visibility(EntryKind::Redemption),
    })
}

/// Verifies and redeems one code. Returns when the redemption is certified.
pub async fn redeem(till: &Till, code: &str) -> Result<Redeemed, Failure> {
    let (code, proof, checked) = till.verify(code).await?;
    let rank = proof.rank;
    let submitted = till.submit(redemption(&code, proof, &checked)).await;
    let status = submitted.map_err(|failure| {
        let what = match failure.kind() {
            FailureKind::Unknown | FailureKind::NotFound => UNRECORDED,
            _ => "do not hand over the goods",
        };
        failure.during(what)
    })?;
    till.certified(&code, &checked, &status).await?;
    Ok(Redeemed {
        serial: code.serial,
        row: RowName::of(&checked.lottery, code.serial),
        rank,
        status,
    })
}

/// Counts the results of a series of scanned codes.
#[derive(Debug, Default)]
pub struct Tally {
    scanned: u64,
    rejected: u64,
}

impl Tally {
    /// Counts the result of one code.
    pub fn add(&mut self, result: &Result<Redeemed, Failure>) {
        self.scanned += 1;
        self.rejected += u64::from(result.is_err());
    }

    /// Fails unless there was a code, and every code was redeemed. A till may hand over goods on success alone.
    pub fn expect_complete(&self) -> Result<(), Failure> {
        let message = match (self.scanned, self.rejected) {
            (0, _) => "no code was scanned, so nothing was redeemed".to_owned(),
            (_, 0) => return Ok(()),
            (scanned, rejected) => format!(
                "codes that were not redeemed: {rejected} of {scanned}; hand over no goods for them"
            ),
        };
        Err(Failure::failed(message).because(Cause::Incomplete))
    }
}

/// What has become of a redemption that a till has sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fate {
    /// This very entry has redeemed the prize. No other till can say so, even if it has the same key.
    Certified,
    /// It may still be recorded.
    Open,
    /// Another entry has redeemed the prize, or no block can contain this one any more.
    Lost,
}

/// Finds out from proofs alone what has become of a redemption.
pub async fn fate(session: &Session, entry: &v1::SignedEntry) -> Result<Fate, Failure> {
    let body: v1::Redemption = drafts::body_of(entry, EntryKind::Redemption)?;
    let lottery_id = Hash::from_slice(&body.lottery_id).unwrap_or_default();
    let key = place_key(&lottery_id, body.attempt, body.serial);
    let found = session.proven_message::<v1::PlaceState>(PLACE_NAMESPACE, &key);
    let (place, checkpoint) = found.await?;
    let Some(place) = place.filter(|place| place.status() == PlaceStatus::Redeemed) else {
        let has_expired = checkpoint.header().timestamp_ms > drafts::envelope(entry)?.not_after_ms;
        return Ok(if has_expired { Fate::Lost } else { Fate::Open });
    };
    let (_, recorded) = session.receipt(EntryKey::Leaf(place.leaf_index)).await?;
    Ok(match recorded.id == entry_id(entry) {
        true => Fate::Certified,
        false => Fate::Lost,
    })
}

impl Till {
    /// The same till, whose redemptions have a visibility that the user chose.
    pub fn with_visibility(self, visibility: v1::Visibility) -> Till {
        Till { visibility, ..self }
    }

    async fn verify(
        &self,
        text: &str,
    ) -> Result<(RedemptionCode, v1::ApplicantProof, Checked), Failure> {
        let (session, counter) = (&self.session, &self.counter);
        // With a wrong clock, the code would seem to be from another time.
        clock::check_now(session).await?;
        let code = counter.read(text, system::now_ms())?;
        let proof = match applicant::fetch(session, &counter.lottery_id, code.serial).await {
            // An absence with a cause, such as a stale response, must not turn a winner away.
            Err(failure)
                if failure.kind() == FailureKind::NotFound && failure.cause().is_none() =>
            {
                return Err(Failure::from(Rejection::NoSuchRow(failure.to_string())));
            }
            fetched => fetched.map_err(|failure| failure.during(UNCHECKED))?,
        };
        let verified = verify::applicant(&session.chain, &proof, None);
        let (checked, _) = verified.map_err(|error| rejected(error).during(UNCHECKED))?;
        counter.check(&code, &checked, system::now_ms())?;
        Ok((code, proof, checked))
    }

    /// A prize is redeemed only once, so a repeated redemption needs no check for an earlier one.
    async fn submit(&self, redemption: v1::Redemption) -> Result<v1::EntryStatus, Failure> {
        let session = &self.session;
        let draft = Draft {
            visibility: self.visibility,
            ..new_draft(
                &session.chain,
                EntryKind::Redemption,
                canonical::encode(&redemption),
            )
        };
        let entry = sign_draft(&session.chain, draft, &self.shop, &[])?;
        session.check(&entry).await?;
        session.submit(&entry, WaitFor::Certified).await
    }

    /// Waits until the certified map contains this shop's redemption.
    async fn certified(
        &self,
        code: &RedemptionCode,
        checked: &Checked,
        status: &v1::EntryStatus,
    ) -> Result<(), Failure> {
        let (id, attempt) = (&self.counter.lottery_id, checked.lottery.attempt);
        let key = place_key(id, attempt, code.serial);
        let mut backoff = Backoff::new(self.session.timeout());
        loop {
            let place = self.session.map_message(PLACE_NAMESPACE, &key).await;
            let place = place.map_err(|failure| failure.during(UNRECORDED))?;
            let place: v1::PlaceState = place.unwrap_or_default();
            if place.status() == PlaceStatus::Redeemed {
                let ours = place.shop == self.counter.shop.as_slice()
                    && place.leaf_index == status.leaf_index;
                return match ours {
                    true => Ok(()),
                    false => Err(Failure::from(self.counter.twice(
                        &checked.lottery,
                        &place,
                        code,
                    ))),
                };
            }
            if !backoff.pause().await {
                let row = RowName::of(&checked.lottery, code.serial);
                return Err(Failure::not_found(format!(
                    "do not hand over the goods yet: the redemption of {row} is recorded at leaf {}, \
                     but not certified yet; scan the code again in a moment",
                    status.leaf_index
                )));
            }
        }
    }
}

/// The entry's body: the row with its proof from the node, and the holder's signature.
fn redemption(code: &RedemptionCode, proof: v1::ApplicantProof, at: &Checked) -> v1::Redemption {
    v1::Redemption {
        lottery_id: proof.lottery_id,
        attempt: at.lottery.attempt,
        serial: code.serial,
        identity_hash: code.identity_hash.to_bytes(),
        holder_key: code.holder_key.to_vec().into(),
        tag: proof.tag,
        tier: proof.tier,
        weight: proof.weight,
        path: proof.roster_inclusion.unwrap_or_default().path,
        signed_at_ms: code.signed_at_ms,
        holder_signature: code.signature.to_vec().into(),
    }
}
