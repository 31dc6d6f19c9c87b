"""Semantic analysis, which turns the syntax trees of a project into models and diagnostics."""

from planc.analysis.analyzer import Analyzer
from planc.analysis.project_loader import Project

__all__ = ["Analyzer", "Project"]
