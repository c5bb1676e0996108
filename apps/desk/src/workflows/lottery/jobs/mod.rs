//! The jobs of a lottery. A job reads only files in the lottery's directory. A file there identifies the job until
//! the job has finished, so that the desk can resume the job after a restart.
//!
//! `roster` has the jobs that read a list.

mod roster;

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use cairn_audit::lottery::state::Proven;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_client::text::count;
use cairn_keys::Purpose;
use cairn_ledger::apps::lottery::places::objections_until;
use cairn_ledger::apps::lottery::rows::{RowName, number_of};
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_ledger::edition;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::certify::{certify_hash, wait_for_objections};
use cairn_office::lottery::contribute::contribute;
use cairn_office::lottery::dice::record_dice;
use cairn_office::lottery::draw::draw;
use cairn_office::lottery::promote::{Promotion, Vacate, promote};
use cairn_office::lottery::publish::publish;
use cairn_office::lottery::round::Source;
use cairn_office::lottery::{close, objections};
use cairn_proto::v1::LotteryStage;
use serde::{Deserialize, Serialize};

use super::beacon::{Origin, unknown_origin};
use super::digits::Entered;
use super::roles::Roles;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::job_runner::Job;
use crate::store::documents::Document;
use crate::store::folder::{self, file_error};
use crate::store::keys::{Key, Passphrases, no_key};
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::files::{Files, ROUND};

/// The files that name the running job, and the one that waits.
const RUNNING: [&str; 2] = ["running.json", "waiting.json"];
/// How often a waiting job looks whether it has become pointless.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);
/// How long a relay is asked for a round that is already public, while somebody sits in front of the page.
const RELAY_PATIENCE: Duration = Duration::from_secs(3);

/// What a job does. It is stored in one of the files [`RUNNING`], so the names of its variants must stay.
#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum JobKind {
    /// Checks the office's list.
    Check,
    /// The registrar makes its part of the tags.
    Tags,
    /// The notary makes the complete tags.
    Blind,
    /// The registrar registers the list.
    Register,
    /// The notary compares every row with the registrar's list.
    Compare,
    /// The notary records the digits.
    Dice(Entered),
    /// The office contributes to the seed, and then waits for the round.
    Contribute,
    /// The notary records an objection against these numbers, with this saved document.
    Object(Vec<u64>, PathBuf),
    /// Any office gives the free prizes to the waiting list of this tier.
    Promote(usize),
    /// Any office fetches the beacon's round, which draws the lottery.
    Draw,
    /// The institute publishes the results.
    Publish,
    /// The notary certifies the result with this saved document, once that is possible.
    Certify(PathBuf),
}

impl JobKind {
    /// Whether it may wait for hours, so that other steps have to run beside it.
    fn waits(&self) -> bool {
        matches!(self, JobKind::Draw | JobKind::Certify(_))
    }

    /// What people read while it runs.
    fn title(&self) -> Bilingual {
        match self {
            JobKind::Check => Bilingual::new("正在核对名单", "Checking the list"),
            JobKind::Tags => {
                Bilingual::new("正在生成给公证处的文件", "Making the file for the notary")
            }
            JobKind::Blind => {
                Bilingual::new("正在处理登记单位的文件", "Working on the registrar's file")
            }
            JobKind::Register => Bilingual::new("正在登记名单", "Registering the list"),
            JobKind::Compare => Bilingual::new("正在逐行核对", "Comparing every row"),
            JobKind::Dice(_) => Bilingual::new("正在记录数字", "Recording the digits"),
            JobKind::Contribute => Bilingual::new("正在确认开摇", "Contributing to the seed"),
            JobKind::Object(..) => Bilingual::new("正在记录异议", "Recording the objection"),
            JobKind::Promote(_) => Bilingual::new("正在递补", "Promoting from the waiting list"),
            JobKind::Draw => Bilingual::new(
                "正在等待这一期随机数，然后摇号",
                "Waiting for the random number, then drawing",
            ),
            JobKind::Publish => Bilingual::new("正在公布结果", "Publishing the results"),
            JobKind::Certify(_) => Bilingual::new(
                "异议期结束后确认结果",
                "Certifying the result after the period for objections",
            ),
        }
    }
}

