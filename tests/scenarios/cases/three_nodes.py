"""The homelab that the manual's examples use."""

from pathlib import Path

from scenarios.cases.case_file import read_case

HOMELAB = read_case(Path(__file__).with_name("homelabs") / "three-nodes.yaml")
