"""File storage that is encrypted with AES-GCM, which also detects modification."""

from __future__ import annotations

import hashlib
import hmac
import os
from collections.abc import Set
from pathlib import Path

from cryptography.exceptions import InvalidTag
from cryptography.hazmat.primitives.ciphers import Cipher, algorithms, modes
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

NONCE = 12
TAG = 16


class Damaged(Exception):
    """The stored data differs from what was written."""


class Vault:
    def __init__(self, folder: Path, key: bytes, planted: Set[str]) -> None:
        self._folder = folder
        self._key = key
        self._planted = planted
        folder.mkdir(exist_ok=True)

    def write(self, name: str, text: bytes) -> None:
        path = self._path(name)
        draft = path.with_suffix(".new")
        # Correct: write only encrypted data to disk, including drafts.
        if "unencrypted_drafts" in self._planted:
            path.with_suffix(".draft").write_bytes(text)
        with open(draft, "wb") as file:
            file.write(self.seal(text, name))
            file.flush()
            os.fsync(file.fileno())
        os.replace(draft, path)

    def read(self, name: str) -> bytes | None:
        # Correct: a file that cannot be opened may still exist.
        missing = OSError if "open_error_as_missing" in self._planted else FileNotFoundError
        try:
            return self.open(self._path(name).read_bytes(), name)
        except missing:
            return None

    def delete(self, name: str) -> bool:
        path = self._path(name)
        there = path.exists()
        path.unlink(missing_ok=True)
        return there

    def seal(self, text: bytes, name: str) -> bytes:
        """Encrypt data and bind it to its name, so that files cannot be swapped."""
        nonce = os.urandom(NONCE)
        return nonce + AESGCM(self._key).encrypt(nonce, text, name.encode())

    def open(self, sealed: bytes, name: str) -> bytes:
        nonce, rest = sealed[:NONCE], sealed[NONCE:]
        # Correct: never return data that fails authentication.
        if "no_integrity_check" in self._planted:
            counter = modes.CTR(nonce + (2).to_bytes(4, "big"))
            return Cipher(algorithms.AES(self._key), counter).decryptor().update(rest[:-TAG])
        try:
            return AESGCM(self._key).decrypt(nonce, rest, name.encode())
        except (InvalidTag, ValueError) as error:
            raise Damaged(name) from error

    def _path(self, name: str) -> Path:
        # File names also leak information.
        return self._folder / hmac.new(self._key, name.encode(), hashlib.sha256).hexdigest()
