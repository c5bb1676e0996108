//! Copies the log to a folder that any web server can serve.
//!
//! A mirror is correct whichever node it came from. The checkpoint file is written last, so a mirror
//! is complete up to its checkpoint at any moment. Tiles that the folder has lost are fetched again, and
//! get their names only after they were checked.

use std::collections::BTreeSet;
use std::fs;
use std::io::{ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use bytes::Bytes;
use cairn_client::cause::Cause;
use cairn_client::cause_key::NODE_BEHIND;
use cairn_client::failure::Failure;
use cairn_client::file::{self, Locked};
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_files::atomic_file::{self, Mode};
use cairn_files::{own_file, volume};
use cairn_ledger::data::log::TreeId;
use cairn_ledger::data::tlog::{self, TILE_HEIGHT, TILE_WIDTH, Tile, TreeHead};
use cairn_ledger::hash::Hash;
use futures::{StreamExt as _, TryStreamExt as _, stream};

use super::checkpoint::published;

/// Number of parallel downloads: the number of long reads that a node answers at once on one connection.
const PARALLEL_DOWNLOADS: usize = 4;
/// Nodes publish once a second. Without this wait, a mirror would lack an entry that was just recorded.
const PUBLISHING_DELAY: Duration = Duration::from_millis(1_500);
/// File name of the newest checkpoint.
const CHECKPOINT: &str = "checkpoint";
/// What to do about tiles that do not fit together. Those that the folder had before may be the wrong ones.
const MISMATCH: &str = "query another node, or verify the whole mirror";

/// The state of a mirror after an update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mirrored {
    /// Number of leaves.
    pub tree_size: u64,
    /// The log's root.
    pub root: Hash,
    /// Number of files that were added or replaced.
    pub new_files: u64,
}

/// Updates the mirror in `folder`, or creates one. Waits for another program that updates it.
///
/// Of the tiles that it has already, only names and lengths are checked.
pub async fn mirror(
    session: &Session,
    folder: &Path,
    progress: &dyn Progress,
) -> Result<Mirrored, Failure> {
    session
        .with_each_node(|| update(session, folder, false, progress))
        .await
}

/// Like [`mirror`], but also reads every tile, and replaces those that are damaged.
pub async fn verify_mirror(
    session: &Session,
    folder: &Path,
    progress: &dyn Progress,
) -> Result<Mirrored, Failure> {
    session
        .with_each_node(|| update(session, folder, true, progress))
        .await
}

async fn update(
    session: &Session,
    folder: &Path,
    reads_all: bool,
    progress: &dyn Progress,
) -> Result<Mirrored, Failure> {
    let path = folder.join(CHECKPOINT);
    fs::create_dir_all(folder).map_err(|error| write_error(folder, &error))?;
    // Before the node is asked: after waiting, its answer could be older than the mirror.
    let _locked = lock(&path).await?;
    let held = held(session, folder)?;
    let known = held.as_ref().map_or(0, |held| held.size);
    let fetch = || session.first_where(|| published(session), |(head, _)| head.size >= known);
    let (mut head, mut note) = fetch().await?;
    if head.size >= known && head.size < session.checkpoint().await?.header().tree_size {
        tokio::time::sleep(PUBLISHING_DELAY).await;
        (head, note) = fetch().await?;
    }
    if known > head.size {
        let (node, known, size) = (session.node(), count(known), count(head.size));
        return Err(Failure::failed(format!(
            "the mirror has {known} leaves, but {node} published only {size}"
        ))
        .with_key(NODE_BEHIND)
        .map(|message| format!("{message}; try again later, or specify more nodes")));
    }
    let mut mirror = Mirror {
        session,
        folder,
        lost: BTreeSet::new(),
    };
    if (held.as_ref()).is_some_and(|held| held.size == head.size && held.root != head.root) {
        return Err(mirror.fork(&head, &note));
    }
    let mut tiles: BTreeSet<Tile> = Tile::new_since(known, head.size).collect();
    let mut kept: BTreeSet<Tile> = Tile::new_since(0, head.size).collect();
    kept.retain(|tile| !tiles.contains(tile));
    let lost: BTreeSet<Tile> = kept.extract_if(.., |tile| !mirror.has(*tile)).collect();
    tiles.extend(&lost);
    mirror.lost = lost;
    mirror.fetch_all(&tiles, progress).await?;
    if reads_all {
        let damaged = mirror.damaged(&head, kept);
        mirror.lost.extend(&damaged);
        mirror.fetch_all(&damaged, progress).await?;
        tiles.extend(damaged);
    }
    if mirror.root_at(&head, head.size)? != head.root {
        let node = session.node();
        let message = format!("the tiles of {node} do not match the signed root; {MISMATCH}");
        return Err(Failure::invalid_proof(message));
    }
    for tile in &tiles {
        mirror.check(&head, *tile)?;
    }
    if let Some(held) = held.filter(|held| held.size > 0)
        && mirror.root_at(&head, held.size)? != held.root
    {
        return Err(mirror.fork(&head, &note));
    }
    mirror.accept_lost()?;
    // Sync the tiles first, so that the checkpoint never refers to missing files, even after a
    // power failure.
    sync(folder)?;
    write(&path, note.as_bytes())?;
    sync(folder)?;
    Ok(Mirrored {
        tree_size: head.size,
        root: head.root,
        new_files: tiles.len() as u64,
    })
}

