//! The shortest form of each command is safe: no wrong result, no loss and no leak without a flag that asks for it.

mod codes;
mod connections;
mod drafts;
mod files;
mod founding;
mod freshness;
mod gates;
mod lotteries;
mod registers;
