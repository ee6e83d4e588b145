#!/usr/bin/env python3
"""The rules about code that a program can hold: who may include whom, what needs the environment,
headers that stand alone, files that nothing builds, and size. Prints file:line: rule; exits 1 if any.

usage: tests/tidy.py [--no-compile | --turn=N] [root]

Compiling each header by itself takes minutes: with --turn=0 to 19 it is done for a twentieth of them."""
import concurrent.futures
import fnmatch
import hashlib
import os
import pathlib
import re
import subprocess
import sys

LINE_COLUMNS_MAX = 110
SCRIPT_COLUMNS_MAX = 120
FILE_LINES_MAX = 700

LINKS = ["transport/link.hpp", "transport/registry.hpp", "transport/message.hpp", "transport/limits.hpp",
         "transport/pieces/paced_line.hpp", "transport/pieces/packed_link.hpp", "transport/maker.hpp",
         "transport/streams.hpp", "transport/link_timeouts.hpp"]

# Who may include whom, by folder; an entry also allows what its own entries allow. A path names
# single headers. docs/internals/architecture.md draws the same.
LAYERS = {
    "base": [],
    "clock": ["base"],
    "crdt": ["clock"],
    "resolve": ["crdt"],
    "topology": ["clock"],
    "election": ["clock"],
    "transport": ["clock", "election/hard_state.hpp"],
    "replica": ["resolve", "crdt", "topology", "election", *LINKS],
    "recovery": ["replica"],
    "simulator": ["recovery", "transport"],
    "health": ["replica"],
    "json": ["replica"],
    "find": ["json", "recovery/memory_claim.hpp"],
    "server": ["find", "health", "recovery", "transport"],
    "node": ["server", "simulator"],
    "c_api": ["server", "include/weft/weft.h"],
    # The library's own builder of the real environment: a directory in, a running replica out.
    "recovery/durable_replica.cpp": ["recovery", "transport"],
    "recovery/opening.cpp": ["recovery", "transport"],
    "recovery/archive/restore.cpp": ["recovery", "transport"],
    "recovery/scratch_blocks.cpp": ["recovery", "transport"],
    # It connects to a service of its own.
    "recovery/stores/s3_connection.cpp": ["recovery", "transport/name_lookup.hpp", "transport/sockets.hpp",
                                   "transport/stream_url.hpp", "transport/tls_authorities.hpp"],
}
EVERYTHING = [*LAYERS, "include/weft", "tests", "bench", "examples"]
for folder in ("include/weft", "tests", "bench", "examples"):
    LAYERS[folder] = EVERYTHING

# The folders of replica/, lowest first; "." is the core itself. A folder includes only those before it.
ENGINE_FOLDERS = ["types", "state", "difference", "storage", "step", "history", "presence", "links", "cluster",
                  "primary", "afresh", ".", "runtime", "areas", "detours", "attachments", "devices", "resets",
                  "member", "structs", "api", "trees", "undo"]
# The exceptions: the headers of higher folders that a folder may include.
UPWARDS = {
    # An open area is a replica. The glance at a device's core says why members refuse it.
    "areas": ["api/replica", "api/replica_probe", "devices/device_refusal"],
    # A member shuts a device out by the call that an operator would use.
    "devices": ["api/replica"],
    # Handles take structs, whose members are written through handles.
    "structs": ["api/fields", "api/sequence_handles", "api/store_access"],
}

# The walls inside the engine: a part of the core includes only parts that stand before it in replica/parts.hpp.
# These headers stand behind all parts.
PARTS_FILE = "replica/parts.hpp"
ABOVE_THE_PARTS = ["replica/parts.hpp", "replica/status_report.hpp", "replica/core.hpp"]
# Parts whose header is not TYPE.hpp, in any folder of replica/.
PART_HEADERS = {"replica_options": "replica/types/options.hpp", "random_generator": "base/random.hpp",
                "member_formats": "replica/step/formats.hpp",
                "std::unique_ptr<device_sessions>": "replica/links/device_sessions.hpp"}

