//! What the counter says to a scan.
//!
//! A paper receipt has the holder key, so the counter signs the code that the winner's phone would show. Unlike a
//! code, a photograph of the paper stays valid. So the clerk first enters the identity from the winner's ID, which
//! the page never shows.

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::submit::reject_reason;
use cairn_client::{authors, system};
use cairn_ledger::apps::lottery::redemption_code::RedemptionCode;
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_ledger::hash::Hash;
use cairn_lists::scanner::redemption_code;
use cairn_office::lottery::files::receipt_file::ReceiptFile;
use cairn_office::lottery::present::{holder_of_paper, is_identity_of, present};
use cairn_office::lottery::redeem::{open_till, redeem};
use cairn_proto::v1::{PlaceStatus, RejectReason};
use ed25519_dalek::SigningKey;
use maud::{Markup, html};

use crate::counter::Answer;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::keys::Author;
use crate::ui::widgets::{time, untrusted, untrusted_str};
use crate::workflows::lottery::hand_overs;
use crate::workflows::lottery::scans::{self, Scan, Stage};

/// The counter of one shop for one lottery.
pub struct Till<'a> {
    /// The shop's desk.
    pub desk: &'a Desk,
    /// The connection for questions.
    pub session: &'a Session,
    /// The lottery.
    pub lottery: &'a Proven,
    /// The shop.
    pub shop: &'a Author,
}

