"""Runs the Python program in this directory inline, for machines where Pulumi's Python language host is unavailable."""

import runpy
import sys

from pulumi import automation

action, stack_name, project = sys.argv[1:]
stack = automation.select_stack(
    stack_name=stack_name,
    project_name=project,
    program=lambda: runpy.run_path("__main__.py"),
    opts=automation.LocalWorkspaceOptions(work_dir="."),
)
getattr(stack, action)(on_output=print)
