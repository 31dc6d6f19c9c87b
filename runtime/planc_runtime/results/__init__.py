"""Typed records of everything that a run writes, with their readers and writers.

| module | file |
| --- | --- |
| `summary`, `detection_power` | `summary.json` of a scenario |
| `events` | `events.jsonl` |
| `negative_control_record` | `controls.json` |
| `manifest` | `run.json` |
| `run_summary`, `trends` | `summary.json` of a plan and of a run |
| `quality_gate_results` | `gates.json` |
| `junit_xml_serializer` | `junit.xml` |
| `line_coverage` | `coverage.xml` |
| `scenario_coverage` | `coverage/lines.json` of a scenario |
| `progress_messages` | the progress lines of a pytest session |

`json_record.read_record` reads every JSON document, checks its version and converts an old one.
`verdict_rule` derives the verdict of a summary. This file imports nothing, so that a caller pays
only for the modules that it uses.
"""