/// Starts a job, which reads its keys with this passphrase.
pub fn start(
    desk: &Arc<Desk>,
    id: Hash,
    kind: JobKind,
    passphrases: Passphrases,
) -> Result<Arc<Job>, DeskError> {
    let files = Files::of(desk, &id)?;
    let title = kind.title();
    let path = files.path(RUNNING[usize::from(kind.waits())]);
    let key = if kind.waits() {
        waiting_job_key(&id)
    } else {
        job_key(&id)
    };
    let text = serde_json::to_vec(&kind).map_err(|error| file_error(&path, &error))?;
    let ours = desk.clone();
    let waits = kind.waits();
    desk.jobs.start(&key, title, async move |job| {
        folder::write(&path, &text)?;
        // Also if somebody stops the job.
        let _marker = RemoveOnDrop(&path);
        let context = Context::new(&ours, id, files, &passphrases, &job).await?;
        let outcome = context.run(kind).await;
        if let Ok(after) = Proven::read(&context.session, &id).await {
            job.stamp(basis(waits && outcome.is_err()).of(&after.state));
        }
        outcome
    })
}

/// The job that waits, or its outcome if that still matters.
pub fn waiting_job(desk: &Desk, lottery: &Proven) -> Option<Arc<Job>> {
    let key = waiting_job_key(&lottery.id);
    let job = desk.jobs.get(&key)?;
    if job.is_running() {
        return Some(job);
    }
    desk.jobs
        .current(&key, &basis(job.has_failed()).of(&lottery.state))
}

/// The part of the state that an outcome is about. Nobody watches a job that waits, so its error stays until the step
/// has been taken or has become pointless.
fn basis(has_waited_in_vain: bool) -> Basis {
    if has_waited_in_vain {
        Basis::Awaited
    } else {
        Basis::State
    }
}

/// Removes a file when it is dropped.
struct RemoveOnDrop<'a>(&'a Path);

impl Drop for RemoveOnDrop<'_> {
    fn drop(&mut self) {
        let _ = std::fs::remove_file(self.0);
    }
}

/// Continues the jobs that were interrupted, if they need no passphrase.
pub fn resume_all(desk: &Arc<Desk>) {
    for id in Files::ids(desk) {
        resume(desk, &id);
    }
}

/// Whether the desk was stopped during a registration.
pub fn was_registering(files: &Files) -> bool {
    matches!(files.read_json(RUNNING[0]), Some(JobKind::Register))
}

/// Continues the interrupted jobs of one lottery.
fn resume(desk: &Arc<Desk>, id: &Hash) {
    let interrupted = |name| -> Option<JobKind> {
        let files = Files::of(desk, id).ok()?;
        let kind: JobKind = files.read_json(name)?;
        // Earlier versions named waiting jobs in the other file.
        if name != RUNNING[usize::from(kind.waits())] {
            files.remove(&[name]);
        }
        Some(kind)
    };
    for kind in RUNNING.into_iter().filter_map(interrupted) {
        // If a key has a passphrase, the job ends by asking for it, and the page offers it again.
        let _ = start(desk, *id, kind, Passphrases::default());
    }
}

/// The key under which a lottery's jobs run.
pub fn job_key(id: &Hash) -> String {
    format!("lottery/{id}")
}

/// The key for the job that waits for the round, or for the end of a period.
pub fn waiting_job_key(id: &Hash) -> String {
    format!("lottery/{id}/waiting")
}

/// The key for jobs that only write files.
pub fn export_job_key(id: &Hash) -> String {
    format!("lottery/{id}/files")
}

/// What a job works with.
struct Context<'a> {
    desk: &'a Arc<Desk>,
    id: Hash,
    files: Files,
    session: Session,
    roles: Roles,
    passphrases: &'a Passphrases,
    job: &'a Job,
}

