//! Tests that span several layers and need the fixtures of unit tests.

mod vectors;
