//! Issues new health codes, after writing them to a file.
//!
//! The file contains all issued codes and their salts, even if the program is interrupted. Running
//! the same step again then issues the missing codes. Document numbers are hashed here, and written
//! only masked.
//!
//! A new code is green, so a second code would free a person from a restriction. Holders get codes only if the files
//! of the authority's earlier issues show that they have none, or if second codes are intended.
//!
//! Codes are divided among entries in the order of their map keys. In a city's map, each code of a random entry would
//! change a page of its own. The cost is that a continued run looks up every code.

use std::collections::BTreeSet;
use std::fs;
use std::path::PathBuf;

use cairn_audit::code::{acts, states};
use cairn_client::cause::Intent;
use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::sign::{new_draft, sign_draft};
use cairn_client::submit::in_order::{self, Sequence};
use cairn_client::text::many;
use cairn_client::{authors, clock, file, system};
use cairn_ledger::apps::health_codes::code::{
    DAY_MS, MAX_CHUNK_CODES, NAMESPACE, holder_commitment,
};
use cairn_ledger::data::map;
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::{Draft, Signer};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, ActKind, EntryKind, Role, Visibility};

use super::codes_file::{self, Holders, NewCode, Person};
use super::list_checks::{IssueRecord, ListError, Names, Question};
use super::people::{self, Held};

/// What to issue.
#[derive(Debug)]
pub struct Issue {
    /// The region of the codes, as in the authority's mandate.
    pub region: String,
    /// For whom.
    pub people: People,
    /// What they are called.
    pub names: HolderNames,
    /// Number of days for which the codes are valid.
    pub valid_days: u64,
    /// The file for the new codes; to continue an interrupted run, the file of that run.
    pub out: PathBuf,
    /// Who may read the list of codes on the ledger.
    pub visibility: Visibility,
    /// The files of earlier issues. A holder who has a code of the region in one of them gets no other.
    pub issued: Vec<PathBuf>,
    /// Whether holders get codes although these files lack codes that the authority has issued in the region.
    pub second_codes: bool,
}

/// For whom codes are issued.
#[derive(Debug)]
pub enum People {
    /// This number of people; the codes are bound to nobody.
    Unnamed(u64),
    /// The holders of documents, each with a line in a list and the document's number
    /// ([`codes_file::holders`]). Each code is bound to one of them.
    Holders(Vec<Person>),
}

/// The names in a list of holders. They are compared with those of earlier issues, and recorded for later lists.
#[derive(Debug, Default)]
pub struct HolderNames {
    /// The list, as error messages name it.
    pub file: PathBuf,
    /// Its names.
    pub names: Names,
    /// The lines whose identity is right although their name differs from the record.
    pub confirmed: BTreeSet<u64>,
}

/// Codes that were issued.
#[derive(Debug)]
pub struct Issued {
    /// Number of codes.
    pub codes: u64,
    /// Number of codes that are bound to a document.
    pub holders: u64,
    /// Number of entries that this run submitted.
    pub entries: u64,
    /// End of the codes' validity. If several runs have issued them, this is the earliest one.
    pub valid_until_ms: u64,
    /// The codes of the holders who got no new one, in the order of their lines.
    pub left_out: Vec<Held>,
}

/// Issues codes, or the missing ones of an interrupted run. The progress counts codes. If every holder has a code
/// already, no file is written.
pub async fn issue(
    session: &Session,
    authority: &dyn Signer,
    mut what: Issue,
    progress: &dyn Progress,
) -> Result<Issued, Failure> {
    // The file is handed out, so it is not written if nothing can be issued.
    clock::check_now(session).await?;
    // A pattern of the shell also matches the file of the run that this one continues.
    let out = fs::canonicalize(&what.out).ok();
    what.issued.retain(|file| {
        let is_out = *file == what.out || out.is_some() && fs::canonicalize(file).ok() == out;
        !is_out
    });
    let (left_out, known_codes) = leave_out(session, &mut what).await?;
    if matches!(&what.people, People::Holders(people) if people.is_empty()) {
        return Ok(Issued {
            codes: 0,
            holders: 0,
            entries: 0,
            valid_until_ms: 0,
            left_out,
        });
    }
    if !what.out.exists() {
        check_earlier_issues(session, authority, &what, known_codes).await?;
    }
    let (codes, is_continued) = codes(&what)?;
    let holders = codes.iter().filter(|(_, holder)| holder.is_some()).count();
    let mut entries = Entries {
        session,
        valid_until_ms: system::now_ms() + what.valid_days * DAY_MS,
        earliest_end_ms: None,
        what: &what,
        known_codes,
        authority,
        total: codes.len() as u64,
        missing: chunks(codes),
        signed: 0,
    };
    let submitted = if is_continued {
        entries.finish_earlier_run(progress).await?
    } else {
        in_order::submit(session, &mut entries, progress).await?
    };
    Ok(Issued {
        codes: entries.total(),
        holders: holders as u64,
        entries: submitted,
        valid_until_ms: entries.earliest_end_ms.unwrap_or(entries.valid_until_ms),
        left_out,
    })
}

