//! Tests that span the modules of lotteries. The tests of single rules are in `rules/tests`.

pub(crate) mod end_to_end;
mod vectors;
