//! The tour and the picker, as a new user meets them.