# A class with more members than this owns more than one thing.
ENGINE = ["replica", "election"]
MEMBERS_MAX = 30
MORE_MEMBERS = {
    "replica_options": "what applications choose: its fields are released, and it decides nothing",
    "replica_status": "a report that applications read: its fields are released, and it decides nothing",
}

# Outside replica/, only these files reach a running core. Jobs use engine_port, and node/ the public API.
CORE_USERS = {
    "recovery/open_replica.cpp": "starts the core, and gives it its driver",
    "recovery/rejoin.cpp": "writes the changes of a removed member again, beside the mender",
    "simulator/planned_world.cpp": "writes a list of a thousand members in one change",
    "simulator/planned_world.hpp": "the same",
}
# These include the engine's headers to build a core or a driver, and call none that runs.
CORE_BUILDERS = ["recovery/open_area.cpp", "recovery/replay.hpp"]
CORE_HEADERS = ["replica/core.hpp", "replica/parts.hpp", "replica/runtime/driver.hpp"]
PORT_HEADER = "replica/member/engine_port.hpp"
CORE_REACH = re.compile(r"\b(with_core|with_core_behind|with_open_core|unlocked_core)\b|\bdriver_of\(|\bcore ?&")

# Both calls unpack all keys of a state. They are for released programs, and for tests.
WHOLE_STATE = re.compile(r"(\.|->)(root|whole)\(\)|&keyspace::(root|whole)\b")
WHOLE_STATE_USERS = {"replica/state/paging/cold_keys.cpp": "checks its invariants on an unpacked copy"}

# Foreign headers and the files that may name them. tests/, bench/ and examples/ may name any.
FOREIGN = [
    (r"boost/(asio|beast)", ["transport/*.cpp", "transport/name_lookup.hpp", "transport/sockets.hpp",
                             "transport/*stream*.hpp", "node/*.cpp", "server/*.cpp", "server/http/*.hpp",
                             "recovery/stores/s3_connection.cpp", "include/weft/asio.hpp"]),
    (r"boost/version", ["server/http/reader.hpp", "include/weft/asio.hpp"]),
    (r"boost/url", ["transport/*.cpp", "node/*.cpp", "server/*.cpp", "recovery/stores/s3_*.cpp"]),
    (r"boost/(json|system)", ["transport/*.cpp", "transport/beast_stream.hpp", "json/*", "server/*", "node/*",
                              "c_api/*"]),
    (r"boost/unordered", ["server/import/record_key.hpp"]),
    (r"boost/crc", ["base/frame.cpp"]),
    (r"capnp/|kj/|.*\.capnp\.", ["transport/wire.cpp", "transport/wire_writer.cpp", "transport/run_parts.cpp",
                                 "transport/kj_clang.hpp"]),
    (r"(lz4|zstd|zlib)", ["base/compress.cpp", "server/gzip_text.cpp", "server/import/text_source.cpp",
                          "transport/pieces/packed_link.cpp"]),
    (r"xxhash", ["replica/*.cpp", "crdt/*.cpp", "recovery/*.cpp", "resolve/*.cpp",
                 "topology/*.cpp", "transport/pieces/piece_frame.cpp", "base/system/linux/filesystem_id.cpp"]),
    (r"openssl/", ["recovery/stores/s3_signature.cpp", "recovery/stores/encrypted_object.cpp", "transport/tls_*.cpp",
                   "recovery/keys.cpp", "recovery/disk/encrypted_file.cpp", "base/sha256.cpp", "base/base64.cpp",
                   "server/access_token_text.cpp", "node/redis_import/redis_link.cpp",
                   "recovery/durable_replica.cpp"]),
    (r"fmt/", ["*.cpp"]),
    (r"expat", ["recovery/stores/s3_document.cpp"]),
    (r"utf8proc", ["base/whole_characters.cpp", "find/folding.cpp", "find/sqlite/functions.cpp",
                   "base/system/windows/program.cpp"]),
    (r"iconv", ["server/import/text_decoder.cpp"]),
    (r"sqlite3", ["find/sqlite/*.cpp"]),
    (r"editline/", ["node/prompt.cpp"]),
    (r"tl/expected", ["base/result.hpp"]),
    (r"CLI/", ["node/*.cpp"]),
    (r"toml\+\+/", ["server/config/toml_reader.hpp"]),
    (r"[a-z]mmintrin", ["base/frame.cpp"]),
    # What is left with a .h is the system's.
    (r".*\.h$", ["base/system/*/*", "node/linux/*"]),
]
STANDARD = r"[a-z_0-9]+$"

