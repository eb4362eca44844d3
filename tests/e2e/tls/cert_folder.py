"""Provides a scratch folder in which gavel and openssl run."""
import json
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from support.run import Run

NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc'


class CertFolder:
    def __init__(self, run: Run) -> None:
        self.gavel = run.programs / 'gavel'
        self.scratch = tempfile.TemporaryDirectory()
        self.folder = Path(self.scratch.name)

    def __enter__(self) -> 'CertFolder':
        return self

    def __exit__(self, *_: object) -> None:
        self.scratch.cleanup()

    def call(self, *words: str, fed: str = '') -> subprocess.CompletedProcess[str]:
        return subprocess.run([self.gavel, 'cert', *words], cwd=self.folder, input=fed, text=True,
                              capture_output=True, timeout=60, umask=0)

    def cert(self, line: str) -> Any:
        ran = self.call(*line.split(), '-o', 'json')
        assert ran.returncode == 0, ran.stderr
        return json.loads(ran.stdout)

    def expect_refusal(self, line: str, words: str, code: int = 125) -> None:
        before = self.files()
        ran = self.call(*line.split())
        assert (ran.returncode, ran.stdout) == (code, '') and words in ran.stderr, (line, ran)
        assert self.files() == before, f'{line} changed files'

    def openssl(self, line: str, *more: str) -> str:
        ran = subprocess.run(['openssl', *line.split(), *more], cwd=self.folder, text=True,
                             capture_output=True, timeout=60)
        assert ran.returncode == 0, ran.stderr
        return ran.stdout

    def files(self) -> dict[str, bytes]:
        return {str(file.relative_to(self.folder)): file.read_bytes()
                for file in self.folder.rglob('*') if file.is_file()}
