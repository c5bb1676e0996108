//! Only campaigns run these tests. On a slow machine they take ten minutes, which CI does not have.

mod bench;
mod chaos;