# What only the real environment does: all below it must replay from a seed.
REPLAYABLE = ["base", "clock", "crdt", "election", "resolve", "topology", "replica"]
THE_ENVIRONMENT = ("base/system/", "clock/system_time.cpp",
                   "crdt/value_types.hpp")  # which only names the clock's type
TIME_AND_CHANCE = re.compile(
    r"\b(system_clock|steady_clock|high_resolution_clock|random_device|mt19937(_64)?|"
    r"default_random_engine|\w+_distribution|random_shuffle|sleep_for|sleep_until|nanosleep|usleep|"
    r"clock_gettime|gettimeofday|getrandom|read_clock_ns|draw_entropy)\b|"
    r"(?<![\w.>])(s?rand|sleep|time)\s*\(|std::shuffle\b"
)

# Other code reaches the system only through the headers of base/system/.
NOT_PORTABLE = [
    (r"\b(_WIN32|_WIN64|__MINGW\w+|__APPLE__|__linux__|__unix__|__GLIBC__)\b", "put what differs into base/system/"),
    (r"\b(getenv|fopen)\(", "Windows does not take UTF-8 there: see base/system/"),
    (r"(filesystem::(?!path\b)\w+|fstream( \w+)?)\((?!\s*(native_path\(|std::filesystem::))", "give it native_path()"),
]
WITH_SYSTEM_CALLS = ("base/system/", "node/linux/", "tests/", "bench/", "examples/")

# What a library must not do in somebody's program. The last of each row is a name that makes it right in a file.
NOT_AS_A_GUEST = [
    (r"(?m)(?<!^)(?<!]] )\bstd::(j?thread|async)( \w+)?[({]\s*[^\s)}]", "use start_thread", None),
    (r"\b(thread_pool)( \w+)?[({]", "start it in with_signals_blocked", "with_signals_blocked"),
    (r"(?<!fmt::)\b(strto(d|f|ld)|sto(d|f|ld)|atof|v?sn?printf)\b", "it follows the locale: use fmt or <charconv>",
     "c_locale"),
]
NOT_INSTALLED = [(r"\b(throw|try)\b", "programs without exceptions include this header", None)]
WITH_OWN_PROCESS = ("node/", "tests/", "bench/", "examples/")

# The only files that ask for what Linux alone has.
LINUX_FILES = ("base/system/linux/", "node/linux/")
LINUX = re.compile(
    r"\b(O_PATH|O_TMPFILE|TIOCOUTQ|AT_EMPTY_PATH|statx|renameat2|prctl|signalfd|eventfd|timerfd_\w+|epoll_\w+|"
    r"inotify_\w+|fstatfs|statfs|sendfile|copy_file_range|getrandom|gettid|malloc_trim|sync_file_range)\s*[(|,;)]"
    r"|<(linux|sys/(prctl|signalfd|eventfd|timerfd|epoll|inotify|vfs|random|syscall))\b|\"/proc/"
)

BANNED_NAMES = {"util", "utils", "common", "manager", "impl", "misc", "helper", "helpers"}
BANNED_MARKS = re.compile(r"\b(TO" r"DO|FIX" r"ME|X" r"XX|HA" r"CK)\b")
SKIPPED_FOLDERS = {"build", ".git", ".cache", "subprojects", "__pycache__", "data", "golden", "debian"}
CODE = (".cpp", ".hpp", ".capnp", "weft.h")
TEXT = (*CODE, ".cc", ".py", ".build", ".sh")


