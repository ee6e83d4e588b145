#!/usr/bin/env python3
"""Says which of Meson's tests each turn of CI runs under a sanitizer, and what it must build for them.

usage: tests/sanitizer_turns.py tests TURN
       tests/sanitizer_turns.py others BUILD_FOLDER TURN    the tests that the turn does not run whole
       tests/sanitizer_turns.py targets BUILD_FOLDER TEST..."""
import json
import pathlib
import sys

# A new test goes into the shortest turn that builds its programs already.
ASAN = {
    "asan-layers": """base clock crdt resolve election topology transport health find find_packed records records_packed
        replica replica_api replica_areas replica_cluster replica_detours replica_history replica_links replica_presence
        replica_primary replica_runtime replica_state recovery yjs""",
    "asan-trees": "replica_trees replica_trees_packed replica_undo replica_undo_packed",
    "asan-worlds": "sim sim_worlds sim_disks sim_links sim_areas sweep fuzz http server guest",
    "asan-cluster": """node node_primary node_archive node_drill node_topology node_identity node_conflicts node_network
        node_members node_bundle node_areas node_released node_released_packed node_together node_guarantees
        node_area_archive node_transports node_starts node_blocks node_large_store node_machines node_users
        node_budget node_disk node_supervision node_protection
        node_service node_system node_lines node_encryption node_lan node_devices node_attachments""",
    "asan-clients": """node_page node_page_records node_bounds node_watch node_commands node_http node_import
        node_answers node_access node_presence node_redis node_redis_clients node_redis_answers node_export node_text
        node_values node_tool_edits node_sql node_terminal node_editors node_embedded
        node_service_example command_list c python
        node_page_safety node_page_truth
        node_tree node_exhaustion node_loopback python_example examples tutorial""",
}
WITHOUT_ASAN = {
    "node_memory": "waits until memory is given back, and a sanitizer keeps what was freed",
    "transcript": "loads the library into a Python that lacks the sanitizer's runtime",
    "compiler_messages": "only compiles",
    **{f"node_{part}_comma": f"repeats node_{part}" for part in ("import", "values", "redis_answers")},
    "docs": "runs nothing of weft",
    "ci_turns": "runs nothing of weft",
    "promise": "runs nothing of weft",
}
# These leave a check out under ASan, mostly one of memory. So their turn does not replace their plain run.
PARTLY_UNDER_ASAN = """node_attachments node_bounds node_editors node_exhaustion node_large_store node_machines python
    recovery"""
TURNS = {
    **ASAN,
    "tsan": """base transport recovery server guest replica replica_api replica_areas replica_runtime node node_identity
        node_bounds node_watch""",
}


def introspect(build, what):
    return json.loads(pathlib.Path(build, f"meson-info/intro-{what}.json").read_text())


def others(build, turn):
    whole = set(ASAN.get(turn, "").split()) - set(PARTLY_UNDER_ASAN.split())
    return [test["name"] for test in introspect(build, "tests") if test["name"] not in whole]


def targets(build, names):
    needs = {test["name"]: test["depends"] for test in introspect(build, "tests")}
    if unknown := set(names) - set(needs):
        sys.exit(f"{build} has no test {', '.join(sorted(unknown))}; `meson test -C {build} --list` names its tests")
    files = {target["id"]: pathlib.Path(target["filename"][0]) for target in introspect(build, "targets")}
    return sorted({files[one].relative_to(pathlib.Path(build).resolve()) for name in names for one in needs[name]})


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["tests", turn] if turn in TURNS:
            print(*TURNS[turn].split())
        case ["others", folder, turn]:
            print(*others(folder, turn))
        case ["targets", folder, *tests]:
            print(*targets(folder, tests))
        case _:
            sys.exit(f"{__doc__}\nturns: {' '.join(TURNS)}")
