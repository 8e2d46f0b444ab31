#!/bin/bash
# The catalogue that `vxc explain` has, docs/reference/events.md, vxc/error.h and the enum of Java say the same.
# `events.sh write` regenerates the tables of the page.
root=$(cd "$(dirname "$0")/../../.." && pwd)
export PATH=${VXC_BIN:-$root/build/release}:$PATH
vxc explain -o json | python3 -c "$(cat <<'END'
import json, os, pathlib, re, sys

root = pathlib.Path(sys.argv[1])
writes = sys.argv[2:] == ["write"]
rows = json.load(sys.stdin)
of = {topic: [row for row in rows if row["topic"] == topic] for topic in ("error", "event", "exit")}
bad = 0


def check(truth, what):
    global bad
    bad += not truth
    print("ok" if truth else "not ok", what)


def linked(text):  # 'docs/operators/recovery.md, "No primary"' → a link
    def link(match):
        page, heading = match.groups()
        return f"[{heading}]({os.path.relpath(page, 'docs/reference')}#{heading.lower().replace(' ', '-')})"

    return re.sub(r'(docs/[\w/-]+\.md), "([^"]+)"', link, text or "").replace("|", r"\|")


def table(heads, lines):
    yield "| " + " | ".join(heads) + " |"
    yield "|" + "---|" * len(heads)
    yield from ("| " + " | ".join(line) + " |" for line in lines)


def paired(row):
    return f"`{row['name']}`" + (f" … `{row['over']}`" if row["over"] else "")


def described(row):
    return linked(row["means"]) + (f" **Action:** {linked(row['remedy'])}" if row["remedy"] else "")


def grouped(rows, key, title, head, name):  # one table per value of the key, in the order of the rows
    for value in dict.fromkeys(row[key] for row in rows):
        yield f"\n### {title} `{value}`\n"
        yield from table((head, "meaning"), ((name(row), described(row)) for row in rows if row[key] == value))


LEVELS = ("error", "warn", "info", "debug")
tables = {
    "events": grouped(sorted(of["event"], key=lambda r: LEVELS.index(r["level"])), "level", "Level", "event", paired),
    "errors": table(("code", "name", "meaning", "action"),
                    ((str(r["number"]), f"`{r['name']}` {r['text']}", linked(r["means"]), linked(r["remedy"]))
                     for r in of["error"])),
    "statuses": grouped(of["exit"], "name", "Program", "status", lambda r: str(r["number"])),
}
page = root / "docs/reference/events.md"
text = page.read_text()
for name, lines in tables.items():
    mark = rf"(?s)(<!-- begin {name} -->\n).*?(<!-- end {name} -->)"
    check(re.search(mark, text), f"docs/reference/events.md has a place for {name}")
    made = "\n".join(lines) + "\n"
    text = re.sub(mark, lambda match: match[1] + made + match[2], text)
if writes:
    page.write_text(text)
check(page.read_text() == text, "docs/reference/events.md is current (else: tests/integration/install/events.sh write)")

numbers = {row["name"]: row["number"] for row in of["error"]}
header = (root / "include/vxc/error.h").read_text()
check({name: int(number) for name, number in re.findall(r"VXC_(E\w+) = (-\d+)", header)} == numbers,
      "vxc/error.h has the codes of the catalogue")
java = (root / "src/vertx/vxc-client/src/main/java/io/bop/vxc/VxcError.java").read_text()
check({(name, int(number), text) for name, number, text in re.findall(r'\b(E\w+)\((-\d+), "([^"]+)"\)', java)}
      == {(row["name"], row["number"], row["text"]) for row in of["error"]}, "VxcError.java has them, too")
names = {row["name"] for row in of["event"]}
check(len(names) == len(of["event"]), "no event has two rows")
check({row["over"] for row in of["event"] if row["over"]} <= names, "what ends an event is an event")
sys.exit(bad > 0)
END
)" "$root" "$@"
