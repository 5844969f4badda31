//! Panes use words that a reader knows, and show error messages whole.
