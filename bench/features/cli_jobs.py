"""The features through gavel, etcdctl and the consul command. Each function prepares a job's turn."""
import itertools
import json
import os
import re
import resource
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from .apis import EtcdApi, GavelApi, WrongResult, encoded, expect
from .job import LOCKS, SCHEMA, Job, Turn, repeated, time_limit
from .table import Peer

POLL_S = 0.0005


def children_cpu() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def command_of(job: Job, gavel: str, peer: str = '') -> list[str]:
    """Returns the command for the job's system, from the arguments for each."""
    files = job.system.credentials().values()
    if job.system.kind == 'gavel':
        options = (f'--{name}={file}' for name, file in zip(('ca', 'cert', 'cert-key'), files))
        return [str(job.settings.programs / 'gavel'), f'--endpoint={job.url}', *options, *gavel.split()]
    if job.system.kind == 'consul':
        return ['consul', *peer.split()]
    options = (f'--{name}={file}' for name, file in zip(('cacert', 'cert', 'key'), files))
    return ['etcdctl', f'--endpoints={job.url}', '--command-timeout=60s', *options, *peer.split()]


def run(job: Job, command: list[str], given: bytes = b'', lines: int = 0, status: int = 0) -> bytes:
    """Measures a command and returns its output. With `lines`, it is stopped after that many."""
    (job.folder / 'input').write_bytes(given)
    chunks, seen = [], 0
    if job.row.peer is Peer.TENTH:
        # The peak that the kernel reports for a child of this process includes the memory of this process.
        command = ['time', '--format=%M', '--output=peak', *command]
    with open(job.folder / 'input', 'rb') as stdin, open(job.folder / 'errors', 'wb') as stderr, job.timed():
        with subprocess.Popen(command, stdin=stdin, stdout=subprocess.PIPE, stderr=stderr,
                              cwd=job.folder) as process, time_limit(process):
            assert process.stdout
            while chunk := os.read(process.stdout.fileno(), 1 << 16):
                chunks.append(chunk)
                if lines and (seen := seen + chunk.count(b'\n')) >= lines:
                    process.kill()
                    break
            process.wait()
    if process.returncode != status and not 0 < lines <= seen:
        errors = (job.folder / 'errors').read_text()[-300:].strip()
        raise WrongResult(f'{Path(command[0]).name} exited with {process.returncode}: {errors}')
    if job.row.peer is Peer.TENTH:
        job.spent.client_kib = int((job.folder / 'peak').read_text())
        job.spent.member_kib = job.system.peak_kib()
    return b''.join(chunks)


def counted(job: Job, command: list[str], text: bytes, count: int) -> Turn:
    """Expects a text so many times in the output of the command."""
    return repeated(lambda: expect(f'times {text!r:.30}', run(job, command).count(text), count))


def get(job: Job) -> Turn:
    key = job.keys(job.data(), 1)[0]
    command = command_of(job, f'get {key}', f'get {key} --print-value-only')
    return repeated(lambda: expect('value', run(job, command).strip(), job.value))


def put(job: Job) -> Turn:
    key = job.keys(job.prefix, 1)[0]
    job.expect_writes()
    return repeated(lambda: run(job, command_of(job, f'put {key}', f'put {key}'), job.value))


def etcd_transaction(keys: list[str], value: bytes) -> str:
    return '\n' + ''.join(f'put {key} {value.decode()}\n' for key in keys) + '\n\n'


def transact(job: Job) -> Turn:
    keys = job.keys(job.prefix, job.count)
    if job.system.kind == 'gavel':
        given = json.dumps(GavelApi.transaction(keys, job.value))
    else:
        given = etcd_transaction(keys, job.value)
    job.expect_writes(job.count)
    return repeated(lambda: run(job, command_of(job, 'txn -', 'txn'), given.encode()))


def lock(job: Job) -> Turn:
    arguments = f'lock {job.prefix}lock -- echo locked'
    return counted(job, command_of(job, arguments, arguments), b'locked\n', 1)


