//! Compares codes with the orders that hold for their holders. All tasks about people follow from that.
//!
//! The desk watches those whom its own orders have listed, as long as any order holds for them. Nothing records that a
//! task is open or done, so no order of events can lose one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use cairn_audit::code::states;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::hash::{self, Hash};
use cairn_office::code::appeal::{self, Filed};
use cairn_office::code::codes_file::List;
use cairn_office::code::order::holding::{Event, Holding};
use cairn_office::code::order::overlap::Term;

use super::seen::{self, Past};
use super::tasks::Task;
use super::{appellants, ending, latecomers};
use crate::cases::{Case, Code, Found};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::folder::Folder;
use crate::ui::messages::Messages;

/// The key of the job.
pub const JOB: &str = "codes/watch";
/// The id under which a task of 0.1.4 or earlier notes that all of its later renewals are dropped.
const LATER: &str = "renewal";
/// A page reads the codes itself if there are up to about 10,000. For more, a job does.
pub const MAX_BYTES: u64 = 1 << 20;
/// The job pauses for so many times as long as it has taken.
const PAUSE: u32 = 10;
/// A result counts as current for so long after the next one is due.
const MAX_DELAY: Duration = Duration::from_secs(60);
/// Codes that are read between two reports of the progress.
const STEP: usize = 16_000;

/// All that an authority's tasks follow from.
pub struct Work {
    /// What it has issued, ordered and renewed, the newest first.
    pub tasks: Vec<Task>,
    /// All appeals.
    pub filed: Vec<Filed>,
    /// The people for whom there may be something to do, in the order of their codes.
    pub cases: Arc<Vec<Case>>,
    /// False while the job has yet to look at the newest tasks and appeals.
    pub is_complete: bool,
}

impl Work {
    /// Reads the tasks, the appeals and the codes.
    pub async fn read(desk: &Desk, session: &Session) -> Result<Work, DeskError> {
        let mut work = Work::without_cases(desk, session).await?;
        seek_appellants(desk, &work).await?;
        let mut wanted = codes_of_appellants(&desk.folder, &work);
        wanted.extend(waiting_codes(&desk.folder, &work.tasks)?.into_keys());
        let past = work.past(desk);
        latecomers::note(past, session).await?;
        if past.bytes() + 100 * wanted.len() as u64 <= MAX_BYTES {
            work.cases = all(past, session, &work.filed, &wanted, &|_, _| ())
                .await?
                .into();
            return Ok(work);
        }
        let decided = Vec::from_iter(granted(&work.filed).map(|it| it.id));
        let drops = desk.cases.lock().drops;
        let basis = format!("{:?}{decided:?}{wanted:?}{drops}", work.tasks);
        let basis = hash::plain(basis.as_bytes());
        let last = || desk.cases.lock().found.clone();
        if last().is_none_or(|it| it.basis != basis || it.until < Instant::now()) {
            work.start_job(desk, wanted, basis, drops).await?;
        }
        let found = last();
        let is_current = |it: &Found| it.basis == basis && it.until.elapsed() < MAX_DELAY;
        work.is_complete = found.as_ref().is_some_and(is_current);
        work.cases = found.map(|it| it.cases).unwrap_or_default();
        Ok(work)
    }

    /// Reads only the tasks and the appeals.
    pub async fn without_cases(desk: &Desk, session: &Session) -> Result<Work, DeskError> {
        Ok(Work {
            tasks: ending::tasks(desk, session).await?,
            filed: appeal::all(session, &mut *desk.appeals.lock().await).await?,
            cases: Arc::default(),
            is_complete: true,
        })
    }

    /// What the desk knows about earlier states.
    pub fn past<'a>(&'a self, desk: &'a Desk) -> Past<'a> {
        Past {
            folder: &desk.folder,
            tasks: &self.tasks,
            cases: &desk.cases,
        }
    }

    /// The case of a code.
    pub fn case(&self, code: &Code) -> Option<&Case> {
        let found = self.cases.binary_search_by_key(code, |it| it.code);
        found.ok().map(|at| &self.cases[at])
    }

    /// The refusal of a form for a task that is not among these.
    pub fn not_due(&self) -> DeskError {
        let why = match self.is_complete {
            true => Messages::follow_up_is_not_due,
            false => Messages::codes_are_being_checked,
        };
        let [zh, en] = [Messages::CHINESE, Messages::ENGLISH].map(why);
        DeskError::message(zh, en)
    }