/// Removes the holders who have a code in the region, and returns their codes. Also returns how many codes of the
/// region the files of earlier issues have.
async fn leave_out(session: &Session, what: &mut Issue) -> Result<(Vec<Held>, u64), Failure> {
    let People::Holders(holders) = &mut what.people else {
        return Ok((Vec::new(), 0));
    };
    if what.issued.is_empty() {
        return Ok((Vec::new(), 0));
    }
    let issues = Vec::from_iter(what.issued.iter().cloned().map(IssueRecord::from));
    let search = people::search(session, &issues, holders).await?;
    if let Some(doubt) = search.doubt {
        return Err(doubt);
    }
    let mut held = search.held;
    held.retain(|code| code.state.region == what.region);
    let HolderNames {
        file,
        names,
        confirmed,
    } = &what.names;
    let codes = Vec::from_iter(held.iter().map(|code| code.listed));
    let conflicts = names.conflicts(&codes, &issues, confirmed)?;
    if !conflicts.is_empty() {
        return Err(ListError::Undecided(file.clone(), Question::Names(conflicts)).into());
    }
    let lines = BTreeSet::from_iter(held.iter().map(|code| code.listed.line));
    holders.retain(|(line, _)| !lines.contains(line));

    // An issue is for one region, so the first code stands for its file.
    let (first_codes, lengths): (Vec<[u8; 32]>, Vec<u64>) = search.lengths.into_iter().unzip();
    let states = states::proven(session, &first_codes, 0).await?;
    let files = states.into_iter().zip(lengths);
    let of_region = files.filter(|(state, _)| {
        state
            .as_ref()
            .is_some_and(|state| state.region == what.region)
    });
    Ok((held, of_region.map(|(_, length)| length).sum()))
}

/// Fails if the holders may have codes from an earlier issue whose file is missing.
async fn check_earlier_issues(
    session: &Session,
    authority: &dyn Signer,
    what: &Issue,
    known_codes: u64,
) -> Result<(), Failure> {
    if what.second_codes || matches!(what.people, People::Unnamed(_)) {
        return Ok(());
    }
    // The rules reject the issue of any other author, and say why.
    let signer = authors::signer(session, authority).await?;
    let signer = signer.filter(|signer| signer.author.role() == Role::Authority);
    let Some(id) = signer.and_then(|signer| Hash::from_slice(&signer.id)) else {
        return Ok(());
    };
    let whole_log = acts::Query {
        authority: id,
        from_ms: 0,
        to_ms: None,
    };
    let acts = acts::all(session, &whole_log).await?.acts.into_iter();
    let issues = acts.filter(|act| act.kind() == ActKind::CodesIssued && act.region == what.region);
    let earlier: u64 = issues.map(|act| u64::from(act.codes)).sum();
    if earlier <= known_codes {
        return Ok(());
    }
    let known = if what.issued.is_empty() {
        String::new()
    } else {
        format!(", and the files have only {known_codes} of them")
    };
    Err(Failure::needs(Intent::SecondCodes, format!(
        "nothing was issued, because this authority has issued {} in {} before{known}. Specify the file of each \
         earlier issue, so that those holders are omitted. Without the files, a holder who is yellow \
         or red can get a second, green code",
        many(earlier, "code"),
        what.region
    )).with_remedy(Remedy::SpecifyEarlierIssues))
}

/// A code, and the commitment to its holder's document.
type Bound = ([u8; 32], Option<Hash>);