def list_keys(job: Job) -> Turn:
    prefix = job.data()
    return counted(job, command_of(job, f'ls {prefix}', f'get --prefix {prefix}'), prefix.encode(), job.count)


def export(job: Job) -> Turn:
    prefix = job.data()
    command = command_of(job, f'ls {prefix} -o json', f'get --prefix {prefix} -w json')
    return counted(job, command, b'"value":', job.count)


def names(job: Job) -> Turn:
    prefix = job.data()
    command = command_of(job, f'ls {prefix} -o value', f'get --prefix --keys-only {prefix}')
    return counted(job, command, prefix.encode(), job.count)


def snapshot(job: Job) -> Turn:
    prefix = job.data()
    command = command_of(job, f'watch {prefix} --snapshot --count {job.count}', f'get --prefix {prefix}')
    return counted(job, command, prefix.encode(), job.count)


def replay(job: Job) -> Turn:
    prefix, since = job.changes()
    command = command_of(job, f'watch {prefix} --since {since} --count {job.count} -o value',
                         f'watch --prefix {prefix} --rev {since + 1}')
    # etcdctl prints three lines for each change, and does not exit.
    lines = 0 if job.system.kind == 'gavel' else 3 * job.count
    return repeated(lambda: expect('values', run(job, command, lines=lines).split().count(job.value),
                                   job.count))


def diff(job: Job) -> Turn:
    key, api = f'{job.prefix}document', job.api()
    versions = job.value, job.value.replace(b'"note"', b'"memo"')
    revisions = [api.put(key, value) for value in versions]

    def step() -> None:
        if job.system.kind == 'gavel':
            output = run(job, command_of(job, f'diff {key}'))
        else:
            for revision in revisions:
                command = command_of(job, '', f'get {key} --rev {revision} --print-value-only')
                (job.folder / str(revision)).write_bytes(run(job, command))
            output = run(job, ['diff', *map(str, revisions)], status=1)
        expect('changed fields', (b'note' in output, b'memo' in output), (True, True))
    return repeated(step)


def delete(job: Job) -> Turn:
    def step() -> None:
        prefix = job.new_prefix()
        job.fill(prefix, job.count)
        run(job, command_of(job, f'rm -r {prefix[:-1]}', f'del --prefix {prefix}'))
        expect('keys', job.api().count(prefix), 0)
    return repeated(step)


def locks(job: Job) -> Turn:
    command = command_of(job, f'locks ls {LOCKS}', f'get --prefix {LOCKS}')
    return counted(job, command, LOCKS.encode(), len(job.sessions()))


def sessions(job: Job) -> Turn:
    opened, command = job.sessions(), command_of(job, 'session ls', 'lease list')
    return repeated(lambda: expect('missing sessions',
                                   {*opened} - {*re.findall(r'\w+', run(job, command).decode())}, set()))


def consul_export(keys: list[str], value: bytes) -> bytes:
    return json.dumps([{'key': key, 'flags': 0, 'value': encoded(value)} for key in keys]).encode()


