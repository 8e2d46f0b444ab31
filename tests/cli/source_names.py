"""Prints names that the server's source and manual contain, for debug.bats.

    source_names.py files     the files and directories of a data directory
    source_names.py fields    the fields of events whose values are text
"""
import pathlib
import re
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]

FILE_PATTERNS = (
    r'vxc_identity_\w+\([^,()]+, "([\w./-]+)"',
    r'\b(?:openat|mkdirat|make_path|path_of)\([^,()]+, "(\w[\w./-]*)"',
    r'vxc_format\("%s/(\w[\w./-]*)"',
    r'#define \w+_(?:FILE|FOLDER|DIRECTORY) +"(\w[\w.-]*)"',
    r'\b(?:file_name|part)\[\] = "([\w.-]+)"',
)


def sources(*directories):
    for directory in directories:
        for path in sorted((ROOT / directory).rglob("*.[ch]")):
            yield path.read_text()


def files():
    paths = [path for text in sources("src/node", "src/cluster", "storage")
             for pattern in FILE_PATTERNS for path in re.findall(pattern, text)]
    manual = (ROOT / "docs/operators/operations.md").read_text()
    table = re.search(r"(?s)## Data directory\n\n(.*?)\n\n", manual)[1]
    for first_column in re.findall(r"(?m)^\|([^|]+)\|", table):
        paths += [re.sub("[A-Z]", "17", path) for path in re.findall(r"`(.+?)`", first_column)]
    return {name for path in paths for name in path.split("/") if name}


def fields():
    names = set()
    for text in sources("src", "tools/vxcd"):
        for arguments in re.findall(r"(?s)VXC_LOGGED_\w+,(.*?);\n", text):
            line = "".join(re.findall(r'"((?:[^"\\]|\\.)*)"', re.sub(r"PRI\w+", '"u "', arguments)))
            line = re.sub(r"%[.*\d]*s", "? ", line)
            names.update(re.findall(r'(\w+)=[\\?a-z]', line))
    return names


found = {"files": files, "fields": fields}[sys.argv[1]]()
assert len(found) > 20, "the patterns no longer match the source"
print("\n".join(sorted(found)))
