//! Orders, issues and other steps for health codes.
