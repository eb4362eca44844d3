"""Controls a disk whose calls can fail and that loses unsynced data. seam.cc describes the control files."""
import os
import random
import shutil
from pathlib import Path

PAGE = 4096


class Seam:
    def __init__(self, library: Path, root: Path, folder: Path) -> None:
        folder.mkdir()
        self.root = root
        self.folder = folder
        self.environment = {'LD_PRELOAD': str(library), 'GAVEL_SEAM_ROOT': str(root),
                            'GAVEL_SEAM': str(folder)}

    def arm(self, call: int, how: str, text: str = ':') -> None:
        (self.folder / 'fired').unlink(missing_ok=True)
        (self.folder / 'fault').write_text(f'{call} {how} {text}')

    def disarm(self) -> None:
        (self.folder / 'fault').unlink(missing_ok=True)

    def fired(self) -> str:
        """Returns the call that failed, or '' if none did."""
        return (self.folder / 'fired').read_text() if (self.folder / 'fired').exists() else ''

    def set_full(self, full: bool) -> None:
        """Simulates a full copy-on-write file system, on which even allocated blocks cannot be written."""
        if full:
            (self.folder / 'full').touch()
        else:
            (self.folder / 'full').unlink()

    def slow_down(self, sync_ms: int) -> None:
        (self.folder / 'slow').write_text(str(sync_ms))

    def refuse_direct_writes(self) -> None:
        (self.folder / 'cached').touch()

    def kept(self, path: Path, suffix: str) -> Path:
        return self.folder / ('%'.join(('root', *path.relative_to(self.root).parts)) + suffix)

    def adopt_files(self) -> None:
        """Counts the files that were written without the seam as durable."""
        for path in self.root.rglob('*'):
            self.kept(path, '.named').touch()
            if path.is_file():
                shutil.copyfile(path, self.kept(path, '.synced'))

    def lose_power(self, chance: random.Random) -> None:
        """Discards all or some of the pages that were not synced. Call it only while the member is stopped.
        """
        share = chance.choice([0, 0.5])
        for path in sorted(self.root.rglob('*'), reverse=True):
            if self.kept(path, '.named').exists():
                if path.is_file():
                    self.drop_unsynced(path, chance, share)
                continue
            for each in self.folder.glob(self.kept(path, '[.%]*').name):
                each.unlink()
            if path.is_dir():
                shutil.rmtree(path)
            else:
                path.unlink()

    def drop_unsynced(self, path: Path, chance: random.Random, share: float) -> None:
        synced, dirty = self.kept(path, '.synced'), self.kept(path, '.dirty')
        synced.touch()
        dirty.touch()
        with open(path, 'rb') as cache, open(synced, 'r+b') as disk:
            for line in dirty.read_text().splitlines():
                start, length = map(int, line.split())
                for at in range(start // PAGE * PAGE, start + length, PAGE):
                    if chance.random() < share:
                        os.pwrite(disk.fileno(), os.pread(cache.fileno(), PAGE, at), at)
        dirty.unlink()
        shutil.copyfile(synced, path)
