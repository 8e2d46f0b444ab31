#!/usr/bin/env python3
"""javadoc.py JAR...: checks the types and links of the published Javadoc jars."""

import html
import posixpath
import re
import sys
import zipfile
from pathlib import Path
from urllib.parse import unquote, urlsplit


def supported_pages():
    rows = [line.split() for line in Path(__file__).with_name("types.txt").read_text().splitlines()]
    return {
        f"{row[1].replace('.', '/')}/{name}.html"
        for row in rows
        if row[:1] == ["supported"]
        for name in row[2:]
    }


def dangling_links(pages):
    anchors = {
        name: {"", *map(html.unescape, re.findall(r' id="([^"]*)"', text))}
        for name, text in pages.items()
    }
    anchors.get("constant-values.html", set()).add("io.bop")  # Javadoc 17 misnames its own anchor
    for name, text in pages.items():
        for link in re.findall(r'<a href="([^"]*)"', text):
            url = urlsplit(html.unescape(link))
            path = posixpath.join(posixpath.dirname(name), url.path) if url.path else name
            targets = anchors.get(posixpath.normpath(path), ())
            if not url.scheme and unquote(url.fragment) not in targets:
                yield f"{name} has a dangling link to {link}"


def problems(jars):
    supported = supported_pages()
    shown = set()
    for jar in jars:
        with zipfile.ZipFile(jar) as archive:
            pages = {n: archive.read(n).decode() for n in archive.namelist() if n.endswith(".html")}
        shown |= pages.keys()
        # A class literal is the value of an annotation, such as JUnit's ExtendWith.
        named = re.findall(r"io[./]bop[a-z\d./]*[./][A-Z]\w*\b(?![.]class)", " ".join([*pages, *pages.values()]))
        types = {name.replace(".", "/") + ".html" for name in named}
        yield from (f"{jar}: {name} is internal" for name in sorted(types - supported))
        yield from (f"{jar}: {problem}" for problem in dangling_links(pages))
        if "supported API" not in pages["index.html"]:
            yield f"{jar}: the overview is missing"
        manager = pages.get("io/bop/vxc/vertx/BopClusterManager.html")
        if manager and "ClusterManagerBase.html#election(" not in manager:
            yield f"{jar}: BopClusterManager does not link to its inherited methods"
    yield from (f"no jar has {name}" for name in sorted(supported - shown))


if __name__ == "__main__":
    sys.exit("\n".join(problems(sys.argv[1:])) or 0)
