//! Converts the rows of a roster to entries and back, and computes their root.
//!
//! Each row is hashed once, on all cores, before the first chunk is created. If a chunk has to be
//! created again, it contains the same rows and a new nonce. Submitting is in `in_order`.

use bytes::Bytes;
use cairn_audit::lottery::record::Record;
use cairn_client::failure::Failure;
use cairn_ledger::apps::lottery::roster::{self, Columns, MAX_CHUNK_ROWS, Row};
use cairn_ledger::data::log::TreeHash;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use rayon::prelude::*;

use super::cohort::Cohort;
use super::openings::Openings;

/// All rows in the record of a lottery, by serial, also those that corrections removed.
pub(crate) fn recorded(record: &Record) -> Result<Vec<Row>, Failure> {
    let tiers = record.lottery.rules()?.tiers.len();
    let mut rows = Vec::new();
    for chunk in record.chunks() {
        let columns =
            Columns::of(chunk, tiers).map_err(|error| Failure::invalid_proof(error.to_string()))?;
        rows.extend(columns.rows());
    }
    Ok(rows)
}

/// The rows to register.
pub(crate) struct Roster<'a> {
    cohort: &'a Cohort,
    tags: Vec<[u8; 32]>,
    commitments: Vec<[u8; 32]>,
    /// Roots of [`ROOTED_ROWS`] rows each; the last one may cover fewer.
    roots: Vec<Hash>,
}

/// Number of rows with a common root. A power of two, so that the root over these roots is the
/// roster's root.
const ROOTED_ROWS: usize = 1 << 12;

