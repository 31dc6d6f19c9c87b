"""Accounts and remarks that help to understand a verdict, and never change one."""