/// The log that the folder has a checkpoint of.
fn held(session: &Session, folder: &Path) -> Result<Option<TreeHead>, Failure> {
    let path = folder.join(CHECKPOINT);
    let note = match own_file::read_to_string(&path) {
        Ok(note) => note,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(read_error(&path, &error)),
    };
    match tlog::read_note(&session.chain.id, &note) {
        Some((head, _)) => Ok(Some(head)),
        None => Err(Failure::usage(format!(
            "{} contains another log, or a damaged one; choose an empty directory",
            folder.display()
        ))),
    }
}

/// Waits on another thread, because the holder of the lock may be a task of this one.
async fn lock(checkpoint: &Path) -> Result<Locked, Failure> {
    let path = checkpoint.to_owned();
    let locked = tokio::task::spawn_blocking(move || file::lock(&path)).await;
    locked.map_err(|error| write_error(checkpoint, &error.into()))?
}

struct Mirror<'a> {
    session: &'a Session,
    folder: &'a Path,
    /// Tiles that the mirror's checkpoint covers, and that are fetched again.
    lost: BTreeSet<Tile>,
}

impl Mirror<'_> {
    fn served_path(&self, tile: Tile) -> PathBuf {
        self.folder.join("tile").join(tile.path())
    }

    /// Where the tile is now. A later run would trust a lost tile that stood under its name.
    fn path(&self, tile: Tile) -> PathBuf {
        match self.lost.contains(&tile) {
            true => self.served_path(tile).with_extension("unchecked"),
            false => self.served_path(tile),
        }
    }

    /// Whether the tile's file is there, with a length that it can have.
    fn has(&self, tile: Tile) -> bool {
        fs::metadata(self.path(tile)).is_ok_and(|file| match tile.level {
            Some(_) => file.len() == tile.width * Hash::LEN as u64,
            None => file.is_file() && file.len() > 0,
        })
    }

    /// Those of `tiles` that do not fit the tiles above them, or the signed root.
    fn damaged(&self, head: &TreeHead, mut tiles: BTreeSet<Tile>) -> BTreeSet<Tile> {
        let has_root = self
            .root_at(head, head.size)
            .is_ok_and(|root| root == head.root);
        tiles.retain(
            |tile| match tile.level.is_some() && tile.width < TILE_WIDTH {
                true => !has_root,
                false => self.check(head, *tile).is_err(),
            },
        );
        tiles
    }

    /// Gives the lost tiles their names again.
    #[expect(
        clippy::disallowed_methods,
        reason = "the mirror's checkpoint is locked"
    )]
    fn accept_lost(&self) -> Result<(), Failure> {
        if !self.lost.is_empty() {
            sync(self.folder)?;
        }
        self.lost.iter().try_for_each(|tile| {
            let path = self.served_path(*tile);
            volume::rename_file(&self.path(*tile), &path)
                .map_err(|error| write_error(&path, &error))
        })
    }

    async fn fetch_all(
        &self,
        tiles: &BTreeSet<Tile>,
        progress: &dyn Progress,
    ) -> Result<(), Failure> {
        let mut fetched = stream::iter(tiles.clone())
            .map(|tile| self.fetch(tile))
            .buffer_unordered(PARALLEL_DOWNLOADS);
        let mut done = 0;
        while fetched.try_next().await?.is_some() {
            done += 1;
            progress.at(done, tiles.len() as u64);
        }
        Ok(())
    }

    async fn fetch(&self, tile: Tile) -> Result<(), Failure> {
        let bytes = self.session.page(&format!("/tile/{}", tile.path())).await?;
        write(&self.path(tile), &bytes)
    }

    fn read(&self, tile: Tile) -> Result<Bytes, Failure> {
        let path = self.path(tile);
        let read = own_file::read(&path).map_err(|error| read_error(&path, &error))?;
        Ok(read.into())
    }

    fn hashes(&self, tile: Tile) -> Result<Vec<Hash>, Failure> {
        let bytes = self.read(tile)?;
        let hashes = bytes
            .as_chunks()
            .0
            .iter()
            .copied()
            .map(Hash)
            .collect::<Vec<_>>();
        match hashes.len() as u64 == tile.width && bytes.len() % Hash::LEN == 0 {
            true => Ok(hashes),
            false => Err(self.invalid_tile(tile, "has an unexpected length")),
        }
    }

    fn invalid_tile(&self, tile: Tile, what: &str) -> Failure {
        let (node, path) = (self.session.node(), tile.path());
        Failure::invalid_proof(format!("tile/{path} of {node} {what}; {MISMATCH}"))
    }

    /// Reports a fork: members signed two different logs. Keeps the second checkpoint beside the
    /// first.
    fn fork(&self, head: &TreeHead, note: &str) -> Failure {
        let other = self
            .folder
            .join(format!("{CHECKPOINT}.other-{}", head.size));
        if let Err(failure) = write(&other, note.as_bytes()) {
            return failure;
        }
        let fork = Failure::fork(format!(
            "{} shows a different log than the mirror, and members signed both. Keep the directory as evidence; \
             the other checkpoint is in {}",
            self.session.node(),
            other.display()
        ));
        fork.because(Cause::TwoLogs)
    }

    /// The root of the first `size` leaves, from the tiles of `head`.
    fn root_at(&self, head: &TreeHead, size: u64) -> Result<Hash, Failure> {
        let mut edge = Vec::new();
        for level in 0..TILE_HEIGHT {
            let shift = u32::from(TILE_HEIGHT) * u32::from(level);
            let (index, width) = ((size >> shift) / TILE_WIDTH, (size >> shift) % TILE_WIDTH);
            let mut hashes = match width {
                0 => Vec::new(),
                _ => self.hashes(Tile {
                    level: Some(level),
                    index,
                    width: ((head.size >> shift) - index * TILE_WIDTH).min(TILE_WIDTH),
                })?,
            };
            hashes.truncate(width as usize);
            edge.push(hashes);
        }
        Ok(tlog::root_of_edge(&edge))
    }

    /// Checks a tile against the one above it: the leaves against the lowest tile, and the root of
    /// a full tile against the next level.
    fn check(&self, head: &TreeHead, tile: Tile) -> Result<(), Failure> {
        let with = TreeId::LEDGER.hash();
        let (found, above, place) = match tile.level {
            None => {
                let bundle = self.read(tile)?;
                let leaves = tlog::unbundle(&bundle).unwrap_or_default();
                if leaves.len() as u64 != tile.width {
                    return Err(self.invalid_tile(tile, "has an unexpected number of leaves"));
                }
                let leaves: Vec<Hash> = leaves.into_iter().map(|leaf| with.leaf(leaf)).collect();
                let above = Tile {
                    level: Some(0),
                    ..tile
                };
                (leaves, above, 0)
            }
            // The last tile was already used to compute the root.
            Some(_) if tile.width < TILE_WIDTH => return Ok(()),
            Some(level) => {
                let index = tile.index / TILE_WIDTH;
                let count = head.size >> (u32::from(TILE_HEIGHT) * u32::from(level + 1));
                let above = Tile {
                    level: Some(level + 1),
                    index,
                    width: (count - index * TILE_WIDTH).min(TILE_WIDTH),
                };
                let root = with.root_of(&self.hashes(tile)?);
                (vec![root], above, (tile.index % TILE_WIDTH) as usize)
            }
        };
        let above = self.hashes(above)?;
        match above.get(place..place + found.len()) == Some(&found[..]) {
            true => Ok(()),
            false => Err(self.invalid_tile(tile, "does not match the tile above it")),
        }
    }
}

/// Syncs a file or folder to disk.
fn sync(folder: &Path) -> Result<(), Failure> {
    let synced = cairn_files::sync_disk(folder);
    synced.map_err(|error| write_error(folder, &error))
}

fn read_error(path: &Path, error: &std::io::Error) -> Failure {
    Failure::failed(format!("cannot read {}: {error}", path.display()))
}

fn write_error(path: &Path, error: &std::io::Error) -> Failure {
    Failure::failed(format!("cannot write {}: {error}", path.display()))
}

/// Writes a file atomically.
#[expect(
    clippy::disallowed_methods,
    reason = "the mirror's checkpoint is locked"
)]
fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let written = || {
        let folder = path.parent().unwrap_or(Path::new("."));
        fs::create_dir_all(folder)?;
        let options = atomic_file::Options {
            temporary: &path.with_extension("new"),
            mode: Mode::Default,
            owner_of: None,
            sync: false,
        };
        atomic_file::write(path, options, |file| file.write_all(bytes))
    };
    written().map_err(|error| write_error(path, &error))
}
