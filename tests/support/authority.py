"""Runs an external CA with openssl(1). It also signs certificates that `gavel cert` would reject."""
import subprocess
import time
from pathlib import Path

DAY = 86_400
NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc'
CONFIGURATION = """
[ca]
default_ca = own
[own]
database = index
serial = serial
new_certs_dir = .
certificate = ca.crt
private_key = ca.key
default_md = sha256
unique_subject = no
copy_extensions = copy
policy = any
[any]
commonName = supplied
"""


def date_in(seconds: int) -> str:
    return time.strftime('%y%m%d%H%M%SZ', time.gmtime(time.time() + seconds))


def replace(file: Path, *sources: Path) -> None:
    """Replaces the file atomically with the concatenated sources, as a renewal should."""
    partial = file.with_suffix('.partial')
    partial.write_bytes(b''.join(source.read_bytes() for source in sources))
    partial.rename(file)


class Authority:
    def __init__(self, folder: Path, name: str = '', parent: 'Authority | None' = None) -> None:
        self.folder, self.signed = folder, 0
        self.file = folder / 'ca.crt'
        self.chain: list[Path] = [self.file, *parent.chain] if parent else []
        folder.mkdir()
        for file, text in ('ca.cnf', CONFIGURATION), ('index', ''), ('serial', '01\n'):
            (folder / file).write_text(text)
        name = name or folder.name
        if parent:
            made = parent.sign(name, ends=900 * DAY, extension='basicConstraints=critical,CA:TRUE')
            replace(self.file, made.with_suffix('.crt'))
            replace(folder / 'ca.key', made.with_suffix('.key'))
        else:
            self.openssl(f'req -x509 {NEW_KEY} -keyout ca.key -out ca.crt -days 1000 -subj /CN={name}')

    def openssl(self, line: str) -> None:
        ran = subprocess.run(['openssl', *line.split()], cwd=self.folder, text=True, capture_output=True,
                             timeout=60)
        assert ran.returncode == 0, ran.stderr

    def sign(self, name: str, names: str = '', begins: int = -DAY, ends: int = 365 * DAY,
             extension: str = '', new_key: str = NEW_KEY) -> Path:
        """Returns one file with the chain and the key. FILE.crt and FILE.key are written next to it."""
        self.signed += 1
        stem = f'signed-{self.signed}'
        extensions = names and f'subjectAltName={names}', extension
        more = ''.join(f' -addext {each}' for each in extensions if each)
        self.openssl(f'req {new_key} -keyout {stem}.key -out request -subj /CN={name}{more}')
        self.openssl(f'ca -config ca.cnf -batch -notext -in request -out {stem}.crt '
                     f'-startdate {date_in(begins)} -enddate {date_in(ends)}')
        both = self.folder / f'{stem}.pem'
        replace(both, both.with_suffix('.crt'), *self.chain, both.with_suffix('.key'))
        return both

    def certify(self, below: 'Authority', begins: int, ends: int, extension: str = '') -> Path:
        """Issues another certificate for the name and key of that CA."""
        self.signed += 1
        (self.folder / 'extensions').write_text(f'basicConstraints=critical,CA:TRUE\n{extension}\n')
        self.openssl(f'x509 -x509toreq -in {below.file} -signkey {below.folder}/ca.key -out request')
        self.openssl(f'ca -config ca.cnf -batch -notext -in request -out signed-{self.signed}.crt '
                     f'-extfile extensions -startdate {date_in(begins)} -enddate {date_in(ends)}')
        return self.folder / f'signed-{self.signed}.crt'

    def redated(self, begins: int, ends: int) -> Path:
        """Reissues the self-signed certificate of a root CA with other dates."""
        self.signed += 1
        self.openssl('x509 -x509toreq -in ca.crt -signkey ca.key -copy_extensions copy -out request')
        self.openssl(f'ca -config ca.cnf -batch -notext -selfsign -in request -out signed-{self.signed}.crt '
                     f'-startdate {date_in(begins)} -enddate {date_in(ends)}')
        return self.folder / f'signed-{self.signed}.crt'

    def revoke(self, *files: Path, due: int = 30 * DAY) -> Path:
        """Revokes the certificates, and returns the revocation list of all that were revoked so far."""
        for file in files:
            self.openssl(f'ca -config ca.cnf -revoke {file}')
        self.openssl(f'ca -config ca.cnf -gencrl -out list.crl -crl_lastupdate {date_in(-2 * DAY)} '
                     f'-crl_nextupdate {date_in(due)}')
        return self.folder / 'list.crl'
