"""The explanations of terms, for the summary of a hunt."""

from planc_vocabulary.output_terms import explain_terms as explain_terms
