//! A step that waits for this office, as the inbox lists it.

use maud::Markup;

/// A step that this office has to take.
#[derive(Debug, Clone)]
pub struct Task {
    /// What to do.
    pub title: String,
    /// What it is about, such as the title of a lottery. May be empty.
    pub about: String,
    /// The page on which it is done.
    pub address: String,
    /// When it has to be done, if it cannot be done yet.
    pub when: Option<Markup>,
}