    /// These codes as they are now, for a step that must not rely on the job's last result.
    pub async fn present(
        &self,
        desk: &Desk,
        session: &Session,
        codes: &[Code],
    ) -> Result<Vec<Case>, Failure> {
        let past = self.past(desk);
        let mut cases = read(past, session, &mut past.events()?, codes).await?;
        end_contested(past, session, &self.filed, &mut cases).await?;
        Ok(cases)
    }

    async fn start_job(
        &self,
        desk: &Desk,
        wanted: BTreeSet<Code>,
        basis: Hash,
        drops: u64,
    ) -> Result<(), DeskError> {
        let (connector, folder, cases) =
            (desk.connector()?, desk.folder.clone(), desk.cases.clone());
        let (tasks, filed) = (self.tasks.clone(), self.filed.clone());
        let title = Bilingual::new("正在核对健康码的状态", "Checking the status of the codes");
        let checked = desk.jobs.refresh(JOB, title, async move |job| {
            let began = Instant::now();
            let past = Past {
                folder: &folder,
                tasks: &tasks,
                cases: &cases,
            };
            let progress = |done, total| job.at(done, total);
            let found = match connector.connect().await {
                Ok(session) => all(past, &session.at_any_age(), &filed, &wanted, &progress).await,
                Err(failure) => Err(failure),
            };
            // An old result must not pass for the present one.
            let mut memory = cases.lock();
            memory.found = None;
            let found = Found {
                basis,
                until: Instant::now() + began.elapsed() * PAUSE,
                cases: found?.into(),
            };
            // It may have a follow-up that was dropped meanwhile.
            memory.found = Some(found).filter(|_| memory.drops == drops);
            Ok(Bilingual::new("", ""))
        });
        checked.await;
        Ok(())
    }
}

/// The appeals that were granted.
pub fn granted(filed: &[Filed]) -> impl Iterator<Item = &Filed> {
    let is_granted = |it: &&Filed| it.state.decision.as_ref().is_some_and(|it| it.granted);
    filed.iter().filter(is_granted)
}

/// The order that an appeal contests.
pub fn contested(appeal: &Filed) -> Hash {
    Hash::from_slice(&appeal.order_id).unwrap_or_default()
}

/// The `wanted` codes, and those for which more holds than they show.
async fn all(
    past: Past<'_>,
    session: &Session,
    filed: &[Filed],
    wanted: &BTreeSet<Code>,
    progress: &(dyn Fn(u64, u64) + Sync),
) -> Result<Vec<Case>, Failure> {
    let (mut events, now_ms) = (past.events()?, system::now_ms());
    let is_restricted = |events: &Vec<Event>| Holding::after(events.clone()).at(now_ms).count() > 0;
    let own = Vec::from_iter(past.tasks.iter().filter_map(Task::order_id));
    let mut watched = wanted.clone();
    watched.extend(
        events
            .iter()
            .filter_map(|(code, it)| is_restricted(it).then_some(code)),
    );
    let (watched, mut cases) = (Vec::from_iter(watched), Vec::new());
    for (at, codes) in watched.chunks(STEP).enumerate() {
        progress((at * STEP) as u64, watched.len() as u64);
        let found = read(past, session, &mut events, codes).await?.into_iter();
        cases.extend(found.filter(|case| {
            let (holding, order) = (&case.holding, Hash::from_slice(&case.state.order_id));
            // `appellants` searches the people who are under one of this desk's orders.
            let is_searched = |it: Hash| order == Some(it) && own.contains(&it);
            let may_be_about =
                |it: &Filed| holding.has(contested(it)) && !is_searched(contested(it));
            wanted.contains(&case.code)
                || holding
                    .shortfall(Term::of_code(&case.state), now_ms)
                    .is_some()
                || granted(filed).any(may_be_about)
        }));
    }
    end_contested(past, session, filed, &mut cases).await?;
    seen::name_cases(past, &mut cases);
    Ok(cases)
}