def importing(job: Job, count: int) -> Turn:
    """The keys are in two top-level folders, so that they have no common prefix."""
    command = command_of(job, 'import consul - --allow-partial', f'kv import -http-addr={job.address} -')

    def step() -> None:
        prefixes = f'a{job.new_prefix()}', f'z{job.new_prefix()}'
        keys = job.keys(prefixes[0], count // 2) + job.keys(prefixes[1], count - count // 2)
        run(job, command, consul_export(keys, job.value))
        api = job.api()
        expect('keys', sum(map(api.count, prefixes)), count)
        expect('value', api.get(keys[-1]), job.value)
    return repeated(step)


def import_beside(job: Job) -> Turn:
    job.data()
    return importing(job, 100)


def write_folder(job: Job, value: bytes) -> None:
    for name in job.keys('tree/', job.count):
        (job.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (job.folder / name).write_bytes(value)


def apply(job: Job) -> Turn:
    """The peers get all keys on their standard input, so only Gavel reads files."""
    write_folder(job, job.value)

    def step() -> None:
        keys = job.keys(prefix := job.new_prefix(), job.count)
        if job.system.kind == 'gavel':
            run(job, command_of(job, f'apply tree {prefix}'))
        elif job.system.kind == 'consul':
            run(job, command_of(job, '', f'kv import -http-addr={job.address} -'),
                consul_export(keys, job.value))
        else:
            for first in range(0, job.count, EtcdApi.PUTS_MAX):
                given = etcd_transaction(keys[first:first + EtcdApi.PUTS_MAX], job.value)
                run(job, command_of(job, '', 'txn'), given.encode())
        api = job.api()
        expect('keys and a value', (api.count(prefix), api.get(keys[-1])), (job.count, job.value))
    return repeated(step)


def export_folder(job: Job) -> Turn:
    """The peers print one document, so only Gavel writes files."""
    if job.system.kind == 'etcd':
        return export(job)
    prefix = job.data()
    command = command_of(job, f'export {prefix} out/tree', f'kv export -http-addr={job.address} {prefix}')
    if job.system.kind == 'consul':
        return counted(job, command, b'"value":', job.count)

    def step() -> None:
        (job.folder / 'out').mkdir()
        run(job, command)
        values = [(job.folder / name).read_bytes() for name in job.keys('out/tree/', job.count)]
        expect('files', values.count(job.value), job.count)
        shutil.rmtree(job.folder / 'out')
    return repeated(step)


def switch(job: Job) -> Turn:
    """Measures from the start of `gavel apply`. Each deployment changes every file."""
    deploy, numbers = command_of(job, f'apply tree {job.prefix}'), itertools.count()
    exported = [job.folder / name for name in job.keys('live/current/', job.count)]
    write_folder(job, job.value)
    run(job, deploy)
    watcher = job.stack.enter_context(subprocess.Popen(
        command_of(job, f'export {job.prefix} live --watch'), cwd=job.folder, stdout=subprocess.DEVNULL,
        stderr=subprocess.DEVNULL))
    job.stack.callback(watcher.kill)

    def wait_for(value: bytes) -> None:
        with time_limit(watcher), job.timed():
            while not (exported[-1].exists() and exported[-1].read_bytes() == value):
                expect('the exit code of export --watch', watcher.poll(), None)
                time.sleep(POLL_S)

    def step() -> None:
        number = b'%d' % next(numbers)
        write_folder(job, value := number + job.value[len(number):])
        run(job, deploy)
        wait_for(value)
        expect('files', [each.read_bytes() for each in exported].count(value), job.count)
    wait_for(job.value)
    return repeated(step)


def schema(job: Job) -> Turn:
    if not job.has_feature:
        return export(job)
    command, given = command_of(job, f'schema check {job.data()} - -o json'), json.dumps(SCHEMA).encode()
    return repeated(lambda: expect('keys', json.loads(run(job, command, given))['keys_checked'], job.count))


FEATURES: dict[str, Callable[[Job], Turn]] = {
    'get': get, 'put': put, 'transact': transact, 'lock': lock, 'list': list_keys, 'export': export,
    'names': names, 'snapshot': snapshot, 'replay': replay, 'diff': diff, 'delete': delete, 'locks': locks,
    'sessions': sessions, 'import': lambda job: importing(job, job.count), 'import-beside': import_beside,
    'schema': schema, 'apply': apply, 'export-folder': export_folder, 'switch': switch,
}


def missing(_: str, kind: str) -> str | None:
    if kind == 'etcd' and not shutil.which('etcdctl'):
        return 'etcdctl is not on the PATH; install the Debian package etcd-client'
    return None


def prepare(job: Job) -> Turn:
    job.client_cpu = children_cpu
    return FEATURES[job.row.feature](job)
