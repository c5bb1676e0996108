//! Trust files, with which a gate verifies passes offline.
//!
//! A file is used only as far as it proves itself from its genesis, both when it is written and when
//! it is read. The content is defined in `cairn_ledger::trust`.

use std::collections::BTreeMap;
use std::io::Write as _;
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::file::{self, Locked};
use cairn_client::session::Session;
use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::code::{self, DAY_MS};
use cairn_ledger::hash::Hash;
use cairn_ledger::rollback;
use cairn_ledger::trust::{Trust, UpdateError};
use cairn_proto::v1;

use crate::files::private_file;

/// What a trust file contains besides the members of the session's ledger.
#[derive(Debug, Clone)]
pub struct Export {
    /// Number of days for which gates may use the file.
    pub days: u64,
    /// Trust files of other cities, whose ledgers are added.
    pub with: Vec<PathBuf>,
    /// Orders that regions of this ledger do not recognise.
    pub rejections: Vec<RejectedOrder>,
}

/// An order, and the region that does not recognise it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RejectedOrder {
    /// The region.
    pub region: String,
    /// Chain id of the order's ledger. None for the session's ledger.
    pub chain_id: Option<Hash>,
    /// The order's id.
    pub order: Hash,
}

/// Reads and verifies a trust file. It must belong to the ledger `pinned`, if there is one.
pub fn read(path: &Path, pinned: Option<&Hash>) -> Result<Trust, Failure> {
    let name = path.display();
    let trust = Trust::read(&file::read(path)?)
        .map_err(|error| Failure::InvalidProof(format!("{name}: {error}")))?;
    let found = trust.own().chain().id;
    match pinned {
        Some(pinned) if *pinned != found => Err(Failure::InvalidProof(format!(
            "{name} is of the ledger {found}, and you pinned {pinned}"
        ))),
        _ => Ok(trust),
    }
}

/// Writes the current members, with their proof from the genesis on, to the file `out`.
pub async fn export(session: &Session, what: &Export, out: &Path) -> Result<Trust, Failure> {
    export_with(session, what, &[], out).await
}

/// Like [`export`], with the proofs of these recognitions: a region, and the chain id of the other ledger.
#[doc(hidden)]
pub async fn export_with(
    session: &Session,
    what: &Export,
    recognitions: &[(String, Hash)],
    out: &Path,
) -> Result<Trust, Failure> {
    let rejections = what.rejections.iter().map(|it| {
        let (region, order) = (&it.region, &it.order);
        let chain_id = it.chain_id.unwrap_or(session.chain.id);
        let key = code::order_rejection_key(&chain_id.0, &order.0, region);
        (
            key,
            format!("the region {region} did not record that it rejects the order {order}"),
        )
    });
    let recognitions = recognitions.iter().map(|(region, ledger)| {
        let key = code::recognition_key(&ledger.0, region);
        (
            key,
            format!("the region {region} did not record that it recognises the ledger {ledger}"),
        )
    });
    let (rejections, recognitions) = (rejections.collect(), recognitions.collect());
    let lifetime_ms = what.days * DAY_MS;
    let mut file = fetch(session, rejections, recognitions, lifetime_ms).await?;
    let mut others = Vec::new();
    for path in &what.with {
        // The other file proves its own chain, and the gate's policy names it.
        let trust = read(path, None)?;
        others.push((trust.own().chain().id, trust.file().ledgers[0].clone()));
    }
    others.sort_by_key(|(id, _)| *id);
    file.ledgers
        .extend(others.into_iter().map(|(_, ledger)| ledger));
    let trust = Trust::of(file).map_err(|error| Failure::Failed(error.to_string()))?;
    let locked = file::lock(out)?;
    // Any other file is replaced.
    if out.is_file()
        && let Ok(own) = read(out, None)
    {
        check_no_rollback(out, &own, &trust)?;
    }
    write(&locked, &trust)?;
    Ok(trust)
}

/// The present trust file of the session's ledger alone. The keys are those of [`proofs`].
async fn fetch(
    session: &Session,
    rejections: BTreeMap<Vec<u8>, String>,
    recognitions: BTreeMap<Vec<u8>, String>,
    lifetime_ms: u64,
) -> Result<v1::TrustFile, Failure> {
    // A proof counts only if it is no older than the file's checkpoint.
    let mut newest = session.checkpoint().await?;
    let namespace = code::ORDER_REJECTION_NAMESPACE;
    let rejections = proofs(session, namespace, rejections, &mut newest).await?;
    let namespace = code::RECOGNITION_NAMESPACE;
    let recognitions = proofs(session, namespace, recognitions, &mut newest).await?;
    let epochs = usize::try_from(newest.header().epoch).unwrap_or(usize::MAX);
    Ok(v1::TrustFile {
        ledgers: vec![v1::TrustedLedger {
            genesis: session.chain.bytes.clone(),
            epoch_changes: session.epoch_changes().into_iter().take(epochs).collect(),
            checkpoint: Some(newest.to_proto()),
        }],
        not_after_ms: newest.latest_as_of_ms().saturating_add(lifetime_ms),
        rejections,
        recognitions,
    })
}

