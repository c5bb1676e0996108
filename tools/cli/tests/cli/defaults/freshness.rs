//! A statement about the present needs a recent certificate.
