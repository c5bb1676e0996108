//! Results never replace a file that cannot be made again.
