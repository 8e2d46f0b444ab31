"""published.json: the measurements in docs/reference/performance.md, each section with its commit and date."""
import json
from pathlib import Path
from typing import Any

PATH = Path(__file__).with_name("published.json")
Data = dict[str, dict[str, Any]]  # section name -> "commit", "date", and the rows of the section's summary


def load(path: Path = PATH) -> Data:
    return json.loads(path.read_text(encoding="utf-8"))


def save(data: Data, path: Path = PATH) -> None:
    """Writes one row per line, for readable diffs."""
    sections = [' "%s": {\n%s\n }' % (name, ",\n".join("  %s: %s" % (json.dumps(key), json.dumps(row))
                                                       for key, row in rows.items())) for name, rows in data.items()]
    path.write_text("{\n%s\n}\n" % ",\n".join(sections), encoding="utf-8")


def _rounded(value: Any) -> Any:
    if isinstance(value, float):
        return round(value) if abs(value) >= 1000 else round(value, 3)
    return value


def update(data: Data, section: Any, result: dict, peers: set[str]) -> bool:
    """Replaces a section's figures, unless the page omits the section or one of its peers was not measured."""
    if not hasattr(section, "summary") or not peers.issuperset(getattr(section, "PEERS", ())):
        return False
    rows = {name: {column: _rounded(value) for column, value in row.items()}
            for name, row in section.summary(result["raw"]).items()}
    data[section.NAME] = {"commit": result["commit"], "date": result["date"], **rows}
    return True
