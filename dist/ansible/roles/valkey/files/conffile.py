"""Reads and edits the configuration file of a server or sentinel, and keeps the lines that it does not know."""

import grp
import os
import pwd
import re
import tempfile

MARK = "# Written by the Ansible role valkey. The service rewrites this file; the role changes only single lines."

WORD = re.compile(rb'"((?:\\.|[^"\\])*)"' rb"|'((?:\\'|[^'])*)'|(\S+)")
ESCAPE = re.compile(rb"\\(?:x([0-9a-fA-F]{2})|(.))")
CONTROLS = {b"n": b"\n", b"r": b"\r", b"t": b"\t", b"b": b"\b", b"a": b"\a"}


def split(line):
    """Returns the words of a line, without quotes and escapes."""
    def unescape(match):
        return bytes([int(match[1], 16)]) if match[1] else CONTROLS.get(match[2], match[2])

    words = (ESCAPE.sub(unescape, double) + single.replace(b"\\'", b"'") + bare
             for double, single, bare in WORD.findall(os.fsencode(line)))
    return [os.fsdecode(word) for word in words]


def quote(word):
    if re.fullmatch(r"[\w./:*-]+", word, re.ASCII):
        return word
    plain = re.compile(r"[ !#-\[\]-~]")
    return '"' + "".join(chr(b) if plain.match(chr(b)) else f"\\x{b:02x}" for b in os.fsencode(word)) + '"'


def as_text(value):
    """Undoes YAML, which makes booleans of yes and no."""
    if isinstance(value, bool):
        return "yes" if value else "no"
    if isinstance(value, list):
        return " ".join(map(as_text, value))
    return "" if value is None else str(value)


def environment(**variables):
    """Returns the text of an EnvironmentFile for systemd."""
    escaped = {name: re.sub(r'[\\"$`]', r"\\\g<0>", value) for name, value in variables.items()}
    return "".join(f'{name}="{value}"\n' for name, value in escaped.items())


def replace(path, text, owner, mode=0o640, group=None):
    """Writes a file whole or not at all."""
    user = pwd.getpwnam(owner)
    with tempfile.NamedTemporaryFile(dir=os.path.dirname(path), delete=False) as file:
        file.write(os.fsencode(text))
        os.fchown(file.fileno(), user.pw_uid, grp.getgrnam(group).gr_gid if group else user.pw_gid)
        os.fchmod(file.fileno(), mode)
        file.flush()
        os.fsync(file.fileno())
    os.replace(file.name, path)


class File:
    """A key is the words before a value: "maxmemory", or "sentinel failover-timeout mymaster"."""

    def __init__(self, path):
        self.path = path
        self.exists = os.path.exists(path)
        self.lines = [MARK]
        if self.exists:
            with open(path, "rb") as file:
                self.lines = os.fsdecode(file.read()).rstrip("\n").split("\n")

    def get(self, key):
        """Returns the words of the value that holds, or an empty list."""
        start = key.split()
        values = [words[len(start):] for words in map(split, self.lines) if words[:len(start)] == start]
        return values[-1] if values else []

    def set(self, key, *values):
        """Replaces the lines of a key by one for each value, which is a list of words."""
        start = key.split()
        self.lines = [line for line in self.lines if split(line)[:len(start)] != start]
        self.lines += [" ".join(map(quote, start + value)) for value in values]

    def directives(self):
        """Returns the values of all lines, by their first words."""
        found = {}
        for words in map(split, self.lines):
            if words and not words[0].startswith("#"):
                found.setdefault(words[0], []).append(words[1:])
        return found

    def rename_hosts(self, names):
        """Replaces addresses in the lines that say where the other nodes are."""
        for i, line in enumerate(self.lines):
            if line.startswith(("replicaof ", "sentinel monitor ", "sentinel known-")):
                self.lines[i] = " ".join(quote(names.get(word, word)) for word in split(line))

    def save(self):
        replace(self.path, "\n".join(self.lines) + "\n", "valkey")