/// The codes to issue, and whether they are from the file of an earlier run.
fn codes(what: &Issue) -> Result<(Vec<Bound>, bool), Failure> {
    let out = &what.out;
    // Another run with the same file waits, and then continues with these codes.
    let locked = file::lock(out)?;
    let (asked, people) = match &what.people {
        People::Unnamed(count) => (*count, None),
        People::Holders(people) => (people.len() as u64, Some(people)),
    };
    let holders = Holders(people.map_or(&[], Vec::as_slice));
    let is_continued = out.exists();
    let codes = if is_continued {
        codes_file::read_written(out, &holders)?
    } else {
        let mut codes: Vec<[u8; 32]> = (0..asked).map(|_| system::random()).collect();
        codes.sort_unstable();
        let new = |code| NewCode {
            code,
            salt: people.is_some().then(system::random),
        };
        codes.into_iter().map(new).collect()
    };
    let (path, found) = (out.display(), codes.len() as u64);
    let salted = codes.iter().any(|code| code.salt.is_some());
    if salted != people.is_some() {
        let how = if salted { "with" } else { "without" };
        return Err(Failure::failed(format!(
            "{path} exists, and was written {how} holders; to continue with its codes, issue them \
             {how} holders again; for new codes, choose another file"
        ))
        .in_chinese("上次生成的健康码文件与这次的填写不符：一次有名单，一次没有。请另行发放。"));
    }
    if found != asked {
        let next = if salted {
            "for newcomers, choose another file, and specify this one as an earlier issue"
        } else {
            "for new codes, choose another file"
        };
        return Err(Failure::failed(format!(
            "{path} exists, with {} instead of {asked}; to continue with them, request {found}; {next}",
            many(found, "code")
        )).with_remedy(salted.then_some(Remedy::SpecifyEarlierIssues))
        .in_chinese(format!(
            "上次已生成 {found} 个健康码，这次却要 {asked} 个。请使用上次的名单或数量。"
        )));
    }
    if !is_continued {
        let name_checks = what.names.names.checks(holders.0, &codes);
        codes_file::create(&locked, &codes, &holders, &name_checks)?;
    }
    let mut people = people.into_iter().flatten();
    let bound = codes.into_iter().map(|NewCode { code, salt }| {
        let number = people.next().map_or("", |(_, number)| number.as_str());
        (code, salt.map(|salt| holder_commitment(&salt, number)))
    });
    Ok((bound.collect(), is_continued))
}

/// Divides codes among entries in the order of the map, so that each entry changes few of its pages.
fn chunks(mut codes: Vec<Bound>) -> Vec<Vec<Bound>> {
    codes.sort_by_cached_key(|(code, _)| map::map_key(NAMESPACE, code));
    let mut chunks: Vec<Vec<Bound>> = codes.chunks(MAX_CHUNK_CODES).map(Vec::from).collect();
    chunks.iter_mut().for_each(|chunk| chunk.sort_unstable());
    chunks
}

/// The entries that issue the codes.
struct Entries<'a> {
    session: &'a Session,
    what: &'a Issue,
    /// The number of codes of the region in the files of earlier issues.
    known_codes: u64,
    valid_until_ms: u64,
    /// Of the codes that a continued run has looked up.
    earliest_end_ms: Option<u64>,
    authority: &'a dyn Signer,
    total: u64,
    /// The codes of each entry that is not known to be certified, in ascending order.
    missing: Vec<Vec<Bound>>,
    /// The number of these that were signed since the last look at the map.
    signed: usize,
}

impl Entries<'_> {
    /// Returns the number of submitted entries. An interrupted run from before 0.1.2 has divided the codes otherwise,
    /// and its entries may still be under way, so each code is looked up before and after.
    async fn finish_earlier_run(&mut self, progress: &dyn Progress) -> Result<u64, Failure> {
        let mut submitted = 0;
        loop {
            self.skip_issued(progress).await?;
            if self.missing.is_empty() {
                return Ok(submitted);
            }
            if self.issued() == 0 {
                // The earlier run issued nothing, and another one may have given its holders codes since.
                check_earlier_issues(self.session, self.authority, self.what, self.known_codes)
                    .await?;
            }
            let missing = self.missing.clone();
            submitted += in_order::submit(self.session, self, progress).await?;
            self.missing = missing;
        }
    }

    fn issued(&self) -> u64 {
        self.total - self.missing.iter().map(Vec::len).sum::<usize>() as u64
    }

    async fn skip_issued(&mut self, progress: &dyn Progress) -> Result<(), Failure> {
        let mut issued = self.issued();
        for chunk in &mut self.missing {
            let states = states_of(self.session, chunk).await?;
            for state in states.iter().flatten() {
                same_region(self.what, state)?;
                let end_ms = self.earliest_end_ms.unwrap_or(u64::MAX);
                self.earliest_end_ms = Some(end_ms.min(state.valid_until_ms));
                issued += 1;
            }
            let mut states = states.into_iter();
            chunk.retain(|_| states.next().flatten().is_none());
            progress.at(issued, self.total);
        }
        self.missing.retain(|chunk| !chunk.is_empty());
        Ok(())
    }
}

