//! Tests of the narration.