class Tree:
    """The files under `root`, by path relative to it, and what was found wrong with them."""

    def __init__(self, root):
        self.root = pathlib.Path(root).resolve()
        self.found = []
        self.text = {}
        for folder, folders, files in os.walk(self.root):
            folders[:] = sorted(f for f in folders if f not in SKIPPED_FOLDERS)
            for name in sorted(files):
                path = pathlib.Path(folder, name)
                if name.endswith(TEXT) or name in ("dev", "run"):
                    self.text[path.relative_to(self.root).as_posix()] = path.read_text(errors="replace")

    def report(self, path, line, rule):
        self.found.append((path, line, rule))

    def named(self, *endings):
        return [path for path in self.text if path.endswith(endings)]

    def lines(self, path):
        return enumerate(self.text[path].split("\n"), 1)

    def includes(self, path):
        for number, line in self.lines(path):
            match = re.match(r'\s*#\s*include\s*(["<])([^">]+)[">]', line)
            if match:
                yield number, match.group(1) == '"', match.group(2)


def folder_of(path):
    return "include/weft" if path.startswith("include/weft/") else path.split("/")[0]


def allowed_by(folder):
    seen, todo = set(), [folder]
    while todo:
        entry = todo.pop()
        if entry not in seen:
            seen.add(entry)
            todo += LAYERS.get(entry, [])
    return seen


def check_layers(tree):
    for path in tree.named(".cpp", ".hpp"):
        allowed = allowed_by(path if path in LAYERS else folder_of(path))
        for number, quoted, name in tree.includes(path):
            if not quoted:
                check_foreign(tree, path, number, name)
            elif ".capnp." in name:  # generated
                check_foreign(tree, path, number, name)
            elif name not in tree.text:
                tree.report(path, number, f'"{name}" is not a path in the repository')
            elif not {folder_of(name), name} & allowed:
                tree.report(path, number, f"{folder_of(path)} may not include {name}")


def check_engine_folders(tree):
    def inner(path):
        return path.split("/")[1] if path.count("/") > 1 else "."

    for path in tree.named(".cpp", ".hpp"):
        if folder_of(path) != "replica":
            continue
        own = inner(path)
        if own not in ENGINE_FOLDERS:
            tree.report(path, 1, f"give replica/{own} its place in ENGINE_FOLDERS")
            continue
        higher = ENGINE_FOLDERS[ENGINE_FOLDERS.index(own) + 1:]
        excepted = [f"replica/{name}.hpp" for name in UPWARDS.get(own, [])]
        for number, _, name in tree.includes(path):
            if folder_of(name) == "replica" and inner(name) in higher and name not in excepted:
                tree.report(path, number, f"{name} is in a higher folder: see ENGINE_FOLDERS")


def check_foreign(tree, path, number, name):
    if folder_of(path) in ("tests", "bench", "examples") or re.match(STANDARD, name):
        return
    if name.startswith("weft/"):
        tree.report(path, number, f'<{name}> is for callers; inside, "{name[5:]}"')
        return
    for pattern, places in FOREIGN:
        if re.match(pattern, name):
            if not any(fnmatch.fnmatch(path, place) for place in places):
                tree.report(path, number, f"<{name}> is allowed only in {', '.join(places)}")
            return
    tree.report(path, number, f"<{name}> is not a library that weft uses")


def without_comments_and_strings(text):
    """Blanks them out, so that line numbers stay."""
    pattern = r'//[^\n]*|/\*.*?\*/|R"(\w*)\(.*?\)\1"|"(?:\\.|[^"\\\n])*"'
    return re.sub(pattern, lambda m: re.sub(r"[^\n]", " ", m.group(0)), text, flags=re.S)


def unwrapped(text):
    """Blanks out the wrapping of `struct { ... } name;`, so that its fields count as those of the class around it."""
    for head in reversed(list(re.finditer(r"\bstruct(?: \w+)? \{", text))):
        depth, end = 1, head.end()
        while depth > 0 and end < len(text):
            depth += {"{": 1, "}": -1}.get(text[end], 0)
            end += 1
        if member := re.match(r" *\w+(\{\})?;", text[end:]):
            text = (text[:head.start()] + " " * len(head.group(0)) + text[head.end():end - 1] +
                    " " * (member.end() + 1) + text[end + member.end():])
    return text


