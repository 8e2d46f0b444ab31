#!/bin/bash
# Every relative link of our pages leads to a file that is there, and to a heading in it; and what a page says
# comes from a file is in that file.
python3 - "$(dirname "$0")/../../.." <<'END'
import pathlib, re, sys

root = pathlib.Path(sys.argv[1]).resolve()


def text(page):  # without examples
    return re.sub(r"(?ms)^ *```.*?^ *```", "", page.read_text())


def headings(page):
    return re.findall(r"(?m)^#+ (.+)", text(page))


def slug(head):
    return re.sub(r"[^\w\- ]", "", head.lower()).replace(" ", "-")


def anchors(page):
    return set(map(slug, headings(page)))


bad = []
FOLDERS = ("docs", "src", "storage", "tests/cluster", "tests/fixtures", "tests/sim")
pages = [root / "README.md", *(page for folder in FOLDERS for page in (root / folder).glob("**/*.md")
                               if "target" not in page.parts)]
for page in sorted(pages):
    for link in re.findall(r"\]\((?!\w+:)([^)\s]+)\)", text(page)):
        path, _, anchor = link.partition("#")
        target = page.parent / path if path else page
        if not target.exists() or anchor and anchor not in anchors(target):
            bad.append(f"{page.relative_to(root)}: {link}")
print("\n".join(["not ok all links lead somewhere", *bad]) if bad else "ok all links lead somewhere")

wrong = []
for page in sorted(pages):
    for path, quote in re.findall(r"(?s)From \[[^]]*\]\(([^)]+)\):\n+```\w+\n(.*?)```", page.read_text()):
        source = " ".join((page.parent / path).read_text().split())
        if " ".join(quote.split()) not in source:
            wrong.append(f"{page.relative_to(root)}: {path}: {quote.strip().splitlines()[0]}")
print("\n".join(["not ok all quotes are true", *wrong]) if wrong else "ok all quotes are true")

TERMS = ("authentication", "authorization", "leader election", "split brain", "rolling upgrade", "downgrade",
         "disaster recovery", "disk full", "corruption", "fsync", "out of memory", "TTL", "linearizable")
titles = [head.lower() for page in root.glob("docs/**/*.md") for head in headings(page)]
absent = [term for term in TERMS if not any(term.lower() in head for head in titles)]
print("\n".join(["not ok common search terms have a section", *absent]) if absent
      else "ok common search terms have a section")

SOURCES = (".c", ".h", ".def", ".yml", ".yaml", ".js", ".java", ".xml", ".sh", ".conf")
stale = []
for source in (path for folder in ("include", "src", "storage", "tools") for path in (root / folder).glob("**/*")
               if path.suffix in SOURCES and "target" not in path.parts):
    joined = re.sub(r'"\s*\n\s*"|(?<= )\s*\* ', "", re.sub(r"\n(?=\s*\* )", " ", source.read_text())).replace("\\", "")
    for page, head in re.findall(r'(docs/[\w/-]+\.md)(?:, "([A-Z][^"\n]*)")?', joined):
        if not (root / page).exists() or head and slug(head) not in anchors(root / page):
            stale.append(f"{source.relative_to(root)}: {page}: {head}")
print("\n".join(["not ok pages and sections named in the source exist", *stale]) if stale
      else "ok pages and sections named in the source exist")
sys.exit(bool(bad or wrong or absent or stale))
END