/// Reads these codes, and adds their states to their events.
async fn read(
    past: Past<'_>,
    session: &Session,
    events: &mut BTreeMap<Code, Vec<Event>>,
    codes: &[Code],
) -> Result<Vec<Case>, Failure> {
    let states = codes.iter().zip(states::proven(session, codes, 0).await?);
    let states = Vec::from_iter(states.filter_map(|(code, state)| Some((*code, state?))));
    for (code, event) in past.observe(session, &states).await? {
        events.entry(code).or_default().push(event);
    }
    let case = |(code, state)| Case {
        code,
        state,
        holding: Holding::after(events.remove(&code).unwrap_or_default()),
        name: String::new(),
    };
    Ok(states.into_iter().map(case).collect())
}

/// Ends the orders against which these people have won an appeal.
async fn end_contested(
    past: Past<'_>,
    session: &Session,
    filed: &[Filed],
    cases: &mut [Case],
) -> Result<(), Failure> {
    for appeal in granted(filed) {
        let order = contested(appeal);
        if appellants::known(past.folder, &appeal.id).is_none() {
            let mut possible = Vec::from_iter(
                cases
                    .iter()
                    .filter(|it| it.holding.has(order))
                    .map(|it| Hash(it.code)),
            );
            possible.retain(|code| !past.cases.lock().not_about.contains(&(appeal.id.0, code.0)));
            for (id, code) in appeal::among(session, order.as_bytes(), &possible).await? {
                appellants::keep(past.folder, &id, &code)?;
            }
            // One call has answered for all appeals against this order.
            let answered = granted(filed).filter(|it| contested(it) == order);
            let answered = answered.flat_map(|it| possible.iter().map(|code| (it.id.0, code.0)));
            past.cases.lock().not_about.extend(answered);
        }
    }
    for appeal in granted(filed) {
        let code = appellants::known(past.folder, &appeal.id);
        if let Some(case) = cases.iter_mut().find(|it| Some(Hash(it.code)) == code) {
            case.holding.end(contested(appeal));
        }
    }
    Ok(())
}

/// The granted appeals for which this desk has drafted no correction.
pub fn uncorrected(work: &Work) -> impl Iterator<Item = &Filed> {
    granted(&work.filed).filter(|it| !work.tasks.iter().any(|task| task.follows(&it.id)))
}

/// The known codes of the granted appeals whose correction is not in effect.
fn codes_of_appellants(folder: &Folder, work: &Work) -> BTreeSet<Code> {
    let is_corrected = |id| work.tasks.iter().any(|it| it.follows(id) && it.is_done());
    let open = granted(&work.filed).filter(|it| !is_corrected(&it.id));
    let codes = open.filter_map(|it| appellants::known(folder, &it.id));
    codes.map(|it| it.0).collect()
}

/// Searches this desk's orders for the others.
async fn seek_appellants(desk: &Desk, work: &Work) -> Result<(), DeskError> {
    let mut unknown = BTreeMap::<&[u8], Vec<&Filed>>::new();
    for appeal in uncorrected(work) {
        if appellants::known(&desk.folder, &appeal.id).is_none() && !has_lapsed(appeal) {
            unknown.entry(&appeal.order_id).or_default().push(appeal);
        }
    }
    for (order_id, appeals) in unknown {
        appellants::search(desk, order_id, &appeals).await?;
    }
    Ok(())
}

/// Whether the contested order has turned all of its codes green by itself.
pub fn has_lapsed(appeal: &Filed) -> bool {
    let order = appeal.order.order.clone().unwrap_or_default();
    Term::of_order(&order).is_over(system::now_ms())
}

/// The codes that tasks have held back, each with the latest end that was meant for it, and that task.
pub fn waiting_codes<'a>(
    folder: &Folder,
    tasks: &'a [Task],
) -> Result<BTreeMap<Code, (u64, &'a Task)>, Failure> {
    let ends = tasks
        .iter()
        .rev()
        .filter_map(|it| Some((it.meant_until_ms()?, it)));
    let mut ends = Vec::from_iter(ends.filter(|(until_ms, _)| *until_ms > system::now_ms()));
    ends.sort_by_key(|(until_ms, _)| *until_ms);
    let mut codes = BTreeMap::new();
    for (until_ms, task) in ends {
        let file = task.held_back_file(folder);
        if file.exists() {
            let listed = List::read(&file.into())?.codes.into_iter();
            codes.extend(listed.map(|it| (it.code, (until_ms, task))));
        }
    }
    codes.retain(|code, (_, task)| {
        !task.dropped.contains(LATER) && !task.dropped_renewals.contains(&hex::encode(code))
    });
    Ok(codes)
}