def classes(text):
    """The name and line of each class or struct, and the declarations of its data members."""
    text = unwrapped(re.sub(r"WEFT_\w+(\([^()]*\))? ?", "", without_comments_and_strings(text)))
    for head in re.finditer(r"^[ \t]*(?:class|struct) (\w+)[^;{()]*\{", text, re.M):
        depth, flat = 1, ""
        for letter in text[head.end():]:
            depth += {"{": 1, "}": -1}.get(letter, 0)
            if depth == 0:
                break
            if depth == 1:
                flat += letter  # of what is nested, only the closing brace stays
        members = []
        for one in re.sub(r"\)[\s\w]*\}", ");", flat).split(";"):
            one = plain = re.sub(r"\b(public|protected|private):", "", one).strip()
            while re.search(r"<[^<>]*>", plain):
                plain = re.sub(r"<[^<>]*>", "", plain)
            no_data = re.match(r"$|using |friend |static |(struct|class|enum)[\w :]*\}?$", plain)
            if not no_data and "(" not in plain.split("=")[0] and "operator" not in plain:
                members.append(one)
        yield head.group(1), text.count("\n", 0, head.start()) + 1, members


def check_members(tree):
    for path in tree.named(".cpp", ".hpp"):
        for name, line, members in classes(tree.text[path]) if folder_of(path) in ENGINE else []:
            if len(members) > MEMBERS_MAX and name not in MORE_MEMBERS:
                tree.report(path, line, f"{name} has {len(members)} members, limit {MEMBERS_MAX}: it owns two things")


def check_parts(tree):
    """What a part reaches through other headers counts, too."""
    types = [one.split()[0].removeprefix("weft::") for _, _, members in classes(tree.text.get(PARTS_FILE, ""))
             for one in members]
    headers = {pathlib.PurePosixPath(path).stem: path for path in tree.named(".hpp") if folder_of(path) == "replica"}
    order = [PART_HEADERS.get(name) or headers.get(name, f"replica/{name}.hpp") for name in types]
    for header in set(order) - tree.text.keys():
        tree.report(PARTS_FILE, 1, f"no part {header}: name its header in PART_HEADERS")
    order += ABOVE_THE_PARTS
    for place, header in enumerate(order):
        for path in {header, header.replace(".hpp", ".cpp")} & tree.text.keys():
            for number, quoted, name in tree.includes(path):
                if quoted and closure(tree, name) & set(order[place + 1:]):
                    tree.report(path, number, f"{name} reaches a part that stands behind this one in {PARTS_FILE}")


def check_environment(tree):
    for path in tree.named(".cpp", ".hpp"):
        if folder_of(path) not in REPLAYABLE or path.startswith(THE_ENVIRONMENT):
            continue
        for number, line in enumerate(without_comments_and_strings(tree.text[path]).split("\n"), 1):
            match = TIME_AND_CHANCE.search(line)
            if match:
                tree.report(path, number, f"{match.group(0).strip('( ')} bypasses the environment of base/env.hpp")


def check_core_reach(tree: Tree) -> None:
    for path in tree.named(".cpp", ".hpp"):
        if folder_of(path) in ("replica", "tests", "bench") or path in CORE_USERS:
            continue
        for number, line in enumerate(without_comments_and_strings(tree.text[path]).split("\n"), 1):
            match = CORE_REACH.search(line)
            if match:
                tree.report(path, number, f"{match.group(0).lstrip('.->')} reaches the core: see CORE_USERS")
        for number, _, name in tree.includes(path):
            if name in CORE_HEADERS and path not in CORE_BUILDERS:
                tree.report(path, number, f"{name} is the engine's own: see CORE_USERS")
            elif name == PORT_HEADER and folder_of(path) in ("node", "examples"):
                tree.report(path, number, f"{name} is not for applications")


def check_whole_state(tree: Tree) -> None:
    for path in tree.named(".cpp", ".hpp"):
        if folder_of(path) == "tests" or path in WHOLE_STATE_USERS:
            continue
        for number, line in enumerate(without_comments_and_strings(tree.text[path]).split("\n"), 1):
            if WHOLE_STATE.search(line):
                tree.report(path, number, "this unpacks the whole state: use root_of or key_cursor")


