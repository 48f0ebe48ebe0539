"""Writes the program and the variables on standard input into a folder that only root can read."""

import json
import pathlib
import sys

folder, sent = pathlib.Path(sys.argv[1]), json.load(sys.stdin.buffer)
folder.mkdir(mode=0o700, exist_ok=True)
for name, text in sent["program"].items():
    (folder / name).write_text(text)
(folder / "variables.json").write_text(json.dumps(sent["variables"]))
