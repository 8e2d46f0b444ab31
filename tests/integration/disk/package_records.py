"""package_records.py SEED COUNT: prints JSON lines that resemble a Debian package index.

As in that index, the median value has about 700 bytes and one in a hundred exceeds 1,700 bytes.
A few values span several LMDB pages. Keys are unique and need no escaping in JSON.
"""
import json
import random
import sys

WORDS = ["library", "development", "files", "(>= 2:1.0~rc1+dfsg)", "<team@example.org>", "|", "a/b", "100%s",
         '"quoted"', "it's", "back\\slash", "\\n", "\t", "\n", "\n .\n", "\r", "\x1b", "\x7f", "{}", "$HOME",
         "Ondřej", "أحمد", "日本語", "\u2028", "\ufffd", "\U0001f4e6"]
MEAN_WORD_BYTES = len(" ".join(WORDS).encode()) / len(WORDS)

rng = random.Random(int(sys.argv[1]))
for number in range(int(sys.argv[2])):
    stem = "".join(rng.choices("abcdefghijklmnopqrstuvwxyz+-.", k=rng.randrange(1, 20)))
    name = f"{rng.choice(('lib', 'python3-', 'golang-github-', 'g++-', 'x'))}{stem}{number:06d}"
    head = f"Package: {name}\nSHA256: {rng.randbytes(32).hex()}\nDescription: "
    size = rng.randrange(4000, 76000) if number % 1000 == 0 else 440 + rng.lognormvariate(5.5, 0.7)
    words = rng.choices(WORDS, k=int((size - len(head)) / MEAN_WORD_BYTES))
    print(json.dumps({"key": name, "value": head + " ".join(words)}))
