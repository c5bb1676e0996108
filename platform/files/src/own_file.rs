//! Reads the exact bytes of files: those that only programs write, and documents that are hashed.
//!
//! A file that people make or save is read with [`text_file`](crate::text_file) instead. Clippy
//! forbids the functions of the standard library, so that each caller has to choose.

use std::fs::{self, File};
use std::io::Result;
use std::path::Path;

/// Reads all bytes of a file.
pub fn read(path: impl AsRef<Path>) -> Result<Vec<u8>> {
    fs::read(path)
}

/// Reads a file that a program wrote in UTF-8.
pub fn read_to_string(path: impl AsRef<Path>) -> Result<String> {
    fs::read_to_string(path)
}

/// Opens a file or a folder for reading.
pub fn open(path: impl AsRef<Path>) -> Result<File> {
    File::open(path)
}