impl<'a> Roster<'a> {
    /// Creates the rows of `cohort`. `tags` and `openings` have one entry per row.
    pub(crate) fn new(cohort: &'a Cohort, tags: Vec<[u8; 32]>, openings: &Openings) -> Roster<'a> {
        let mut commitments = vec![[0; 32]; cohort.len()];
        let batches = commitments.par_chunks_mut(ROOTED_ROWS).enumerate();
        let roots = batches.map(|(batch, portion)| {
            let first = batch * ROOTED_ROWS;
            let hash = |(serial, commitment): (usize, &mut [u8; 32])| {
                let (salt, holder_key) = (&openings.salts[serial], openings.holder_key(serial));
                *commitment =
                    roster::commitment(salt, cohort.identity(serial).as_bytes(), holder_key).0;
                row(cohort.cell(serial), *commitment, tags[serial]).leaf_hash()
            };
            let leaves: Vec<Hash> = (first..).zip(portion).map(hash).collect();
            TreeHash::Blake3.root_of(&leaves)
        });
        let roots = roots.collect();
        Roster {
            cohort,
            tags,
            commitments,
            roots,
        }
    }

    /// Number of rows.
    pub(crate) fn len(&self) -> usize {
        self.cohort.len()
    }

    /// The root over the first `rows` rows.
    pub(crate) fn root(&self, rows: usize) -> Hash {
        let mut roots = self.roots[..rows / ROOTED_ROWS].to_vec();
        let leaf = |serial: usize| {
            let (commitment, tag) = (self.commitments[serial], self.tags[serial]);
            row(self.cohort.cell(serial), commitment, tag).leaf_hash()
        };
        let rest: Vec<Hash> = (rows - rows % ROOTED_ROWS..rows).map(leaf).collect();
        if !rest.is_empty() {
            roots.push(TreeHash::Blake3.root_of(&rest));
        }
        TreeHash::Blake3.root_of(&roots)
    }

    /// The body of the chunk that begins with row `first`, and its number of rows.
    pub(crate) fn chunk(&self, lottery_id: &Hash, first: usize) -> (Bytes, usize) {
        let rows = MAX_CHUNK_ROWS.min(self.len() - first);
        let serials = first..first + rows;
        let cells = serials.clone().map(|serial| self.cohort.cell(serial));
        let (tiers, weights) = cells.unzip();
        let mut chunk = v1::RosterChunk {
            lottery_id: lottery_id.to_bytes(),
            first_serial: first as u64,
            commitments: column(&self.commitments[serials.clone()]),
            tags: column(&self.tags[serials]),
            tiers,
            weights,
        };
        leave_out(&mut chunk.tiers, 0);
        leave_out(&mut chunk.weights, 1);
        (canonical::encode(&chunk), rows)
    }
}

fn row((tier, weight): (u32, u32), commitment: [u8; 32], tag: [u8; 32]) -> Row {
    Row {
        commitment,
        tag,
        tier,
        weight,
    }
}

fn column(hashes: &[[u8; 32]]) -> Bytes {
    Bytes::copy_from_slice(hashes.as_flattened())
}

/// Empties a column that contains only default values, as the format requires.
fn leave_out(column: &mut Vec<u32>, default: u32) {
    if column.iter().all(|value| *value == default) {
        column.clear();
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::apps::lottery::identity::IdentityRule;
    use cairn_lists::problems::Problems;

    use super::*;
    use crate::lottery::files::cohort::ColumnNames;
    use crate::lottery::testing::{key, rules, table};

    const ID: Hash = Hash([9; 32]);

    fn cohort(rows: usize, csv_line: impl Fn(usize) -> String) -> Cohort {
        let names = ColumnNames {
            identity: "id".to_owned(),
            tier: Some("tier".to_owned()),
            weight: Some("weight".to_owned()),
            ..Default::default()
        };
        let lines: String = (0..rows).map(csv_line).collect();
        let csv = format!("id,tier,weight\n{lines}");
        let rules = rules(IdentityRule::Text);
        let mut problems = Problems::default();
        let cohort = Cohort::read(&table(&csv), &names, &rules, &key(), &mut problems).unwrap();
        assert!(problems.is_empty());
        cohort
    }

    fn roster(cohort: &Cohort) -> Roster<'_> {
        let openings = Openings {
            salts: vec![[3; 32]; cohort.len()],
            holder_keys: Vec::new(),
        };
        let tags = cohort.inner_tags().to_vec();
        Roster::new(cohort, tags, &openings)
    }

    fn chunks(roster: &Roster<'_>) -> Vec<v1::RosterChunk> {
        let mut first = 0;
        let mut chunks = Vec::new();
        while first < roster.len() {
            let (body, rows) = roster.chunk(&ID, first);
            let chunk: v1::RosterChunk = canonical::decode(&body).unwrap();
            assert_eq!(chunk.first_serial, first as u64);
            assert_eq!(Columns::of(&chunk, 2).unwrap().len(), rows);
            chunks.push(chunk);
            first += rows;
        }
        chunks
    }

    #[test]
    fn chunks_follow_each_other_and_make_the_root() {
        let rows = 2 * MAX_CHUNK_ROWS + 5;
        let people = cohort(rows, |n| format!("{n},north,1\n"));
        let all = roster(&people);
        let made = chunks(&all);
        let sizes: Vec<usize> = made.iter().map(|c| c.commitments.len() / 32).collect();
        assert_eq!(sizes, [MAX_CHUNK_ROWS, MAX_CHUNK_ROWS, 5]);
        let leaves: Vec<Hash> = made
            .iter()
            .flat_map(|c| Columns::of(c, 2).unwrap().rows().collect::<Vec<_>>())
            .map(|row| row.leaf_hash())
            .collect();
        assert_eq!(all.root(rows), TreeHash::Blake3.root_of(&leaves));
        assert_eq!(all.root(7), TreeHash::Blake3.root_of(&leaves[..7]));
        // Creating a chunk again gives the same chunk.
        assert_eq!(all.root(4_096), TreeHash::Blake3.root_of(&leaves[..4_096]));
        let body = canonical::encode(&made[1]);
        assert_eq!(all.chunk(&ID, 4_096), (body, MAX_CHUNK_ROWS));
    }

    #[test]
    fn a_column_of_defaults_is_left_out() {
        let made = chunks(&roster(&cohort(3, |n| format!("{n},north,1\n"))));
        assert!(made[0].tiers.is_empty() && made[0].weights.is_empty());
        let made = chunks(&roster(&cohort(3, |n| format!("{n},south,{}\n", n + 1))));
        assert_eq!(made[0].tiers, [1, 1, 1]);
        assert_eq!(made[0].weights, [1, 2, 3]);
    }
}