/// Renews the trust file `path` from the session's nodes, as [`update`] would with a file that was exported now,
/// with the same lifetime, rejections and recognitions. The members of other ledgers stay as they are.
#[doc(hidden)]
pub async fn renew(session: &Session, path: &Path) -> Result<Trust, Failure> {
    let pinned = Some(&session.chain.id);
    let own = read(path, pinned)?;
    let again = |receipts: &[v1::MapReceipt]| {
        let absence = "a rejection or recognition of the trust file is not on the ledger";
        let keys = receipts.iter().map(|receipt| receipt.key.to_vec());
        keys.map(|key| (key, absence.to_owned())).collect()
    };
    let (rejections, recognitions) = (&own.file().rejections, &own.file().recognitions);
    let (rejections, recognitions) = (again(rejections), again(recognitions));
    let file = fetch(session, rejections, recognitions, own.lifetime_ms()).await?;
    let newer = Trust::of(file).map_err(|error| Failure::Failed(error.to_string()))?;
    merge(path, &newer, pinned)
}

/// Replaces the trust file `path` by `newer`, if that is a newer one of the same ledger. A file that
/// is up to date stays, so this can run every day.
pub fn update(path: &Path, newer: &Path, pinned: Option<&Hash>) -> Result<Trust, Failure> {
    merge(path, &read(newer, pinned)?, pinned)
}

fn merge(path: &Path, newer: &Trust, pinned: Option<&Hash>) -> Result<Trust, Failure> {
    // Otherwise, of two overlapping updates, the older file could be written last.
    let locked = file::lock(path)?;
    let own = read(path, pinned)?;
    check_no_rollback(path, &own, newer)?;
    let trust = match own.updated(newer) {
        Ok(trust) => trust,
        Err(UpdateError::NothingNew) => own,
        Err(error) => return Err(restarted(&own, newer).unwrap_or_else(|| rejected(&error))),
    };
    write(&locked, &trust)?;
    Ok(trust)
}

/// Fails if `newer` has the lower certificate of a rollback. Without the higher one in `own`, a gate would accept
/// the passes of that block.
fn check_no_rollback(path: &Path, own: &Trust, newer: &Trust) -> Result<(), Failure> {
    let (own, newer) = (own.own().newest(), newer.own().newest());
    match rollback::between(own, newer) {
        Some(found) if found.higher() == own => Err(Failure::Fork(format!(
            "{found}. {} has the higher block, and stays as it is: keep using it, and tell the institutions",
            path.display()
        ))),
        _ => Ok(()),
    }
}

fn write(locked: &Locked, trust: &Trust) -> Result<(), Failure> {
    let (path, bytes) = (locked.path(), trust.write());
    let written = private_file::update(locked, |file| {
        // The gate may read it as another user.
        if let Ok(old) = path.metadata() {
            file.get_ref().set_permissions(old.permissions())?;
        }
        file.write_all(&bytes)
    });
    written.map_err(|error| Failure::Failed(format!("cannot write {}: {error}", path.display())))
}

/// The failure if a restart has dropped what `own` proves. Keys that were replaced since can sign one, so a person
/// has to decide.
fn restarted(own: &Trust, newer: &Trust) -> Option<Failure> {
    let (own, theirs) = (own.own(), newer.own().epochs());
    let header = own.newest().header();
    let from = theirs
        .abandons(own.epochs())
        .map(|(_, from)| from)
        .or(theirs.restarted_from(header.epoch))?;
    (own.chain().id == newer.own().chain().id && from < header.height).then(|| {
        Failure::Fork(format!(
            "the ledger was restarted from block {from}, and the trust file here has block {}, which was dropped. If \
             the institutions confirm the restart, put the new file in its place by hand",
            header.height
        ))
    })
}

fn rejected(error: &UpdateError) -> Failure {
    let message = error.to_string();
    match error {
        UpdateError::Fork { .. } => Failure::Fork(message),
        UpdateError::OtherLedger { .. } | UpdateError::Trust(_) => Failure::InvalidProof(message),
        UpdateError::Older { .. } | UpdateError::NothingNew => Failure::Failed(message),
    }
}

/// Fetches the proofs of these keys, each of which comes with what its absence would mean. If one is older than
/// `checkpoint`, as a replica's may be, its checkpoint takes that place.
async fn proofs(
    session: &Session,
    namespace: &str,
    keys: BTreeMap<Vec<u8>, String>,
    checkpoint: &mut CertifiedCheckpoint,
) -> Result<Vec<v1::MapReceipt>, Failure> {
    let mut proven = Vec::new();
    for (key, absence) in keys {
        let (receipt, value) = session.map_receipt(namespace, &key).await?;
        if value.value.is_none() {
            return Err(Failure::NotFound(format!("{absence}; the map proves it")));
        }
        if value.checkpoint.header().epoch != checkpoint.header().epoch {
            let message = "the members have just changed; run the command again";
            return Err(Failure::Unknown(message.to_owned()));
        }
        if value.checkpoint.header().height < checkpoint.header().height {
            *checkpoint = value.checkpoint;
        }
        // The file contains these parts once for all proofs.
        proven.push(v1::MapReceipt {
            epoch_changes: Vec::new(),
            ..receipt
        });
    }
    Ok(proven)
}
