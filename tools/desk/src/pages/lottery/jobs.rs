//! The jobs of a lottery. Each reads only files of the lottery's folder, where a file names it until
//! it has ended, so that the desk can continue it after a restart.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use cairn_client::failure::Failure;
use cairn_client::session::{Session, connect, parse_hash};
use cairn_client::text::count;
use cairn_keys::Purpose;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::rows::taking_part;
use cairn_office::language::Both;
use cairn_office::lottery::audit_roster::{Inner, Registrations, audit};
use cairn_office::lottery::certify::{certify_hash, wait_for_objections};
use cairn_office::lottery::draw::draw;
use cairn_office::lottery::fetch::fetch;
use cairn_office::lottery::history::History;
use cairn_office::lottery::issue::{Issuer, issue_all};
use cairn_office::lottery::public_list::{self, PublicList};
use cairn_office::lottery::publish::publish;
use cairn_office::lottery::receipt_sheet::{Sheets, Stack, cells};
use cairn_office::lottery::receipts::{self, Lines, ReceiptsError};
use cairn_office::lottery::record::Record;
use cairn_office::lottery::register::{Registrar, Registration, Tags, register};
use cairn_office::lottery::round::Source;
use cairn_office::lottery::state::Proven;
use cairn_office::lottery::{report, tag, winners};
use cairn_platform::own_file;
use serde::{Deserialize, Serialize};

use super::files::{
    Files, INNER, OPEN_RECEIPTS, OUTER, PREVIEW, PUBLIC, RECEIPTS, RECEIVED, REPORT, RETURNED,
    ROUND, SHEETS, WINNERS,
};
use super::list::List;
use super::public_list::{Choice, Preview};
use super::roles::Roles;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::job_runner::Job;
use crate::store::documents::Document;
use crate::store::folder::{self, file_error};
use crate::store::keys::{self, Key, Passphrases, no_key};

/// The files that name the running job and the running export.
const RUNNING: [&str; 2] = ["running.json", "writing.json"];

/// What a job does. It is stored in one of the files [`RUNNING`], so the names of its variants must stay.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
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
    /// The registrar writes everybody's receipt.
    Receipts,
    /// The registrar reads how the list for the public begins with these columns.
    PublicPreview(Choice),
    /// The registrar writes that list. A stored `public-list` names the columns to leave out, and is not
    /// continued.
    #[serde(rename = "chosen-public-list")]
    PublicList(Choice),
    /// Any office fetches the beacon's round, which draws the lottery.
    Draw,
    /// The institute publishes the results.
    Publish,
    /// The notary certifies the result with this saved document, once that is possible.
    Certify(PathBuf),
    /// The registrar finds out who the winners are.
    Winners,
    /// Anybody writes the report.
    Report,
}

impl JobKind {
    /// Whether it only writes files for people, so that it can run beside a step of the lottery.
    fn is_export(&self) -> bool {
        matches!(
            self,
            JobKind::Receipts
                | JobKind::PublicPreview(_)
                | JobKind::PublicList(_)
                | JobKind::Winners
                | JobKind::Report
        )
    }

