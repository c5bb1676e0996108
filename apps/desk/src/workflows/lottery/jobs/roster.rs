//! The jobs that take a list to the ledger, and the notary's comparison.

use cairn_audit::lottery::history::History;
use cairn_audit::lottery::record::Record;
use cairn_audit::lottery::state::Proven;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::rows::number_of;
use cairn_office::lottery::files::receipts::{self, ReceiptsError};
use cairn_office::lottery::queries::audit_roster::{Inner, Registrations, audit};
use cairn_office::lottery::queries::fetch::fetch;
use cairn_office::lottery::register::{Registrar, Registration, Tags, register};
use cairn_office::lottery::tag;

use super::Context;
use crate::error::DeskError;
use crate::exchange;
use crate::ui::messages::Messages;
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::comparison::Comparison;
use crate::workflows::lottery_files::files::{
    Files, INNER, OPEN_RECEIPTS, OUTER, RECEIPTS, RECEIVED, RETURNED,
};
use crate::workflows::lottery_files::kept_lists::RegisteredList;
use crate::workflows::lottery_files::list::List;

impl Context<'_> {
    pub(super) async fn check(&self, lottery: &Proven) -> Result<Bilingual, DeskError> {
        pending(&self.files)?
            .check(&self.session, &self.files, lottery)
            .await
    }

    pub(super) async fn tags(&self, lottery: &Proven) -> Result<Bilingual, DeskError> {
        let key = self.tag_key(&lottery.rules()?.registrar_tag_key_commitment)?;
        let secret = key.secret(self.passphrases)?;
        let list = pending(&self.files)?;
        let applicants = list.applicants(&self.files);
        let out = self.files.path(INNER);
        self.files.remove(&[INNER, RETURNED]);
        tag::inner(
            &self.session,
            &self.id,
            &applicants,
            &secret,
            &out,
            self.job,
        )
        .await?;
        self.files.stamp(INNER, &list.inputs())?;
        exchange::send_tags(self.desk, &self.session, &out).await;
        Ok(shown_by_page())
    }

    pub(super) async fn blind(&self, lottery: &Proven) -> Result<Bilingual, DeskError> {
        let key = self.tag_key(&lottery.rules()?.notary_tag_key_commitment)?;
        let secret = key.secret(self.passphrases)?;
        let inner = self.files.path(RECEIVED);
        let out = self.files.path(OUTER);
        let people = tag::outer(&self.session, &self.id, &inner, &secret, &out).await?;
        self.files
            .stamp(OUTER, &Basis::Roster.inputs(&lottery.state))?;
        exchange::send_tags(self.desk, &self.session, &out).await;
        let rules = lottery.rules()?;
        Ok(Messages::both(|msg| {
            msg.tags_are_made(msg.counted(count(people as u64), rules))
        }))
    }

    pub(super) async fn register(&self, lottery: &Proven) -> Result<Bilingual, DeskError> {
        let files = &self.files;
        if List::pending(files).is_none() && RegisteredList::read(files).is_some() {
            // This is a second click, or the desk was stopped just after the registration.
            return Ok(shown_by_page());
        }
        let mut list = pending(files)?;
        if !files.is_current(RETURNED, &list.inputs()) {
            return Err(Messages::error(Messages::tags_are_awaited));
        }
        let rules = lottery.rules()?;
        let registrar = Registrar {
            author: self.author(&rules.registrar)?.signer(self.passphrases)?,
            tag: self
                .tag_key(&rules.registrar_tag_key_commitment)?
                .secret(self.passphrases)?,
        };
        let receipts = files.path(RECEIPTS);
        let tags = Tags::File(files.path(RETURNED));
        let mut what = Registration::new(self.id, list.applicants(files), tags, &receipts);
        // Without a period to redeem, nobody needs a key.
        what.with_holder_keys = rules.redemption_window_ms > 0;

        let before = list.clone();
        list.is_being_registered = true;
        list.added = None;
        list.save_pending(files)?;
        let receipts_size = || std::fs::metadata(&receipts).map_or(0, |file| file.len());
        let size_before = receipts_size();
        let done = register(&self.session, &registrar, &what, self.job).await;
        // No row is submitted before its receipt is written.
        if done.is_err() && receipts_size() == size_before {
            before.save_pending(files)?;
        }
        let corrections = done?.lottery.state.corrections.len();
        files.remove(&[OPEN_RECEIPTS]);
        receipts::without_secrets(&self.id, &receipts, &files.path(OPEN_RECEIPTS))
            .map_err(ReceiptsError::failure)?;
        list.make_registered(files, corrections)?;
        Ok(shown_by_page())
    }

    pub(super) async fn compare(&self, lottery: &Proven) -> Result<Bilingual, DeskError> {
        let rules = lottery.rules()?;
        let key = self.tag_key(&rules.notary_tag_key_commitment)?;
        let files = self.files.compared();
        let mut list = pending(&files)?;
        let with = Registrations {
            applicants: list.applicants(&files),
            receipts: files.path(OPEN_RECEIPTS),
            notary_tag_key: key.secret(self.passphrases)?,
            inner: Inner::File(self.files.path(RECEIVED)),
        };
        let chain = &self.session.chain;
        let record = Record::of(chain, fetch(&self.session, &self.id, self.job).await?)?;
        History::of(chain, &record)?;
        let audited = audit(chain, &record, &with, self.job);
        // The notary decides again, and so sees what the registrar has confirmed.
        if let Some(Cause::Doubtful(lines)) = audited.as_ref().err().and_then(Failure::cause) {
            list.doubtful.clone_from(lines);
            list.save_pending(&files)?;
        }
        let audited = audited?;
        let state = &record.lottery.state;
        Comparison::keep(&self.files, &list, state, &audited.findings)?;
        if audited.findings.count > 0 {
            return Ok(shown_by_page());
        }
        let people = count((audited.people - audited.removed.len()) as u64);
        let removed = audited.removed.iter();
        let removed: Vec<String> = removed
            .map(|serial| number_of(state, *serial).to_string())
            .collect();
        Ok(Messages::both(|msg| {
            let people = msg.counted(&people, rules);
            if removed.is_empty() {
                return msg.every_row_agrees(people);
            }
            msg.every_row_agrees_after_removal(people, removed.join(&msg.comma()))
        }))
    }
}

fn pending(files: &Files) -> Result<List, DeskError> {
    List::pending(files).ok_or_else(|| Messages::error(Messages::no_pending_list))
}

/// The outcome of a job whose result the page shows by itself.
fn shown_by_page() -> Bilingual {
    Bilingual::new("", "")
}