impl Till<'_> {
    /// Answers a redemption code, a paper receipt, or the identity for the `paper` that was scanned before.
    pub async fn scan(
        &self,
        key: SigningKey,
        typed: &str,
        paper: Option<ReceiptFile>,
    ) -> Result<Answer, DeskError> {
        let msg = self.desk.messages();
        if let Ok(code) = RedemptionCode::from_text(&redemption_code(typed)) {
            return self.redeem(key, &code).await;
        }
        let scanned = ReceiptFile::in_link(typed);
        let is_new = scanned.is_some();
        let Some(paper) = scanned.or(paper) else {
            return Ok(self.no(&msg.not_a_redemption_code()));
        };
        let holder = match holder_of_paper(&paper, self.lottery) {
            Ok(holder) => holder,
            Err(why) => return Ok(self.no(why.in_language(msg.0))),
        };
        let mut answer = if is_new {
            Answer::of(
                "care",
                &msg.paper_of(self.number(paper.receipt.serial)),
                &html! {},
            )
        } else if is_identity_of(&paper, self.lottery.rules()?, typed) {
            let (shop, attempt) = (Hash::from_slice(&self.shop.id), self.lottery.state.attempt);
            let code = present(
                &paper,
                &holder,
                &shop.unwrap_or_default(),
                attempt,
                system::now_ms(),
            );
            return self.redeem(key, &code).await;
        } else {
            self.no(&msg.not_this_identity())
        };
        answer.paper = Some(paper);
        Ok(answer)
    }

    /// Answers the clerk's word that the goods of this scan are still due, and its winner is here.
    pub async fn hand_over(&self, id: &Hash) -> Result<Answer, DeskError> {
        let own = scans::of(self.desk, self.session, &self.lottery.id).await?;
        Ok(match own.iter().find(|scan| scan.id == *id) {
            Some(scan) if scan.stage != Stage::Open => {
                self.desk.counter().offered.remove(id);
                self.yes(scan.id, scan.serial)
            }
            // A second tab still had the button.
            _ => Answer::of(
                "no",
                &self.desk.messages().do_not_hand_over_twice(),
                &html! {},
            ),
        })
    }

    async fn redeem(&self, key: SigningKey, code: &RedemptionCode) -> Result<Answer, DeskError> {
        let till = open_till(self.desk.connect().await?, &self.lottery.id, key).await?;
        let redeemed = redeem(&till, &code.to_text()).await;
        // Its entry is among the scans once its session has ended.
        drop(till);
        match redeemed {
            Ok(done) => Ok(self.yes(
                Hash::from_slice(&done.status.entry_id).unwrap_or_default(),
                code.serial,
            )),
            Err(failure) => self.after(failure, code).await,
        }
    }

    /// The answer to a code that has not redeemed the prize now. An earlier scan at this counter may have done so.
    async fn after(&self, failure: Failure, code: &RedemptionCode) -> Result<Answer, DeskError> {
        let msg = self.desk.messages();
        let is_refused = failure.refused_for().is_some();
        let is_twice = failure.refused_for() == Some(reject_reason(RejectReason::RedemptionTwice));
        let Ok(mut own) = scans::of(self.desk, self.session, &self.lottery.id).await else {
            return Ok(self.unknown());
        };
        // Only these codes are known to be the holder's. Any text can name a row.
        own.retain(|scan| {
            scan.serial == code.serial && (is_twice || scan.signature == code.signature[..])
        });
        let certified = own.iter().find(|scan| scan.stage != Stage::Open);
        Ok(match certified {
            Some(Scan {
                stage: Stage::Owed,
                id,
                ..
            }) => self.yes(*id, code.serial),
            Some(_) => Answer::of("care", &msg.answer_question_below(), &html! {}),
            None if !own.is_empty() => self.unknown(),
            None if is_twice => {
                let redeemed = self.redeemed(code.serial).await?;
                let all = hand_overs::all(self.desk, &self.lottery.id)?;
                match all.iter().rfind(|it| it.serial == code.serial) {
                    Some(given) => {
                        let why = html! { (redeemed) p { (msg.was_told_before()) " " (time(given.at_ms)) } };
                        Answer::of("no", &msg.do_not_hand_over_twice(), &why)
                    }
                    None => {
                        let why = html! { (redeemed) p { (msg.first_counter_may_hold_it()) } };
                        Answer::of("no", &msg.do_not_hand_over(), &why)
                    }
                }
            }
            None if failure.refused_for()
                == Some(reject_reason(RejectReason::RedemptionCodeExpired)) =>
            {
                self.no(&msg.code_has_expired())
            }
            None => {
                let why = DeskError::from(failure).headline();
                match is_refused {
                    true => self.no(why.in_language(msg.0)),
                    false => Answer::of(
                        "unknown",
                        &msg.not_yet_hand_over(),
                        &html! { p { (untrusted(why.in_language(msg.0))) } },
                    ),
                }
            }
        })
    }

    /// Where and when a prize was redeemed, as far as that is certified.
    async fn redeemed(&self, serial: u64) -> Result<Markup, DeskError> {
        let (msg, place) = (
            self.desk.messages(),
            self.lottery.place(self.session, serial).await?,
        );
        if place.status() != PlaceStatus::Redeemed {
            let why = DeskError::rejected(RejectReason::RedemptionTwice, "").headline();
            return Ok(html! { p { (why.in_language(msg.0)) } });
        }
        let shop = authors::name(self.session, &place.shop).await?;
        Ok(
            html! { p { (msg.redeemed_before(self.number(serial), untrusted_str(&shop))) " " (time(place.since_ms)) } },
        )
    }

    fn yes(&self, id: Hash, serial: u64) -> Answer {
        Answer {
            hands_over: Some(id),
            ..Answer::of(
                "yes",
                &self.desk.messages().hand_over(self.number(serial)),
                &html! {},
            )
        }
    }

    fn no(&self, why: &str) -> Answer {
        Answer::of(
            "no",
            &self.desk.messages().do_not_hand_over(),
            &html! { p { (untrusted(why)) } },
        )
    }

    fn unknown(&self) -> Answer {
        let msg = self.desk.messages();
        let why = html! { p { (msg.outcome_follows()) } };
        Answer {
            is_unknown: true,
            ..Answer::of("unknown", &msg.not_yet_hand_over(), &why)
        }
    }

    fn number(&self, serial: u64) -> u64 {
        number_of(&self.lottery.state, serial)
    }
}
