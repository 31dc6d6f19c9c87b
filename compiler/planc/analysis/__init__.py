"""Semantic analysis, which turns the syntax trees of a project into models and diagnostics.

One `Analyzer` serves all plans of a command, so each file is analysed once. It resolves each
declaration on first use. Declarations can therefore appear in any order, and a cycle is reported
where it closes. Each error is reported once. The invalid expression gets the type `any`, which is
compatible with everything, and a syntax error suppresses the reports of undefined names in its
scope.

`extend` declares a new version of a cluster. A library's workload still refers to the older
version, which works because a run finds clusters by name.
"""

from planc.analysis.analyzer import Analyzer
from planc.analysis.loading.project_loader import Project

__all__ = ["Analyzer", "Project"]