def check_linux(tree):
    for path in tree.named(".cpp", ".hpp"):
        if path.split("/")[0] in ("tests", "bench", "examples") or path.startswith(LINUX_FILES):
            continue
        for number, line in tree.lines(path):
            match = LINUX.search(line.split("//")[0])
            if match:
                tree.report(path, number, f"only Linux has {match.group(0).strip('<(|,;) ')}: see LINUX_FILES")


def check_portable(tree: Tree) -> None:
    for path in tree.named(".cpp", ".hpp"):
        if path.startswith(WITH_SYSTEM_CALLS):
            continue
        code = without_comments_and_strings(tree.text[path])
        for pattern, remedy in NOT_PORTABLE:
            for match in re.finditer(pattern, code):
                tree.report(path, code.count("\n", 0, match.start()) + 1, f"{match.group(0).rstrip('(')}: {remedy}")
        for number, _, name in tree.includes(path):
            if fnmatch.fnmatch(name, "base/system/*/*"):
                tree.report(path, number, f"{name} is for one system only")


def check_guest(tree: Tree) -> None:
    installed = set().union(*(closure(tree, path) for path in tree.named(".hpp") if path.startswith("include/weft/")))
    for path in tree.named(".cpp", ".hpp"):
        if path.startswith(WITH_OWN_PROCESS):
            continue
        code = without_comments_and_strings(tree.text[path])
        for pattern, remedy, excuse in NOT_AS_A_GUEST + (NOT_INSTALLED if path in installed else []):
            for match in re.finditer(pattern, code) if not (excuse and excuse in code) else []:
                tree.report(path, code.count("\n", 0, match.start()) + 1, f"{match.group(1)}: {remedy}")


def check_names(tree):
    for path in tree.text:
        stem = pathlib.PurePosixPath(path).stem
        for word in re.split(r"[_\-.]", stem):
            if word in BANNED_NAMES:
                tree.report(path, 1, f"a file named '{word}': name it after the main thing in it")


def check_size(tree):
    for path in tree.named(*TEXT):
        lines = tree.text[path].count("\n")
        if lines > FILE_LINES_MAX and path.endswith(CODE):
            tree.report(path, lines, f"{lines} lines, limit {FILE_LINES_MAX}: it holds two things")
        for number, line in tree.lines(path):
            limit = LINE_COLUMNS_MAX if path.endswith(CODE) else SCRIPT_COLUMNS_MAX
            if len(line) > limit:
                tree.report(path, number, f"{len(line)} columns, limit {limit}")


def check_marks(tree):
    for path in tree.text:
        for number, line in tree.lines(path):
            match = BANNED_MARKS.search(line)
            if match:
                tree.report(path, number, f"'{match.group(0)}': do it, or open an issue")


def check_dead_files(tree):
    """Every source is in one unit, or else named in a meson.build of its folder or above; every header is included."""
    builds = {str(pathlib.PurePosixPath(p).parent): tree.text[p] for p in tree.named("meson.build")}
    unit_of = {}
    for unit in tree.named(".cc"):
        for number, quoted, name in tree.includes(unit):
            if quoted and name not in tree.text:
                tree.report(unit, number, f'"{name}" is not a path in the repository')
            elif name.endswith(".cpp") and name in unit_of:
                tree.report(unit, number, f"{name} is in {unit_of[name]} already")
            unit_of.setdefault(name, unit)
    for path in tree.named(".cpp"):
        if path in unit_of or path.startswith(("tests/install/", "tests/redis/", "tests/memory_order/")):
            continue  # scripts build the programs in these folders
        pure = pathlib.PurePosixPath(path)
        for parent in pure.parents:
            relative = pure.relative_to(parent)
            names = (f"'{relative}'", f"'{relative.with_suffix('')}'")
            if any(name in builds.get(str(parent), "") for name in names):
                break
        else:
            tree.report(path, 1, "no meson.build names it, and no unit: add it to a file of units/")
    included = {name for path in tree.named(".cpp", ".hpp") for _, _, name in tree.includes(path)}
    for path in tree.named(".hpp"):
        if path.startswith("tests/install/"):
            continue
        if path not in included and path.removeprefix("include/") not in included:
            tree.report(path, 1, "nothing includes it")