impl<'a> Context<'a> {
    async fn new(
        desk: &'a Arc<Desk>,
        id: Hash,
        files: Files,
        passphrases: &'a Passphrases,
        job: &'a Job,
    ) -> Result<Context<'a>, DeskError> {
        let session = desk.connect().await?;
        let roles = Roles::read(desk, &session).await?;
        Ok(Context {
            desk,
            id,
            files,
            session,
            roles,
            passphrases,
            job,
        })
    }

    async fn run(&self, kind: JobKind) -> Result<Bilingual, DeskError> {
        let lottery = Proven::read(&self.session, &self.id).await?;
        match kind {
            JobKind::Check => self.check(&lottery).await,
            JobKind::Tags => self.tags(&lottery).await,
            JobKind::Blind => self.blind(&lottery).await,
            JobKind::Register => self.register(&lottery).await,
            JobKind::Compare => self.compare(&lottery).await,
            JobKind::Dice(entered) => self.dice(&lottery, &entered).await,
            JobKind::Contribute => self.contribute(&lottery).await,
            JobKind::Object(numbers, document) => self.object(&lottery, &numbers, &document).await,
            JobKind::Promote(tier) => self.promote(&lottery, tier).await,
            JobKind::Draw => self.while_needed(&lottery, self.draw(&lottery)).await,
            JobKind::Publish => self.publish(&lottery).await,
            JobKind::Certify(deed) => {
                self.while_needed(&lottery, self.certify(&lottery, &deed))
                    .await
            }
        }
    }

    async fn dice(&self, lottery: &Proven, entered: &Entered) -> Result<Bilingual, DeskError> {
        let notary = self
            .author(&lottery.rules()?.notary)?
            .signer(self.passphrases)?;
        let (given, recording) = (entered.given(), &entered.recording);
        record_dice(&self.session, &self.id, &notary, &given, recording).await?;
        Ok(Bilingual::new(
            "数字已记入账本。",
            "The digits are recorded.",
        ))
    }

    async fn contribute(&self, lottery: &Proven) -> Result<Bilingual, DeskError> {
        let named = self.roles.contributes(&lottery.rules()?.contributors);
        let (key, _) = named.ok_or_else(|| no_key(Purpose::Seed))?;
        let seed = key.seed(self.passphrases)?;
        let author = self.any()?.signer(self.passphrases)?;
        contribute(&self.session, &self.id, &seed, &author).await?;
        // A token has one session at a time.
        drop(author);
        let can_draw = lottery.beacon().is_ok_and(|beacon| {
            !matches!(self.origin(beacon), Origin::Unknown) || proves_close(lottery)
        });
        if can_draw {
            self.files.remove(&[ROUND]);
            // It fails only if the desk waits already.
            let _ = start(self.desk, self.id, JobKind::Draw, self.passphrases.clone());
        }
        Ok(Bilingual::new(
            "本单位已确认开摇。",
            "Your office has contributed.",
        ))
    }

    async fn object(
        &self,
        lottery: &Proven,
        numbers: &[u64],
        document: &Path,
    ) -> Result<Bilingual, DeskError> {
        let notary = self
            .author(&lottery.rules()?.notary)?
            .signer(self.passphrases)?;
        let rows: Vec<RowName> = numbers.iter().copied().map(RowName::Number).collect();
        objections::object(&self.session, &self.id, &notary, &rows, document).await?;
        Ok(Bilingual::new(
            "异议已记入账本。请通知当事人申辩。",
            "The objection is recorded. Tell those concerned that they can answer.",
        ))
    }

    async fn promote(&self, lottery: &Proven, tier: usize) -> Result<Bilingual, DeskError> {
        let rules = lottery.rules()?;
        let author = self.author(&rules.notary).or_else(|_| self.any())?;
        let what = Promotion {
            lottery_id: self.id,
            tier: rules.tiers.get(tier).map(|tier| tier.name.clone()),
            vacate: Vacate::All,
        };
        let author = author.signer(self.passphrases)?;
        let done = promote(&self.session, &author, &what, self.job).await?;
        let number = |serial: &u64| number_of(&lottery.state, *serial).to_string();
        let numbers: Vec<String> = done.promoted.iter().map(number).collect();
        Ok(Bilingual::new(
            format!("{} 号已递补。请通知他们。", numbers.join("、")),
            format!("Promoted: {}. Tell them.", numbers.join(", ")),
        ))
    }

    /// Does `work`, which waits, unless a void or a correction makes it pointless first.
    async fn while_needed(
        &self,
        before: &Proven,
        work: impl Future<Output = Result<Bilingual, DeskError>>,
    ) -> Result<Bilingual, DeskError> {
        let version = |it: &Proven| (it.state.voids.len(), it.state.corrections.len());
        let superseded = async {
            loop {
                tokio::time::sleep(WATCH_INTERVAL).await;
                let now = Proven::read(&self.session, &self.id).await;
                if now.is_ok_and(|now| version(&now) > version(before)) {
                    // The page shows the new step.
                    return Ok(Bilingual::new("", ""));
                }
            }
        };
        tokio::select! {
            outcome = work => outcome,
            outcome = superseded => outcome,
        }
    }

    async fn draw(&self, lottery: &Proven) -> Result<Bilingual, DeskError> {
        let author = self.any()?.signer(self.passphrases)?;
        self.job.allow_stop();
        let source = match self.origin(lottery.beacon()?) {
            Origin::Key(key) => Source::Own(key.seed(self.passphrases)?),
            _ if self.files.has(ROUND) => Source::file(&self.files.path(ROUND))?,
            Origin::Relay(relay) => Source::Relay(relay),
            Origin::Unknown => {
                if proves_close(lottery) {
                    close::close(&self.session, &self.id, &author, self.job).await?;
                }
                return Err(unknown_origin());
            }
        };
        if lottery.waits_for(&self.session.chain, system::now_ms())? == Wait::Draw {
            source.signature(lottery, RELAY_PATIENCE).await?;
        }
        let drawn = draw(&self.session, &self.id, &author, &source, false, self.job).await;
        if let Err(failure) = drawn {
            // Every contributor waits, and the first one draws.
            let now = Proven::read_from(&self.session, &self.id, LotteryStage::Drawing).await;
            now.map_err(|_| failure)?;
        }
        Ok(Bilingual::new("摇号完成。", "The lottery is drawn."))
    }

    fn origin(&self, beacon: &cairn_proto::v1::BeaconChain) -> Origin<'_> {
        Origin::of(&self.files, &self.desk.settings(), &self.roles, beacon)
    }

    async fn publish(&self, lottery: &Proven) -> Result<Bilingual, DeskError> {
        let institute = self.author(&lottery.rules()?.institute)?;
        let institute = institute.signer(self.passphrases)?;
        let done = publish(&self.session, &institute, &self.id, None, self.job).await?;
        let winners = count(done.winners.done);
        Ok(Bilingual::new(
            format!("已公布 {winners} 个中签编号。"),
            format!("{winners} winning numbers are published."),
        ))
    }

    async fn certify(&self, lottery: &Proven, deed: &Path) -> Result<Bilingual, DeskError> {
        if lottery.state.objections_open > 0 {
            return Err(DeskError::message(
                "还有异议没有处理，不能确认结果。请先作出处理决定。",
                "An objection has no ruling yet. Rule on it before you certify.",
            ));
        }
        let deed = Document::at(deed)?;
        let notary = self
            .author(&lottery.rules()?.notary)?
            .signer(self.passphrases)?;
        self.job.allow_stop();
        // Once a block shows that the period is over, this machine's clock does not matter.
        let ledger_ms = lottery.checkpoint.header().timestamp_ms;
        if objections_until(&lottery.state).is_none_or(|until_ms| ledger_ms <= until_ms) {
            wait_for_objections(&self.session, &self.id, self.job).await?;
        }
        certify_hash(&self.session, &self.id, &notary, deed.hash).await?;
        Ok(match deed.is_intact() {
            true => Bilingual::new("结果已确认。", "The result is certified."),
            false => Bilingual::new(
                "结果已用您当时选择的文件确认。办事台里的副本后来被改动或丢失了：请保管好原件，并把它再拖到收件箱。",
                "The result is certified with the document that you chose. The desk's copy has been changed \
                 or lost since: keep your original, and drop it into the inbox again.",
            ),
        })
    }

    fn tag_key(&self, commitment: &[u8]) -> Result<&Key, DeskError> {
        self.roles.tag(commitment).ok_or_else(|| {
            DeskError::message(
                "规则中写的查重密钥不在本机。",
                "The tag key that the rules name is not on this machine.",
            )
        })
    }

    fn author(&self, id: &[u8]) -> Result<&Key, DeskError> {
        Ok(&self.roles.office(id)?.key)
    }

    fn any(&self) -> Result<&Key, DeskError> {
        let author = self.roles.any().map(|author| &author.key);
        author.ok_or_else(|| no_key(Purpose::Author))
    }
}

/// Whether an office has to wait at the close of contributions, to prove it. From edition 5 on, the nodes do that.
fn proves_close(lottery: &Proven) -> bool {
    !edition::BLOCKS_ON_DEMAND.is_in(lottery.checkpoint.header().rules_version)
        && !lottery.state.close_certified
}