    /// What people read while it runs.
    fn title(&self) -> Both {
        match self {
            JobKind::Check => Both::of("正在核对名单", "Checking the list"),
            JobKind::Tags => Both::of("正在生成给公证处的文件", "Making the file for the notary"),
            JobKind::Blind => Both::of("正在处理登记单位的文件", "Working on the registrar's file"),
            JobKind::Register => Both::of("正在登记名单", "Registering the list"),
            JobKind::Compare => Both::of("正在逐行核对", "Comparing every row"),
            JobKind::Receipts => Both::of("正在生成凭证", "Writing the receipts"),
            JobKind::PublicPreview(_) => Both::of("正在生成预览", "Making the preview"),
            JobKind::PublicList(_) => {
                Both::of("正在生成公示名单", "Writing the list for the public")
            }
            JobKind::Draw => Both::of(
                "正在等待公共随机数，然后摇号",
                "Waiting for the random number, then drawing",
            ),
            JobKind::Publish => Both::of("正在公布结果", "Publishing the results"),
            JobKind::Certify(_) => Both::of(
                "异议期结束后确认结果",
                "Certifying the result after the period for objections",
            ),
            JobKind::Winners => Both::of("正在对照本单位名单", "Finding the winners in your list"),
            JobKind::Report => Both::of("正在生成报告", "Writing the report"),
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
    let path = files.path(RUNNING[usize::from(kind.is_export())]);
    let key = if kind.is_export() {
        export_job_key(&id)
    } else {
        job_key(&id)
    };
    let text = serde_json::to_vec(&kind).map_err(|error| file_error(&path, &error))?;
    let ours = desk.clone();
    desk.jobs.start(&key, title, async move |job| {
        folder::write(&path, &text)?;
        // Also if somebody stops the job.
        let _marker = RemoveOnDrop(&path);
        let done = Context::new(&ours, id, files, &passphrases, &job).await;
        done?.run(kind).await
    })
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
    let folders = std::fs::read_dir(desk.folder.lotteries());
    for folder in folders.into_iter().flatten().flatten() {
        let name = folder.file_name();
        if let Some(id) = name.to_str().and_then(|name| parse_hash(name).ok()) {
            resume(desk, &id);
        }
    }
}

/// Continues the interrupted jobs of one lottery.
fn resume(desk: &Arc<Desk>, id: &Hash) {
    let interrupted = |name| -> Option<JobKind> {
        let text = own_file::read(Files::of(desk, id).ok()?.path(name)).ok()?;
        serde_json::from_slice(&text).ok()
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

/// The key for jobs that only write files.
pub fn export_job_key(id: &Hash) -> String {
    format!("lottery/{id}/files")
}

/// What a job works with.
struct Context<'a> {
    desk: &'a Desk,
    id: Hash,
    files: Files,
    session: Session,
    roles: Roles,
    passphrases: &'a Passphrases,
    job: &'a Job,
}

impl<'a> Context<'a> {
    async fn new(
        desk: &'a Desk,
        id: Hash,
        files: Files,
        passphrases: &'a Passphrases,
        job: &'a Job,
    ) -> Result<Context<'a>, DeskError> {
        let session = connect(&desk.connection()?).await?;
        let own_keys = desk.keys();
        let authors = keys::authors(&session, &own_keys).await?;
        Ok(Context {
            desk,
            id,
            files,
            session,
            roles: Roles::new(own_keys, authors),
            passphrases,
            job,
        })
    }

    async fn run(self, kind: JobKind) -> Result<Both, DeskError> {
        let lottery = Proven::read(&self.session, &self.id).await?;
        match kind {
            JobKind::Check => self.list()?.check(&self.files, &lottery),
            JobKind::Tags => self.tags(&lottery).await,
            JobKind::Blind => self.blind(&lottery).await,
            JobKind::Register => self.register(&lottery).await,
            JobKind::Compare => self.compare(&lottery).await,
            JobKind::Receipts => self.receipts(&lottery).await,
            JobKind::PublicPreview(choice) => self.public_preview(choice).await,
            JobKind::PublicList(choice) => self.public_list(&choice).await,
            JobKind::Draw => self.draw(&lottery).await,
            JobKind::Publish => self.publish(&lottery).await,
            JobKind::Certify(document) => self.certify(&lottery, &document).await,
            JobKind::Winners => self.winners().await,
            JobKind::Report => self.report().await,
        }
    }

    fn list(&self) -> Result<List, DeskError> {
        List::read(&self.files)
            .ok_or_else(|| DeskError::message("还没有名单。", "There is no list yet."))
    }

    async fn tags(&self, lottery: &Proven) -> Result<Both, DeskError> {
        let key = self.tag_key(&lottery.rules()?.registrar_tag_key_commitment)?;
        let (applicants, out) = (self.list()?.applicants(&self.files), self.files.path(INNER));
        self.files.remove(&[RETURNED]);
        let secret = key.secret(self.passphrases)?;
        let people = tag::inner(
            &self.session,
            &self.id,
            &applicants,
            &secret,
            &out,
            self.job,
        );
        let people = count(people.await? as u64);
        Ok(Both::of(
            format!("文件已生成，共 {people} 人。"),
            format!("The file is ready: {people} people."),
        ))
    }

    async fn blind(&self, lottery: &Proven) -> Result<Both, DeskError> {
        let key = self.tag_key(&lottery.rules()?.notary_tag_key_commitment)?;
        let secret = key.secret(self.passphrases)?;
        let (inner, out) = (self.files.path(RECEIVED), self.files.path(OUTER));
        let people = tag::outer(&self.session, &self.id, &inner, &secret, &out).await?;
        let people = count(people as u64);
        Ok(Both::of(
            format!("已处理 {people} 人。"),
            format!("Done for {people} people."),
        ))
    }

    async fn register(&self, lottery: &Proven) -> Result<Both, DeskError> {
        let rules = lottery.rules()?;
        let registrar = Registrar {
            author: self.author(&rules.registrar)?.signer(self.passphrases)?,
            tag: self
                .tag_key(&rules.registrar_tag_key_commitment)?
                .secret(self.passphrases)?,
        };
        let mut list = self.list()?;
        let tags = Tags::File(self.files.path(RETURNED));
        let applicants = list.applicants(&self.files);
        let receipts = self.files.path(RECEIPTS);
        let mut what = Registration::new(self.id, applicants, tags, receipts);
        // Without a period to redeem, nobody needs a key.
        what.with_holder_keys = rules.redemption_window_ms > 0;
        let done = register(&self.session, &registrar, &what, self.job).await?;
        self.files.remove(&[OPEN_RECEIPTS]);
        let open = self.files.path(OPEN_RECEIPTS);
        receipts::without_secrets(&self.id, &self.files.path(RECEIPTS), &open)
            .map_err(ReceiptsError::failure)?;
        list.registered = Some(done.lottery.state.corrections.len());
        list.is_new = false;
        list.write(&self.files)?;
        let people = count(taking_part(&done.lottery.state));
        Ok(Both::of(
            format!("已登记 {people} 人。"),
            format!("{people} people are registered."),
        ))
    }

    async fn compare(&self, lottery: &Proven) -> Result<Both, DeskError> {
        let key = self.tag_key(&lottery.rules()?.notary_tag_key_commitment)?;
        let files = self.files.compared();
        let list = List::read(&files).unwrap_or_default();
        let with = Registrations {
            applicants: list.applicants(&files),
            receipts: files.path(OPEN_RECEIPTS),
            notary_tag_key: key.secret(self.passphrases)?,
            inner: Inner::File(self.files.path(RECEIVED)),
        };
        let chain = &self.session.chain;
        let record = Record::of(chain, fetch(&self.session, &self.id, self.job).await?)?;
        History::of(chain, &record)?;
        let audited = audit(chain, &record, &with, self.job)?;
        let people = count(audited.people as u64);
        if audited.findings.count == 0 {
            self.files.mark_compared(lottery.state.rows)?;
        }
        match audited.findings.count {
            0 => Ok(Both::of(
                format!("逐行核对一致：名单上的 {people} 人都已登记，没有其他人。"),
                format!("Every row agrees: all {people} people are registered, and nobody else."),
            )),
            _ => Err(Failure::Failed(audited.findings.told())
                .during("the registered rows differ from the list")
                .in_chinese(format!(
                    "核对不一致：{} 处。请不要签名锁定，并与登记单位核实。\n{}",
                    count(audited.findings.count as u64),
                    audited.findings.in_chinese()
                ))
                .into()),
        }
    }

    async fn receipts(&self, lottery: &Proven) -> Result<Both, DeskError> {
        let (receipts, folder) = (self.files.path(RECEIPTS), self.files.path(SHEETS));
        let about = Lines::open(&receipts, &self.id).map(|lines| lines.about);
        let about = about.map_err(ReceiptsError::failure)?;
        let settings = self.desk.settings();
        let state = &lottery.state;
        let sheets = match settings.page.is_empty() {
            true => None,
            false => {
                let of = (&self.id, state);
                Some(Sheets {
                    node: &settings.page,
                    about: &about,
                    lottery: Some(state),
                    cells: cells(&self.session, of, &receipts, None, self.job).await?,
                    stack: Some(Stack::new(&folder)),
                })
            }
        };
        let issuer = Issuer {
            chain_id: self.session.chain.id,
            lottery_id: self.id,
            lottery: Some(state),
            proofs: None,
            written: &|file, path| match &sheets {
                Some(sheets) => sheets.write(file, path),
                None => Ok(()),
            },
        };
        let issued = issue_all(&issuer, &receipts, &folder, self.job).await?;
        if let Some(stack) = sheets.as_ref().and_then(|sheets| sheets.stack.as_ref()) {
            stack
                .finish()
                .map_err(|error| file_error(&folder, &error))?;
        }
        let (written, folder) = (count(issued.receipts), folder.display());
        Ok(match sheets {
            Some(_) => Both::of(
                format!(
                    "{written} 份凭证在文件夹 {folder}。打印 sheets-*.html，每个文件有 100 份。"
                ),
                format!(
                    "{written} receipts are in {folder}. Print sheets-*.html, which have 100 each."
                ),
            ),
            None => Both::of(
                format!(
                    "{written} 份凭证在文件夹 {folder}。要打印二维码，请先在设置中填写查询网址。"
                ),
                format!(
                    "{written} receipts are in {folder}. To print them with QR codes, enter the address of the page for applicants in the settings."
                ),
            ),
        })
    }

    async fn prepare_public(&self, choice: &Choice) -> Result<PublicList, DeskError> {
        let list = self.list()?.applicants(&self.files);
        let (receipts, columns) = (self.files.path(RECEIPTS), choice.columns());
        let session = &self.session;
        Ok(public_list::prepare(session, &self.id, &receipts, &list, &columns, self.job).await?)
    }

    async fn public_preview(&self, choice: Choice) -> Result<Both, DeskError> {
        self.files.remove(&[PREVIEW]);
        let list = self.prepare_public(&choice).await?;
        Preview::write(&self.files, choice, &list)?;
        // The page shows it.
        Ok(Both::of("", ""))
    }

    async fn public_list(&self, choice: &Choice) -> Result<Both, DeskError> {
        let list = self.prepare_public(choice).await?;
        list.write(&self.files.path(PUBLIC))?;
        self.files.remove(&[PREVIEW]);
        let people = count(list.summary().people as u64);
        Ok(Both::of(
            format!("名单已生成，共 {people} 人。"),
            format!("The list is ready: {people} people."),
        ))
    }

    async fn draw(&self, lottery: &Proven) -> Result<Both, DeskError> {
        let author = self.any()?.signer(self.passphrases)?;
        let beacon = lottery.beacon()?;
        let source = match self.roles.beacon(beacon) {
            Some(key) => Source::Own(key.seed(self.passphrases)?),
            None if self.files.has(ROUND) => Source::file(&self.files.path(ROUND))?,
            None => Source::Relay(relay(&self.desk.settings().relay, beacon)?),
        };
        self.job.allow_stop();
        draw(&self.session, &self.id, &author, &source, false, self.job).await?;
        Ok(Both::of("摇号完成。", "The lottery is drawn."))
    }

    async fn publish(&self, lottery: &Proven) -> Result<Both, DeskError> {
        let institute = self.author(&lottery.rules()?.institute)?;
        let institute = institute.signer(self.passphrases)?;
        let done = publish(&self.session, &institute, &self.id, None, self.job).await?;
        let winners = count(done.winners.done);
        Ok(Both::of(
            format!("已公布 {winners} 个中签编号。"),
            format!("{winners} winning numbers are published."),
        ))
    }

    async fn certify(&self, lottery: &Proven, deed: &Path) -> Result<Both, DeskError> {
        let deed = Document::at(deed)?;
        let notary = self
            .author(&lottery.rules()?.notary)?
            .signer(self.passphrases)?;
        self.job.allow_stop();
        wait_for_objections(&self.session, &self.id, self.job).await?;
        certify_hash(&self.session, &self.id, &notary, deed.hash).await?;
        Ok(match deed.is_intact() {
            true => Both::of("结果已确认。", "The result is certified."),
            false => Both::of(
                "结果已用您当时选择的文件确认。办事台里的副本后来被改动或丢失了：请保管好原件，并把它再拖到收件箱。",
                "The result is certified with the document that you chose. The desk's copy has been changed \
                 or lost since: keep your original, and drop it into the inbox again.",
            ),
        })
    }

    async fn winners(&self) -> Result<Both, DeskError> {
        let list = self.list()?.applicants(&self.files);
        let (receipts, out) = (self.files.path(RECEIPTS), self.files.path(WINNERS));
        let found = winners::winners(&self.session, &self.id, &receipts, &list, &out, self.job);
        let found = found.await?;
        let (winners, missing) = (count(found.winners as u64), found.missing.len());
        Ok(match missing {
            0 => Both::of(
                format!("{winners} 位中签者都在名单中找到了。"),
                format!("All {winners} winners are in your list."),
            ),
            _ => Both::of(
                format!("找到 {winners} 位中签者，另有 {missing} 位不在名单中：名单可能改过。"),
                format!(
                    "{winners} winners are in your list, and {missing} are not: it may have changed."
                ),
            ),
        })
    }

    async fn report(&self) -> Result<Both, DeskError> {
        let file = fetch(&self.session, &self.id, self.job).await?;
        let chain = &self.session.chain;
        let record = Record::of(chain, file)?;
        let history = History::of(chain, &record)?;
        let page = self.desk.settings().page;
        let page = Some(page.as_str()).filter(|page| !page.is_empty());
        let text = report::html(chain, &record, &history, page)?;
        folder::write(&self.files.path(REPORT), text.as_bytes())?;
        Ok(Both::of("报告已生成。", "The report is ready."))
    }

    fn tag_key(&self, commitment: &[u8]) -> Result<&Key, DeskError> {
        self.roles.tag(commitment).ok_or_else(|| {
            DeskError::message(
                "规则中写的标签密钥不在本机。",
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

/// Where the rounds of a beacon are fetched from.
fn relay(set: &str, beacon: &cairn_proto::v1::BeaconChain) -> Result<String, DeskError> {
    match set {
        "" if beacon.private => Err(DeskError::message(
            "这次摇号的随机数来源是非公共的，它的密钥不在本机。请由持有密钥的单位摇号，或在随机数公布后向它索取这一期的文件。",
            "This lottery's beacon is private, and its key is not on this machine. Let the office that has the key \
             draw, or ask it for the file with the round once that is due.",
        )),
        "" => {
            let chain = hex::encode(cairn_ledger::lottery::beacon::chain_hash(beacon));
            Ok(format!("https://api.drand.sh/{chain}"))
        }
        set => Ok(set.to_owned()),
    }
}