def closure(tree, path, seen=None):
    seen = set() if seen is None else seen
    if path in tree.text and path not in seen:
        seen.add(path)
        for _, quoted, name in tree.includes(path):
            if quoted:
                closure(tree, name, seen)
    return seen


def check_headers_alone(tree, which=slice(None)):
    """Compiles each header by itself; what compiled before, unchanged, is not compiled again."""
    compiler = os.environ.get("CXX", "g++").split() + ["-std=c++23", "-fsyntax-only", "-Wall", "-Wextra"]
    compiler += ["-I.", "-Iinclude", "-x", "c++", "-"]
    cache = tree.root / "build" / "tidy"
    cache.mkdir(parents=True, exist_ok=True)

    def compile_one(path):
        parts = [" ".join(compiler)] + [f"{p}\0{tree.text[p]}" for p in sorted(closure(tree, path))]
        mark = cache / hashlib.sha256("\0".join(parts).encode()).hexdigest()
        if mark.exists():
            return None
        source = f'#include "{path.removeprefix("include/")}"\n'
        ran = subprocess.run(compiler, input=source, text=True, capture_output=True, cwd=tree.root)
        if ran.returncode == 0:
            mark.touch()
            return None
        failure = re.search(r"[^\n]*error[^\n]*|$", ran.stderr).group(0)
        # Who only runs the tests need not have the library of the benchmarks.
        return None if "benchmark/benchmark.h: No such file" in failure else failure

    headers = [path for path in tree.named(".hpp") if "/windows/" not in path][which]
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as pool:
        for path, failure in zip(headers, pool.map(compile_one, headers)):
            if failure is not None:
                tree.report(path, 1, f"does not compile by itself: {failure}")


def check_planted(tree):
    """Every deliberate bug of the simulator still fits the sources."""
    path = "tests/sim/planted/bugs.py"
    table = {}
    exec(compile(tree.text.get(path, ""), path, "exec"), table)
    for name, where, text, _ in (bug for kind in table if kind.endswith("BUGS") for bug in table[kind]):
        count = tree.text.get(where, "").count(text)
        if count != 1:
            tree.report(path, 1, f"bug {name}: its text stands {count} times in {where}")


def check_versions(tree):
    """The header's macros, Meson and the Debian package state one version."""
    header = "include/weft/version.hpp"
    if header not in tree.text:
        return
    numbers = dict(re.findall(r"#define WEFT_VERSION_(MAJOR|MINOR|PATCH) (\d+)", tree.text[header]))
    version = ".".join(numbers.get(part, "?") for part in ("MAJOR", "MINOR", "PATCH"))
    for path, stated in [("meson.build", r"^  version: '([\d.]+)"), ("debian/changelog", r"^weft \(([\d.]+)")]:
        file = tree.root / path
        found = re.search(stated, file.read_text() if file.exists() else "", re.M)
        if not found or found.group(1) != version:
            tree.report(path, 1, f"its version is {found.group(1) if found else 'missing'}, that of {header} {version}")


CHECKS = [check_layers, check_parts, check_members, check_environment, check_linux, check_names, check_size,
          check_marks, check_dead_files, check_planted, check_versions, check_core_reach, check_engine_folders,
          check_whole_state, check_portable, check_guest]


def main(arguments):
    compiling = "--no-compile" not in arguments
    turns = [int(a.removeprefix("--turn=")) for a in arguments if a.startswith("--turn=")]
    roots = [a for a in arguments if not a.startswith("--")]
    tree = Tree(roots[0] if roots else pathlib.Path(__file__).parent.parent)
    for check in CHECKS:
        check(tree)
    if compiling:
        check_headers_alone(tree, slice(turns[0], None, 20) if turns else slice(None))
    for path, line, rule in sorted(set(tree.found)):
        print(f"{path}:{line}: {rule}")
    print(f"tidy: {len(tree.text)} files, {len(tree.found)} problems")
    return 1 if tree.found else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
