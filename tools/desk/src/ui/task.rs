//! A step that waits for this office, as the inbox lists it.

/// A step that this office can take now.
#[derive(Debug, Clone)]
pub struct Task {
    /// What to do.
    pub title: String,
    /// What it is about, such as the title of a lottery. May be empty.
    pub about: String,
    /// The page on which it is done.
    pub address: String,
}