impl Sequence for Entries<'_> {
    fn total(&self) -> u64 {
        self.total
    }

    /// All codes of an entry are issued together or not at all, so the state of its first code is
    /// sufficient.
    async fn resume(&mut self, session: &Session) -> Result<u64, Failure> {
        let firsts: Vec<Bound> = self.missing.iter().map(|chunk| chunk[0]).collect();
        let mut states = states_of(session, &firsts).await?.into_iter();
        self.missing.retain(|_| states.next().flatten().is_none());
        self.signed = 0;
        Ok(self.issued())
    }

    fn next_entry(&mut self) -> Result<Option<(v1::SignedEntry, u64)>, Failure> {
        let Some(codes) = self.missing.get(self.signed) else {
            return Ok(None);
        };
        self.signed += 1;
        let codes_of: Vec<u8> = codes.iter().flat_map(|(code, _)| *code).collect();
        let holders = codes.iter().filter_map(|(_, holder)| *holder);
        let holders: Vec<u8> = holders.flat_map(|holder| holder.0).collect();
        let body = canonical::encode(&v1::CodeIssue {
            region: self.what.region.clone(),
            codes: codes_of.into(),
            valid_until_ms: self.valid_until_ms,
            holders: holders.into(),
            ..Default::default()
        });
        let draft = Draft {
            visibility: self.what.visibility,
            ..new_draft(&self.session.chain, EntryKind::CodeIssue, body)
        };
        let entry = sign_draft(&self.session.chain, draft, self.authority, &[])?;
        Ok(Some((entry, codes.len() as u64)))
    }
}

/// The proven states of codes. Fails if one was issued for another holder.
async fn states_of(
    session: &Session,
    bound: &[Bound],
) -> Result<Vec<Option<v1::CodeState>>, Failure> {
    let codes: Vec<[u8; 32]> = bound.iter().map(|(code, _)| *code).collect();
    let states = states::proven(session, &codes, 0).await?;
    for ((code, holder), state) in bound.iter().zip(&states) {
        same_holder(code, holder.as_ref(), state.as_ref())?;
    }
    Ok(states)
}

fn same_region(what: &Issue, state: &v1::CodeState) -> Result<(), Failure> {
    let (path, region) = (what.out.display(), &state.region);
    if *region == what.region {
        return Ok(());
    }
    Err(Failure::failed(format!(
        "{path} has codes that are issued for the region {region}; to continue with them, specify that region; for \
         new codes, choose another file"
    ))
    .in_chinese(format!("上次的健康码属于地区 {region}。请填写这个地区，或另行发放。")))
}

/// Checks that a code which an earlier run issued is bound to the same holder. With another list,
/// holders would get codes that are bound to somebody else.
fn same_holder(
    code: &[u8; 32],
    holder: Option<&Hash>,
    state: Option<&v1::CodeState>,
) -> Result<(), Failure> {
    let bound = holder.map(|holder| holder.to_bytes()).unwrap_or_default();
    match state {
        Some(state) if state.holder != bound => Err(Failure::failed(format!(
            "code {} is issued already, but for another holder than the one in this list; use the list of holders \
             of the run that wrote the file of codes, or choose another file, and specify this one as an earlier issue",
            hex::encode(code)
        )).with_remedy(Remedy::SpecifyEarlierIssues)
        .in_chinese("有健康码已经发给了另一个人。请使用上次的名单。")),
        _ => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use cairn_ledger::hash::plain;

    use super::*;

    #[test]
    fn entries_follow_the_map() {
        let codes = Vec::from_iter((0..10_000_u32).map(|n| (plain(&n.to_be_bytes()).0, None)));
        let chunks = chunks(codes.clone());
        let keys = |at: usize| chunks[at].iter().map(|it| map::map_key(NAMESPACE, &it.0));
        assert!(keys(0).max() < keys(1).min());
        assert!(chunks.iter().all(|chunk| chunk.is_sorted()));
        assert_eq!(
            BTreeSet::from_iter(chunks.concat()),
            BTreeSet::from_iter(codes)
        );
    }
}
