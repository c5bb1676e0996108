//! Copies the log to a folder that any web server can serve.
//!
//! A mirror is correct whichever node it came from. The checkpoint file is written last, so a mirror
//! is complete up to its checkpoint at any moment.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use bytes::Bytes;
use cairn_client::cause::Cause;
use cairn_client::failure::Failure;
use cairn_client::file::{self, Locked};
use cairn_client::progress::Progress;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::hash::Hash;
use cairn_ledger::log::TreeId;
use cairn_ledger::tlog::{self, TILE_HEIGHT, TILE_WIDTH, Tile, TreeHead};
use futures::{StreamExt as _, TryStreamExt as _, stream};

use super::checkpoint::published;

/// Number of parallel downloads: the number of calls that a node answers at once on one connection.
const PARALLEL_DOWNLOADS: usize = 4;
/// File name of the newest checkpoint.
const CHECKPOINT: &str = "checkpoint";

/// The state of a mirror after an update.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Mirrored {
    /// Number of leaves.
    pub tree_size: u64,
    /// The log's root.
    pub root: Hash,
    /// Number of files that were added.
    pub new_files: u64,
}

/// Updates the mirror in `folder`, or creates one. Waits for another program that updates it.
pub async fn mirror(
    session: &Session,
    folder: &Path,
    progress: &dyn Progress,
) -> Result<Mirrored, Failure> {
    let path = folder.join(CHECKPOINT);
    fs::create_dir_all(folder).map_err(|error| write_error(folder, &error))?;
    // Before the node is asked: after waiting, its answer could be older than the mirror.
    let _locked = lock(&path).await?;
    let (head, note) = published(session).await?;
    let mirror = Mirror { session, folder };
    let known = match fs::read_to_string(&path) {
        Ok(held) => match tlog::read_note(&session.chain.id, &held) {
            Some((known, _)) if known.size == head.size && known.root != head.root => {
                return Err(mirror.fork(&head, &note));
            }
            Some((known, _)) => known.size,
            None => {
                let folder = folder.display();
                return Err(Failure::Usage(format!(
                    "{folder} contains another log, or a damaged one; choose an empty folder"
                )));
            }
        },
        Err(error) if error.kind() == ErrorKind::NotFound => 0,
        Err(error) => {
            let path = path.display();
            return Err(Failure::Failed(format!("cannot read {path}: {error}")));
        }
    };
    if known > head.size {
        let (node, known, size) = (session.node(), count(known), count(head.size));
        return Err(Failure::Failed(format!(
            "the mirror has {known} leaves, but {node} published only {size}; ask another node"
        )));
    }
    let tiles: Vec<Tile> = Tile::new_since(known, head.size).collect();
    let mut fetched = stream::iter(&tiles)
        .map(|tile| mirror.fetch(*tile))
        .buffer_unordered(PARALLEL_DOWNLOADS);
    let mut done = 0;
    while fetched.try_next().await?.is_some() {
        done += 1;
        progress.at(done, tiles.len() as u64);
    }
    drop(fetched);
    mirror.leads_to_root(&head)?;
    for tile in &tiles {
        mirror.check(&head, *tile)?;
        if !mirror.extends_known(known, *tile)? {
            return Err(mirror.fork(&head, &note));
        }
    }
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

/// Waits on another thread, because the holder of the lock may be a task of this one.
async fn lock(checkpoint: &Path) -> Result<Locked, Failure> {
    let path = checkpoint.to_owned();
    let locked = tokio::task::spawn_blocking(move || file::lock(&path)).await;
    locked.map_err(|error| write_error(checkpoint, &error.into()))?
}

struct Mirror<'a> {
    session: &'a Session,
    folder: &'a Path,
}

impl Mirror<'_> {
    async fn fetch(&self, tile: Tile) -> Result<(), Failure> {
        let path = format!("tile/{}", tile.path());
        let bytes = self.session.page(&format!("/{path}")).await?;
        write(&self.folder.join(path), &bytes)
    }

    fn read(&self, tile: Tile) -> Result<Bytes, Failure> {
        let path = self.folder.join("tile").join(tile.path());
        let read = fs::read(&path).map_err(|error| {
            let path = path.display();
            Failure::Failed(format!(
                "cannot read {path}: {error}; start again with an empty folder"
            ))
        })?;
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
        Failure::InvalidProof(format!("tile/{path} of {node} {what}; ask another node"))
    }

    /// Checks that a tile which was partial at size `known` still begins with the same hashes.
    fn extends_known(&self, known: u64, tile: Tile) -> Result<bool, Failure> {
        let Some(level) = tile.level else {
            return Ok(true);
        };
        let count = known >> (u32::from(TILE_HEIGHT) * u32::from(level));
        let width = count.saturating_sub(tile.index * TILE_WIDTH);
        if width == 0 {
            return Ok(true);
        }
        let before = self.hashes(Tile { width, ..tile })?;
        Ok(self.hashes(tile)?.starts_with(&before))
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
        let fork = Failure::Fork(format!(
            "{} shows another log than the mirror, and members signed both. Keep the folder as \
             evidence; the other checkpoint is in {}",
            self.session.node(),
            other.display()
        ));
        fork.because(Cause::TwoLogs)
    }

    /// Checks that the last tiles of all levels give the signed root.
    fn leads_to_root(&self, head: &TreeHead) -> Result<(), Failure> {
        let mut edge = Vec::new();
        for level in 0..TILE_HEIGHT {
            let count = head.size >> (u32::from(TILE_HEIGHT) * u32::from(level));
            let (index, width) = (count / TILE_WIDTH, count % TILE_WIDTH);
            let last = Tile {
                level: Some(level),
                index,
                width,
            };
            edge.push(match width {
                0 => Vec::new(),
                _ => self.hashes(last)?,
            });
        }
        match tlog::root_of_edge(&edge) == head.root {
            true => Ok(()),
            false => Err(Failure::InvalidProof(format!(
                "the tiles of {} do not match the signed root; ask another node",
                self.session.node()
            ))),
        }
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
    let synced = cairn_platform::sync_disk(folder);
    synced.map_err(|error| write_error(folder, &error))
}

fn write_error(path: &Path, error: &std::io::Error) -> Failure {
    Failure::Failed(format!("cannot write {}: {error}", path.display()))
}

/// Writes a file atomically.
fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let written = || {
        let folder = path.parent().unwrap_or(Path::new("."));
        fs::create_dir_all(folder)?;
        let new = path.with_extension("new");
        fs::write(&new, bytes)?;
        fs::rename(&new, path)
    };
    written().map_err(|error| write_error(path, &error))
}
