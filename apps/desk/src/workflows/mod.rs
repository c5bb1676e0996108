//! What the desk does and stores for an office, without a browser: nothing here reads a form or renders HTML.
//!
//! - `drafts`: the decisions of an office about a draft.
//! - `codes`: the tasks of an authority, and the watch over its health codes.
//! - `lottery`: the steps and jobs of a lottery. `lottery_files` has what the office keeps about a lottery.

pub mod codes;
pub mod drafts;
pub mod lottery;
pub mod lottery_files;
