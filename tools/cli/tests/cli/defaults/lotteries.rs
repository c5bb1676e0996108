//! Lotteries.
